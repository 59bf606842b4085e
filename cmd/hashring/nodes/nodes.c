/* nodes: parsing and checking a list of nodes.  See nodes.h and hashring-nodes(5). */
#include "cmd/hashring/nodes/nodes.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "lib/base/err.h"
#include "lib/base/json/cursor.h"
#include "lib/base/json/scan.h"
#include "lib/core/ring/hash.h"
#include "cmd/hashring/nodes/mistake.h"
#include "cmd/hashring/nodes/nodes_word.h"
#include "cmd/hashring/nodes/server.h"

#define LIST_SPACES " \t\r\n"    /* ignored around the items of a list */

int nodes_fail(struct nodes_fault *f, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(f->why, sizeof f->why, fmt, ap);
	va_end(ap);
	return -1;
}

int nodes_fail_live(const struct nodes *nodes, struct nodes_fault *f)
{
	const char *name = nodes->algo ? ring_algo_name(nodes->algo) : "ring", *remedy = "";

	if (nodes->limit_of)
		name = nodes->limit_of;
	else if (!strcmp(name, "ring"))
		remedy = " with this many --points; use fewer --points, or -a anchor";
	else if (!strcmp(name, "maglev"))
		remedy = " with this --table; use a larger prime";
	f->line = 0;
	f->too_many = true;
	return nodes_fail(f, "more than %u nodes, which is the limit of %s%s", nodes->live_max, name, remedy);
}

static uint64_t name_hash(const char *name, size_t len)
{
	static const uint8_t key[16];

	return siphash(key, name, len);
}

static bool has_name(const struct ring_node *node, const char *name, size_t len)
{
	return wire_text_equal((struct wire_text){ node->name, node->name_len }, (struct wire_text){ name, len });
}

/* The position of the node with that name and that hash, or RING_NONE. */
static uint32_t find_name(const struct index *x, const struct ring_node *nodes, const char *name, size_t len,
			  uint64_t hash)
{
	uint32_t at;

	for (struct index_probe p = index_probe(x, hash); index_next(&p, &at); )
		if (has_name(&nodes[at], name, len))
			return at;
	return RING_NONE;
}

static void add_name(struct index *x, struct memory *memory, uint64_t hash, uint32_t at)
{
	if (!index_add(x, memory, hash, at))
		die_of_memory(2 * sizeof *x->slots * x->room);
}

char *nodes_room(struct nodes *nodes, size_t len)
{
	char *room;

	if (!MEMORY_NEW(&nodes->memory, room, len + NODES_SLACK))
		die_of_memory(len + NODES_SLACK);
	return room;
}

char *nodes_keep(struct nodes *nodes, const char *text, size_t len)
{
	return memcpy(nodes_room(nodes, len), text, len);
}

static int zone_id(struct nodes *nodes, const char *zone, size_t len, uint16_t *id, struct nodes_fault *f)
{
	uint64_t hash = zone ? name_hash(zone, len) : 0;
	uint32_t at;

	*id = 0;
	if (!zone)
		return 0;
	at = find_name(&nodes->zone_index, nodes->zone, zone, len, hash);
	if (at == RING_NONE) {
		if (nodes->zones == RING_ZONES_MAX)
			return nodes_fail(f, "more than %d zones", RING_ZONES_MAX);
		MUST_RESERVE(nodes->zone, nodes->zones_cap, nodes->zones + 1);
		at = nodes->zones++;
		add_name(&nodes->zone_index, &nodes->memory, hash, at);
		nodes->zone[at] = (struct ring_node){ .name = nodes_keep(nodes, zone, len), .name_len = (uint16_t)len };
	}
	*id = (uint16_t)(at + 1);
	return 0;
}

