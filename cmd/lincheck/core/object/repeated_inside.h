/*
 * repeated_inside: what the searches of repeated.h share.
 *
 * A search goes through the history from one return to the next.  Between two returns, a set of configurations holds
 * all possible states of the object, with each operation delayed as long as possible.
 */
#ifndef OBJECT_REPEATED_INSIDE_H
#define OBJECT_REPEATED_INSIDE_H

#include "lib/core/kit/search/set.h"
#include "cmd/lincheck/core/object/distinct_inside.h"
#include "cmd/lincheck/core/object/repeated.h"

enum {
	REPEATED_STATE = 5,             /* words for the object's state */
	REPEATED_SLOTS = 64,            /* the limit of operations in flight */
	REPEATED_BLOCK = 1 << 14,       /* cells per allocation */
	REPEATED_CELLS = REPEATED_BLOCK << 11,
};

/* A configuration of kit/search/set.h.  `done` is first, because covering must keep the set's first word equal. */
struct repeated_config {
	uint64_t done;                  /* by slot: the operation has taken effect */
	uint64_t header;                /* counts the takes and puts of unknown outcome that happened */
	uint32_t pairs;                 /* a cell; 0: none */
	uint32_t spent;                 /* counts only those takes */
	uint64_t state[REPEATED_STATE];
	uint64_t used[];                /* puts of unknown outcome that happened */
};

/* A cell of a list or tree that configurations share.  Cells link to each other by number. */
union repeated_cell {
	struct { uint32_t before, inner, take, put; } pair;     /* a match, after those of two other cells */
	struct { uint32_t put, edge, height; } node;            /* for the stack's search */
	struct { uint32_t next, node, pairs; } edge;
};

struct repeated;
struct repeated_kind {
	bool puts_wait;                 /* puts occupy slots while in flight */
	bool (*begin)(struct repeated *);       /* optional, before a run; false: no memory */
	/* These three build `next` from `now`.  A put returns; `bit` is its slot's bit, or 0. */
	void (*put)(struct repeated *, uint32_t op, uint64_t bit);
	/* A take returns `value`.  Handles only the configurations in which it has not taken effect. */
	void (*take)(struct repeated *, uint32_t op, uint64_t bit, uint32_t value);
	/* An operation that found nothing returns.  Handles all configurations. */
	void (*empty)(struct repeated *, uint64_t bit);
	/* Optional: collects all matches of the final configuration in its `pairs`.  False: no room. */
	bool (*finish)(struct repeated *, struct repeated_config *);
	/* Confirms a matching; from distinct.h. */
	enum distinct_verdict (*confirm)(const struct distinct_op *, uint32_t count, const struct distinct_options *,
					 struct distinct_result *);
};

struct repeated {
	const struct repeated_kind *kind;
	const struct distinct_op *ops;
	uint32_t ops_count;
	struct memory memory;
	uint32_t *put, puts;            /* certain puts, in call order */
	uint32_t *perhaps, perhapses;   /* puts of unknown outcome, in call order */
	uint32_t *unsure, unsures;      /* takes of unknown outcome called so far, in call order */
	struct numbering values;
	struct repeated_event { uint64_t place; uint32_t op; bool ends; } *event;
	uint32_t *order, events;        /* events sorted by position */
	union repeated_cell **cells;    /* blocks */
	uint32_t cells_count, cells_kept;       /* kept: the count before the current draft */
	struct search_set now, next;
	uint32_t under_way[REPEATED_SLOTS];     /* by slot: an operation, or DISTINCT_NONE */
	uint32_t slots;                 /* the most slots used so far */
	uint64_t empties;               /* slots of operations that found nothing */
	uint32_t open, drains;          /* operations in flight, and those that share a call */
	uint64_t time;
	struct search_set more, pushed;       /* for the stack's search */
	uint32_t width;
	bool last;                      /* this is the widest run */
	bool cut;                       /* the run was not exhaustive */
	bool (*stop)(void *);           /* as in distinct_options */
	void *stop_self;
	uint32_t could[DISTINCT_COULD_MAX], could_count;        /* as in distinct_result */
};

enum distinct_verdict repeated_decide(const struct repeated_kind *, const struct distinct_op *, uint32_t count,
				      const struct distinct_options *, struct distinct_result *);

/* --- Sets of configurations --- */

static inline struct repeated_config *repeated_at(const struct search_set *set, uint32_t i)
{
	return (struct repeated_config *)search_set_at(set, i);
}

/* Empties a set, and makes room for the current width, so that its configurations never move.  False: no memory. */
[[nodiscard]]
bool repeated_set_init(struct repeated *, struct search_set *);
/* Copies a configuration to the end of the set, as a draft to change and pass to repeated_keep. */
struct repeated_config *repeated_draft(struct repeated *, struct search_set *, const struct repeated_config *);
/* Adds the draft unless another configuration covers it.  Returns the one in the set, or nullptr if there is no room. */
struct repeated_config *repeated_keep(struct repeated *, struct search_set *);

/* --- Changes of a configuration --- */

/* Returns a new cell.  If there is no room, returns 0 and sets `cut`. */
uint32_t repeated_cell(struct repeated *, union repeated_cell);
static inline union repeated_cell *repeated_cell_at(const struct repeated *s, uint32_t cell)
{
	return &s->cells[cell / REPEATED_BLOCK][cell % REPEATED_BLOCK];
}

/* Records that `take` got the value of `put`.  False: no room. */
bool repeated_pair(struct repeated *, struct repeated_config *, uint32_t take, uint32_t put);
/* Returns the slot of the pending put or take of `value` that returns first, ignoring `but`; or DISTINCT_NONE. */
uint32_t repeated_pending(const struct repeated *, const struct repeated_config *, enum distinct_kind, uint32_t value,
			  uint32_t but);
/* Matches the put with that take, or else with a take of unknown outcome.  Returns false if there is neither. */
bool repeated_clear_away(struct repeated *, struct repeated_config *, uint32_t put, uint32_t but);
/* Returns the first unused put of unknown outcome with this value that has been called, or DISTINCT_NONE. */
uint32_t repeated_perhaps(const struct repeated *, const struct repeated_config *, uint32_t value);
void repeated_use(struct repeated_config *, uint32_t perhaps);

#endif
