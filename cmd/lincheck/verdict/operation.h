/* operation: what an operation or a transaction did, in words. */
#ifndef LINCHECK_OPERATION_H
#define LINCHECK_OPERATION_H

#include "lib/base/buf.h"
#include "cmd/lincheck/verdict/judgement.h"

enum { OPERATION_VALUE_BYTES = 60 };         /* of a value that are shown */

struct operation {
	const char *process;            /* see operation_client */
	uint64_t called, returned;      /* LIN_NEVER */
	bool certain;
	struct buf words;               /* "read 4", "changed 1 to 2", of a transaction a line each; NUL-terminated */
};

/* With the key's name, or OPERATION_NO_KEY. */
#define OPERATION_NO_KEY UINT32_MAX
void operation_of_op(struct operation *, const struct history *, const struct lin_op *, uint32_t key);
/* Of a contradiction's member, as struct kind has it: the key's i-th operation, or a transaction. */
void operation_of_key(struct operation *, const struct history *, uint32_t key, uint32_t i);
void operation_of_transaction(struct operation *, const struct history *, uint32_t key, uint32_t transaction);
void operation_release(struct operation *);

/* The line that shows what it did: where it ended, or else where it began. */
uint64_t operation_line(const struct operation *);

/* Must it have found one certain value (LIN_MISSING: no key)?  And may the key have had this value after it, by it? */
bool operation_needs(const struct lin_op *, uint32_t *value);
bool operation_leaves(const struct lin_op *, uint32_t value);

/* Does the value stand for that the key is not there? */
bool operation_is_missing(const struct history *, uint32_t value);

/* Returns the name of a client: its process as JSON, or "?" if the history gives no process. */
const char *operation_client(const char *process);
/* Returns the kind to report.  The checker has a delete with missing_ok as a write. */
enum lin_kind operation_kind(const struct history *, const struct lin_op *);

/* Appends 'read 1 from "x"', 'deleted "x"' or the like. */
void operation_put_micro(struct buf *, const struct history *, enum serial_kind, uint32_t key, uint32_t value);

/* Appends JSON, shortened as in shorten.h if it is long. */
void operation_put_text(struct buf *, const char *before, struct wire_text json);
void operation_put_value(struct buf *, const char *json);
/* The key after `before`; nothing if it has no name. */
void operation_put_key(struct buf *, const struct history *, uint32_t key, const char *before);

#endif
