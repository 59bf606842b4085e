/* server: see server.h */
#include "cmd/kv-redis/server.h"
#include "lib/base/err.h"
#include "lib/base/os/allocator.h"
#include "lib/base/os/log_queue.h"
#include "lib/base/os/own.h"
#include "cmd/kv-redis/server_inside.h"
#include "cmd/kv-redis/process/stop_signal.h"
#include "cmd/kv-redis/protocol/allowance.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

enum { EVENTS = 1024, LARGE_BYTES = 64 << 10, AMPLE_BUFFERS_BYTES = 128 << 20 };
enum { ASSURED_BUFFERS_BYTES = 2 << 20, EXTRA_CONNECTIONS = 64 };       /* even without headroom */
enum { CONNECTION_BYTES = 16 << 10 };

/* The interval at which connections that wait for time are advanced. */
static const uint64_t TIMER_NS = 100 * MS_NS;
/* The time that clients get to read their last replies before the process stops. */
static const uint64_t DRAIN_NS = 5 * SECOND_NS;

static struct server server;

/* --- Connections --- */

void server_set_ready(struct server *s, struct redis_connection *c, bool is_ready)
{
	if (is_ready && !c->is_ready) {
		c->ready_ns = monotonic_ns();
		linked_queue_append(&s->ready, &c->ready_link);
		s->ready_count++;
	} else if (!is_ready && c->is_ready) {
		linked_queue_remove(&s->ready, &c->ready_link);
		s->ready_count--;
	}
	c->is_ready = is_ready;
}

/* The memory is freed later, because a round or a pending event may refer to the connection. */
static void finish_connection(struct server *s, struct redis_connection *c)
{
	if (c->session.parser.failure == RESP_HTTP && c != s->stdio && !s->has_seen_http) {
		warn("closed a connection that sent HTTP; a web page may be trying to reach this port");
		s->has_seen_http = true;
	}
	server_set_ready(s, c, false);
	c->is_finished = true;
	linked_queue_remove(&s->open, &c->link);
	linked_queue_append(&s->finished, &c->link);
	s->statistics.connections--;
	s->statistics.buffer_bytes -= c->buffer_bytes;
	s->spare_bytes -= c->spare_bytes;
}

static void free_finished(struct server *s)
{
	size_t freed_bytes = 0;

	for (struct redis_connection *c = LINKED_FIRST(&s->finished, struct redis_connection, link), *next; c; c = next) {
		next = LINKED_NEXT(c, link);
		if (c->is_executing || c == s->stdio)
			continue;
		linked_queue_remove(&s->finished, &c->link);
		topics_remove_session(&s->pubsub.topics, &c->session);
		freed_bytes += sizeof(*c) + c->buffer_bytes + c->spare_bytes;
		connection_free(c);
	}
	headroom_note_freed(freed_bytes);
}

static void account(struct server *s, struct redis_connection *c)
{
	s->statistics.buffer_bytes -= c->buffer_bytes;
	c->buffer_bytes = redis_session_bytes(&c->session);
	s->statistics.buffer_bytes += c->buffer_bytes;
	s->spare_bytes -= c->spare_bytes;
	c->spare_bytes = redis_session_spare_bytes(&c->session);
	s->spare_bytes += c->spare_bytes;
}

static void close_largest(struct server *s, size_t limit)
{
	struct redis_connection *c, *largest = LINKED_FIRST(&s->open, struct redis_connection, link);

	LINKED_EACH(c, &s->open, link)
		if (c->buffer_bytes > largest->buffer_bytes)
			largest = c;
	warn("closing connection %ju: all connections together buffer more than %zu MiB, and it has the most%s",
	     (uintmax_t)largest->session.id, limit >> 20, limit < s->buffer_bytes_max ? "; " HEADROOM_TEXT : "");
	finish_connection(s, largest);
	/* The delivery of messages may continue before the connection is freed. */
	largest->session.subscriber.failure = "it was closed";
	if (!largest->is_executing) {
		redis_session_sent(&largest->session, largest->session.final_bytes);
		redis_session_shrink(&largest->session);
	}
}

