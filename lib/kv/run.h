/*
 * run: runs a command under a deadline that is extended while a lock is renewed.  If the deadline passes, the command
 * is killed with all that it started.
 *
 * The command leads a process group.  A separate guard process receives the deadline over a socket and signals the
 * group: SIGTERM at term_ns, SIGKILL at kill_ns, and SIGKILL immediately if kv exits.  So the deadline holds even if kv
 * is stopped, killed or blocked on a name server.  Processes that leave the group (setsid, the jobs of an interactive
 * shell) are not covered.  Processes that outlive the command get one second to exit.
 *
 * Times are nanoseconds of CLOCK_BOOTTIME, which keeps counting while the machine is suspended.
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
	bool cut;                       /* it was killed at its deadline or by run_kill */
	int status;                     /* its waitpid status, once it has exited */
	uint64_t next_ns;               /* call run_has_ended by this time at the latest */
};

/* --- Signals --- */

/* Starts to forward TERM, INT, HUP, QUIT, USR1 and USR2 to the command.  An ignored signal stays ignored. */
void run_catch_signals(void);
/* Restores the default actions of these signals. */
void run_leave_signals(void);
/* Returns the last signal that arrived while no command ran, or TERM whenever it arrived; or 0. */
int run_signal(void);
/* Waits until fd (-1: none) is readable, until_ns is reached, a signal arrives or a child exits. */
void run_wait(int fd, uint64_t until_ns);

uint64_t run_now_ns(void);

/* --- The command --- */

/* Starts the command with kv's environment, in the foreground if kv is.  Exits with status 4 if fork fails. */
void run_start(struct run *, char **argv, struct run_limit);
void run_extend(struct run *, struct run_limit);
/* True if the command and all of its process group have exited. */
bool run_has_ended(struct run *);
/* Kills the command's process group immediately. */
void run_kill(struct run *);

/* Exits as the command did: with its status, with 128 + N, or by the same signal if that is TERM, INT or HUP. */
__attribute__((noreturn))
void run_exit_alike(int status);

#endif
