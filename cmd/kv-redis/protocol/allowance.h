/*
 * allowance: limits the memory of one run of commands, or of one step, to the host's headroom.
 *
 * The first MiB is always allowed, so that small commands work on a full host.  After a refusal, the callers skip their
 * work, and may produce wrong results.  Such a run must be discarded.
 */
#ifndef KV_REDIS_ALLOWANCE_H
#define KV_REDIS_ALLOWANCE_H

#include "lib/base/os/headroom.h"

#define ALLOWANCE_TEXT "no room for a command of this size; split the command, or retry later: " HEADROOM_TEXT

/* The headroom that a holder of this much memory leaves in addition.  A node can briefly exceed its claim. */
int64_t allowance_cushion(size_t held_bytes);

void allowance_reset(void);
/* Call before allocating.  Returns false if the bytes do not fit, and from then on until the next reset. */
bool allowance_take(size_t bytes);
bool allowance_is_exceeded(void);

#endif