/* Without headroom, the buffers may keep their size, but not grow. */
static size_t buffer_limit(struct server *s)
{
	size_t bytes = s->statistics.buffer_bytes + s->spare_bytes, admitted = later(s->admitted_bytes, headroom_assured(ASSURED_BUFFERS_BYTES));

	if (bytes > admitted && headroom_estimate(HEADROOM_DATA, bytes - admitted) < allowance_cushion(s->statistics.buffer_bytes))
		return earlier(admitted, s->buffer_bytes_max);
	s->admitted_bytes = bytes;
	return s->buffer_bytes_max;
}

static void enforce_buffer_limit(struct server *s)
{
	size_t limit = buffer_limit(s);
	struct redis_connection *c;

	if (s->spare_bytes > limit / 4) {
		LINKED_EACH(c, &s->open, link) {
			redis_session_shrink(&c->session);
			account(s, c);
		}
		allocator_trim();
	}
	while (s->statistics.buffer_bytes > limit)
		close_largest(s, limit);
}

/* A subscriber that reads needs no memory for the message, so it is sent before anybody is closed. */
static void account_message(void *owner, struct redis_session *session)
{
	struct redis_connection *c = (struct redis_connection *)session;
	struct server *s = owner;

	if (c->is_finished)
		return;
	account(s, c);
	if (s->statistics.buffer_bytes > buffer_limit(s)) {
		connection_flush(c);
		account(s, c);
	}
	enforce_buffer_limit(s);
}

void server_update(struct server *s, struct redis_connection *c)
{
	enum connection_status status;

	if (c->is_finished)
		return;
	if (c->is_executing) {
		connection_flush(c);
		return;
	}
	if (s->is_stopping && !c->session.listing)
		connection_stop(c);
	status = connection_advance(c);
	account(s, c);
	server_set_ready(s, c, status == CONNECTION_READY);
	if (status == CONNECTION_FINISHED)
		finish_connection(s, c);
	if (status == CONNECTION_TIMED && !s->timer_ns)
		s->timer_ns = monotonic_ns() + TIMER_NS;
}

static struct redis_connection *add_connection(struct server *s, int in, int out)
{
	uint64_t id = ++s->statistics.connections_received;
	struct redis_connection *c = connection_new(s->epoll, in, out, id, &s->statistics, &s->scripts);

	linked_queue_append(&s->open, &c->link);
	s->statistics.connections++;
	server_update(s, c);
	return c;
}

/* netfault refuses remote clients earlier.  The extra connections are for probes, and for clients that displace others. */
static bool has_memory_for_connection(struct server *s)
{
	if (headroom_admits(HEADROOM_COMMAND, CONNECTION_BYTES) || s->statistics.connections < s->admitted_connections)
		s->admitted_connections = s->statistics.connections;
	return s->statistics.connections < s->admitted_connections + EXTRA_CONNECTIONS;
}

static void reject_connection(struct server *s, int fd, const char *reply)
{
	char discarded[4096];

	/* Unread input would turn the close into a reset. */
	(void)!write(fd, reply, strlen(reply));
	(void)!read(fd, discarded, sizeof(discarded));
	close(fd);
	s->statistics.connections_rejected++;
}

