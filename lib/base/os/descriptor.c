/* descriptor: see descriptor.h. */
#include "lib/base/os/descriptor.h"

#include <stdint.h>
#include <string.h>
#include <sys/socket.h>

union control {
	char bytes[CMSG_SPACE(sizeof(int))];
	struct cmsghdr header;
};

ssize_t descriptor_send(int channel, const void *bytes, size_t len, int flags, int fd)
{
	struct iovec data = { (void *)(uintptr_t)bytes, len };
	struct msghdr message = { .msg_iov = &data, .msg_iovlen = 1 };
	union control control = { 0 };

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
	union control control = { 0 };
	/* With the padding, there would be room for a second descriptor, which would leak. */
	struct msghdr message = { .msg_iov = &data, .msg_iovlen = 1, .msg_control = &control, .msg_controllen = CMSG_LEN(sizeof(*fd)) };
	ssize_t received = recvmsg(channel, &message, flags | MSG_CMSG_CLOEXEC);

	*fd = -1;
	if (received >= 0 && message.msg_controllen && control.header.cmsg_type == SCM_RIGHTS)
		memcpy(fd, CMSG_DATA(&control.header), sizeof(*fd));
	return received;
}
