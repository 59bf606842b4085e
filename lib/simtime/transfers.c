/*
 * transfers: calls that move bytes through the run's pipes and sockets.
 *
 * The peer may be a thread of the run, which is stopped while the caller runs.  So the kernel gets a call only if the
 * call will not block.  A larger transfer is split into pieces, and the thread waits between them.
 */
#include "lib/simtime/inside.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/uio.h>

enum { PIECES_MAX = 1024 };             /* of a readv or writev */

/* --- Memory --- */

static bool is_message(const struct thread *t)
{
	return t->call.nr == SYS_sendmsg || t->call.nr == SYS_recvmsg;
}

/* Lists the buffers of the thread's call, and returns their count. */
static size_t pieces_of(const struct thread *t, struct iovec piece[PIECES_MAX])
{
	const uint64_t *a = t->call.a;
	uint64_t at = a[1], count = a[2];

	if (is_message(t)) {
		struct msghdr m = { 0 };

		tracee_get(t, a[1], &m, sizeof(m));
		at = (uintptr_t)m.msg_iov;
		count = m.msg_iovlen;
	} else if (t->call.nr != SYS_readv && t->call.nr != SYS_writev) {
		piece[0] = (struct iovec){ .iov_base = (void *)(uintptr_t)at, .iov_len = count };
		return 1;
	}
	return count <= PIECES_MAX && tracee_get(t, at, piece, count * sizeof(*piece)) ? count : 0;
}

void transfer_read(struct thread *t, long (*from)(struct thread *, uint64_t, size_t))
{
	struct iovec piece[PIECES_MAX];
	size_t count = pieces_of(t, piece);
	long all = 0;

	for (size_t i = 0; i < count; i++) {
		long got = from(t, (uintptr_t)piece[i].iov_base, piece[i].iov_len);

		if (got < 0) {
			all = all ? all : got;
			break;
		}
		all += got;
		if ((size_t)got < piece[i].iov_len)
			break;
	}
	call_answer(t, all);
}

static size_t bytes_of(const struct thread *t)
{
	struct iovec piece[PIECES_MAX];
	size_t count = pieces_of(t, piece), all = 0;

	for (size_t i = 0; i < count; i++)
		all += piece[i].iov_len;
	return all;
}

/* --- Waiting --- */

/* Reads a socket option, which is zero if fd is not a socket. */
static void get_option(struct thread *t, int fd, int name, void *to, size_t bytes)
{
	struct { char value[16]; socklen_t len; } o = { { 0 }, (socklen_t)bytes };
	const struct call c = { SYS_getsockopt, { (uint64_t)fd, SOL_SOCKET, (uint64_t)name, 0, offsetof(__typeof__(o), len) } };

	descriptor_ask(t, c, 1U << 3 | 1U << 4, &o, sizeof(o));
	memcpy(to, o.value, bytes);
}

static uint64_t time_limit(struct thread *t, int fd, short events)
{
	uint64_t limit[2];

	get_option(t, fd, events == POLLIN ? SO_RCVTIMEO : SO_SNDTIMEO, limit, sizeof(limit));
	return limit[0] || limit[1] ? clock_after(limit[0] * SECOND_NS + limit[1] * 1000) : NEVER;
}

/* Waits until fd is ready for `events`.  If it already appears ready, waits until another thread has made a call. */
static void wait_again(struct thread *t, int fd, short events)
{
	t->wait.fd = fd;
	t->wait.events = events;
	if (descriptor_ready(t, fd, events))
		t->wait.events = 0;
	t->wait.set = sim.taken;
	wait_begin(t, WAIT_AGAIN, time_limit(t, fd, events));
}

void wait_for_others(struct thread *t)
{
	t->wait.events = 0;
	t->wait.set = sim.taken;
	wait_begin(t, WAIT_AGAIN, NEVER);
}

void transfer_await(struct thread *t, short events)
{
	int fd = (int)t->call.a[0];
	uint64_t deadline;

	if (descriptor_ready(t, fd, events) || !descriptor_blocks(t, fd))
		return;
	deadline = time_limit(t, fd, events);
	t->wait.fd = fd;
	t->wait.events = events;
	wait_begin(t, deadline == NEVER ? WAIT_DESCRIPTOR : WAIT_AGAIN, deadline);
}

/* --- Piece by piece --- */

/*
 * True if a write of this size will not block.  A ready pipe has room for PIPE_BUF bytes, and a ready socket for a
 * third of its buffer.
 */
static bool has_room(struct thread *t, int fd, bool socket, size_t bytes)
{
	int used = 1, size = 0;

	if (!descriptor_ready(t, fd, POLLOUT))
		return !descriptor_blocks(t, fd);
	if (bytes <= PIPE_BUF || !descriptor_blocks(t, fd))
		return true;
	if (!socket) {
		descriptor_ask(t, (struct call){ SYS_ioctl, { (uint64_t)fd, FIONREAD } }, 1U << 2, &used, sizeof(used));
		return !used && (long)bytes <= descriptor_ask(t, (struct call){ SYS_fcntl, { (uint64_t)fd, F_GETPIPE_SZ } }, 0, NULL, 0);
	}
	get_option(t, fd, SO_SNDBUF, &size, sizeof(size));
	return bytes <= (size_t)size / 4;
}

