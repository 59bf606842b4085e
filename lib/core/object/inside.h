/* inside: what the parts of the search over any object share. */
#ifndef OBJECT_INSIDE_H
#define OBJECT_INSIDE_H

#include "lib/core/object/object.h"

/* --- memory.c: all that is allocated, counted --- */

struct object_memory {
	size_t max, now, peak;          /* max 0: no limit */
	const struct object_model *model;       /* whose memory counts, too */
};

/* count elements, all zero; NULL: no memory. */
void *object_zeros(struct object_memory *, size_t count, size_t each);
void object_drop(struct object_memory *, void *, size_t count, size_t each);
/* Room for one more in an array that grows.  False: no memory, nothing changed. */
#define OBJECT_ROOM(memory, array, count, room) \
	((count) < (room) || object_more((memory), &(array), &(room), sizeof(*(array))))
__attribute__((warn_unused_result))
bool object_more(struct object_memory *, void *array, uint32_t *room, size_t each);

/* What is begun is done, even if it costs more than is left. */
static inline void object_spend(uint64_t *steps, uint64_t cost)
{
	*steps -= cost < *steps ? cost : *steps;
}

/* --- configs.c: configurations, none of which covers another --- */

/*
 * A configuration: the state; its end in the trail, with how many it spent over it; which of those under way have happened, by
 * slot; how many of each pool have, in fields that have a bit over them which is always 0; and, where operations commute, which
 * have happened since somebody saw the state, as long as a return is worked on.
 */
struct object_shape {
	uint32_t words, pool_words, stride;
	uint32_t unseen;                /* where these are; 0: not noted */
	uint64_t *sees;                 /* slots of what never changes the state: to have happened is better for these */
	uint64_t *over;                 /* the bits over the fields */
};
enum { OBJECT_STATE, OBJECT_END, OBJECT_DONE };         /* places in it; then the pools */
#define OBJECT_GONE (UINT64_C(1) << 63)                 /* in its end: it was covered, or left out */
#define OBJECT_TRIED (UINT64_C(1) << 62)                /* it was worked on out of turn */
#define OBJECT_SPENT_ONE (UINT64_C(1) << 32)
#define OBJECT_SPENT_MAX ((UINT32_C(1) << 30) - 1)

struct object_configs {
	const struct object_shape *shape;
	struct object_memory *memory;
	uint64_t *at;
	uint32_t *next, *bucket;        /* indexes + 1 */
	uint32_t count, live, room, next_room, buckets;
};

static inline uint64_t *object_config(const struct object_configs *set, uint32_t i)
{
	return set->at + (size_t)i * set->shape->stride;
}

static inline bool object_gone(const uint64_t *config)
{
	return config[OBJECT_END] & OBJECT_GONE;
}
static inline uint32_t object_spent(const uint64_t *config)
{
	return config[OBJECT_END] >> 32 & OBJECT_SPENT_MAX;
}
static inline uint32_t object_end(const uint64_t *config)
{
	return (uint32_t)config[OBJECT_END];
}

enum object_added { OBJECT_ADDED, OBJECT_COVERED, OBJECT_ADD_FAILED };
enum object_added object_configs_add(struct object_configs *, const uint64_t *config);
void object_configs_clear(struct object_configs *);
void object_configs_release(struct object_configs *);

/* --- trail.c: how each configuration came about --- */

struct object_trail {
	struct object_memory *memory;
	struct object_step { uint32_t op, before; } *steps;     /* ends are indexes + 1; 0: the beginning */
	uint32_t count, room, sweep_at;
};

/* The new end; 0: no memory. */
uint32_t object_trail_add(struct object_trail *, uint32_t end, uint32_t op);
/* Forgets what none of the configurations in the sets came by. */
__attribute__((warn_unused_result))
bool object_trail_sweep(struct object_trail *, struct object_configs *const *sets, uint32_t count);
/* The operations up to the end, which take the place of the trail. */
uint32_t *object_trail_order(struct object_trail *, uint32_t end, uint32_t *count);

