/* warnings: see warnings.h */
#include "cmd/hashring/layout/warnings.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/*
 * The ketama layouts compute a server's number of points in floating point.  At some cluster sizes, rounding gives
 * equal servers 156 points instead of 160.
 */
void warnings_check_size(const struct fleet *fl)
{
	const struct nodes *nodes = &fl->state.nodes;
	uint32_t fewer = 0, live = 0, most = 0;
	uint32_t *points;

	if (!(ring_algo_traits(fl->state.algo) & RING_KETAMA))
		return;
	for (uint32_t i = 0, weight = 0; i < nodes->n; i++) {
		if (!nodes->at[i].weight)
			continue;
		if (weight && nodes->at[i].weight != weight)
			return;         /* points of unequal servers differ anyway */
		weight = nodes->at[i].weight;
		live++;
	}
	points = must_calloc(nodes->n, sizeof *points);
	ring_count_points(fl->ring, points);
	for (uint32_t i = 0; i < nodes->n; i++)
		most = points[i] > most ? points[i] : most;
	for (uint32_t i = 0; i < nodes->n; i++)
		fewer += nodes->at[i].weight && points[i] < 160 - 3;    /* a few may be lost to ties */
	free(points);
	if (fewer)
		warn("%s gives %u of these %u equal servers fewer than 160 points (at most %u), so growing or shrinking "
		     "the fleet to or from this size also moves keys between unchanged servers",
		     ring_algo_name(fl->state.algo), fewer, live, most);
}

/* Where the program whose layout it is may do something else, once. */
void warnings_check_layout(const struct state *s, bool like)
{
	static const char *const makes[] = { "", "treats it as 1", "still counts the server when it divides the points", "refuses it" };
	static bool warned;
	const char *name = ring_algo_name(s->algo);
	uint32_t drained = 0;

	if (warned)
		return;
	warned = true;
	for (uint32_t i = 0; i < s->nodes.n; i++)
		drained += !s->nodes.at[i].weight;
	if (drained && !like && ring_algo_zero(s->algo) != RING_ZERO_DRAINS)
		warn("a node of weight 0 gets no keys here, but %s itself %s; use --like %s to do the same",
		     name, makes[ring_algo_zero(s->algo)], name);
	for (uint32_t i = 0; i < s->nodes.n && !strcmp(name, "spymemcached"); i++) {
		const struct ring_node *node = &s->nodes.at[i];

		if (memchr(node->name, '/', node->name_len) || !strspn(node->name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ["))
			continue;
		warn("spymemcached hashes a server as HOST/ADDRESS:PORT; write '%.*s' in that form to get its owners",
		     (int)node->name_len, node->name);
		break;
	}
	if (isatty(STDERR_FILENO) && !like && !strncmp(name, "haproxy", 7))
		warn("use -a haproxy for `hash-type consistent sdbm` and -a haproxy-avalanche for `hash-type consistent`, "
		     "or read the configuration with --like haproxy");
}

void warnings_check_names(const struct nodes *nodes, const char *source)
{
	char line[24] = "", more[64] = "";

	if (!nodes->doubts)
		return;
	if (nodes->doubt_line)
		snprintf(line, sizeof line, ":%zu", nodes->doubt_line);
	if (nodes->doubts > 1)
		snprintf(more, sizeof more, " (the first of %zu suspect names)", nodes->doubts);
	warn("%s%s: %s%s", source, line, nodes->doubt, more);
}

/* Warns if a node has no slot, or if so many buckets are empty that look-ups become slow. */
void warnings_check_numbering(const struct state *s)
{
	enum { ATTEMPTS_MAX = 16 };
	const struct ring_state *n = &s->numbering;
	uint32_t *owned = must_calloc(s->nodes.n, sizeof *owned), none = 0, live = 0;

	for (uint32_t b = 0; b < n->buckets; b++) {
		if (n->bucket[b] == RING_NONE)
			continue;
		live++;
		owned[n->bucket[b]]++;
	}
	for (uint32_t i = 0; i < s->nodes.n; i++)
		none += s->nodes.at[i].weight && !owned[i];
	free(owned);
	if (none)
		warn("%u nodes own no keys because there are too few slots; use a larger --capacity", none);
	if (!n->removed_n && live && n->buckets / live > ATTEMPTS_MAX)
		warn("%u of %u buckets are empty: a lookup needs about %u attempts; a new state file is faster but moves keys",
		     n->buckets - live, n->buckets, n->buckets / live);
}
