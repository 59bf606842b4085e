/* outside: finds the changes that a program has made outside the scratch directory, and explains how to bring them inside. */
#ifndef CRASHTEST_OUTSIDE_H
#define CRASHTEST_OUTSIDE_H

#include "lib/netfault/crashtest/execution.h"

/* Returns a path that stays changed after the program's exit, or NULL.  A temporary file that is gone again does not count. */
const char *outside_find_lasting(const struct execution *);
/* Exits with status 2 if the program has changed any file outside.  Call it if it has changed none inside. */
void outside_refuse_if_changed(const struct execution *);

#endif