static long write_some(struct thread *t, uint64_t at, size_t n)
{
	if (!descriptor_ready(t, (int)t->call.a[0], POLLOUT))
		return -EAGAIN;
	return call_make_other(t, (struct call){ SYS_write, { t->call.a[0], at, n < PIPE_BUF ? n : PIPE_BUF } });
}

static long send_some(struct thread *t, uint64_t at, size_t n)
{
	uint64_t flags = t->call.nr == SYS_sendto ? t->call.a[3] : t->call.nr == SYS_sendmsg ? t->call.a[2] : 0;

	return call_make_other(t, (struct call){ SYS_sendto, { t->call.a[0], at, n, flags | MSG_DONTWAIT } });
}

static long receive_some(struct thread *t, uint64_t at, size_t n)
{
	uint64_t flags = (t->call.nr == SYS_recvfrom ? t->call.a[3] : t->call.a[2]) & ~(uint64_t)MSG_WAITALL;

	return call_make_other(t, (struct call){ SYS_recvfrom, { t->call.a[0], at, n, flags | MSG_DONTWAIT } });
}

/* Transfers the rest of the call's data, after the first `done` bytes. */
static void go_through(struct thread *t, short events, long (*some)(struct thread *, uint64_t, size_t))
{
	struct iovec piece[PIECES_MAX];
	size_t count = pieces_of(t, piece);
	uint64_t skip = t->done;
	long got = 0;

	for (size_t i = 0; i < count; i++) {
		while (skip < piece[i].iov_len) {
			got = some(t, (uintptr_t)piece[i].iov_base + skip, piece[i].iov_len - skip);
			if (got == -EAGAIN) {
				wait_again(t, (int)t->call.a[0], events);
				return;
			}
			if (got <= 0) {
				call_answer(t, t->done ? (long)t->done : got);
				return;
			}
			t->done += (uint64_t)got;
			skip += (uint64_t)got;
		}
		skip -= piece[i].iov_len;
	}
	call_answer(t, (long)t->done);
}

void transfer_write(struct thread *t, bool socket)
{
	int fd = (int)t->call.a[0], type = SOCK_STREAM;

	if (!t->done && has_room(t, fd, socket, bytes_of(t)))
		return;
	if (socket)
		get_option(t, fd, SO_TYPE, &type, sizeof(type));
	if (type == SOCK_STREAM)
		go_through(t, POLLOUT, socket ? send_some : write_some);
	else
		transfer_await(t, POLLOUT);              /* a datagram cannot be split */
}

/* --- Sockets --- */

/* True if the call names a receiver, which may be full even though the socket is ready. */
static bool is_addressed(const struct thread *t)
{
	struct msghdr m = { 0 };

	if (is_message(t))
		tracee_get(t, t->call.a[1], &m, sizeof(m));
	return is_message(t) ? m.msg_name != NULL : t->call.a[4] != 0;
}

/* Tries the whole call first, because a datagram cannot be split.  A stream then continues piece by piece. */
static void on_send(struct thread *t)
{
	struct call c = t->call;
	int fd = (int)c.a[0], flags = is_message(t) ? 2 : 3;
	size_t all = bytes_of(t);
	long sent;

	sim.changed = true;
	t->patient = descriptor_kind(t, fd) == KIND_OUTSIDE;
	if (t->patient || c.a[flags] & MSG_DONTWAIT || (!t->done && !is_addressed(t) && has_room(t, fd, true, all)))
		return;
	if (t->done) {
		go_through(t, POLLOUT, send_some);
		return;
	}
	c.a[flags] |= MSG_DONTWAIT;
	sent = call_make_other(t, c);
	if (sent == -EAGAIN) {
		wait_again(t, fd, POLLOUT);
	} else if (sent > 0 && (size_t)sent < all) {
		t->done = (uint64_t)sent;
		go_through(t, POLLOUT, send_some);
	} else {
		call_answer(t, sent);
	}
}

static void on_receive(struct thread *t)
{
	uint64_t flags = t->call.a[is_message(t) ? 2 : 3];

	sim.changed = true;
	if (flags & MSG_DONTWAIT)
		return;
	if (flags & MSG_WAITALL && !(flags & (MSG_PEEK | MSG_ERRQUEUE)) && descriptor_blocks(t, (int)t->call.a[0]))
		go_through(t, POLLIN, receive_some);
	else
		transfer_await(t, POLLIN);
}

static void on_accept(struct thread *t)
{
	t->process->listener = (int)t->call.a[0];
	sim.changed = true;
	transfer_await(t, POLLIN);
}

/* --- Calls that may transfer less than requested: they run without blocking --- */

