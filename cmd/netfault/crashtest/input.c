/* input: see input.h. */
#include "cmd/netfault/crashtest/input.h"
#include "lib/base/err.h"
#include "lib/base/os/peek.h"
#include "lib/base/write.h"
#include "cmd/netfault/crashtest/children.h"
#include "cmd/netfault/crashtest/workspace.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <unistd.h>

/* A pipe of this size is writable only while it is empty. */
enum { CHUNK_BYTES = 4096 };

/* Returns false if the program has closed its end first. */
static bool await_input(void)
{
	struct pollfd ends[] = { { STDIN_FILENO, POLLIN, 0 }, { STDOUT_FILENO, 0, 0 } };

	return children_poll(ends, 2, UINT64_MAX) > 0 && !ends[1].revents;
}

/* Returns the number of bytes that the program has read, which is less than `len` only if it has closed its end. */
static size_t offer(const char *chunk, size_t len)
{
	int unread = 0;

	if (!write_all(STDOUT_FILENO, chunk, len))
		return 0;
	children_poll(&(struct pollfd){ STDOUT_FILENO, POLLOUT, 0 }, 1, UINT64_MAX);
	ioctl(STDOUT_FILENO, FIONREAD, &unread);
	return len - (size_t)unread;
}

/* A device has no way to leave its bytes unread. */
static void relay(int saved)
{
	char chunk[CHUNK_BYTES];

	signal(SIGPIPE, SIG_IGN);
	fcntl(STDOUT_FILENO, F_SETPIPE_SZ, CHUNK_BYTES);
	while (!isatty(STDIN_FILENO) && await_input()) {
		const ssize_t peeked = peek(STDIN_FILENO, chunk, sizeof(chunk));
		const ssize_t got = peeked < 0 ? read(STDIN_FILENO, chunk, sizeof(chunk)) : peeked;
		const size_t used = got > 0 ? offer(chunk, (size_t)got) : 0;

		if (!used || !write_all(saved, chunk, used) || (peeked > 0 && read(STDIN_FILENO, chunk, used) <= 0))
			return;
	}
}

static void supply(void *is_first)
{
	const int saved = workspace_open(scratch_path(PROGRAM_INPUT), O_RDWR);

	if (*(const bool *)is_first)
		relay(saved);
	else
		(void)write_from(STDOUT_FILENO, saved);
}

struct spawned input_start(void)
{
	bool is_first = access(scratch_path(PROGRAM_INPUT), F_OK) != 0;

	close(workspace_open(scratch_path(PROGRAM_INPUT), O_WRONLY));
	return children_start(&(struct spawn){ .function = supply, .with = &is_first, .out = SPAWN_PIPE, .death_signal = SIGKILL });
}
