/* sock: the table of emulated sockets, and the Unix socket pairs that stand for them. */
#include "lib/simtime/inet/inside.h"
#include "lib/simtime/copies.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/un.h>
#include <unistd.h>

enum {
	RECENT = 1 << 12,
	PLUG_BYTES = 4096,              /* a Unix socket is not writable while a quarter of its buffer is in use */
	PAIR_BYTES = 104 << 10,         /* stream data in the pair; the kernel doubles this */
	EVENTS_MAX = 256,
};

struct sock *socks;
static struct sock **socks_end = &socks;
static size_t sock_count, sweep_at;
static struct sock *by_inode[RECENT], *by_id[RECENT];   /* caches in front of the list */

/* `watch` has the tracer's descriptors.  `held` has the program's ends, and the kernel drops each at its last close. */
static int watch = -1, held = -1;

/* --- The table --- */

static void mark_held(void)
{
	FILE *info = fopen(KERNEL_PATH("/proc/self/fdinfo/%d", held), "re");
	char line[256];
	void *s;

	if (!info)
		die(EXIT_SYSTEM, "cannot list the program's sockets: %s", strerror(errno));
	while (fgets(line, sizeof(line), info))
		if (sscanf(line, "tfd: %*d events: %*x data: %p", &s) == 1)
			((struct sock *)s)->marked = true;
	fclose(info);
}

/* Frees the sockets that neither the program nor the network needs. */
static void sweep(void)
{
	mark_held();
	for (struct sock *s = *(socks_end = &socks); s; s = *socks_end) {
		if (s->marked || s->fd >= 0 || s->state != TCP_CLOSE || s->listener) {
			s->marked = false;
			socks_end = &s->next;
			continue;
		}
		*socks_end = s->next;
		sock_count--;
		buf_release(&s->queue);
		free(s->option);
		free(s);
	}
	sweep_at = 2 * sock_count + 32;
	memset(by_inode, 0, sizeof(by_inode));
	memset(by_id, 0, sizeof(by_id));
}

struct sock *sock_new(int family, bool datagrams)
{
	struct sock *s = must_calloc(1, sizeof(*s));

	if (watch < 0 && ((watch = epoll_create1(EPOLL_CLOEXEC)) < 0 || (held = epoll_create1(EPOLL_CLOEXEC)) < 0))
		die(EXIT_SYSTEM, "cannot watch sockets: %s", strerror(errno));
	*s = (struct sock){ .family = family, .datagrams = datagrams, .state = TCP_CLOSE, .fd = -1, .real = -1 };
	s->here.ip = s->chosen.ip = family == AF_INET ? endpoint_any4 : in6addr_any;
	*socks_end = s;
	socks_end = &s->next;
	sock_count++;
	return s;
}

static struct sock *find(uint64_t inode)
{
	struct sock **recent = &by_inode[inode % RECENT];

	if (!*recent || (*recent)->inode != inode)
		for (*recent = socks; *recent && (*recent)->inode != inode;)
			*recent = (*recent)->next;
	return *recent;
}

bool inet_has(uint64_t inode)
{
	return find(inode);
}

struct sock *sock_of(const struct thread *t, int fd)
{
	return socks && descriptor_kind(t, fd) == KIND_INET ? find(descriptor_inode(t, fd)) : NULL;
}

bool inet_is_outside(const struct thread *t, int fd)
{
	const struct sock *s = sock_of(t, fd);

	return s && s->outside;
}

static bool is_for(const struct sock *s, const struct packet *p)
{
	return s->tcp.id == p->id && s->state != TCP_CLOSE && endpoint_is(&s->here, &p->to) &&
		endpoint_is(&s->there, &p->from);
}

struct sock *sock_of_packet(const struct packet *p)
{
	struct sock **recent = &by_id[(p->id + p->to.port) % RECENT];

	if (!*recent || !is_for(*recent, p))
		for (*recent = socks; *recent && !is_for(*recent, p);)
			*recent = (*recent)->next;
	return *recent;
}

void sock_demote(struct sock *s)
{
	for (struct process *p = sim.processes; p && s->open; p = p->next)
		for (int fd = 0; fd < KINDS_MAX; fd++)
			if (p->kind[fd] == KIND_OPEN && p->known[fd].inode == s->inode)
				p->kind[fd] = KIND_STREAM;
	s->open = false;
}

/* --- The pair --- */

static void set_buffer(int fd, int bytes)
{
	setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof(bytes));
}

void sock_resize(const struct sock *s)
{
	set_buffer(s->fd, (int)earlier((unsigned)option_of(s, SOL_SOCKET, SO_RCVBUF, PAIR_BYTES), PAIR_BYTES));
}

void sock_watch(struct sock *s, int fd, int operation, uint32_t events)
{
	if (epoll_ctl(watch, operation, fd, &(struct epoll_event){ .events = events, .data.ptr = s }))
		die(EXIT_SYSTEM, "cannot watch a socket: %s", strerror(errno));
}

/*
 * The thread creates its own end, and the tracer connects a copy of it to its own listener.  That takes a quarter of
 * the stops of descriptor_give.  Returns the thread's descriptor, or -1 if the system does not allow this.
 */
