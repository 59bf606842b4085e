/* endpoint: socket addresses, and the routes to them. */
#include "lib/simtime/inet/inside.h"

#include <linux/netlink.h>

enum { NET_BITS = 16, RFC2133_BYTES = 24 };     /* the shortest sockaddr_in6 has no scope */

const struct in6_addr endpoint_any4 = { .s6_addr = { [10] = 0xff, 0xff } };

bool endpoint_is_v4(const struct endpoint *e)
{
	return IN6_IS_ADDR_V4MAPPED(&e->ip);
}

bool endpoint_is_any(const struct endpoint *e)
{
	return IN6_IS_ADDR_UNSPECIFIED(&e->ip) || IN6_ARE_ADDR_EQUAL(&e->ip, &endpoint_any4);
}

static bool is_loopback(const struct endpoint *e)
{
	return endpoint_is_v4(e) ? e->ip.s6_addr[12] == IN_LOOPBACKNET : IN6_IS_ADDR_LOOPBACK(&e->ip);
}

bool endpoint_is(const struct endpoint *a, const struct endpoint *b)
{
	return a->port == b->port && IN6_ARE_ADDR_EQUAL(&a->ip, &b->ip);
}

/* Host 0 is loopback. */
struct endpoint endpoint_of_host(unsigned number, bool v4)
{
	struct endpoint e = { .ip = v4 ? endpoint_any4 : (struct in6_addr){ .s6_addr = { number ? HOST_NET6 : 0 } } };

	e.ip.s6_addr32[3] = htonl(!v4 ? (number ? number : 1) : number ? HOST_NET4 + number : INADDR_LOOPBACK);
	return e;
}

/* True if the address is in the hosts' network, whether or not a host has it. */
static bool is_on_link(const struct endpoint *e)
{
	const struct endpoint first = endpoint_of_host(1, endpoint_is_v4(e));

	return !memcmp(&e->ip, &first.ip, sizeof(e->ip) - NET_BITS / 8);
}

unsigned endpoint_host(const struct endpoint *e)
{
	const unsigned number = ntohs(e->ip.s6_addr16[7]);

	return is_loopback(e) ? hosts.own : is_on_link(e) && number <= hosts.count ? number : 0;
}

int endpoint_route(const struct sock *s, struct endpoint *to, struct endpoint *from)
{
	const bool v4 = endpoint_is_v4(to), has_source = !endpoint_is_any(&s->here);
	struct endpoint source = endpoint_of_host(0, v4);
	int local = 1;

	if (endpoint_is_any(to))
		to->ip = has_source && v4 ? s->here.ip : source.ip;
	if (has_source ? v4 != endpoint_is_v4(&s->here) : v4 && option_of(s, IPPROTO_IPV6, IPV6_V6ONLY, 0))
		return -ENETUNREACH;
	if (!is_loopback(to) && !sim.host) {
		local = real_route(to, &source);
	} else if (!is_loopback(to)) {
		if (!endpoint_host(to))
			return is_on_link(to) ? -EHOSTUNREACH : -ENETUNREACH;
		source = endpoint_of_host(hosts.own, v4);
		local = endpoint_host(to) == hosts.own;
	}
	*from = (struct endpoint){ has_source ? s->here.ip : source.ip, s->here.port };
	return !local && is_loopback(from) ? -EINVAL : local;
}

/* --- The forms of the socket API --- */

struct endpoint endpoint_from(const void *sockaddr)
{
	const struct sockaddr_in *v4 = sockaddr;
	const struct sockaddr_in6 *v6 = sockaddr;
	struct endpoint e = { endpoint_any4, ntohs(v4->sin_port) };

	if (v4->sin_family == AF_INET6)
		e.ip = v6->sin6_addr;
	else
		e.ip.s6_addr32[3] = v4->sin_addr.s_addr;
	return e;
}

socklen_t endpoint_to(struct sockaddr_storage *to, int family, const struct endpoint *e)
{
	const uint16_t port = htons(e->port);

	if (family == AF_NETLINK) {
		*(struct sockaddr_nl *)to = (struct sockaddr_nl){ .nl_family = AF_NETLINK, .nl_pid = e->port };
		return sizeof(struct sockaddr_nl);
	}
	if (family == AF_INET) {
		*(struct sockaddr_in *)to = (struct sockaddr_in){ AF_INET, port, { e->ip.s6_addr32[3] }, { 0 } };
		return sizeof(struct sockaddr_in);
	}
	*(struct sockaddr_in6 *)to = (struct sockaddr_in6){ AF_INET6, port, 0, e->ip, 0 };
	return sizeof(struct sockaddr_in6);
}

int endpoint_get(struct endpoint *e, const struct thread *t, const struct sock *s, uint64_t at, uint64_t len)
{
	struct sockaddr_storage a = { 0 };
	bool mapped;

	len = (socklen_t)len;
	if (len < sizeof(a.ss_family) || len > sizeof(a))
		return -EINVAL;
	if (!tracee_get(t, at, &a, len))
		return -EFAULT;
	*e = endpoint_from(&a);
	if (a.ss_family == AF_UNSPEC)
		return 1;
	/* An IPv6 datagram socket also takes an IPv4 destination. */
	mapped = a.ss_family == AF_INET && s->datagrams && t->call.nr != SYS_bind;
	if (len < (s->family == AF_INET || mapped ? sizeof(struct sockaddr_in) : RFC2133_BYTES))
		return -EINVAL;
	return a.ss_family == s->family || mapped ? 0 : -EAFNOSUPPORT;
}

int endpoint_put(const struct endpoint *e, const struct thread *t, const struct sock *s, uint64_t at, uint64_t len_at)
{
	struct sockaddr_storage a;
	const socklen_t len = endpoint_to(&a, s->family, e);
	int room;

	if (!tracee_get(t, len_at, &room, sizeof(room)))
		return -EFAULT;
	if (room < 0)
		return -EINVAL;
	room = (int)earlier((size_t)room, len);
	return tracee_store(t, at, &a, (size_t)room) && tracee_store(t, len_at, &len, sizeof(len)) ? 0 : -EFAULT;
}
