/* stream: see stream.h. */
#include "cmd/simtime/inet/stream.h"
#include "cmd/simtime/inet/pair.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/refusals.h"

#include <fcntl.h>
#include <sys/param.h>
#include <unistd.h>

enum {
	COPY_BYTES = 16 << 10,
	SPLICE_FLAGS = SPLICE_F_MOVE | SPLICE_F_NONBLOCK | SPLICE_F_MORE | SPLICE_F_GIFT,
};

static bool is_open_for_writing(const struct sock *s)
{
	return s->state == TCP_ESTABLISHED && !s->tcp.fin_queued;
}

/* Returns how many bytes the socket accepts now. */
static size_t writable_bytes(const struct sock *s)
{
	if (!is_open_for_writing(s))
		return 0;
	return tcp_send_room(s);
}

/* Records which calls on the descriptor need not stop in the tracer. */
static void update_fast_path(struct sock *s, const struct thread *t, int fd)
{
	if (tcp_needs_collapse(s))
		return;
	if (sim.host && s->nonblocking && writable_bytes(s) > QUEUED_BYTES_MAX) {
		descriptor_set_kind(t, fd, KIND_QUEUED_STREAM);
		s->untrapped_writes = true;
	} else {
		descriptor_set_kind(t, fd, KIND_STREAM);
		sock_trap_writes(s);
	}
}

/* --- Writes --- */

/* The socket accepts nothing now, so the thread waits or its call fails.  Returns the call's result. */
static long wait_or_fail(struct sock *s, struct thread *t, int fd, int flags)
{
	int error;

	if (is_open_for_writing(s) || s->state == TCP_SYN_SENT) {
		pair_plug(s, t, fd);
		return sock_wait(s, t, fd, POLLOUT, flags);
	}
	if (t->progress)
		return (long)t->progress;
	error = sock_error(s, t, fd);
	if (!error)
		error = EPIPE;
	if (error == EPIPE && !(flags & MSG_NOSIGNAL))
		syscall(SYS_tgkill, t->process->pid, t->tid, SIGPIPE);
	return -error;
}

/* Sends the n bytes that the caller has put after the end of snd_buf. */
static void commit(struct sock *s, struct thread *t, int fd, size_t n)
{
	s->tcp.snd_buf.len += n;
	t->progress += n;
	sched.now_ns += n * BYTE_NS;
	tcp_push(s);
	packet_run_loopback();
	update_fast_path(s, t, fd);
	if (!tcp_send_room(s))
		pair_plug(s, t, fd);
}

/* An earlier write of the same batch may have caused a reset, which on Linux could have come a moment later. */
void inet_write(struct thread *t, int fd, const void *data, size_t n)
{
	struct sock *s = sock_of_fd(t, fd);

	if (!s || s->state != TCP_ESTABLISHED)
		return;
	memcpy(buf_room(&s->tcp.snd_buf, n), data, n);
	commit(s, t, fd, n);
}

long stream_sendmsg(struct sock *s, struct thread *t, const struct message *m)
{
	const int fd = (int)t->call.args[0];
	struct tcp_sock *tp = &s->tcp;

	if (m->flags & MSG_FASTOPEN)
		return refusal_record(t->process->pid, "a send with MSG_FASTOPEN", EOPNOTSUPP);
	if ((m->flags & MSG_OOB) && !pair_supports_urgent_data())
		return refusal_record(t->process->pid, "MSG_OOB on a kernel without CONFIG_AF_UNIX_OOB", EOPNOTSUPP);
	do {
		const size_t room = writable_bytes(s), left = m->bytes - t->progress;
		const size_t n = MIN(room, left);

		if (!room)
			return wait_or_fail(s, t, fd, m->flags);
		if (!message_get(m, t, t->progress, buf_room(&tp->snd_buf, n), n))
			return sock_partial_result(t, -EFAULT);
		/* The last byte of the message is the urgent one. */
		if ((m->flags & MSG_OOB) && n > 0 && n == left)
			tp->snd_up = tp->snd_una + tp->snd_buf.len + n;
		commit(s, t, fd, n);
	} while (t->progress < m->bytes);
	return (long)t->progress;
}