static long connect_pair(struct thread *t, int flags, int pair[2])
{
	static struct sockaddr_un name = { .sun_family = AF_UNIX };
	static socklen_t len = sizeof(name);
	static int listener = -1;
	struct ucred peer = { 0 };
	long fd;

	if (listener < 0) {
		listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
		/* Linux chooses a free abstract name. */
		if (bind(listener, (void *)&name, sizeof(name.sun_family)) || listen(listener, SOMAXCONN) ||
		    getsockname(listener, (void *)&name, &len))
			len = 0;
	}
	fd = len ? call_make_other(t, (struct call){ SYS_socket, { AF_UNIX, (uint64_t)(SOCK_STREAM | flags) } }) : -1;
	if (fd < 0)
		return -1;
	pair[0] = descriptor_copy(t->process, (int)fd);
	pair[1] = connect(pair[0], (void *)&name, len) ? -1 : accept4(listener, NULL, NULL, SOCK_CLOEXEC);
	getsockopt(pair[1], SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) });
	descriptor_found(t, (int)fd, KIND_UNKNOWN);
	if (peer.pid == getpid())
		return fd;
	len = 0;
	close(pair[0]);
	close(pair[1]);
	call_make_other(t, (struct call){ SYS_close, { (uint64_t)fd } });
	return -1;
}

long sock_attach(struct sock *s, struct thread *t, int at, int flags)
{
	const int nonblocking = s->nonblocking ? SOCK_NONBLOCK : 0;
	struct stat st;
	int pair[2];
	long fd = sim.host && at < 0 ? connect_pair(t, flags | nonblocking, pair) : -1;

	if (fd < 0 && socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | nonblocking, 0, pair))
		return -ENFILE;
	set_buffer(pair[0], 2 * PLUG_BYTES);
	option_apply(s, pair[0], true);
	if (write(pair[0], "", 1) != 1 || fstat(pair[0], &st))
		fd = -ENOBUFS;
	else if (fd < 0)
		fd = descriptor_give(t, pair[0], at, flags);
	if (fd >= 0) {
		epoll_ctl(held, EPOLL_CTL_ADD, pair[0], &(struct epoll_event){ .data.ptr = s });
		sock_watch(s, pair[1], EPOLL_CTL_ADD, 0);
		s->inode = st.st_ino;
		s->fd = pair[1];
		sock_resize(s);
		by_inode[s->inode % RECENT] = s;
	} else {
		close(pair[1]);
	}
	close(pair[0]);
	return fd;
}

/* Reads what the program's end has sent, except for `left` bytes. */
static void drain(struct sock *s, int left)
{
	char bytes[PLUG_BYTES + 2];

	recv(s->fd, bytes, (size_t)((s->plugged ? PLUG_BYTES + 2 : 1) - left), MSG_DONTWAIT);
	s->plugged = false;
	sim.changed = true;
}

void sock_detach(struct sock *s)
{
	if (s->fd < 0)
		return;
	/* Received data stays readable after a reset, so the pair makes room for a whole window. */
	set_buffer(s->fd, PAIR_BYTES + WINDOW_BYTES_MAX);
	stream_give(s);
	if (!s->error)
		drain(s, 0);
	close(s->fd);
	s->fd = -1;
	s->plugged = s->backed_up = false;
	sim.changed = true;
}

/* The last byte is sent by itself, because the kernel accounts for a whole send until all of it is read. */
void sock_plug(struct sock *s, struct thread *t, int fd)
{
	static char plug[PLUG_BYTES];

	for (size_t n = PLUG_BYTES; n && !s->plugged && s->fd >= 0; n /= PLUG_BYTES)
		descriptor_ask(t, (struct call){ SYS_sendto, { (uint64_t)fd, 0, n, MSG_DONTWAIT } }, 1U << 1, plug, n);
	s->plugged = s->fd >= 0;
}

void sock_unplug(struct sock *s)
{
	if (s->plugged)
		drain(s, 1);
}

/* Each token is an edge for EPOLLET.  If the pair is full, the socket is readable anyway. */
void sock_add_token(struct sock *s)
{
	send(s->fd, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
	sim.changed = true;
}

void sock_clear_tokens(struct thread *t)
{
	char tokens[PLUG_BYTES];
	const struct call read_all = { SYS_recvfrom, { t->call.a[0], 0, sizeof(tokens), MSG_DONTWAIT } };

	descriptor_ask(t, read_all, 1U << 1, tokens, sizeof(tokens));
}

int sock_take_error(struct sock *s, struct thread *t, int fd)
{
	int error = s->error, of_pair;

	if (error && s->datagrams && !s->queue.len)
		sock_clear_tokens(t);
	if (error)
		descriptor_option(t, fd, SO_ERROR, &of_pair, sizeof(of_pair));
	s->error = 0;
	return error;
}

/* --- Events --- */

int inet_descriptor(void)
{
	return watch;
}

static void serve(struct sock *s, uint32_t events)
{
	if (events & EPOLLHUP && s->fd >= 0)
		stream_close(s, events & EPOLLERR);
	else if (events & EPOLLOUT)
		stream_give(s);
	else if (s->real >= 0)
		real_receive(s);
}

void inet_pump(void)
{
	static uint64_t pumped;
	struct epoll_event event[EVENTS_MAX];
	int count = EVENTS_MAX;

	if (sim.host && pumped == sim.epoch)
		return;
	pumped = sim.epoch;
	while (watch >= 0 && count == EVENTS_MAX) {
		count = epoll_wait(watch, event, EVENTS_MAX, 0);
		for (int i = 0; i < count; i++)
			serve(event[i].data.ptr, event[i].events);
		packets_settle();
	}
	if (sock_count > sweep_at)
		sweep();
}
