/*
 * init: lets a tool run as process 1 of a container.
 *
 * The kernel applies no default action to the signals of process 1, and makes it the parent of all orphans.  No tool
 * is written for that, so process 1 becomes a minimal init, and the tool continues as its child.
 */
#ifndef BASE_OS_INIT_H
#define BASE_OS_INIT_H

/*
 * Does nothing unless this is process 1.  There it forks, and returns only in the child.  The parent forwards signals,
 * reaps orphans, and exits with the child's status, or with 128 plus the signal that killed the child.
 *
 * A shell script borrows this init from any tool.  The child then runs the tool's arguments instead of returning:
 *
 *     [ $$ != 1 ] || FAULTLINE_INIT=1 exec kv "$0" "$@"
 */
void init_if_first(char **argv);

#endif
