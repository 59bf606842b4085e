/*
 * pty_sync: waits for the kernel after each transfer on a pseudo-terminal that the run has created.
 *
 * A kernel thread moves the bytes between the ends, echoes them, and turns ^C into a signal.  Its work starts in order,
 * so a line and its echo on the tracer's own terminal arrive after the bytes that the run has written before.
 */
#include "cmd/simtime/kit/unrepeatable.h"
#include "cmd/simtime/scheduler/scheduler.h"

#include <errno.h>
#include <pty.h>
#include <unistd.h>

static int master = -1, slave;          /* the tracer's own terminal, once the run has one */

void pty_created(void)
{
	if (master < 0 && openpty(&master, &slave, nullptr, nullptr, nullptr))
		mark_unrepeatable("it uses a pseudo-terminal, and simtime cannot open a second one to wait for it");
	signals_expect();
}

bool pty_exists(void)
{
	return master >= 0;
}

static bool may_transfer_on_terminal(const struct thread *t)
{
	const long nr = t->call.nr;

	if (nr != SYS_read && nr != SYS_readv && nr != SYS_write && nr != SYS_writev)
		return false;
	return descriptor_kind(t, (int)t->call.args[0]) == KIND_OTHER;
}

void pty_sync(const struct thread *next)
{
	static bool busy;
	char text[8];

	if (busy && write(master, "\n", 1) == 1 && TEMP_FAILURE_RETRY(read(slave, text, sizeof(text))) > 0)
		(void)TEMP_FAILURE_RETRY(read(master, text, sizeof(text)));
	busy = pty_exists() && next && may_transfer_on_terminal(next);
}
