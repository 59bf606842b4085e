/*
 * race: connects to the first of several addresses that responds.
 *
 * The addresses are tried in order.  The next attempt starts when the last one fails, or concurrently after
 * RACE_STEP_MS.  So an address that is down, in whatever way, costs at most that long, and no request is sent twice.
 * If none responds, the first connection is used, because all servers may just be slow.
 */
#ifndef KV_RACE_H
#define KV_RACE_H

#include "lib/client/link.h"

enum { RACE_STEP_MS = 50 };

/*
 * Starts at the link's current address.  The greeting is a line that gets an immediate reply; without one, the first
 * connection wins.  Returns a connected socket that does not block and sets the link's `at`, or -1 and sets its `why`.
 */
[[nodiscard]]
int race_run(struct link *, const char *greeting, size_t len, uint64_t deadline_ns);

#endif
