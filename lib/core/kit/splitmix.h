/*
 * splitmix: the seeded generator splitmix64 (Steele, Lea and Flood, 2014), and its mixing function as a hash of
 * integers.
 *
 * Seeds and key placements depend on these exact bits.
 */
#ifndef KIT_SPLITMIX_H
#define KIT_SPLITMIX_H

#include <stdint.h>

#define SPLITMIX_GAMMA UINT64_C(0x9e3779b97f4a7c15)

/* A bijection in which each input bit affects each output bit. */
static inline uint64_t splitmix_mix(uint64_t x)
{
	x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
	x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
	return x ^ x >> 31;
}

static inline uint64_t splitmix_next(uint64_t *state)
{
	return splitmix_mix(*state += SPLITMIX_GAMMA);
}

#endif
