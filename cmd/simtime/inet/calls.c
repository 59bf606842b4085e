/*
 * calls: the entry points of the system calls, and the calls on a socket as a file: socket, fcntl and ioctl.
 *
 * When a handler returns, the loopback queue is empty.  The program thus sees all local effects of its call at once.
 */
#include "cmd/simtime/inet/connection.h"
#include "cmd/simtime/inet/handlers.h"
#include "cmd/simtime/inet/interfaces.h"
#include "cmd/simtime/inet/options.h"
#include "cmd/simtime/inet/pair.h"
#include "cmd/simtime/inet/stream.h"
#include "cmd/simtime/inet/transfer.h"
#include "cmd/simtime/inet/udp.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/procfs.h"

#include <fcntl.h>
#include <linux/netlink.h>
#include <linux/sockios.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <unistd.h>

enum { SOCK_TYPE_MASK = 15, PROTOCOL_MPTCP = 262 };

/* --- socket --- */

enum { EMULATED, NATIVE };

static int classify_ip(int type, int protocol)
{
	if (type == SOCK_STREAM && (!protocol || protocol == IPPROTO_TCP))
		return EMULATED;
	if (type == SOCK_DGRAM && (!protocol || protocol == IPPROTO_UDP))
		return EMULATED;
	if (!sim.host && protocol != PROTOCOL_MPTCP)
		return NATIVE;
	if (type > SOCK_PACKET || protocol < 0 || protocol > PROTOCOL_MPTCP)
		return -EINVAL;
	if (type == SOCK_RAW)
		return -EPERM;
	return -EPROTONOSUPPORT;
}

/* Returns EMULATED, NATIVE or -errno.  A host gets no kernel socket that could reach the machine's network. */
static int classify(int family, int type, int protocol)
{
	if (family == AF_INET || family == AF_INET6)
		return classify_ip(type, protocol);
	if (family == AF_NETLINK && protocol == NETLINK_SOCK_DIAG)
		return EMULATED;
	if (!sim.host || family == AF_UNIX || family == AF_ALG)
		return NATIVE;
	if (family != AF_NETLINK)
		return -EAFNOSUPPORT;
	if (protocol != NETLINK_ROUTE)
		return -EPROTONOSUPPORT;
	return EMULATED;
}

static bool machine_has_ipv6(void)
{
	const int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0)
		return false;
	close(fd);
	return true;
}

/* Linux rejects an invalid socket too, and Go tries MPTCP for every listener, so neither is recorded. */
static void refuse_socket(struct thread *t, int error)
{
	const int family = (int)t->call.args[0], type = (int)t->call.args[1] & SOCK_TYPE_MASK, protocol = (int)t->call.args[2];
	char call[64];

	if (error == EINVAL || protocol == PROTOCOL_MPTCP) {
		call_return(t, -error);
		return;
	}
	snprintf(call, sizeof(call), "socket(%d, %d, %d)", family, type, protocol);
	call_refuse(t, call, error);
}

/* Returns the value of VIRTUAL_OWNER_KEY for the thread's sockets.  The variable is inherited, so it also marks an adapter's children. */
static uint64_t adapter_of(const struct thread *t)
{
	static const char name[] = "FAULTLINE_CLIENT=";
	FILE *environment = fopen(PROCFS_PATH("/proc/%d/environ", t->tid), "re");
	char *variable = nullptr;
	size_t room = 0;
	uint64_t owner = 0;

	if (!environment)
		return 0;
	while (!owner && getdelim(&variable, &room, '\0', environment) > 0)
		if (!strncmp(variable, name, strlen(name)))
			owner = (uint64_t)(uint32_t)strtoul(variable + strlen(name), nullptr, 10) + 1;
	free(variable);
	fclose(environment);
	return owner;
}

void inet_sys_socket(struct thread *t)
{
	const int family = (int)t->call.args[0], protocol = (int)t->call.args[2];
	const int type = (int)t->call.args[1] & SOCK_TYPE_MASK, flags = (int)t->call.args[1] & ~SOCK_TYPE_MASK;
	const int class = classify(family, type, protocol);
	struct sock *s;
	long fd;

	if (class == NATIVE || (flags & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)))
		return;
	/* Hosts have IPv6 even if the machine does not. */
	if (family == AF_INET6 && !sim.host && !machine_has_ipv6())
		return;
	if (class < 0) {
		refuse_socket(t, -class);
		return;
	}
	s = sock_new(family, family == AF_NETLINK || type == SOCK_DGRAM);
	if (family == AF_NETLINK)
		s->netlink_protocol = protocol;
	s->nonblocking = flags & SOCK_NONBLOCK;
	s->owner = sim.host ? adapter_of(t) : 0;
	fd = pair_open(s, t, -1, flags & SOCK_CLOEXEC);
	/* A program in a network namespace of its own keeps the kernel's sockets. */
	if (fd == -EXDEV && !sim.host)
		return;
	call_return(t, fd);
}

