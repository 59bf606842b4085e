/*
 * guard: the process between kv and its command.  It enforces the command's deadline even if kv is stopped, killed or
 * blocked on a name server.  Internal to run.c.
 *
 *     kv --- guard --- command --- ...
 *
 * The guard is a child subreaper and starts nothing but the command, so its descendants are exactly the command and the
 * command's descendants.  If the guard is killed, the process above it adopts and kills them.  That process is kv,
 * unless kv has other children, whose orphans it could not tell from the command's.  A keeper then stands in between.
 *
 *     event                                         signalled            SIGKILL follows
 *     term_ns is reached                            all, with SIGTERM    at kill_ns
 *     kv closes its end of the socket               -                    immediately
 *     the command dies of a signal, or exits        all, with SIGTERM    after one second
 *         after kv has sent TERM, INT or QUIT
 *     the command exits otherwise                   -                    after one second, to its own group only
 *     kv sends a signal, and has no lease           all                  after five seconds
 */
#ifndef KV_GUARD_H
#define KV_GUARD_H

#include "lib/base/spawn.h"
#include "lib/kv/run.h"

struct guard_setup {
	struct spawn command;           /* with own_group if and only if it runs under a lease */
	struct run_limit limit;
	int socket;                     /* SOCK_SEQPACKET: carries orders from kv, and reports to kv */
	bool keeper;
};

struct guard_order {
	int signal;                     /* to forward; 0: the order is a new limit */
	bool job_control;               /* the signal is for the command's process group */
	bool delivered;                 /* the terminal has sent the signal to kv's whole process group */
	struct run_limit limit;
};

struct guard_report {
	enum {
		GUARD_STARTED,          /* value: the command's pid */
		GUARD_STOPPED,          /* value: the signal that stopped the command */
		GUARD_SIGNALLED,        /* value: a signal to the guard, which the command may have meant for its parent, kv */
		GUARD_CUT,              /* the deadline has passed */
		GUARD_ENDED,            /* value: the command's waitpid status.  The guard exits when kv closes the socket. */
	} kind;
	int value;
};

/* The function of the new process, for struct spawn.  All signals must be blocked. */
void guard_main(void *setup);

#endif
