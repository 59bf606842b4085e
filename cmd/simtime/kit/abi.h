/* abi: Linux's system calls, with the same names on x86-64 and arm64.  "Call" means system call throughout simtime. */
#ifndef SIMTIME_ABI_H
#define SIMTIME_ABI_H

#include <fcntl.h>
#include <stdint.h>
#include <sys/syscall.h>

struct call {
	long nr;                        /* -1: none */
	uint64_t args[6];
};

enum { SYSCALLS_MAX = 512 };            /* above the number of any call */

/* arm64 has only the newer forms of these calls, and gives the numbers from 295 to 402 to no call. */
#ifndef SYS_open
enum {
	SYS_open = 300, SYS_creat, SYS_stat, SYS_lstat, SYS_mkdir, SYS_mknod, SYS_symlink, SYS_link, SYS_unlink,
	SYS_rmdir, SYS_rename, SYS_utime, SYS_utimes, SYS_pipe, SYS_getdents, SYS_readlink, SYS_access, SYS_fork,
	SYS_vfork, SYS_getpgrp, SYS_pause, SYS_signalfd, SYS_alarm, SYS_time, SYS_poll, SYS_select, SYS_epoll_wait,
	SYS_dup2, SYS_chmod, SYS_chown, SYS_lchown,
};
#endif

/* Older headers lack these calls. */
#ifndef SYS_futex_waitv
enum { SYS_futex_waitv = 449 };
#endif
#ifndef SYS_fchmodat2
enum { SYS_fchmodat2 = 452 };
#endif
#ifndef SYS_futex_wake
enum { SYS_futex_wake = 454, SYS_futex_wait, SYS_futex_requeue };
#endif

/* Flags of open: the bit that only O_TMPFILE has, and all that can create or truncate a file. */
enum { OPEN_UNNAMED = O_TMPFILE & ~O_DIRECTORY, OPEN_CHANGES = O_CREAT | O_TRUNC | OPEN_UNNAMED };

enum { GO_EVENTS = 128 };               /* the maxevents of epoll_pwait that identifies Go's runtime */

#endif
