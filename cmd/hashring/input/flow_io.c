/* flow_io: see flow_io.h */
#include "cmd/hashring/input/flow_io.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "lib/base/err.h"
#include "lib/base/visible.h"
#include "lib/base/write.h"

/* Somebody else may have made the descriptor non-blocking: then we wait as if it were not. */
static bool wait_for(int fd, short events)
{
	struct pollfd p = { .fd = fd, .events = events };

	if (errno == EINTR)
		return true;
	return (errno == EAGAIN || errno == EWOULDBLOCK) && poll(&p, 1, -1) > 0;
}

ssize_t flow_read(int fd, void *p, size_t len)
{
	ssize_t n;

	do {
		n = read(fd, p, len);
	} while (n < 0 && wait_for(fd, POLLIN));
	return n;
}

bool flow_ends_soon(int fd, uint64_t wait_ms)
{
	enum { FEW_BYTES_MAX = 16 << 10 };
	struct pollfd p = { .fd = fd, .events = POLLRDHUP };
	struct stat st;
	int pending = 0;

	if (fstat(fd, &st) || !(S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode)))
		return !isatty(fd);
	for (uint64_t waited_ms = 0; poll(&p, 1, waited_ms < wait_ms) <= 0; waited_ms++)
		if (waited_ms >= wait_ms || ioctl(fd, FIONREAD, &pending) || pending > FEW_BYTES_MAX)
			return false;
	return true;
}

void flow_write(int fd, const char *name, const char *p, size_t len)
{
	for (size_t n; (n = write_some(fd, p, len)) < len; p += n, len -= n)
		if (!wait_for(fd, POLLOUT))
			die(EXIT_SYSTEM, "cannot write '%s': %s", name, strerror(errno));
}

const char *flow_temporary_directory(void)
{
	const char *directory = getenv("TMPDIR");

	return directory && *directory ? directory : "/tmp";
}

int flow_temporary_file(void)
{
	char path[4096];
	int fd;

	snprintf(path, sizeof path, "%s/hashring.XXXXXX", flow_temporary_directory());
	fd = mkostemp(path, O_CLOEXEC);
	if (fd >= 0)
		unlink(path);
	return fd;
}

void flow_print(const char *p, size_t len)
{
	char *shown;

	if (!isatty(STDOUT_FILENO)) {
		flow_write(STDOUT_FILENO, "stdout", p, len);
		return;
	}
	shown = must_malloc(6 * len + 1);
	flow_write(STDOUT_FILENO, "stdout", shown, visible_text(p, len, "\n\t", shown));
	free(shown);
}