/* A name stands in lists, in tab-separated output and in JSON: so no comma, space or control character. */
static int check_name(const char *what, const char *name, size_t len, size_t most, struct nodes_fault *f)
{
	if (!len)
		return nodes_fail(f, "a %s is empty", what);
	if (len > most)
		return nodes_fail(f, "a %s has %zu bytes; the limit is %zu", what, len, most);
	for (size_t i = 0; i < len; i++)
		if ((unsigned char)name[i] <= ' ' || name[i] == 0x7f || name[i] == ',')
			return nodes_fail(f, "a %s cannot contain %s, found after '%.*s'", what,
					  name[i] == ',' ? "a comma" : name[i] == ' ' ? "a space" : "a control character",
					  (int)(i < 99 ? i : 99), name);
	if (!json_utf8(name, len))
		return nodes_fail(f, "a %s is not UTF-8", what);
	return 0;
}

/* What the program whose servers these are makes of a name and a weight. */
static int read_server(struct nodes *nodes, const char *name, size_t *len, uint64_t *weight, struct nodes_fault *f)
{
	const struct ring_algo *algo = nodes->algo;
	unsigned traits = algo ? ring_algo_traits(algo) : 0;
	uint64_t behind;
	size_t address = traits & RING_ADDRESSED ? server_weight(algo, name, *len, &behind) : 0;

	if (address && !nodes->like)
		return nodes_fail(f, "'%.*s' ends with a weight; use --like %s to read that form",
				  (int)*len, name, ring_algo_name(algo));
	if (address) {
		*len = address;
		*weight = *weight == 1 ? behind : UINT64_MAX;   /* one is enough, and what else follows is none */
		nodes->weighed = true;
	}
	if ((traits & (RING_ADDRESSED | RING_NAMED)) == RING_ADDRESSED && !server_is(algo, name, *len))
		return nodes_fail(f, "'%.*s' is not a valid server for %s; expected HOST, HOST:PORT or the path of a socket",
				  (int)*len, name,
				  ring_algo_name(algo));
	if (*weight || !nodes->like)
		return 0;
	*weight = ring_algo_zero(algo) == RING_ZERO_IS_ONE;
	return ring_algo_zero(algo) != RING_ZERO_REFUSED ? 0 :
		nodes_fail(f, "'%.*s' has weight 0, which %s refuses", (int)*len, name, ring_algo_name(algo));
}

int nodes_add(struct nodes *nodes, const char *name, size_t name_len, uint64_t weight, const char *zone,
	      size_t zone_len, struct nodes_fault *f)
{
	const bool tokens = nodes->algo && ring_algo_traits(nodes->algo) & RING_TOKENED && memrchr(name, '@', name_len);
	uint64_t hash;
	uint16_t id;

	if (zone && zone_len == 1 && *zone == '-')      /* a column that says none */
		zone = NULL;
	if (check_name("name", name, name_len, tokens ? UINT16_MAX : RING_NAME_BYTES_MAX, f) ||
	    read_server(nodes, name, &name_len, &weight, f) ||
	    (zone && check_name("zone", zone, zone_len, RING_NAME_BYTES_MAX, f)))
		return -1;
	hash = name_hash(name, name_len);
	if (weight > RING_WEIGHT_MAX)
		return nodes_fail(f, "the weight of '%.*s' must be a whole number from 0 to %d", (int)name_len, name,
			    RING_WEIGHT_MAX);
	if (nodes->n == RING_NODES_MAX)
		return nodes_fail(f, "more than %d nodes", RING_NODES_MAX);
	nodes->live += weight > 0;
	if (nodes->live_max && nodes->live > nodes->live_max)
		return nodes_fail_live(nodes, f);
	if (zone_id(nodes, zone, zone_len, &id, f))
		return -1;
	MUST_RESERVE(nodes->at, nodes->cap, nodes->n + 1);
	if (find_name(&nodes->index, nodes->at, name, name_len, hash) != RING_NONE)
		return nodes_fail(f, "node '%.*s' is listed twice", (int)name_len, name);
	add_name(&nodes->index, &nodes->memory, hash, nodes->n);
	nodes->at[nodes->n++] = (struct ring_node){
		.name = name, .weight = (uint32_t)weight, .name_len = (uint16_t)name_len, .zone = id,
	};
	return 0;
}

