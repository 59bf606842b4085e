/* real: see real.h. */
#include "cmd/simtime/inet/real.h"
#include "cmd/simtime/inet/options.h"
#include "cmd/simtime/inet/pair.h"
#include "cmd/simtime/inet/ports.h"
#include "cmd/simtime/inet/udp.h"
#include "cmd/simtime/kit/config.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <unistd.h>

enum { LOOPBACK_MS = 1000 };            /* of real time: a busy kernel may deliver even a loopback packet late */

typedef int address_call(int, __CONST_SOCKADDR_ARG, socklen_t);

/* Runs bind or connect. */
static int call_with_address(address_call *call, int fd, int family, const struct endpoint *e)
{
	struct sockaddr_storage address;
	const socklen_t len = endpoint_to_sockaddr(&address, family, e);

	if (call(fd, (struct sockaddr *)&address, len))
		return -errno;
	return 0;
}

static void report_peer(struct sock *s, const struct endpoint *peer)
{
	struct sockaddr_storage address;

	endpoint_to_sockaddr(&address, AF_INET6, peer);
	outside_report(&address);
	s->outside = true;
}

/* --- The kernel's socket --- */

static int real_open(struct sock *s)
{
	if (s->real_fd >= 0)
		return 0;
	s->real_fd = sockopt_kernel_socket(s);
	if (s->real_fd < 0)
		return -errno;
	if (s->datagrams)
		pair_watch(s, s->real_fd, EPOLLIN);
	return 0;
}

void real_close(struct sock *s)
{
	if (s->real_fd >= 0)
		close(s->real_fd);
	s->real_fd = -1;
}

/* Another process may hold an ephemeral port, even another run with the same seed.  The run must not depend on that. */
static int ignore_ephemeral_conflict(struct sock *s, int error)
{
	if (error != -EADDRINUSE || s->requested.port)
		return error;
	real_close(s);
	return 0;
}

int real_bind(struct sock *s, const struct endpoint *e)
{
	int error;

	if (sim.host)
		return 0;
	error = real_open(s);
	if (error)
		return error;
	error = call_with_address(bind, s->real_fd, s->family, e);
	return ignore_ephemeral_conflict(s, error);
}

int real_listen(struct sock *s)
{
	if (s->real_fd < 0)
		return 0;
	if (listen(s->real_fd, s->backlog))
		return ignore_ephemeral_conflict(s, -errno);
	if (s->state != TCP_LISTEN)
		pair_watch(s, s->real_fd, EPOLLIN | EPOLLET);
	return 0;
}

/* Connecting a UDP socket sends nothing. */
bool real_route(const struct endpoint *to, struct endpoint *from)
{
	const int family = endpoint_family(to);
	const int fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct sockaddr_storage source = {};
	socklen_t len = sizeof(source);

	if (!call_with_address(connect, fd, family, to) && !getsockname(fd, (struct sockaddr *)&source, &len))
		from->ip = endpoint_from_sockaddr(&source).ip;
	else
		from->ip = endpoint_any(family == AF_INET).ip;
	close(fd);
	return IN6_ARE_ADDR_EQUAL(&from->ip, &to->ip);
}

/* --- TCP --- */

long real_pass_to_program(const struct sock *s, struct thread *t, int at, int flags)
{
	int status_flags = 0;

	if (s->nonblocking)
		status_flags = O_NONBLOCK;
	fcntl(s->real_fd, F_SETFL, status_flags);
	return remote_fd_install(t, s->real_fd, at, flags);
}

/* Connects the kernel's socket to a port of this machine.  Returns false if that fails. */
static bool try_connect(struct sock *s)
{
	struct pollfd connection = { .events = POLLOUT };

	if (real_open(s) || call_with_address(connect, s->real_fd, s->family, &s->remote) != -EINPROGRESS)
		return false;
	connection.fd = s->real_fd;
	while (poll(&connection, 1, LOOPBACK_MS) < 0 && errno == EINTR)
		continue;
	return !(connection.revents & POLLERR);
}

