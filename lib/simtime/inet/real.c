/*
 * real: without --hosts, peers outside the run use the kernel's sockets.
 *
 * The tracer binds a kernel socket to the address of each emulated one.  A TCP connection with an outside peer is
 * handed to the program, and is not emulated at all.  The tracer forwards datagrams in both directions.
 */
#include "lib/simtime/inet/inside.h"
#include "lib/simtime/copies.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { LOOPBACK_MS = 1000 };            /* of real time: a busy kernel may deliver even a loopback packet late */

typedef int address_call(int, __CONST_SOCKADDR_ARG, socklen_t);

static int with_address(address_call *call, int fd, int family, const struct endpoint *e)
{
	struct sockaddr_storage a;
	const socklen_t len = endpoint_to(&a, family, e);

	return call(fd, (struct sockaddr *)&a, len) ? -errno : 0;
}

void real_close(struct sock *s)
{
	if (s->real >= 0)
		close(s->real);
	s->real = -1;
}

/* Another process may hold an ephemeral port, even another run with the same seed.  The run must not depend on that. */
static int unless_ephemeral(struct sock *s, int error)
{
	if (error != -EADDRINUSE || s->chosen.port)
		return error;
	real_close(s);
	return 0;
}

static int open_real(struct sock *s)
{
	if (s->real < 0 && (s->real = option_socket(s)) >= 0 && s->datagrams)
		sock_watch(s, s->real, EPOLL_CTL_ADD, EPOLLIN);
	return s->real < 0 ? -errno : 0;
}

int real_bind(struct sock *s, const struct endpoint *e)
{
	if (sim.host)
		return 0;
	return open_real(s) ? -errno : unless_ephemeral(s, with_address(bind, s->real, s->family, e));
}

int real_listen(struct sock *s)
{
	if (s->real < 0)
		return 0;
	if (listen(s->real, s->backlog))
		return unless_ephemeral(s, -errno);
	if (s->state != TCP_LISTEN)
		sock_watch(s, s->real, EPOLL_CTL_ADD, EPOLLIN | EPOLLET);
	return 0;
}

/* Connecting a UDP socket sends nothing. */
int real_route(const struct endpoint *to, struct endpoint *from)
{
	const int family = endpoint_is_v4(to) ? AF_INET : AF_INET6, fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sockaddr_storage own = { 0 };

	if (!with_address(connect, fd, family, to) && !getsockname(fd, (void *)&own, &(socklen_t){ sizeof(own) }))
		*from = endpoint_from(&own);
	else
		from->ip = family == AF_INET ? endpoint_any4 : in6addr_any;
	close(fd);
	return IN6_ARE_ADDR_EQUAL(&from->ip, &to->ip);
}

/* --- TCP --- */

static bool is_refused(const struct sock *s)
{
	struct pollfd f = { .fd = s->real, .events = POLLOUT };
	const int result = with_address(connect, s->real, s->family, &s->there);

	while (result == -EINPROGRESS && poll(&f, 1, LOOPBACK_MS) < 0 && errno == EINTR)
		;
	return result != -EINPROGRESS || f.revents & POLLERR;
}

bool real_connect(struct sock *s, struct thread *t, bool local)
{
	const struct packet syn = { .type = PACKET_SYN, .to = s->there };
	const int fd = (int)t->call.a[0];
	long result;

	if (sim.host)
		return false;
	if (local && (port_find(&syn) || (port_was_used(s, s->there.port) && s->there.port >= EPHEMERAL_MIN) ||
		      open_real(s) || is_refused(s))) {
		real_close(s);
		return false;
	}
	result = open_real(s);
	if (!result) {
		fcntl(s->real, F_SETFL, s->nonblocking ? O_NONBLOCK : 0);
		result = descriptor_give(t, s->real, fd, 0);
	}
	stream_abort(s, 0);
	/* Otherwise the kernel's connect follows. */
	if (result < 0 || (local && s->nonblocking))
		call_answer(t, result < 0 ? result : -EINPROGRESS);
	if (local)
		descriptor_kind(t, fd);         /* reports the peer */
	return true;
}

static void report(struct sock *s, const struct endpoint *peer)
{
	struct sockaddr_storage a;

	endpoint_to(&a, AF_INET6, peer);
	outside_report(&a);
	s->outside = true;
}

/* The connection waits in the accept queue as a socket that has only `real`. */
static bool take_connection(struct sock *listener)
{
	struct sockaddr_storage peer = { 0 };
	const int fd = accept4(listener->real, (void *)&peer, &(socklen_t){ sizeof(peer) }, SOCK_CLOEXEC);
	struct sock *s;

	if (fd < 0)
		return errno == ECONNABORTED || errno == EINTR;
	s = sock_new(listener->family, false);
	s->real = fd;
	s->there = endpoint_from(&peer);
	s->listener = listener;
	stream_enqueue(s);
	report(listener, &s->there);
	return true;
}

/* --- UDP --- */

static bool machine_has(uint16_t port)
{
	char line[256];
	unsigned bound;
	bool has = false;

	for (int i = 0; i < 2; i++) {
		FILE *list = fopen(i ? "/proc/net/udp6" : "/proc/net/udp", "re");

		while (list && !has && fgets(line, sizeof(line), list))
			has = sscanf(line, "%*d: %*[0-9A-F]:%x", &bound) == 1 && bound == port;
		if (list)
			fclose(list);
	}
	return has;
}

long real_send(struct sock *s, const struct packet *p, const char *data, bool local)
{
	struct sockaddr_storage to;
	const socklen_t len = endpoint_to(&to, s->family, &p->to);

	if (local && (port_find(p) || port_was_used(s, p->to.port) || !machine_has(p->to.port)))
		return -ESRCH;
	/* If the port is taken on the machine, the kernel chooses another. */
	if (s->real < 0 && (real_bind(s, &s->here) || open_real(s)))
		return -ENOBUFS;
	if (sendto(s->real, data, p->len, MSG_NOSIGNAL, (void *)&to, len) < 0 && errno != EAGAIN)
		return -errno;
	report(s, &p->to);
	return (long)p->len;
}

static void take_datagram(struct sock *s)
{
	static char data[DATAGRAM_BYTES_MAX];
	struct sockaddr_storage from = { 0 };
	const ssize_t len = recvfrom(s->real, data, sizeof(data), 0, (void *)&from, &(socklen_t){ sizeof(from) });
	struct packet p = { .type = PACKET_UDP, .from = endpoint_from(&from), .to = s->here, .len = (size_t)len };

	if (len < 0 || (s->state == TCP_ESTABLISHED && !endpoint_is(&p.from, &s->there)))
		return;
	if (endpoint_is_any(&p.to))
		real_route(&p.from, &p.to);
	report(s, &p.from);
	datagram_queue(s, &p, data);
}

void real_receive(struct sock *s)
{
	if (s->datagrams)
		take_datagram(s);
	while (s->state == TCP_LISTEN && take_connection(s))
		;
}
