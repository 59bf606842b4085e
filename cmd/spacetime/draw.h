/* draw: inside the picture of a trace, the page being drawn and its parts. */
#ifndef SPACETIME_DRAW_H
#define SPACETIME_DRAW_H

#include "cmd/spacetime/inside.h"
#include "cmd/spacetime/sheet.h"

enum { BRACKETS_MAX = 12 };             /* of a client, beside each other */
enum { CLIENT_ROOM = 60 };              /* beyond the last lane, for the labels of its requests */

/* What the legend explains: what there is in the picture. */
enum sign {
	SIGN_NONE,
	SIGN_DELIVERED, SIGN_ANSWER, SIGN_LOST, SIGN_DUPLICATED, SIGN_CORRUPTED, SIGN_HEARTBEAT, SIGN_LEADS, SIGN_CRASH,
	SIGN_START, SIGN_PAUSED, SIGN_CUT, SIGN_ALONE, SIGN_LINK, SIGN_OPERATION,
	SIGN_FLUSH, SIGN_FLUSH_FAILED, SIGN_FLUSH_INTERRUPTED, SIGN_TRIGGER, SIGN_BREAK, SIGNS,
};

struct page {
	struct spacetime *s;
	const struct span **wide;       /* the spans that make a lifeline wider */
	size_t wides;
	struct sheet sheet;
	struct timeline time;
	uint64_t from, end;
	double pitch;                   /* the width of a node's lane */
	double u_end, v_end;            /* of the lines' field, from 0 */
	bool sign[SIGNS];
	uint64_t unstacked;             /* clients' requests without a bracket, as there was no room for one */
};

void page_find_wide(struct page *);
/* A lifeline's half width at that time: messages begin and end beside it. */
double page_edge(const struct page *, const struct lane *, uint64_t at);
/* Is it so long that the names stand at both ends? */
bool page_names_again(const struct page *);
/* Is any part of it in the time that is shown? */
bool page_shows(const struct page *, const struct span *);
/* Writes "2. stale read: read x → 1" for the i-th spot. */
void page_spot_text(const struct page *, size_t i, char *out, size_t room);
/* Is the message inside a shortened stretch, not drawn and only counted? */
bool page_folds(const struct page *, const struct message *);

/* lines.c */
/* Which brackets are beside each other; makes the page wider where its last line has many. */
void stack_operations(struct page *);
void draw_spotlights(struct page *);    /* and the gaps between them */
void draw_bands(struct page *);
void draw_lives(struct page *);
void draw_marks(struct page *);         /* crashes and starts, who leads, what clients ask */

/* arrow.c */
void draw_messages(struct page *);

/* axis.c: time, and the processes' names */
void draw_axis(struct page *);
void draw_names(struct page *);

/* legend.c */
void legend_find(struct page *);
/* Draws it from y on (out NULL: only measures); returns its height. */
double legend_draw(struct page *, FILE *out, double x, double y, double width);

#endif
