/* peek: see peek.h. */
#include "lib/base/os/peek.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

static ssize_t peek_pipe(int fd, void *bytes, size_t len)
{
	ssize_t got;
	int copy[2];

	if (pipe2(copy, O_CLOEXEC))
		return -1;
	got = tee(fd, copy[1], len, 0);
	if (got > 0)
		got = read(copy[0], bytes, (size_t)got);
	close(copy[0]);
	close(copy[1]);
	return got;
}

ssize_t peek(int fd, void *bytes, size_t len)
{
	struct stat st;

	if (fstat(fd, &st))
		return -1;
	if (S_ISREG(st.st_mode))
		return pread(fd, bytes, len, lseek(fd, 0, SEEK_CUR));
	return S_ISFIFO(st.st_mode) ? peek_pipe(fd, bytes, len) : recv(fd, bytes, len, MSG_PEEK);
}
