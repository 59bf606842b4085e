/* remedy: recognizes the usual mistakes from the calls around a crash point, and from what the crash has lost. */
#ifndef CRASHTEST_REMEDY_H
#define CRASHTEST_REMEDY_H

#include "cmd/netfault/crashtest/states.h"

struct crash_evidence {
	const struct program_call *call;        /* all calls of the run */
	size_t before, calls;                   /* the numbers of those before the point, and of all */
	bool has_mappings;              /* so data can change without a call */
	bool is_premature;              /* these files pass the check at an earlier point, so only the promise of success is wrong */
};

/* Returns the last of these calls that changes a file of the directory.  Without any, its type is FAULT_CALL_NONE. */
const struct program_call *remedy_last_change(const struct program_call *, size_t count);

/* These return one sentence, or nullptr if the pattern is unknown. */
const char *remedy_for_kill(const struct crash_evidence *);
const char *remedy_for_loss(const struct crash_evidence *, struct state_loss);

#endif