/* --- search.c --- */

struct object_aim {
	bool want_order;
	bool guided;                    /* by what is due first */
	uint32_t width;                 /* how many configurations are kept from one return to the next; 0: all */
};

struct object_pool {
	uint32_t what;
	uint32_t first, count, called;  /* in pool_ops; so many by now */
	uint32_t word, shift;           /* its field */
	uint64_t mask;
};

/* The search as it was after so many returns. */
struct object_save {
	bool there;
	uint64_t returns;
	uint32_t call;
	struct object_configs set;      /* only kept: in no buckets */
	uint64_t *slots;                /* those busy, and those that see; then their operations, and what pools had called */
	size_t slots_room;
};
enum { OBJECT_SAVES = 10 };

enum { OBJECT_AHEAD = 64 };

enum object_stage { OBJECT_NEXT_EVENT, OBJECT_CARRY, OBJECT_EXPAND, OBJECT_SWITCH };

struct object_search {
	const struct object_op *ops;    /* in the order of calls */
	uint32_t count;
	const struct object_model *model;
	struct object_memory *memory;
	struct object_aim aim;
	bool cut;                       /* some were left out for the width: a no does not count */
	bool guided;                    /* nor if this was followed */
	struct object_shape shape;
	uint32_t *op_in;                /* by slot: the operation */
	uint64_t *busy;
	struct object_pool *pools;
	uint32_t pools_count, pools_room;
	uint32_t *pool_slot, pool_slots;        /* an open hash of them by what they do, indexes + 1 */
	uint32_t *pool_of;              /* by operation; of those that must have happened nothing */
	uint32_t *pool_ops, pooled;     /* pool after pool, in the order of calls */
	uint32_t call;                  /* the next */
	/* The return being worked on. */
	enum object_stage stage;
	uint32_t slot, cursor;
	uint32_t op;
	uint32_t limit;                 /* none that has spent so much spends more; raised where nothing comes of it */
	bool held;                      /* that kept one from it */
	uint32_t tried;                 /* so many of `mid` were worked on before the limit was raised */
	struct object_configs now, mid, then;
	uint32_t ahead[OBJECT_AHEAD], ahead_count;      /* of mid, to be worked on before their turn */
	uint64_t *scratch;              /* two configurations */
	struct object_trail trail;
	size_t model_bytes;             /* when it was last told what to keep */
	/* saves.c */
	struct object_save saves[OBJECT_SAVES];
	uint64_t returns, farthest;     /* farthest: where it went back */
	uint32_t setbacks;              /* near there */
	uint32_t width;                 /* at present: more than aim.width where it went back */
	uint32_t slack;                 /* how much more may be spent than by the thriftiest, without need */
	bool guides;                    /* aim.guided, but not there */
	uint64_t *states;               /* that are told */
	uint32_t states_room;
	uint64_t configurations_max;
};

__attribute__((warn_unused_result))
bool object_search_init(struct object_search *, const struct object_op *, uint32_t count, const struct object_model *,
			struct object_memory *, const struct object_aim *);
void object_search_release(struct object_search *);
/* NO: nothing fits once `op` returns. */
enum object_verdict object_search_run(struct object_search *, uint64_t *steps);

/* --- pools.c --- */

/* Puts those of unknown outcome that are alike into pools, and lays out their fields; false: no memory. */
__attribute__((warn_unused_result))
bool object_pools_init(struct object_search *);
/* Of those that do this; NULL: there is none. */
const struct object_pool *object_pool_find(const struct object_search *, uint32_t what);

/* --- saves.c --- */

/* After a return: keeps what is needed to go back to it; false: no memory. */
__attribute__((warn_unused_result))
bool object_save(struct object_search *);
/* To an earlier return, to be wider from there on; false: that was tried, or memory does not do. */
bool object_go_back(struct object_search *);
void object_saves_release(struct object_search *);
/* now, and what is saved: the sets that hold configurations between two events. */
uint32_t object_sets(struct object_search *, struct object_configs *sets[OBJECT_SAVES + 1]);