static void accept_connections(struct server *s)
{
	for (size_t i = 0; i < s->listeners->open; i++) {
		for (int fd, n = 0; n < EVENTS; n++) {
			fd = accept4(s->listeners->fd[i], nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
			if (fd < 0)
				break;
			if (s->statistics.connections >= s->statistics.connections_max) {
				reject_connection(s, fd, "-ERR max number of clients reached\r\n");
				continue;
			}
			if (!has_memory_for_connection(s)) {
				reject_connection(s, fd, "-ERR max number of clients reached: " HEADROOM_TEXT "\r\n");
				continue;
			}
			address_no_delay(fd);
			address_keep_alive(fd, false);
			add_connection(s, fd, fd);
		}
	}
}

/* --- Events --- */

static void update_all(struct server *s)
{
	s->timer_ns = 0;
	for (struct redis_connection *c = LINKED_FIRST(&s->open, struct redis_connection, link), *next; c; c = next) {
		next = LINKED_NEXT(c, link);
		server_update(s, c);
	}
}

/* Advances the connections that wait for time, and frees memory. */
static void settle(struct server *s)
{
	if (s->timer_ns && monotonic_ns() >= s->timer_ns)
		update_all(s);
	enforce_buffer_limit(s);
	free_finished(s);
}

void server_send_messages(struct server *s)
{
	struct redis_session *session;

	while ((session = topics_next_notified(&s->pubsub.topics)))
		server_update(s, (struct redis_connection *)session);
}

void server_handle_events(struct server *s)
{
	struct epoll_event events[EVENTS];
	int count = epoll_wait(s->epoll, events, EVENTS, 0);
	bool has_new_connections = false;

	for (int i = 0; i < count; i++) {
		struct redis_connection *c = events[i].data.ptr;

		has_new_connections |= !c;
		if (!c || c->is_finished)
			continue;
		if (headroom_sheds(c->in)) {
			finish_connection(s, c);
			continue;
		}
		if (events[i].events != EPOLLOUT)
			connection_read(c);
		server_update(s, c);
		enforce_buffer_limit(s);
	}
	if (s->stdio && connection_must_read(s->stdio)) {
		connection_read(s->stdio);
		server_update(s, s->stdio);
	}
	settle(s);
	if (has_new_connections)
		accept_connections(s);
}

static void handle_events_while_waiting(void *owner)
{
	server_send_messages(owner);
	server_handle_events(owner);
}

/* --- Requests that no round waits for --- */

static void observe(void *owner, const struct wire_line *line)
{
	struct server *s = owner;

	leader_observe(&s->backend->leader, line);
	pubsub_observe(&s->pubsub, line);
	if (health_observe(&s->statistics.health, line))
		s->timer_ns = monotonic_ns();
}

static bool has_background_requests(const struct server *s)
{
	return pubsub_is_active(&s->pubsub) || s->statistics.health.wanted_ns;
}

/* A round may have left lines in the link's buffer, for which no event would follow. */
static void run_background_requests(struct server *s)
{
	backend_drain(s->backend);
	if (pubsub_is_active(&s->pubsub))
		pubsub_maintain(&s->pubsub, s->backend);
	health_probe(&s->statistics.health, s->backend);
	settle(s);
}

/* --- Start and end --- */

static void close_listeners(void)
{
	listeners_close(server.listeners);
}

static void open_listeners(struct server *s)
{
	signal(SIGPIPE, SIG_IGN);
	s->statistics.connections_max = listeners_reserve_descriptors();
	listeners_open(s->listeners);
	atexit(close_listeners);
	s->statistics.port = listeners_port(s->listeners);
	for (size_t i = 0; i < s->listeners->open; i++)
		if (epoll_ctl(s->epoll, EPOLL_CTL_ADD, s->listeners->fd[i], &(struct epoll_event){ .events = EPOLLIN }))
			die(EXIT_SYSTEM, "cannot wait for connections: %s", strerror(errno));
}

static void open_stdio(struct server *s)
{
	int in, out;

	must_own_stdio(&in, &out);
	s->statistics.connections_max = 1;
	s->stdio = add_connection(s, in, out);
}

[[noreturn]]
static void finish_stdio(const struct server *s)
{
	const struct redis_session *session = &s->stdio->session;
	size_t number = session->parser.commands + 1;

	if (session->ended_by_failure && session->parser.failure == RESP_HTTP)
		die(EXIT_DATA, "<stdin>: command %zu: this is HTTP, not the Redis protocol", number);
	if (session->ended_by_failure)
		die(EXIT_DATA, "<stdin>: command %zu: protocol error: %s", number, session->parser.error);
	if (!session->state.quit && resp_is_inside_command(&session->parser))
		die(EXIT_DATA, "<stdin>: command %zu was not executed: the input ends before its last newline", number);
	if (session->state.multi.open)
		warn("<stdin>: the commands after the last MULTI were not executed: the input ends before EXEC");
	finish(s->backend->has_failed ? EXIT_SYSTEM : EXIT_DONE);
}

/* The signals are blocked between the test and the wait, so that none is missed. */
static void await_events(struct server *s, const sigset_t *stop_signals)
{
	struct pollfd fds[] = {
		{ .fd = s->epoll, .events = POLLIN },
		{ .fd = s->backend->client.link.in, .events = POLLIN },
	};
	const int log_ms = log_queue_flush();
	const bool has_timer = s->timer_ns || has_background_requests(s) || log_ms >= 0;
	struct timespec interval = link_timespec(log_ms < 0 ? TIMER_NS : earlier(TIMER_NS, (uint64_t)log_ms * MS_NS));
	sigset_t mask;

	if (s->ready.first || topics_has_notified(&s->pubsub.topics) || (s->stdio && connection_must_read(s->stdio)))
		return;
	sigprocmask(SIG_BLOCK, stop_signals, &mask);
	if (!stop_signal)
		ppoll(fds, 2, has_timer ? &interval : nullptr, &mask);
	sigprocmask(SIG_SETMASK, &mask, nullptr);
	if (fds[1].revents)
		backend_drain(s->backend);
}

/* Finishes the listings in progress, and sends the remaining replies. */
static void drain(struct server *s)
{
	struct pollfd events = { .fd = s->epoll, .events = POLLIN };
	uint64_t deadline_ns;

	s->is_stopping = true;
	update_all(s);
	while (s->ready.first)
		schedule_steps(s, 0);
	deadline_ns = monotonic_ns() + DRAIN_NS;
	while (s->open.first && monotonic_ns() < deadline_ns) {
		poll(&events, 1, (int)(TIMER_NS / MS_NS));
		server_handle_events(s);
	}
}

static void init_server(struct server *s, struct backend *backend, struct listeners *listeners)
{
	s->epoll = epoll_create1(EPOLL_CLOEXEC);
	if (s->epoll < 0)
		die(EXIT_SYSTEM, "cannot create an epoll instance: %s", strerror(errno));
	s->listeners = listeners;
	s->backend = s->stepper.backend = backend;
	s->stepper.watch_sets = &s->watch_sets;
	s->stepper.pubsub = &s->pubsub;
	s->statistics.topics = &s->pubsub.topics;
	s->statistics.started_ns = monotonic_ns();
	round_init(&s->round, backend, &s->watch_sets, &s->scripts);
}

static void limit_buffers(struct server *s, uint64_t memory_bytes)
{
	s->buffer_bytes_max = earlier(later(memory_bytes / REDIS_BUFFERS_DIVISOR, REDIS_BUFFERS_BYTES_MIN), REDIS_BUFFERS_BYTES_MAX);
	s->pubsub.topics.notified_bytes_max = s->buffer_bytes_max;
	s->pubsub.topics.on_message = account_message;
	s->pubsub.topics.owner = s;
	/* A large buffer then grows by remapping, and its memory returns to the system when it is freed. */
	if (s->buffer_bytes_max < AMPLE_BUFFERS_BYTES)
		allocator_stay_small(LARGE_BYTES);
}

void redis_server_run(struct backend *backend, struct listeners *listeners, bool scripts_are_disabled, uint64_t memory_bytes)
{
	struct server *s = &server;
	sigset_t stop_signals;

	init_server(s, backend, listeners);
	limit_buffers(s, memory_bytes);
	scripts_init(&s->scripts, scripts_are_disabled);
	stop_signal_catch(&stop_signals);
	if (listeners->count) {
		open_listeners(s);
		backend_connect(backend);
	} else {
		open_stdio(s);
	}
	backend->client.link.while_waiting = handle_events_while_waiting;
	backend->client.link.owner = backend->client.observer = s;
	backend->client.observe = observe;
	while (!stop_signal) {
		await_events(s, &stop_signals);
		server_handle_events(s);
		schedule_gather(s);
		if (!stop_signal)
			schedule_execute(s);
		backend_trim(backend);
		allowance_reset();
		settle(s);
		if (!stop_signal && has_background_requests(s))
			run_background_requests(s);
		if (s->stdio && s->stdio->is_finished)
			finish_stdio(s);
	}
	close_listeners();
	drain(s);
	log_queue_close();
	signal(stop_signal, SIG_DFL);
	raise(stop_signal);
	abort();
}