/* An ephemeral port that the run has used stays the run's, whoever holds it on the machine now. */
static bool is_peer_in_run(const struct sock *s)
{
	const struct packet syn = { .type = PACKET_SYN, .to = s->remote };

	if (port_lookup(&syn))
		return true;
	return s->remote.port >= PORT_EPHEMERAL_MIN && port_was_used(s, s->remote.port);
}

bool real_connect(struct sock *s, struct thread *t, bool local)
{
	const int fd = (int)t->call.args[0];
	long result;

	if (sim.host)
		return false;
	if (local && (is_peer_in_run(s) || !try_connect(s))) {
		real_close(s);
		return false;
	}
	result = real_open(s);
	if (!result)
		result = real_pass_to_program(s, t, fd, 0);
	tcp_abort(s, 0);

	/* Without a result, the kernel runs the thread's connect on the new socket. */
	if (result < 0)
		call_return(t, result);
	else if (local && s->nonblocking)
		call_return(t, -EINPROGRESS);
	if (local)
		descriptor_kind(t, fd);         /* reports the peer */
	return true;
}

/* Each connection waits in the accept queue as a socket that has only real_fd. */
static void accept_connections(struct sock *listener)
{
	for (;;) {
		struct sockaddr_storage peer = {};
		socklen_t len = sizeof(peer);
		const int fd = accept4(listener->real_fd, (struct sockaddr *)&peer, &len, SOCK_CLOEXEC);
		struct sock *s;

		if (fd < 0 && (errno == ECONNABORTED || errno == EINTR))
			continue;
		if (fd < 0)
			return;
		s = sock_new(listener->family, false);
		s->real_fd = fd;
		s->remote = endpoint_from_sockaddr(&peer);
		s->listener = listener;
		tcp_accept_queue_add(s);
		report_peer(listener, &s->remote);
	}
}

/* --- UDP --- */

static bool lists_port(const char *path, uint16_t port)
{
	FILE *table = fopen(path, "re");
	bool found = false;
	char line[256];
	unsigned bound;

	if (!table)
		return false;
	while (!found && fgets(line, sizeof(line), table))
		found = sscanf(line, "%*d: %*[0-9A-F]:%x", &bound) == 1 && bound == port;
	fclose(table);
	return found;
}

bool real_is_receiver(const struct sock *s, const struct packet *p, bool local)
{
	if (sim.host)
		return false;
	if (!local)
		return true;
	if (port_lookup(p) || port_was_used(s, p->to.port))
		return false;
	return lists_port("/proc/net/udp", p->to.port) || lists_port("/proc/net/udp6", p->to.port);
}

int real_send(struct sock *s, const struct packet *p, const char *data)
{
	struct sockaddr_storage to;
	const socklen_t len = endpoint_to_sockaddr(&to, s->family, &p->to);

	/* If the port is in use on the machine, the kernel chooses another. */
	if (s->real_fd < 0 && (real_bind(s, &s->local) || real_open(s)))
		return -ENOBUFS;
	if (sendto(s->real_fd, data, p->len, MSG_NOSIGNAL, (struct sockaddr *)&to, len) < 0 && errno != EAGAIN)
		return -errno;
	report_peer(s, &p->to);
	return 0;
}

static void receive_datagram(struct sock *s)
{
	static char data[UDP_BUFFER_BYTES];
	struct sockaddr_storage from = {};
	socklen_t from_len = sizeof(from);
	const ssize_t len = recvfrom(s->real_fd, data, sizeof(data), 0, (struct sockaddr *)&from, &from_len);
	struct packet p = { .type = PACKET_UDP, .to = s->local };

	if (len < 0)
		return;
	p.len = (size_t)len;
	p.from = endpoint_from_sockaddr(&from);
	if (s->state == TCP_ESTABLISHED && !endpoint_equal(&p.from, &s->remote))
		return;
	if (endpoint_is_any(&p.to))
		real_route(&p.from, &p.to);
	report_peer(s, &p.from);
	udp_enqueue(s, &p, data);
}

void real_input(struct sock *s)
{
	if (s->datagrams)
		receive_datagram(s);
	else if (s->state == TCP_LISTEN)
		accept_connections(s);
}
