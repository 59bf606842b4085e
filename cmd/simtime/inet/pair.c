/* pair: see pair.h. */
#include "cmd/simtime/inet/pair.h"
#include "cmd/simtime/inet/options.h"
#include "cmd/simtime/kit/config.h"

#include <linux/sockios.h>
#include <stdio.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/un.h>
#include <unistd.h>

enum {
	PLUG_BYTES = 4096,              /* a Unix socket is not writable while a quarter of its buffer is in use */
	STREAM_BYTES = 104 << 10,       /* of data in the pair; the kernel doubles this */
	CHUNK_BYTES = 4096,             /* of a read for the tracer, which may borrow the thread's stack */
};

/* The tracer's descriptors of both ends, while it sets up a pair. */
struct ends {
	int program, tracer;
};

static int event_epoll = -1;            /* has the tracer's descriptors */
static int held_epoll = -1;             /* has the program's ends; the kernel drops each at its last close */

/* --- The epoll instances --- */

void pair_init(void)
{
	if (event_epoll >= 0)
		return;
	event_epoll = epoll_create1(EPOLL_CLOEXEC);
	held_epoll = epoll_create1(EPOLL_CLOEXEC);
	if (event_epoll < 0 || held_epoll < 0)
		die(EXIT_SYSTEM, "cannot watch sockets: %s", strerror(errno));
}

int inet_descriptor(void)
{
	return event_epoll;
}

static void change_watch(struct sock *s, int fd, int operation, uint32_t events)
{
	struct epoll_event event = { .events = events, .data.ptr = s };

	if (epoll_ctl(event_epoll, operation, fd, &event))
		die(EXIT_SYSTEM, "cannot watch a socket: %s", strerror(errno));
}

void pair_watch(struct sock *s, int fd, uint32_t events)
{
	change_watch(s, fd, EPOLL_CTL_ADD, events);
}

void pair_watch_for_room(struct sock *s, bool awaits_room)
{
	if (s->pair.awaits_room == awaits_room)
		return;
	s->pair.awaits_room = awaits_room;
	if (awaits_room)
		change_watch(s, s->pair.fd, EPOLL_CTL_MOD, EPOLLOUT);
	else
		change_watch(s, s->pair.fd, EPOLL_CTL_MOD, 0);
}

void pair_mark_held(void)
{
	FILE *info = fopen(PROCFS_PATH("/proc/self/fdinfo/%d", held_epoll), "re");
	char line[256];
	void *data;

	if (!info)
		die(EXIT_SYSTEM, "cannot list the program's sockets: %s", strerror(errno));
	for (struct sock *s = sock_list; s; s = s->next)
		s->pair.held = false;
	while (fgets(line, sizeof(line), info))
		if (sscanf(line, "tfd: %*d events: %*x data: %p", &data) == 1)
			((struct sock *)data)->pair.held = true;
	fclose(info);
}

/* --- Buffer sizes --- */

static void set_send_buffer(int fd, int bytes)
{
	setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof(bytes));
}

void pair_resize(const struct sock *s)
{
	const unsigned requested = (unsigned)sockopt_int(s, SOL_SOCKET, SO_RCVBUF, STREAM_BYTES);

	set_send_buffer(s->pair.fd, (int)MIN(requested, STREAM_BYTES));
}

void pair_enlarge(const struct sock *s, int bytes)
{
	set_send_buffer(s->pair.fd, STREAM_BYTES + bytes);
}

/* --- Opening --- */

/* A listener of the tracer, to which it connects the program's ends. */
static struct {
	int fd;
	struct sockaddr_un name;
	socklen_t name_len;
	bool failed;
} rendezvous = { .fd = -1, .name.sun_family = AF_UNIX, .name_len = sizeof(struct sockaddr_un) };

static bool open_rendezvous(void)
{
	struct sockaddr *name = (struct sockaddr *)&rendezvous.name;

	rendezvous.fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	/* Linux chooses a free abstract name. */
	if (bind(rendezvous.fd, name, sizeof(name->sa_family)) || listen(rendezvous.fd, SOMAXCONN))
		return false;
	return !getsockname(rendezvous.fd, name, &rendezvous.name_len);
}

