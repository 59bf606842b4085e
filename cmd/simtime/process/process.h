/*
 * process: processes, threads and signals, as the program sees them.
 *
 * The kernel still creates and ends them, and delivers signals.  This module translates their ids, and emulates all that
 * would wait for a thread that is stopped: futexes, wait4, and job control.  It also hides the real machine.
 *
 * Invariant: a process that a call or a signal has killed is dead before any other thread runs.
 */
#ifndef SIMTIME_PROCESS_H
#define SIMTIME_PROCESS_H

#include "cmd/simtime/scheduler/scheduler.h"

/* --- lifecycle.c --- */

/* Registers the program's first process, and returns its thread. */
struct thread *process_add_root(int pid);
void process_cloned(struct thread *, int event);        /* PTRACE_EVENT_CLONE, FORK or VFORK */
void process_exec(struct thread *);
/* Returns the flags of the thread's clone, fork or vfork call. */
uint64_t process_clone_flags(const struct thread *);
/* These emulate job control.  The kernel never sees the process as stopped. */
void process_stop(struct process *, int signal);
void process_continue(struct process *);
void thread_exited(int tid, int status);

/* --- children.c --- */

bool child_ready(const struct thread *);                /* is its wait4 or waitid over? */

/* --- ids.c --- */

/* Runs a call whose argument names a thread or a group, with the kernel's id in its place.  Returns the result. */
long ids_execute(struct thread *);
/* These handle the commands of fcntl and ioctl that involve ids. */
void ids_fcntl(struct thread *);
void ids_ioctl(struct thread *);

/* --- signals.c --- */

/* Handles the stop before a signal's delivery. */
void signal_deliver(struct thread *, int signal);
/* Handles a read of a signalfd.  Returns false for any other read. */
bool signalfd_read(struct thread *);

/* --- forward.c: signals from outside the run --- */

/* From now on, the signals that the tracer receives are forwarded to the program. */
void signals_forward(void);
/* Scans for signals that no trapped call has sent.  True if one was forwarded. */
bool signals_poll_outside(void);
bool signals_were_forwarded(void);

/* --- futex.c: both are for a thread that exits --- */

void futex_clear_child_tid(const struct thread *);
/* Passes the thread's robust locks to their waiters.  Call it before the thread exits. */
void futex_exit_robust_list(const struct thread *);

/* --- priority.c --- */

void priority_open(void);               /* lowers this process's priority to the default, if it is higher */
struct priority priority_of(int tid);   /* the default for a thread outside the run */
struct priority priority_inherit(struct priority parent);
int priority_rank(struct priority);     /* the `priority` field of /proc/PID/stat */

/* --- machine.c --- */

#define MEMORY_BYTES (UINT64_C(16) << 30)       /* of the simulated machine; half of them are free */

/* Writes n random bytes to the thread's memory, and returns what read would. */
long random_fill(struct thread *, uint64_t at, size_t n);

#endif
