/*
 * Sanitizers make a test five times slower, and find their bugs in its first cases. A build with sanitizers therefore
 * runs a fifth of each long series of seeds, histories or mutations. Other builds run all of it.
 */
#ifndef TESTS_UNIT_SAMPLE_H
#define TESTS_UNIT_SAMPLE_H

#if defined(__SANITIZE_ADDRESS__)
#define SANITIZED 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define SANITIZED 1
#endif
#endif
#ifndef SANITIZED
#define SANITIZED 0
#endif

/* The step through a series of positions. */
#define SAMPLE_STEP (SANITIZED ? 5 : 1)

/* The length of a series, or a bound on a total that grows with that length. It is rounded up. */
#define SAMPLE(count) (((count) + SAMPLE_STEP - 1) / SAMPLE_STEP)

#endif
