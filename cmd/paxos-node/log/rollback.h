/*
 * rollback: detects a follower whose directory has lost records that it had flushed, whether of slots or of registers.
 *
 *     {"type":"accepted",...,"incarnation":5,"stored":[2,4096]}
 *     {"type":"chosen",...,"stored":[2,4096],"stored_by":5}
 *     {"type":"accepted",...,"incarnation":5,"stored":[1,512],"lost":true}
 *
 * A follower's reply to a heartbeat has the segment and the offset of its last durable step.  The leader returns the greatest
 * such position with each heartbeat.  Suppose that this process has not reported the position, and that its log ended before
 * the position at the start.  Then an earlier process has flushed a record that is gone, and the follower reports `lost`.
 *
 * The check does not depend on the order of messages, because a position is durable before it is sent.  It also holds after
 * the follower has fetched the missing slots.  An empty directory has another incarnation, so it is not compared.
 */
#ifndef NODE_PAXOS_LOG_ROLLBACK_H
#define NODE_PAXOS_LOG_ROLLBACK_H

#include "cmd/paxos-node/state/voter.h"

struct rollback_follower {
	char name[PAXOS_NAME_BYTES_MAX + 1];
	uint64_t incarnation;
	struct store_pos stored;
	bool has_lost;                  /* as of its last reply */
};

struct rollback {
	const struct voter *voter;
	struct store_pos unconfirmed;   /* the lowest position that is neither in the loaded log nor reported by this process */
	bool has_lost;
	struct rollback_follower follower[PAXOS_MEMBERS_MAX];
	size_t followers;
};

void rollback_init(struct rollback *, const struct voter *);
/* Call this once the directory is loaded. */
void rollback_start(struct rollback *);
/* Each of these handles the fields of a heartbeat or of its reply, and ignores any other message. */
void rollback_put_fields(struct rollback *, struct buf *line, const struct paxos_message *);
void rollback_receive(struct rollback *, const struct wire_line *, const struct paxos_message *);

#endif
