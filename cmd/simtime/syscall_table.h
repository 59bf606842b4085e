/* syscall_table: every call that simtime traps, with its handlers. */
#ifndef SIMTIME_SYSCALL_TABLE_H
#define SIMTIME_SYSCALL_TABLE_H

#include "cmd/simtime/tracer/tracer.h"

/* The handlers run in this order, and each may be nullptr.  syscalls.h explains what a handler can do. */
struct syscall {
	const char *name;
	syscall_handler *point;         /* on a host: reports the call, so that a fault can start at it */
	syscall_handler *host;          /* on a host: its name, files and limits */
	syscall_handler *disk;          /* on a host: the duration of flushes, and O_DIRECT */
	syscall_handler *journal;       /* with --lose-unsynced; the only one that runs in real time */
	syscall_handler *inet;          /* the emulated sockets */
	syscall_handler *handle;        /* everything else */
	bool is_lookup;                 /* it is trapped only after seccomp_trap_lookups */
	bool enables_lookups;           /* after it, lookups can give results that differ from run to run */
};

/* By the call's number.  A call without a name is not trapped. */
extern const struct syscall syscall_table[SYSCALLS_MAX];

#endif
