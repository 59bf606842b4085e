/*
 * sock: see sock.h.
 *
 * The table is a list in order of creation, which makes every search deterministic.  Two direct-mapped caches make
 * the frequent searches fast.  An entry of a cache is checked before it is used.
 */
#include "cmd/simtime/inet/sock.h"
#include "cmd/simtime/inet/pair.h"
#include "lib/base/err.h"

#include <sys/param.h>

enum {
	CACHE_SLOTS = 1 << 12,
	COLLECT_SLACK = 32,             /* new sockets between two collections, at least */
	RFC2133_BYTES = 24,             /* the shortest sockaddr_in6 has no scope */
};

struct sock *sock_list;
static struct sock **list_end = &sock_list;
static size_t sock_count, collect_above;
static struct sock *by_inode[CACHE_SLOTS], *by_id[CACHE_SLOTS];

/* --- The table --- */

struct sock *sock_new(int family, bool datagrams)
{
	static uint64_t created;
	struct sock *s = must_calloc(1, sizeof(*s));

	pair_init();
	s->cookie = ++created;
	s->family = family;
	s->datagrams = datagrams;
	s->state = TCP_CLOSE;
	s->local = endpoint_any(family == AF_INET);
	s->requested = s->local;
	s->pair.fd = -1;
	s->real_fd = -1;

	*list_end = s;
	list_end = &s->next;
	sock_count++;
	return s;
}

static void sock_free(struct sock *s)
{
	buf_release(&s->udp.queue);
	buf_release(&s->udp.pending_data);
	free(s->options);
	free(s);
	sock_count--;
}

static bool is_needed(const struct sock *s)
{
	return s->pair.held || s->pair.fd >= 0 || s->state != TCP_CLOSE || s->listener;
}

void sock_collect(void)
{
	struct sock **link = &sock_list;

	if (sock_count <= collect_above)
		return;
	pair_mark_held();
	while (*link) {
		struct sock *s = *link;

		if (is_needed(s)) {
			link = &s->next;
		} else {
			*link = s->next;
			sock_free(s);
		}
	}
	list_end = link;
	collect_above = 2 * sock_count + COLLECT_SLACK;
	memset(by_inode, 0, sizeof(by_inode));
	memset(by_id, 0, sizeof(by_id));
}

void sock_set_inode(struct sock *s, uint64_t inode)
{
	s->pair.inode = inode;
	by_inode[inode % CACHE_SLOTS] = s;
}

static struct sock *sock_of_inode(uint64_t inode)
{
	struct sock **cached = &by_inode[inode % CACHE_SLOTS];
	struct sock *s = sock_list;

	if (*cached && (*cached)->pair.inode == inode)
		return *cached;
	while (s && s->pair.inode != inode)
		s = s->next;
	*cached = s;
	return s;
}

struct sock *sock_of_fd(const struct thread *t, int fd)
{
	if (!sock_list || descriptor_kind(t, fd) != KIND_INET)
		return nullptr;
	return sock_of_inode(descriptor_inode(t, fd));
}

static bool is_connection_of(const struct sock *s, const struct packet *p)
{
	if (s->tcp.id != p->id || s->state == TCP_CLOSE || s->datagrams)
		return false;
	return endpoint_equal(&s->local, &p->to) && endpoint_equal(&s->remote, &p->from);
}

struct sock *sock_of_packet(const struct packet *p)
{
	struct sock **cached = &by_id[(p->id + p->to.port) % CACHE_SLOTS];
	struct sock *s = sock_list;

	if (*cached && is_connection_of(*cached, p))
		return *cached;
	while (s && !is_connection_of(s, p))
		s = s->next;
	*cached = s;
	return s;
}

bool inet_has(uint64_t inode)
{
	return sock_of_inode(inode) != nullptr;
}

bool inet_is_outside(const struct thread *t, int fd)
{
	const struct sock *s = sock_of_fd(t, fd);

	return s && s->outside;
}

/* --- Steps that several calls share --- */

/* Lowers the kind of the socket's descriptors to `kind`, which has a shorter fast path or none. */
static void limit_fast_path(struct sock *s, enum fd_kind kind)
{
	for (struct process *p = tasks.processes; p; p = p->next)
		for (int fd = 0; fd < CACHED_FDS_MAX; fd++)
			if (p->fd_kind[fd] > kind && p->fd_info[fd].inode == s->pair.inode)
				p->fd_kind[fd] = (uint8_t)kind;
	s->untrapped_writes = false;
}

void sock_trap_writes(struct sock *s)
{
	if (s->untrapped_writes)
		limit_fast_path(s, KIND_STREAM);
}

void sock_trap_all(struct sock *s)
{
	limit_fast_path(s, KIND_INET);
}

int sock_error(struct sock *s, struct thread *t, int fd)
{
	const int error = s->error;

	if (!error)
		return 0;
	if (s->datagrams && !s->udp.queue.len)
		pair_clear_tokens(t, fd);
	pair_clear_error(t, fd);
	s->error = 0;
	return error;
}

bool sock_blocks(const struct sock *s, int flags)
{
	return !s->nonblocking && !(flags & MSG_DONTWAIT);
}

long sock_wait(const struct sock *s, struct thread *t, int fd, short events, int flags)
{
	if (!sock_blocks(s, flags))
		return sock_partial_result(t, -EAGAIN);
	wait_for_descriptor(t, fd, events);
	return SOCK_NO_RESULT;
}

long sock_partial_result(const struct thread *t, long otherwise)
{
	if (t->progress)
		return (long)t->progress;
	return otherwise;
}

/* --- Addresses in the program's memory --- */

int sock_read_address(const struct sock *s, const struct thread *t, uint64_t at, uint64_t len, struct endpoint *e)
{
	struct sockaddr_storage address = {};
	const socklen_t bytes = (socklen_t)len;
	int family = s->family;

	if (bytes < sizeof(address.ss_family) || bytes > sizeof(address))
		return -EINVAL;
	if (!tracee_read(t, at, &address, bytes))
		return -EFAULT;
	*e = endpoint_from_sockaddr(&address);
	if (address.ss_family == AF_UNSPEC)
		return SOCK_ADDRESS_UNSPEC;

	/* An IPv6 datagram socket also accepts an IPv4 destination. */
	if (address.ss_family == AF_INET && s->datagrams && t->call.nr != SYS_bind)
		family = AF_INET;
	if (family == AF_INET && bytes < sizeof(struct sockaddr_in))
		return -EINVAL;
	if (family != AF_INET && bytes < RFC2133_BYTES)
		return -EINVAL;
	if (address.ss_family != family)
		return -EAFNOSUPPORT;
	return 0;
}

int sock_write_address(const struct sock *s, const struct thread *t, uint64_t at, uint64_t len_at,
		       const struct endpoint *e)
{
	struct sockaddr_storage address;
	const socklen_t len = endpoint_to_sockaddr(&address, s->family, e);
	int room;

	if (!tracee_read(t, len_at, &room, sizeof(room)))
		return -EFAULT;
	if (room < 0)
		return -EINVAL;
	if (!tracee_write(t, at, &address, MIN((socklen_t)room, len)))
		return -EFAULT;
	if (!tracee_write(t, len_at, &len, sizeof(len)))
		return -EFAULT;
	return 0;
}
