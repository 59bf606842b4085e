/*
 * transfers: calls that move bytes through the run's pipes and sockets.
 *
 * The peer may be a thread of the run, which is stopped while the caller runs.  So the kernel gets a call only if the
 * call will not block.  A larger transfer is split into pieces, and the thread waits between them.
 */
#include "cmd/simtime/files/changes.h"
#include "cmd/simtime/files/handlers.h"
#include "cmd/simtime/files/special.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/time/time.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/uio.h>

/* --- Memory --- */

static bool is_message(const struct thread *t)
{
	return t->call.nr == SYS_sendmsg || t->call.nr == SYS_recvmsg;
}

/* Returns the argument of a socket call that holds its MSG_ flags. */
static int flags_index(const struct thread *t)
{
	return is_message(t) ? 2 : 3;
}

void transfer_read(struct thread *t, long (*from)(struct thread *, uint64_t, size_t))
{
	struct message m;
	const int error = message_read(&m, t, 0);
	long total = 0;

	if (error) {
		call_return(t, error);
		return;
	}
	for (size_t i = 0; i < m.header.msg_iovlen; i++) {
		const long copied = from(t, (uintptr_t)m.piece[i].iov_base, m.piece[i].iov_len);

		/* An error is reported only if nothing was read before it. */
		if (copied < 0 && total > 0)
			break;
		total += copied;
		if (copied != (long)m.piece[i].iov_len)
			break;
	}
	call_return(t, total);
}

/* --- Piece by piece --- */

/*
 * True if a write of this size will not block.  A ready pipe has room for PIPE_BUF bytes, and a ready socket for a
 * third of its buffer.
 */
static bool has_room(struct thread *t, int fd, bool socket, size_t bytes)
{
	const struct call pipe_size = { SYS_fcntl, { (uint64_t)fd, F_GETPIPE_SZ } };
	int used = 1, size = 0;

	if (!descriptor_ready(t, fd, POLLOUT))
		return !descriptor_blocks(t, fd) || !descriptor_permits(t, fd, POLLOUT);
	if (bytes <= PIPE_BUF || !descriptor_blocks(t, fd))
		return true;
	if (socket) {
		descriptor_option(t, fd, SO_SNDBUF, &size, sizeof(size));
		return bytes <= (size_t)size / 4;
	}
	remote_fd_call(t, (struct call){ SYS_ioctl, { (uint64_t)fd, FIONREAD } }, POINTER_ARG(2), &used, sizeof(used));
	return !used && (long)bytes <= remote_fd_call(t, pipe_size, 0, nullptr, 0);
}

static long write_some(struct thread *t, uint64_t at, size_t n)
{
	const int fd = (int)t->call.args[0];
	const struct call c = { SYS_write, { t->call.args[0], at, n } };

	pty_sync(t);
	if (!descriptor_ready(t, fd, POLLOUT))
		return -EAGAIN;
	return inject_nonblocking(t, fd, c);
}

static long move_some(struct thread *t, uint64_t at, size_t n)
{
	const bool receives = t->call.nr == SYS_recvfrom || t->call.nr == SYS_recvmsg;
	const long nr = receives ? SYS_recvfrom : SYS_sendto;
	uint64_t flags = MSG_DONTWAIT;

	if (t->call.nr == nr || is_message(t))
		flags |= t->call.args[flags_index(t)];
	return inject_syscall(t, (struct call){ nr, { t->call.args[0], at, n, flags } });
}

/* Transfers the rest of the call's data, after the first `done` bytes. */
static void transfer_rest(struct thread *t, short events, long (*some)(struct thread *, uint64_t, size_t))
{
	struct message m;
	const struct iovec *piece = m.piece;
	uint64_t skip = t->progress;
	long got = 0;

	if (message_read(&m, t, 0))
		return;
	for (size_t i = 0; i < m.header.msg_iovlen; i++) {
		while (skip < piece[i].iov_len) {
			got = some(t, (uintptr_t)piece[i].iov_base + skip, piece[i].iov_len - skip);
			if (got == -EAGAIN) {
				wait_for_descriptor(t, (int)t->call.args[0], events);
				return;
			}
			if (got <= 0) {
				call_return(t, t->progress ? (long)t->progress : got);
				return;
			}
			t->progress += (uint64_t)got;
			skip += (uint64_t)got;
		}
		skip -= piece[i].iov_len;
	}
	call_return(t, (long)t->progress);
}

static bool is_stream(struct thread *t)
{
	int type;

	descriptor_option(t, (int)t->call.args[0], SO_TYPE, &type, sizeof(type));
	return type == SOCK_STREAM;
}

void transfer_write(struct thread *t, enum fd_kind kind)
{
	const bool socket = kind == KIND_SOCKET;
	struct message m;

	if (message_read(&m, t, 0))
		return;
	if (!t->progress)
		sched.now_ns += m.bytes * BYTE_NS;
	if (!t->progress && has_room(t, (int)t->call.args[0], socket, m.bytes))
		return;
	if (!socket)
		transfer_rest(t, POLLOUT, write_some);
	else if (is_stream(t))
		transfer_rest(t, POLLOUT, move_some);
	else
		wait_until_ready(t, POLLOUT);              /* a datagram cannot be split */
}

