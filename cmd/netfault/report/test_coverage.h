/*
 * test_coverage: prints the account of a test of faultline-bats(7).  Only that library calls netfault by this name:
 *
 *     'faultline coverage' DIRECTORY [--strict]
 *
 * DIRECTORY has the trace and the history.  The output is the account's line, and then a line for each warning.  With --strict,
 * the first gap goes to stderr instead, and the exit status is 1.
 */
#ifndef REPORT_TEST_COVERAGE_H
#define REPORT_TEST_COVERAGE_H

#include "lib/base/err.h"
#include "cmd/netfault/report/report.h"

#define TEST_COVERAGE_NAME "faultline coverage"

enum exit_status test_coverage_main(int argc, char **argv);
/* Returns account_gap_line for the run of an aligned report. */
uint64_t test_coverage_gap_line(const struct report *, uint64_t end_ns);

#endif
