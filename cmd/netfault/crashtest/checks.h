/*
 * checks: runs the user's check on an image, after the program has exited.
 *
 * Files can contain absolute paths, so the check always sees its image at the path of the live one.  An isolated check gets that
 * from a mount namespace, and has a loopback network of its own.  Otherwise the image is moved there, so only one check may run.
 */
#ifndef CRASHTEST_CHECKS_H
#define CRASHTEST_CHECKS_H

#include "cmd/netfault/crashtest/workspace.h"

/* Returns a status of children_wait.  The check may change the image.  Kills all children of this process. */
int checks_run(const struct workspace *, const char *image, bool has_exited, int log);

#endif
