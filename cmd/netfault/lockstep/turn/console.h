/*
 * console: the client that sends the lines of stdin, and prints its replies on stdout.  A failed write ends the run.
 *
 * Invariant: after a failed write, nothing more is written.  A quiet run writes nothing.
 */
#ifndef NETFAULT_LOCKSTEP_TURN_CONSOLE_H
#define NETFAULT_LOCKSTEP_TURN_CONSOLE_H

#include "lib/base/buf.h"
#include "cmd/netfault/kit/run.h"
#include "cmd/netfault/router/end.h"

struct console {
	struct router_end end;
	struct run *run;
	struct buf output;
	int broken;                     /* the errno of a failed write, or 0 */
};

void console_open(struct console *, struct run *);
void console_flush(struct console *);
/* Flushes first. */
void console_close(struct console *);

#endif
