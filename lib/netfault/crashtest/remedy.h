/* remedy: recognizes the usual mistakes from the calls before a crash point, and from what the crash has lost. */
#ifndef CRASHTEST_REMEDY_H
#define CRASHTEST_REMEDY_H

#include "lib/netfault/crashtest/states.h"

struct crash_evidence {
	const struct program_call *call;        /* those before the point */
	const struct program_point *point;
	const struct program_call *next;        /* or NULL */
	bool is_premature;              /* these files pass the check at an earlier point, so only the promise of success is wrong */
};

/* These return one sentence, or NULL if the pattern is unknown. */
const char *remedy_for_kill(const struct crash_evidence *);
const char *remedy_for_loss(const struct crash_evidence *, struct state_loss);

#endif
