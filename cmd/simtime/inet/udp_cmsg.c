/*
 * udp_cmsg: the control messages of datagrams, as in cmsg(3), ip(7) and ipv6(7).
 *
 * Unknown control messages are ignored.  The hop limit and the traffic class reach only a receiver on the same host.
 */
#include "cmd/simtime/inet/interfaces.h"
#include "cmd/simtime/inet/options.h"
#include "cmd/simtime/inet/udp.h"

#include <sys/param.h>

enum { CONTROL_BYTES_MAX = 512, DEFAULT_HOPS = 64 };

/* --- Sending --- */

static void set_source(struct packet *p, const struct endpoint *source)
{
	if (!endpoint_is_any(source))
		p->from.ip = source->ip;
}

static void parse_ipv4(struct packet *p, int type, const unsigned char *data)
{
	struct endpoint source = endpoint_any(true);

	if (type == IP_TTL) {
		p->hops = *data;
	} else if (type == IP_TOS) {
		p->tos = *data;
	} else if (type == IP_PKTINFO) {
		memcpy(&source.ip.s6_addr32[3], data + offsetof(struct in_pktinfo, ipi_spec_dst), sizeof(in_addr_t));
		set_source(p, &source);
	}
}

static void parse_ipv6(struct packet *p, int type, const unsigned char *data)
{
	struct endpoint source = endpoint_any(false);

	if (type == IPV6_HOPLIMIT) {
		p->hops = *data;
	} else if (type == IPV6_TCLASS) {
		p->tos = *data;
	} else if (type == IPV6_PKTINFO) {
		memcpy(&source.ip, data + offsetof(struct in6_pktinfo, ipi6_addr), sizeof(source.ip));
		set_source(p, &source);
	}
}

static void parse_control(struct packet *p, const struct thread *t, const struct message *m)
{
	/* The padding keeps the value of a truncated last message inside the buffer. */
	union {
		char bytes[CONTROL_BYTES_MAX + sizeof(struct in6_pktinfo)];
		struct cmsghdr aligned;
	} control = { .bytes = {} };
	const size_t len = MIN(m->header.msg_controllen, CONTROL_BYTES_MAX);
	struct msghdr header = { .msg_control = &control, .msg_controllen = len };

	if (!len || !tracee_read(t, (uintptr_t)m->header.msg_control, &control, len))
		return;
	for (struct cmsghdr *c = CMSG_FIRSTHDR(&header); c; c = CMSG_NXTHDR(&header, c)) {
		if (c->cmsg_level == IPPROTO_IP)
			parse_ipv4(p, c->cmsg_type, CMSG_DATA(c));
		else if (c->cmsg_level == IPPROTO_IPV6)
			parse_ipv6(p, c->cmsg_type, CMSG_DATA(c));
	}
}

void udp_cmsg_send(const struct sock *s, const struct thread *t, const struct message *m, struct packet *p)
{
	if (endpoint_is_v4(&p->to)) {
		p->hops = sockopt_int(s, IPPROTO_IP, IP_TTL, 0);
		p->tos = sockopt_int(s, IPPROTO_IP, IP_TOS, 0);
	} else {
		p->hops = sockopt_int(s, IPPROTO_IPV6, IPV6_UNICAST_HOPS, 0);
		p->tos = sockopt_int(s, IPPROTO_IPV6, IPV6_TCLASS, 0);
	}
	parse_control(p, t, m);
}

/* --- Receiving --- */

struct control {
	const struct sock *sock;
	char bytes[CONTROL_BYTES_MAX];
	size_t len, capacity;           /* capacity: of the program's buffer */
	int flags;                      /* for msg_flags */
};

/* Adds a control message if its option is set.  It is truncated to fit, as recvmsg(2) specifies. */
static void put_cmsg(struct control *c, int level, int option, int type, const void *data, size_t len)
{
	const size_t room = c->capacity - c->len;
	const struct cmsghdr header = { .cmsg_len = MIN(CMSG_LEN(len), room), .cmsg_level = level, .cmsg_type = type };

	if (!sockopt_is_on(c->sock, level, option))
		return;
	if (room < CMSG_LEN(len))
		c->flags |= MSG_CTRUNC;
	if (room < sizeof(header))
		return;
	memcpy(c->bytes + c->len, &header, sizeof(header));
	memcpy(c->bytes + c->len + sizeof(header), data, len);
	c->len += MIN(CMSG_SPACE(len), room);
}

static void put_timestamps(struct control *c, uint64_t arrival_us)
{
	const struct timeval tv = { .tv_sec = (time_t)(arrival_us / 1000000), .tv_usec = (long)(arrival_us % 1000000) };
	const struct timespec ts = { .tv_sec = tv.tv_sec, .tv_nsec = tv.tv_usec * 1000 };

	put_cmsg(c, SOL_SOCKET, SO_TIMESTAMP, SCM_TIMESTAMP, &tv, sizeof(tv));
	put_cmsg(c, SOL_SOCKET, SO_TIMESTAMPNS, SCM_TIMESTAMPNS, &ts, sizeof(ts));
}

static void put_ip_fields(struct control *c, const struct packet *p)
{
	const int interface = interface_towards(&p->from);
	const struct in_addr to4 = endpoint_ipv4(&p->to);
	const struct in_pktinfo info4 = { .ipi_ifindex = interface, .ipi_spec_dst = to4, .ipi_addr = to4 };
	const struct in6_pktinfo info6 = { .ipi6_addr = p->to.ip, .ipi6_ifindex = (unsigned)interface };
	const uint8_t tos = (uint8_t)p->tos;
	int hops = p->hops;

	if (hops <= 0)
		hops = DEFAULT_HOPS;
	put_cmsg(c, IPPROTO_IPV6, IPV6_RECVPKTINFO, IPV6_PKTINFO, &info6, sizeof(info6));
	if (endpoint_is_v4(&p->to)) {
		put_cmsg(c, IPPROTO_IP, IP_PKTINFO, IP_PKTINFO, &info4, sizeof(info4));
		put_cmsg(c, IPPROTO_IP, IP_RECVTTL, IP_TTL, &hops, sizeof(hops));
		put_cmsg(c, IPPROTO_IP, IP_RECVTOS, IP_TOS, &tos, sizeof(tos));
	} else {
		put_cmsg(c, IPPROTO_IPV6, IPV6_RECVHOPLIMIT, IPV6_HOPLIMIT, &hops, sizeof(hops));
		put_cmsg(c, IPPROTO_IPV6, IPV6_RECVTCLASS, IPV6_TCLASS, &p->tos, sizeof(p->tos));
	}
}

void udp_cmsg_recv(const struct sock *s, const struct thread *t, const struct message *m,
		   const struct udp_datagram *datagram)
{
	struct control c = { .sock = s };

	if (m->header.msg_control)
		c.capacity = m->header.msg_controllen;
	put_timestamps(&c, datagram->arrival_us);
	put_ip_fields(&c, &datagram->packet);
	if (datagram->packet.len > m->bytes)
		c.flags |= MSG_TRUNC;
	tracee_write(t, (uintptr_t)m->header.msg_control, c.bytes, c.len);
	tracee_write(t, m->header_at + offsetof(struct msghdr, msg_controllen), &c.len, sizeof(c.len));
	tracee_write(t, m->header_at + offsetof(struct msghdr, msg_flags), &c.flags, sizeof(c.flags));
}
