/*
 * plan: what moves between two fleets for a real list of keys.
 *
 * A move has a cause when its new node is new or grew, or its old node is gone
 * or shrank.  Any other move is excess.  A node's size is its weight, or in a
 * running Redis Cluster its number of slots.
 */
#ifndef HASHRING_PLAN_H
#define HASHRING_PLAN_H

#include <stdio.h>

#include "cmd/hashring/layout/fleet.h"
#include "cmd/hashring/route/route.h"
#include "cmd/hashring/route/split.h"

struct plan {
	const struct route *was, *is;   /* keys are taken by is->keys */
	bool summary;                   /* count, and print no keys */
	bool json;                      /* print objects */
	bool lines;                     /* print whole records, not their keys alone */
	uint32_t from, to;              /* print the records alone that move from this node, or to that; RING_NONE: all */
	struct split *split;            /* deal them to the files of this one, whose route is `was` or `is`; or NULL */
	char end;
	const uint32_t *kept;           /* old position -> new, or RING_NONE */
	uint32_t *back;                 /* plan.c's: the inverse */
	uint32_t *was_size, *is_size;   /* plan.c's: by position */
	struct moves *moves;            /* all threads' together */
};

void plan_init(struct plan *);
struct flow_sink plan_sink(struct plan *);

/* The summary, JSON lines or (columns not 0) text.  Returns the keys moved in excess. */
uint64_t plan_report(FILE *out, const struct plan *, unsigned columns);
void plan_release(struct plan *);

#endif
