/* count: that operations contradict, told by counting how often a set of values must have been entered. */
#ifndef LIN_COUNT_H
#define LIN_COUNT_H

#include "lib/core/lin/inside.h"

/* --- tally.c: one set --- */

/* An operation as sets of values see it: bits of what may be there before it, and of what it leaves. */
struct lin_turn { uint64_t called, returned; uint16_t before, after; uint32_t op; };

/* The key was outside the set, and then in it: at these two operations, or in the beginning (LIN_NO_OP). */
struct lin_entry { uint64_t from, to; uint32_t out, in; bool needed; };

struct lin_tally {
	uint32_t set, beginning;        /* bits: of its values, and of LIN_MISSING */
	const struct lin_turn *certain; /* what must have happened, by return */
	struct lin_turn *changes;       /* what may change the state, by call */
	uint32_t certain_count, changes_count;
	struct lin_entry *entries;      /* in order; room for one more than those certain */
	uint32_t entries_count;
	uint32_t *doer;                 /* by change: the entry that it was spent on + 1; room for one more */
	uint32_t *open;                 /* changes that could do the next entry; in the end, those needed; likewise */
	uint32_t left;                  /* how many were not spent that can happen at any time */
};

/* False: there are too few for the last of the entries. */
bool lin_tally_fits(struct lin_tally *);
/* Then: marks the entries that there are too few for, and puts all that can do them into `open`.  Returns how many these are. */
uint32_t lin_tally_needed(struct lin_tally *);

/* --- count.c: all sets --- */

enum { LIN_TURNS_MAX = 1 << 25 };       /* about so many are looked at for each value alone, and for sets: a second */

/* Operations. */
struct lin_list { uint32_t *op, count, room; };

struct lin_counter {
	const struct lin_plan *plan;
	struct memory memory;
	enum { LIN_COUNT_BEGIN, LIN_COUNT_VALUES, LIN_COUNT_SETS } stage;
	uint32_t next, end;             /* the value or set to look at, and the end of them */
	uint32_t *bit;                  /* by value */
	uint32_t lone, all;             /* the bits that stand for one value; and with that for the rest */
	bool has_rest;
	uint32_t *slack;                /* by value: how many were left that could have entered or left it */
	struct lin_turn *certain, *few; /* what must have happened, by return; and what of it shows the least */
	uint32_t certain_count, few_room;
	struct lin_tally tally;
	uint64_t effort;                /* so many turns were looked at to leave out what is not needed */
	/* The least that contradicts. */
	struct lin_count best;          /* no values: none */
	struct lin_list value, shown, able, held, members;
	uint64_t by;                    /* at the latest by that return */
};

/* Starts a counter that is zero, or frees and restarts a used one. */
void lin_counter_init(struct lin_counter *, const struct lin_plan *);
/* Looks at one set.  AGAIN; NO: `best` contradicts; YES: none does; NO_MEMORY: nor is it known. */
enum lin_state lin_counter_go(struct lin_counter *, uint64_t *steps);


/* What count.c has for holders.c: makes the turns; deals the first bit to a value, and the second to all others. */
__attribute__((warn_unused_result))
bool lin_counter_begin(struct lin_counter *);
void lin_counter_deal(struct lin_counter *, uint32_t value);
/* An empty list with room for so many; false: no memory. */
__attribute__((warn_unused_result))
bool lin_list_room(struct lin_counter *, struct lin_list *, uint32_t count);
/* By call, each once; there is room for twice as many. */
void lin_list_order(const struct lin_counter *, struct lin_list *);

/* --- holders.c --- */

/* Once the bits are dealt to that value: true if `best` tells that it was taken too often by that return. */
bool lin_counter_taken(struct lin_counter *, uint32_t value, uint64_t by);

/* After init, and where a search has found that something contradicts by the return of that operation: true if `best` tells it. */
bool lin_counter_holders(struct lin_counter *, uint32_t taker);

#endif
