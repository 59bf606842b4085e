/* inside: what the parts of the linearizability checker share. */
#ifndef LIN_INSIDE_H
#define LIN_INSIDE_H

#include "lib/core/kit/search/bisect.h"
#include "lib/core/kit/search/frame.h"
#include "lib/core/kit/search/pools.h"
#include "lib/core/kit/sort.h"
#include "lib/core/lin/lin.h"

/* Each part owns its blocks through a scope of the checker's memory (kit/memory.h). */

/* --- plan.c: the operations as the ways to decide want them --- */

/*
 * Values are numbered anew, from 0 without gaps.  A written value that nothing sees is like any other such: all of them are
 * one, ANONYMOUS.  NOWHERE is the value of what cannot have been seen; FORGOTTEN is a state that nothing is to see any more.
 */
enum { LIN_ANONYMOUS = 1, LIN_NOWHERE = 2, LIN_FORGOTTEN = 3, LIN_VALUES_OWN = 4 };

enum lin_role {
	LIN_IDLE,                       /* cannot matter: a read of unknown outcome */
	LIN_SEES,                       /* the state is `value`, and stays */
	LIN_SEES_OTHER,                 /* it is neither missing (but for or_missing) nor `from`, and stays */
	LIN_WRITES,                     /* it becomes `value` */
	LIN_SWAPS,                      /* it is `from`, or missing if `create`, and becomes `value` */
	LIN_DELETES,                    /* it is not missing, and becomes so */
	LIN_OFFERS,                     /* it may become `value`, again and again */
};

struct lin_deed {
	uint64_t returned;              /* when it had happened at the latest (plan.c); LIN_NEVER */
	uint32_t value, from;
	uint32_t place;                 /* of one that may have happened: its pool; else the slot of the search that it is in */
	uint8_t role;
	bool maybe;                     /* of unknown outcome: it need not happen, and can always */
	bool create;
	bool or_missing;                /* LIN_SEES_OTHER that may as well have seen nothing */
};

/* Operations that may have happened and are alike: it matters only how many of them did. */
struct lin_pool {
	uint32_t value, from;
	uint32_t next;                  /* pool that swaps the same value; of others, that swaps none */
	uint32_t next_creating;         /* and of those that create */
	uint32_t next_leaving;          /* and of those that leave the same value */
	uint8_t role;
	bool create;
};

struct lin_value {
	uint64_t seen;                  /* something that must have happened had seen it by then; LIN_NEVER */
	uint64_t written;               /* the first call of what writes it; LIN_NEVER */
	uint64_t offered, lasting;      /* the same with swaps that leave what is there; and of what never returns */
	uint32_t offerer;               /* one of those */
	uint32_t writers, writer;       /* how many write it, and one of them */
	uint32_t demands;               /* where what must see or swap it begins in plan.demands; the next value's is the end */
	uint32_t shunners;              /* how many saw another value */
	uint32_t swapping, leaving;     /* the first of the pools that swap it, and that leave it; LIN_NO_POOL */
	bool swapped;                   /* something swaps it, or may */
	bool perhaps_swapped;           /* something may, or may have found no key instead */
};

struct lin_plan {
	const struct lin_op *ops;
	uint32_t count;
	struct memory memory;
	const bool *outside;            /* by operation: it offers what it writes; then no conclusions are drawn.  NULL: none */
	int stage;
	struct lin_deed *deeds;         /* by operation */
	uint32_t *calls, calls_count;   /* operations that matter, by their call */
	uint32_t *returns, returns_count;       /* and those that must have happened, by their return */
	struct lin_value *value;        /* by value, and one more */
	uint32_t values;
	uint32_t *demands;              /* value after value, by their call */
	uint64_t impossible;            /* by that return something is seen that nobody can have written yet; else LIN_NEVER */
	struct lin_pool *pools;
	uint32_t pools_count, pools_room;
	struct search_pools pooled;     /* the members and fields of the same pools */
	uint32_t plain, creating;       /* the first of the pools that swap nothing, and of those that create; LIN_NO_POOL */
	/* While it is made. */
	struct numbering names;         /* of the values that something sees, without LIN_VALUES_OWN */
	uint32_t *spare;                /* count, and one or two more */
};

