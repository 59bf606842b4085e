/* write: see write.h */
#include "lib/base/write.h"

#include <errno.h>
#include <poll.h>
#include <unistd.h>

size_t write_shared(int fd, enum sharing sharing, const void *bytes, size_t len)
{
	size_t done = 0;

	while (done < len) {
		ssize_t n = sharing_write(fd, sharing, (const char *)bytes + done, len - done);

		if (n == 0)
			errno = EIO;
		if (n > 0)
			done += (size_t)n;
		else if (errno != EINTR)
			break;
	}
	return done;
}

bool write_all(int fd, const void *bytes, size_t len)
{
	size_t done = 0;

	while (done < len) {
		done += write_some(fd, (const char *)bytes + done, len - done);
		if (done < len && !sharing_await(fd, POLLOUT))
			return false;
	}
	return true;
}

bool write_from(int fd, int from)
{
	char bytes[1 << 16];
	ssize_t got;

	while ((got = read_blocking(from, bytes, sizeof(bytes))) > 0)
		if (!write_all(fd, bytes, (size_t)got))
			return false;
	return !got;
}
