/* like_replication: reads a Cassandra keyspace's replication factors, by data centre. */
#include "cmd/hashring/config/like.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"
#include "lib/core/ring/hash.h"

/* A zone's data centre. */
static struct wire_text centre_of(const struct ring_node *zone)
{
	return word_before(&(struct wire_text){ zone->name, zone->name_len }, '/');
}

/* Numbers the regions, one per data centre, from 1.  Region 0 holds the nodes without a zone. */
static void make_regions(struct like *like, const struct nodes *nodes)
{
	uint8_t *racks = must_calloc(nodes->zones + (size_t)1, 1);
	struct numbering centres = {};
	struct memory memory = {};

	like->region = must_calloc(nodes->zones + (size_t)1, sizeof *like->region);
	like->region_of = must_calloc(nodes->zones + (size_t)1, sizeof *like->region_of);
	for (uint32_t z = 1; z <= nodes->zones; z++) {
		const struct wire_text centre = centre_of(&nodes->zone[z - 1]);
		const uint32_t number = numbering_add(&centres, &memory, xxh64(centre.p, centre.len, 0));

		if (number == INDEX_NONE)
			die_of_memory(sizeof *centres.keys * centres.room);
		like->region_of[z] = (uint16_t)(number + 1);
	}
	memory_release(&memory);
	for (uint32_t i = 0; i < nodes->n; i++) {
		uint16_t zone = nodes->at[i].zone;

		like->region[like->region_of[zone]].racks += nodes->at[i].weight && !racks[zone];
		racks[zone] |= nodes->at[i].weight > 0;
	}
	free(racks);
	like->set.region = like->region;
	like->set.region_of = like->region_of;
}

static bool is_centre(const struct ring_node *zone, const struct wire_text *name)
{
	size_t i = 0;

	while (i < name->len && i < zone->name_len && like_zone_char(name->p[i]) == zone->name[i])
		i++;
	return i == name->len && i == centre_of(zone).len;
}

/* Sets the replication factor of the named data centre, or of all if `centre` is nullptr. False: none matches. */
static bool set_factor(struct like *like, const struct nodes *nodes, const struct wire_text *centre, uint32_t copies)
{
	bool found = false;

	for (uint32_t z = 1; z <= nodes->zones; z++) {
		if (centre && !is_centre(&nodes->zone[z - 1], centre))
			continue;
		like->region[like->region_of[z]].copies = copies;
		found = true;
	}
	return found;
}

/* Returns the number of replicas requested, and sets set.copies to the number that the nodes can hold. */
static int count_copies(struct like *like, const struct nodes *nodes, const char *text, struct nodes_fault *f)
{
	uint32_t *live = must_calloc(nodes->zones + (size_t)1, sizeof *live), wanted = 0;

	for (uint32_t i = 0; i < nodes->n; i++)
		live[like->region_of[nodes->at[i].zone]] += nodes->at[i].weight > 0;
	for (uint32_t z = 0; z <= nodes->zones && wanted <= RING_REPLICAS_MAX; z++) {
		uint32_t copies = like->region[z].copies;

		wanted += copies;
		like->set.copies += live[z] < copies ? live[z] : copies;
	}
	free(live);
	if (!wanted || wanted > RING_REPLICAS_MAX)
		return nodes_fail(f, "the replication factors in '%s' must add up to between 1 and %d", text, RING_REPLICAS_MAX);
	return (int)wanted;
}

/* Splits the text, or its part in braces, into alternating keys and values, which may be quoted. */
static size_t split_map(const char *text, struct wire_text word[LIKE_WORDS_MAX])
{
	static const char between[] = " \t\r\n,:=";
	const char *brace = strchr(text, '{');
	size_t n = 0;

	text = brace ? brace + 1 : text;
	for (text += strspn(text, between); *text && *text != '}' && n < LIKE_WORDS_MAX; text += strspn(text, between)) {
		const bool quoted = *text == '\'' || *text == '"';
		const char quotes[] = { *text, '\0' };

		text += quoted;
		word[n] = (struct wire_text){ text, strcspn(text, quoted ? quotes : " \t\r\n,:=}") };
		text += word[n].len;
		text += quoted && *text;
		n++;
	}
	return n;
}

