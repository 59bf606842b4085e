/*
 * options: setsockopt and getsockopt.
 *
 * Each call runs on a kernel socket of the same kind, which is never connected.  The kernel thus checks the values and
 * supplies the defaults.  The emulated socket keeps a list of what was set, and acts on the options that it knows.
 */
#include "lib/simtime/inet/inside.h"

#include <netinet/udp.h>
#include <stdlib.h>
#include <unistd.h>

enum { VALUE_BYTES_MAX = 512 };

struct sock_option *option_find(const struct sock *s, int level, int name)
{
	for (struct sock_option *o = s->option; o && o < s->option + s->options; o++)
		if (o->level == level && o->name == name)
			return o;
	return NULL;
}

int option_of(const struct sock *s, int level, int name, int otherwise)
{
	const struct sock_option *o = option_find(s, level, name);

	return o ? o->value[0] : otherwise;
}

static void keep(struct sock *s, const struct sock_option *option)
{
	struct sock_option *o = option_find(s, option->level, option->name);

	if (!o) {
		s->option = must_realloc(s->option, (s->options + 1) * sizeof(*o));
		o = &s->option[s->options++];
	}
	*o = *option;
}

void option_inherit(struct sock *s, const struct sock *listener)
{
	for (size_t i = 0; i < listener->options; i++)
		keep(s, &listener->option[i]);
}

static bool is_of_pair(int level, int name)
{
	return level == SOL_SOCKET && (name == SO_RCVTIMEO || name == SO_SNDTIMEO || name == SO_OOBINLINE);
}

/* On a host, these would act on the machine's interfaces.  They succeed without effect. */
static bool is_ignored(const struct sock *s, int level, int name)
{
	if (!sim.host || level == SOL_SOCKET)
		return sim.host && (name == SO_BINDTODEVICE || name == SO_BINDTOIFINDEX);
	if (level == IPPROTO_IPV6)
		return name == IPV6_JOIN_GROUP || name == IPV6_LEAVE_GROUP || name == IPV6_JOIN_ANYCAST ||
			(name >= MCAST_JOIN_GROUP && name <= MCAST_MSFILTER);
	if (level == IPPROTO_IP)
		return name == IP_MULTICAST_IF || (name >= IP_ADD_MEMBERSHIP && name <= MCAST_MSFILTER);
	return s->family == AF_NETLINK;
}

/* These would change what sends and receives mean.  Programs do without them on older kernels too. */
static bool is_refused(int level, int name)
{
	if (level == SOL_SOCKET)
		return name == SO_ZEROCOPY || name == SO_TIMESTAMPING || name == SO_ATTACH_FILTER ||
			name == SO_ATTACH_BPF || name == SO_ATTACH_REUSEPORT_CBPF || name == SO_ATTACH_REUSEPORT_EBPF;
	if (level == IPPROTO_TCP)
		return name == TCP_ULP || name == TCP_REPAIR || name == TCP_ZEROCOPY_RECEIVE;
	return level == IPPROTO_UDP && (name == UDP_SEGMENT || name == UDP_GRO || name == UDP_CORK);
}

void option_apply(const struct sock *s, int fd, bool of_pair)
{
	for (const struct sock_option *o = s->option; o && o < s->option + s->options; o++)
		if (of_pair ? is_of_pair(o->level, o->name) : !is_ignored(s, o->level, o->name))
			setsockopt(fd, o->level, o->name, o->value, o->len);
}

int option_socket(const struct sock *s)
{
	const int type = (s->datagrams ? SOCK_DGRAM : SOCK_STREAM) | SOCK_CLOEXEC | SOCK_NONBLOCK;
	int fd = socket(s->family, type, 0);

	/* Hosts have IPv6 even if the machine does not. */
	if (fd < 0 && sim.host)
		fd = socket(AF_INET, type, 0);
	option_apply(s, fd, false);
	return fd;
}

/* Returns a socket that is kept for frequent calls whose result depends on no earlier option, or -1. */
static int kept_socket(const struct sock *s, const struct thread *t)
{
	static int kept[2];             /* 1 + a TCP socket of IPv4 and of IPv6 */
	const int level = (int)t->call.a[1], name = (int)t->call.a[2];
	const bool is_simple = level == IPPROTO_TCP ? name <= TCP_KEEPCNT : level == SOL_SOCKET && name == SO_KEEPALIVE;
	int *fd = &kept[s->family == AF_INET6];

	if (s->datagrams || !(t->call.nr == SYS_setsockopt ? is_simple : level == SOL_SOCKET && name == SO_ERROR))
		return -1;
	*fd = *fd ? *fd : 1 + option_socket(&(struct sock){ .family = s->family });
	return *fd - 1;
}

