/*
 * race: which of several addresses leads to somebody who answers.
 *
 * They are tried in turn: the next one as soon as the last has failed, or after RACE_STEP_MS beside it.  The first that
 * answers is taken, so one that is down costs that much at the most, in whatever way it is down, and nothing that was
 * asked for is sent twice.  Where none answers the first connection is taken: perhaps all are slow.
 */
#ifndef KV_RACE_H
#define KV_RACE_H

#include "lib/kv/link.h"

enum { RACE_STEP_MS = 50 };

/*
 * Starts at the link's current address.  The greeting is a line that gets an immediate reply; without one, the first
 * connection wins.  Returns a connected socket that does not block and sets the link's `at`, or -1 and sets its `why`.
 */
__attribute__((warn_unused_result))
int race_run(struct link *, const char *greeting, size_t len, uint64_t deadline_ns);

#endif
