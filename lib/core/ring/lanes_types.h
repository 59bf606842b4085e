/*
 * lanes_types: the vectors of one instance of the templates (see lanes.h).
 *
 * A source file defines LANES_AVX2 or LANES_AVX512 before it includes a template.  Otherwise it gets the baseline, SSE2 or
 * NEON.  A vector must fit a register, because compilers split a wider one through memory.  The AVX-512 instance uses
 * 32-byte vectors too: 64-byte instructions lower the clock of many processors, which slows the rest of the work.
 */
#ifndef RING_LANES_TYPES_H
#define RING_LANES_TYPES_H

#include <stdint.h>

#if defined LANES_AVX512
#define TARGET [[gnu::target("avx512f,avx512dq,avx512vl,avx512bw")]]
#elif defined LANES_AVX2
#include <immintrin.h>
#define TARGET [[gnu::target("avx2")]]
#else
#define TARGET
#endif

/* LANES64(f) is the vector { f(0), f(1), ... }. */
#if defined LANES_AVX512 || defined LANES_AVX2
#define VECTOR_BYTES 32
#define LANES64(f) ((u64v){ f(0), f(1), f(2), f(3) })
#else
#define VECTOR_BYTES 16
#define LANES64(f) ((u64v){ f(0), f(1) })
#endif

#define LANES_INLINE TARGET [[gnu::always_inline]] static inline

typedef uint64_t u64v [[gnu::vector_size(VECTOR_BYTES)]];
typedef uint32_t u32v [[gnu::vector_size(VECTOR_BYTES)]];
typedef int32_t i32v [[gnu::vector_size(VECTOR_BYTES)]];

/* AVX-512 rotates in one instruction.  AVX2 needs two shifts and an OR, or one shuffle if whole bytes move. */
LANES_INLINE u64v rotl64v(u64v x, unsigned bits)
{
#ifdef LANES_AVX2
	const u64v by_16 = { 0x0504030201000706, 0x0d0c0b0a09080f0e, 0x0504030201000706, 0x0d0c0b0a09080f0e };

	if (bits == 32)
		return (u64v)_mm256_shuffle_epi32((__m256i)x, _MM_SHUFFLE(2, 3, 0, 1));
	if (bits == 16)
		return (u64v)_mm256_shuffle_epi8((__m256i)x, (__m256i)by_16);
#endif
	return x << bits | x >> (64 - bits);
}

LANES_INLINE u32v rotl32v(u32v x, unsigned bits)
{
#ifdef LANES_AVX2
	const u64v by_16 = { 0x0504070601000302, 0x0d0c0f0e09080b0a, 0x0504070601000302, 0x0d0c0f0e09080b0a };

	if (bits == 16)
		return (u32v)_mm256_shuffle_epi8((__m256i)x, (__m256i)by_16);
#endif
	return x << bits | x >> (32 - bits);
}

#endif