/* Does it leave a value, if what it saw does not matter? */
bool lin_offers(const struct lin_op *, uint32_t *value);
/* The caller's number of a value that something sees or swaps. */
uint32_t lin_plan_name(const struct lin_plan *, uint32_t value);
#define LIN_NO_POOL INDEX_NONE
/* The pool of those that are alike, if there is one. */
uint32_t lin_plan_pool(const struct lin_plan *, const struct lin_deed *);

/* A write that is the only one of its value, which nothing swaps. */
static inline bool lin_plan_lone(const struct lin_plan *p, const struct lin_deed *d)
{
	/* LIN_MISSING was there before any write. */
	return d->role == LIN_WRITES && d->value && p->value[d->value].writers == 1 && !p->value[d->value].swapped && !p->outside;
}

/* Does one pass over the operations.  AGAIN; YES: the plan is made; NO_MEMORY. */
enum lin_state lin_plan_go(struct lin_plan *, uint64_t *steps);

/* --- order.c --- */

struct lin_order { uint32_t *ops, count; };

/* Where an operation goes: after how many changes of the state; and if it is `last`, after all others that go there. */
struct lin_place { uint32_t op, after; bool last; };

/* Those that go to one place come in the order given; false: no memory. */
__attribute__((warn_unused_result))
bool lin_order_make(struct lin_order *, struct memory *, const uint32_t *changes, uint32_t changes_count,
		    const struct lin_place *, uint32_t count);

/* --- unique.c: where each value that is seen is written once --- */

/*
 * A chain is what must follow one after the other with nothing in between: a write, the reads of its value, the swap of
 * that, and so on.  Each can be told by its first operation; that of what saw nothing in the beginning has none.
 */
#define LIN_NO_OP UINT32_MAX
struct lin_chain {
	uint64_t returned, called;      /* the least return and the greatest call in it */
	uint64_t at;                    /* when it is: from then on, if it lasts */
	uint32_t first;                 /* LIN_NO_OP: the one from the beginning */
};

/* An operation of a chain; the change of the state that it is or sees, and how far along the chain that is. */
struct lin_link { uint32_t op, change, step; };

struct lin_unique {
	const struct lin_plan *plan;
	struct memory memory;
	int stage;
	uint32_t *swap;                 /* by value: what swaps it, or LIN_NO_OP */
	struct lin_chain *chains;
	uint32_t chains_count, chains_room;
	uint32_t *sorted;               /* chains, and as many spare */
	struct lin_link least, greatest;        /* of the chain gone along last */
	bool deletes, others;           /* something surely deletes; something saw another value */
	bool want_order;
	/* Those that contradict, at the latest by that return. */
	uint32_t *seeds, seeds_count, seeds_room;
	uint64_t by;
	/* unique_order.c: the changes of the state, in order, and by number from 1: */
	uint32_t *changes, changes_count;
	uint64_t *latest;               /* the greatest call of it and of all that comes before it */
	uint64_t *earliest;             /* the least return of it and of all that comes after it */
	struct lin_order order;
};

enum lin_unique_state { LIN_UNIQUE_AGAIN, LIN_UNIQUE_YES, LIN_UNIQUE_NO, LIN_UNIQUE_NOT, LIN_UNIQUE_NO_MEMORY };

/* Does one pass.  NOT: it has to be searched. */
enum lin_unique_state lin_unique_go(struct lin_unique *, uint64_t *steps);

/* What follows an operation in its chain as a change of the state, or LIN_NO_OP. */
uint32_t lin_unique_next(const struct lin_unique *, uint32_t op);
/* The chains in an order that fits, and what saw other values among them. */
enum lin_unique_state lin_unique_order(struct lin_unique *);

/* --- configs.c and pools.c: the rule of covering --- */

