/* calls: the system calls that create, name and connect emulated sockets. */
#include "lib/simtime/inet/inside.h"
#include "lib/simtime/copies.h"

#include <fcntl.h>
#include <linux/netlink.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum { BACKLOG_MAX = 4096, TYPE_BITS = 15, MULTIPATH_TCP = 262 };

/* --- Creation --- */

/* Returns 0 for a socket to emulate, 1 for one that the kernel provides, or the error. */
static int classify(int family, int type, int protocol)
{
	if (family == AF_NETLINK && sim.host)
		return protocol == NETLINK_ROUTE ? 0 : -EPROTONOSUPPORT;
	if (family != AF_INET && family != AF_INET6)
		return !sim.host || family == AF_UNIX || family == AF_ALG ? 1 : -EAFNOSUPPORT;
	if ((type == SOCK_STREAM || type == SOCK_DGRAM) &&
	    (!protocol || protocol == (type == SOCK_STREAM ? IPPROTO_TCP : IPPROTO_UDP)))
		return 0;
	if (!sim.host && protocol != MULTIPATH_TCP)
		return 1;
	if (type > SOCK_PACKET || protocol < 0 || protocol > MULTIPATH_TCP)
		return -EINVAL;
	return type == SOCK_RAW ? -EPERM : -EPROTONOSUPPORT;
}

