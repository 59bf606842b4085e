/*
 * run: a command with a time limit that is put off again and again, as long as a lock is kept; if it is not, the command is killed
 * in time, with all that it started.
 *
 * The command leads a process group.  A guard, a process of its own, is told the limit by a pipe and kills the group: SIGTERM at
 * the first moment, SIGKILL at the second, and SIGKILL at once when we are gone.  So it also happens when we are stopped or
 * killed, or wait for a name server.  What leaves the group (setsid, the jobs of an interactive shell) is on its own.  What is
 * still there when the command has ended has a second to end too.
 *
 * Moments are nanoseconds of CLOCK_BOOTTIME, which goes on while the machine sleeps.
 */
#ifndef KV_RUN_H
#define KV_RUN_H

#include "lib/base/err.h"

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct run_limit { uint64_t term_ns, kill_ns; };

struct run {
	pid_t pid;                      /* of the command; 0: none runs */
	pid_t guard;
	int to_guard;
	int terminal;                   /* -1: there is none */
	bool cut;                       /* it was killed, as its time was over or by run_kill */
	int status;                     /* once it has ended, as waitpid gives it */
	uint64_t next_ns;               /* when run_has_ended has something to do, whatever comes */
};

/* --- Signals --- */

/* From then on those that people send (TERM, INT, HUP, QUIT, USR1, USR2) go to the command.  One that was ignored stays so. */
void run_catch_signals(void);
/* They do what they do by themselves. */
void run_leave_signals(void);
/* The last one that came while no command ran, or TERM whenever it came; or 0. */
int run_signal(void);
/* Waits until fd is readable (-1: nothing is asked), the moment has come, a signal, or an end of a process. */
void run_wait(int fd, uint64_t until_ns);

uint64_t run_now_ns(void);

/* --- The command --- */

/* Starts it, in the foreground where we are; the environment is ours.  The end, exit 4, where there can be no process. */
void run_start(struct run *, char **argv, struct run_limit);
void run_extend(struct run *, struct run_limit);
/* Has it ended, and all of its group? */
bool run_has_ended(struct run *);
/* At once, with all that it started. */
void run_kill(struct run *);

/* Exits as the command did: with its status, with 128 + N, or by the same signal if that is TERM, INT or HUP. */
__attribute__((noreturn))
void run_exit_alike(int status);

#endif
