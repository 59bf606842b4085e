/*
 * external_queue: inside the external machine, entries that have no answer yet, in the order of the log.
 */
#ifndef NODE_EXTERNAL_QUEUE_H
#define NODE_EXTERNAL_QUEUE_H

#include "lib/kv/session.h"

#include <stdbool.h>

enum { WAITING_MAX = 256 };             /* commands without an answer */

struct waiting {
	enum { WAIT_COMMAND, WAIT_REPEAT, WAIT_REFUSAL, WAIT_VERDICT, WAIT_PASSED, WAIT_SNAPSHOT, WAIT_RESTORE } kind;
	uint64_t index;
	size_t bytes;                   /* COMMAND: of its line */
	struct session *session;        /* COMMAND, PASSED: or NULL; REPEAT */
	uint64_t seq;
	enum session_verdict verdict;   /* VERDICT: why the session refuses it */
	enum wire_code code;            /* REFUSAL */
	const char *text;
	struct said *said;              /* REFUSAL: what the entry says of answers, or NULL; who takes it out frees it */
};

/* All zero is an empty one. */
struct external_queue {
	struct waiting waiting[WAITING_MAX + 1];        /* a ring; room for a snapshot or a restore */
	size_t first, count;
};

void external_queue_push(struct external_queue *, struct waiting);
struct waiting external_queue_pop(struct external_queue *);
void external_queue_clear(struct external_queue *);

/* Of one that is not empty. */
const struct waiting *external_queue_first(const struct external_queue *);
const struct waiting *external_queue_last(const struct external_queue *);

/* Else its answer is made here, once it is its turn. */
bool external_queue_asks_program(const struct waiting *);

#endif
