/* census: see census.h */
#include "cmd/hashring/nodes/census.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/core/ring/settings.h"
#include "cmd/hashring/nodes/nodes_word.h"
#include "cmd/hashring/nodes/server.h"

enum {
	HEAD_BYTES = 1 << 20,
	LONG_LINE_BYTES = 1 << 16,
	LINE_BYTES_MAX = 16 << 20,
	LINES_MAX = 2 * RING_NODES_MAX,
	CONFIGURATION_MIB_MAX = 64,
	LIST_MIB_MAX = 8 << 10,         /* RING_NODES_MAX nodes with the longest names and zones */
};

uint32_t census_live_max(const struct ring_algo *algo, const struct ring_conf *conf)
{
	/* The divisors are the fewest points that a layout gives its average node. */
	static const struct { const char *name; uint32_t max; } limits[] = {
		{ "libmemcached-plain", RING_POINTS_MAX / 100 }, { "hash-ring", RING_POINTS_MAX / 117 },
		{ "couchbase", RING_POINTS_MAX / 160 }, { "uhashring", RING_POINTS_MAX / 156 },
		{ "uhashring-default", RING_POINTS_MAX / 160 }, { "dalli", RING_POINTS_MAX / 159 },
		{ "nginx", RING_POINTS_MAX / 160 }, { "redis", 16384 }, { "mcrouter", 1 << 23 },
		{ "carbon_ch", RING_CARBON_NODES_MAX }, { "fnv1a_ch", RING_CARBON_NODES_MAX },
	};
	const char *name = ring_algo_name(algo);
	unsigned traits = ring_algo_traits(algo);

	if (!strcmp(name, "ring"))
		return RING_POINTS_MAX / (conf->points ? conf->points : RING_POINTS_DEFAULT);
	if (!strcmp(name, "maglev"))
		return conf->table ? conf->table : RING_TABLE_DEFAULT;
	if (traits & RING_KETAMA)
		return RING_POINTS_MAX / 156;
	for (size_t i = 0; i < sizeof limits / sizeof *limits; i++)
		if (!strcmp(name, limits[i].name))
			return limits[i].max;
	return RING_NODES_MAX;
}

static bool is_configuration(const struct census *c)
{
	return c->empty->like && ring_algo_traits(c->empty->algo) & RING_SECTIONED;
}

/* Sets the limits that only the census enforces early.  In a short file, building the ring finds the same errors. */
static void set_weight_limits(struct census *c)
{
	static const struct { const char *name; uint64_t sum; uint32_t each; } limits[] = {
		{ "anchor", RING_BUCKETS_MAX, 0 }, { "jump", RING_BUCKETS_MAX, 0 },
		{ "gomemcache", RING_SLOTS_MAX, 0 }, { "twemproxy-modula", RING_SLOTS_MAX, 0 },
		{ "nginx-modula", RING_SLOTS_MAX, 0 },
		{ "haproxy", RING_POINTS_MAX / 16, 256 }, { "haproxy-avalanche", RING_POINTS_MAX / 16, 256 },
		{ "nginx", RING_POINTS_MAX / 160, 0 }, { "uhashring-default", RING_POINTS_MAX / 160, 0 },
		{ "envoy-ring", UINT32_MAX, 0 }, { "envoy-maglev", UINT32_MAX, 0 }, { "twemproxy", UINT32_MAX, 0 },
	};
	const struct nodes *empty = c->empty;
	const char *name;

	if (!empty->algo || empty->like)
		return;
	name = ring_algo_name(empty->algo);
	c->heaviest_max = ring_algo_traits(empty->algo) & RING_UNWEIGHTED ? 1 : 0;
	for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
		if (!strcmp(name, limits[i].name)) {
			c->weight_max = limits[i].sum;
			c->heaviest_max = limits[i].each;
		}
	}
	if (empty->capacity && !strcmp(name, "anchor"))
		c->weight_max = empty->capacity;
	if (!strcmp(name, "slots"))
		c->slots = empty->capacity;
}

static bool exceeds(uint64_t count, uint64_t limit)
{
	return limit && count > limit;
}

bool census_failed(const struct census *c)
{
	return exceeds(c->live, c->empty->live_max) || exceeds(c->live, c->slots) || exceeds(c->weight, c->weight_max) ||
	       exceeds(c->heaviest, c->heaviest_max);
}

static int fail_limit(const struct census *c, struct nodes_fault *f)
{
	const char *name;

	if (exceeds(c->live, c->empty->live_max))
		return nodes_fail_live(c->empty, f);
	name = ring_algo_name(c->empty->algo);
	f->too_many = true;
	if (exceeds(c->live, c->slots))
		return nodes_fail(f, "more than %u nodes, but each node needs a slot; use a larger --capacity", c->slots);
	if (exceeds(c->heaviest, c->heaviest_max))
		return nodes_fail(f, "a node has weight %u, but the limit of %s is %u", c->heaviest, name, c->heaviest_max);
	return nodes_fail(f, "the weights sum to more than %llu, which is the limit of %s%s", (unsigned long long)c->weight_max,
			  name, c->empty->capacity ? " with this --capacity" : "");
}

/* Parses the head of a long file or a long line, so that a wrong file is refused before the rest is read. */
static int check_text(const struct census *c, const char *text, const char *end, struct nodes_fault *f)
{
	struct nodes trial = { .algo = c->empty->algo };
	int rc = end ? nodes_parse_file(&trial, text, (size_t)(end - text), f) : 0;

	nodes_release(&trial);
	return rc;
}