/* --- The kernel's sockets --- */

/* Translates the ids and the timestamps in the control messages of sendmsg or recvmsg. */
static void translate_control(const struct thread *t, int (*translate)(int))
{
	union { struct cmsghdr aligned; char bytes[4096]; } control;
	const uint64_t now_ns = clock_wall();
	struct msghdr m;
	uintptr_t at;

	if (!is_message(t) || !tracee_read(t, t->call.args[1], &m, sizeof(m)) || m.msg_controllen > sizeof(control))
		return;
	at = (uintptr_t)m.msg_control;
	m.msg_control = &control;
	if (!tracee_read(t, at, &control, m.msg_controllen))
		return;
	for (struct cmsghdr *c = CMSG_FIRSTHDR(&m); c; c = CMSG_NXTHDR(&m, c)) {
		const uint64_t data = at + (size_t)((char *)CMSG_DATA(c) - control.bytes);
		int id;

		if (c->cmsg_level != SOL_SOCKET)
			continue;
		if (c->cmsg_type == SCM_CREDENTIALS && tracee_read(t, data, &id, sizeof(id)))
			tracee_poke(t, data, &(int){ translate(id) }, sizeof(id));
		if (c->cmsg_type == SCM_TIMESTAMP && c->cmsg_len >= CMSG_LEN(sizeof(struct timeval)))
			timeval_write(t, data, now_ns);
		if (c->cmsg_type == SCM_TIMESTAMPNS && c->cmsg_len >= CMSG_LEN(sizeof(struct timespec)))
			timespec_write(t, data, now_ns);
	}
}

/* Tries the whole call first, because a datagram cannot be split.  A stream then continues piece by piece. */
void sys_send(struct thread *t)
{
	struct call c = t->call;
	const int fd = (int)c.args[0];
	struct message m;
	long sent;

	sched.fds_changed = true;
	t->may_block_outside = descriptor_kind(t, fd) == KIND_OUTSIDE;
	if (t->may_block_outside || message_read(&m, t, 0))
		return;
	if (t->progress) {
		transfer_rest(t, POLLOUT, move_some);
		return;
	}
	sched.now_ns += m.bytes * BYTE_NS;
	c.args[flags_index(t)] |= MSG_DONTWAIT;
	translate_control(t, tid_of);
	sent = inject_syscall(t, c);
	translate_control(t, id_of);
	if (sent > 0 && (size_t)sent < m.bytes)
		t->progress = (uint64_t)sent;
	if ((sent != -EAGAIN && !t->progress) || m.flags & MSG_DONTWAIT || !descriptor_blocks(t, fd))
		call_return(t, sent);
	else if (t->progress)
		transfer_rest(t, POLLOUT, move_some);
	else
		wait_for_descriptor(t, fd, POLLOUT);
}

/* TCP reports no sender, but the tracer's end of a host's pair has a name.  So that call gets no room for a name. */
static long receive_nameless(struct thread *t, struct call c, const struct message *m)
{
	int len = -1;
	long got;

	if (sim.host && m->header.msg_name && descriptor_kind(t, (int)c.args[0]) == KIND_INET &&
	    tracee_read(t, m->name_len_at, &len, sizeof(len)) && len >= 0)
		tracee_poke(t, m->name_len_at, &(int){ 0 }, sizeof(len));
	got = inject_syscall(t, c);
	if (len < 0)
		return got;
	/* A failed call leaves the length as it was. */
	if (got >= 0)
		len = 0;
	tracee_poke(t, m->name_len_at, &len, sizeof(len));
	return got;
}

/* The first part of MSG_WAITALL comes with the address and the control messages, and the rest piece by piece. */
void sys_recv(struct thread *t)
{
	struct call c = t->call;
	const int fd = (int)c.args[0];
	struct message m;
	bool waits, whole;
	long got;

	sched.fds_changed = true;
	if (message_read(&m, t, 0))
		return;
	if (t->progress) {
		transfer_rest(t, POLLIN, move_some);
		return;
	}
	waits = !(m.flags & (MSG_DONTWAIT | MSG_OOB | MSG_ERRQUEUE));
	whole = waits && m.flags & MSG_WAITALL && !(m.flags & MSG_PEEK) && is_stream(t) && descriptor_blocks(t, fd);
	if (!whole && !(sim.host && m.header.msg_name) && !m.header.msg_controllen &&
	    (!waits || descriptor_kind(t, fd) == KIND_INET))
		return;
	c.args[flags_index(t)] |= MSG_DONTWAIT;
	got = receive_nameless(t, c, &m);
	if (got >= 0)
		translate_control(t, id_of);
	if (got == -EAGAIN && waits && descriptor_blocks(t, fd)) {
		wait_for_descriptor(t, fd, POLLIN);
	} else if (got > 0 && whole) {
		t->progress = (uint64_t)got;
		transfer_rest(t, POLLIN, move_some);
	} else {
		call_return(t, got);
	}
}