/* --- fcntl and ioctl --- */

/* The kernel then sets the flags of the program's end.  It refuses O_DIRECT for a socket. */
static long sock_setfl(struct sock *s, struct thread *t)
{
	const uint64_t flags = t->call.args[2];

	if (!(flags & O_DIRECT))
		s->nonblocking = flags & O_NONBLOCK;
	return SOCK_NO_RESULT;
}

static size_t queued_bytes(const struct sock *s, struct thread *t, unsigned request)
{
	const struct tcp_sock *tp = &s->tcp;
	const size_t in_flight = MIN(tp->snd_nxt - tp->snd_una, tp->snd_buf.len);

	if (request == SIOCOUTQ)
		return tp->snd_buf.len;
	if (request == SIOCOUTQNSD)
		return tp->snd_buf.len - in_flight;
	if (s->datagrams)
		return udp_next_len(s);
	return pair_unread_bytes(t, (int)t->call.args[0]) + tp->rcv_buf.len;
}

static long sock_ioctl(struct sock *s, struct thread *t)
{
	const unsigned request = (unsigned)t->call.args[1];
	const uint64_t value_at = t->call.args[2];
	int value;

	switch (request) {
	case FIONBIO:
		if (tracee_read(t, value_at, &value, sizeof(value)))
			s->nonblocking = value;
		return SOCK_NO_RESULT;
	case SIOCINQ:
	case SIOCOUTQ:
	case SIOCOUTQNSD:
		if (s->state == TCP_LISTEN)
			return -EINVAL;
		value = (int)queued_bytes(s, t, request);
		if (!tracee_write(t, value_at, &value, sizeof(value)))
			return -EFAULT;
		return 0;
	default:
		return SOCK_NO_RESULT;
	}
}

/* --- Dispatch --- */

typedef long sock_call(struct sock *, struct thread *);

/* Runs the call if the descriptor in its argument `index` is an emulated socket. */
static void dispatch(struct thread *t, int index, sock_call *call)
{
	struct sock *s = sock_of_fd(t, (int)t->call.args[index]);

	if (s) {
		const long result = call(s, t);

		/* Any other call may have changed what a write must do. */
		if (call != sock_sendmsg && call != sock_recvmsg)
			sock_trap_writes(s);
		if (result != SOCK_NO_RESULT)
			call_return(t, result);
	}
	packet_run_loopback();
}

void inet_sys_bind(struct thread *t)
{
	dispatch(t, 0, sock_bind);
}

void inet_sys_listen(struct thread *t)
{
	dispatch(t, 0, sock_listen);
}

void inet_sys_accept(struct thread *t)
{
	dispatch(t, 0, sock_accept);
}

void inet_sys_connect(struct thread *t)
{
	dispatch(t, 0, sock_connect);
}

void inet_sys_shutdown(struct thread *t)
{
	dispatch(t, 0, sock_shutdown);
}

void inet_sys_getsockname(struct thread *t)
{
	dispatch(t, 0, sock_getsockname);
}

void inet_sys_getpeername(struct thread *t)
{
	dispatch(t, 0, sock_getpeername);
}

void inet_sys_setsockopt(struct thread *t)
{
	dispatch(t, 0, sock_setsockopt);
}

void inet_sys_getsockopt(struct thread *t)
{
	dispatch(t, 0, sock_getsockopt);
}

void inet_sys_send(struct thread *t)
{
	dispatch(t, 0, sock_sendmsg);
}

void inet_sys_recv(struct thread *t)
{
	dispatch(t, 0, sock_recvmsg);
}

void inet_sys_sendfile(struct thread *t)
{
	dispatch(t, 0, stream_sendfile);
}

void inet_sys_splice(struct thread *t)
{
	dispatch(t, 2, stream_splice);
}

void inet_sys_fcntl(struct thread *t)
{
	if ((int)t->call.args[1] == F_SETFL)
		dispatch(t, 0, sock_setfl);
}

void inet_sys_ioctl(struct thread *t)
{
	const unsigned request = (unsigned)t->call.args[1];

	if (request >= SIOCGIFNAME && request <= SIOCGIFTXQLEN)
		interfaces_ioctl(t);
	else
		dispatch(t, 0, sock_ioctl);
}
