/*
 * admin_change: advances a join, leave or transfer that waits in the queue of admin.c.
 *
 * They go to the leader.  A change that the protocol cannot accept yet, because the previous one is not
 * committed, waits and is retried.  So is one that another leader's change has overridden.  The reply is sent when the
 * committed configuration, or the leader, is as requested.  So a repeated request that is already fulfilled succeeds.
 *
 * A leader may be deposed without knowing it, and a new one may not know the committed configuration yet.  So a reply
 * needs proof that this node led after the request came: it committed a configuration that it proposed since, or a
 * majority confirmed it as for a read.  A node that loses leadership passes on to the next leader what is left to do.
 */
#ifndef NODE_REQUESTS_ADMIN_CHANGE_H
#define NODE_REQUESTS_ADMIN_CHANGE_H

#include "lib/node/requests/admin.h"

enum { CHANGE_TIMEOUTS = 12 };  /* request timeouts, because a joiner has to catch up first */

struct admin {
	struct queue queue;             /* key: see below; body: the node's name */
	bool recheck;                   /* the configuration, the leader or a snapshot has changed */
	uint64_t retry_ns;              /* when the queue is examined even without that */
	struct joiners *joiners;
};

enum admin_kind { ADMIN_JOIN, ADMIN_LEAVE, ADMIN_TRANSFER, ADMIN_SNAPSHOT, ADMIN_KINDS };

struct admin_type {
	const char *request, *reply;
	enum event_kind event;
};

extern const struct admin_type admin_types[ADMIN_KINDS];

/*
 * The key of a request has its kind, these flags, and a number.  That number is the entry's index for a leave that is
 * PROPOSED, the index to include for a snapshot, and otherwise the confirmation round that is to prove the leadership.
 */
enum {
	PROPOSED = 16,                  /* the protocol has accepted it */
	PROVEN = 32,                    /* this node led after the request came */
	BEGUN = 64,                     /* it was PROPOSED once, so another leader cannot know that it did not happen */
	LEARNS = 128,                   /* the joiner became a learner while this node led */
	HAPPENED = 256,                 /* a join or leave is committed, and waits only for its confirmation */
	NUMBER_SHIFT = 9, FLAGS = (1 << NUMBER_SHIFT) - 1,
};

static inline enum admin_kind kind_of(const struct waiting *w)
{
	return (enum admin_kind)(w->key & (PROPOSED - 1));
}

static inline uint64_t number_of(const struct waiting *w)
{
	return w->key >> NUMBER_SHIFT;
}

/* Proposes the change, passes it to the leader, or replies to it, whichever is due. */
void admin_advance_change(struct requests *, struct waiting *);
/* The class's `progress` and `resume`. */
uint64_t admin_progress(struct requests *, const struct waiting *);
void admin_resume_transfer(struct requests *, const struct origin *, struct wire_text body, uint64_t index);

#endif
