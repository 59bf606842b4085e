/* descriptor: see descriptor.h. */
#include "lib/base/os/descriptor.h"

#include <stdint.h>
#include <string.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { CLOSED_ONE_BY_ONE_MAX = 1 << 16 };

union control {
	char bytes[CMSG_SPACE(sizeof(int))];
	struct cmsghdr header;
};

ssize_t descriptor_send(int channel, const void *bytes, size_t len, int flags, int fd)
{
	struct iovec data = { (void *)(uintptr_t)bytes, len };
	struct msghdr message = { .msg_iov = &data, .msg_iovlen = 1 };
	union control control = {};

	if (fd >= 0) {
		control.header = (struct cmsghdr){ .cmsg_len = CMSG_LEN(sizeof(fd)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS };
		memcpy(CMSG_DATA(&control.header), &fd, sizeof(fd));
		message.msg_control = &control;
		message.msg_controllen = sizeof(control);
	}
	return sendmsg(channel, &message, flags | MSG_NOSIGNAL);
}

ssize_t descriptor_receive(int channel, void *bytes, size_t len, int flags, int *fd)
{
	struct iovec data = { bytes, len };
	union control control = {};
	/* With the padding, there would be room for a second descriptor, which would leak. */
	struct msghdr message = { .msg_iov = &data, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = CMSG_LEN(sizeof(*fd)) };
	ssize_t received = recvmsg(channel, &message, flags | MSG_CMSG_CLOEXEC);

	*fd = -1;
	if (received >= 0 && message.msg_controllen && control.header.cmsg_type == SCM_RIGHTS)
		memcpy(fd, CMSG_DATA(&control.header), sizeof(*fd));
	return received;
}

void descriptor_close_from(int first)
{
	long limit;

	if (!syscall(SYS_close_range, first, ~0U, 0))
		return;
	/* The call is new in Linux 5.9.  A container can have a limit of a billion descriptors. */
	limit = MIN(sysconf(_SC_OPEN_MAX), CLOSED_ONE_BY_ONE_MAX);
	for (int fd = first; fd < limit; fd++)
		close(fd);
}
