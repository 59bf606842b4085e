/*
 * outside: finds the descriptors that lead out of the run: inherited ones, terminals, and sockets whose other end no
 * process of the run has opened.  The kernel has an IP connection only if lib/simtime/inet does not emulate it.
 */
#include "lib/simtime/inside.h"
#include "lib/simtime/copies.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/sysmacros.h>

enum {
	GIVEN_MAX = 64,
	PIDS = 1 << 22,                         /* Linux's limit */
	TERMINAL_MAJOR = 5,                     /* /dev/tty */
	NEW_TERMINAL = 2,                       /* /dev/ptmx: both ends belong to the run */
};

static struct stat given[GIVEN_MAX];
static size_t given_count;

/* A bitmap of all pids that the run ever had: a connection may be accepted after its client has exited. */
static uint8_t pids[PIDS / 8];

void outside_open(void)
{
	for (int fd = 0; fd < 256 && given_count < GIVEN_MAX; fd++) {
		struct stat *st = &given[given_count];

		given_count += !fstat(fd, st) && !S_ISREG(st->st_mode) && !S_ISDIR(st->st_mode) &&
			!(S_ISCHR(st->st_mode) && major(st->st_rdev) == 1);
	}
}

bool outside_given(const struct stat *st)
{
	if (S_ISCHR(st->st_mode) && major(st->st_rdev) == TERMINAL_MAJOR && minor(st->st_rdev) != NEW_TERMINAL)
		return true;
	for (size_t i = 0; i < given_count; i++)
		if (given[i].st_dev == st->st_dev && given[i].st_ino == st->st_ino)
			return true;
	return false;
}

void outside_process(const struct process *p)
{
	pids[p->pid / 8] |= (uint8_t)(1 << p->pid % 8);
}

bool outside_knows(int pid)
{
	return pid < PIDS && pids[pid / 8] >> pid % 8 & 1;
}

/* --- Sockets --- */

void outside_report(const struct sockaddr_storage *peer)
{
	const struct sockaddr_in *v4 = (const void *)peer;
	const struct in6_addr *v6 = &((const struct sockaddr_in6 *)peer)->sin6_addr;
	const bool mapped = peer->ss_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(v6);
	char name[INET6_ADDRSTRLEN];

	inet_ntop(mapped ? AF_INET : peer->ss_family,
		  peer->ss_family == AF_INET ? (const void *)&v4->sin_addr : v6->s6_addr + (mapped ? 12 : 0),
		  name, sizeof(name));
	run_unrepeatable("it speaks with %s:%u, which is outside", name, ntohs(v4->sin_port));
	sim.outside = true;
}

bool outside_peer(struct thread *t, int fd, const struct sockaddr_storage *to)
{
	struct { struct sockaddr_storage name; socklen_t len; } peer = { { 0 }, sizeof(peer.name) };
	const struct call c = { SYS_getpeername, { (uint64_t)fd, 0, offsetof(__typeof__(peer), len) } };
	struct ucred who;

	if (to)
		peer.name = *to;
	else if (descriptor_ask(t, c, 1U << 1 | 1U << 2, &peer, sizeof(peer)))
		return false;
	if (peer.name.ss_family == AF_INET || peer.name.ss_family == AF_INET6) {
		outside_report(&peer.name);
		return true;
	}
	descriptor_option(t, fd, SO_PEERCRED, &who, sizeof(who));
	if (peer.name.ss_family != AF_UNIX || who.pid <= 0 || outside_knows(who.pid))
		return false;
	/* A listener that accepted an outside connection counts as outside too. */
	for (struct process *p = t->process; !to && p && t->process->listener < KINDS_MAX; p = p->parent)
		if (p->kind[t->process->listener] == KIND_SOCKET)
			p->kind[t->process->listener] = KIND_OUTSIDE;
	run_unrepeatable("it speaks with process %d, which is outside", who.pid);
	return sim.outside = true;
}
