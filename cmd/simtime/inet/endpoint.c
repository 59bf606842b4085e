/* endpoint: see endpoint.h. */
#include "cmd/simtime/inet/endpoint.h"
#include "cmd/simtime/kit/config.h"

#include <linux/netlink.h>

enum { HOST_NUMBER_BYTES = 2 };         /* the last bytes of a host's address */

struct endpoint endpoint_any(bool v4)
{
	struct endpoint e = { .ip = IN6ADDR_ANY_INIT };

	if (v4)
		e.ip.s6_addr16[5] = 0xffff;
	return e;
}

static struct endpoint from_ipv4(in_addr_t address)
{
	struct endpoint e = endpoint_any(true);

	e.ip.s6_addr32[3] = address;
	return e;
}

struct endpoint endpoint_loopback(bool v4)
{
	if (v4)
		return from_ipv4(htonl(INADDR_LOOPBACK));
	return (struct endpoint){ .ip = IN6ADDR_LOOPBACK_INIT };
}

struct endpoint endpoint_of_host(unsigned number, bool v4)
{
	struct endpoint e = { .ip.s6_addr = { HOST_NET6 } };

	if (v4)
		return from_ipv4(htonl(HOST_NET4 + number));
	e.ip.s6_addr32[3] = htonl(number);
	return e;
}

/* --- Properties --- */

bool endpoint_is_v4(const struct endpoint *e)
{
	return IN6_IS_ADDR_V4MAPPED(&e->ip);
}

bool endpoint_is_any(const struct endpoint *e)
{
	if (endpoint_is_v4(e))
		return endpoint_ipv4(e).s_addr == INADDR_ANY;
	return IN6_IS_ADDR_UNSPECIFIED(&e->ip);
}

bool endpoint_is_loopback(const struct endpoint *e)
{
	if (endpoint_is_v4(e))
		return e->ip.s6_addr[12] == IN_LOOPBACKNET;
	return IN6_IS_ADDR_LOOPBACK(&e->ip);
}

bool endpoint_is_on_link(const struct endpoint *e)
{
	const struct endpoint first = endpoint_of_host(1, endpoint_is_v4(e));

	return !memcmp(&e->ip, &first.ip, sizeof(e->ip) - HOST_NUMBER_BYTES);
}

bool endpoint_equal(const struct endpoint *a, const struct endpoint *b)
{
	return a->port == b->port && IN6_ARE_ADDR_EQUAL(&a->ip, &b->ip);
}

unsigned endpoint_host(const struct endpoint *e)
{
	const unsigned number = ntohs(e->ip.s6_addr16[7]);

	if (endpoint_is_loopback(e))
		return hosts.own;
	if (endpoint_is_on_link(e) && number <= hosts.count)
		return number;
	return 0;
}

bool endpoint_is_own(const struct endpoint *e)
{
	return endpoint_host(e) == hosts.own;
}

/* --- The forms of the socket API --- */

int endpoint_family(const struct endpoint *e)
{
	if (endpoint_is_v4(e))
		return AF_INET;
	return AF_INET6;
}

struct in_addr endpoint_ipv4(const struct endpoint *e)
{
	return (struct in_addr){ e->ip.s6_addr32[3] };
}

struct endpoint endpoint_from_sockaddr(const void *sockaddr)
{
	const struct sockaddr_in *v4 = sockaddr;
	const struct sockaddr_in6 *v6 = sockaddr;
	struct endpoint e;

	if (v4->sin_family == AF_INET6)
		return (struct endpoint){ v6->sin6_addr, ntohs(v6->sin6_port) };
	e = from_ipv4(v4->sin_addr.s_addr);
	e.port = ntohs(v4->sin_port);
	return e;
}

socklen_t endpoint_to_sockaddr(struct sockaddr_storage *to, int family, const struct endpoint *e)
{
	const uint16_t port = htons(e->port);

	switch (family) {
	case AF_NETLINK:
		*(struct sockaddr_nl *)to = (struct sockaddr_nl){ .nl_family = AF_NETLINK, .nl_pid = e->port };
		return sizeof(struct sockaddr_nl);
	case AF_INET:
		*(struct sockaddr_in *)to =
			(struct sockaddr_in){ .sin_family = AF_INET, .sin_port = port, .sin_addr = endpoint_ipv4(e) };
		return sizeof(struct sockaddr_in);
	default:
		*(struct sockaddr_in6 *)to =
			(struct sockaddr_in6){ .sin6_family = AF_INET6, .sin6_port = port, .sin6_addr = e->ip };
		return sizeof(struct sockaddr_in6);
	}
}
