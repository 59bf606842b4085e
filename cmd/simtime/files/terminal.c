/* terminal: reads from pseudo-terminals that the run creates, as script and expect do.  Both ends belong to the run. */
#include "cmd/simtime/files/special.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/unrepeatable.h"

#include <sys/ioctl.h>
#include <termios.h>

static bool ioctl_succeeds(struct thread *t, int fd, uint64_t request, void *to, size_t bytes)
{
	return !remote_fd_call(t, (struct call){ SYS_ioctl, { (uint64_t)fd, request } }, POINTER_ARG(2), to, bytes);
}

/* Outside canonical mode, VMIN and VTIME give a read a timeout.  The master ignores them. */
bool terminal_read(struct thread *t)
{
	const int fd = (int)t->call.args[0];
	struct termios mode = {};
	uint64_t timeout_ns = sim.poll_ns;
	int number;

	if (!pty_exists() || !ioctl_succeeds(t, fd, TCGETS, &mode, sizeof(mode)))
		return false;
	if (mode.c_lflag & ICANON || !descriptor_blocks(t, fd))
		return false;
	if (ioctl_succeeds(t, fd, TIOCGPTN, &number, sizeof(number)))
		return false;                   /* the master */
	if (mode.c_cc[VMIN] > 1 && mode.c_cc[VTIME])
		mark_unrepeatable("it reads a terminal with VMIN and VTIME, whose timeout between bytes is real time");
	if (mode.c_cc[VMIN] || descriptor_ready(t, fd, POLLIN))
		return false;
	if (mode.c_cc[VTIME])
		timeout_ns = mode.c_cc[VTIME] * SECOND_NS / 10;
	t->wait.fd = fd;
	t->wait.events = POLLIN;
	wait_begin(t, WAIT_DESCRIPTOR, deadline_after(timeout_ns));
	return true;
}
