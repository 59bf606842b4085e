/*
 * outside: finds the descriptors that lead out of the run: inherited ones, terminals, and sockets whose other end no
 * process of the run has opened.  The kernel has an IP connection only if cmd/simtime/inet does not emulate it.
 */
#include "cmd/simtime/kit/unrepeatable.h"
#include "cmd/simtime/tracer/tracer.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/sysmacros.h>

enum {
	INHERITED_MAX = 64,
	PIDS = 1 << 22,                         /* Linux's limit */
	MEMORY_MAJOR = 1,                       /* /dev/null and its relatives */
	TERMINAL_MAJOR = 5,                     /* /dev/tty */
	NEW_TERMINAL = 2,                       /* /dev/ptmx: both ends belong to the run */
};

static struct stat inherited[INHERITED_MAX];
static size_t inherited_count;

/* A bitmap of all pids that the run ever had: a connection may be accepted after its client has exited. */
static uint8_t pids[PIDS / 8];

void outside_open(void)
{
	for (int fd = 0; fd < 256 && inherited_count < INHERITED_MAX; fd++) {
		struct stat *st = &inherited[inherited_count];

		if (fstat(fd, st) || S_ISREG(st->st_mode) || S_ISDIR(st->st_mode))
			continue;
		if (!S_ISCHR(st->st_mode) || major(st->st_rdev) != MEMORY_MAJOR)
			inherited_count++;
	}
}

bool outside_is_inherited(const struct stat *st)
{
	if (S_ISCHR(st->st_mode) && major(st->st_rdev) == TERMINAL_MAJOR && minor(st->st_rdev) != NEW_TERMINAL)
		return true;
	for (size_t i = 0; i < inherited_count; i++)
		if (inherited[i].st_dev == st->st_dev && inherited[i].st_ino == st->st_ino)
			return true;
	return false;
}

void outside_add_own_pid(const struct process *p)
{
	pids[p->pid / 8] |= (uint8_t)(1 << p->pid % 8);
}

bool outside_is_own_pid(int pid)
{
	return pid < PIDS && pids[pid / 8] >> pid % 8 & 1;
}

/* --- Sockets --- */

void outside_report(const struct sockaddr_storage *peer)
{
	const struct sockaddr_in *v4 = (const void *)peer;
	const struct in6_addr *v6 = &((const struct sockaddr_in6 *)peer)->sin6_addr;
	char name[INET6_ADDRSTRLEN];

	if (peer->ss_family == AF_INET)
		inet_ntop(AF_INET, &v4->sin_addr, name, sizeof(name));
	else if (IN6_IS_ADDR_V4MAPPED(v6))
		inet_ntop(AF_INET, &v6->s6_addr32[3], name, sizeof(name));
	else
		inet_ntop(AF_INET6, v6, name, sizeof(name));
	mark_unrepeatable("it speaks with %s:%u, which is outside", name, ntohs(v4->sin_port));
	unrepeatable.outside_peer = true;
}

/* A listener that accepted an outside connection counts as outside too, also in the processes that it came from. */
static void mark_listener(struct process *acceptor)
{
	const int fd = acceptor->listener;

	if (fd >= CACHED_FDS_MAX)
		return;
	for (struct process *p = acceptor; p; p = p->parent)
		if (p->fd_kind[fd] == KIND_SOCKET)
			p->fd_kind[fd] = KIND_OUTSIDE;
}

bool outside_peer(struct thread *t, int fd, const struct sockaddr_storage *to)
{
	struct { struct sockaddr_storage name; socklen_t len; } peer = { { 0 }, sizeof(peer.name) };
	const struct call c = { SYS_getpeername, { (uint64_t)fd, 0, offsetof(typeof(peer), len) } };
	struct ucred who;

	if (to)
		peer.name = *to;
	else if (remote_fd_call(t, c, POINTER_ARG(1) | POINTER_ARG(2), &peer, sizeof(peer)))
		return false;
	if (peer.name.ss_family == AF_INET || peer.name.ss_family == AF_INET6) {
		outside_report(&peer.name);
		return true;
	}
	descriptor_option(t, fd, SO_PEERCRED, &who, sizeof(who));
	if (peer.name.ss_family != AF_UNIX || who.pid <= 0 || outside_is_own_pid(who.pid))
		return false;
	if (!to)
		mark_listener(t->process);
	mark_unrepeatable("it speaks with process %d, which is outside", who.pid);
	unrepeatable.outside_peer = true;
	return true;
}

void outside_report_wait(void)
{
	if (!unrepeatable.outside_peer)
		mark_unrepeatable("it waits for what is outside, so that time passes as it really does");
}
