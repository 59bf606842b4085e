/*
 * transfer: the target and the deadline of a transfer of the leadership (Raft dissertation 3.10).
 *
 * The leader brings the target up to date, and then notifies it to start an election.
 *
 * Invariant: `is_notified` implies a target and `has_notified`.  All zeros is the state of a new leader.
 */
#ifndef KIT_CONSENSUS_TRANSFER_H
#define KIT_CONSENSUS_TRANSFER_H

#include <stdint.h>

enum { TRANSFER_NAME_BYTES_MAX = 64 };

struct leader_transfer {
	char target[TRANSFER_NAME_BYTES_MAX + 1];       /* empty: no transfer is running */
	uint64_t deadline_ns;
	bool is_notified;               /* the present target */
	bool has_notified;              /* any target of this leader; the message may arrive after its transfer has ended */
};

static inline bool transfer_is_running(const struct leader_transfer *t)
{
	return t->target[0] != '\0';
}

/* UINT64_MAX if no transfer is running. */
static inline uint64_t transfer_deadline(const struct leader_transfer *t)
{
	return transfer_is_running(t) ? t->deadline_ns : UINT64_MAX;
}

/* True if the voters may elect another leader despite their quiet period.  The leader then has no lease. */
static inline bool transfer_voids_lease(const struct leader_transfer *t)
{
	return transfer_is_running(t) || t->has_notified;
}

/* No other transfer may be running. */
void transfer_start(struct leader_transfer *, const char *target, uint64_t deadline_ns);
bool transfer_has_target(const struct leader_transfer *, const char *name);
/* Records that the target has been sent the notification. */
void transfer_notify(struct leader_transfer *);
/* Gives up, while the leadership continues. */
void transfer_cancel(struct leader_transfer *);
/* The leadership has ended. */
void transfer_clear(struct leader_transfer *);

#endif
