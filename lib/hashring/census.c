/* census: see census.h */
#include "lib/hashring/census.h"

#include <string.h>

#include "lib/hashring/state.h"

enum {
	HEAD_BYTES = 1 << 20,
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

bool census_failed(const struct census *c)
{
	return c->empty->live_max && c->live > c->empty->live_max;
}

/* Parses the head of a long file, so that a wrong file is refused at its first bad line, before the rest is read. */
static int check_head(const struct census *c, struct nodes_fault *f)
{
	struct nodes trial = { .algo = c->empty->algo };
	const char *last = memrchr(c->text.at, '\n', c->text.len);
	int rc = last ? nodes_parse_file(&trial, c->text.at, (size_t)(last - c->text.at), f) : 0;

	nodes_release(&trial);
	return rc;
}

static int count_line(struct census *c, const char *line, const char *end, struct nodes_fault *f)
{
	const bool limited = c->empty->live_max && c->empty->live_max < RING_NODES_MAX;

	if (++c->lines > LINES_MAX)
		return nodes_fail(f, "more than %d lines", LINES_MAX);
	if (c->state_file)
		return 0;
	/* Other first bytes may be white space. */
	if (*line > ' ' && *line < 0x7f && *line != '#' && ++c->nodes > RING_NODES_MAX) {
		f->line = c->lines;
		return nodes_fail(f, "more than %d nodes", RING_NODES_MAX);
	}
	if (limited && !census_failed(c))
		c->live += nodes_line_is_live(line, end);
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
	if (c->state_file && (stop = memrchr(from, ',', (size_t)(end - from))))
		line = stop;
	buf_drop(&c->text, (size_t)(line - c->text.at));
	if (c->text.len <= LINE_BYTES_MAX)
		return 0;
	f->line = c->lines + 1;
	return nodes_fail(f, "the line is longer than %d MiB; a node's name has at most %d bytes", LINE_BYTES_MAX >> 20,
			  RING_NAME_BYTES_MAX);
}

int census_add(struct census *c, const char *piece, size_t len, struct nodes_fault *f)
{
	const unsigned mib_max = is_configuration(c) ? CONFIGURATION_MIB_MAX : LIST_MIB_MAX;
	size_t seen = c->started ? c->text.len : 0;

	f->line = 0;
	c->bytes += len;
	if (c->bytes > (uint64_t)mib_max << 20)
		return nodes_fail(f, "the file is larger than the limit of %u MiB", mib_max);
	if (is_configuration(c))
		return 0;
	if (!len)
		return census_failed(c) ? nodes_fail_live(c->empty, f) : 0;
	c->text.len += text_decode(&c->decoder, buf_room(&c->text, text_room(len)), piece, len);
	if (!c->started) {
		if (c->text.len < HEAD_BYTES)
			return 0;
		c->started = true;
		c->state_file = state_is(c->text.at, c->text.len);
		if (!c->state_file && !c->empty->like && check_head(c, f))
			return -1;
	}
	return count_lines(c, seen, f);
}

void census_discard(struct census *c)
{
	buf_release(&c->text);
}
