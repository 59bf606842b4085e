/*
 * scripts: makes the caller's scripts available in the scratch directory, as in `python3 save.py` or `--check ./check`.
 *
 * They are copied, so that no command can change the originals.  Other files are not, because a stale `db` in the caller's
 * directory must not become the initial state.
 */
#ifndef CRASHTEST_SCRIPTS_H
#define CRASHTEST_SCRIPTS_H

#include "cmd/netfault/crashtest/options.h"

/* Copies each executable file or script that a word of the commands names by a relative path. */
void scripts_copy(const struct crash_options *, const char *directory);
/* Returns the program's name, or its absolute path if the caller's directory has it, so that it finds its own files. */
char *scripts_locate_program(const struct crash_options *);

#endif