/* Connects ends->program to a new ends->tracer.  Any process can connect to the listener, so the peer is checked. */
static bool connect_ends(struct ends *ends)
{
	struct ucred peer;
	socklen_t len = sizeof(peer);

	ends->tracer = -1;
	if (connect(ends->program, (struct sockaddr *)&rendezvous.name, rendezvous.name_len))
		return false;
	ends->tracer = accept4(rendezvous.fd, nullptr, nullptr, SOCK_CLOEXEC);
	if (getsockopt(ends->tracer, SOL_SOCKET, SO_PEERCRED, &peer, &len))
		return false;
	return peer.pid == getpid();
}

/*
 * The thread creates its own end, and the tracer connects a copy of it.  That takes a quarter of the stops that passing
 * a descriptor takes.  Returns the thread's descriptor, or -1 if the system does not allow this.
 */
static long create_in_thread(struct thread *t, int flags, struct ends *ends)
{
	long fd;

	if (rendezvous.fd < 0 && !open_rendezvous())
		rendezvous.failed = true;
	if (rendezvous.failed)
		return -1;
	fd = inject_syscall(t, (struct call){ SYS_socket, { AF_UNIX, (uint64_t)(SOCK_STREAM | flags) } });
	if (fd < 0)
		return -1;
	descriptor_set_kind(t, (int)fd, KIND_UNKNOWN);
	ends->program = remote_fd_copy(t->process, (int)fd);
	if (connect_ends(ends))
		return fd;

	rendezvous.failed = true;
	close(ends->program);
	close(ends->tracer);
	inject_syscall(t, (struct call){ SYS_close, { (uint64_t)fd } });
	return -1;
}

/* The program's end gets the thread's user, which may differ from the tracer's. */
static bool create_in_tracer(const struct thread *t, int flags, struct ends *ends)
{
	struct stat thread;
	int fds[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | flags, 0, fds))
		return false;
	*ends = (struct ends){ .program = fds[0], .tracer = fds[1] };
	if (!stat(PROCFS_PATH("/proc/%d", t->tid), &thread))
		(void)!fchown(ends->program, thread.st_uid, thread.st_gid);
	return true;
}

/* Prepares the program's end, and sends the byte that stays unread.  Fills in its metadata. */
static bool prepare_program_end(const struct sock *s, int fd, struct stat *st)
{
	set_send_buffer(fd, 2 * PLUG_BYTES);
	sockopt_apply_to_pair(s, fd);
	return write(fd, "", 1) == 1 && !fstat(fd, st);
}

static void attach(struct sock *s, const struct ends *ends, const struct stat *st)
{
	struct epoll_event held = { .data.ptr = s };

	epoll_ctl(held_epoll, EPOLL_CTL_ADD, ends->program, &held);
	pair_watch(s, ends->tracer, 0);
	s->pair.fd = ends->tracer;
	s->uid = st->st_uid;
	sock_set_inode(s, st->st_ino);
	pair_resize(s);
}

long pair_open(struct sock *s, struct thread *t, int at, int flags)
{
	int status_flags = 0;
	struct ends ends;
	struct stat st;
	long fd = -1;

	if (s->nonblocking)
		status_flags = SOCK_NONBLOCK;
	if (sim.host && at < 0)
		fd = create_in_thread(t, flags | status_flags, &ends);
	if (fd < 0 && !create_in_tracer(t, status_flags, &ends))
		return -ENFILE;

	if (!prepare_program_end(s, ends.program, &st))
		fd = -ENOBUFS;
	else if (fd < 0)
		fd = remote_fd_install(t, ends.program, at, flags);
	if (fd >= 0)
		attach(s, &ends, &st);
	else
		close(ends.tracer);
	close(ends.program);
	return fd;
}

/* --- Writability, errors and closing --- */

/* Reads what the program's end has sent, except for `keep` bytes.  That is the first byte, and perhaps a plug. */
static void drain(struct sock *s, size_t keep)
{
	char bytes[1 + PLUG_BYTES + 1];
	size_t unread = 1;

	if (s->pair.plugged)
		unread = sizeof(bytes);
	recv(s->pair.fd, bytes, unread - keep, MSG_DONTWAIT);
	s->pair.plugged = false;
	sched.fds_changed = true;
}

