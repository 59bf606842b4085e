/* Runs in processes of their own, and the shrinking of a plan. */
#ifndef SEARCH_TRIAL_H
#define SEARCH_TRIAL_H

#include "tests/node/search/world.h"

/* Runs the plan, or the seed if `plan` is nullptr. The outcome is valid until the next trial. */
const struct outcome *trial(const char *plan, uint64_t seed);
/* Returns a part of the plan that has a finding of this kind too. It takes at most about this much processor time. */
char *trial_shrink(const char *plan, const char *kind, double seconds);
/* The processor time of this process and of all its trials. */
double trial_seconds(void);

#endif
