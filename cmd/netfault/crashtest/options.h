/* options: the command line of a crash test. */
#ifndef CRASHTEST_OPTIONS_H
#define CRASHTEST_OPTIONS_H

#include "lib/base/buf.h"

enum { CRASH_JOBS_MAX = 256 };

struct crash_options {
	const char *setup, *check;      /* shell commands; setup may be nullptr */
	char **argv;
	const char *keep;               /* or nullptr */
	bool ext4;
	uint64_t seed, time_ns;
	uint64_t point;                 /* the only one to test, from 1; or 0 */
	unsigned jobs;
};

struct crash_options crash_options_parse(int argc, char **argv);
/* Appends the command line that tests one point. */
void crash_options_print(struct buf *, const struct crash_options *, uint64_t point);

#endif
