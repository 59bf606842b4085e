/*
 * object: is a history of one object linearizable, whatever the object is?  Pure.
 *
 * The object is a model: it says which states may follow when an operation happens in a state.  States and operations are
 * numbers that the model gives, so a state can be a sum, or a place in a structure that states share.
 *
 * The way is just-in-time linearization (Lowe, "Testing for linearizability", 2017), as lib/core/lin has it for registers:
 * configurations (a state, and which of those under way have happened) are kept only between two events, and none that another
 * covers.  Operations of unknown outcome that are alike are pooled: a configuration knows how many of each it spent, and one
 * that spent less stands for one that spent more.  A search that keeps few configurations comes first, and finds an order soon
 * if there are many.  If it finds none, what is near the place where it ended is looked at by itself, which is what mostly
 * contradicts; then wider searches follow, up to one that leaves nothing out.
 *
 * Time is not known here: object_run does a bounded number of steps and is called again.  Memory is counted, the model's too.
 *
 * A history that is not linearizable has a contradiction: a set of operations that no order fits, even if the answers of the
 * others had been lost: then they may have happened at any time after their call, with any answer, or never.  None of the set can
 * be left out.  Where the object has parts, this is so as far as those are looked at that the set is about; what the others did
 * to other parts, they did.
 *
 * Ownership: the operations and the model are the caller's, and stay where they are until object_free; results are the
 * checker's, until then.  A model is asked by one checker at a time.
 */
#ifndef OBJECT_OBJECT_H
#define OBJECT_OBJECT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define OBJECT_NEVER UINT64_MAX
#define OBJECT_OPS_MAX (UINT32_C(1) << 31)
#define OBJECT_IDLE UINT32_MAX                  /* an operation that changes nothing and says nothing */
#define OBJECT_WHOLE UINT32_MAX                 /* not about one part */
#define OBJECT_STUCK UINT32_MAX
enum { OBJECT_NEXT_MAX = 64 };

struct object_op {
	uint32_t what;                  /* what was asked and answered, as the model numbers it: equal numbers are alike */
	uint32_t lost;                  /* the same if the answer had been lost; OBJECT_IDLE: then it does not matter */
	uint32_t part;                  /* see object_model.focus; OBJECT_WHOLE */
	bool maybe;                     /* of unknown outcome: it happened at any time after its call, or never */
	bool inferred;                  /* of unknown outcome, but others' answers tell that it had happened by `returned` */
	bool sees;                      /* it never changes the state */
	uint64_t called, returned;      /* places in the history; OBJECT_NEVER if `maybe`.  Each is of one operation, but one that
					   does several things is there as so many, which happen in the order of the array */
	uint64_t due_from, due_to;      /* a guess that helps: one under way whose due_to is less than another's due_from had
					   better happen before that; 0 and OBJECT_NEVER: none */
};

struct object_model {
	void *self;
	uint64_t initial;               /* state */
	/*
	 * Writes the states that may follow, each once, and returns how many: 0 if it cannot have happened there so.
	 * OBJECT_STUCK: the model cannot say (no memory, a program that has ended): the search ends with OBJECT_NO_MEMORY.
	 */
	uint32_t (*step)(void *self, uint64_t state, uint32_t what, uint64_t next[OBJECT_NEXT_MAX]);
	/* NULL, or: this will be asked soon, most likely. */
	void (*expect)(void *self, uint64_t state, uint32_t what);
	/* NULL, or: do two that change the state come to the same in either order, and can they always happen? */
	bool (*commute)(const void *self, uint32_t what, uint32_t other);
	/* NULL, or: what would have to happen in this state for `seen` to fit; OBJECT_IDLE: no single one is known. */
	uint32_t (*missing)(const void *self, uint64_t state, uint32_t seen);
	uint32_t width;                 /* how many configurations had better be kept at first; 0: as is good for most */
	/* NULL, or: only these states, and the initial one, are asked for again; the others may be forgotten. */
	void (*keep)(void *self, const uint64_t *states, uint32_t count);
	/* NULL, or what the model has allocated. */
	size_t (*bytes)(const void *self);
	/*
	 * NULL, or: the object has parts (the elements of a set, or of a queue), and a history without all operations of
	 * some parts is one of the same object, if those that are about the whole do not look at these.  From now on only
	 * these parts are there (parts NULL: all), also in `initial`.  False: no memory.
	 */
	bool (*focus)(void *self, const uint32_t *parts, uint32_t count);
};

struct object_options {
	size_t memory_max;              /* bytes, of all that checker and model allocate; 0: no limit */
	bool want_order;                /* else object_order is not to be asked */
	uint32_t width;                 /* how many configurations are kept at first; 0: as is good */
};

enum object_verdict {
	OBJECT_AGAIN,                   /* not decided yet: call again */
	OBJECT_YES, OBJECT_NO,
	OBJECT_NO_MEMORY,               /* the limit was met, or there is no more, or the model is stuck: not decided */
};

struct object;

/* NULL if memory_max, or what there is, does not do to begin.  Operations are in the order of their calls. */
struct object *object_new(const struct object_op *, uint32_t count, const struct object_model *, const struct object_options *);
void object_free(struct object *);

/* Goes on for about so many steps; one asks the model once. */
enum object_verdict object_run(struct object *, uint64_t steps);

/* After OBJECT_YES, with want_order: indexes into the operations, in the order in which they took effect. */
const uint32_t *object_order(const struct object *, uint32_t *count);

/*
 * After OBJECT_NO, the contradiction: goes on for so many steps; OBJECT_NO once it is found, OBJECT_AGAIN before.  Indexes in
 * the order of calls.  Until then, and after OBJECT_NO_MEMORY, which also stands for a search that would take too long, what is
 * known to contradict, though it may not be the least.
 */
enum object_verdict object_contradict(struct object *, uint64_t steps);
const uint32_t *object_contradiction(const struct object *, uint32_t *count);

struct object_figures {
	uint64_t steps;
	uint64_t configurations_max;    /* kept at once */
	size_t bytes_max;               /* allocated at once */
};
struct object_figures object_figures(const struct object *);

#endif
