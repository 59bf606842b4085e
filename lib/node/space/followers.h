/*
 * followers: the old log that a leader keeps for a follower that lags, and the snapshot that it takes for a stalled one.
 *
 * A follower that lacks dropped entries needs a snapshot, which costs far more than those entries.  So the log before
 * the newest snapshot stays while a follower is fetching it.
 *
 * A stalled follower has no room for the next entries.  Those may be values that have since been deleted, so the log can
 * be too large for it although the state is not.  The leader then takes a snapshot and drops the log before it, which
 * makes the protocol send the snapshot instead.  It neither takes nor sends one that the follower has no memory for.
 *
 * Invariants: the old log may not use the margin.  Writes wait for a follower for at most one election timeout per snapshot.
 */
#ifndef NODE_SPACE_FOLLOWERS_H
#define NODE_SPACE_FOLLOWERS_H

#include "lib/node/space/reports.h"

struct followers;

struct followers *followers_new(const struct capacity *, const struct reports *);
/* Drops the log before the newest snapshot.  `urgent`: its space is needed.  True: part of it stays for a follower. */
bool followers_trim_log(struct followers *, bool urgent);
/* False if the newest snapshot is known to exceed the peer's room. */
bool followers_may_send_snapshot(const struct followers *, const char *peer);
/* See space_follower_shortfall. */
int64_t followers_shortfall(const struct followers *);
/* Call once per turn. */
void followers_help_stalled(struct followers *);

#endif
