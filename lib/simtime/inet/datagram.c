/* datagram: UDP, as udp(7) describes it.  A host's netlink sockets use the same queues. */
#include "lib/simtime/inet/inside.h"

#include <ctype.h>

enum {
	QUEUE_BYTES = 104 << 10,        /* the default SO_RCVBUF, which the kernel doubles */
	OVERHEAD_BYTES = 832,           /* what the kernel adds to the size of a queued datagram */
	HOPS = 64, CONTROL_BYTES_MAX = 512, DNS_PORT = 53, DNS_HEADER_BYTES = 12,
};

/* --- Arrival --- */

void datagram_queue(struct sock *s, const struct packet *p, const char *data)
{
	struct packet queued = *p;

	if (s->queue_bytes > 2 * (size_t)(unsigned)option_of(s, SOL_SOCKET, SO_RCVBUF, QUEUE_BYTES))
		return;
	queued.stamp_us = clock_wall() / 1000;
	buf_add(&s->queue, &queued, sizeof(queued));
	buf_add(&s->queue, data, p->len);
	s->queue_bytes += p->len + OVERHEAD_BYTES;
	sock_add_token(s);
}

/* A host has no name server, so a query is for a name that /etc/hosts lacks.  Each name is reported once. */
static void report_name(const struct packet *p, const char *query)
{
	static struct buf reported;
	char name[256] = "\n";
	size_t len = 1;

	for (size_t at = DNS_HEADER_BYTES + 1; at < p->len && query[at] && len < sizeof(name) - 2; at++)
		name[len++] = isgraph((unsigned char)query[at]) ? query[at] : '.';
	name[len] = '\n';
	if (len == 1 || strstr(name, ".arpa\n") || (reported.len && memmem(reported.at, reported.len, name, len + 1)))
		return;
	buf_add(&reported, name, len + 1);
	warn("no host has the name '%.*s'", (int)len - 1, name + 1);
}

void datagram_take(const struct packet *p, const char *data)
{
	struct sock *s = port_find(p);

	if (p->type == PACKET_UDP && s) {
		datagram_queue(s, p, data);
	} else if (p->type == PACKET_UDP) {
		if (sim.host && p->to.port == DNS_PORT && endpoint_host(&p->from) == hosts.own)
			report_name(p, data);
		packet_send(&(struct packet){ .type = PACKET_UNREACHABLE, .from = p->to, .to = p->from }, NULL);
	} else if (s && s->state == TCP_ESTABLISHED) {
		s->error = ECONNREFUSED;
		sock_add_token(s);
	}
}

/* --- Sending --- */

/* Takes the hop limit, the traffic class and the source address from the control messages. */
static void get_control(struct packet *p, const struct thread *t, const struct message *m)
{
	union { struct cmsghdr aligned; char bytes[CONTROL_BYTES_MAX + sizeof(struct in6_pktinfo)]; } control = { 0 };
	const size_t len = earlier(m->header.msg_controllen, CONTROL_BYTES_MAX);
	struct msghdr h = { .msg_control = &control, .msg_controllen = len };

	if (!len || !tracee_get(t, (uintptr_t)m->header.msg_control, &control, len))
		return;
	for (struct cmsghdr *c = CMSG_FIRSTHDR(&h); c; c = CMSG_NXTHDR(&h, c)) {
		const bool v4 = c->cmsg_level == IPPROTO_IP;
		struct endpoint source = { .ip = endpoint_any4 };

		if (!v4 && c->cmsg_level != IPPROTO_IPV6)
			continue;
		if (c->cmsg_type == (v4 ? IP_TTL : IPV6_HOPLIMIT))
			p->hops = *CMSG_DATA(c);
		if (c->cmsg_type == (v4 ? IP_TOS : IPV6_TCLASS))
			p->tos = *CMSG_DATA(c);
		if (c->cmsg_type == (v4 ? IP_PKTINFO : IPV6_PKTINFO))
			memcpy(source.ip.s6_addr + (v4 ? 12 : 0), CMSG_DATA(c) + (v4 ? sizeof(int) : 0), v4 ? 4 : 16);
		if (!endpoint_is_any(&source))
			p->from.ip = source.ip;
	}
}

long datagram_send(struct sock *s, struct thread *t, const struct message *m)
{
	static char data[DATAGRAM_BYTES_MAX];
	struct packet p = { .type = PACKET_UDP, .to = s->there, .len = m->bytes };
	const bool named = m->header.msg_name && m->header.msg_namelen;
	long result;
	bool v4;

	if (m->bytes >= sizeof(data))
		return -EMSGSIZE;
	if (!message_get(m, t, 0, data, m->bytes))
		return -EFAULT;
	if ((result = port_need(s)))
		return result;
	if (s->family == AF_NETLINK) {
		interfaces_reply(s, data, m->bytes);
		return (long)m->bytes;
	}
	if (m->flags & MSG_OOB)
		return -EOPNOTSUPP;
	if (!named && s->state != TCP_ESTABLISHED)
		return -EDESTADDRREQ;
	if (named && (result = endpoint_get(&p.to, t, s, (uintptr_t)m->header.msg_name, m->header.msg_namelen)) < 0)
		return result;
	if ((result = p.to.port ? endpoint_route(s, &p.to, &p.from) : -EINVAL) < 0)
		return result;
	v4 = endpoint_is_v4(&p.to);
	if (m->bytes > (v4 ? 65507 : 65527))
		return -EMSGSIZE;
	if (s->error || s->tcp.fin_queued)
		return s->error ? -sock_take_error(s, t, (int)t->call.a[0]) : -EPIPE;
	p.hops = v4 ? option_of(s, IPPROTO_IP, IP_TTL, 0) : option_of(s, IPPROTO_IPV6, IPV6_UNICAST_HOPS, 0);
	p.tos = v4 ? option_of(s, IPPROTO_IP, IP_TOS, 0) : option_of(s, IPPROTO_IPV6, IPV6_TCLASS, 0);
	get_control(&p, t, m);
	if (!sim.host && (result = real_send(s, &p, data, result)) != -ESRCH)
		return result;
	packet_send(&p, data);
	return (long)m->bytes;
}

