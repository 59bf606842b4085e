/*
 * netlink_route: a host's links, addresses and routes, as rtnetlink(7) shows them.
 *
 * Nothing can be changed.  A dump of any other kind of object is empty.
 */
#include "cmd/simtime/inet/interfaces.h"
#include "cmd/simtime/inet/netlink.h"
#include "cmd/simtime/kit/refusals.h"

#include <linux/rtnetlink.h>
#include <sys/param.h>

/* From linux/if.h, which conflicts with the C library's headers. */
enum { FLAG_LOWER_UP = 1 << 16, OPERSTATE_UP = 6 };

static void put_link(struct netlink_reply *r, int index)
{
	const struct interface i = interface_by_index(index);
	const struct ifinfomsg link = { .ifi_type = i.type, .ifi_index = index, .ifi_flags = i.flags | FLAG_LOWER_UP };
	const uint32_t txqlen = INTERFACE_TXQLEN;
	const uint8_t operstate = OPERSTATE_UP;

	netlink_put_message(r, RTM_NEWLINK, &link, sizeof(link));
	netlink_put_attribute(r, IFLA_IFNAME, i.name, strlen(i.name) + 1);
	netlink_put_attribute(r, IFLA_MTU, &i.mtu, sizeof(i.mtu));
	netlink_put_attribute(r, IFLA_TXQLEN, &txqlen, sizeof(txqlen));
	netlink_put_attribute(r, IFLA_OPERSTATE, &operstate, sizeof(operstate));
	netlink_put_attribute(r, IFLA_ADDRESS, i.mac, sizeof(i.mac));
}

static void put_address(struct netlink_reply *r, int index, uint8_t family)
{
	const struct interface i = interface_by_index(index);
	const struct in_addr ipv4 = endpoint_ipv4(&i.address4);
	struct ifaddrmsg address = {
		.ifa_family = family,
		.ifa_flags = IFA_F_PERMANENT,
		.ifa_scope = i.scope,
		.ifa_index = (uint32_t)index,
	};

	if (family == AF_INET6) {
		address.ifa_prefixlen = i.prefix6;
		netlink_put_message(r, RTM_NEWADDR, &address, sizeof(address));
		netlink_put_attribute(r, IFA_ADDRESS, &i.address6.ip, sizeof(i.address6.ip));
		return;
	}
	address.ifa_prefixlen = i.prefix4;
	netlink_put_message(r, RTM_NEWADDR, &address, sizeof(address));
	netlink_put_attribute(r, IFA_ADDRESS, &ipv4, sizeof(ipv4));
	netlink_put_attribute(r, IFA_LOCAL, &ipv4, sizeof(ipv4));
	if (i.broadcast.s_addr)
		netlink_put_attribute(r, IFA_BROADCAST, &i.broadcast, sizeof(i.broadcast));
	netlink_put_attribute(r, IFA_LABEL, i.name, strlen(i.name) + 1);
}

/* Programs look for the default route to choose their interface. */
static void put_default_route(struct netlink_reply *r, uint8_t family)
{
	const struct rtmsg route = {
		.rtm_family = family,
		.rtm_table = RT_TABLE_MAIN,
		.rtm_protocol = RTPROT_BOOT,
		.rtm_type = RTN_UNICAST,
	};
	const int interface = INTERFACE_ETHERNET;

	netlink_put_message(r, RTM_NEWROUTE, &route, sizeof(route));
	netlink_put_attribute(r, RTA_OIF, &interface, sizeof(interface));
}

static void dump_family(struct netlink_reply *r, uint16_t type, uint8_t family)
{
	if (type == RTM_GETROUTE)
		put_default_route(r, family);
	if (type == RTM_GETADDR)
		for (int index = 1; index <= INTERFACES; index++)
			put_address(r, index, family);
}

static void dump(struct netlink_reply *r, const struct netlink_request *request)
{
	const uint16_t type = request->header.nlmsg_type;
	const uint8_t family = (uint8_t)request->payload[0];

	netlink_begin_dump(r);
	if (type == RTM_GETLINK)
		for (int index = 1; index <= INTERFACES; index++)
			put_link(r, index);
	if (family != AF_INET6)
		dump_family(r, type, AF_INET);
	if (family != AF_INET)
		dump_family(r, type, AF_INET6);
	netlink_end_dump(r);
}

/* True if the request names this link, by index or by name. */
static bool selects_link(const struct netlink_request *request, int index)
{
	const char *name = interface_by_index(index).name;
	struct ifinfomsg link = {};

	memcpy(&link, request->payload, MIN(request->payload_len, sizeof(link)));
	return link.ifi_index == index || memmem(request->payload, request->payload_len, name, strlen(name) + 1);
}

static void get_link(struct netlink_reply *r, const struct netlink_request *request)
{
	for (int index = 1; index <= INTERFACES; index++)
		if (selects_link(request, index))
			put_link(r, index);
	if (!r->datagram.len)
		netlink_put_error(r, request, -ENODEV);
}

static void refuse(struct netlink_reply *r, const struct netlink_request *request)
{
	refusal_record(request->sender->pid, "an rtnetlink request", EOPNOTSUPP);
	netlink_put_error(r, request, -EOPNOTSUPP);
}

void netlink_route_request(struct netlink_reply *r, const struct netlink_request *request)
{
	/* Each kind of object has four types of message: NEW, DEL, GET and SET. */
	const bool is_get = request->header.nlmsg_type % 4 == RTM_GETLINK % 4;

	if (is_get && (request->header.nlmsg_flags & NLM_F_DUMP))
		dump(r, request);
	else if (request->header.nlmsg_type == RTM_GETLINK)
		get_link(r, request);
	else
		refuse(r, request);
}
