/*
 * target: see tcp.h. A proxy to its own address would create connections endlessly. A proxy to a control socket would
 * let each of its clients add proxies. The check precedes every connection, because a name or a file can change.
 */
#include "cmd/netfault/realtime/tcp/tcp.h"

#include <string.h>
#include <sys/stat.h>

union any { struct sockaddr any; struct sockaddr_in four; struct sockaddr_in6 six; };

/* An IPv4 address is mapped to IPv6.  A wildcard counts as loopback, which is where a connection to it leads. */
static struct tcp_place place(const struct address *a, const union any *at)
{
	struct tcp_place p = {};
	struct stat file;

	if (!at)
		return stat(a->path, &file) ? p : (struct tcp_place){ .device = file.st_dev, .inode = file.st_ino };
	p.port = at->four.sin_port;     /* at the same offset in both families */
	if (at->any.sa_family == AF_INET6) {
		p.host = at->six.sin6_addr;
	} else {
		p.host.s6_addr32[2] = htonl(0xffff);
		p.host.s6_addr32[3] = at->four.sin_addr.s_addr;
	}
	if (IN6_IS_ADDR_UNSPECIFIED(&p.host))
		p.host = in6addr_loopback;
	if (IN6_IS_ADDR_V4MAPPED(&p.host) && !p.host.s6_addr32[3])
		p.host.s6_addr32[3] = htonl(INADDR_LOOPBACK);
	return p;
}

struct tcp_place tcp_place_of(const struct address *a, int listener)
{
	union any at = { .six = {} };

	getsockname(listener, &at.any, &(socklen_t){ sizeof(at) });
	return place(a, a->is_unix ? nullptr : &at);
}

int tcp_forbidden(const struct tcp_worker_options *c, const struct tcp_state *s, const struct addrinfo *host)
{
	struct tcp_place to = place(&s->server, host ? (const void *)host->ai_addr : nullptr);

	for (size_t i = 0; i < c->controls; i++)
		if (!memcmp(&to, &c->control[i], sizeof(to)))
			return TCP_TO_CONTROL;
	return memcmp(&to, &s->own, sizeof(to)) ? 0 : TCP_TO_ITSELF;
}

const char *tcp_error_text(int why)
{
	if (why == TCP_TO_ITSELF)
		return "this is the server's own address";
	if (why == TCP_TO_CONTROL)
		return "a proxy must not lead to the control socket";
	return why < 0 ? gai_strerror(why) : strerror(why);
}