/* --- sendfile and splice: the tracer reads the source --- */

struct copy {
	int in, out;
	uint64_t bytes;
	uint64_t offset_at, offset;     /* offset_at 0: the source's own position */
	bool from_pipe, nonblocking;    /* nonblocking: SPLICE_F_NONBLOCK */
};

/* Reads at most n bytes from the source, and sends them.  Returns what read does. */
static long copy_chunk(struct sock *s, struct thread *t, struct copy *copy, size_t n)
{
	struct call read_call = { SYS_read, { (uint64_t)copy->in, 0, n, copy->offset } };
	size_t copied = 0;
	long result;

	if (copy->offset_at)
		read_call.nr = SYS_pread64;
	result = remote_fd_call(t, read_call, 1U << 1, buf_room(&s->tcp.snd_buf, n), n);
	if (result > 0)
		copied = (size_t)result;
	copy->offset += copied;
	if (copy->offset_at)
		tracee_poke(t, copy->offset_at, &copy->offset, sizeof(copy->offset));
	commit(s, t, copy->out, copied);
	sched.fds_changed = true;
	return result;
}

static long wait_for_pipe(struct thread *t, const struct copy *copy)
{
	if (t->progress || copy->nonblocking || !descriptor_blocks(t, copy->in))
		return sock_partial_result(t, -EAGAIN);
	wait_for_descriptor(t, copy->in, POLLIN);
	return SOCK_NO_RESULT;
}

static long copy_to_socket(struct sock *s, struct thread *t, struct copy *copy)
{
	while (t->progress < copy->bytes) {
		const size_t room = writable_bytes(s);
		const size_t wanted = MIN(copy->bytes - t->progress, COPY_BYTES);
		long result;

		if (!room)
			return wait_or_fail(s, t, copy->out, 0);
		if (copy->from_pipe && !descriptor_ready(t, copy->in, POLLIN))
			return wait_for_pipe(t, copy);
		result = copy_chunk(s, t, copy, MIN(room, wanted));
		if (result <= 0)
			return sock_partial_result(t, result);
	}
	return (long)t->progress;
}

static int check_source(const struct sock *s, const struct thread *t, int fd, enum fd_kind expected)
{
	const enum fd_kind kind = descriptor_kind(t, fd);

	if (kind == KIND_UNKNOWN)
		return -EBADF;
	if (kind != expected || s->datagrams)
		return -EINVAL;
	return 0;
}

long stream_sendfile(struct sock *s, struct thread *t)
{
	const uint64_t *args = t->call.args;
	struct copy copy = { .out = (int)args[0], .in = (int)args[1], .offset_at = args[2], .bytes = args[3] };
	const int error = check_source(s, t, copy.in, KIND_FILE);

	if (error)
		return error;
	if (copy.offset_at && !tracee_read(t, copy.offset_at, &copy.offset, sizeof(copy.offset)))
		return -EFAULT;
	return copy_to_socket(s, t, &copy);
}

long stream_splice(struct sock *s, struct thread *t)
{
	const uint64_t *args = t->call.args;
	const uint64_t in_offset_at = args[1], out_offset_at = args[3];
	const uint32_t flags = (uint32_t)args[5];
	struct copy copy = {
		.in = (int)args[0],
		.out = (int)args[2],
		.bytes = args[4],
		.from_pipe = true,
		.nonblocking = flags & SPLICE_F_NONBLOCK,
	};
	const int error = check_source(s, t, copy.in, KIND_PIPE);

	if (error)
		return error;
	if (in_offset_at)
		return -ESPIPE;
	if (out_offset_at || (flags & ~(uint32_t)SPLICE_FLAGS))
		return -EINVAL;
	if (!descriptor_permits(t, copy.in, POLLIN))
		return -EBADF;
	return copy_to_socket(s, t, &copy);
}

/* --- Reads --- */

