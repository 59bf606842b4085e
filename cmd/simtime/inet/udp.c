/* udp: see udp.h. */
#include "cmd/simtime/inet/udp.h"
#include "cmd/simtime/inet/netlink.h"
#include "cmd/simtime/inet/options.h"
#include "cmd/simtime/inet/pair.h"
#include "cmd/simtime/inet/ports.h"
#include "cmd/simtime/inet/real.h"
#include "cmd/simtime/inet/route.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/time/time.h"
#include "lib/format/phrases.h"

#include <assert.h>
#include <ctype.h>
#include <netinet/udp.h>
#include <sys/param.h>

enum {
	RCVBUF_BYTES = 104 << 10,       /* the default SO_RCVBUF, which the kernel doubles */
	OVERHEAD_BYTES = 832,           /* what the kernel adds to the size of a queued datagram */
	IPV4_PAYLOAD_BYTES_MAX = 65507,
	IPV6_PAYLOAD_BYTES_MAX = 65527,
	DNS_PORT = 53,
	DNS_HEADER_BYTES = 12,
};

/* --- The receive queue --- */

bool udp_queue_is_full(const struct sock *s)
{
	const size_t rcvbuf = (unsigned)sockopt_int(s, SOL_SOCKET, SO_RCVBUF, RCVBUF_BYTES);

	return s->udp.queue_bytes > 2 * rcvbuf;
}

void udp_enqueue(struct sock *s, const struct packet *p, const char *data)
{
	const struct udp_datagram datagram = { .packet = *p, .arrival_us = clock_wall() / 1000 };

	if (s->family != AF_NETLINK && udp_queue_is_full(s)) {
		s->udp.drops++;
		return;
	}
	buf_add(&s->udp.queue, &datagram, sizeof(datagram));
	buf_add(&s->udp.queue, data, p->len);
	s->udp.queue_bytes += p->len + OVERHEAD_BYTES;
	pair_add_token(s);
}

static struct udp_datagram first_datagram(const struct sock *s)
{
	struct udp_datagram datagram;

	assert(s->udp.queue.len >= sizeof(datagram));
	memcpy(&datagram, s->udp.queue.at, sizeof(datagram));
	return datagram;
}

size_t udp_next_len(const struct sock *s)
{
	if (!s->udp.queue.len)
		return 0;
	return first_datagram(s).packet.len;
}

static void dequeue(struct sock *s)
{
	const size_t len = udp_next_len(s);

	assert(s->udp.queue_bytes >= len + OVERHEAD_BYTES);
	buf_drop(&s->udp.queue, sizeof(struct udp_datagram) + len);
	s->udp.queue_bytes -= len + OVERHEAD_BYTES;
}

/* --- Arrival --- */

/* A host has no name server, so a query is for a name that /etc/hosts lacks.  Each name is reported once. */
static void report_unknown_name(const char *query, size_t query_len)
{
	static struct buf reported;     /* each name between two newlines */
	char name[256] = "\n";
	size_t len = 1;

	/* The length before each label becomes a dot. */
	for (size_t at = DNS_HEADER_BYTES + 1; at < query_len && query[at] && len < sizeof(name) - 2; at++) {
		name[len] = query[at];
		if (!isgraph((unsigned char)name[len]))
			name[len] = '.';
		len++;
	}
	name[len] = '\n';
	if (len == 1 || strstr(name, ".arpa\n"))
		return;
	if (reported.len && memmem(reported.at, reported.len, name, len + 1))
		return;
	buf_add(&reported, name, len + 1);
	warn(PHRASE_NO_HOST "'%.*s'", (int)len - 1, name + 1);
}

static void reject(const struct packet *p, const char *data)
{
	const struct packet reply = { .type = PACKET_UNREACHABLE, .from = p->to, .to = p->from };

	if (sim.host && p->to.port == DNS_PORT && endpoint_is_own(&p->from))
		report_unknown_name(data, p->len);
	packet_send(&reply, nullptr);
}

void udp_input(const struct packet *p, const char *data)
{
	struct sock *s = port_lookup(p);

	if (p->type == PACKET_UNREACHABLE) {
		/* Only a connected socket gets the error. */
		if (s && s->state == TCP_ESTABLISHED) {
			s->error = ECONNREFUSED;
			pair_add_token(s);
		}
	} else if (s) {
		udp_enqueue(s, p, data);
	} else {
		reject(p, data);
	}
}

/* --- Sending --- */

/* Finds the route to the message's address, or else to the socket's peer. */
static int route_message(struct route *route, const struct sock *s, const struct thread *t, const struct message *m)
{
	struct endpoint to = s->remote;

	if (m->header.msg_name && m->header.msg_namelen) {
		const int result = sock_read_address(s, t, (uintptr_t)m->header.msg_name, m->header.msg_namelen, &to);

		if (result < 0)
			return result;
	} else if (s->state != TCP_ESTABLISHED) {
		return -EDESTADDRREQ;
	}
	if (!to.port)
		return -EINVAL;
	return route_find(route, s, &to);
}

