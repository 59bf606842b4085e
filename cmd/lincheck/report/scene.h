/* scene: a diagram under construction.  Its first bars are the members; each kind of history adds its own details. */
#ifndef LINCHECK_SCENE_H
#define LINCHECK_SCENE_H

#include "cmd/lincheck/diagram/contradiction.h"
#include "cmd/lincheck/verdict/operation.h"

enum { SCENE_LABEL_BYTES = 2 * OPERATION_VALUE_BYTES };

struct scene {
	const struct history *h;
	const struct judge_contradiction *c;
	struct contradiction picture;
	uint32_t members;               /* that are drawn */
	struct operation operation[CONTRADICTION_BARS_MAX];
	uint32_t index[CONTRADICTION_BARS_MAX]; /* of the operation or transaction; SCENE_FAILED: of none that is kept */
	uint32_t colour[2 * CONTRADICTION_BARS_MAX];    /* the value that each colour stands for */
	unsigned colours;
	char label[CONTRADICTION_BARS_MAX][SCENE_LABEL_BYTES];  /* of arrows */
};
#define SCENE_FAILED UINT32_MAX

/* The details for each kind of history: see struct kind. */
void scene_of_key(struct scene *);
void scene_of_transactions(struct scene *);
void scene_of_object(struct scene *);

/* Adds the bar of an operation or transaction.  Returns false if the diagram is full. */
bool scene_add(struct scene *, uint32_t index);
/*
 * Adds the bar of the failed write of a value.  Returns CONTRADICTION_BARS_MAX if there is no such write, or no room.
 */
uint32_t scene_add_failed(struct scene *, uint32_t key, uint32_t value);
void scene_add_arrow(struct scene *, uint32_t from, uint32_t to, const char *label);
/* Adds an arrow from each member to its immediate successors in real time. */
void scene_add_times(struct scene *);
/* Highlights the member that the explanation is about. */
void scene_mark_culprit(struct scene *, uint32_t index);
/* Returns the colour of a value; a new value gets a new colour. */
unsigned scene_colour(struct scene *, uint32_t value);

#endif
