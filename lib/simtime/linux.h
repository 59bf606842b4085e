/*
 * linux: what the handlers share to match Linux in its rarer cases.  tests/linux compares them with the kernel.
 *
 * A handler that finds an invalid argument usually just returns.  The kernel then fails the call with the right error.
 */
#ifndef SIMTIME_LINUX_H
#define SIMTIME_LINUX_H

#include "lib/simtime/inside.h"

/* arm64 has only the newer forms of these calls, and gives the numbers from 295 to 402 to no call. */
#ifndef SYS_open
enum {
	SYS_open = 300, SYS_creat, SYS_stat, SYS_lstat, SYS_mkdir, SYS_mknod, SYS_symlink, SYS_link, SYS_unlink,
	SYS_rmdir, SYS_rename, SYS_utime, SYS_utimes, SYS_pipe, SYS_getdents, SYS_readlink, SYS_access, SYS_fork,
	SYS_vfork, SYS_getpgrp, SYS_pause, SYS_signalfd, SYS_alarm, SYS_time, SYS_poll, SYS_select, SYS_epoll_wait,
};
#endif

/* Copies a call's output to the thread's memory, and sets the result to `result` or to EFAULT. */
void call_reply(struct thread *, uint64_t at, const void *from, size_t n, long result);

/* Checks the timespec (unit_ns 1) or timeval (unit_ns 1000) at `at`, which may be 0.  Returns 0, -EFAULT or -EINVAL. */
long clock_check(const struct thread *, uint64_t at, uint64_t unit_ns);
uint64_t clock_get_timeout(const struct thread *, uint64_t at);         /* a timespec; NEVER if `at` is 0 */
bool clock_counts_cpu(int clock);
bool clock_has_timers(int clock);       /* the raw and coarse clocks have none */

/* A line of /proc/PID/maps. */
struct mapping { unsigned long from, to, offset, inode; unsigned major, minor; char may[5], name[4096]; };
/* Finds the first mapping that ends after `at`.  Returns false if there is none. */
bool mapping_after(const struct thread *, uint64_t at, struct mapping *);

/* Records the delivery of a timer's signal, and completes its siginfo. */
void timers_delivered(const struct process *, siginfo_t *);
/* Sets the signal mask for the thread's next wait, unless `at` is 0.  False: the mask is invalid. */
bool wait_take_mask(struct thread *, uint64_t at, uint64_t bytes);
/* Writes the remaining time into the timeout of a sleep, select or ppoll. */
void wait_show_rest(const struct thread *, uint64_t deadline_ns);
/* Handles the commands of fcntl that involve ids. */
void ids_fcntl(struct thread *);

/* These handle a read, and return false if the descriptor needs no special handling. */
bool signalfd_read(struct thread *);
bool terminal_read(struct thread *);
bool timerfd_read(struct thread *);

void terminal_created(void);
/* Waits until the kernel has processed the last transfer on a terminal.  `next`: whose call runs next, or NULL. */
void terminal_settle(const struct thread *next);

#endif
