/* connection: see connection.h. */
#include "cmd/simtime/inet/connection.h"
#include "cmd/simtime/inet/pair.h"
#include "cmd/simtime/inet/ports.h"
#include "cmd/simtime/inet/real.h"
#include "cmd/simtime/inet/route.h"

#include <sys/param.h>

enum { BACKLOG_MAX = 4096 };

/* A failed connection has closed the pair.  The program may use the socket again, which needs a new pair. */
static int reopen_if_closed(struct sock *s, struct thread *t)
{
	if (s->pair.fd >= 0)
		return 0;
	s->error = 0;
	s->tcp = (struct tcp_sock){};
	s->local = s->requested;
	if (pair_open(s, t, (int)t->call.args[0], 0) < 0)
		return -ENOBUFS;
	return 0;
}

/* --- Names --- */

long sock_bind(struct sock *s, struct thread *t)
{
	const socklen_t len = (socklen_t)t->call.args[2];
	struct endpoint address;
	int result;

	if (s->family == AF_NETLINK)
		return port_autobind(s);
	result = sock_read_address(s, t, t->call.args[1], len, &address);
	if (result < 0)
		return result;
	/* For old programs, Linux treats AF_UNSPEC with the wildcard address as AF_INET. */
	if (result == SOCK_ADDRESS_UNSPEC) {
		if (len < sizeof(struct sockaddr_in))
			return -EINVAL;
		if (s->family != AF_INET || !endpoint_is_any(&address))
			return -EAFNOSUPPORT;
	}
	return port_bind(s, address);
}

long sock_getsockname(struct sock *s, struct thread *t)
{
	return sock_write_address(s, t, t->call.args[1], t->call.args[2], &s->local);
}

long sock_getpeername(struct sock *s, struct thread *t)
{
	if (s->state != TCP_ESTABLISHED)
		return -ENOTCONN;
	return sock_write_address(s, t, t->call.args[1], t->call.args[2], &s->remote);
}

/* --- Servers --- */

/* Sockets with SO_REUSEADDR can share a port only until one of them listens. */
static int claim_listening_port(struct sock *s)
{
	if (!s->bound) {
		const int error = port_bind(s, s->local);

		if (error)
			return error;
	}
	if (s->state != TCP_LISTEN && s->requested.port && port_conflicts(s, &s->local))
		return -EADDRINUSE;
	return real_listen(s);
}

long sock_listen(struct sock *s, struct thread *t)
{
	const unsigned backlog = (unsigned)t->call.args[1];
	int error;

	if (s->datagrams)
		return -EOPNOTSUPP;
	if (s->connect_state != SOCK_UNCONNECTED)
		return -EINVAL;
	s->backlog = (int)MIN(backlog, BACKLOG_MAX);
	error = reopen_if_closed(s, t);
	if (error)
		return error;
	error = claim_listening_port(s);
	if (error)
		return error;
	s->state = TCP_LISTEN;
	pair_plug(s, t, (int)t->call.args[0]);     /* a listener is never writable */
	return 0;
}

/* Returns the program's new descriptor for a queued connection. */
static long open_accepted(struct sock *s, struct thread *t, int flags)
{
	long fd;

	s->nonblocking = flags & SOCK_NONBLOCK;
	if (s->real_fd < 0)
		return pair_open(s, t, -1, flags & SOCK_CLOEXEC);
	fd = real_pass_to_program(s, t, -1, flags & SOCK_CLOEXEC);
	if (fd >= 0)
		real_close(s);
	return fd;
}

static long accept_connection(struct sock *s, struct thread *t, int flags)
{
	const struct sock *listener = s->listener;
	int address_error = 0;
	long fd;

	if (t->call.args[1])
		address_error = sock_write_address(s, t, t->call.args[1], t->call.args[2], &s->remote);
	fd = open_accepted(s, t, flags);
	if (fd < 0)
		return fd;
	tcp_accept_queue_remove(s);
	if (!listener->accept_queue_len)
		pair_clear_tokens(t, (int)t->call.args[0]);
	s->connect_state = SOCK_CONNECTED;
	if (s->state == TCP_CLOSE)
		tcp_done(s, s->error);          /* it was reset while it waited */
	tcp_deliver(s);

	/* Linux drops a connection whose address it cannot return. */
	if (address_error) {
		inject_syscall(t, (struct call){ SYS_close, { (uint64_t)fd } });
		return address_error;
	}
	return fd;
}

long sock_accept(struct sock *listener, struct thread *t)
{
	struct sock *s;
	int flags = 0;

	if (t->call.nr == SYS_accept4)
		flags = (int)t->call.args[3];
	if (listener->datagrams)
		return -EOPNOTSUPP;
	if (listener->state != TCP_LISTEN || (flags & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)))
		return -EINVAL;
	s = tcp_accept_queue_first(listener);
	if (!s)
		return sock_wait(listener, t, (int)t->call.args[0], POLLIN, 0);
	return accept_connection(s, t, flags);
}

