/* identify_hint: tries the usual mistakes in nodes and keys on the sample, when no layout explains all observations. */
#ifndef HASHRING_IDENTIFY_HINT_H
#define HASHRING_IDENTIFY_HINT_H

#include "cmd/hashring/identify/identify_sample.h"
#include "cmd/hashring/identify/identify_trial.h"

/*
 * Prints a hint for each change with which some layout misses less than a tenth of `misses`, the number of keys of the
 * sample that the best layout misses now.  Returns false if there was no such change.
 */
bool identify_hint(const struct sample *, const struct nodes *, const struct ring_conf *, size_t misses);

#endif
