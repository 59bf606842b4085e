/*
 * circle: the picture of a fleet's hash circle as SVG, `hashring --draw`.
 *
 * A bar per node shows its fraction of the keys, with a mark at its fair share.  With a plan, each node has a bar before
 * and after the change, and a Sankey diagram shows the keys that move.  The ring is drawn only if it has few arcs.
 *
 * The picture is a function of the arguments: the same bytes on every machine.
 */
#ifndef HASHRING_CIRCLE_H
#define HASHRING_CIRCLE_H

#include <stdio.h>

#include "lib/core/ring/ring.h"

struct draw_fleet {
	const struct ring *ring;
	const struct ring_node *nodes;  /* those the ring was made of */
	uint32_t n;
};

struct draw_circle {
	struct draw_fleet is;
	const struct draw_fleet *was;   /* a plan from this; NULL: none */
	const uint32_t *kept;           /* position in `was` -> in `is`, or RING_NONE; with `was` alone */
	const char *caption;            /* the name of the layout; any bytes */
};

/* Writes the whole file.  All arguments are the caller's and nothing is kept.  Failed writes are left to ferror. */
void draw_circle(FILE *out, const struct draw_circle *);

#endif