/* --- Clients --- */

static void disconnect(struct sock *s)
{
	if (!s->datagrams && s->state != TCP_CLOSE)
		tcp_abort(s, 0);
	if (!s->requested.port)
		port_release(s);
	s->local = s->requested;
	s->state = TCP_CLOSE;
	s->connect_state = SOCK_UNCONNECTED;
}

/* Sets both addresses.  Returns SOCK_NO_RESULT if the kernel's socket has replaced the emulated one. */
static long set_peer(struct sock *s, struct thread *t, const struct endpoint *to)
{
	struct route route;
	int error;

	error = reopen_if_closed(s, t);
	if (error)
		return error;
	error = route_find(&route, s, to);
	if (error)
		return error;
	s->remote = route.to;
	if (!s->datagrams && real_connect(s, t, route.local))
		return SOCK_NO_RESULT;
	error = port_autobind(s);
	if (error)
		return error;
	s->local.ip = route.from.ip;
	return 0;
}

static long connect_datagrams(struct sock *s, struct thread *t, const struct endpoint *to)
{
	const long result = set_peer(s, t, to);

	if (!result)
		s->state = TCP_ESTABLISHED;
	return result;
}

/* Reports the outcome of a handshake that has ended. */
static long finish_connect(struct sock *s, struct thread *t, int fd)
{
	if (s->state == TCP_ESTABLISHED) {
		s->connect_state = SOCK_CONNECTED;
		return 0;
	}
	s->connect_state = SOCK_UNCONNECTED;
	if (s->error)
		return -sock_error(s, t, fd);
	return -ECONNABORTED;
}

static long connect_stream(struct sock *s, struct thread *t, const struct endpoint *to)
{
	const int fd = (int)t->call.args[0];
	const bool is_first_call = s->connect_state == SOCK_UNCONNECTED;

	if (s->connect_state == SOCK_CONNECTED || s->state == TCP_LISTEN)
		return -EISCONN;
	if (is_first_call) {
		const long result = set_peer(s, t, to);

		if (result)
			return result;
		s->connect_state = SOCK_CONNECTING;
		/* The removal of the plug is an edge for EPOLLET, even if the handshake completes at once. */
		pair_plug(s, t, fd);
		tcp_connect(s);
		packet_run_loopback();
	}
	if (s->nonblocking && is_first_call)
		return -EINPROGRESS;
	if (s->state != TCP_SYN_SENT)
		return finish_connect(s, t, fd);
	if (s->nonblocking)
		return -EALREADY;
	return sock_wait(s, t, fd, POLLOUT, 0);
}

long sock_connect(struct sock *s, struct thread *t)
{
	struct endpoint to;
	int result;

	if (s->family == AF_NETLINK)
		return port_autobind(s);
	result = sock_read_address(s, t, t->call.args[1], t->call.args[2], &to);
	if (result < 0)
		return result;
	if (result == SOCK_ADDRESS_UNSPEC) {
		disconnect(s);
		return 0;
	}
	if (s->datagrams)
		return connect_datagrams(s, t, &to);
	return connect_stream(s, t, &to);
}

/* --- Shutdown --- */

/* Linux shuts down even an unconnected socket, although it returns an error. */
static long shutdown_datagrams(struct sock *s, bool reads, bool writes)
{
	s->read_shut |= reads;
	s->udp.write_shut |= writes;
	if (s->read_shut)
		pair_add_token(s);
	if (s->state == TCP_CLOSE)
		return -ENOTCONN;
	return 0;
}

static void shutdown_established(struct sock *s, struct thread *t, bool reads, bool writes)
{
	s->read_shut |= reads;
	s->connect_state = SOCK_CONNECTED;
	if (writes) {
		pair_plug(s, t, (int)t->call.args[0]);     /* tcp_shutdown removes it, which is an edge for EPOLLET */
		tcp_shutdown(s);
	}
	if (s->read_shut && s->tcp.fin_queued)
		tcp_detach(s);
	tcp_deliver(s);
}

long sock_shutdown(struct sock *s, struct thread *t)
{
	const int how = (int)t->call.args[1];
	const bool reads = how != SHUT_WR, writes = how != SHUT_RD;

	if (how < SHUT_RD || how > SHUT_RDWR)
		return -EINVAL;
	if (s->datagrams)
		return shutdown_datagrams(s, reads, writes);
	switch (s->state) {
	case TCP_CLOSE:
		return -ENOTCONN;
	case TCP_LISTEN:
		if (reads)
			disconnect(s);
		return 0;
	case TCP_SYN_SENT:
		disconnect(s);
		return 0;
	default:
		shutdown_established(s, t, reads, writes);
		return 0;
	}
}
