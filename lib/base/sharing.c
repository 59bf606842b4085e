/* sharing: see sharing.h */
#include "lib/base/sharing.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

/* epoll refuses a device that is always ready, such as /dev/null. */
static bool is_pollable(int fd)
{
	const int epoll = epoll_create1(EPOLL_CLOEXEC);
	bool is_accepted;

	if (epoll < 0)
		return isatty(fd);
	is_accepted = !epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &(struct epoll_event){});
	close(epoll);
	return is_accepted;
}

enum sharing sharing_of(int fd)
{
	struct stat st;

	if (fstat(fd, &st))
		return SHARING_NONE;
	if (S_ISSOCK(st.st_mode))
		return SHARING_SOCKET;
	if (fcntl(fd, F_GETFL) & O_NONBLOCK)
		return SHARING_NONE;
	return S_ISFIFO(st.st_mode) || (S_ISCHR(st.st_mode) && is_pollable(fd)) ? SHARING_POLLED : SHARING_NONE;
}

/* Sets errno if it returns false. */
static bool is_ready(int fd, short event)
{
	const int ready = poll(&(struct pollfd){ .fd = fd, .events = event }, 1, 0);

	if (!ready)
		errno = EAGAIN;
	return ready > 0;
}

ssize_t sharing_read(int fd, enum sharing sharing, void *bytes, size_t len)
{
	if (sharing == SHARING_SOCKET)
		return recv(fd, bytes, len, MSG_DONTWAIT);
	return sharing == SHARING_NONE || is_ready(fd, POLLIN) ? read(fd, bytes, len) : -1;
}

/* Recent kernels support RWF_NOWAIT on pipes.  Otherwise, a pipe that polls as writable has room for PIPE_BUF bytes. */
static ssize_t write_polled(int fd, const void *bytes, size_t len)
{
	if (!is_ready(fd, POLLOUT))
		return -1;
#ifdef RWF_NOWAIT
	const ssize_t written = pwritev2(fd, &(struct iovec){ (void *)(uintptr_t)bytes, len }, 1, -1, RWF_NOWAIT);

	if (written >= 0 || errno == EAGAIN)
		return written;
#endif
	return write(fd, bytes, MIN(len, PIPE_BUF));
}

ssize_t sharing_write(int fd, enum sharing sharing, const void *bytes, size_t len)
{
	if (sharing == SHARING_SOCKET)
		return send(fd, bytes, len, MSG_DONTWAIT);
	return sharing == SHARING_NONE ? write(fd, bytes, len) : write_polled(fd, bytes, len);
}

bool sharing_await(int fd, short event)
{
	if (errno != EAGAIN)
		return false;
	/* On a blocking socket, EAGAIN reports the timeout that the caller has set with SO_SNDTIMEO or SO_RCVTIMEO. */
	if (!(fcntl(fd, F_GETFL) & O_NONBLOCK))
		return false;
	return poll(&(struct pollfd){ .fd = fd, .events = event }, 1, -1) > 0 || errno == EINTR;
}

ssize_t read_blocking(int fd, void *bytes, size_t len)
{
	ssize_t got;

	do
		got = read(fd, bytes, len);
	while (got < 0 && sharing_await(fd, POLLIN));
	return got;
}
