/*
 * model: objects by their names, and by a program that knows them: the calls of a history's key as lib/core/object wants them.
 *
 * A model says which operations its object has, reads their JSON once, and gives each a number (object_op.what); then lib/core/object
 * asks it what follows from what.
 *
 * Ownership: the history is the caller's and is needed until model_release; the case is not moved, and is for one thread.
 */
#ifndef MODEL_MODEL_H
#define MODEL_MODEL_H

#include "lib/lincheck/history/history.h"
#include "lib/core/kit/memory.h"
#include "lib/core/object/distinct.h"
#include "lib/core/object/object.h"

/* An operation of a key, with what the model makes of it. */
struct model_case {
	const struct model *model;
	const char *name;               /* as the user gave it: the command of a program */
	const char *initial;            /* JSON, or NULL */
	uint64_t deadline_ns;           /* of the monotonic clock, for a program that does not answer; 0: none */
	const struct history *history;
	const struct history_call *calls;       /* of the key */
	uint32_t calls_count;
	struct memory memory;           /* owns all that the case and its model keep */
	/* What the model fills: */
	struct object_op *op;           /* in the order of calls; those that cannot matter are left out */
	uint32_t *call;                 /* by op: its place in `calls` */
	uint32_t ops, room;
	struct object_model object;
	bool begins_anew;               /* from state 0 the first that sees all tells what there is, whatever was before */
	/* After -1: what is wrong, and with which line; 0: with --initial. */
	char problem[HISTORY_PROBLEM_BYTES];
	uint64_t problem_line;
};

struct model {
	const char *name;
	/*
	 * Reads the calls and fills op, call, ops and object: 0; -1 and a problem; -2: memory.  op and call have room for all calls
	 * already.  object.self is the model's own, and is allocated from c->memory.
	 */
	int (*take)(struct model_case *c);
	/* Optional: releases what c->memory does not own.  It also runs after take has failed. */
	void (*release)(struct model_case *c);
};

/* set, counter, queue, stack, lock, bank, log; any other name is that of a program: model_program (program.c). */
const struct model *model_find(const char *name);
extern const struct model model_program;

/* The model that has an operation of that name, and is the only one; NULL: none or several. */
const char *model_of_function(const char *f);

/* What a case is made of: each as in struct model_case. */
struct model_question {
	const char *name, *initial;
	const struct history *history;
	uint32_t key;
	size_t memory_max;
	uint64_t deadline_ns;
};

/* Fills all of it; as take. */
__attribute__((warn_unused_result))
int model_take(struct model_case *, const struct model_question *);
void model_release(struct model_case *);

/* For a model's take: adds an operation that did `what`, or would have done `lost` had its reply been lost. */
struct object_op *model_add(struct model_case *, const struct history_call *, uint32_t what, uint32_t lost);

/*
 * Decides by the values alone, where that is known to do (lib/core/object/distinct.h, repeated.h); else DISTINCT_NOT.  The result's
 * indexes are those of c->op.
 */
enum distinct_verdict model_distinct(struct model_case *, const struct distinct_options *, struct distinct_result *);
/* The JSON text of a value in that result; the case's. */
const char *model_distinct_value(const struct model_case *, uint32_t value);

#endif
