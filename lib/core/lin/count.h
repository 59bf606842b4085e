/* count: finds a contradiction by counting how often the key must have entered a set of values. */
#ifndef LIN_COUNT_H
#define LIN_COUNT_H

#include "lib/core/lin/inside.h"

/* --- tally.c: one set --- */

/* An operation in terms of value bits: the values that it may find, and those that it may leave. */
struct lin_turn { uint64_t called, returned; uint16_t before, after; uint32_t op; };

/* An entry into the set: operation `out` (LIN_NO_OP: the initial state) shows the key outside, and `in` inside. */
struct lin_entry { uint64_t from, to; uint32_t out, in; bool needed; };

struct lin_tally {
	uint32_t set, beginning;        /* bits of the set's values, and of LIN_MISSING */
	const struct lin_turn *certain; /* operations that must have happened, by return */
	struct lin_turn *changes;       /* operations that may change the state, by call */
	uint32_t certain_count, changes_count;
	struct lin_entry *entries;      /* in order; room for certain_count + 1 */
	uint32_t entries_count;
	uint32_t *doer;                 /* by change: 1 + its matched entry; one spare element */
	uint32_t *open;                 /* candidates for the next entry, then the needed ones; likewise */
	uint32_t left;                  /* unmatched changes that can happen at any time */
};

/* Matches entries with changes.  False: none is left for the last entry. */
bool lin_tally_fits(struct lin_tally *);
/* After a failed match: marks the entries that lack changes, and returns how many candidates it lists in `open`. */
uint32_t lin_tally_needed(struct lin_tally *);

/* --- count.c: all sets --- */

enum { LIN_TURNS_MAX = 1 << 25 };       /* turns to examine for values, and for sets: about a second */

/* A list of operations. */
struct lin_list { uint32_t *op, count, room; };

struct lin_counter {
	const struct lin_plan *plan;
	struct memory memory;
	enum { LIN_COUNT_BEGIN, LIN_COUNT_VALUES, LIN_COUNT_SETS } stage;
	uint32_t next, end;             /* the next value or set to examine, and the limit */
	uint32_t *bit;                  /* by value */
	uint32_t lone, all;             /* the bits of single values; `all` adds the bit for the rest */
	bool has_rest;
	uint32_t *slack;                /* by value: spare changes that could enter or leave it */
	struct lin_turn *certain, *few; /* certain operations, by return; a small subset as evidence */
	uint32_t certain_count, few_room;
	struct lin_tally tally;
	uint64_t effort;                /* turns examined so far to shrink the evidence */
	/* The smallest contradiction so far. */
	struct lin_count best;          /* no values: none */
	struct lin_list value, shown, able, held, members;
	uint64_t by;                    /* the return by which the contradiction shows */
};

/* Starts a counter that is zero, or frees and restarts a used one. */
void lin_counter_init(struct lin_counter *, const struct lin_plan *);
/* Examines one set.  Returns AGAIN, NO (`best` is a contradiction), YES (none found) or NO_MEMORY (undecided). */
enum lin_state lin_counter_go(struct lin_counter *, uint64_t *steps);


/* For holders.c: begin builds the turns; deal assigns the first bit to one value and the second to all others. */
[[nodiscard]]
bool lin_counter_begin(struct lin_counter *);
void lin_counter_deal(struct lin_counter *, uint32_t value);
/* Empties the list and reserves `count` elements.  False: no memory. */
[[nodiscard]]
bool lin_list_room(struct lin_counter *, struct lin_list *, uint32_t count);
/* Sorts by call and removes duplicates; needs room for twice the count. */
void lin_list_order(const struct lin_counter *, struct lin_list *);

/* --- holders.c --- */

/* After lin_counter_deal: true if the value was taken too often by return `by`.  `best` then describes that. */
bool lin_counter_taken(struct lin_counter *, uint32_t value, uint64_t by);

/* After init, for a search that got stuck at the return of `taker`: true if `best` explains the contradiction. */
bool lin_counter_holders(struct lin_counter *, uint32_t taker);

#endif
