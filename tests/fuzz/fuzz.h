/* fuzz: the entry point of a fuzz target, and two ways for a target to fail. */
#ifndef TESTS_FUZZ_FUZZ_H
#define TESTS_FUZZ_FUZZ_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define CHECK(condition) check(condition, #condition)

static inline void check(bool holds, const char *condition)
{
	if (!holds) {
		fprintf(stderr, "does not hold: %s\n", condition);
		abort();
	}
}

/* A target that is linked with --wrap=die fails if the code under test exits. */
void __wrap_die(int status, const char *fmt, ...); /* NOLINT(clang-diagnostic-reserved-identifier): the linker chooses the name */
/* Every record is taken, with a key or without, so nothing may end the process. */
void __wrap_die(int status, const char *fmt, ...)
{
	(void)status;
	(void)fmt;
	abort();
}

#endif