/* Counts a name that looks like a mistake, and keeps the warning about the first one.  `advice` may be NULL. */
static void doubt_name(struct nodes *nodes, size_t line, struct wire_text name, const char *advice)
{
	if (!advice || nodes->doubts++)
		return;
	nodes->doubt_line = line;
	snprintf(nodes->doubt, sizeof nodes->doubt, "'%.*s' is used as a node's name, but %s",
		 (int)(name.len < 99 ? name.len : 99), name.p, advice);
}

/* A list of several lines may be copied from a configuration.  Overwrites its comment lines with spaces. */
static char *blank_comments(char *list)
{
	if (!strchr(list, '\n'))
		return list;
	for (char *line = list, *end; *line; line = end) {
		line += strspn(line, LIST_SPACES);
		end = strchrnul(line, '\n');
		if (*line == '#' || *line == ';')
			memset(line, ' ', (size_t)(end - line));
	}
	return list;
}

int nodes_parse_list(struct nodes *nodes, const char *text, struct nodes_fault *f)
{
	const char *at = blank_comments(nodes_keep(nodes, text, strlen(text)));

	f->line = 0;
	for (;;) {
		const char *end, *equals;
		size_t len, name;
		uint64_t weight = 1;

		at += strspn(at, LIST_SPACES);
		end = strchrnul(at, ',');
		for (len = (size_t)(end - at); len && strchr(LIST_SPACES, at[len - 1]); )
			len--;
		name = len;
		equals = memrchr(at, '=', len);
		if (equals) {
			nodes->weighed = true;
			name = (size_t)(equals - at);
			weight = server_number(equals + 1, len - name - 1);
		}
		if (!len && *text)
			return nodes_fail(f, "a name is empty; remove the extra comma");
		if (memchr(at, '\n', len))
			return nodes_fail(f, "a line break does not separate nodes; put a comma after '%.*s'", (int)strcspn(at, "\r\n"), at);
		if (nodes_add(nodes, at, name, weight, NULL, 0, f))
			return -1;
		doubt_name(nodes, 0, (struct wire_text){ at, name }, mistake_in_list((struct wire_text){ at, name }));
		if (!*end)
			return 0;
		at = end + 1;
	}
}

/* The head of a state file, without the rest that made it one, would pass for a node. */
static bool is_state_head(const char *name, size_t len)
{
	static const char head[] = "hashring-state";

	return len >= 8 && len <= sizeof head - 1 && !memcmp(name, head, len);
}

static bool is_one_of(const char *name, size_t len, const char *const *words)
{
	while (*words && !wire_text_is((struct wire_text){ name, len }, *words))
		words++;
	return *words;
}

/* A line of a configuration begins with one of these, and no weight follows. */
static bool is_configuration(const char *first, size_t len, const char *second, size_t second_len)
{
	static const char *const words[] = { "server", "-", "Datacenter:", NULL };

	return is_one_of(first, len, words) && server_number(second, second_len) == UINT64_MAX;
}

/* A host without a port, and a weight that is one: columns of another program. */
static void doubt_weight(struct nodes *nodes, size_t line, const char *name, size_t len, uint64_t weight)
{
	const bool addressed = nodes->algo && ring_algo_traits(nodes->algo) & RING_ADDRESSED;

	if (!addressed || weight < 1024 || weight > UINT16_MAX || *name == '/' || memchr(name, ':', len) || nodes->doubts++)
		return;
	nodes->doubt_line = line;
	snprintf(nodes->doubt, sizeof nodes->doubt, "'%.*s' has weight %u; if that is its port, write %.*s:%u", (int)len, name,
		 (unsigned)weight, (int)(len < 99 ? len : 99), name, (unsigned)weight);
}

