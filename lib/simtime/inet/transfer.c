/*
 * transfer: the system calls that move data through emulated sockets.
 *
 * The tracer copies what the program sends straight from its memory.  The kernel runs the reads of a stream.
 */
#include "lib/simtime/inet/inside.h"
#include "lib/simtime/linux.h"
#include "lib/simtime/copies.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum {
	COPY_BYTES = 16 << 10,
	SPLICE_FLAGS = SPLICE_F_MOVE | SPLICE_F_NONBLOCK | SPLICE_F_MORE | SPLICE_F_GIFT,
	WRITE_FLAGS = 0x1ff,            /* the RWF_ flags of pwritev2, which older headers lack in part */
};

long sock_wait(const struct sock *s, struct thread *t, short events, int flags)
{
	if (s->nonblocking || flags & MSG_DONTWAIT)
		return t->done ? (long)t->done : -EAGAIN;
	transfer_wait(t, (int)t->call.a[t->call.nr == SYS_splice ? 2 : 0], events);
	return CALL_PASSES;
}

size_t sock_unread(struct thread *t)
{
	int unread = 0;

	descriptor_ask(t, (struct call){ SYS_ioctl, { t->call.a[0], FIONREAD } }, 1U << 2, &unread, sizeof(unread));
	return (size_t)unread;
}

/* --- Streams --- */

/* Returns how many bytes the socket takes now.  Otherwise the thread waits or fails, and `result` is the call's. */
static size_t room_for(struct sock *s, struct thread *t, int fd, int flags, long *result)
{
	const bool open = s->state == TCP_ESTABLISHED && !s->tcp.fin_queued;

	if (open && stream_room(s))
		return stream_room(s);
	if (open || s->state == TCP_SYN_SENT) {
		sock_plug(s, t, fd);
		*result = sock_wait(s, t, POLLOUT, flags);
		return 0;
	}
	*result = t->done ? (long)t->done : s->error ? -sock_take_error(s, t, fd) : -EPIPE;
	if (*result == -EPIPE && !(flags & MSG_NOSIGNAL))
		syscall(SYS_tgkill, t->process->pid, t->tid, SIGPIPE);
	return 0;
}

/* Tells spared.c which calls on the connection need not stop. */
static void spare(struct sock *s, const struct thread *t, int fd)
{
	const bool open = sim.host && s->nonblocking && s->state == TCP_ESTABLISHED && !s->tcp.fin_queued &&
		stream_room(s) > QUEUED_BYTES_MAX;

	descriptor_found(t, fd, open ? KIND_OPEN : KIND_STREAM);
	if (open)
		s->open = true;
	else
		sock_demote(s);
}

/* Sends the n bytes that the caller has put after the end of tcp.out. */
static void commit(struct sock *s, struct thread *t, int fd, size_t n)
{
	s->tcp.out.len += n;
	t->done += n;
	sim.now_ns += n * BYTE_NS;
	stream_send(s);
	packets_settle();
	spare(s, t, fd);
	if (!stream_room(s))
		sock_plug(s, t, fd);
}

/* An earlier write of the same batch may have caused a reset, which on Linux could have come a moment later. */
void inet_write(struct thread *t, int fd, const void *data, size_t n)
{
	struct sock *s = sock_of(t, fd);

	if (!s || s->state != TCP_ESTABLISHED)
		return;
	memcpy(buf_room(&s->tcp.out, n), data, n);
	commit(s, t, fd, n);
}

static long send_stream(struct sock *s, struct thread *t, const struct message *m)
{
	const int fd = (int)t->call.a[0];
	long result;

	if (m->flags & MSG_FASTOPEN)
		return -EOPNOTSUPP;
	do {
		const size_t room = room_for(s, t, fd, m->flags, &result), n = earlier(room, m->bytes - t->done);

		if (!room)
			return result;
		if (!message_get(m, t, t->done, buf_room(&s->tcp.out, n), n))
			return t->done ? (long)t->done : -EFAULT;
		if (m->flags & MSG_OOB && n && t->done + n == m->bytes)
			s->tcp.urgent_out = s->tcp.out_seq + s->tcp.out.len + n;
		commit(s, t, fd, n);
	} while (t->done < m->bytes);
	return (long)t->done;
}