void descriptor_block(struct thread *t, int fd, bool blocks)
{
	struct call c = { SYS_fcntl, { (uint64_t)fd, F_GETFL } };
	long flags = descriptor_ask(t, c, 0, NULL, 0);

	c.a[1] = F_SETFL;
	c.a[2] = (uint64_t)(blocks ? flags & ~O_NONBLOCK : flags | O_NONBLOCK);
	descriptor_ask(t, c, 0, NULL, 0);
}

static long make_unblocked(struct thread *t, int fd, struct call c)
{
	long result;

	descriptor_block(t, fd, false);
	result = call_make_other(t, c);
	descriptor_block(t, fd, true);
	return result;
}

/* Handles a copy between descriptors inside the kernel: sendfile, splice or tee. */
static void pass(struct thread *t, int in, int out, struct call c)
{
	enum kind kind = descriptor_kind(t, out);
	long passed;

	sim.changed = true;
	if (kind == KIND_OUTSIDE || !descriptor_blocks(t, out)) {
		t->patient = true;
		return;
	}
	if (!descriptor_ready(t, in, POLLIN) && descriptor_blocks(t, in)) {
		wait_again(t, in, POLLIN);
		return;
	}
	/* netfault empties these pipes during the turn, and wakes no thread that waits for room in them. */
	sim.spoke |= kind == KIND_STDOUT;
	if (kind == KIND_STDOUT || kind == KIND_STDERR)
		return;
	passed = make_unblocked(t, out, c);
	if (passed == -EAGAIN)
		wait_again(t, out, POLLOUT);
	else
		call_answer(t, passed);
}

static void on_sendfile(struct thread *t)
{
	pass(t, (int)t->call.a[1], (int)t->call.a[0], t->call);
}

static void on_splice(struct thread *t)
{
	struct call c = t->call;
	bool tee = c.nr == SYS_tee;

	c.a[tee ? 3 : 5] |= SPLICE_F_NONBLOCK;
	pass(t, (int)c.a[0], (int)c.a[tee ? 1 : 2], c);
}

static void on_sendmmsg(struct thread *t)
{
	struct call c = t->call;
	long sent;

	sim.changed = true;
	if (c.a[3] & MSG_DONTWAIT || !descriptor_blocks(t, (int)c.a[0]))
		return;
	c.a[3] |= MSG_DONTWAIT;
	sent = call_make_other(t, c);
	if (sent == -EAGAIN)
		wait_again(t, (int)c.a[0], POLLOUT);
	else
		call_answer(t, sent);
}

static void on_recvmmsg(struct thread *t)
{
	struct call c = t->call;

	c.a[3] |= MSG_WAITFORONE;
	c.a[4] = 0;
	transfer_await(t, POLLIN);
	if (t->wait.kind == WAIT_NONE)
		call_make(t, &c);
}

/* Nagle's algorithm may delay a small segment until the previous one is acknowledged, for 40 ms of real time. */
static void send_at_once(struct thread *t, int fd)
{
	const struct call c = { SYS_setsockopt, { (uint64_t)fd, IPPROTO_TCP, TCP_NODELAY, 0, sizeof(int) } };
	int yes = 1;

	descriptor_ask(t, c, 1U << 3, &yes, sizeof(yes));
}

/* Both bind and listen can assign a port. */
static void on_bind(struct thread *t)
{
	long result;

	send_at_once(t, (int)t->call.a[0]);
	result = call_make_other(t, t->call);
	outside_bound(t, (int)t->call.a[0]);
	call_answer(t, result);
}

static void on_connect(struct thread *t)
{
	int fd = (int)t->call.a[0];
	bool blocks = descriptor_blocks(t, fd);
	struct sockaddr_storage to = { 0 };
	long result;

	sim.changed = true;
	send_at_once(t, fd);
	result = blocks ? make_unblocked(t, fd, t->call) : call_make_other(t, t->call);
	if (!result || result == -EINPROGRESS) {
		tracee_get(t, t->call.a[1], &to, t->call.a[2] < sizeof(to) ? t->call.a[2] : sizeof(to));
		outside_bound(t, fd);
		descriptor_found(t, fd, outside_peer(t, fd, &to) ? KIND_OUTSIDE : KIND_SOCKET);
	}
	if (blocks && (result == -EINPROGRESS || result == -EALREADY || result == -EAGAIN))
		wait_again(t, fd, POLLOUT);
	else
		call_answer(t, result);
}

const struct handler transfer_calls[] = {
	{ SYS_recvfrom, on_receive }, { SYS_recvmsg, on_receive }, { SYS_recvmmsg, on_recvmmsg }, { SYS_accept, on_accept },
	{ SYS_accept4, on_accept }, { SYS_sendto, on_send }, { SYS_sendmsg, on_send }, { SYS_sendmmsg, on_sendmmsg },
	{ SYS_connect, on_connect }, { SYS_bind, on_bind },
	{ SYS_listen, on_bind }, { SYS_sendfile, on_sendfile }, { SYS_splice, on_splice }, { SYS_tee, on_splice },
	{ 0, NULL },
};
