/*
 * repeated_inside: what the searches of lib/core/object/repeated.h share.
 *
 * The history is gone through from one end of an operation to the next.  Between two, a set of configurations has all that the object
 * can be, where what waits that can wait.
 */
#ifndef OBJECT_REPEATED_INSIDE_H
#define OBJECT_REPEATED_INSIDE_H

#include "lib/core/kit/search/set.h"
#include "lib/core/object/distinct_inside.h"
#include "lib/core/object/repeated.h"

enum {
	REPEATED_STATE = 5,             /* words of what a search knows of the object */
	REPEATED_SLOTS = 64,            /* operations under way */
	REPEATED_BLOCK = 1 << 14,       /* cells that are allocated at once */
	REPEATED_CELLS = REPEATED_BLOCK << 11,
};

/*
 * A configuration of kit/search/set.h.  `done` is its first word, because the set needs one word there that covering
 * keeps equal.
 */
struct repeated_config {
	uint64_t done;                  /* by slot: those under way that happened */
	uint64_t header;                /* counts the takes and puts of unknown outcome that happened */
	uint32_t pairs;                 /* a cell; 0: none */
	uint32_t spent;                 /* the takes alone */
	uint64_t state[REPEATED_STATE];
	uint64_t used[];                /* puts of unknown outcome that happened */
};

/* Part of a list or a tree that configurations share; a number, and links to others. */
union repeated_cell {
	struct { uint32_t before, inner, take, put; } pair;     /* who took what, after the pairs of two other cells */
	struct { uint32_t put, edge, height; } node;            /* a search's own */
	struct { uint32_t next, node, pairs; } edge;
};

struct repeated;
struct repeated_kind {
	bool puts_wait;                 /* puts are among those under way */
	bool (*begin)(struct repeated *);       /* NULL, or what is done before a run; false: no memory */
	/* From `now` to `next`: a put ends; `bit` is its slot, or 0. */
	void (*put)(struct repeated *, uint32_t op, uint64_t bit);
	/* A take ends, of those configurations in which it has not happened: it got that value. */
	void (*take)(struct repeated *, uint32_t op, uint64_t bit, uint32_t value);
	/* One that found nothing ends, in all of them. */
	void (*empty)(struct repeated *, uint64_t bit);
	/* NULL, or what brings all pairs together that a configuration stands for; false: no room. */
	bool (*finish)(struct repeated *, struct repeated_config *);
	/* Of distinct.h. */
	enum distinct_verdict (*confirm)(const struct distinct_op *, uint32_t count, const struct distinct_options *,
					 struct distinct_result *);
};

struct repeated {
	const struct repeated_kind *kind;
	const struct distinct_op *ops;
	uint32_t ops_count;
	struct memory memory;
	uint32_t *put, puts;            /* surely put, by their calls */
	uint32_t *perhaps, perhapses;   /* of unknown outcome, by their calls */
	uint32_t *unsure, unsures;      /* takes of unknown outcome that were called, by their calls */
	struct numbering values;
	struct repeated_event { uint64_t place; uint32_t op; bool ends; } *event;
	uint32_t *order, events;        /* events by their places */
	union repeated_cell **cells;    /* blocks */
	uint32_t cells_count, cells_kept;       /* kept: without those of a draft */
	struct search_set now, next;
	uint32_t under_way[REPEATED_SLOTS];     /* operations; DISTINCT_NONE */
	uint32_t slots;                 /* that were needed so far */
	uint64_t empties;               /* slots that found nothing */
	uint32_t open, drains;          /* how many are under way, and how many of those share a call */
	uint64_t time;
	struct search_set more, pushed;       /* a stack's own */
	uint32_t width;
	bool last;                      /* there is no wider run behind this one */
	bool cut;                       /* not all was looked at */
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
__attribute__((warn_unused_result))
bool repeated_set_init(struct repeated *, struct search_set *);
/* A copy to be changed, for repeated_keep, behind the last of the set. */
struct repeated_config *repeated_draft(struct repeated *, struct search_set *, const struct repeated_config *);
/* Adds it, unless another in the set is as good: that which is there; NULL: no room. */
struct repeated_config *repeated_keep(struct repeated *, struct search_set *);

/* --- Changes of a configuration --- */

/* A new cell; 0: there is no room, and not all is looked at. */
uint32_t repeated_cell(struct repeated *, union repeated_cell);
static inline union repeated_cell *repeated_cell_at(const struct repeated *s, uint32_t cell)
{
	return &s->cells[cell / REPEATED_BLOCK][cell % REPEATED_BLOCK];
}

/* It took what that put; false: no room. */
bool repeated_pair(struct repeated *, struct repeated_config *, uint32_t take, uint32_t put);
/* The slot of the take under way that ends first, of those that got that value, without `but`; DISTINCT_NONE. */
uint32_t repeated_taker(const struct repeated *, const struct repeated_config *, uint32_t value, uint32_t but);
/*
 * The value that was put there is taken by that one, else by one of unknown outcome, if any is left.  False: by none.
 */
bool repeated_clear_away(struct repeated *, struct repeated_config *, uint32_t put, uint32_t but);
/* The first put of unknown outcome with that value that was called and did not happen; DISTINCT_NONE. */
uint32_t repeated_perhaps(const struct repeated *, const struct repeated_config *, uint32_t value);
void repeated_use(struct repeated_config *, uint32_t perhaps);

#endif
