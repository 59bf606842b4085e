/* objects: describes the operations and contradictions of sets, queues and other objects.  A call is an index into history_calls. */
#ifndef LINCHECK_REPORT_OBJECTS_H
#define LINCHECK_REPORT_OBJECTS_H

#include "cmd/lincheck/model/model.h"
#include "cmd/lincheck/verdict/operation.h"

#include <stdio.h>

/* Describes a call, as operation_of_op does: "enqueued 3", "perhaps added 4", "found the queue empty". */
void objects_operation(struct operation *, const struct history *, uint32_t key, uint32_t call);
/* Writes {"lines":[1,2],"process":1,"f":"enqueue","key":"x","value":3,"answer":null,"outcome":"ok"}. */
void objects_put_json(FILE *, const struct history *, uint32_t key, uint32_t call);

/* The end of an explanation, and the anomaly that it proves, or nullptr.  It applies if `call` is the culprit. */
struct clause { uint32_t call; const char *text, *anomaly; };
#define ANY_CALL UINT32_MAX

/* Appends the explanation of a contradiction, and sets its anomaly and culprit.  The clause may be nullptr. */
void objects_reason(struct buf *, const struct model_case *, struct judge_contradiction *, const struct clause *);

/* For the diagram: a call's colour is the number of the value that it put, took or holds, or 0. */
uint32_t objects_colour(const struct history *, uint32_t key, uint32_t call);

#endif
