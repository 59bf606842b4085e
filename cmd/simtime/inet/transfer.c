/* transfer: see transfer.h. */
#include "cmd/simtime/inet/transfer.h"
#include "cmd/simtime/inet/stream.h"
#include "cmd/simtime/inet/udp.h"

#include <sys/param.h>

enum { RWF_FLAGS = 0x1ff };             /* the flags of pwritev2, which older headers lack in part */

/* Transfers message number `index` of the thread's call, which it reads into `m`. */
typedef long message_call(struct sock *, struct thread *, struct message *m, unsigned index);

static long send_message(struct sock *s, struct thread *t, struct message *m, unsigned index)
{
	int error = message_read(m, t, index);

	if (!error)
		error = message_check(m, t);
	if (error)
		return error;
	if (s->datagrams)
		return udp_sendmsg(s, t, m);
	return stream_sendmsg(s, t, m);
}

static long receive_message(struct sock *s, struct thread *t, struct message *m, unsigned index)
{
	const int error = message_read(m, t, index);
	const bool is_plain_read = !m->name_len_at && t->call.nr != SYS_recvfrom;
	long result;

	if (error)
		return error;
	if (m->flags & MSG_ERRQUEUE)
		return -EAGAIN;
	if (is_plain_read && !m->bytes)
		return 0;
	if (!s->datagrams)
		return stream_recvmsg(s, t, m);
	result = udp_recvmsg(s, t, m);
	if (result == -EAGAIN && index == 0)
		return sock_wait(s, t, (int)t->call.args[0], POLLIN, m->flags);
	return result;
}

/* Like the kernel, this returns an error only for the first message.  A stream transfers just one. */
static long transfer_several(struct sock *s, struct thread *t, message_call *transfer)
{
	unsigned count = MIN((unsigned)t->call.args[2], IOV_MAX);
	struct message m;

	if (!s->datagrams)
		count = MIN(count, 1);
	for (unsigned i = 0; i < count; i++) {
		const long result = transfer(s, t, &m, i);
		const unsigned len = (unsigned)result;

		if (result < 0 && i == 0)
			return result;
		if (result < 0)
			return i;
		tracee_poke(t, m.header_at + offsetof(struct mmsghdr, msg_len), &len, sizeof(len));
	}
	return count;
}

long sock_sendmsg(struct sock *s, struct thread *t)
{
	struct message m;

	if (t->call.nr == SYS_sendmmsg)
		return transfer_several(s, t, send_message);
	if (t->call.nr == SYS_pwritev2) {
		const int64_t offset = (int64_t)t->call.args[3];
		const uint32_t flags = (uint32_t)t->call.args[5];

		if (offset != -1)
			return -ESPIPE;
		if (flags & ~(uint32_t)RWF_FLAGS)
			return -EOPNOTSUPP;
	}
	return send_message(s, t, &m, 0);
}

long sock_recvmsg(struct sock *s, struct thread *t)
{
	struct message m;
	long timeout_error;

	if (t->call.nr != SYS_recvmmsg)
		return receive_message(s, t, &m, 0);
	timeout_error = timespec_check(t, t->call.args[4]);
	if (timeout_error)
		return timeout_error;
	return transfer_several(s, t, receive_message);
}
