/* inside: the types and functions that the parts of the generic search share. */
#ifndef OBJECT_INSIDE_H
#define OBJECT_INSIDE_H

#include "lib/core/kit/search/bisect.h"
#include "lib/core/kit/search/frame.h"
#include "lib/core/kit/search/pools.h"
#include "cmd/lincheck/core/object/object.h"

/*
 * The checker's memory.  Its limit is what the model leaves of `max`; a search updates it at each return and in each
 * run.
 */
struct object_budget {
	struct memory memory;
	size_t max;                     /* 0: no limit */
};

/* Updates the limit, and returns the model's bytes. */
static inline size_t object_budget_update(struct object_budget *b, const struct object_model *model)
{
	size_t bytes = model->bytes ? model->bytes(model->self) : 0;

	if (b->max)
		b->memory.max = bytes < b->max ? b->max - bytes : 1;
	return bytes;
}

/* --- search.c --- */

struct object_aim {
	bool want_order;
	bool guided;                    /* prefer the operation that is due first */
	uint32_t width;                 /* how many configurations are kept from one return to the next; 0: all */
};

/*
 * The body of a configuration (kit/search/set.h) has up to three parts:
 *
 *     done         `words` words, a bit per slot: the operation has happened
 *     pools        how many operations of each pool have happened (kit/search/pools.h)
 *     unseen       only if operations commute: those that happened in this return since the state was last seen
 */
struct object_shape {
	uint32_t words, stride;
	uint32_t pools, unseen;         /* offsets; unseen 0: absent */
};

enum { OBJECT_AHEAD = 64 };

struct object_search {
	const struct object_op *ops;    /* in the order of calls */
	uint32_t count;
	const struct object_model *model;
	struct object_budget *budget;
	struct object_aim aim;
	struct search_frame frame;
	bool guided;                    /* as frame.cut, for a configuration that the guide omitted */
	struct object_shape shape;
	struct search_pools pools;      /* keyed by `what` */
	/* The operations in flight.  The four arrays are one block, which starts at `busy`. */
	uint64_t *busy;
	uint64_t *sees;                 /* slots of operations that never change the state */
	uint32_t *op_in;                /* by slot */
	uint32_t *called;               /* by pool: how many have been called */
	size_t flight_bytes;
	char *saved_flights;            /* a copy of that block per checkpoint */
	/* The current return. */
	uint32_t slot, op;
	uint32_t limit;                 /* the most a configuration may spend; raised if none passes */
	bool held;                      /* the limit has held a configuration back */
	uint32_t tried;                 /* entries of `mid` expanded before the limit was raised */
	uint32_t ahead[OBJECT_AHEAD], ahead_count;      /* entries of `mid` to expand first */
	/* Retries: see checkpoints.c. */
	uint32_t farthest, retries;     /* the return where the search got stuck; retries there */
	uint32_t slack;                 /* how far the limit starts above the lowest spending */
	bool guides;                    /* aim.guided, except during some retries */
	/* The last call of model->keep. */
	size_t model_bytes;
	uint64_t *states;
	uint32_t states_room;
};

/* Frees the previous search, if any.  False: no memory. */
[[nodiscard]]
bool object_search_init(struct object_search *, const struct object_op *, uint32_t count, const struct object_model *,
			struct object_budget *, const struct object_aim *);
/* Returns NO if no configuration survives the return of `op`. */
enum object_verdict object_search_run(struct object_search *, uint64_t *steps);

/* --- configs.c --- */

/* As search_set_add; false: no memory. */
[[nodiscard]]
bool object_configs_add(const struct object_search *, struct search_set *, const uint64_t *config);
/* The search_score of a configuration; the context is its search. */
uint64_t object_score(const void *search, const uint64_t *config);

/* --- checkpoints.c --- */

/* Saves the checkpoints that are due after a return; false: no memory. */
[[nodiscard]]
bool object_checkpoint(struct object_search *);
/* For a search that is stuck.  AGAIN: it has gone back; NO: it has no retry left; NO_MEMORY. */
enum object_verdict object_retry(struct object_search *);

/* --- expand.c --- */

/* Applies each pending observing operation that matches the state.  False: the model is stuck, or no memory. */
[[nodiscard]]
bool object_settle(struct object_search *, uint64_t *config, uint64_t *steps);
/* Adds the successors of a configuration in `mid` for the current return.  False: no memory. */
[[nodiscard]]
bool object_expand(struct object_search *, uint32_t mid, uint64_t *steps);
/* Passes the configuration on to the next return.  False: no memory. */
[[nodiscard]]
bool object_pass_on(struct object_search *, uint64_t *config);

/* --- widen.c: a narrow search, and wider ones until an order is found --- */

struct object_widening {
	struct object_search search;
	bool in_vain;                   /* the last search failed, and the next must be wider */
	uint32_t culprit;               /* the operation at which it failed */
	uint64_t configurations_max;
};

[[nodiscard]]
bool object_widening_init(struct object_widening *, const struct object_op *, uint32_t count, const struct object_model *,
			  struct object_budget *, const struct object_options *);
/* Also returns AGAIN after a narrow search has failed. */
enum object_verdict object_widening_run(struct object_widening *, uint64_t *steps);

/* --- contradict.c --- */

/* The candidates are first the parts of the object, then operations. */
struct object_contradict {
	const struct object_op *ops;
	uint32_t all, count;            /* count: those called before the culprit returned */
	uint32_t culprit;
	const struct object_model *model;
	struct object_budget *budget;
	struct memory memory;
	enum object_level { OBJECT_PAIRS, OBJECT_PARTS, OBJECT_MEMBERS } level;
	uint32_t parts;                 /* 0: there are none */
	uint32_t *first, *by_part;      /* by_part[first[p] ..  first[p + 1]); OBJECT_WHOLE is last */
	uint32_t *candidates, candidates_count, candidates_room;        /* nearest to the culprit first */
	struct search_bisect bisect;
	uint32_t partner;               /* OBJECT_PAIRS: probed with the first candidate; 0: none */
	uint32_t *chosen, chosen_count, chosen_room;    /* the candidates of the probe */
	bool known;                     /* a contradiction is known to exist */
	bool gave_up;                   /* a probe took too long, and counted as linearizable */
	uint64_t *in, *member;          /* bits by operation: is probed; keeps its result */
	struct object_op *probed;
	uint32_t probed_count, probed_room;
	bool probing;
	uint64_t patience;
	struct object_widening widening;
	uint32_t *set, set_count;       /* the smallest known contradiction, in call order */
};

/* Unless `known`, the run may return OBJECT_YES: no contradiction was found. */
[[nodiscard]]
bool object_contradict_init(struct object_contradict *, const struct object_op *, uint32_t count, uint32_t culprit,
			    const struct object_model *, struct object_budget *, bool known);
void object_contradict_release(struct object_contradict *);
enum object_verdict object_contradict_run(struct object_contradict *, uint64_t *steps);

#endif