static void send_from_program(struct thread *t, int fd, size_t bytes)
{
	static char zeros[PLUG_BYTES];
	const struct call send_call = { SYS_sendto, { (uint64_t)fd, 0, bytes, MSG_DONTWAIT } };

	remote_fd_call(t, send_call, 1U << 1, zeros, bytes);
}

/* The last byte is sent by itself, because the kernel accounts for a whole send until all of it is read. */
void pair_plug(struct sock *s, struct thread *t, int fd)
{
	if (s->pair.plugged || s->pair.fd < 0)
		return;
	send_from_program(t, fd, PLUG_BYTES);
	send_from_program(t, fd, 1);
	s->pair.plugged = true;
}

void pair_unplug(struct sock *s)
{
	if (s->pair.plugged)
		drain(s, 1);
}

void pair_close(struct sock *s)
{
	if (!s->error)
		drain(s, 0);
	close(s->pair.fd);
	s->pair.fd = -1;
	s->pair.plugged = false;
	s->pair.awaits_room = false;
	sched.fds_changed = true;
}

void pair_clear_error(struct thread *t, int fd)
{
	int error;

	descriptor_option(t, fd, SO_ERROR, &error, sizeof(error));
}

/* --- Readability --- */

void pair_send_eof(struct sock *s)
{
	shutdown(s->pair.fd, SHUT_WR);
	sched.fds_changed = true;
}

/* The kernel counts what the program has not read as the tracer's unsent output. */
bool pair_has_unread(const struct sock *s)
{
	int bytes = 0;

	ioctl(s->pair.fd, SIOCOUTQ, &bytes);
	return bytes > 0;
}

size_t pair_unread_bytes(struct thread *t, int fd)
{
	const struct call query = { SYS_ioctl, { (uint64_t)fd, FIONREAD } };
	int bytes = 0;

	remote_fd_call(t, query, 1U << 2, &bytes, sizeof(bytes));
	return (size_t)bytes;
}

size_t pair_unread_bytes_of(const struct process *p, int fd)
{
	const int copy = remote_fd_copy(p, fd);
	int bytes = 0;

	if (copy < 0)
		return 0;
	ioctl(copy, FIONREAD, &bytes);
	close(copy);
	return (size_t)bytes;
}

long pair_recv(struct thread *t, int fd, struct buf *to, size_t len, int flags)
{
	char chunk[CHUNK_BYTES];
	const size_t wanted = MIN(len, sizeof(chunk));
	const struct call receive = { SYS_recvfrom, { (uint64_t)fd, 0, wanted, (uint64_t)(flags | MSG_DONTWAIT) } };
	const long got = remote_fd_call(t, receive, 1U << 1, chunk, wanted);

	if (to && got > 0)
		buf_add(to, chunk, (size_t)got);
	sched.fds_changed = true;
	return got;
}

bool pair_supports_urgent_data(void)
{
	bool supported;
	int fds[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds))
		die(EXIT_SYSTEM, "cannot create a socket pair: %s", strerror(errno));
	supported = send(fds[0], "", 1, MSG_OOB) == 1;
	close(fds[0]);
	close(fds[1]);
	return supported;
}

bool pair_is_at_mark(struct thread *t, int fd)
{
	const struct call query = { SYS_ioctl, { (uint64_t)fd, SIOCATMARK } };
	int at_mark = 0;

	remote_fd_call(t, query, 1U << 2, &at_mark, sizeof(at_mark));
	return at_mark;
}

/* Each token is an edge for EPOLLET.  If the pair is full, the socket is readable anyway. */
void pair_add_token(struct sock *s)
{
	send(s->pair.fd, "", 1, MSG_DONTWAIT | MSG_NOSIGNAL);
	sched.fds_changed = true;
}

void pair_clear_tokens(struct thread *t, int fd)
{
	char tokens[PLUG_BYTES];
	const struct call read_all = { SYS_recvfrom, { (uint64_t)fd, 0, sizeof(tokens), MSG_DONTWAIT } };

	remote_fd_call(t, read_all, 1U << 1, tokens, sizeof(tokens));
}
