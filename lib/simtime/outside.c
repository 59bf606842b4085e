/*
 * outside: finds the descriptors that lead out of the run: inherited ones, terminals, and sockets whose other end no
 * process of the run has opened.
 */
#include "lib/simtime/inside.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/sysmacros.h>

enum {
	GIVEN_MAX = 64,
	PORTS = 1 << 16, PIDS = 1 << 22,        /* Linux's limit */
	TERMINAL_MAJOR = 5,                     /* /dev/tty */
	NEW_TERMINAL = 2,                       /* /dev/ptmx: both ends belong to the run */
};

static struct { dev_t dev; ino_t ino; } given[GIVEN_MAX];
static size_t given_count;

/* Bitmaps of all ports and pids that the run ever had: a connection may be accepted after its client has exited. */
static uint8_t ports[PORTS / 8], pids[PIDS / 8];

static void add(uint8_t *set, unsigned i)
{
	set[i / 8] |= (uint8_t)(1 << i % 8);
}

static bool has(const uint8_t *set, unsigned i)
{
	return set[i / 8] >> i % 8 & 1;
}

void outside_open(void)
{
	struct stat st;

	for (int fd = 0; fd < 256 && given_count < GIVEN_MAX; fd++) {
		if (fstat(fd, &st) || S_ISREG(st.st_mode) || S_ISDIR(st.st_mode) || (S_ISCHR(st.st_mode) && major(st.st_rdev) == 1))
			continue;
		given[given_count].dev = st.st_dev;
		given[given_count++].ino = st.st_ino;
	}
}

bool outside_given(const struct stat *st)
{
	if (S_ISCHR(st->st_mode) && major(st->st_rdev) == TERMINAL_MAJOR && minor(st->st_rdev) != NEW_TERMINAL)
		return true;
	for (size_t i = 0; i < given_count; i++)
		if (given[i].dev == st->st_dev && given[i].ino == st->st_ino)
			return true;
	return false;
}

void outside_process(const struct process *p)
{
	if (p->pid < PIDS)
		add(pids, (unsigned)p->pid);
}

bool outside_knows(int pid)
{
	return pid < PIDS && has(pids, (unsigned)pid);
}

/* --- Sockets --- */

struct address { unsigned port; struct in6_addr ip; };

/* Returns false if the address is neither IPv4 nor IPv6. */
static bool address_of(const struct sockaddr_storage *from, struct address *a)
{
	const struct sockaddr_in *v4 = (const void *)from;
	const struct sockaddr_in6 *v6 = (const void *)from;

	memset(a, 0, sizeof(*a));
	if (from->ss_family == AF_INET) {
		a->port = ntohs(v4->sin_port);
		a->ip.s6_addr16[5] = 0xffff;
		a->ip.s6_addr32[3] = v4->sin_addr.s_addr;
	} else if (from->ss_family == AF_INET6) {
		a->port = ntohs(v6->sin6_port);
		a->ip = v6->sin6_addr;
	} else {
		return false;
	}
	return true;
}

static bool is_loopback(const struct in6_addr *ip)
{
	return IN6_IS_ADDR_LOOPBACK(ip) || (IN6_IS_ADDR_V4MAPPED(ip) && ip->s6_addr[12] == 127);
}

/* Calls getsockname or getpeername.  False: no address. */
static bool get_name(struct thread *t, int fd, long nr, struct sockaddr_storage *name)
{
	struct { struct sockaddr_storage name; socklen_t len; } n = { { 0 }, sizeof(*name) };
	const struct call c = { nr, { (uint64_t)fd, 0, offsetof(__typeof__(n), len) } };
	long result = descriptor_ask(t, c, 1U << 1 | 1U << 2, &n, sizeof(n));

	*name = n.name;
	return !result;
}

void outside_bound(struct thread *t, int fd)
{
	struct sockaddr_storage own;
	struct address a;

	if (get_name(t, fd, SYS_getsockname, &own) && address_of(&own, &a)) {
		add(ports, a.port);
		sim.internet = true;
	}
}

/*
 * A busy kernel may deliver packets late.  A CPU's packet queue is ordered, so all packets of the run have arrived once
 * a packet that the tracer sends to itself has.
 */
void outside_settle(void)
{
	static int own = -1;
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	const struct timeval most = { .tv_sec = 1 };
	socklen_t len = sizeof(a);
	char byte = 0;

	if (own < 0) {
		own = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
		if (bind(own, (void *)&a, len) || getsockname(own, (void *)&a, &len) || connect(own, (void *)&a, len) ||
		    setsockopt(own, SOL_SOCKET, SO_RCVTIMEO, &most, sizeof(most)))
			sim.internet = false;
	}
	if (send(own, &byte, 1, 0) == 1)
		(void)!recv(own, &byte, 1, 0);
}

/* Returns the pid of the process that has or had the other end of a Unix socket, or 0. */
static int peer_process(struct thread *t, int fd)
{
	struct { struct ucred who; socklen_t len; } p = { { 0 }, sizeof(p.who) };
	const struct call c = { SYS_getsockopt, { (uint64_t)fd, SOL_SOCKET, SO_PEERCRED, 0, offsetof(__typeof__(p), len) } };

	return descriptor_ask(t, c, 1U << 3 | 1U << 4, &p, sizeof(p)) ? 0 : p.who.pid;
}

/* A listener that accepted an outside connection counts as outside too. */
static void mark_listener(struct process *p)
{
	int fd = p->listener;

	for (; p && fd < KINDS_MAX; p = p->parent)
		if (p->kind[fd] == KIND_SOCKET)
			p->kind[fd] = KIND_OUTSIDE;
}

bool outside_peer(struct thread *t, int fd, const struct sockaddr_storage *to)
{
	struct sockaddr_storage own, peer;
	char name[INET6_ADDRSTRLEN];
	struct address here, there;
	bool v4;

	if (!get_name(t, fd, SYS_getsockname, &own) || (!get_name(t, fd, SYS_getpeername, &peer) && !to))
		return false;
	if (to)
		peer = *to;
	if (own.ss_family == AF_UNIX) {
		int pid = peer_process(t, fd);

		if (pid <= 0 || outside_knows(pid))
			return false;
		if (!to)
			mark_listener(t->process);
		run_unrepeatable("it speaks with process %d, which is outside", pid);
		return sim.outside = true;
	}
	if (!address_of(&own, &here) || !address_of(&peer, &there) ||
	    (has(ports, there.port) && (is_loopback(&there.ip) || !memcmp(&here.ip, &there.ip, sizeof(here.ip)))))
		return false;
	v4 = IN6_IS_ADDR_V4MAPPED(&there.ip);
	inet_ntop(v4 ? AF_INET : AF_INET6, &there.ip.s6_addr[v4 ? 12 : 0], name, sizeof(name));
	if (!to)
		mark_listener(t->process);
	run_unrepeatable("it speaks with %s:%u, which is outside", name, there.port);
	return sim.outside = true;
}