/*
 * The body of a configuration (kit/search/set.h) has three parts:
 *
 *     settled      `words` words, a bit per slot: the operation need not happen any more
 *     used         `words` words: the operation cannot happen any more.  A write that is settled but not used is free:
 *                  it may have happened without a trace, and may still happen
 *     pools        `pool_words` words: how many operations of each pool are spent
 *
 * A configuration covers another of the same state if it has settled at least as much, and used and spent at most as
 * much.  See pools.c for the exceptions.
 */
struct lin_shape {
	uint32_t words, pool_words, stride;
	const struct search_pools *pools;
	uint32_t *stand_in;             /* by pool: a pool that can replace it, or LIN_NO_POOL */
	uint64_t *strict;               /* by pool word: the guard bits of the pools without a stand-in */
	uint64_t *padded;               /* scratch pool words */
	uint32_t *guarded;              /* by guard bit: its pool */
	uint32_t *pool_of;              /* by slot: the pool of equivalent operations, or LIN_NO_POOL */
	uint64_t *hard;                 /* slots of what is used if it is settled, and equal where one covers another */
};

static inline uint32_t lin_state_of(const uint64_t *config)
{
	return (uint32_t)config[CONFIG_STATE];
}

/* The offsets of the second and third part. */
static inline uint32_t lin_used_at(const struct lin_shape *s)
{
	return CONFIG_BODY + s->words;
}
static inline uint32_t lin_pools_at(const struct lin_shape *s)
{
	return CONFIG_BODY + 2 * s->words;
}

__attribute__((warn_unused_result))
bool lin_pools_init(struct lin_shape *, const struct lin_plan *, struct memory *);
/* True if a has left all that b has left.  `more`: a used operations that b did not. */
bool lin_pools_cover(const struct lin_shape *, const uint64_t *a, const uint64_t *b, bool more);
/* As search_set_add; false: no memory. */
__attribute__((warn_unused_result))
bool lin_configs_add(const struct lin_shape *, struct search_set *, const uint64_t *config, uint64_t *steps);
/* The search_score of a configuration; the context is its shape. */
uint64_t lin_score(const void *shape, const uint64_t *config);

/* --- search.c: just-in-time linearization --- */

/* What is looked for. */
struct lin_aim {
	bool want_order;
	bool relaxed;                    /* what may have happened may do so again and again: then only a no counts */
	uint32_t width;                 /* how many configurations are kept from one return to the next; 0: all */
	uint32_t retries;               /* how often it goes back from one place; less than SEARCH_CHECKPOINTS / 2 */
};

/* By value, sets of slots: */
enum lin_of { LIN_SEEN_BY, LIN_SHUNNED_BY, LIN_SWAPPED_BY, LIN_LEFT_BY, LIN_OFS };

struct lin_search {
	const struct lin_plan *plan;
	struct lin_aim aim;
	struct search_frame frame;
	struct lin_shape shape;
	/* Sets of slots. */
	uint32_t *op_in;                /* the operation of a slot */
	uint64_t *busy;
	uint64_t *writes;               /* of what is not LIN_MISSING, that others can hide */
	uint64_t *deletes, *creates, *others, *clears;
	uint64_t *or_missing;           /* of `others`: those that LIN_MISSING suits, too */
	uint64_t *of_value;             /* lin_of */
	uint64_t *twins;                /* by slot: those alike that return earlier; of slots no more busy, too */
	/* Pools. */
	uint32_t *called;               /* how many of it may have happened by now */
	/* What is to come, by value. */
	struct lin_prospect {
		uint32_t supply;        /* writers to be called */
		uint32_t demand;        /* in plan.demands: the next to be called */
		uint32_t shun;          /* that saw another value, to be called */
	} *prospects;
	uint32_t *offers;               /* by value: how many under way */
	uint32_t *offered, offered_count;       /* the values with any */
	uint64_t *at_hand;              /* slots that see what is there in one of those; of the return being worked on */
	uint64_t doom;                  /* by that return the last died of those that were dropped because they were to die */
	/* The return being worked on. */
	uint32_t op, slot;
	bool sees;                      /* it does not change the state */
	bool bold;                      /* what may have happened is tried if it leads to more of that, too */
	uint32_t *asked, asked_count;   /* values that what is under way sees or swaps */
	uint64_t *lone;                 /* writes under way that nobody else writes the value of, and nobody swaps */
	uint32_t stopped, retries;      /* the return at which it got stuck, and how often it has gone back */
	struct lin_order order;         /* after YES */
};