/* --- narrow.c --- */

/* Nothing more is to come of the return being worked on: there is enough, or too much. */
bool object_narrow_is_full(const struct object_search *);
/* Of those that go on to the next return keeps the best. */
void object_narrow(struct object_search *);

/* --- expand.c --- */

/* All that see the state and can, do; false: the model is stuck. */
__attribute__((warn_unused_result))
bool object_settle(struct object_search *, uint64_t *config, uint64_t *steps);
/* Adds to the sets what can come of the configuration before the operation at work returns; false: no memory. */
__attribute__((warn_unused_result))
bool object_expand(struct object_search *, uint32_t mid, uint64_t *steps);
/* Hands it on to the next return. */
__attribute__((warn_unused_result))
bool object_pass_on(struct object_search *, uint64_t *config);

#define OBJECT_NO_SLOT UINT32_MAX

static inline bool object_bit(const uint64_t *bits, uint32_t i)
{
	return bits[i / 64] >> (i % 64) & 1;
}
static inline void object_bit_add(uint64_t *bits, uint32_t i)
{
	bits[i / 64] |= UINT64_C(1) << (i % 64);
}
static inline void object_bit_drop(uint64_t *bits, uint32_t i)
{
	bits[i / 64] &= ~(UINT64_C(1) << (i % 64));
}

/* --- widen.c: a narrow search, and wider ones as long as nothing is found --- */

struct object_widening {
	struct object_search search;
	bool want_order;
	bool in_vain;                   /* the last one found nothing, and the next is to be wider */
	uint32_t culprit;               /* where it ended */
	uint64_t configurations_max;
};

__attribute__((warn_unused_result))
bool object_widening_init(struct object_widening *, const struct object_op *, uint32_t count, const struct object_model *,
			  struct object_memory *, const struct object_options *);
void object_widening_release(struct object_widening *);
/* Also AGAIN where one was in vain. */
enum object_verdict object_widening_run(struct object_widening *, uint64_t *steps);

/* --- contradict.c --- */

/*
 * Items are parts of the object, then operations.  Those that are `fixed` contradict with the first `high` candidates; and not with
 * fewer than the first `low`.
 */
struct object_contradict {
	const struct object_op *ops;
	uint32_t all, count;            /* count: that had been called when nothing fitted any more */
	uint32_t culprit;
	const struct object_model *model;
	struct object_memory *memory;
	enum object_level { OBJECT_PAIRS, OBJECT_PARTS, OBJECT_MEMBERS } level;
	uint32_t parts;                 /* 0: there are none */
	uint32_t *first, *by_part;      /* a part's operations are first[part] .. first[part + 1]; then those about the whole */
	uint32_t *candidates, candidates_count, candidates_room;        /* what is near the culprit first */
	uint32_t *fixed, fixed_count, fixed_room;
	uint32_t low, high, probe, stride;      /* stride 0: halving */
	bool known;                     /* that there is a contradiction: else this is to be found out */
	bool gave_up;                   /* a probe took too long, and counts as if it did not contradict */
	uint64_t *in, *member;          /* bits by operation: is looked at; is not lost */
	struct object_op *probed;
	uint32_t probed_count, probed_room;
	bool probing;
	uint64_t patience;
	struct object_widening widening;
	uint32_t *set, set_count;       /* what is known to contradict, in the order of calls */
};

/* Not known: then OBJECT_YES may come of it, for: none was found. */
__attribute__((warn_unused_result))
bool object_contradict_init(struct object_contradict *, const struct object_op *, uint32_t count, uint32_t culprit,
			    const struct object_model *, struct object_memory *, bool known);
void object_contradict_release(struct object_contradict *);
enum object_verdict object_contradict_run(struct object_contradict *, uint64_t *steps);

#endif