static int parse_words(struct nodes *nodes, const char *line, const char *end, struct nodes_fault *f)
{
	const char *part[4];
	size_t len[4], parts = 0;
	struct wire_text name;
	uint64_t weight = 1;

	for (const char *at = line; parts < 4; parts++) {
		len[parts] = word(&at, end);
		part[parts] = at;
		if (!len[parts] || *at == '#')
			break;
		at += len[parts];
	}
	if (!parts)
		return 0;
	if (!nodes->n && is_state_head(part[0], len[0]))
		return nodes_fail(f, "this looks like a truncated state file");
	f->configuration = parts > 1 && is_configuration(part[0], len[0], part[1], len[1]);
	if (f->configuration)
		return nodes_fail(f, "expected NAME [WEIGHT [ZONE]], but the line starts with '%.*s'", (int)len[0], part[0]);
	name = (struct wire_text){ part[0], len[0] };
	doubt_name(nodes, f->line, name, mistake_in_file(name, !nodes->n));
	if (parts > 3)
		return nodes_fail(f, "unexpected word after the name, weight and zone: '%.*s'",
				  (int)(len[3] < 99 ? len[3] : 99), part[3]);
	if (parts > 1) {
		nodes->weighed = true;
		weight = server_number(part[1], len[1]);
		doubt_weight(nodes, f->line, part[0], len[0], weight);
	}
	return nodes_add(nodes, part[0], len[0], weight,
			 parts > 2 ? part[2] : NULL, parts > 2 ? len[2] : 0, f);
}

static int parse_object(struct nodes *nodes, const char *line, const char *end, struct nodes_fault *f)
{
	/* jansson recurses, and its own limit needs more than 512 KiB of stack. */
	const bool is_too_deep = wire_depth((struct wire_text){ line, (size_t)(end - line) }) > JSON_DEPTH_MAX;
	json_error_t error;
	json_t *node = is_too_deep ? NULL : json_loadb(line, (size_t)(end - line), JSON_REJECT_DUPLICATES, &error);
	json_t *name = json_object_get(node, "name"), *weight = json_object_get(node, "weight");
	json_t *zone = json_object_get(node, "zone");
	json_int_t w = weight ? -1 : 1;
	int rc;

	nodes->weighed |= weight != NULL;
	if (weight && json_is_integer(weight))
		w = json_integer_value(weight);
	if (is_too_deep)
		rc = nodes_fail(f, "JSON is nested more than %d levels deep", JSON_DEPTH_MAX);
	else if (!node)
		rc = nodes_fail(f, "invalid JSON at byte %d: %s", error.position, error.text);
	else if (!json_is_string(name))
		rc = nodes_fail(f, "the object has no string field \"name\"");
	else if (zone && !json_is_string(zone) && !json_is_null(zone))
		rc = nodes_fail(f, "\"zone\" is not a string");
	else
		rc = nodes_add(nodes, nodes_keep(nodes, json_string_value(name), json_string_length(name)),
			       json_string_length(name), w < 0 ? UINT64_MAX : (uint64_t)w,
			       json_is_string(zone) ? json_string_value(zone) : NULL, json_string_length(zone), f);
	json_decref(node);
	return rc;
}

int nodes_parse_file(struct nodes *nodes, const char *text, size_t len, struct nodes_fault *f)
{
	const char *at = nodes_keep(nodes, text, len), *end = at + len;

	for (f->line = 1; at < end; f->line++) {
		const char *newline = memchr(at, '\n', (size_t)(end - at)), *stop = newline ? newline : end;
		const char *first = at;
		size_t n = word(&first, stop);

		if (memchr(at, '\0', (size_t)(stop - at)))
			return nodes_fail(f, "a NUL byte");
		if (n && *first == '{' ? parse_object(nodes, first, stop, f) : parse_words(nodes, at, stop, f))
			return -1;
		at = stop + 1;
	}
	f->line = 0;
	return 0;
}

