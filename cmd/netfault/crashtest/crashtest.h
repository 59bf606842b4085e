/* crashtest: `faultline crash-test`, which is netfault under another name.  README.md describes how it works. */
#ifndef CRASHTEST_CRASHTEST_H
#define CRASHTEST_CRASHTEST_H

#include "lib/base/err.h"

#define CRASH_TEST_NAME "faultline crash-test"

enum exit_status crash_test_main(int argc, char **argv);

#endif
