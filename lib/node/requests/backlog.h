/*
 * backlog: limits the writes that wait for a slow link, and detects links that cannot carry the load.
 *
 * Terms:
 *     backlog         at a leader, the uncommitted entries; at a follower, the forwarded requests that have not left yet
 *     congested       data waits for the link to the leader, or for a link to each possible quorum
 *     episode         a time in which the links are congested without a break of a period
 *     period          the time that it takes to measure the links: one second, or the longest election timeout
 *
 * The limit is what the links deliver in three quarters of a request timeout, and applies only while they are congested.  In the
 * first period of an episode their rate is still unknown.  A leader then holds the writes beyond the limit back, and later refuses them.
 *
 * Invariants:
 * - The largest write of a backlog does not count, so a write of any size can be admitted, and does not block others.
 * - Smaller writes cannot starve a larger one.
 * - One write alone is not an overload, but a series of them is, even with breaks of a few periods.
 */
#ifndef NODE_REQUESTS_BACKLOG_H
#define NODE_REQUESTS_BACKLOG_H

#include "lib/node/requests/wait_class.h"

uint64_t backlog_period_ns(const struct requests *);

/* Short writes have extra room in the backlog, and their own share of a throttled link. */
bool backlog_is_short(size_t len);

enum backlog_verdict : uint8_t { BACKLOG_ACCEPT, BACKLOG_HOLD, BACKLOG_REFUSE };

/* Call it before a write is proposed or forwarded.  On BACKLOG_REFUSE, the client has been sent the error.  A follower never holds. */
enum backlog_verdict backlog_admit(struct requests *, const struct origin *, size_t len);
/* During a drain (consensus/drain.h): refuses the write, and returns true, if it is throttled or would wait for long. */
bool backlog_refuse_for_drain(struct requests *, const struct origin *, size_t len);
/* True from a BACKLOG_HOLD until it is worth asking again. */
bool backlog_is_holding(const struct requests *);
/* The leader has proposed these entries. */
void backlog_add_entries(struct requests *, uint64_t first_index, const struct wire_text *, size_t count);

/* The bytes per second that the links deliver.  A brief stall of congested links does not lower it. */
uint64_t backlog_rate(const struct requests *);
/* True if they have recently lost or reordered data. */
bool backlog_is_lossy(const struct requests *);
/* Their mean rate in the episode, or 0 if there is none. */
uint64_t backlog_mean_rate(const struct requests *);
/* True if the episode has lasted a period, and the links were congested for most of the last second. */
bool backlog_is_measured(const struct requests *);
/* True if, for a second or more, the backlog has often delayed a write by 1.5 election timeouts, or a quarter of a request timeout. */
bool backlog_is_overloaded(const struct requests *);
/* True if the backlog needs more than a request timeout. */
bool backlog_outlasts_timeout(const struct requests *);
/* True if it needs clearly more even without its largest write, as after a sudden loss of bandwidth. */
bool backlog_is_excessive(const struct requests *);

#endif
