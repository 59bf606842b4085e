/*
 * reason: the field `reason` of an error reply, which names the cause for programs.  faultline-protocol(7) lists the names.
 *
 * Programs branch on the code and the reason, never on the text.
 */
#ifndef JSON_REASON_H
#define JSON_REASON_H

#include <stdint.h>

enum wire_reason {
	REASON_NONE,                    /* also for a name from a later release */
	REASON_UNKNOWN_TYPE, REASON_UNROUTABLE,
	REASON_NO_LEADER, REASON_NO_QUORUM, REASON_BUSY, REASON_DISK_FULL, REASON_MEMORY_FULL, REASON_MISSING_NEEDS,
	REASON_STARTING, REASON_DATA_ELSEWHERE, REASON_NOT_MEMBER, REASON_LOADING, REASON_DAMAGED, REASON_OUTVOTED,
	REASON_NODE_OUTDATED, REASON_VERSION_UNKNOWN,
	REASON_SEVERAL_OWNERS, REASON_KEY_IS_LOCK, REASON_COMPACTED, REASON_FUTURE_INDEX,
	REASONS,
};

/* Parts of texts that several modules print.  Sessions store WIRE_KEY_IS_LOCK without a reason, which a node adds to its reply. */
#define WIRE_DISK_FULL "disk full: "
#define WIRE_MEMORY_FULL "out of memory: "
#define WIRE_BUSY " are pending on this node"
#define WIRE_KEY_IS_LOCK "the key is a lock"

struct wire_line;

/* Not for REASON_NONE. */
const char *wire_reason_name(enum wire_reason);

/* Accepts any message, and reads only its type and its body. */
enum wire_reason wire_reason_of(const struct wire_line *);

static inline bool wire_reason_is_full(enum wire_reason reason)
{
	return reason == REASON_DISK_FULL || reason == REASON_MEMORY_FULL;
}

#endif
