/* pidfd: descriptors that refer to processes.  glibc wraps these system calls only since 2.36. */
#ifndef BASE_PIDFD_H
#define BASE_PIDFD_H

#include <stddef.h>
#include <sys/syscall.h>
#include <sys/types.h>
#include <unistd.h>

/* Returns a close-on-exec descriptor that becomes readable when the process exits; or -1, and sets errno. */
static inline int pidfd_of(pid_t pid)
{
	return (int)syscall(SYS_pidfd_open, pid, 0);
}

/* Sends a signal, as kill does. */
static inline int pidfd_kill(int pidfd, int signal)
{
	return (int)syscall(SYS_pidfd_send_signal, pidfd, signal, nullptr, 0);
}

#endif
