/* interfaces: a host's two network interfaces, as rtnetlink(7), netdevice(7) and /proc show them. */
#include "lib/simtime/inet/inside.h"

#include <linux/rtnetlink.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum { LOOPBACK = 1, ETHERNET = 2, INTERFACES = 2, MAC_BYTES = 6, LOWER_UP = 1 << 16, STATE_UP = 6 };
enum { WORKS = IFF_UP | IFF_RUNNING };

/* The index of an interface counts from 1. */
static const struct interface {
	const char *name;
	unsigned flags, mtu;
	unsigned short type;
	unsigned char prefix[2], scope;         /* prefix: for IPv6 and IPv4 */
} interfaces[1 + INTERFACES] = {
	[LOOPBACK] = { "lo", WORKS | IFF_LOOPBACK, 65536, ARPHRD_LOOPBACK, { 128, 8 }, RT_SCOPE_HOST },
	[ETHERNET] = { "eth0", WORKS | IFF_BROADCAST, 1500, ARPHRD_ETHER, { 64, 16 }, RT_SCOPE_UNIVERSE },
};

static struct endpoint address_of(int index, bool v4)
{
	return endpoint_of_host(index == ETHERNET ? hosts.own : 0, v4);
}

static uint32_t mask_of(int index)
{
	return htonl(UINT32_MAX << (32 - interfaces[index].prefix[true]));
}

/* A locally administered address that ends with the IPv4 address. */
static void write_mac(char mac[MAC_BYTES], int index)
{
	memset(mac, 0, MAC_BYTES);
	if (index == ETHERNET) {
		mac[0] = 2;
		memcpy(mac + 2, &(uint32_t){ htonl(HOST_NET4 + hosts.own) }, sizeof(uint32_t));
	}
}

void interfaces_list(struct buf *text)
{
	for (int index = 1; index <= INTERFACES; index++) {
		const struct endpoint e = address_of(index, false);

		for (size_t i = 0; i < sizeof(e.ip); i++)
			buf_printf(text, "%02x", e.ip.s6_addr[i]);
		buf_printf(text, " %02x %02x %s 80 %8s\n", index, interfaces[index].prefix[false],
			   index == LOOPBACK ? "10" : "00", interfaces[index].name);
	}
}

/* --- Netlink --- */

struct reply { struct buf text; struct nlmsghdr header; size_t start; };

static void add(struct reply *r, const void *bytes, size_t len)
{
	buf_add(&r->text, bytes, len);
	buf_add(&r->text, "\0\0\0", NLMSG_ALIGN(len) - len);
	r->header.nlmsg_len = (uint32_t)(r->text.len - r->start);
	memcpy(r->text.at + r->start, &r->header, sizeof(r->header));
}

static void begin(struct reply *r, uint16_t type, const void *body, size_t len)
{
	r->start = r->text.len;
	r->header.nlmsg_type = type;
	add(r, &r->header, sizeof(r->header));
	add(r, body, len);
}

static void add_attribute(struct reply *r, unsigned short type, const void *value, size_t len)
{
	add(r, &(struct rtattr){ (unsigned short)RTA_LENGTH(len), type }, sizeof(struct rtattr));
	add(r, value, len);
}

static void add_link(struct reply *r, int index)
{
	const struct interface *i = &interfaces[index];
	const struct ifinfomsg link = { .ifi_type = i->type, .ifi_index = index, .ifi_flags = i->flags | LOWER_UP };
	char mac[MAC_BYTES];

	write_mac(mac, index);
	begin(r, RTM_NEWLINK, &link, sizeof(link));
	add_attribute(r, IFLA_IFNAME, i->name, strlen(i->name) + 1);
	add_attribute(r, IFLA_MTU, &i->mtu, sizeof(i->mtu));
	add_attribute(r, IFLA_TXQLEN, &(int){ 1000 }, sizeof(int));
	add_attribute(r, IFLA_OPERSTATE, &(char){ STATE_UP }, 1);
	add_attribute(r, IFLA_ADDRESS, mac, sizeof(mac));
}