static inline uint64_t *lin_slots_of(const struct lin_search *s, uint32_t value, enum lin_of of)
{
	return s->of_value + ((size_t)value * LIN_OFS + of) * s->shape.words;
}

/* Slots that see what is there in this state, in word w. */
static inline uint64_t lin_content(const struct lin_search *s, uint32_t state, uint32_t w)
{
	uint64_t slots = lin_slots_of(s, state, LIN_SEEN_BY)[w];

	return slots | (state ? s->others[w] & ~lin_slots_of(s, state, LIN_SHUNNED_BY)[w] : s->or_missing[w]);
}

/* Frees the previous search, if any.  False: no memory. */
__attribute__((warn_unused_result))
bool lin_search_init(struct lin_search *, const struct lin_plan *, const struct lin_aim *);
enum lin_state lin_search_run(struct lin_search *, uint64_t *steps);

/* --- in_flight.c --- */

void lin_called(struct lin_search *, uint32_t op);
void lin_returned(struct lin_search *, uint32_t op);
/* As it was when so many calls and returns had been; where nothing is offered. */
void lin_go_back(struct lin_search *, uint32_t call, uint32_t ret);

/* --- trail.c --- */

/* Makes `order` from the trail, after the last event; false: no memory. */
__attribute__((warn_unused_result))
bool lin_trail_order(struct lin_search *);

/* --- checkpoints.c --- */

/* Saves the checkpoints that are due after a return; false: no memory. */
__attribute__((warn_unused_result))
bool lin_checkpoint(struct lin_search *);
/* For a search that is stuck.  AGAIN: it has gone back; NO: it has no retry left; NO_MEMORY. */
enum lin_state lin_retry(struct lin_search *);

/* --- expand.c --- */

/* All that see the state do. */
void lin_settle(const struct lin_search *, uint64_t *config);
/* A state that nothing is to see any more is like any other such. */
void lin_forget_state(const struct lin_search *, uint64_t *config);
/* Hands a configuration in which the operation at work is settled on to the next set; false: no memory. */
__attribute__((warn_unused_result))
bool lin_pass_on(struct lin_search *, uint64_t *config, uint64_t *steps);
/* Adds to the sets what can come of the configuration before the operation at work returns; false: no memory. */
__attribute__((warn_unused_result))
bool lin_expand(struct lin_search *, uint32_t mid, uint64_t *steps);

/* --- contradict.c --- */

/* The candidates are the operations up to the culprit. */
struct lin_contradict {
	const struct lin_plan *whole;
	struct memory memory;
	bool any_time;                  /* others happen at any time */
	const uint32_t *candidates;     /* in the order of calls */
	uint32_t candidates_count, culprit_at;
	struct search_bisect bisect;
	enum { LIN_PROBE_BEGIN, LIN_PROBE_PLAN, LIN_PROBE_SEARCH } stage;
	uint32_t *earliest;             /* by place in the calls: the place of the first that is still under way then */
	uint64_t *member;               /* bits by operation: in what is probed */
	uint32_t *seen, *offered, round;        /* by value: the last probe that sees it, and to which it was offered */
	/* What is probed: operations with those outside. */
	struct lin_op *ops;
	bool *outside;
	uint32_t count, ops_room, outside_room;
	struct lin_plan plan;
	struct lin_search search;
	uint32_t *set, set_count, set_room;     /* the contradiction */
};

__attribute__((warn_unused_result))
bool lin_contradict_init(struct lin_contradict *, const struct lin_plan *, const uint32_t *candidates, uint32_t count,
			 uint32_t culprit, bool any_time);
void lin_contradict_release(struct lin_contradict *);
/* AGAIN; NO: `set` is the contradiction; NO_MEMORY. */
enum lin_state lin_contradict_run(struct lin_contradict *, uint64_t *steps);

#endif
