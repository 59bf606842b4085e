/* address: see address.h */
#include "lib/base/os/address.h"
#include "lib/core/kit/digits.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

static int parse_unix(struct address *a, const char *path, const char **why)
{
	size_t len = strlen(path);

	a->is_unix = true;
	*why = len ? "the path is too long for a socket: the limit is 107 bytes" : "the path is empty";
	if (!len || len >= sizeof(a->path))
		return -1;
	memcpy(a->path, path, len + 1);
	return 0;
}

static int parse_tcp(struct address *a, const char *text, const char **why)
{
	const char *colon = strrchr(text, ':');
	size_t host = colon ? (size_t)(colon - text) : 0;
	uint64_t port;
	const char *end = colon ? digits_read(colon + 1, NULL, &port) : NULL;

	*why = "must be tcp:HOST:PORT";
	if (!end || *end || port > 65535 || strlen(colon + 1) >= sizeof(a->port))
		return -1;
	memcpy(a->port, colon + 1, strlen(colon + 1) + 1);
	if (host >= 2 && text[0] == '[' && text[host - 1] == ']') {
		text++;
		host -= 2;
	}
	if (!host || host > ADDRESS_HOST_BYTES_MAX)
		return -1;
	memcpy(a->host, text, host);
	a->host[host] = '\0';
	return 0;
}

/* What is behind `tcp:`, or `tcp://` as in a URL; NULL: the text begins otherwise. */
static const char *behind(const char *text, const char *kind)
{
	size_t len = strlen(kind);

	if (strncmp(text, kind, len) != 0)
		return NULL;
	return text + len + (strncmp(text + len, "//", 2) ? 0 : 2);
}

/* `HOST:PORT` alone: no path, and no IPv6 number without its brackets. */
static bool is_bare(const char *text)
{
	const char *host = *text == '[' ? strchr(text, ']') : text;

	return host && strchr(host, ':') && strchr(host, ':') == strrchr(host, ':') && !strchr(text, '/');
}

int address_parse(struct address *a, const char *text, const char **why)
{
	const char *path = behind(text, "unix:"), *place = behind(text, "tcp:");

	*a = (struct address){ .text = text };
	if (path)
		return parse_unix(a, path, why);
	if (place)
		return parse_tcp(a, place, why);
	if (is_bare(text) && !parse_tcp(a, text, why))
		return 0;
	*why = "must be unix:PATH or tcp:HOST:PORT";
	if (behind(text, "tls:"))
		*why = "TLS is not supported here: a client reaches a host with 'faultline-host connect COMMAND'";
	return -1;
}

/* `tls:7000` is a port of the host named tls. */
int address_parse_tls(struct address *a, const char *text, const char **why)
{
	if (!address_parse(a, text, why))
		return 0;
	if (!behind(text, "tls:"))
		return -1;
	a->is_tls = !parse_tcp(a, behind(text, "tls:"), why);
	*why = "must be tls:HOST:PORT";
	return a->is_tls ? 0 : -1;
}

const char *address_list_wrong(const char *text)
{
	char one[ADDRESS_BYTES_MAX + 1];
	struct address address;
	const char *why;
	size_t len;

	if (strlen(text) > ADDRESS_LIST_BYTES_MAX)
		return "these are too many addresses";
	for (;; text += len + 1) {
		len = strcspn(text, ",");
		if (len >= sizeof(one))
			return "an address is too long";
		memcpy(one, text, len);
		one[len] = '\0';
		if (address_parse(&address, one, &why))
			return why;
		if (!text[len])
			return NULL;
	}
}

/* --- Unix --- */

static struct sockaddr_un unix_name(const struct address *a)
{
	struct sockaddr_un name = { .sun_family = AF_UNIX };

	memcpy(name.sun_path, a->path, strlen(a->path) + 1);
	return name;
}

/* Its file is there and nobody accepts: left by a process that was killed. */
static bool unix_abandoned(const struct sockaddr_un *name)
{
	struct stat st;
	int fd, refused;

	if (lstat(name->sun_path, &st) || !S_ISSOCK(st.st_mode))
		return false;
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return false;
	refused = connect(fd, (const struct sockaddr *)name, sizeof(*name)) && errno == ECONNREFUSED;
	close(fd);
	return refused;
}

static int unix_bind(int fd, const struct sockaddr_un *name)
{
	if (!bind(fd, (const struct sockaddr *)name, sizeof(*name)))
		return 0;
	if (errno != EADDRINUSE)
		return -1;
	if (!unix_abandoned(name) || unlink(name->sun_path)) {
		errno = EADDRINUSE;
		return -1;
	}
	return bind(fd, (const struct sockaddr *)name, sizeof(*name));
}

/* --- Both --- */

static int tcp_bind(int fd, const struct addrinfo *at)
{
	int on = 1;

	/* The address of a server that ended a moment ago is free. */
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	return bind(fd, at->ai_addr, at->ai_addrlen);
}

static int give_up(int fd)
{
	int saved = errno;

	close(fd);
	errno = saved;
	return -1;
}

/* A socket of the first of the host's addresses that takes it. */
static int tcp_socket(const struct address *a, bool to_listen, const char **why)
{
	struct addrinfo want = { .ai_socktype = SOCK_STREAM, .ai_flags = to_listen ? AI_PASSIVE : 0 }, *all;
	int fd = -1, rc = getaddrinfo(a->host, a->port, &want, &all);

	if (rc) {
		*why = gai_strerror(rc);
		if (rc != EAI_SYSTEM)
			errno = 0;
		return -1;
	}
	for (const struct addrinfo *at = all; at && fd < 0; at = at->ai_next) {
		fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC | (to_listen ? SOCK_NONBLOCK : 0), 0);
		if (fd >= 0 && (to_listen ? tcp_bind(fd, at) : connect(fd, at->ai_addr, at->ai_addrlen)))
			fd = give_up(fd);
	}
	freeaddrinfo(all);
	return fd;
}

