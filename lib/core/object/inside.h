/* inside: what the parts of the search over any object share. */
#ifndef OBJECT_INSIDE_H
#define OBJECT_INSIDE_H

#include "lib/core/kit/search/bisect.h"
#include "lib/core/kit/search/frame.h"
#include "lib/core/kit/search/pools.h"
#include "lib/core/object/object.h"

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
	bool guided;                    /* by what is due first */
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
	uint32_t limit;                 /* the most that a configuration may spend; raised if none passes */
	bool held;                      /* the limit has held one back */
	uint32_t tried;                 /* so many of `mid` were expanded before the limit was raised */
	uint32_t ahead[OBJECT_AHEAD], ahead_count;      /* of `mid`, to be expanded before their turn */
	/* Retries: see checkpoints.c. */
	uint32_t farthest, retries;     /* the return at which the search got stuck, and how often it has gone back */
	uint32_t slack;                 /* how much more than the thriftiest a configuration may spend without need */
	bool guides;                    /* aim.guided, except during some retries */
	/* The last call of model->keep. */
	size_t model_bytes;
	uint64_t *states;
	uint32_t states_room;
};

/* Frees the previous search, if any.  False: no memory. */
__attribute__((warn_unused_result))
bool object_search_init(struct object_search *, const struct object_op *, uint32_t count, const struct object_model *,
			struct object_budget *, const struct object_aim *);
/* NO: nothing fits once `op` returns. */
enum object_verdict object_search_run(struct object_search *, uint64_t *steps);

/* --- configs.c --- */

/* As search_set_add; false: no memory. */
__attribute__((warn_unused_result))
bool object_configs_add(const struct object_search *, struct search_set *, const uint64_t *config);
/* The search_score of a configuration; the context is its search. */
uint64_t object_score(const void *search, const uint64_t *config);

/* --- checkpoints.c --- */

/* Saves the checkpoints that are due after a return; false: no memory. */
__attribute__((warn_unused_result))
bool object_checkpoint(struct object_search *);
/* For a search that is stuck.  AGAIN: it has gone back; NO: it has no retry left; NO_MEMORY. */
enum object_verdict object_retry(struct object_search *);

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

/* --- widen.c: a narrow search, and wider ones as long as nothing is found --- */

struct object_widening {
	struct object_search search;
	bool in_vain;                   /* the last one found nothing, and the next is to be wider */
	uint32_t culprit;               /* where it ended */
	uint64_t configurations_max;
};

__attribute__((warn_unused_result))
bool object_widening_init(struct object_widening *, const struct object_op *, uint32_t count, const struct object_model *,
			  struct object_budget *, const struct object_options *);
/* Also AGAIN where one was in vain. */
enum object_verdict object_widening_run(struct object_widening *, uint64_t *steps);

/* --- contradict.c --- */

/* The candidates are first the parts of the object, then operations. */
struct object_contradict {
	const struct object_op *ops;
	uint32_t all, count;            /* count: that had been called when nothing fitted any more */
	uint32_t culprit;
	const struct object_model *model;
	struct object_budget *budget;
	struct memory memory;
	enum object_level { OBJECT_PAIRS, OBJECT_PARTS, OBJECT_MEMBERS } level;
	uint32_t parts;                 /* 0: there are none */
	uint32_t *first, *by_part;      /* a part's operations are first[part] .. first[part + 1]; then those about the whole */
	uint32_t *candidates, candidates_count, candidates_room;        /* what is near the culprit first */
	struct search_bisect bisect;
	uint32_t partner;               /* of pairs: the candidate that is probed with the first; 0: none */
	uint32_t *chosen, chosen_count, chosen_room;    /* the candidates of the probe */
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
			    const struct object_model *, struct object_budget *, bool known);
void object_contradict_release(struct object_contradict *);
enum object_verdict object_contradict_run(struct object_contradict *, uint64_t *steps);

#endif
