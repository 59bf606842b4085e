/* logger: see logger.h */
#include "cmd/netfault/realtime/port/logger.h"
#include "lib/base/err.h"
#include "lib/base/os/log_queue.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* One read empties a pipe of the default size.  A longer line is passed on in pieces. */
enum { READ_BYTES = 64 << 10 };

static void pass_on(struct logger *l, size_t len)
{
	err_write(l->partial.at, len);
	buf_drop(&l->partial, len);
}

static void read_commands(void *logger)
{
	struct logger *l = logger;
	const ssize_t got = read(l->commands->fd, buf_room(&l->partial, READ_BYTES), READ_BYTES);
	const char *newline;

	if (got <= 0)
		return;
	l->partial.len += (size_t)got;
	newline = memrchr(l->partial.at, '\n', l->partial.len);
	if (newline)
		pass_on(l, (size_t)(newline + 1 - l->partial.at));
	else if (l->partial.len >= READ_BYTES)
		pass_on(l, l->partial.len);
}

void logger_open(struct logger *l, uv_loop_t *loop, bool has_commands)
{
	int ends[2];

	*l = (struct logger){ .loop = loop, .command_output = STDERR_FILENO };
	if (!log_queue_open() || !has_commands)
		return;
	if (pipe2(ends, O_CLOEXEC))
		die(EXIT_SYSTEM, "cannot create a pipe: %s", strerror(errno));
	l->command_output = ends[1];
	l->commands = watch_new(loop, ends[0], read_commands, l);
	watch_for(l->commands, UV_READABLE);
}

void logger_end_turn(struct logger *l)
{
	const int ms = log_queue_flush();

	if (ms >= 0 && !l->retry)
		timer_set(&l->retry, l->loop, (uint64_t)ms, false, nullptr, nullptr);
}

void logger_close(struct logger *l)
{
	timer_free(&l->retry);
	if (!l->commands)
		return;
	read_commands(l);
	pass_on(l, l->partial.len);
	close(l->command_output);
	watch_free(&l->commands);
	buf_release(&l->partial);
}
