/*
 * objects: checks keys that hold sets, queues, locks and other objects (cmd/lincheck/model).
 *
 * The members of a contradiction and the entries of an order are indexes into history_calls(history, key).
 */
#ifndef LINCHECK_OBJECTS_H
#define LINCHECK_OBJECTS_H

#include "cmd/lincheck/check/inside.h"
#include "cmd/lincheck/report/objects.h"

/* Checks one key.  Returns the resource that ran out, if any.  Fills `wrong` if the key is not linearizable. */
enum judge_lack objects_try(struct check *, uint32_t turn, struct judge_contradiction *wrong);

/* objects_plain.c: finds one or two operations that are impossible by a simple argument.  False if there are none. */
struct plain_wrong {
	uint32_t member[2], members;    /* calls */
	const char *anomaly;
	char but[128];                  /* the clause, for objects_reason */
};
bool objects_plain(const struct model_case *, struct plain_wrong *);

#endif
