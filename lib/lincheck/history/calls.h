/*
 * calls: inside the history module, operations of objects that are no registers: any f, with any argument and answer.
 *
 * While lines come, a call is a record: `call_f` is the place of its f in `f`, `value` its argument, `from` its answer.
 */
#ifndef HISTORY_CALLS_H
#define HISTORY_CALLS_H

#include "lib/base/json/wire.h"

#include <stdbool.h>
#include <stdint.h>

enum { CALL_FUNCTIONS_MAX = 255 };

struct history;
struct record;
struct history_call;

struct calls {
	uint32_t f[CALL_FUNCTIONS_MAX];         /* numbers of values */
	uint32_t functions;
	struct history_call *call;              /* at the end: by key in the order of calls */
	uint32_t *first;                        /* a key's are first[key] .. first[key + 1] */
};

void calls_release(struct history *);

/* A call begins, and ends with an ok or a fail: its members are those of enum member; 0, -1 or -2. */
__attribute__((warn_unused_result))
int call_begin(struct history *, struct record *, const struct wire_value *member);
__attribute__((warn_unused_result))
int call_end(struct history *, struct record *, bool ok, const struct wire_value *member);

/* The end: 0 or -2. */
__attribute__((warn_unused_result))
int calls_sort(struct history *);

#endif
