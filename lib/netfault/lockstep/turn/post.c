/*
 * post: lines to and from parties: what one prints goes to the router, and what the router has for one waits in l->ready
 * until it is its turn, in the order of sending.
 */
#include "lib/netfault/lockstep/inside.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

enum {
	PRINT_BYTES = 1 << 16,          /* written to stdout at once */
	KEEP_BYTES = 1 << 20,           /* of memory, after many lines */
};

/* In l->ready, before the line; len: with its newline. */
struct ready { struct party *to; uint64_t starts; size_t len; };

/* On stdout. */
static void print(struct lockstep *l, const char *line, size_t len)
{
	if (l->run.quiet)
		return;
	buf_add(&l->print, line, len);
	if (l->print.len >= PRINT_BYTES)
		post_flush(l);
}

void post_flush(struct lockstep *l)
{
	bool was_broken = l->broken;

	while (l->print.len && !l->broken) {
		ssize_t put = write(STDOUT_FILENO, l->print.at, l->print.len);
		struct pollfd room = { .fd = STDOUT_FILENO, .events = POLLOUT };

		if (put < 0 && errno == EAGAIN)
			poll(&room, 1, LOCKSTEP_TICK_MS);
		else if (put < 0 && errno != EINTR)
			l->broken = errno;
		if (put < 0 && signals_came())
			break;
		buf_drop(&l->print, put > 0 ? (size_t)put : 0);
	}
	buf_clear(&l->print, KEEP_BYTES);
	if (was_broken || !l->broken)
		return;
	if (l->broken == EPIPE)
		signals_take(SIGPIPE);
	else
		run_warn(&l->run, "cannot write 'stdout': %s", strerror(l->broken));
	run_stop(&l->run, EXIT_SYSTEM);
}

enum router_loss post_put(struct router_end *e, struct router_end *from, const char *line, size_t len)
{
	struct party *to = (struct party *)e;
	struct lockstep *l = to->l;
	const struct ready r = { .to = to, .starts = to->starts, .len = len };

	if (to == &l->own) {
		print(l, line, len);
		return ROUTER_DELIVERED;
	}
	if (to->held.len + to->input.len > l->options->queue_bytes_max || l->ready.len > 2 * l->options->queue_bytes_max)
		return LOSS_QUEUE;
	if (l->options->virtual_time.hosts)
		census_packet((struct party *)from, to, line, len);
	buf_add(&l->ready, &r, sizeof(r));
	buf_add(&l->ready, line, len);
	return ROUTER_DELIVERED;
}

void post_ready(struct lockstep *l)
{
	struct ready r;

	memcpy(&r, l->ready.at, sizeof(r));
	buf_clear(&l->taken, KEEP_BYTES);
	buf_add(&l->taken, l->ready.at + sizeof(r), r.len);
	buf_drop(&l->ready, sizeof(r) + r.len);
	if (!l->ready.len)
		buf_clear(&l->ready, KEEP_BYTES);
	if (r.to->starts == r.starts)
		party_take(r.to, l->taken.at, r.len - 1);
}

/* False: it has asked as often as it may.  It is woken, to see that nothing more comes. */
static bool may_send(struct party *from, const char *line, size_t len)
{
	uint64_t most = from->l->options->virtual_time.requests;

	if (!most || from->end.role != ROUTER_CLIENT || from == &from->l->own || !memmem(line, len, "\"msg_id\"", 8))
		return true;
	if (from->requests < most) {
		from->requests++;
		return true;
	}
	if (!from->cut_short)
		close(from->in);
	from->cut_short = true;
	from->in = -1;
	from->wake_shown_ns = 0;
	return false;
}

void post_lines(struct party *from, const char *lines, size_t len)
{
	const char *end = lines + len;

	while (lines < end) {
		const char *newline = memchr(lines, '\n', (size_t)(end - lines));

		if (!newline) {
			losses_incomplete(&from->l->cluster.router.losses, &from->end);
			return;
		}
		if (may_send(from, lines, (size_t)(newline - lines)))
			router_line(&from->l->cluster.router, &from->end, lines, (size_t)(newline - lines));
		lines = newline + 1;
	}
}
