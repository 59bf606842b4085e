/* terminal: pseudo-terminals that the run creates, as script and expect do.  Both ends belong to the run. */
#include "lib/simtime/linux.h"
#include "lib/simtime/signals.h"
#include "lib/simtime/copies.h"

#include <errno.h>
#include <pty.h>
#include <unistd.h>

static int master = -1, slave;          /* the tracer's own terminal, once the run has one */

void terminal_created(void)
{
	if (master < 0 && openpty(&master, &slave, NULL, NULL, NULL))
		run_unrepeatable("it uses a pseudo-terminal, and simtime cannot open a second one to wait for it");
	signals_expect();
}

/*
 * A kernel thread moves the bytes between the ends, echoes them, and turns ^C into a signal.  Its work starts in order,
 * so a line and its echo on the tracer's terminal arrive after the bytes that the run has written before.
 */
void terminal_settle(const struct thread *next)
{
	static bool busy;
	const long nr = next ? next->call.nr : -1;
	char text[8];

	if (busy && write(master, "\n", 1) == 1 && TEMP_FAILURE_RETRY(read(slave, text, sizeof(text))) > 0)
		(void)TEMP_FAILURE_RETRY(read(master, text, sizeof(text)));
	busy = master >= 0 && (nr == SYS_read || nr == SYS_readv || nr == SYS_write || nr == SYS_writev) &&
		descriptor_kind(next, (int)next->call.a[0]) == KIND_OTHER;
}

/* Outside canonical mode, VMIN and VTIME give a read a timeout.  The master (TIOCGPTN) ignores them. */
bool terminal_read(struct thread *t)
{
	const uint64_t fd = t->call.a[0];
	struct termios mode = { 0 };
	int number;

	if (master < 0 || descriptor_ask(t, (struct call){ SYS_ioctl, { fd, TCGETS } }, 1U << 2, &mode, sizeof(mode)) ||
	    mode.c_lflag & ICANON || !descriptor_blocks(t, (int)fd) ||
	    !descriptor_ask(t, (struct call){ SYS_ioctl, { fd, TIOCGPTN } }, 1U << 2, &number, sizeof(number)))
		return false;
	if (mode.c_cc[VMIN] > 1 && mode.c_cc[VTIME])
		run_unrepeatable("it reads a terminal with VMIN and VTIME, whose timeout between bytes is real time");
	if (mode.c_cc[VMIN] || descriptor_ready(t, (int)fd, POLLIN))
		return false;
	t->wait.fd = (int)fd;
	t->wait.events = POLLIN;
	wait_begin(t, WAIT_DESCRIPTOR, clock_after(mode.c_cc[VTIME] ? mode.c_cc[VTIME] * SECOND_NS / 10 : sim.look_ns));
	return true;
}
