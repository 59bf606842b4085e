/*
 * object: checks the history of one object of any type for linearizability.  Pure.
 *
 * A model defines the object: it lists the states that may follow an operation in a given state.  States and operations
 * are numbers that the model assigns, so a state can be a sum, or a reference into a shared structure.
 *
 * The method is just-in-time linearization (Lowe, "Testing for linearizability", 2017), as in lib/core/lin for
 * registers.  A configuration is a state and the set of operations in flight that have taken effect.  Configurations
 * are kept only between two events, and only if no other covers them.  Identical operations of unknown outcome are
 * pooled: a configuration counts how many of each it has spent, and one that spent fewer covers one that spent more.
 *
 * A narrow search, which keeps few configurations, runs first and finds an order quickly if many exist.  If it fails,
 * the operations near the failure are checked alone, because they usually hold the contradiction.  Wider searches
 * follow, up to an exhaustive one.
 *
 * The checker has no clock: object_run takes a bounded number of steps and is called again.  Memory is counted,
 * including the model's.
 *
 * A history that is not linearizable has a contradiction: a minimal set of operations with no valid order, even if the
 * replies of all others had been lost.  Those others may then have happened at any time after their call, with any
 * result, or never.  If the object has parts, this holds within the parts that the set concerns; effects on other parts
 * are taken as recorded.
 *
 * Ownership: the operations and the model are the caller's, and must not move until object_free.  Results are the
 * checker's, and are valid until then.  Only one checker may use a model at a time.
 */
#ifndef OBJECT_OBJECT_H
#define OBJECT_OBJECT_H

#include <stddef.h>
#include <stdint.h>

#define OBJECT_NEVER UINT64_MAX
#define OBJECT_OPS_MAX (UINT32_C(1) << 31)
#define OBJECT_IDLE UINT32_MAX                  /* an operation without effect or result */
#define OBJECT_WHOLE UINT32_MAX                 /* not about one part */
#define OBJECT_STUCK UINT32_MAX
enum { OBJECT_NEXT_MAX = 64 };

struct object_op {
	uint32_t what;                  /* request and result, numbered by the model; equal means identical */
	uint32_t lost;                  /* the same without the result; OBJECT_IDLE: irrelevant then */
	uint32_t part;                  /* see object_model.focus; or OBJECT_WHOLE */
	bool maybe;                     /* unknown outcome: happened at any time after its call, or never */
	bool inferred;                  /* unknown outcome, but others show that it happened by `returned` */
	bool sees;                      /* it never changes the state */
	/*
	 * Positions in the history; OBJECT_NEVER if `maybe`.  Positions are unique, except that a call with several
	 * effects is given as several operations, which take effect in array order.
	 */
	uint64_t called, returned;
	/* A hint (0 and OBJECT_NEVER: none): an operation in flight is tried before those with a later due interval. */
	uint64_t due_from, due_to;
};

struct object_model {
	void *self;
	uint64_t initial;               /* state */
	/*
	 * Writes the distinct states that may follow, and returns their count: 0 if the operation is impossible in this
	 * state.  OBJECT_STUCK: the model has failed (no memory, or its program exited), which ends in
	 * OBJECT_NO_MEMORY.
	 */
	uint32_t (*step)(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX]);
	/* Optional: announces a call of `step` that is likely to come soon. */
	void (*expect)(void *self, uint64_t state, uint32_t what);
	/* Optional: true if two changing operations are always possible and give the same state in either order. */
	bool (*commute)(const void *self, uint32_t what, uint32_t other);
	/* Optional: returns the operation needed in this state for `seen` to match; OBJECT_IDLE: none is known. */
	uint32_t (*missing)(const void *self, uint64_t state, uint32_t seen);
	uint32_t width;                 /* configurations in the first search; 0: the default */
	/* Optional: the model may forget all states except these and the initial one. */
	void (*keep)(void *self, const uint64_t *states, uint32_t count);
	/* Optional: returns the bytes that the model has allocated. */
	size_t (*bytes)(const void *self);
	/*
	 * Optional, for an object with parts, such as the elements of a set or a queue.  Removing all operations on
	 * some parts must leave a history of the same object, if operations on the whole ignore those parts.  Restricts
	 * the model, including `initial`, to these parts (nullptr: all).  False: no memory.
	 */
	bool (*focus)(void *self, const uint32_t *parts, uint32_t count);
};

struct object_options {
	size_t memory_max;              /* bytes for checker and model together; 0: no limit */
	bool want_order;                /* required for object_order */
	uint32_t width;                 /* configurations in the first search; 0: the default */
};

enum object_verdict {
	OBJECT_AGAIN,                   /* not decided yet: call again */
	OBJECT_YES, OBJECT_NO,
	OBJECT_NO_MEMORY,               /* undecided: out of memory, or the model is stuck */
};

struct object;

/* Returns nullptr if there is not enough memory to start.  The operations must be in call order. */
struct object *object_new(const struct object_op *, uint32_t count, const struct object_model *, const struct object_options *);
void object_free(struct object *);

/* Runs for about this many steps.  A step calls the model about once. */
enum object_verdict object_run(struct object *, uint64_t steps);

/* After OBJECT_YES, with want_order: indexes into the operations, in the order in which they took effect. */
const uint32_t *object_order(const struct object *, uint32_t *count);

/*
 * After OBJECT_NO, object_contradict minimizes the contradiction for this many steps.  It returns OBJECT_AGAIN,
 * OBJECT_NO when done, or OBJECT_NO_MEMORY, also if the search would take too long.  object_contradiction returns the
 * indexes in call order.  They always contradict, but are minimal only after OBJECT_NO.
 */
enum object_verdict object_contradict(struct object *, uint64_t steps);
const uint32_t *object_contradiction(const struct object *, uint32_t *count);

struct object_figures {
	uint64_t steps;
	uint64_t configurations_max;    /* the most kept at one time */
	size_t bytes_max;               /* peak allocation */
};
struct object_figures object_figures(const struct object *);

#endif