/* The tracer reads the source of sendfile or splice.  A pipe is read only while it has data. */
long sock_copy(struct sock *s, struct thread *t)
{
	const uint64_t *a = t->call.a;
	const bool splices = t->call.nr == SYS_splice;
	const int in = (int)a[!splices], out = (int)a[splices ? 2 : 0];
	const uint64_t offset_at = a[splices ? 1 : 2], all = a[splices ? 4 : 3];
	const enum kind kind = descriptor_kind(t, in);
	uint64_t offset = 0;
	long got = 1;

	if (s->datagrams || (splices ? kind != KIND_PIPE : kind != KIND_FILE))
		return kind == KIND_UNKNOWN ? -EBADF : -EINVAL;
	if (splices && (offset_at || a[3] || (uint32_t)a[5] & ~(uint32_t)SPLICE_FLAGS))
		return offset_at ? -ESPIPE : -EINVAL;
	if (splices && !descriptor_permits(t, in, POLLIN))
		return -EBADF;
	if (offset_at && !tracee_get(t, offset_at, &offset, sizeof(offset)))
		return -EFAULT;
	while (t->done < all && got > 0) {
		const size_t n = earlier(earlier(room_for(s, t, out, 0, &got), all - t->done), COPY_BYTES);
		const struct call read_it = { offset_at ? SYS_pread64 : SYS_read, { (uint64_t)in, 0, n, offset } };

		if (!n)
			return got;
		if (splices && !descriptor_ready(t, in, POLLIN)) {
			if (t->done || a[5] & SPLICE_F_NONBLOCK || !descriptor_blocks(t, in))
				return t->done ? (long)t->done : -EAGAIN;
			transfer_wait(t, in, POLLIN);
			return CALL_PASSES;
		}
		got = descriptor_ask(t, read_it, 1U << 1, buf_room(&s->tcp.out, n), n);
		offset += got > 0 ? (uint64_t)got : 0;
		if (offset_at)
			tracee_put(t, offset_at, &offset, sizeof(offset));
		commit(s, t, out, got > 0 ? (size_t)got : 0);
		sim.changed = true;
	}
	return t->done || got > 0 ? (long)t->done : got;
}

/* The pair's only error is ECONNRESET, so the tracer reports the real one. */
static long receive_stream(struct sock *s, struct thread *t, const struct message *m)
{
	const int fd = (int)t->call.a[0];

	if (s->state == TCP_LISTEN || (s->reported == SOCK_UNCONNECTED && !s->error))
		return -ENOTCONN;
	if (s->error && !t->done && !sock_unread(t))
		return s->tcp.fin_got ? 0 : -sock_take_error(s, t, fd);
	if (!s->nonblocking && !(m->flags & (MSG_DONTWAIT | MSG_OOB)) && m->bytes && !descriptor_ready(t, fd, POLLIN))
		return sock_wait(s, t, POLLIN, 0);
	t->checked = !s->nonblocking;
	spare(s, t, fd);
	return CALL_PASSES;
}

/* --- Datagrams and the calls for several messages --- */

static long send_one(struct sock *s, struct thread *t, const struct message *m)
{
	const int error = message_check(m, t);

	if (error)
		return error;
	return s->datagrams ? datagram_send(s, t, m) : send_stream(s, t, m);
}

static long receive_one(struct sock *s, struct thread *t, const struct message *m)
{
	if (m->flags & MSG_ERRQUEUE)
		return -EAGAIN;
	if (!m->bytes && !m->name_len_at && t->call.nr != SYS_recvfrom)
		return 0;
	return s->datagrams ? datagram_receive(s, t, m) : receive_stream(s, t, m);
}

/* Like the kernel, a call for several messages returns an error only for the first.  A stream takes just one. */
static long transfer(struct sock *s, struct thread *t, __typeof__(receive_one) *one)
{
	const bool several = t->call.nr == SYS_sendmmsg || t->call.nr == SYS_recvmmsg;
	const unsigned most = several ? (unsigned)earlier((unsigned)t->call.a[2], s->datagrams ? IOV_MAX : 1) : 1;
	struct message m;

	if (t->call.nr == SYS_pwritev2 && t->call.a[3] != UINT64_MAX)
		return -ESPIPE;
	if (t->call.nr == SYS_pwritev2 && (uint32_t)t->call.a[5] & ~(uint32_t)WRITE_FLAGS)
		return -EOPNOTSUPP;
	for (unsigned count = 0; count < most; count++) {
		long result = message_read(&m, t, count);

		result = result ? result : one(s, t, &m);
		if (result == -EAGAIN && !count && s->datagrams && !(m.flags & MSG_ERRQUEUE))
			return sock_wait(s, t, POLLIN, m.flags);
		if (result < 0 || !several)
			return count ? count : result;
		tracee_put(t, m.header_at + offsetof(struct mmsghdr, msg_len), &(int){ (int)result }, sizeof(int));
	}
	return most;
}

long sock_send(struct sock *s, struct thread *t)
{
	return transfer(s, t, send_one);
}

long sock_receive(struct sock *s, struct thread *t)
{
	const long error = t->call.nr == SYS_recvmmsg ? clock_check(t, t->call.a[4], 1) : 0;

	return error ? error : transfer(s, t, receive_one);
}
