/* console: see console.h */
#include "cmd/netfault/lockstep/turn/console.h"
#include "cmd/netfault/sandbox/scratch.h"
#include "cmd/netfault/sandbox/signals.h"

#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

enum { FLUSH_BYTES = 1 << 16, KEEP_BYTES = 1 << 20 };

void console_flush(struct console *c)
{
	bool was_broken = c->broken;

	while (c->output.len && !c->broken) {
		ssize_t written = write(STDOUT_FILENO, c->output.at, c->output.len);
		struct pollfd room = { .fd = STDOUT_FILENO, .events = POLLOUT };

		if (written < 0 && errno == EAGAIN)
			poll(&room, 1, SIGNALS_TICK_MS);
		else if (written < 0 && errno != EINTR)
			c->broken = errno;
		if (written < 0 && signals_came())
			break;
		buf_drop(&c->output, written > 0 ? (size_t)written : 0);
	}
	buf_clear(&c->output, KEEP_BYTES);
	if (was_broken || !c->broken)
		return;
	if (c->broken == EPIPE)
		signals_take(SIGPIPE);
	else
		run_warn(c->run, "cannot write 'stdout': %s", strerror(c->broken));
	run_stop(c->run, EXIT_SYSTEM);
}

static enum router_loss print(struct router_end *to, struct router_end *from, const char *lines, size_t len)
{
	struct console *c = (struct console *)to;

	(void)from;
	assert(to->ops->put == print);
	if (!c->run->quiet)
		buf_add(&c->output, lines, len);
	if (c->output.len >= FLUSH_BYTES)
		console_flush(c);
	return ROUTER_DELIVERED;
}

void console_open(struct console *c, struct run *run)
{
	static const struct end_ops ops = { .put = print };

	*c = (struct console){ .end = { .ops = &ops, .role = ROUTER_CLIENT, .label = scratch_text("stdin"), .up = true }, .run = run };
}

void console_close(struct console *c)
{
	console_flush(c);
	buf_release(&c->output);
}
