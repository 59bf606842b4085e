/* options: see options.h. */
#include "cmd/simtime/inet/options.h"
#include "cmd/simtime/inet/pair.h"
#include "cmd/simtime/inet/udp.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/refusals.h"

#include <netinet/udp.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

enum { VALUE_BYTES_MAX = 512 };

union value {
	char bytes[VALUE_BYTES_MAX];
	int number;
	uint64_t cookie;
	struct tcp_info info;
};

/* --- The list --- */

struct sockopt *sockopt_find(const struct sock *s, int level, int name)
{
	for (size_t i = 0; i < s->option_count; i++)
		if (s->options[i].level == level && s->options[i].name == name)
			return &s->options[i];
	return nullptr;
}

int sockopt_int(const struct sock *s, int level, int name, int otherwise)
{
	const struct sockopt *option = sockopt_find(s, level, name);

	if (!option)
		return otherwise;
	return option->value[0];
}

bool sockopt_is_on(const struct sock *s, int level, int name)
{
	return sockopt_int(s, level, name, 0) != 0;
}

static void store(struct sock *s, const struct sockopt *option)
{
	struct sockopt *slot = sockopt_find(s, option->level, option->name);

	if (!slot) {
		s->options = must_realloc(s->options, (s->option_count + 1) * sizeof(*slot));
		slot = &s->options[s->option_count++];
	}
	*slot = *option;
}

void sockopt_inherit(struct sock *s, const struct sock *listener)
{
	for (size_t i = 0; i < listener->option_count; i++)
		store(s, &listener->options[i]);
}

/* --- Classes of options --- */

/* The program's end of the pair implements these. */
static bool belongs_to_pair(int level, int name)
{
	return level == SOL_SOCKET && (name == SO_RCVTIMEO || name == SO_SNDTIMEO || name == SO_OOBINLINE);
}

/* On a host, these would act on the machine's interfaces.  They succeed without effect. */
static bool is_ignored(const struct sock *s, int level, int name)
{
	if (!sim.host)
		return false;
	switch (level) {
	case SOL_SOCKET:
		return name == SO_BINDTODEVICE || name == SO_BINDTOIFINDEX;
	case IPPROTO_IP:
		return name == IP_MULTICAST_IF || (name >= IP_ADD_MEMBERSHIP && name <= MCAST_MSFILTER);
	case IPPROTO_IPV6:
		return name == IPV6_JOIN_GROUP || name == IPV6_LEAVE_GROUP || name == IPV6_JOIN_ANYCAST ||
		       (name >= MCAST_JOIN_GROUP && name <= MCAST_MSFILTER);
	default:
		return s->family == AF_NETLINK;
	}
}

/* These would change what sends and receives mean.  Programs do without them on older kernels too. */
static bool is_refused(int level, int name)
{
	switch (level) {
	case SOL_SOCKET:
		return name == SO_ZEROCOPY || name == SO_TIMESTAMPING || name == SO_ATTACH_FILTER ||
		       name == SO_ATTACH_BPF || name == SO_ATTACH_REUSEPORT_CBPF || name == SO_ATTACH_REUSEPORT_EBPF;
	case IPPROTO_TCP:
		return name == TCP_ULP || name == TCP_REPAIR || name == TCP_ZEROCOPY_RECEIVE;
	case IPPROTO_UDP:
		return name == UDP_SEGMENT || name == UDP_GRO;
	default:
		return false;
	}
}

static int refuse(const struct thread *t, const char *call)
{
	char what[64];

	snprintf(what, sizeof(what), "%s(level %d, option %d)", call, (int)t->call.args[1], (int)t->call.args[2]);
	return refusal_record(t->process->pid, what, ENOPROTOOPT);
}

/* True for frequent calls on a TCP socket whose result depends on no earlier option. */
static bool is_stateless(long nr, int level, int name)
{
	if (nr == SYS_getsockopt)
		return level == SOL_SOCKET && name == SO_ERROR;
	if (level == IPPROTO_TCP)
		return name <= TCP_KEEPCNT;
	return level == SOL_SOCKET && name == SO_KEEPALIVE;
}

/* --- Kernel sockets --- */

static void apply(const struct sockopt *option, int fd)
{
	setsockopt(fd, option->level, option->name, option->value, option->len);
}

void sockopt_apply_to_pair(const struct sock *s, int fd)
{
	for (size_t i = 0; i < s->option_count; i++)
		if (belongs_to_pair(s->options[i].level, s->options[i].name))
			apply(&s->options[i], fd);
}

static int open_kernel_socket(int family, int type)
{
	const int flags = SOCK_CLOEXEC | SOCK_NONBLOCK;
	const int fd = socket(family, type | flags, 0);

	/* Hosts have IPv6 even if the machine does not. */
	if (fd < 0 && sim.host)
		return socket(AF_INET, type | flags, 0);
	return fd;
}

