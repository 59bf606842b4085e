/*
 * syscalls: leads each trapped call to its handlers.
 *
 * A handler gets a thread that is stopped before its call.  It can return a result (call_return), run the call or
 * another one (call_execute), or begin a wait.  Each of these skips the later handlers.  If no handler does any of them,
 * the kernel runs the call.  So a handler that finds an invalid argument just returns, and the kernel reports the error.
 */
#ifndef SIMTIME_SYSCALLS_H
#define SIMTIME_SYSCALLS_H

#include "cmd/simtime/tracer/tracer.h"

/* Selects the calls that the seccomp filter traps.  The run's mode must be known. */
void syscalls_open(void);
/* True if the call has run, or will be skipped. */
bool syscall_has_result(const struct thread *);
/* Handles a thread that has stopped before a call. */
void syscall_enter(struct thread *);
void syscall_start(struct thread *);            /* after a stall before the call: runs all handlers */
void syscall_retry(struct thread *);            /* after a wait: runs the handlers from `inet` on */
void syscall_finish_flush(struct thread *);     /* after WAIT_DISK */
/* In real time, this replaces syscall_enter: it runs only the journal's handler. */
void syscall_journal(struct thread *);

#endif
