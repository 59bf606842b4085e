/*
 * model: turns the calls on one key into the operations that cmd/lincheck/core/object checks.  A model is built in or is a
 * program.
 *
 * A model defines the operations of its object, parses their JSON once, and numbers them (object_op.what).
 * cmd/lincheck/core/object then asks the model which states follow a state and an operation.
 *
 * Ownership: the caller keeps the history until model_release.  A case must not be moved, and belongs to one thread.
 */
#ifndef MODEL_MODEL_H
#define MODEL_MODEL_H

#include "cmd/lincheck/history/history.h"
#include "lib/core/kit/memory.h"
#include "cmd/lincheck/core/object/distinct.h"
#include "cmd/lincheck/core/object/object.h"

/* The calls on one key, and what the model makes of them. */
struct model_case {
	const struct model *model;
	const char *name;               /* as the user gave it: the command of a program */
	const char *initial;            /* JSON, or nullptr */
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
	bool begins_anew;               /* from state 0, the first complete read defines the state */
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

/* set, counter, queue, stack, lock, bank, log, string; any other name is that of a program: model_program (program.c). */
const struct model *model_find(const char *name);
extern const struct model model_program;

/* The model that has an operation of that name, and is the only one; nullptr: none or several. */
const char *model_of_function(const char *f);

/* The parameters of a case: see struct model_case. */
struct model_question {
	const char *name, *initial;
	const struct history *history;
	uint32_t key;
	size_t memory_max;
	uint64_t deadline_ns;
};

/* Fills the whole case and returns as `take` does.  Call model_release after a failure too. */
[[nodiscard]]
int model_take(struct model_case *, const struct model_question *);
void model_release(struct model_case *);

/* For a model's take: adds an operation that did `what`, or would have done `lost` had its reply been lost. */
struct object_op *model_add(struct model_case *, const struct history_call *, uint32_t what, uint32_t lost);

/*
 * Decides by the values alone where that is possible (cmd/lincheck/core/object/distinct.h, repeated.h), and otherwise returns
 * DISTINCT_NOT.  The result's indexes refer to c->op.
 */
enum distinct_verdict model_distinct(struct model_case *, const struct distinct_options *, struct distinct_result *);
/* The JSON text of a value in that result; the case's. */
const char *model_distinct_value(const struct model_case *, uint32_t value);

#endif