/* Hosts have IPv6 even if the machine does not. */
static bool is_missing(int family)
{
	return !sim.host && family == AF_INET6 && close(socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
}

static void on_socket(struct thread *t)
{
	const int family = (int)t->call.a[0], type = (int)t->call.a[1] & TYPE_BITS, flags = (int)t->call.a[1] - type;
	long result = classify(family, type, (int)t->call.a[2]);
	struct sock *s;

	if (result > 0 || flags & ~(SOCK_NONBLOCK | SOCK_CLOEXEC) || is_missing(family))
		return;
	if (!result) {
		s = sock_new(family, type != SOCK_STREAM);
		s->nonblocking = flags & SOCK_NONBLOCK;
		result = sock_attach(s, t, -1, flags & SOCK_CLOEXEC);
	}
	/* A program in a network namespace of its own keeps the kernel's sockets. */
	if (result != -EXDEV || sim.host)
		call_answer(t, result);
}

/* A failed connection has closed the pair.  The program may use the socket again, which takes a new one. */
static long revive(struct sock *s, struct thread *t)
{
	if (s->fd >= 0)
		return 0;
	s->error = 0;
	s->tcp = (struct tcp){ 0 };
	s->here = s->chosen;
	return sock_attach(s, t, (int)t->call.a[0], 0) < 0 ? -ENOBUFS : 0;
}

/* --- Servers --- */

static long do_bind(struct sock *s, struct thread *t)
{
	struct endpoint e;
	int result;

	if (s->family == AF_NETLINK)
		return port_need(s);
	result = endpoint_get(&e, t, s, t->call.a[1], t->call.a[2]);
	if (result < 0)
		return result;
	/* For old programs, Linux takes AF_UNSPEC with the wildcard address as AF_INET. */
	if (result && (socklen_t)t->call.a[2] < sizeof(struct sockaddr_in))
		return -EINVAL;
	if (result && (s->family != AF_INET || !endpoint_is_any(&e)))
		return -EAFNOSUPPORT;
	return port_bind(s, e);
}

static long do_listen(struct sock *s, struct thread *t)
{
	long result;

	if (s->datagrams || s->reported != SOCK_UNCONNECTED)
		return s->datagrams ? -EOPNOTSUPP : -EINVAL;
	s->backlog = (int)earlier((unsigned)t->call.a[1], BACKLOG_MAX);
	if ((result = revive(s, t)) || (!s->bound && (result = port_bind(s, s->here))))
		return result;
	if (s->state != TCP_LISTEN && s->chosen.port && port_conflicts(s, &s->here))
		return -EADDRINUSE;
	if ((result = real_listen(s)))
		return result;
	s->state = TCP_LISTEN;
	sock_plug(s, t, (int)t->call.a[0]);
	return 0;
}

static long hand_over(struct sock *s, struct thread *t, int flags)
{
	long fd;

	s->nonblocking = flags & SOCK_NONBLOCK;
	if (s->real < 0)
		return sock_attach(s, t, -1, flags & SOCK_CLOEXEC);
	fcntl(s->real, F_SETFL, s->nonblocking ? O_NONBLOCK : 0);
	fd = descriptor_give(t, s->real, -1, flags & SOCK_CLOEXEC);
	if (fd >= 0)
		real_close(s);
	return fd;
}

static long do_accept(struct sock *listener, struct thread *t)
{
	const int flags = t->call.nr == SYS_accept4 ? (int)t->call.a[3] : 0;
	struct sock *s = NULL;
	long fd, error;

	if (listener->state != TCP_LISTEN || flags & ~(SOCK_NONBLOCK | SOCK_CLOEXEC))
		return listener->datagrams ? -EOPNOTSUPP : -EINVAL;
	for (struct sock *o = socks; o && listener->queued; o = o->next)
		if (o->listener == listener && o->queued_as && (!s || o->queued_as < s->queued_as))
			s = o;
	if (!s)
		return sock_wait(listener, t, POLLIN, 0);
	error = t->call.a[1] ? endpoint_put(&s->there, t, s, t->call.a[1], t->call.a[2]) : 0;
	if ((fd = hand_over(s, t, flags)) < 0)
		return fd;
	s->listener = NULL;
	s->queued_as = 0;
	s->reported = SOCK_CONNECTED;
	if (!--listener->queued)
		sock_clear_tokens(t);
	if (s->state == TCP_CLOSE)
		stream_abort(s, s->error);      /* it was reset while it waited */
	stream_give(s);
	if (!error)
		return fd;
	/* Linux drops a connection whose address it cannot return. */
	call_make_other(t, (struct call){ SYS_close, { (uint64_t)fd } });
	return error;
}

/* --- Clients --- */

static long disconnect(struct sock *s)
{
	if (!s->datagrams && s->state != TCP_CLOSE)
		stream_abort(s, 0);
	if (s->datagrams && !s->chosen.port)
		port_release(s, false);
	s->here = s->chosen;
	s->state = TCP_CLOSE;
	s->reported = SOCK_UNCONNECTED;
	return 0;
}

/* Returns CALL_PASSES if the kernel's socket has replaced the emulated one. */
static long begin_connect(struct sock *s, struct thread *t, struct endpoint to)
{
	struct endpoint from;
	long local, result;

	if ((result = revive(s, t)))
		return result;
	if ((local = endpoint_route(s, &to, &from)) < 0)
		return local;
	s->there = to;
	if (!s->datagrams && real_connect(s, t, local))
		return CALL_PASSES;
	if ((result = port_need(s)))
		return result;
	s->here.ip = from.ip;
	if (s->datagrams) {
		s->state = TCP_ESTABLISHED;
		return 0;
	}
	s->reported = SOCK_CONNECTING;
	stream_connect(s);
	packets_settle();
	return 0;
}

static long do_connect(struct sock *s, struct thread *t)
{
	const int fd = (int)t->call.a[0];
	const bool begins = s->reported == SOCK_UNCONNECTED;
	struct endpoint to;
	long result;

	if (s->family == AF_NETLINK)
		return port_need(s);
	if ((result = endpoint_get(&to, t, s, t->call.a[1], t->call.a[2])))
		return result < 0 ? result : disconnect(s);
	if (s->reported == SOCK_CONNECTED || s->state == TCP_LISTEN)
		return -EISCONN;
	if (begins && ((result = begin_connect(s, t, to)) || s->datagrams))
		return result;
	if (s->state == TCP_SYN_SENT)
		sock_plug(s, t, fd);
	if (s->nonblocking && (begins || s->state == TCP_SYN_SENT))
		return begins ? -EINPROGRESS : -EALREADY;
	if (s->state == TCP_SYN_SENT)
		return sock_wait(s, t, POLLOUT, 0);
	s->reported = s->state == TCP_ESTABLISHED ? SOCK_CONNECTED : SOCK_UNCONNECTED;
	return s->reported ? 0 : s->error ? -sock_take_error(s, t, fd) : -ECONNABORTED;
}

/* --- Both --- */

static long do_name(struct sock *s, struct thread *t)
{
	const bool own = t->call.nr == SYS_getsockname;

	if (!own && s->state != TCP_ESTABLISHED)
		return -ENOTCONN;
	return endpoint_put(own ? &s->here : &s->there, t, s, t->call.a[1], t->call.a[2]);
}

static long do_shutdown(struct sock *s, struct thread *t)
{
	const int how = (int)t->call.a[1];

	if (how < SHUT_RD || how > SHUT_RDWR)
		return -EINVAL;
	if (s->state == TCP_SYN_SENT || s->state == TCP_LISTEN)
		return s->state == TCP_LISTEN && how == SHUT_WR ? 0 : disconnect(s);
	if (s->state == TCP_CLOSE && !s->datagrams)
		return -ENOTCONN;
	s->read_shut |= how != SHUT_WR;
	if (s->datagrams) {
		s->tcp.fin_queued |= how != SHUT_RD;
		if (s->read_shut)
			sock_add_token(s);
		return s->state == TCP_CLOSE ? -ENOTCONN : 0;
	}
	s->reported = SOCK_CONNECTED;
	if (how != SHUT_RD)
		stream_shutdown(s);
	if (s->read_shut && s->tcp.fin_queued)
		sock_detach(s);
	stream_give(s);
	return 0;
}

static long do_set_flags(struct sock *s, struct thread *t)
{
	/* The kernel refuses O_DIRECT for a socket. */
	if (!(t->call.a[2] & O_DIRECT))
		s->nonblocking = t->call.a[2] & O_NONBLOCK;
	return CALL_PASSES;
}

static long do_ioctl(struct sock *s, struct thread *t)
{
	const unsigned what = (unsigned)t->call.a[1];
	const uint64_t at = t->call.a[2], in_flight = earlier(s->tcp.sent - s->tcp.out_seq, s->tcp.out.len);
	int value;

	if (what == FIONBIO && tracee_get(t, at, &value, sizeof(value)))
		s->nonblocking = value;
	if (what != FIONREAD && what != SIOCOUTQ && what != SIOCOUTQNSD)
		return CALL_PASSES;
	if (s->state == TCP_LISTEN)
		return -EINVAL;
	if (what != FIONREAD)
		value = (int)(s->tcp.out.len - (what == SIOCOUTQ ? 0 : in_flight));
	else
		value = (int)(s->datagrams ? datagram_next_bytes(s) : sock_unread(t) + s->tcp.in.len);
	return tracee_store(t, at, &value, sizeof(value)) ? 0 : -EFAULT;
}

/* --- Dispatch --- */

static void run(struct thread *t, int fd, long (*handler)(struct sock *, struct thread *))
{
	struct sock *s = sock_of(t, fd);
	const long result = s ? handler(s, t) : CALL_PASSES;

	if (s && handler != sock_send && handler != sock_receive)
		sock_demote(s);
	if (result != CALL_PASSES)
		call_answer(t, result);
	packets_settle();
}

#define ON(name, argument, handler) \
	static void name(struct thread *t) { run(t, (int)t->call.a[argument], handler); }
ON(on_bind, 0, do_bind) ON(on_listen, 0, do_listen) ON(on_accept, 0, do_accept) ON(on_connect, 0, do_connect)
ON(on_name, 0, do_name) ON(on_shutdown, 0, do_shutdown) ON(on_set, 0, option_set) ON(on_get, 0, option_get)
ON(on_send, 0, sock_send) ON(on_receive, 0, sock_receive) ON(on_sendfile, 0, sock_copy) ON(on_splice, 2, sock_copy)

static void on_fcntl(struct thread *t)
{
	if ((int)t->call.a[1] == F_SETFL)
		run(t, (int)t->call.a[0], do_set_flags);
}

static void on_ioctl(struct thread *t)
{
	const unsigned what = (unsigned)t->call.a[1];

	if (what >= SIOCGIFNAME && what <= SIOCGIFTXQLEN)
		interfaces_ioctl(t);
	else
		run(t, (int)t->call.a[0], do_ioctl);
}

const struct handler inet_calls[] = {
	{ SYS_socket, on_socket }, { SYS_bind, on_bind }, { SYS_listen, on_listen }, { SYS_accept, on_accept },
	{ SYS_accept4, on_accept }, { SYS_connect, on_connect }, { SYS_getsockname, on_name }, { SYS_fcntl, on_fcntl },
	{ SYS_shutdown, on_shutdown }, { SYS_setsockopt, on_set }, { SYS_getsockopt, on_get }, { SYS_ioctl, on_ioctl },
	{ SYS_getpeername, on_name }, { SYS_write, on_send }, { SYS_writev, on_send }, { SYS_pwritev2, on_send },
	{ SYS_sendto, on_send }, { SYS_sendmsg, on_send }, { SYS_sendmmsg, on_send }, { SYS_read, on_receive },
	{ SYS_readv, on_receive }, { SYS_recvfrom, on_receive }, { SYS_recvmsg, on_receive },
	{ SYS_recvmmsg, on_receive }, { SYS_sendfile, on_sendfile }, { SYS_splice, on_splice },
	{ 0, NULL },
};
