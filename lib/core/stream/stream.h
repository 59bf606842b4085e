/*
 * stream: the rules of one ordered stream, such as a Kafka partition or the events of a watch.
 *
 * These are the anomalies of Jepsen's Kafka tests.  Positions may be sparse, and a message may become visible late.  But
 * a reader must get every message once and in order.  The checker therefore records each range of positions that a
 * reader has passed over, and in the end no message may lie in such a gap.  A message whose position no operation has
 * shown may never have been stored, so no rule applies to it.
 *
 * An operation is identified by any number above 0.  Ownership: `memory` owns all that the stream allocates.
 */
#ifndef STREAM_STREAM_H
#define STREAM_STREAM_H

#include "lib/core/kit/memory.h"

#define STREAM_POSITION_MAX (UINT64_MAX / 2 - 1)

enum stream_result {
	STREAM_VALID,
	STREAM_NO_MEMORY,
	STREAM_DUPLICATE,               /* a message has two positions */
	STREAM_WENT_BACK,               /* a reader got a position below its own */
	STREAM_SHARED_POSITION,         /* two messages have one position */
	STREAM_REORDERED,               /* a process's later message has the lower position */
	STREAM_ABORTED_READ,            /* a reader got a message whose publication failed */
	STREAM_SKIPPED,                 /* a reader passed over a message that another poll returned */
	STREAM_LOST,                    /* a reader passed over a message that no poll returned */
};

struct stream_message {
	uint64_t value, process;
	uint64_t position;              /* valid if `placed` */
	uint64_t sent, placed, seen;    /* operations, or 0: the publication; the first to show the position; the first poll */
	bool failed;
};

/* An operation has moved a reader that expected position `from` to position `to`. */
struct stream_move {
	uint64_t from, to;
	uint64_t operation;
	uint32_t server;                /* for the caller's explanation */
	bool committed;                 /* likewise: the cause was a committed position, and not a poll */
};

/* With `memory` set and all else zero, the stream is empty. */
struct stream {
	struct memory *memory;
	struct stream_message *message; /* in the order of publication */
	uint32_t messages, message_room;
	struct stream_move *gap;
	uint32_t gaps, gap_room;
	struct stream_message *known;   /* after stream_check: copies of the placed messages, by position */
	uint32_t known_count;
};

struct stream_evidence {
	const struct stream_message *message;
	const struct stream_message *earlier;   /* of STREAM_SHARED_POSITION and STREAM_REORDERED */
	const struct stream_move *gap;          /* of STREAM_SKIPPED and STREAM_LOST */
};

/* Adds a message at the end of `message`.  Returns false without memory. */
[[nodiscard]]
bool stream_publish(struct stream *, uint64_t value, uint64_t process, uint64_t operation);

/* Records the position that the publication or a poll has shown.  Returns STREAM_VALID or STREAM_DUPLICATE. */
enum stream_result stream_place(struct stream_message *, uint64_t position, uint64_t operation);

/* Returns STREAM_VALID, STREAM_WENT_BACK or STREAM_NO_MEMORY. */
enum stream_result stream_move(struct stream *, const struct stream_move *);

/* Checks the rules that need the whole history.  Call it once, at the end. */
enum stream_result stream_check(struct stream *, struct stream_evidence *);

/* After stream_check: returns the first message that a reader at this position has yet to get, or nullptr at the end. */
const struct stream_message *stream_next(const struct stream *, uint64_t position);

/* Returns the name of an anomaly, as in "poll skip". */
const char *stream_anomaly(enum stream_result);

#endif
