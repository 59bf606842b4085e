/*
 * stack: runs the server on a stack of its own, whatever `ulimit -s` is.
 *
 * Lua recurses in C.  It allows 200 nested calls, and each gsub among them has a buffer of BUFSIZ on the stack, so a script
 * can need about 2 MiB.  A process cannot raise a hard limit, and musl has no makecontext.  A thread could have a large stack,
 * but --isolate would then have to allow the system calls of threads, and confine the first thread too.  So the server runs
 * in the handler of a signal that it raises once, on an alternate signal stack.  POSIX lets such a handler call any function.
 *
 * Invariant: the function finds the signal mask and the dispositions as they were before the call.
 */
#ifndef KV_REDIS_STACK_H
#define KV_REDIS_STACK_H

/* The function must end the process.  Call this before confinement_enter. */
[[noreturn]]
void stack_run(void (*function)(void *), void *argument);

#endif