/* Returns 1 for SimpleStrategy, 0 for NetworkTopologyStrategy, else -1.  Without a class, a bare number gives 1. */
static int strategy(const struct wire_text *w, size_t n)
{
	for (size_t i = 0; i + 1 < n; i += 2) {
		const char *dot = memrchr(w[i + 1].p, '.', w[i + 1].len), *from = dot ? dot + 1 : w[i + 1].p;
		struct wire_text name = { from, w[i + 1].len - (size_t)(from - w[i + 1].p) };

		if (word_is(&w[i], "class"))
			return word_is(&name, "SimpleStrategy") ? 1 : word_is(&name, "NetworkTopologyStrategy") ? 0 : -1;
	}
	return n == 1;
}

/* Returns the map of `NAME = {...}` in the first statement with a map, which is the keyspace's, or nullptr. */
static const char *find_map(const char *text, const char *name)
{
	const char *end = strchrnul(strchrnul(text, '{'), ';');

	for (const char *at = text; (at = strcasestr(at, name)) && at < end; ) {
		at += strlen(name);
		at += strspn(at, " \t\r\n=");
		if (*at == '{')
			return at;
	}
	return nullptr;
}

/* ScyllaDB's option enables tablets, unless its map has 'enabled': false. */
static bool has_tablets(const char *text)
{
	const char *map = find_map(text, "tablets");
	struct wire_text w[LIKE_WORDS_MAX];
	const size_t n = map ? split_map(map, w) : 0;

	for (size_t i = 0; i + 1 < n; i += 2)
		if (word_equal_nocase(w[i], wire_text_of("enabled")))
			return !word_equal_nocase(w[i + 1], wire_text_of("false"));
	return map != nullptr;
}

int like_replication(struct like *like, const struct nodes *nodes, const char *text, struct nodes_fault *f)
{
	static const struct wire_text factor = { "replication_factor", 18 };
	struct wire_text w[LIKE_WORDS_MAX];
	const char *map = find_map(text, "replication");
	size_t n = split_map(map ? map : text, w);
	const int simple = strategy(w, n);

	if (has_tablets(text))
		warn("--replication: the keyspace has tablets, which ScyllaDB does not place by the token ring, so these owners "
		     "are not its replicas; use `nodetool getendpoints`");
	make_regions(like, nodes);
	if (simple < 0)
		return nodes_fail(f, "the class in '%s' is not supported: use SimpleStrategy or NetworkTopologyStrategy", text);
	if (n == 1) {
		w[1] = w[0];
		w[0] = factor;
		n = 2;
	}
	if (!n || n % 2)
		return nodes_fail(f, "'%s' is not a list of data centres and replication factors, such as dc1:3,dc2:2", text);
	if (simple) {
		memset(like->region_of, 0, (nodes->zones + (size_t)1) * sizeof *like->region_of);
		like->region[0].racks = 0;      /* so that replicas may share a rack */
	}
	for (size_t i = 0; i < n; i += 2) {
		const bool all = word_is(&w[i], factor.p);
		int64_t copies = word_number(&w[i + 1], RING_REPLICAS_MAX);

		if (word_is(&w[i], "class"))
			continue;
		if (copies < 0)
			return nodes_fail(f, "the replication factor '%.*s' is not a whole number from 0 to %d", WORD_ARG(w[i + 1]),
					  RING_REPLICAS_MAX);
		for (size_t j = 0; j < i; j += 2)
			if (wire_text_equal(w[j], w[i]))
				return nodes_fail(f, "'%.*s' is listed twice", WORD_ARG(w[i]));
		if (simple && all)
			like->region[0].copies = (uint32_t)copies;
		else if (simple)
			return nodes_fail(f, "SimpleStrategy takes only 'replication_factor', and not '%.*s'", WORD_ARG(w[i]));
		else if (!set_factor(like, nodes, all ? nullptr : &w[i], (uint32_t)copies))
			return nodes_fail(f, "no node is in the data centre '%.*s'", WORD_ARG(w[i]));
	}
	return count_copies(like, nodes, text, f);
}
