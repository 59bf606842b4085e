/*
 * simtime: runs any program, its threads and its children in virtual time, as a function of a seed.
 *
 * One tracer (ptrace, and a seccomp filter by which only some system calls stop) lets one thread run at a time and answers
 * what the program asks about time, randomness and itself.  Time stands still while it computes, and jumps where all wait.
 *
 * Under `netfault --virtual` (VIRTUAL_ENV is in the environment) seed, clock and input come from there.
 */
#ifndef SIMTIME_SIMTIME_H
#define SIMTIME_SIMTIME_H

#include "lib/base/err.h"

#include <stdbool.h>
#include <stdint.h>

struct simtime_options {
	char **argv;
	uint64_t seed;
	uint64_t start_s;       /* the second since 1970 in which its clock starts; 0: the seed says when */
	uint64_t until_ns;      /* leaves the program standing there; UINT64_MAX: it runs to its end */
};

struct simtime_result {
	int status;             /* of the program, as waitpid has it */
	bool repeatable;        /* false: the real clock had a say; it was told */
};

/* Runs it to its end.  What cannot be done ends the process with a message. */
struct simtime_result simtime_run(const struct simtime_options *);

/* The same twice: EXIT_DONE, or EXIT_NO where what it prints or its end differs, or the real clock had a say. */
enum exit_status simtime_twice(const struct simtime_options *);

/* Exits as a process with this status of waitpid did. */
__attribute__((noreturn))
void simtime_exit(int status);

#endif
