/* interfaces: see interfaces.h. */
#include "cmd/simtime/inet/interfaces.h"
#include "cmd/simtime/inet/sock.h"
#include "cmd/simtime/kit/config.h"

#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <unistd.h>

enum { MAC_LOCALLY_ADMINISTERED = 2, IPV6_SCOPE_HOST = 0x10, IPV6_SCOPE_GLOBAL = 0 };

static struct in_addr netmask_of(unsigned prefix)
{
	return (struct in_addr){ htonl(UINT32_MAX << (32 - prefix)) };
}

static struct interface loopback(void)
{
	struct interface i = {
		.name = "lo",
		.flags = IFF_UP | IFF_RUNNING | IFF_LOOPBACK,
		.mtu = 65536,
		.type = ARPHRD_LOOPBACK,
		.prefix4 = 8,
		.prefix6 = 128,
		.scope = RT_SCOPE_HOST,
		.address4 = endpoint_loopback(true),
		.address6 = endpoint_loopback(false),
	};

	i.netmask = netmask_of(i.prefix4);
	return i;
}

/* The MAC address ends with the IPv4 address. */
static struct interface ethernet(void)
{
	struct interface i = {
		.name = "eth0",
		.flags = IFF_UP | IFF_RUNNING | IFF_BROADCAST,
		.mtu = 1500,
		.type = ARPHRD_ETHER,
		.prefix4 = 16,
		.prefix6 = 64,
		.scope = RT_SCOPE_UNIVERSE,
		.address4 = endpoint_of_host(hosts.own, true),
		.address6 = endpoint_of_host(hosts.own, false),
		.mac = { MAC_LOCALLY_ADMINISTERED },
	};
	const struct in_addr address = endpoint_ipv4(&i.address4);

	i.netmask = netmask_of(i.prefix4);
	i.broadcast.s_addr = address.s_addr | ~i.netmask.s_addr;
	memcpy(i.mac + sizeof(i.mac) - sizeof(address), &address, sizeof(address));
	return i;
}

struct interface interface_by_index(int index)
{
	if (index == INTERFACE_LOOPBACK)
		return loopback();
	return ethernet();
}

int interface_towards(const struct endpoint *e)
{
	if (endpoint_is_own(e))
		return INTERFACE_LOOPBACK;
	return INTERFACE_ETHERNET;
}

void interfaces_list(struct buf *text)
{
	for (int index = 1; index <= INTERFACES; index++) {
		const struct interface i = interface_by_index(index);
		int scope = IPV6_SCOPE_GLOBAL;

		if (i.scope == RT_SCOPE_HOST)
			scope = IPV6_SCOPE_HOST;
		for (size_t byte = 0; byte < sizeof(i.address6.ip); byte++)
			buf_printf(text, "%02x", i.address6.ip.s6_addr[byte]);
		buf_printf(text, " %02x %02x %02x %02x %8s\n", index, i.prefix6, scope, IFA_F_PERMANENT, i.name);
	}
}

/* --- ioctl --- */

static void set_address(struct ifreq *r, struct in_addr ip)
{
	const struct sockaddr_in address = { .sin_family = AF_INET, .sin_addr = ip };

	memcpy(&r->ifr_addr, &address, sizeof(address));
}

