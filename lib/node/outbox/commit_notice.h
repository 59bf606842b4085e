/*
 * commit_notice: decides whether a leader delays a message that has nothing but its commit index.
 *
 * Busy clients send their next writes as soon as they have the replies.  The message with those entries has the commit
 * index too.  A separate notice would wake the follower twice per write, just when the clients need the processors.
 * So while entries keep following promptly, a notice waits for up to COMMIT_NOTICE_DELAY_NS, and entries replace it.
 *
 * The next write may instead depend on the notice, for example on a watch at the follower.  Each wait in vain therefore
 * costs the credit of many prompt writes.  Notices leave immediately while the credit is low.
 */
#ifndef NODE_OUTBOX_COMMIT_NOTICE_H
#define NODE_OUTBOX_COMMIT_NOTICE_H

#include "lib/base/buf.h"
#include "lib/base/json/value.h"

#define COMMIT_NOTICE_DELAY_NS UINT64_C(2000000)

/* The state for one follower.  All zero is the initial state. */
struct commit_notice {
	struct buf fields;              /* of the delayed notice; empty: none waits */
	uint64_t expires_ns;            /* entries until then follow the last notice promptly; 0: none is expected */
	bool is_hurried;
	uint64_t credit;
};

/* Returns true if it has kept the notice.  Otherwise the caller sends it now. */
bool commit_notice_offer(struct commit_notice *, struct wire_text fields, uint64_t now_ns);
/* A message with entries and the commit index is on its way to the follower. */
void commit_notice_replace(struct commit_notice *, uint64_t now_ns);
/* Another message wakes the follower anyway, and may have a reply that makes it wait for the commit index. */
void commit_notice_hurry(struct commit_notice *);

/* Returns the fields of a notice that must be sent now, or an empty text.  They are valid until the next offer. */
struct wire_text commit_notice_next(struct commit_notice *, uint64_t now_ns);
/* When to call commit_notice_next at the latest, or UINT64_MAX. */
uint64_t commit_notice_deadline(const struct commit_notice *);

#endif
