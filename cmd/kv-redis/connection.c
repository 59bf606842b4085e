/* connection: see connection.h */
#include "cmd/kv-redis/connection.h"
#include "lib/base/err.h"
#include "lib/base/os/headroom.h"
#include "lib/client/link.h"

#include <errno.h>
#include <linux/sockios.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	READ_BYTES = 64 << 10,
	BACKLOG_BYTES = 256 << 10,      /* of waiting commands, at which reading stops */
	PAUSE_BYTES = 1 << 20,          /* of unread replies, at which commands pause */
	SOCKET_BYTES = 208 << 10,       /* the send buffer that Linux gives a Unix socket */
};

/* A client that has read nothing for this long has stopped reading. */
static const uint64_t STALL_NS = SECOND_NS;
/* Closing a socket with unread input resets the connection, and the client could lose its last reply. */
static const uint64_t LINGER_NS = 5 * SECOND_NS;

static bool is_socket(const struct redis_connection *c)
{
	return c->in == c->out;
}

struct redis_connection *connection_new(int epoll, int in, int out, uint64_t id, struct call_statistics *statistics,
					struct scripts *scripts)
{
	struct redis_connection *c = must_malloc(sizeof(*c));

	*c = (struct redis_connection){ .epoll = epoll, .in = in, .out = out, .must_read = in != out };
	if (!is_socket(c)) {
		c->in_sharing = sharing_of(in);
		c->out_sharing = sharing_of(out);
	}
	redis_session_init(&c->session, id, statistics, scripts);
	return c;
}

void connection_free(struct redis_connection *c)
{
	close(c->in);
	if (!is_socket(c))
		close(c->out);
	redis_session_release(&c->session);
	free(c);
}

/* --- Input --- */

/* After QUIT or a protocol error, input is only discarded. */
static bool accepts_commands(const struct redis_connection *c)
{
	return !c->session.state.quit && !c->session.parser.failure;
}

static bool wants_input(const struct redis_connection *c)
{
	const struct redis_session *s = &c->session;

	if (!accepts_commands(c))
		return is_socket(c) && !s->input_ended;
	return !s->input_ended && s->parser.complete - s->state.next < BACKLOG_BYTES;
}

bool connection_must_read(const struct redis_connection *c)
{
	return c->must_read && wants_input(c);
}

void connection_read(struct redis_connection *c)
{
	char bytes[READ_BYTES];
	ssize_t n;

	if (!wants_input(c))
		return;
	n = sharing_read(c->in, c->in_sharing, bytes, sizeof(bytes));
	if (n < 0 && (errno == EAGAIN || errno == EINTR)) {
		c->must_read = false;
		return;
	}
	if (n < 0 && !is_socket(c) && errno != ECONNRESET)
		die(EXIT_SYSTEM, "cannot read 'stdin': %s", strerror(errno));
	c->session.input_ended = n <= 0;
	if (n > 0 && accepts_commands(c))
		resp_feed(&c->session.parser, bytes, (size_t)n);
}

/* --- Output --- */

/* A descriptor without events is removed, because epoll would still report its hangup. */
static void set_events(struct redis_connection *c, int fd, uint32_t *registered, uint32_t wanted)
{
	struct epoll_event event = { .events = wanted, .data.ptr = c };
	int operation = *registered ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;

	if (wanted == *registered)
		return;
	if (epoll_ctl(c->epoll, wanted ? operation : EPOLL_CTL_DEL, fd, &event))
		die(EXIT_SYSTEM, "cannot wait for a connection: %s", strerror(errno));
	*registered = wanted;
}

/* Files cannot be registered, and need not be: they never give EAGAIN. */
static void register_events(struct redis_connection *c)
{
	uint32_t in = wants_input(c) && !c->must_read ? EPOLLIN : 0, out = c->session.final_bytes ? EPOLLOUT : 0;

	if (is_socket(c)) {
		set_events(c, c->in, &c->in_events, in | out);
	} else {
		set_events(c, c->in, &c->in_events, in);
		set_events(c, c->out, &c->out_events, out);
	}
}