static int fill_ifreq(struct ifreq *r, unsigned request, int index)
{
	const struct interface i = interface_by_index(index);

	switch (request) {
	case SIOCGIFNAME:
		strncpy(r->ifr_name, i.name, sizeof(r->ifr_name) - 1);
		return 0;
	case SIOCGIFINDEX:
		r->ifr_ifindex = index;
		return 0;
	case SIOCGIFFLAGS:
		r->ifr_flags = (short)i.flags;
		return 0;
	case SIOCGIFMTU:
		r->ifr_mtu = (int)i.mtu;
		return 0;
	case SIOCGIFMETRIC:
		r->ifr_metric = 0;
		return 0;
	case SIOCGIFTXQLEN:
		r->ifr_qlen = INTERFACE_TXQLEN;
		return 0;
	case SIOCGIFHWADDR:
		r->ifr_hwaddr.sa_family = i.type;
		memcpy(r->ifr_hwaddr.sa_data, i.mac, sizeof(i.mac));
		return 0;
	case SIOCGIFNETMASK:
		set_address(r, i.netmask);
		return 0;
	case SIOCGIFBRDADDR:
		set_address(r, i.broadcast);
		return 0;
	case SIOCGIFADDR:
	case SIOCGIFDSTADDR:
		set_address(r, endpoint_ipv4(&i.address4));
		return 0;
	default:
		return -EPERM;
	}
}

/* SIOCGIFCONF.  Without a buffer, it returns only the length. */
static int list_addresses(const struct thread *t, uint64_t at)
{
	struct ifreq all[INTERFACES] = {};
	size_t len = sizeof(all);
	struct ifconf list;

	for (int index = 1; index <= INTERFACES; index++) {
		fill_ifreq(&all[index - 1], SIOCGIFNAME, index);
		fill_ifreq(&all[index - 1], SIOCGIFADDR, index);
	}
	if (!tracee_read(t, at, &list, sizeof(list)))
		return -EFAULT;
	if (list.ifc_buf) {
		len = MIN(len, (unsigned)list.ifc_len);
		len -= len % sizeof(*all);
		if (!tracee_write(t, (uintptr_t)list.ifc_buf, all, len))
			return -EFAULT;
	}
	list.ifc_len = (int)len;
	if (!tracee_write(t, at, &list, sizeof(list)))
		return -EFAULT;
	return 0;
}

static bool selects(const struct ifreq *r, unsigned request, int index)
{
	if (request == SIOCGIFNAME)
		return r->ifr_ifindex == index;
	return !strcmp(r->ifr_name, interface_by_index(index).name);
}

static int query_host(struct ifreq *r, unsigned request)
{
	for (int index = 1; index <= INTERFACES; index++)
		if (selects(r, request, index))
			return fill_ifreq(r, request, index);
	return -ENODEV;
}

static int query_machine(struct ifreq *r, unsigned request)
{
	const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	int error = 0;

	if (ioctl(fd, request, r))
		error = -errno;
	close(fd);
	return error;
}

static int run_query(const struct thread *t, int (*query)(struct ifreq *, unsigned request))
{
	const uint64_t at = t->call.args[2];
	struct ifreq r;
	int error;

	if (!tracee_read(t, at, &r, sizeof(r)))
		return -EFAULT;
	error = query(&r, (unsigned)t->call.args[1]);
	if (error)
		return error;
	if (!tracee_write(t, at, &r, sizeof(r)))
		return -EFAULT;
	return 0;
}

static void query_or_refuse(struct thread *t)
{
	const int result = run_query(t, query_host);

	if (result == -EPERM)
		call_refuse(t, "ioctl on a network interface", EPERM);
	else
		call_return(t, result);
}

/* Without --hosts the interfaces are the machine's, but the pair cannot report their IPv4 addresses. */
void interfaces_ioctl(struct thread *t)
{
	const int fd = (int)t->call.args[0];
	const unsigned request = (unsigned)t->call.args[1];
	const bool needs_ipv4 = request >= SIOCGIFADDR && request <= SIOCSIFNETMASK;
	const enum fd_kind kind = descriptor_kind(t, fd);

	if (kind != KIND_INET && kind != KIND_SOCKET && kind != KIND_OUTSIDE)
		return;
	if (sim.host && request == SIOCGIFCONF)
		call_return(t, list_addresses(t, t->call.args[2]));
	else if (sim.host)
		query_or_refuse(t);
	else if (needs_ipv4 && sock_of_fd(t, fd))
		call_return(t, run_query(t, query_machine));
}
