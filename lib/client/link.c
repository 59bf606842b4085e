/* link: see link.h */
#include "lib/client/link.h"
#include "lib/client/race.h"
#include "lib/base/json/wire.h"

#include <errno.h>
#include <linux/sockios.h>
#include <poll.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

/* An answer may be longer than any request: a list of what many wrote. */
enum { LINE_MAX_BYTES = 2 * WIRE_LINE_BYTES_MAX };
/* Fewer bytes than this are not a transfer whose progress counts. */
enum { LONG_BYTES = 8192 };

static const uint64_t HOOK_INTERVAL_NS = 5 * MS_NS;

static const char too_late[] = "Connection timed out", closed[] = "the connection was closed";

/* --- Time --- */

struct timespec link_timespec(uint64_t ns)
{
	return (struct timespec){ .tv_sec = (time_t)(ns / SECOND_NS), .tv_nsec = (long)(ns % SECOND_NS) };
}

void link_sleep_until(uint64_t ns)
{
	struct timespec t = link_timespec(ns);

	while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &t, NULL) == EINTR)
		;
}

uint64_t link_yield(struct link *l, uint64_t until_ns)
{
	uint64_t now = monotonic_ns();

	if (l->while_waiting && now >= l->hook_due_ns) {
		l->while_waiting(l->owner);
		now = monotonic_ns();
		l->hook_due_ns = now + HOOK_INTERVAL_NS;
	}
	if (l->while_waiting)
		until_ns = earlier(until_ns, l->hook_due_ns);
	return until_ns > now ? until_ns - now : 0;
}

void link_pause_until(struct link *l, uint64_t ns)
{
	for (uint64_t left_ns; (left_ns = link_yield(l, ns)); )
		link_sleep_until(earlier(ns, monotonic_ns() + left_ns));
}

/* 1: ready, or broken, which the next call on it says; 0: too late. */
static int await(struct link *l, struct pollfd *fds, nfds_t count, uint64_t deadline_ns)
{
	for (;;) {
		struct timespec left = link_timespec(link_yield(l, deadline_ns));
		int n = ppoll(fds, count, &left, NULL);

		if (n > 0 || (n == 0 && monotonic_ns() >= deadline_ns))
			return n;
		if (n < 0 && errno != EINTR)
			return 1;
	}
}

/* --- Connecting --- */

static void open_by_owner(struct link *l)
{
	l->in = l->out = l->connect();
	if (l->in < 0)
		l->why = strerror(errno);
}

int link_open(struct link *l, const char *greeting, size_t len, uint64_t deadline_ns)
{
	if (link_is_gone(l))
		l->why = closed;
	else if (l->in < 0 && l->connect)
		open_by_owner(l);
	else if (l->in < 0)
		l->in = l->out = race_run(l, l->addresses > 1 ? greeting : NULL, len, deadline_ns);
	return l->in < 0 ? -1 : 0;
}

/* --- The link --- */

void link_init(struct link *l, const struct address *address, size_t addresses)
{
	*l = (struct link){ .address = address, .addresses = addresses, .in = -1, .out = -1 };
	line_init(&l->lines, LINE_MAX_BYTES);
}

void link_init_given(struct link *l, int in, int out)
{
	link_init(l, NULL, 0);
	l->in = in;
	l->out = out;
	l->lines.sharing = sharing_of(in);
	l->out_sharing = sharing_of(out);
}

void link_release(struct link *l)
{
	if (l->in >= 0)
		close(l->in);
	if (l->out >= 0 && l->out != l->in)
		close(l->out);
	l->in = l->out = -1;
	l->unsent = 0;
	line_release(&l->lines);
	buf_release(&l->early);
}

void link_close(struct link *l)
{
	if (!l->addresses || l->in < 0)
		return;
	link_release(l);
	l->at = (l->at + 1) % l->addresses;
}

