/* rng: see rng.h. */
#include "cmd/simtime/kit/rng.h"
#include "lib/core/kit/splitmix.h"

static uint64_t state;

void rng_set_seed(uint64_t seed)
{
	state = seed;
}

uint64_t rng_u64(void)
{
	return splitmix_next(&state);
}