int sockopt_kernel_socket(const struct sock *s)
{
	int type = SOCK_STREAM, fd;

	if (s->datagrams)
		type = SOCK_DGRAM;
	fd = open_kernel_socket(s->family, type);
	if (fd < 0)
		return -1;
	for (size_t i = 0; i < s->option_count; i++)
		if (!is_ignored(s, s->options[i].level, s->options[i].name))
			apply(&s->options[i], fd);
	return fd;
}

/* Returns a kernel socket that stays open and can run the thread's call, or -1. */
static int lasting_socket(const struct sock *s, const struct thread *t)
{
	static int shared[2] = { -1, -1 };      /* TCP sockets of IPv4 and of IPv6 */
	int *fd = &shared[s->family == AF_INET6];

	if (s->real_fd >= 0)
		return s->real_fd;
	if (s->datagrams || !is_stateless(t->call.nr, (int)t->call.args[1], (int)t->call.args[2]))
		return -1;
	if (*fd < 0)
		*fd = open_kernel_socket(s->family, SOCK_STREAM);
	return *fd;
}

/* Runs the thread's call on a kernel socket.  `len` is the value's length, or a pointer to it. */
static int run_in_kernel(const struct sock *s, const struct thread *t, union value *value, uintptr_t len)
{
	int fd = lasting_socket(s, t), error = 0;
	const bool temporary = fd < 0;

	if (temporary)
		fd = sockopt_kernel_socket(s);
	if (syscall(t->call.nr, fd, t->call.args[1], t->call.args[2], value, len))
		error = -errno;
	if (temporary)
		close(fd);
	return error;
}

/* --- The calls --- */

long sock_setsockopt(struct sock *s, struct thread *t)
{
	struct sockopt option = { .level = (int)t->call.args[1], .name = (int)t->call.args[2] };
	const bool is_v6only = option.level == IPPROTO_IPV6 && option.name == IPV6_V6ONLY && s->family == AF_INET6;
	const int full_len = (int)t->call.args[4];
	const size_t len = MIN((size_t)full_len, VALUE_BYTES_MAX);
	union value value;
	int error = 0;

	if (full_len < 0)
		return -EINVAL;
	if (is_v6only && (s->bound || len < sizeof(int)))
		return -EINVAL;
	if (is_refused(option.level, option.name))
		return refuse(t, "setsockopt");
	if (!tracee_read(t, t->call.args[3], &value, len))
		return -EFAULT;
	if (!is_ignored(s, option.level, option.name))
		error = run_in_kernel(s, t, &value, len);
	/* IPV6_V6ONLY must work on a machine without IPv6 too. */
	if (error && !is_v6only)
		return error;

	option.len = (socklen_t)MIN(len, sizeof(option.value));
	memcpy(option.value, &value, option.len);
	store(s, &option);
	pair_resize(s);
	tcp_timers_changed();
	if (option.level == IPPROTO_UDP && option.name == UDP_CORK && !option.value[0])
		udp_push_pending(s);
	if (belongs_to_pair(option.level, option.name))
		return call_execute(t, &t->call);
	return 0;
}

/* Replaces the kernel's value where it depends on the state of the emulated socket. */
static void override_value(struct sock *s, struct thread *t, int level, int name, union value *value)
{
	if (level == IPPROTO_TCP && name == TCP_INFO)
		tcp_get_info(s, &value->info);
	if (level != SOL_SOCKET)
		return;
	switch (name) {
	case SO_ERROR:
		value->number = sock_error(s, t, (int)t->call.args[0]);
		break;
	case SO_ACCEPTCONN:
		value->number = s->state == TCP_LISTEN;
		break;
	case SO_DOMAIN:
		value->number = s->family;
		break;
	case SO_PROTOCOL:
		if (s->family == AF_NETLINK)
			value->number = s->netlink_protocol;
		break;
	case SO_COOKIE:
		value->cookie = s->cookie;
		break;
	default:
		break;
	}
}

long sock_getsockopt(struct sock *s, struct thread *t)
{
	const int level = (int)t->call.args[1], name = (int)t->call.args[2];
	const uint64_t value_at = t->call.args[3], len_at = t->call.args[4];
	union value value = { .bytes = {} };
	int len, error;

	if (!tracee_read(t, len_at, &len, sizeof(len)))
		return -EFAULT;
	if (is_refused(level, name))
		return refuse(t, "getsockopt");
	len = MIN(len, VALUE_BYTES_MAX);
	error = run_in_kernel(s, t, &value, (uintptr_t)&len);
	if (error)
		return error;
	override_value(s, t, level, name, &value);
	if (!tracee_write(t, value_at, &value, (size_t)len) || !tracee_write(t, len_at, &len, sizeof(len)))
		return -EFAULT;
	return 0;
}