void sys_accept(struct thread *t)
{
	const int fd = (int)t->call.args[0], flags = t->call.nr == SYS_accept4 ? (int)t->call.args[3] : 0;
	int listens;

	sched.fds_changed = true;
	descriptor_option(t, fd, SO_ACCEPTCONN, &listens, sizeof(listens));
	if (!listens || flags & ~(SOCK_NONBLOCK | SOCK_CLOEXEC))
		return;
	t->process->listener = fd;
	wait_until_ready(t, POLLIN);
}

/* --- Calls that may transfer less than requested: they run without blocking --- */

/* Waits for data from `in`, unless the kernel refuses the copy.  Input from outside must not be consumed early. */
static void await_source(struct thread *t, int in, int out, struct call c)
{
	const enum fd_kind kind = descriptor_kind(t, in);
	long result = -EAGAIN;

	if (kind == KIND_PIPE || kind == KIND_SOCKET || kind == KIND_INET) {
		descriptor_set_blocking(t, out, false);
		result = inject_nonblocking(t, in, c);
		descriptor_set_blocking(t, out, true);
	}
	if (result == -EAGAIN)
		wait_for_descriptor(t, in, POLLIN);
	else
		call_return(t, result);
}

/* Handles a copy between descriptors inside the kernel: sendfile, splice or tee. */
static void copy_in_kernel(struct thread *t, int in, int out, struct call c)
{
	enum fd_kind kind = descriptor_kind(t, out);
	long passed;

	sched.fds_changed = true;
	if (kind == KIND_OUTSIDE || !descriptor_blocks(t, out)) {
		t->may_block_outside = true;
		return;
	}
	if (!descriptor_ready(t, in, POLLIN) && descriptor_blocks(t, in)) {
		await_source(t, in, out, c);
		return;
	}
	/* netfault empties these pipes during the turn, and wakes no thread that waits for room in them. */
	if (kind == KIND_STDOUT)
		turn.wrote_stdout = true;
	if (kind == KIND_STDOUT || kind == KIND_STDERR)
		return;
	if (kind == KIND_FILE) {
		file_change(t, &c, out, 1);
		return;
	}
	passed = inject_nonblocking(t, out, c);
	if (passed == -EAGAIN)
		wait_for_descriptor(t, out, POLLOUT);
	else
		call_return(t, passed);
}

void sys_sendfile(struct thread *t)
{
	copy_in_kernel(t, (int)t->call.args[1], (int)t->call.args[0], t->call);
}

void sys_splice(struct thread *t)
{
	struct call c = t->call;
	uint64_t *flags = &c.args[5];
	int out = (int)c.args[2];
	bool waits;

	if (c.nr == SYS_tee) {
		flags = &c.args[3];
		out = (int)c.args[1];
	}
	/* SPLICE_F_NONBLOCK covers only the pipes. */
	waits = !(*flags & SPLICE_F_NONBLOCK);
	*flags |= SPLICE_F_NONBLOCK;
	copy_in_kernel(t, (int)c.args[0], out, c);
	if (!waits && t->wait.kind == WAIT_RETRY && descriptor_kind(t, t->wait.fd) == KIND_PIPE) {
		t->wait.kind = WAIT_NONE;
		call_return(t, -EAGAIN);
	}
}

/* Handles sendmmsg and recvmmsg, which wait only for the first message. */
void sys_mmsg(struct thread *t)
{
	struct call c = t->call;
	struct message first;
	long count;

	if (c.nr == SYS_recvmmsg && timespec_check(t, c.args[4]))
		return;
	sched.fds_changed = true;
	c.args[3] |= MSG_DONTWAIT;
	c.args[4] = 0;
	if (sim.host && descriptor_kind(t, (int)c.args[0]) == KIND_INET)
		c.args[2] = MIN((unsigned)c.args[2], 1);      /* a TCP connection takes one message at a time */
	message_read(&first, t, 0);
	count = receive_nameless(t, c, &first);
	if (count == -EAGAIN && !(t->call.args[3] & (MSG_DONTWAIT | MSG_ERRQUEUE)) && descriptor_blocks(t, (int)c.args[0]))
		wait_for_descriptor(t, (int)c.args[0], c.nr == SYS_sendmmsg ? POLLOUT : POLLIN);
	else
		call_return(t, count);
}

void sys_connect(struct thread *t)
{
	int fd = (int)t->call.args[0];
	bool blocks = descriptor_blocks(t, fd);
	struct sockaddr_storage to = {};
	long result;

	if (libuuid_connect(t))
		return;
	sched.fds_changed = true;
	if (blocks)
		result = inject_nonblocking(t, fd, t->call);
	else
		result = inject_syscall(t, t->call);
	if (!result || result == -EINPROGRESS) {
		tracee_read(t, t->call.args[1], &to, MIN(t->call.args[2], sizeof(to)));
		if (outside_peer(t, fd, &to))
			descriptor_set_kind(t, fd, KIND_OUTSIDE);
		else
			descriptor_set_kind(t, fd, KIND_SOCKET);
	}
	if (blocks && (result == -EINPROGRESS || result == -EALREADY || result == -EAGAIN))
		wait_for_descriptor(t, fd, POLLOUT);
	else
		call_return(t, result);
}
