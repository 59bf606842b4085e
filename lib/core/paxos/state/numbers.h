/* numbers: arithmetic on slots, times, sets of members and digests. */
#ifndef PAXOS_STATE_NUMBERS_H
#define PAXOS_STATE_NUMBERS_H

#include "lib/core/paxos/paxos.h"

static inline uint64_t paxos_min(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static inline uint64_t paxos_max(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* The number of slots in first .. last, limited to what one message or acceptance can count. */
static inline uint32_t paxos_slot_count(paxos_slot first, paxos_slot last)
{
	return (uint32_t)paxos_min(last - first + 1, UINT32_MAX);
}

/* Members of one configuration, with one bit per position. */
typedef uint64_t paxos_member_set;

static inline paxos_member_set paxos_member_bit(const struct paxos_config *config, const struct paxos_member *member)
{
	return UINT64_C(1) << (member - config->member);
}

enum { PAXOS_DIGEST_EMPTY = 1 };

/* Extends a digest by a string and its NUL, with FNV-1a.  The result is in 1 .. 2^52, so JSON can carry it. */
static inline uint64_t paxos_digest(uint64_t digest, const char *text)
{
	digest ^= UINT64_C(0xcbf29ce484222325);
	do
		digest = (digest ^ (uint8_t)*text) * UINT64_C(0x100000001b3);
	while (*text++);
	return ((digest ^ digest >> 32) & (PAXOS_SLOT_MAX / 2 - 1)) + 1;
}

#endif