/* Runs the thread's call on a kernel socket.  `len` is the value's length, or a pointer to it. */
static long ask_kernel(const struct sock *s, const struct thread *t, void *value, uintptr_t len)
{
	const int kept = s->real >= 0 ? s->real : kept_socket(s, t), fd = kept >= 0 ? kept : option_socket(s);
	long result = syscall(t->call.nr, fd, t->call.a[1], t->call.a[2], value, len) ? -errno : 0;

	if (fd != kept)
		close(fd);
	return result;
}

long option_set(struct sock *s, struct thread *t)
{
	const uint64_t *a = t->call.a;
	struct sock_option o = { .level = (int)a[1], .name = (int)a[2] };
	const size_t len = earlier((socklen_t)a[4], VALUE_BYTES_MAX);
	const bool v6_only = o.level == IPPROTO_IPV6 && o.name == IPV6_V6ONLY && s->family == AF_INET6;
	char value[VALUE_BYTES_MAX];
	long result = 0;

	if ((int)a[4] < 0 || (v6_only && (s->bound || len < sizeof(int))))
		return -EINVAL;
	if (is_refused(o.level, o.name))
		return -ENOPROTOOPT;
	if (!tracee_get(t, a[3], value, len))
		return -EFAULT;
	if (!is_ignored(s, o.level, o.name))
		result = ask_kernel(s, t, value, len);
	if (result && !v6_only)
		return result;
	o.len = (socklen_t)earlier(len, sizeof(o.value));
	memcpy(o.value, value, o.len);
	keep(s, &o);
	sock_resize(s);
	stream_retime();
	return is_of_pair(o.level, o.name) ? call_make(t, &t->call) : 0;
}

static void describe(const struct sock *s, struct tcp_info *info)
{
	const struct tcp *c = &s->tcp;
	const int closing = c->fin_got ? (c->closes_first ? TCP_CLOSING : TCP_LAST_ACK) :
			    c->fin_acked ? TCP_FIN_WAIT2 : TCP_FIN_WAIT1;

	info->tcpi_state = (uint8_t)(s->state != TCP_ESTABLISHED ? s->state : c->fin_queued ? closing :
				     c->fin_got ? TCP_CLOSE_WAIT : TCP_ESTABLISHED);
	info->tcpi_retransmits = info->tcpi_backoff = (uint8_t)c->retries;
	info->tcpi_probes = (uint8_t)c->probes;
	info->tcpi_rtt = (uint32_t)(c->rtt_ns / 1000);
	info->tcpi_rttvar = (uint32_t)(c->rtt_variance_ns / 1000);
	info->tcpi_unacked = s->state == TCP_LISTEN ? (uint32_t)s->queued : c->sent > c->out_seq;
	info->tcpi_sacked = (uint32_t)s->backlog;
	info->tcpi_last_data_sent = (uint32_t)((sim.now_ns - c->stuck_ns) / MS_NS);
	info->tcpi_last_data_recv = info->tcpi_last_ack_recv = (uint32_t)((sim.now_ns - c->heard_ns) / MS_NS);
}

long option_get(struct sock *s, struct thread *t)
{
	const uint64_t *a = t->call.a;
	const int level = (int)a[1], name = (int)a[2];
	union { int number; struct tcp_info info; char bytes[VALUE_BYTES_MAX]; } value = { .bytes = { 0 } };
	long result;
	int len;

	if (!tracee_get(t, a[4], &len, sizeof(len)))
		return -EFAULT;
	len = len < VALUE_BYTES_MAX ? len : VALUE_BYTES_MAX;
	result = is_refused(level, name) ? -ENOPROTOOPT : ask_kernel(s, t, &value, (uintptr_t)&len);
	if (result)
		return result;
	if (level == SOL_SOCKET && name == SO_ERROR)
		value.number = sock_take_error(s, t, (int)a[0]);
	else if (level == SOL_SOCKET && name == SO_ACCEPTCONN)
		value.number = s->state == TCP_LISTEN;
	else if (level == SOL_SOCKET && name == SO_DOMAIN)
		value.number = s->family;
	else if (level == SOL_SOCKET && name == SO_COOKIE)
		memcpy(&value, &s->tcp.id, sizeof(s->tcp.id));
	else if (level == IPPROTO_TCP && name == TCP_INFO)
		describe(s, &value.info);
	return tracee_store(t, a[3], &value, (size_t)len) && tracee_store(t, a[4], &len, sizeof(len)) ? 0 : -EFAULT;
}
