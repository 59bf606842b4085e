/*
 * target: see tcp.h. A proxy to its own address would create connections endlessly. A proxy to a control socket would
 * let each of its clients add proxies. The check precedes every connection, because a name or a file can change.
 */
#include "lib/netfault/tcp/tcp.h"

#include <string.h>
#include <sys/stat.h>

/* An IPv4 address is mapped to IPv6.  A wildcard counts as loopback, which is where a connection to it leads. */
static struct tcp_place place(const struct address *a, const struct sockaddr *at)
{
	struct tcp_place p = { 0 };
	struct stat file;

	if (a->is_unix)
		return stat(a->path, &file) ? p : (struct tcp_place){ .device = file.st_dev, .inode = file.st_ino };
	p.port = ((const struct sockaddr_in *)at)->sin_port;    /* at the same offset in both families */
	if (at->sa_family == AF_INET6) {
		p.host = ((const struct sockaddr_in6 *)at)->sin6_addr;
	} else {
		p.host.s6_addr32[2] = htonl(0xffff);
		p.host.s6_addr32[3] = ((const struct sockaddr_in *)at)->sin_addr.s_addr;
	}
	if (IN6_IS_ADDR_UNSPECIFIED(&p.host))
		p.host = in6addr_loopback;
	if (IN6_IS_ADDR_V4MAPPED(&p.host) && !p.host.s6_addr32[3])
		p.host.s6_addr32[3] = htonl(INADDR_LOOPBACK);
	return p;
}

struct tcp_place tcp_place_of(const struct address *a, int listener)
{
	struct sockaddr_storage at = { 0 };

	getsockname(listener, (struct sockaddr *)&at, &(socklen_t){ sizeof(at) });
	return place(a, (struct sockaddr *)&at);
}

int tcp_forbidden(const struct tcp_carrier *c, const struct tcp_state *s, const struct addrinfo *host)
{
	struct tcp_place to = place(&s->server, host ? host->ai_addr : NULL);

	for (size_t i = 0; i < c->controls; i++)
		if (!memcmp(&to, &c->control[i], sizeof(to)))
			return TCP_TO_CONTROL;
	return memcmp(&to, &s->own, sizeof(to)) ? 0 : TCP_TO_ITSELF;
}

const char *tcp_error_text(int why)
{
	if (why >= TCP_TO_ITSELF)
		return why == TCP_TO_ITSELF ? "this is the server's own address" : "a proxy must not lead to the control socket";
	return why < 0 ? gai_strerror(why) : strerror(why);
}