static bool has_node(const char *line, const char *end)
{
	line = skip_spaces(line, end);
	return line < end && *line != '#';
}

static uint64_t object_weight(const char *line, const char *end)
{
	static const char field[] = "\"weight\"";
	const char *at = memchr(line, 'w', (size_t)(end - line)), *stop;        /* much faster than memmem on short lines */

	at = at ? memmem(at - 1, (size_t)(end - at + 1), field, sizeof field - 1) : nullptr;
	if (!at)
		return 1;
	at = skip_spaces(at + sizeof field - 1, end);
	if (at == end || *at != ':')
		return 0;
	at = skip_spaces(at + 1, end);
	for (stop = at; stop < end && *stop >= '0' && *stop <= '9'; )
		stop++;
	return server_number(at, (size_t)(stop - at));
}

/* Returns the weight of a line's node, or 0 if the weight is invalid.  It does not check the rest of the line. */
static uint32_t line_weight(const char *line, const char *end)
{
	uint64_t weight;

	line = skip_spaces(line, end);
	if (*line == '{') {
		weight = object_weight(line, end);
	} else {
		size_t len = word(&line, end);

		line += len;
		len = word(&line, end);
		weight = !len || *line == '#' ? 1 : server_number(line, len);
	}
	return weight <= RING_WEIGHT_MAX ? (uint32_t)weight : 0;
}

static int count_line(struct census *c, const char *line, const char *end, struct nodes_fault *f)
{
	const bool limited = (c->empty->live_max && c->empty->live_max < RING_NODES_MAX) || c->weight_max || c->heaviest_max ||
			     c->slots;
	uint32_t weight;

	if (++c->lines > LINES_MAX)
		return nodes_fail(f, "more than %d lines", LINES_MAX);
	if (c->state_file || !has_node(line, end))
		return 0;
	if (++c->nodes > RING_NODES_MAX) {
		f->line = c->lines;
		return nodes_fail(f, "more than %d nodes", RING_NODES_MAX);
	}
	if (end - line > LONG_LINE_BYTES && !c->empty->like && check_text(c, line, end, f)) {
		f->line = c->lines;
		return -1;
	}
	if (!limited || census_failed(c))
		return 0;
	weight = line_weight(line, end);
	c->live += weight > 0;
	c->weight += weight;
	c->heaviest = weight > c->heaviest ? weight : c->heaviest;
	return 0;
}

/* Counts and drops the complete lines.  The first `seen` bytes have no newline. */
static int count_lines(struct census *c, size_t seen, struct nodes_fault *f)
{
	const char *line = c->text.at, *end = line + c->text.len, *from = line + seen, *stop;

	for (; (stop = memchr(from, '\n', (size_t)(end - from))); from = line = stop + 1)
		if (count_line(c, line, stop, f))
			return -1;
	/* In a state file, only the list of buckets may be long. */
	if (c->state_file && c->runs_bytes <= c->runs_bytes_max && (stop = memrchr(from, ',', (size_t)(end - from)))) {
		c->runs_bytes += (uint64_t)(stop - line);
		line = stop;
	}
	buf_drop(&c->text, (size_t)(line - c->text.at));
	if (c->text.len <= LINE_BYTES_MAX)
		return 0;
	f->line = c->lines + 1;
	return nodes_fail(f, "the line is longer than %d MiB; a node's name has at most %d bytes", LINE_BYTES_MAX >> 20,
			  RING_NAME_BYTES_MAX);
}

/* A bucket is listed at most as a node's and as removed, each time in a run such as "123456789-123456789,". */
static uint64_t runs_bytes_max(const struct buf *text)
{
	char head[100];
	const char *word = head;

	snprintf(head, sizeof head, "%.*s", (int)sizeof head - 1, text->at);
	for (int i = 0; i < 3 && word; i++)
		word = strchr(word + 1, ' ');
	return LINE_BYTES_MAX + (word ? (uint64_t)(uint32_t)strtoul(word, nullptr, 10) * 2 * 20 : 0);
}

int census_add(struct census *c, const char *piece, size_t len, struct nodes_fault *f)
{
	const bool redis = c->empty->like && !strcmp(ring_algo_name(c->empty->algo), "redis");
	const unsigned mib_max = is_configuration(c) || redis ? CONFIGURATION_MIB_MAX : LIST_MIB_MAX;
	size_t seen = c->started ? c->text.len : 0;

	f->line = 0;
	c->bytes += len;
	if (c->bytes > (uint64_t)mib_max << 20)
		return nodes_fail(f, "the file is larger than the limit of %u MiB", mib_max);
	if (is_configuration(c))
		return 0;
	if (!len)
		return census_failed(c) ? fail_limit(c, f) : 0;
	c->text.len += text_decode(&c->decoder, buf_room(&c->text, text_room(len)), piece, len);
	if (!c->started) {
		if (c->text.len < HEAD_BYTES)
			return 0;
		c->started = true;
		c->state_file = state_is(c->text.at, c->text.len);
		c->runs_bytes_max = c->state_file ? runs_bytes_max(&c->text) : 0;
		set_weight_limits(c);
		if (!c->state_file && !c->empty->like && check_text(c, c->text.at, memrchr(c->text.at, '\n', c->text.len), f))
			return -1;
	}
	return count_lines(c, seen, f);
}

void census_discard(struct census *c)
{
	buf_release(&c->text);
}
