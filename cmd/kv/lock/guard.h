/*
 * guard: the process between kv and its command.  It enforces the command's deadline even if kv is stopped, killed or
 * blocked on a name server.  It is a child subreaper and starts only the command, so all its descendants are the
 * command's.  Internal to run.c; kv-lock(1) says which processes get which signal, and when.
 */
#ifndef KV_GUARD_H
#define KV_GUARD_H

#include "lib/base/os/spawn.h"
#include "cmd/kv/lock/run.h"

struct guard_setup {
	struct spawn command;           /* with own_group if and only if it runs under a lease */
	struct run_limit limit;
	int socket;                     /* carries orders and reports; when kv closes it, the guard kills everything */
};

struct guard_order {
	int signal;                     /* to forward; 0: the order is a new limit */
	bool job_control;               /* the signal is for the command's process group */
	bool typed;                     /* the terminal has sent the signal to kv's process group */
	bool spare;                     /* after GUARD_ENDED: exit, and leave the remaining descendants running */
	struct run_limit limit;
};

/* The value is the command's pid, the signal that stopped it, a signal that it sent to its parent, or its status. */
struct guard_report {
	enum { GUARD_STARTED, GUARD_STOPPED, GUARD_SIGNALLED, GUARD_ENDED } kind;
	int value;
	bool cut;                       /* the deadline has passed */
	bool killed_leftovers;          /* as in struct run */
};

/* The exit status of a guard that has killed daemons after its last report, because the lock was lost. */
enum { GUARD_KILLED_DAEMONS = 1 };

/* The function of the new process, for struct spawn.  All signals must be blocked. */
void guard_main(void *setup);
/* Kills and reaps all descendants of the caller, a child subreaper.  It waits for those that it may not kill. */
void guard_kill_descendants(void);

#endif
