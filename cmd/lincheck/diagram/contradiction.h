/*
 * contradiction: operations that cannot all be, as bars along the lines of a history, a row a process; what was before what, or
 * has to be, as arrows; and the sentence why.
 */
#ifndef LINCHECK_CONTRADICTION_H
#define LINCHECK_CONTRADICTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

enum {
	CONTRADICTION_BARS_MAX = 64,
	CONTRADICTION_ARROWS_MAX = 256,
	CONTRADICTION_LINES_MAX = 8,    /* of a bar's words that are shown */
};
#define CONTRADICTION_OPEN UINT64_MAX

struct contradiction_bar {
	const char *process, *words;    /* any bytes, but that a newline parts lines; the caller's */
	uint64_t from, to;              /* lines; to CONTRADICTION_OPEN where it has no end */
	bool worst;                     /* the sentence is about it */
	unsigned minor;                 /* a bit for each of its lines that does not matter */
	unsigned colour;                /* of what it wrote or saw: the same for the same, 0 for none */
	unsigned from_colour;           /* of what it found before it changed it; 0: nothing of the kind */
};

struct contradiction_arrow {
	uint32_t from, to;              /* bars */
	const char *label;              /* why it has to be before; NULL: it was */
};

struct contradiction {
	const char *title, *sentence;   /* the latter may have several lines */
	struct contradiction_bar bar[CONTRADICTION_BARS_MAX];
	uint32_t bars;
	struct contradiction_arrow arrow[CONTRADICTION_ARROWS_MAX];     /* all with a label, or none */
	uint32_t arrows;
	uint64_t left_out;              /* members that are not drawn */
};

/* As SVG.  Output errors are the stream's. */
void contradiction_draw(FILE *, const struct contradiction *);

#endif
