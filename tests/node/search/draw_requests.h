/* What draw_requests.c and draw_fields.c share. */
#ifndef SEARCH_DRAW_REQUESTS_H
#define SEARCH_DRAW_REQUESTS_H

#include "tests/node/search/judge.h"

enum { RECENT = 40 };                   /* calls */

/* The request that is being drawn. */
struct draft {
	struct buf body;                /* without its closing brace */
	struct node *node;              /* nullptr: any member */
	const char *client;             /* nullptr: any */
	uint64_t counter;               /* for ids and values that occur only once in a run */
};

extern struct draft draft;

enum { NEEDS = 1, SESSION = 2 };

struct kind {
	const bool *feature;
	const char *type;
	void (*draw)(void);             /* appends the fields of this type, or replaces the whole body */
	uint64_t weight;
	unsigned options;               /* whether it can have NEEDS and a SESSION */
};

/* `evenly`: all kinds of this seed have the same weight. */
const struct kind *draw_kind(bool evenly);
/* What follows a name with this number: nothing, or characters that need escapes, or this many bytes. */
const char *draw_ending(uint64_t number, int most);
const char *draw_name(nodeset among);
/* Appends the fields with this chance. */
void draw_maybe(unsigned percent, const char *fields);

#endif
