/* contradiction_place: inside the picture of a contradiction, where bars stand. */
#ifndef LINCHECK_CONTRADICTION_PLACE_H
#define LINCHECK_CONTRADICTION_PLACE_H

#include "cmd/lincheck/diagram/contradiction.h"

enum {
	WORD_SIZE = 12, WORD_LINE = 16, BAR_PAD = 9, BAR_PAD_Y = 5,
	LINE_SIZE = 10, LINE_LINE = 11,         /* the numbers of its lines, under its words */
	ROW_GAP = 18, ROW_GAP_ROUTES = 64,      /* the latter where arrows have names */
	COLUMN_MIN = 34,                /* from one event to the next */
	WORDS_MAX = 640,                /* more of a bar's words are cut */
};

struct place {
	double x0, x1;
	uint32_t row;
};

struct layout {
	struct place bar[CONTRADICTION_BARS_MAX];
	struct row {
		const char *process;
		uint64_t from;          /* of its first bar: the order of the rows */
		double y, height;       /* of its bars */
	} row[CONTRADICTION_BARS_MAX];
	uint32_t rows;
	double width, height;
};

/* From x = 0 and y = 0 on. */
void layout_init(struct layout *, const struct contradiction *);

/* The next line of a bar's words at *p, which moves on; NULL at the end, or where the most are shown. */
const char *bar_line(const char **p, unsigned nth, size_t *len);

#endif
