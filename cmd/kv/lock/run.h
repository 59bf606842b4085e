/*
 * run: runs a command under a deadline that is extended while a lease is renewed.  If the deadline passes, or kv exits,
 * the command is killed with all its descendants.  A separate process does that: see guard.h.
 *
 * A command under a lease leads a process group, and gets the terminal as a shell's job does.  A command without a
 * lease stays in kv's process group, so that ^C and ^Z reach both.
 *
 * Times are nanoseconds of CLOCK_BOOTTIME, which keeps counting while the machine is suspended.
 */
#ifndef KV_RUN_H
#define KV_RUN_H

#include "lib/base/err.h"

#include <stdint.h>
#include <sys/types.h>

struct run_limit { uint64_t term_ns, kill_ns; };

struct run {
	pid_t pid;                      /* of the command; 0: not reported yet */
	pid_t guard;                    /* 0: reaped */
	bool alone;                     /* kv has no children but the guard, so all its descendants are the command's */
	int terminal;                   /* -1: there is none, or the command is in kv's process group */
	bool cut;                       /* it was killed at its deadline, by run_kill, or because its guard died */
	bool unguarded;                 /* its guard died */
	bool killed_leftovers;          /* it ran under a lease, and processes that it left running were killed */
	int status;                     /* its waitpid status, once it has exited */
};

/* --- Signals --- */

/* Starts to forward TERM, INT, HUP, QUIT, USR1 and USR2 to the command.  An ignored signal stays ignored. */
void run_catch_signals(void);
/* Restores the default actions of these signals. */
void run_leave_signals(void);
/* Returns the last signal that arrived while no command ran under a lease, or TERM whenever it arrived; or 0. */
int run_signal(void);
/* Waits until fd (-1: none) is readable, until_ns is reached, a signal arrives or the guard reports. */
void run_wait(int fd, uint64_t until_ns);

uint64_t run_now_ns(void);

/* --- The command: one at a time --- */

/* Starts the command with kv's environment, in the foreground if kv is.  Exits with status 4 if fork fails. */
void run_start(struct run *, char **argv, struct run_limit);
void run_extend(struct run_limit);
/* True if the command has exited, and so have the processes that may not outlive it.  Call run_dismiss next. */
bool run_has_ended(struct run *);
/* Kills the command and all its descendants immediately. */
void run_kill(struct run *);
/* Kills the descendants that the command has left, unless `spare` is set. */
void run_dismiss(struct run *, bool spare);

/* Runs a line of sh without a lease, and returns its waitpid status.  The caller then checks run_signal. */
int run_shell(const char *line, int in);

/* Exits as the command did: with its status, with 128 + N, or by the same signal if that is TERM, INT or HUP. */
[[noreturn]]
void run_exit_alike(int status);

#endif
