/* rng: the run's only random generator.  The schedule and all random bytes of the program come from it. */
#ifndef SIMTIME_RNG_H
#define SIMTIME_RNG_H

#include <stdint.h>

void rng_set_seed(uint64_t seed);
uint64_t rng_u64(void);

#endif