static bool must_wait_for_data(const struct sock *s, struct thread *t, const struct message *m)
{
	if (!sock_blocks(s, m->flags) || (m->flags & MSG_OOB) || !m->bytes)
		return false;
	return !descriptor_ready(t, (int)t->call.args[0], POLLIN);
}

/* Clears what recvfrom and recvmsg return besides the data, as TCP does. */
static void store_no_sender(const struct thread *t, const struct message *m)
{
	const socklen_t name_len = 0;
	const size_t control_len = 0;
	const int flags = m->flags & MSG_OOB;

	if (m->header.msg_name)
		tracee_write(t, m->name_len_at, &name_len, sizeof(name_len));
	if (!m->header_at)
		return;
	tracee_write(t, m->header_at + offsetof(struct msghdr, msg_controllen), &control_len, sizeof(control_len));
	tracee_write(t, m->header_at + offsetof(struct msghdr, msg_flags), &flags, sizeof(flags));
}

/* Reads and drops data up to the urgent mark.  Adds to the thread's `done`, and returns the last read's result. */
static long drop_available(struct sock *s, struct thread *t, const struct message *m)
{
	const int fd = (int)t->call.args[0];

	for (;;) {
		const long got = pair_recv(t, fd, nullptr, m->bytes - t->progress, 0);

		if (got <= 0)
			return got;
		t->progress += (uint64_t)got;
		tcp_deliver(s);
		if (t->progress == m->bytes || (s->tcp.rcv_up && pair_is_at_mark(t, fd)))
			return got;
		/* The next read would clear the pair's error. */
		if (s->error && !pair_unread_bytes(t, fd))
			return got;
	}
}

static long peek_length(struct thread *t, const struct message *m)
{
	const int fd = (int)t->call.args[0];
	const size_t unread = pair_unread_bytes(t, fd);

	if (!unread)
		return pair_recv(t, fd, nullptr, 1, MSG_PEEK);     /* the end of the stream, or EAGAIN */
	return (long)MIN(unread, m->bytes);
}

/* tcp(7): MSG_TRUNC discards the data, and needs no buffer.  A Unix socket would copy it. */
static long discard(struct sock *s, struct thread *t, const struct message *m)
{
	const int fd = (int)t->call.args[0];
	long result;

	if (m->flags & MSG_OOB) {
		result = pair_recv(t, fd, nullptr, m->bytes, m->flags & (MSG_OOB | MSG_PEEK));
	} else if (m->flags & MSG_PEEK) {
		result = peek_length(t, m);
	} else {
		result = drop_available(s, t, m);
		if (result == -EAGAIN && (!t->progress || (m->flags & MSG_WAITALL)) && sock_blocks(s, m->flags))
			return sock_wait(s, t, fd, POLLIN, 0);
		result = sock_partial_result(t, result);
	}
	if (result >= 0)
		store_no_sender(t, m);
	return result;
}

long stream_recvmsg(struct sock *s, struct thread *t, const struct message *m)
{
	const int fd = (int)t->call.args[0];

	if (s->state == TCP_LISTEN || (s->connect_state == SOCK_UNCONNECTED && !s->error))
		return -ENOTCONN;
	if ((m->flags & MSG_OOB) && !pair_supports_urgent_data())
		return -EINVAL;
	/* The pair's only error is ECONNRESET, so the tracer reports the real one once the data is read. */
	if (s->error && !t->progress && !pair_unread_bytes(t, fd)) {
		if (s->tcp.fin_received)
			return 0;
		return -sock_error(s, t, fd);
	}
	if (s->tcp.fin_received && !s->tcp.rcv_buf.len && !pair_unread_bytes(t, fd))
		s->tcp.fin_read = true;
	if (must_wait_for_data(s, t, m))
		return sock_wait(s, t, fd, POLLIN, 0);
	if (tcp_needs_collapse(s))
		tcp_collapse(s, t, fd);
	if ((m->flags & MSG_TRUNC) && m->bytes)
		return discard(s, t, m);
	t->known_ready = !s->nonblocking;
	update_fast_path(s, t, fd);
	return SOCK_NO_RESULT;
}
