/*
 * picture: inside cmd/hashring, what a picture of a circle says, before it is drawn:
 * a row for each node and the runs of the circle.
 */
#ifndef HASHRING_PICTURE_H
#define HASHRING_PICTURE_H

#include "lib/base/svg.h"
#include "cmd/hashring/draw/circle.h"

enum {
	RUNS_MAX = 120,                 /* a ring with more arcs is not drawn */
	PARTIES_MAX = 12,               /* on each side of the Sankey diagram */
	TICKS_MAX = 192,                /* more points than these are not marked one by one */

	COLUMN_WIDTH = 782,             /* with the margins, 830 pixels: GitHub scales a wider image down */
	TEXT_SIZE = 13, SMALL_TEXT = 12,
};

enum when { WAS, IS };

/* A node of either fleet; [WAS] is all zeros without a plan. */
struct row {
	const struct ring_node *node;
	uint16_t telling;               /* the byte where its name differs from the most similar one */
	bool in[2];
	uint32_t weight[2];
	double share[2], ideal[2];      /* of the hash space, 0 .. 1 */
};

/* Places of the circle with one old and one new owner. */
struct run {
	double from, to;                /* in turns */
	uint32_t row[2];
};

struct runs {
	struct run at[RUNS_MAX];
	uint32_t n;
};

/* The nodes that lose keys, or those that receive keys, by falling total. */
struct side {
	uint32_t row[PARTIES_MAX];      /* RING_NONE: all other nodes together */
	double total[PARTIES_MAX];      /* as a fraction of all keys */
	uint32_t n, others;
};

struct transfer {
	double moved, excess;
};

struct picture {
	const struct draw_circle *of;
	const struct draw_fleet *fleet[2];      /* [WAS] is [IS] where there is no plan */
	struct row *row;                        /* the new nodes in their order, then those that are gone */
	uint32_t rows;
	uint32_t *was_row;                      /* old position -> row */
	bool plan;
	bool circle;                            /* else shares are the expected ones and there are no runs */
	bool comparable;                        /* a key has the same place on both circles */
	bool by_slots;                          /* a Redis Cluster: a node grows and shrinks by its slots, not its weight */
	bool weighted;                          /* weights differ */

	double max, min;                        /* of share / ideal now */
	uint32_t worst;
	uint32_t live[2];                       /* nodes with weight */
	uint32_t drained;                       /* nodes without weight or keys now */
	double unowned;                         /* the fraction of the keys that no node owns now */

	double moved, excess;                   /* estimated from `samples` keys */
	double moved_ideal;
	uint32_t samples;
	struct side side[2];
	struct transfer transfer[PARTIES_MAX][PARTIES_MAX];     /* from a party of side[WAS] to one of side[IS] */

	bool table;                             /* the circle is one of slots, not of hashes */
	struct runs runs;                       /* none: no ring is drawn */
	double tick[TICKS_MAX];                 /* points, in turns */
	uint32_t ticks;
};

void picture_init(struct picture *, const struct draw_circle *);
void picture_release(struct picture *);

/* share / ideal at that time; 0 where nothing is due. */
double picture_ratio(const struct row *, enum when);

/* Tests whether the row stands for the keys that no node owns, such as Redis's unassigned slots. */
static inline bool picture_is_unowned(const struct row *r, enum when t)
{
	return !r->weight[t] && r->share[t] > 0;
}

/* Formats a fraction like svg_percent, but does not round a positive one to 0. */
#define PERCENT_LEAST 1e-5
struct svg_num picture_percent(double fraction);
/* How far a ratio is from 1.  For 1.056, these return "5.6 %", "above" and "+5.6 %". */
#define RATIO_LEAST 0.0005
struct svg_num picture_distance(double ratio);
const char *picture_direction(double ratio);
struct svg_num picture_deviation(double ratio);

/* runs.c: fills what the picture has of the circle. */
void picture_scan(struct picture *);
uint32_t picture_row_at(const struct picture *, enum when, uint64_t place);
/* The i-th of 2^bits places, one drawn at random from each part of the circle. */
uint64_t picture_place(uint32_t i, unsigned bits);

/* picture_moves.c: fills the sides, the transfers and their totals. */
void picture_count_moves(struct picture *);

/* colour.c */
struct colour {
	char s[8];
};
struct colour colour_of(uint32_t row);          /* of a node */
struct colour colour_pale(uint32_t row);        /* the same in the background */
struct colour colour_on(uint32_t row);          /* of text on it */
enum { COLOURS = 36 };                          /* then they repeat */

/* donut.c: the ring around the origin, with all its marks */
enum { DONUT_WIDTH = 360, DONUT_ABOVE = 196, DONUT_HEIGHT = DONUT_ABOVE + DONUT_WIDTH / 2 };
void donut_draw(FILE *, const struct picture *);

/* sankey.c: needs a plan in which keys move; its corner is at the origin */
double sankey_height(const struct picture *);
void sankey_draw(FILE *, const struct picture *, double width);

/* piece.c: neighbouring runs of one owner, of which all or none move */
struct piece {
	double from, to;                /* in turns */
	uint32_t row;
	bool moved;
};
struct pieces {
	struct piece at[RUNS_MAX];
	uint32_t n;
};
void pieces_of(const struct runs *, enum when, struct pieces *);
/* What the pointer reads on a piece. */
void piece_title(FILE *, const struct picture *, enum when, const struct piece *);
/* What moves is in full colour, what stays is pale. */
struct colour piece_colour(const struct picture *, const struct piece *);
/* The node's name around (x, y), on a chip of its colour where the ground is hatched. */
void piece_label(FILE *, const struct picture *, enum when, const struct piece *, double x, double y);
double piece_label_width(const struct picture *, const struct piece *);

/* bars.c */
struct bars;
struct bars *bars_new(const struct picture *);  /* the caller frees it */
/* Sets the width.  Returns false if that leaves too little room for the bars, which COLUMN_WIDTH never does. */
bool bars_fit(struct bars *, double width);
double bars_height(const struct bars *);
void bars_draw(FILE *, const struct bars *);     /* its corner at the origin */

/* histogram.c: in so much width, its corner at the origin */
enum { HISTOGRAM_GAP = 28, HISTOGRAM_HEIGHT = 176 };
void histogram_draw(FILE *, const struct picture *, double width);

#endif
