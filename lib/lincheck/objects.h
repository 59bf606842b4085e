/*
 * objects: checks and reports on keys that hold sets, queues, locks and other objects (lib/lincheck/model).
 *
 * The members of a contradiction and the entries of an order are indexes into history_calls(history, key).
 */
#ifndef LINCHECK_OBJECTS_H
#define LINCHECK_OBJECTS_H

#include "lib/lincheck/operation.h"
#include "lib/lincheck/inside.h"
#include "lib/lincheck/model/model.h"

/* Checks one key.  Returns the resource that ran out, if any.  Fills `wrong` if the key is not linearizable. */
enum judge_lack objects_try(struct check *, uint32_t turn, struct judge_contradiction *wrong);

/* Describes a call, as operation_of_op does: "enqueued 3", "perhaps added 4", "found the queue empty". */
void objects_operation(struct operation *, const struct history *, uint32_t key, uint32_t call);
/* Writes {"lines":[1,2],"process":1,"f":"enqueue","key":"x","value":3,"answer":null,"outcome":"ok"}. */
void objects_put_json(FILE *, const struct history *, uint32_t key, uint32_t call);

/* The end of an explanation, and the anomaly that it proves, or NULL.  It applies if `call` is the culprit. */
struct clause { uint32_t call; const char *text, *anomaly; };
#define ANY_CALL UINT32_MAX

/* Appends the explanation of a contradiction, and sets its anomaly and culprit.  The clause may be NULL. */
void objects_reason(struct buf *, const struct model_case *, struct judge_contradiction *, const struct clause *);

/* objects_plain.c: finds one or two operations that are impossible by a simple argument.  False if there are none. */
struct plain_wrong {
	uint32_t member[2], members;    /* calls */
	const char *anomaly;
	char but[128];                  /* the clause, for objects_reason */
};
bool objects_plain(const struct model_case *, struct plain_wrong *);

/* For the diagram: a call's colour is the number of the value that it put, took or holds, or 0. */
uint32_t objects_colour(const struct history *, uint32_t key, uint32_t call);

#endif
