/*
 * test: writes index.html for a failed test of faultline-bats(7).  Only that library calls netfault by this name:
 *
 *     'faultline report' DIRECTORY VERDICT ROWS COMMAND KEY LINCHECK [LINK ...]
 *
 * VERDICT is the failure's message, whose first line becomes the heading.  ROWS are lines in the format of FAILURE_ROW.
 * KEY is the JSON of a key in which the replicas differ, or empty.  LINCHECK has the arguments with which lincheck
 * rejects the history, quoted for a shell, or is empty.  The page links to the files of DIRECTORY, and to each LINK.
 */
#ifndef REPORT_TEST_H
#define REPORT_TEST_H

#include "lib/base/err.h"
#include "cmd/netfault/report/report.h"

#define TEST_REPORT_NAME "faultline report"

enum exit_status test_report_main(int argc, char **argv);
/* Sets the report's `base_ns`, and notes the first node that exited by itself.  Returns the end of the trace. */
uint64_t test_align(struct report *, struct failure *);

#endif