/* --- Receiving --- */

struct control { const struct sock *sock; char bytes[CONTROL_BYTES_MAX]; size_t len, room; int flags; };

/* Adds a control message if its option is set.  It is truncated to fit, as recvmsg(2) says. */
static void add(struct control *c, int level, int option, int type, const void *data, size_t len)
{
	const size_t room = c->room - c->len;
	const struct cmsghdr header = { earlier(CMSG_LEN(len), room), level, type };

	if (!option_of(c->sock, level, option, 0))
		return;
	c->flags |= room < CMSG_LEN(len) ? MSG_CTRUNC : 0;
	if (room < sizeof(header))
		return;
	memcpy(c->bytes + c->len, &header, sizeof(header));
	memcpy(c->bytes + c->len + sizeof(header), data, len);
	c->len += earlier(CMSG_SPACE(len), room);
}

static void put_control(const struct sock *s, const struct thread *t, const struct message *m, const struct packet *p)
{
	const int interface = endpoint_host(&p->from) == hosts.own ? 1 : 2, hops = p->hops > 0 ? p->hops : HOPS;
	const struct in_addr to4 = { p->to.ip.s6_addr32[3] };
	const uint64_t us[] = { p->stamp_us / 1000000, p->stamp_us % 1000000 }, ns[] = { us[0], us[1] * 1000 };
	struct control c = { .sock = s, .room = m->header.msg_control ? m->header.msg_controllen : 0 };

	add(&c, SOL_SOCKET, SO_TIMESTAMP, SCM_TIMESTAMP, us, sizeof(us));
	add(&c, SOL_SOCKET, SO_TIMESTAMPNS, SCM_TIMESTAMPNS, ns, sizeof(ns));
	add(&c, IPPROTO_IPV6, IPV6_RECVPKTINFO, IPV6_PKTINFO, &(struct in6_pktinfo){ p->to.ip, (unsigned)interface },
	    sizeof(struct in6_pktinfo));
	if (endpoint_is_v4(&p->to)) {
		add(&c, IPPROTO_IP, IP_PKTINFO, IP_PKTINFO, &(struct in_pktinfo){ interface, to4, to4 },
		    sizeof(struct in_pktinfo));
		add(&c, IPPROTO_IP, IP_RECVTTL, IP_TTL, &hops, sizeof(hops));
		add(&c, IPPROTO_IP, IP_RECVTOS, IP_TOS, &p->tos, 1);
	} else {
		add(&c, IPPROTO_IPV6, IPV6_RECVHOPLIMIT, IPV6_HOPLIMIT, &hops, sizeof(hops));
		add(&c, IPPROTO_IPV6, IPV6_RECVTCLASS, IPV6_TCLASS, &p->tos, sizeof(p->tos));
	}
	c.flags |= p->len > m->bytes ? MSG_TRUNC : 0;
	tracee_store(t, (uintptr_t)m->header.msg_control, c.bytes, c.len);
	tracee_store(t, m->header_at + offsetof(struct msghdr, msg_controllen), &c.len, sizeof(c.len));
	tracee_store(t, m->header_at + offsetof(struct msghdr, msg_flags), &c.flags, sizeof(c.flags));
}

static struct packet first_of(const struct sock *s)
{
	struct packet p = { .len = 0 };

	if (s->queue.len)
		memcpy(&p, s->queue.at, sizeof(p));
	return p;
}

size_t datagram_next_bytes(const struct sock *s)
{
	return first_of(s).len;
}

long datagram_receive(struct sock *s, struct thread *t, const struct message *m)
{
	const struct packet p = first_of(s);
	const size_t len = earlier(p.len, m->bytes);
	long result = 0;

	if (s->error)
		return -sock_take_error(s, t, (int)t->call.a[0]);
	if (!s->queue.len)
		return s->read_shut && !s->nonblocking && !(m->flags & MSG_DONTWAIT) ? 0 : -EAGAIN;
	if (!message_put(m, t, s->queue.at + sizeof(p), len))
		result = -EFAULT;
	else if (m->header.msg_name)
		result = endpoint_put(&p.from, t, s, (uintptr_t)m->header.msg_name, m->name_len_at);
	if (m->header_at)
		put_control(s, t, m, &p);
	if (!(m->flags & MSG_PEEK)) {
		buf_drop(&s->queue, sizeof(p) + p.len);
		s->queue_bytes -= p.len + OVERHEAD_BYTES;
	}
	if (!s->queue.len)
		sock_clear_tokens(t);
	return result ? result : (long)(m->flags & MSG_TRUNC ? p.len : len);
}
