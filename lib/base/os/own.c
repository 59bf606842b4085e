/* own: see own.h */
#include "lib/base/os/own.h"
#include "lib/base/err.h"
#include "lib/base/sharing.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

/* Opening /dev/ptmx again would create another terminal. */
static bool is_terminal_master(int fd)
{
	unsigned number;

	return !ioctl(fd, TIOCGPTN, &number);
}

int own_reopen(int fd, int access)
{
	const int allowed = fcntl(fd, F_GETFL) & O_ACCMODE;
	struct pollfd original = { .fd = fd };
	struct stat st;
	char path[32];
	int own;

	if (fstat(fd, &st) || !(S_ISFIFO(st.st_mode) || (isatty(fd) && !is_terminal_master(fd))) ||
	    (allowed != access && allowed != O_RDWR))
		return -1;
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	own = open(path, access | O_NONBLOCK | O_CLOEXEC | O_NOCTTY);
	/* A FIFO that is opened after its last writer has closed it never polls as ended. */
	if (own >= 0 && poll(&original, 1, 0) > 0) {
		close(own);
		return -1;
	}
	return own;
}

int own_descriptor(int fd)
{
	const int own = own_reopen(fd, fcntl(fd, F_GETFL) & O_ACCMODE);

	return own >= 0 ? own : fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
}

void must_own_stdio(int *in, int *out)
{
	*in = own_descriptor(STDIN_FILENO);
	*out = own_descriptor(STDOUT_FILENO);
	if (*in < 0 || *out < 0)
		die(EXIT_SYSTEM, "cannot use '%s': %s", *in < 0 ? "stdin" : "stdout", strerror(errno));
}

/* As dup2, but `fd` keeps its close-on-exec flag, and `from` is closed. */
static void replace(int fd, int from)
{
	dup3(from, fd, fcntl(fd, F_GETFD) & FD_CLOEXEC ? O_CLOEXEC : 0);
	close(from);
}

int own_mask(int fd)
{
	int original, placeholder;

	if (sharing_of(fd) == SHARING_NONE)
		return -1;
	original = fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
	placeholder = eventfd(0, EFD_CLOEXEC);
	if (original < 0 || placeholder < 0)
		die(EXIT_SYSTEM, "cannot open a descriptor: %s", strerror(errno));
	replace(fd, placeholder);
	return original;
}

void own_unmask(int fd, int original)
{
	if (original >= 0)
		replace(fd, original);
}
