/*
 * race: which of several addresses leads to somebody who answers.
 *
 * They are tried in turn: the next one as soon as the last has failed, or after RACE_STEP_MS beside it.  The first that
 * answers is taken, so one that is down costs that much at the most, in whatever way it is down, and nothing that was
 * asked for is sent twice.  Where none answers the first connection is taken: perhaps all are slow.
 */
#ifndef KV_RACE_H
#define KV_RACE_H

#include "lib/base/address.h"

#include <stdint.h>

enum { RACE_STEP_MS = 50 };

struct race {
	const struct address *address;
	size_t addresses, first;
	const char *greeting;           /* a line that is answered at once; NULL: who connects is taken */
	size_t greeting_len;
	uint64_t deadline_ns;           /* of the monotonic clock */
	size_t at;                      /* the address that was taken */
	const char *why;                /* after -1: a clause */
};

/* A socket that does not block, connected; or -1. */
__attribute__((warn_unused_result))
int race_run(struct race *);

#endif
