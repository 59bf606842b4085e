/* outside: finds the changes that a test cannot cover: those outside the scratch directory, and those of other processes. */
#ifndef CRASHTEST_OUTSIDE_H
#define CRASHTEST_OUTSIDE_H

#include "cmd/netfault/crashtest/execution.h"
#include "cmd/netfault/crashtest/tree.h"

/* Returns a path that stays changed after the program's exit, or nullptr.  A temporary file that is gone again does not count. */
const char *outside_find_lasting(const struct execution *);
/* Returns a path that differs between the two trees although no call of the program changes it, or nullptr. */
const char *outside_find_untraced(const struct execution *, const struct file_tree *initial, const struct file_tree *final);
/* Exits with status 2 if the program has changed any file outside.  Call it if it has changed none inside. */
void outside_refuse_if_changed(const struct execution *);

#endif
