/*
 * input: supplies the program's stdin, and saves it for later runs.
 *
 * The first run consumes only those lines of the caller's input that the program has read, so a `while read` loop keeps the rest.
 * That holds for files, pipes and sockets.  A terminal counts as empty.
 */
#ifndef CRASHTEST_INPUT_H
#define CRASHTEST_INPUT_H

#include "lib/base/os/spawn.h"

/* The file of the scratch directory with the bytes that the first run has read. */
#define PROGRAM_INPUT "stdin"

/* Starts a process whose `out` is the program's stdin.  The process exits when all copies of that descriptor are closed. */
struct spawned input_start(void);

#endif