int nodes_end(struct nodes *nodes, struct nodes_fault *f)
{
	f->line = 0;
	index_release(&nodes->index, &nodes->memory);
	index_release(&nodes->zone_index, &nodes->memory);
	nodes->cap = nodes->n + 1;
	nodes->at = must_realloc(nodes->at, nodes->cap * sizeof *nodes->at);
	return nodes->n ? 0 : nodes_fail(f, "no nodes");
}

uint32_t nodes_other(struct nodes *nodes, const char *name, struct nodes_fault *f)
{
	size_t len = strlen(name);
	uint32_t at = nodes_find(nodes, name, len);

	if (at != RING_NONE || check_name("name", name, len, RING_NAME_BYTES_MAX, f))
		return at;
	nodes->at[nodes->n] = (struct ring_node){ .name = nodes_keep(nodes, name, len), .name_len = (uint16_t)len };
	return nodes->n++;
}

static int compare(const void *a, const void *b)
{
	return ring_node_cmp(a, b);
}

void nodes_sort(struct nodes *nodes)
{
	uint32_t i = 1;

	while (i < nodes->n && ring_node_cmp(&nodes->at[i - 1], &nodes->at[i]) < 0)
		i++;
	if (i < nodes->n)
		qsort(nodes->at, nodes->n, sizeof *nodes->at, compare);
}

uint32_t nodes_find(const struct nodes *nodes, const char *name, size_t len)
{
	if (nodes->index.count)
		return find_name(&nodes->index, nodes->at, name, len, name_hash(name, len));
	for (uint32_t i = 0; i < nodes->n; i++)
		if (has_name(&nodes->at[i], name, len))
			return i;
	return RING_NONE;
}

uint32_t *nodes_kept(const struct nodes *was, const struct nodes *is)
{
	struct memory scratch = { 0 };
	struct index x = { 0 };
	uint32_t *kept = must_malloc((was->n + (size_t)1) * sizeof *kept);

	for (uint32_t i = 0; i < is->n; i++)
		add_name(&x, &scratch, name_hash(is->at[i].name, is->at[i].name_len), i);
	for (uint32_t i = 0; i < was->n; i++)
		kept[i] = find_name(&x, is->at, was->at[i].name, was->at[i].name_len,
				    name_hash(was->at[i].name, was->at[i].name_len));
	memory_release(&scratch);
	return kept;
}

uint32_t nodes_differing(const struct nodes *a, const struct nodes *b)
{
	uint32_t *kept = nodes_kept(a, b), i = 0;

	while (i < a->n && kept[i] != RING_NONE && a->at[i].weight == b->at[kept[i]].weight &&
	       !strcmp(nodes_zone(a, i), nodes_zone(b, kept[i])))
		i++;
	free(kept);
	return i < a->n ? i : RING_NONE;
}

uint64_t nodes_weight(const struct nodes *nodes)
{
	uint64_t weight = 0;

	for (uint32_t i = 0; i < nodes->n; i++)
		weight += nodes->at[i].weight;
	return weight;
}

int nodes_name_width(const struct nodes *nodes, int least)
{
	for (uint32_t i = 0; i < nodes->n; i++)
		least = nodes->at[i].name_len > least ? nodes->at[i].name_len : least;
	return least;
}

const char *nodes_zone(const struct nodes *nodes, uint32_t node)
{
	return nodes->at[node].zone ? nodes->zone[nodes->at[node].zone - 1].name : "";
}

void nodes_release(struct nodes *nodes)
{
	memory_release(&nodes->memory);
	free(nodes->zone);
	free(nodes->at);
	*nodes = (struct nodes){ 0 };
}

bool state_is(const char *text, size_t len)
{
	return len >= sizeof STATE_MAGIC - 1 && !memcmp(text, STATE_MAGIC, sizeof STATE_MAGIC - 1);
}