static void add_address(struct reply *r, int index, bool v4)
{
	const struct interface *i = &interfaces[index];
	const struct ifaddrmsg a = { v4 ? AF_INET : AF_INET6, i->prefix[v4], IFA_F_PERMANENT, i->scope, (__u32)index };
	const struct endpoint e = address_of(index, v4);

	begin(r, RTM_NEWADDR, &a, sizeof(a));
	add_attribute(r, IFA_ADDRESS, e.ip.s6_addr + (v4 ? 12 : 0), v4 ? 4 : 16);
	if (!v4)
		return;
	add_attribute(r, IFA_LOCAL, e.ip.s6_addr + 12, 4);
	if (index == ETHERNET)
		add_attribute(r, IFA_BROADCAST, &(uint32_t){ e.ip.s6_addr32[3] | ~mask_of(index) }, 4);
	add_attribute(r, IFA_LABEL, i->name, strlen(i->name) + 1);
}

/* Programs look for the default route to choose their interface. */
static void add_route(struct reply *r, bool v4)
{
	const struct rtmsg route = {
		.rtm_family = v4 ? AF_INET : AF_INET6, .rtm_table = RT_TABLE_MAIN, .rtm_protocol = RTPROT_BOOT,
		.rtm_type = RTN_UNICAST,
	};

	begin(r, RTM_NEWROUTE, &route, sizeof(route));
	add_attribute(r, RTA_OIF, &(int){ ETHERNET }, sizeof(int));
}

/* True if a request that is no dump names this link, by index or by name. */
static bool asks_for(const char *request, size_t len, int index)
{
	const char *name = interfaces[index].name;
	struct ifinfomsg link = { 0 };

	memcpy(&link, request + NLMSG_HDRLEN, earlier(len - NLMSG_HDRLEN, sizeof(link)));
	return link.ifi_index == index || memmem(request, len, name, strlen(name) + 1);
}

static void send_reply(struct sock *s, struct reply *r)
{
	if (r->text.len)
		datagram_queue(s, &(struct packet){ .len = r->text.len }, r->text.at);
	buf_release(&r->text);
}

void interfaces_reply(struct sock *s, const char *request, size_t len)
{
	struct nlmsgerr failure = { .error = -EOPNOTSUPP };
	struct reply r = { .start = 0 };
	bool dumps;

	if (len <= NLMSG_HDRLEN)
		return;
	memcpy(&failure.msg, request, sizeof(failure.msg));
	dumps = failure.msg.nlmsg_flags & NLM_F_DUMP && failure.msg.nlmsg_type % 4 == RTM_GETLINK % 4;
	r.header = (struct nlmsghdr){ 0, 0, dumps ? NLM_F_MULTI : 0, failure.msg.nlmsg_seq, s->here.port };
	for (int index = 1; index <= INTERFACES && failure.msg.nlmsg_type == RTM_GETLINK; index++)
		if (dumps || asks_for(request, len, index))
			add_link(&r, index);
	for (int v4 = 1; v4 >= 0 && dumps; v4--) {
		if (request[NLMSG_HDRLEN] == (v4 ? AF_INET6 : AF_INET))
			continue;
		for (int index = 1; index <= INTERFACES && failure.msg.nlmsg_type == RTM_GETADDR; index++)
			add_address(&r, index, v4);
		if (failure.msg.nlmsg_type == RTM_GETROUTE)
			add_route(&r, v4);
	}
	if (!dumps && !r.text.len) {
		failure.error = failure.msg.nlmsg_type == RTM_GETLINK ? -ENODEV : failure.error;
		begin(&r, NLMSG_ERROR, &failure, sizeof(failure));
	}
	send_reply(s, &r);
	if (dumps)
		begin(&r, NLMSG_DONE, &(int){ 0 }, sizeof(int));
	send_reply(s, &r);
}