/* As in Redis, the commands of a client that has gone are still executed.  Their replies are discarded. */
static void send_replies(struct redis_connection *c)
{
	struct redis_session *s = &c->session;
	size_t sent = 0;

	if (s->final_bytes && !c->output_failed) {
		headroom_fit_socket(c->out, s->final_bytes, SOCKET_BYTES, &c->is_narrowed);
		sent = headroom_write_some(c->out, c->out_sharing, s->replies.at, s->final_bytes);
		c->output_failed = sent < s->final_bytes && errno != EAGAIN;
		if (c->output_failed && !is_socket(c))
			die(EXIT_SYSTEM, "cannot write 'stdout': %s", strerror(errno));
	}
	if (c->output_failed)
		sent = s->final_bytes;
	if (!sent)
		return;
	redis_session_sent(s, sent);
	if (s->final_bytes)
		c->output_moved_ns = monotonic_ns();
}

void connection_flush(struct redis_connection *c)
{
	send_replies(c);
	register_events(c);
}

/* --- Commands --- */

static bool has_stopped_reading(const struct redis_connection *c)
{
	return monotonic_ns() - c->output_moved_ns > STALL_NS;
}

static bool is_paused(const struct redis_connection *c)
{
	size_t unread = c->session.final_bytes;

	/* A command that has started runs to its end. */
	if (c->session.listing)
		return false;
	if (c->session.retry_ns && monotonic_ns() < c->session.retry_ns)
		return true;
	return unread >= REDIS_UNREAD_BYTES_MAX || (unread >= PAUSE_BYTES && !has_stopped_reading(c));
}

/* Returns true if it stopped at a command that needs the store. */
static bool run_local_commands(struct redis_connection *c)
{
	struct redis_session *s = &c->session;

	while (redis_session_pending(s) && !is_paused(c)) {
		struct redis_run run = { .commands_max = SIZE_MAX, .input_bytes_max = SIZE_MAX, .reply_bytes_max = PAUSE_BYTES };

		redis_session_run(s, &run);
		if (run.commands)
			redis_session_accept(s);
		if (run.reply_bytes < PAUSE_BYTES)
			return redis_session_pending(s) && !s->awaits_health;
		send_replies(c);
	}
	return false;
}

/* A protocol error is reported in its turn, after the replies to the commands before it. */
static void report_parser_failure(struct redis_session *s)
{
	if (!s->parser.failure || s->state.quit)
		return;
	if (s->parser.failure == RESP_PROTOCOL_ERROR)
		resp_put_error(&s->replies, "ERR Protocol error: %s", s->parser.error);
	s->final_bytes = s->replies.len;
	s->state.quit = s->ended_by_failure = true;
}

static bool has_undelivered_output(const struct redis_connection *c)
{
	int bytes;

	return !ioctl(c->out, SIOCOUTQ, &bytes) && bytes > 0;
}

static enum connection_status linger(struct redis_connection *c)
{
	if (c->session.input_ended || !is_socket(c))
		return CONNECTION_FINISHED;
	/* An idle client of a pool would not close its end, and must not delay the exit. */
	if (c->is_stopping && !has_undelivered_output(c))
		return CONNECTION_FINISHED;
	if (!c->linger_until_ns) {
		shutdown(c->out, SHUT_WR);
		c->linger_until_ns = monotonic_ns() + LINGER_NS;
	}
	return monotonic_ns() < c->linger_until_ns ? CONNECTION_TIMED : CONNECTION_FINISHED;
}

void connection_stop(struct redis_connection *c)
{
	c->is_stopping = c->session.state.quit = true;
}

enum connection_status connection_advance(struct redis_connection *c)
{
	struct redis_session *s = &c->session;
	bool is_ready;

	if (s->subscriber.failure) {
		if (!is_socket(c))
			die(EXIT_SYSTEM, "the subscriber on 'stdout' cannot continue: %s", s->subscriber.failure);
		warn("closing connection %ju: %s", (uintmax_t)s->id, s->subscriber.failure);
		return CONNECTION_FINISHED;
	}
	send_replies(c);
	is_ready = run_local_commands(c);
	if (!redis_session_pending(s))
		report_parser_failure(s);
	connection_flush(c);
	if (is_ready)
		return CONNECTION_READY;
	if (s->final_bytes >= REDIS_UNREAD_BYTES_MAX && redis_session_pending(s) && is_socket(c) && has_stopped_reading(c)) {
		warn("closing connection %ju: it has not read %d MiB of replies", (uintmax_t)s->id,
		     REDIS_UNREAD_BYTES_MAX >> 20);
		return CONNECTION_FINISHED;
	}
	/* The last write may have ended the pause, and then no event would follow. */
	if (redis_session_pending(s))
		return is_paused(c) || s->awaits_health ? CONNECTION_TIMED : CONNECTION_READY;
	if (s->final_bytes || (!s->state.quit && !s->input_ended))
		return CONNECTION_IDLE;
	return linger(c);
}
