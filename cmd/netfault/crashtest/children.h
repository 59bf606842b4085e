/* children: waits for child processes with a deadline, and leaves none of their descendants behind. */
#ifndef CRASHTEST_CHILDREN_H
#define CRASHTEST_CHILDREN_H

#include "lib/base/err.h"
#include "lib/base/os/spawn.h"

#include <poll.h>

enum { CHILD_TIMED_OUT = -1 };          /* in place of a status of waitpid */

/* As spawn_start, but exits on failure. */
struct spawned children_start(const struct spawn *);
/* Returns zeroed memory that later children share.  munmap frees it. */
void *children_share(size_t bytes);
/* Runs a shell without input, whose stderr is its stdout.  Returns a status of children_wait. */
int children_run_shell(struct spawn, uint64_t deadline_ns);
/* Waits for a child that runs a function of this program.  Exits if the child has failed. */
void children_await_worker(pid_t);
/* Returns the milliseconds until a monotonic time, for poll. */
int children_timeout_ms(uint64_t deadline_ns);
/* Like poll, but a signal does not end the wait.  A deadline of UINT64_MAX is none. */
int children_poll(struct pollfd *, size_t count, uint64_t deadline_ns);
/* Returns the child's status.  A child that still runs at the deadline is killed. */
int children_wait(pid_t, uint64_t deadline_ns);
/* Kills and reaps all descendants.  This process must be a subreaper. */
void children_kill_all(void);
/* Returns a text such as "exits with status 1". */
const char *children_describe(int status);
/*
 * Runs the function, which must exit, in a child, and returns its exit status.  Then kills all descendants and removes the
 * scratch directory, also after a signal, of which this process then dies.
 */
enum exit_status children_supervise(void (*function)(void *), void *with);

#endif
