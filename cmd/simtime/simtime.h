/*
 * simtime: runs any program, with its threads and children, deterministically in virtual time.
 *
 * One tracer lets one thread run at a time, and emulates the calls that reveal time, randomness and ids.  It uses
 * ptrace, with a seccomp filter that traps only those system calls that need it.  Time stands still while the program
 * computes, and jumps ahead when all threads wait.
 *
 * Under `netfault --virtual` (VIRTUAL_ENV is set), netfault supplies the seed, the clock and the input.
 */
#ifndef SIMTIME_SIMTIME_H
#define SIMTIME_SIMTIME_H

#include "lib/base/err.h"

#include <stdint.h>

struct simtime_options {
	char **argv;
	uint64_t seed;
	uint64_t start_s;       /* Unix time at the start; 0: derived from the seed */
	uint64_t until_ns;      /* stop the program at this time; UINT64_MAX: never */
	const char *script_fault;       /* why the program cannot run, if that has been reported; or nullptr */
};

struct simtime_result {
	int status;             /* the program's waitpid status */
	bool repeatable;        /* false: the real clock affected the run, as reported */
};

/* Runs the program until it exits.  Any failure prints a message and exits the process. */
struct simtime_result simtime_run(const struct simtime_options *);

/* Runs the program twice.  Returns EXIT_NO if the outputs or statuses differ or a run was unrepeatable. */
enum exit_status simtime_twice(const struct simtime_options *);

/* Exits in the same way as the process that had this waitpid status. */
[[noreturn]]
void simtime_exit(int status);

#endif
