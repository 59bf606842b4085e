/* stats: reports each node's records relative to its weight, and the most frequent keys, as a table or JSON lines. */
#ifndef HASHRING_STATS_H
#define HASHRING_STATS_H

#include <stdio.h>

#include "cmd/hashring/route/route.h"
#include "cmd/hashring/report/top.h"

struct stats {
	const struct route *route;
	const char *algorithm;
	uint32_t top;                   /* how many of the most frequent keys to report; 0: none */
	uint64_t *count;                /* records per node, summed over all threads */
	uint64_t records;
	struct top keys;                /* used if `top` is set; merged from all threads */
};

/* The caller sets route, algorithm and top first. */
void stats_init(struct stats *);
struct flow_sink stats_sink(struct stats *);
/* Prints a table that is `columns` wide, or JSON lines if `columns` is 0. */
void stats_report(FILE *out, struct stats *, unsigned columns);
void stats_release(struct stats *);

/* Print the most frequent keys for stats_report (stats_keys.c).  `width` is that of one node name. */
void stats_keys_json(FILE *out, const struct stats *);
void stats_keys_table(FILE *out, const struct stats *, int width);

#endif