static int unix_socket(const struct address *a, bool to_listen)
{
	struct sockaddr_un name = unix_name(a);
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | (to_listen ? SOCK_NONBLOCK : 0), 0);

	if (fd >= 0 && (to_listen ? unix_bind(fd, &name) : connect(fd, (const struct sockaddr *)&name, sizeof(name))))
		return give_up(fd);
	return fd;
}

int address_listen(const struct address *a, const char **why)
{
	int fd = a->is_unix ? unix_socket(a, true) : tcp_socket(a, true, why);

	return fd >= 0 && listen(fd, SOMAXCONN) ? give_up(fd) : fd;
}

int address_connect(const struct address *a, const char **why)
{
	int fd = a->is_unix ? unix_socket(a, false) : tcp_socket(a, false, why);

	if (fd >= 0 && !a->is_unix)
		address_no_delay(fd);
	return fd;
}

int address_connect_begin(const struct address *a, const struct addrinfo *host)
{
	struct sockaddr_un name = unix_name(a);
	const struct sockaddr *to = host ? host->ai_addr : (const struct sockaddr *)&name;
	socklen_t len = host ? host->ai_addrlen : sizeof(name);
	int fd = socket(host ? host->ai_family : AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return -1;
	address_no_delay(fd);
	return connect(fd, to, len) && errno != EINPROGRESS ? give_up(fd) : fd;
}

int address_connect_again(int fd)
{
	struct sockaddr_storage to = { 0 };
	struct addrinfo host = { .ai_addr = (struct sockaddr *)&to, .ai_addrlen = sizeof(to) };

	if (getpeername(fd, host.ai_addr, &host.ai_addrlen))
		return -1;
	host.ai_family = to.ss_family;
	return address_connect_begin(&(struct address){ 0 }, &host);
}

int address_error(int fd)
{
	int error = 0;
	socklen_t len = sizeof(error);

	return getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) ? errno : error;
}

static unsigned port_of(const struct sockaddr_storage *at)
{
	if (at->ss_family == AF_INET6)
		return ntohs(((const struct sockaddr_in6 *)at)->sin6_port);
	return at->ss_family == AF_INET ? ntohs(((const struct sockaddr_in *)at)->sin_port) : 0;
}

unsigned address_port(int fd)
{
	struct sockaddr_storage at;
	socklen_t len = sizeof(at);

	return getsockname(fd, (struct sockaddr *)&at, &len) ? 0 : port_of(&at);
}

bool address_is_own(int fd)
{
	struct sockaddr_storage at;
	socklen_t len = sizeof(at);
	const struct in6_addr *six = &((struct sockaddr_in6 *)&at)->sin6_addr;

	if (getsockname(fd, (struct sockaddr *)&at, &len))
		return false;
	if (at.ss_family == AF_INET6)
		return IN6_IS_ADDR_LOOPBACK(six) || (IN6_IS_ADDR_V4MAPPED(six) && six->s6_addr[12] == IN_LOOPBACKNET);
	return at.ss_family != AF_INET || ntohl(((struct sockaddr_in *)&at)->sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
}

struct place { char host[INET6_ADDRSTRLEN + 20], port[8]; };    /* in numbers; the host may have an interface */

static bool find_place(int fd, bool far, struct place *p)
{
	struct sockaddr_storage at = { 0 };
	struct sockaddr *any = (struct sockaddr *)&at;
	socklen_t len = sizeof(at);

	if (far ? getpeername(fd, any, &len) : getsockname(fd, any, &len))
		return false;
	return !getnameinfo(any, len, p->host, sizeof(p->host), p->port, sizeof(p->port), NI_NUMERICHOST | NI_NUMERICSERV);
}

bool address_leads_to(int fd, int listener)
{
	struct place here, there, at;
	struct ucred who;
	socklen_t len = sizeof(who);

	/* Of a Unix socket. */
	if (!getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &who, &len) && who.pid == getpid())
		return true;
	if (!find_place(fd, false, &here) || !find_place(fd, true, &there) || !find_place(listener, false, &at) ||
	    strcmp(at.port, there.port) != 0)
		return false;
	return !strcmp(at.host, there.host) ||
	       ((!strcmp(at.host, "0.0.0.0") || !strcmp(at.host, "::")) && !strcmp(here.host, there.host));
}

void address_no_delay(int fd)
{
	int on = 1;

	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
}

/* Linux doubles SO_SNDBUF. */
void address_limit_unsent(int fd, int bytes)
{
	if (setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &bytes, sizeof(bytes)))
		setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &(int){ bytes / 2 }, sizeof(int));
}

static void keep_alive(int fd, int idle_s, int every_s, bool takes)
{
	int on = 1, dead_ms = ADDRESS_DEAD_MS;
	int times = 3;

	setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof(idle_s));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &every_s, sizeof(every_s));
	setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &times, sizeof(times));
	if (takes)
		setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &dead_ms, sizeof(dead_ms));
}

void address_keep_alive(int fd, bool takes)
{
	keep_alive(fd, 2, 1, takes);
}

void address_tune_remote(int fd, bool is_peer)
{
	const int unsent_bytes = 128 << 10;

	address_no_delay(fd);
	keep_alive(fd, 5, 2, is_peer);
	if (!is_peer)
		setsockopt(fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_bytes, sizeof(unsent_bytes));
}

struct address_host address_remote_host(int fd)
{
	struct address_host host;
	struct place there;

	snprintf(host.text, sizeof(host.text), "%s", find_place(fd, true, &there) ? there.host : "?");
	return host;
}