static size_t payload_bytes_max(const struct endpoint *to)
{
	if (endpoint_is_v4(to))
		return IPV4_PAYLOAD_BYTES_MAX;
	return IPV6_PAYLOAD_BYTES_MAX;
}

/* The first part of a datagram decides its addresses and its control values. */
static int begin_datagram(struct sock *s, struct thread *t, const struct message *m)
{
	struct udp_sock *up = &s->udp;
	struct route route;
	const int error = route_message(&route, s, t, m);

	if (error)
		return error;
	if (m->bytes > payload_bytes_max(&route.to))
		return -EMSGSIZE;
	if (s->error)
		return -sock_error(s, t, (int)t->call.args[0]);
	if (up->write_shut)
		return -EPIPE;
	up->pending = true;
	up->pending_is_local = route.local;
	up->pending_header = (struct packet){ .type = PACKET_UDP, .from = route.from, .to = route.to, .owner = s->owner };
	udp_cmsg_send(s, t, m, &up->pending_header);
	return 0;
}

static int append_data(struct udp_sock *up, const struct thread *t, const struct message *m)
{
	if (up->pending_data.len + m->bytes > payload_bytes_max(&up->pending_header.to))
		return -EMSGSIZE;
	if (!message_get(m, t, 0, buf_room(&up->pending_data, m->bytes), m->bytes))
		return -EFAULT;
	up->pending_data.len += m->bytes;
	return 0;
}

static void drop_pending(struct udp_sock *up)
{
	up->pending = false;
	up->pending_data.len = 0;
}

int udp_push_pending(struct sock *s)
{
	struct udp_sock *up = &s->udp;
	struct packet *p = &up->pending_header;
	int error = 0;

	if (!up->pending)
		return 0;
	p->len = up->pending_data.len;
	if (real_is_receiver(s, p, up->pending_is_local))
		error = real_send(s, p, up->pending_data.at);
	else
		packet_send(p, up->pending_data.at);
	drop_pending(up);
	return error;
}

/* As on Linux, a part that cannot be appended discards the earlier parts too. */
static int send_datagram(struct sock *s, struct thread *t, const struct message *m)
{
	int error = 0;

	if (m->flags & MSG_OOB)
		return -EOPNOTSUPP;
	if (!s->udp.pending)
		error = begin_datagram(s, t, m);
	if (!error)
		error = append_data(&s->udp, t, m);
	if (error) {
		drop_pending(&s->udp);
		return error;
	}
	if ((m->flags & MSG_MORE) || sockopt_is_on(s, IPPROTO_UDP, UDP_CORK))
		return 0;
	return udp_push_pending(s);
}

static int send_to_netlink(struct sock *s, const struct thread *t, const struct message *m)
{
	static char request[UDP_BUFFER_BYTES];

	if (!message_get(m, t, 0, request, m->bytes))
		return -EFAULT;
	netlink_request(s, t->process, request, m->bytes);
	return 0;
}

long udp_sendmsg(struct sock *s, struct thread *t, const struct message *m)
{
	int error;

	if (m->bytes >= UDP_BUFFER_BYTES)
		return -EMSGSIZE;
	error = port_autobind(s);
	if (error)
		return error;
	if (s->family == AF_NETLINK)
		error = send_to_netlink(s, t, m);
	else
		error = send_datagram(s, t, m);
	if (error)
		return error;
	return (long)m->bytes;
}

/* --- Receiving --- */

/* Copies the first datagram to the program, and returns the call's result. */
static long copy_first(const struct sock *s, const struct thread *t, const struct message *m)
{
	const struct udp_datagram datagram = first_datagram(s);
	const struct packet *p = &datagram.packet;
	const size_t len = MIN(p->len, m->bytes);
	int error = 0;

	if (!message_put(m, t, s->udp.queue.at + sizeof(datagram), len))
		error = -EFAULT;
	else if (m->header.msg_name)
		error = sock_write_address(s, t, (uintptr_t)m->header.msg_name, m->name_len_at, &p->from);
	if (m->header_at)
		udp_cmsg_recv(s, t, m, &datagram);
	if (error)
		return error;
	if (m->flags & MSG_TRUNC)
		return (long)p->len;
	return (long)len;
}

long udp_recvmsg(struct sock *s, struct thread *t, const struct message *m)
{
	const int fd = (int)t->call.args[0];
	long result;

	if (s->error)
		return -sock_error(s, t, fd);
	if (!s->udp.queue.len) {
		if (s->read_shut && sock_blocks(s, m->flags))
			return 0;
		return -EAGAIN;
	}
	result = copy_first(s, t, m);
	if (!(m->flags & MSG_PEEK))
		dequeue(s);
	if (!s->udp.queue.len)
		pair_clear_tokens(t, fd);
	return result;
}