/* --- ioctl --- */

static int describe(struct ifreq *r, unsigned what, int index)
{
	const struct interface *i = &interfaces[index];
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_addr = { address_of(index, true).ip.s6_addr32[3] } };

	switch (what) {
	case SIOCGIFNAME: strncpy(r->ifr_name, i->name, sizeof(r->ifr_name) - 1); return 0;
	case SIOCGIFINDEX: r->ifr_ifindex = index; return 0;
	case SIOCGIFFLAGS: r->ifr_flags = (short)i->flags; return 0;
	case SIOCGIFMTU: r->ifr_mtu = (int)i->mtu; return 0;
	case SIOCGIFMETRIC: r->ifr_metric = 0; return 0;
	case SIOCGIFTXQLEN: r->ifr_qlen = 1000; return 0;
	case SIOCGIFHWADDR: r->ifr_hwaddr.sa_family = i->type; write_mac(r->ifr_hwaddr.sa_data, index); return 0;
	case SIOCGIFNETMASK: a.sin_addr.s_addr = mask_of(index); break;
	case SIOCGIFBRDADDR: a.sin_addr.s_addr = index == ETHERNET ? a.sin_addr.s_addr | ~mask_of(index) : 0; break;
	case SIOCGIFADDR: case SIOCGIFDSTADDR: break;
	default: return -EPERM;
	}
	memcpy(&r->ifr_addr, &a, sizeof(a));
	return 0;
}

static long list_all(const struct thread *t, uint64_t at)
{
	struct ifreq all[INTERFACES] = { 0 };
	struct ifconf list;

	for (int index = 1; index <= INTERFACES; index++) {
		describe(&all[index - 1], SIOCGIFNAME, index);
		describe(&all[index - 1], SIOCGIFADDR, index);
	}
	if (!tracee_get(t, at, &list, sizeof(list)))
		return -EFAULT;
	list.ifc_len = (int)earlier(list.ifc_buf ? (unsigned)list.ifc_len : NEVER, sizeof(all));
	list.ifc_len -= list.ifc_len % (int)sizeof(*all);
	if (list.ifc_buf && !tracee_store(t, (uintptr_t)list.ifc_buf, all, (size_t)list.ifc_len))
		return -EFAULT;
	return tracee_store(t, at, &list, sizeof(list)) ? 0 : -EFAULT;
}

static int look_up(struct ifreq *r, unsigned what)
{
	for (int index = 1; index <= INTERFACES; index++)
		if (what == SIOCGIFNAME ? r->ifr_ifindex == index : !strcmp(r->ifr_name, interfaces[index].name))
			return describe(r, what, index);
	return -ENODEV;
}

/* Without --hosts the interfaces are the machine's, but the pair cannot tell their IPv4 addresses. */
static int ask_machine(struct ifreq *r, unsigned what)
{
	const int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0), error = ioctl(fd, what, r) ? -errno : 0;

	close(fd);
	return error;
}

void interfaces_ioctl(struct thread *t)
{
	const unsigned what = (unsigned)t->call.a[1];
	const uint64_t at = t->call.a[2];
	const enum kind kind = descriptor_kind(t, (int)t->call.a[0]);
	struct ifreq r;

	if (kind != KIND_INET && kind != KIND_SOCKET && kind != KIND_OUTSIDE)
		return;
	if (sim.host && what == SIOCGIFCONF) {
		call_answer(t, list_all(t, at));
	} else if (sim.host || (what >= SIOCGIFADDR && what <= SIOCSIFNETMASK && sock_of(t, (int)t->call.a[0]))) {
		const int error = !tracee_get(t, at, &r, sizeof(r)) ? -EFAULT :
			sim.host ? look_up(&r, what) : ask_machine(&r, what);

		call_answer(t, error ? error : tracee_store(t, at, &r, sizeof(r)) ? 0 : -EFAULT);
	}
}
