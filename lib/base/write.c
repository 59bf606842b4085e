/* write: see write.h */
#include "lib/base/write.h"

#include <errno.h>
#include <unistd.h>

size_t write_some(int fd, const void *bytes, size_t len)
{
	size_t done = 0;

	while (done < len) {
		ssize_t n = write(fd, (const char *)bytes + done, len - done);

		if (n == 0)
			errno = EIO;
		if (n > 0)
			done += (size_t)n;
		else if (errno != EINTR)
			break;
	}
	return done;
}

bool write_from(int fd, int from)
{
	char bytes[1 << 16];
	ssize_t got;

	while ((got = read(from, bytes, sizeof(bytes))) > 0)
		if (!write_all(fd, bytes, (size_t)got))
			return false;
	return !got;
}