static int lost(struct link *l, const char *why)
{
	l->why = why;
	if (l->addresses)
		link_close(l);
	else
		link_release(l);
	return -1;
}

int link_abandon(struct link *l)
{
	return lost(l, too_late);
}

bool link_is_sending(struct link *l)
{
	int unsent;

	if (ioctl(l->out, SIOCOUTQ, &unsent))
		unsent = 0;
	if (l->unsent > LONG_BYTES && (size_t)unsent < l->unsent)
		l->sent_ns = monotonic_ns();
	l->unsent = (size_t)unsent;
	return l->unsent > LONG_BYTES;
}

/*
 * netfault stops reading a client whose output is unread, so a sender has to receive too.  The bytes do not go to `lines`,
 * because the caller may still use the last line.  Returns false at the deadline.
 */
static bool await_room(struct link *l, uint64_t deadline_ns)
{
	struct pollfd fds[] = { { .fd = l->out, .events = POLLOUT }, { .fd = l->in, .events = POLLIN } };

	while (await(l, fds, l->early.len < LINE_MAX_BYTES ? 2 : 1, deadline_ns)) {
		ssize_t n;

		if (fds[0].revents || !fds[1].revents)
			return true;
		n = sharing_read(l->in, l->lines.sharing, buf_room(&l->early, LINE_READ_BYTES), LINE_READ_BYTES);
		if (n > 0)
			l->early.len += (size_t)n;
		else if (n == 0 || (errno != EAGAIN && errno != EINTR))
			fds[1].fd = -1;
		fds[1].revents = 0;
		if (monotonic_ns() >= deadline_ns)
			break;
	}
	return false;
}

/* As line_read, but starts with the bytes that arrived during a send. */
static ssize_t receive(struct link *l)
{
	size_t n = earlier(l->early.len, LINE_READ_BYTES);

	if (!n)
		return line_read(&l->lines, l->in);
	line_feed(&l->lines, l->early.at, n);
	buf_drop(&l->early, n);
	if (!l->early.len)
		buf_release(&l->early);
	return (ssize_t)n;
}

int link_send_some(struct link *l, const char **text, size_t *len, uint64_t until_ns)
{
	for (bool waited = false; *len;) {
		ssize_t n = l->out == l->in ? send(l->out, *text, *len, MSG_NOSIGNAL) : sharing_write(l->out, l->out_sharing, *text, *len);

		if (n >= 0) {
			*text += n;
			*len -= (size_t)n;
			/* Only room that has become free shows that the receiver reads. */
			if (waited)
				l->sent_ns = monotonic_ns();
		} else if (errno != EAGAIN && errno != EINTR) {
			return lost(l, strerror(errno));
		} else if (monotonic_ns() >= until_ns || !await_room(l, until_ns)) {
			return 0;
		} else {
			waited = true;
		}
	}
	return 0;
}

int link_send(struct link *l, const char *text, size_t len, uint64_t deadline_ns)
{
	if (link_send_some(l, &text, &len, deadline_ns))
		return -1;
	return len ? link_abandon(l) : 0;
}

int link_line(struct link *l, char **line, size_t *len, uint64_t deadline_ns)
{
	for (;;) {
		enum line_status status;
		ssize_t n;

		do
			status = line_next(&l->lines, line, len);
		while (status == LINE_TOO_LONG);
		if (status == LINE_WHOLE)
			return 1;
		if (l->lines.ended)
			return lost(l, closed);
		/* Before poll: that does not tell the end of a pipe whose writer was gone when it was opened. */
		n = receive(l);
		if (n > 0 && l->lines.end - l->lines.start > LONG_BYTES)
			l->received_ns = monotonic_ns();
		if (n >= 0 || errno == EINTR)
			continue;
		if (errno != EAGAIN)
			return lost(l, strerror(errno));
		if (!await(l, &(struct pollfd){ .fd = l->in, .events = POLLIN }, 1, deadline_ns))
			return 0;
	}
}
