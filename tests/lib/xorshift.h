/* xorshift: the generator of Marsaglia, "Xorshift RNGs" (2003).  The state must not be 0. */
#ifndef TESTS_UNIT_XORSHIFT_H
#define TESTS_UNIT_XORSHIFT_H

#include <stdint.h>

static inline uint64_t xorshift_next(uint64_t *state)
{
	*state ^= *state << 13;
	*state ^= *state >> 7;
	*state ^= *state << 17;
	return *state;
}

static inline uint32_t xorshift_below(uint64_t *state, uint32_t below)
{
	return (uint32_t)(xorshift_next(state) >> 32) % below;
}

#endif
