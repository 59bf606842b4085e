/*
 * netlink_diag: the TCP and UDP sockets, as sock_diag(7) shows them.
 *
 * A request for another family or protocol fails with ENOENT, as in a kernel without that module.  ss(8) then reads
 * /proc/net.  A request's filter program is ignored, because ss applies its filter to the replies too.
 */
#include "cmd/simtime/inet/diag.h"
#include "cmd/simtime/inet/netlink.h"
#include "cmd/simtime/inet/options.h"

#include <linux/inet_diag.h>
#include <linux/sock_diag.h>

enum { RCV_SHUTDOWN = 1, SEND_SHUTDOWN = 2 };

static void copy_address(uint32_t to[4], int family, const struct endpoint *e)
{
	if (family == AF_INET)
		to[0] = endpoint_ipv4(e).s_addr;
	else
		memcpy(to, &e->ip, sizeof(e->ip));
}

static struct inet_diag_sockid id_of_entry(const struct diag_entry *e)
{
	struct inet_diag_sockid id = {
		.idiag_sport = htons(e->local.port),
		.idiag_dport = htons(e->remote.port),
		.idiag_cookie = { (uint32_t)e->cookie, (uint32_t)(e->cookie >> 32) },
	};

	copy_address(id.idiag_src, e->family, &e->local);
	copy_address(id.idiag_dst, e->family, &e->remote);
	return id;
}

static uint8_t shutdown_bits(const struct sock *s)
{
	uint8_t bits = 0;

	if (s->read_shut || s->tcp.fin_received || tcp_is_orphan(s))
		bits |= RCV_SHUTDOWN;
	if (s->udp.write_shut || s->tcp.fin_queued)
		bits |= SEND_SHUTDOWN;
	return bits;
}

/* The fields that the emulation lacks have the values of a new Linux socket. */
static void put_tcp_info(struct netlink_reply *r, const struct diag_entry *e)
{
	struct tcp_info info = { .tcpi_snd_ssthresh = INT32_MAX, .tcpi_snd_cwnd = 10, .tcpi_reordering = 3 };

	tcp_get_info(e->sock, &info);
	info.tcpi_rto = (uint32_t)(e->timer.rto_ns / 1000);
	netlink_put_attribute(r, INET_DIAG_INFO, &info, sizeof(info));
}

static void put_attributes(struct netlink_reply *r, const struct diag_entry *e, unsigned extensions)
{
	const struct sock *s = e->sock;
	const uint8_t shutdown = shutdown_bits(s);
	/* Linux sets the option when a socket is bound to an address of IPv6. */
	const bool has_ipv6_address = s->bound && !endpoint_is_any(&s->local) && !endpoint_is_v4(&s->local);
	const uint8_t v6only = has_ipv6_address || sockopt_is_on(s, IPPROTO_IPV6, IPV6_V6ONLY);

	netlink_put_attribute(r, INET_DIAG_SHUTDOWN, &shutdown, sizeof(shutdown));
	if (s->family == AF_INET6 && (s->state == TCP_LISTEN || s->state == TCP_CLOSE))
		netlink_put_attribute(r, INET_DIAG_SKV6ONLY, &v6only, sizeof(v6only));
	if (!s->datagrams && (extensions & (1U << (INET_DIAG_INFO - 1))))
		put_tcp_info(r, e);
}

static void put_entry(struct netlink_reply *r, const struct diag_entry *e, unsigned extensions)
{
	struct inet_diag_msg message = {
		.idiag_family = (uint8_t)e->family,
		.idiag_state = (uint8_t)e->state,
		.idiag_timer = (uint8_t)e->timer.kind,
		.idiag_retrans = (uint8_t)(e->timer.retransmits + e->timer.probes),
		.id = id_of_entry(e),
		.idiag_expires = (uint32_t)(e->timer.left_ns / TCP_MS_NS),
		.idiag_rqueue = (uint32_t)e->rx_queue,
		.idiag_wqueue = (uint32_t)e->tx_queue,
		.idiag_uid = e->uid,
		.idiag_inode = (uint32_t)e->inode,
	};

	if (e->state == TCP_LISTEN)
		message.idiag_wqueue = (uint32_t)e->sock->backlog;
	netlink_put_message(r, SOCK_DIAG_BY_FAMILY, &message, sizeof(message));
	if (e->sock)
		put_attributes(r, e, extensions);
}

/* A dump selects by state, and by each port that is not 0. */
static bool is_selected(const struct diag_entry *e, const struct inet_diag_req_v2 *query)
{
	if (!(query->idiag_states & (1U << e->state)))
		return false;
	if (query->id.idiag_sport && ntohs(query->id.idiag_sport) != e->local.port)
		return false;
	return !query->id.idiag_dport || ntohs(query->id.idiag_dport) == e->remote.port;
}

static void dump(struct netlink_reply *r, const struct diag_list *list, const struct inet_diag_req_v2 *query)
{
	netlink_begin_dump(r);
	for (size_t i = 0; i < list->count; i++)
		if (is_selected(&list->at[i], query))
			put_entry(r, &list->at[i], query->idiag_ext);
	netlink_end_dump(r);
}

/* Replies with the socket that has exactly the requested ports and addresses. */
static int find_one(struct netlink_reply *r, const struct diag_list *list, const struct inet_diag_req_v2 *query)
{
	for (size_t i = 0; i < list->count; i++) {
		const struct inet_diag_sockid id = id_of_entry(&list->at[i]);

		if (!memcmp(&id, &query->id, offsetof(struct inet_diag_sockid, idiag_if))) {
			put_entry(r, &list->at[i], query->idiag_ext);
			return 0;
		}
	}
	return -ENOENT;
}

/* ss sends a protocol above 255, such as MPTCP, in an attribute.  The field then has only its low byte. */
static bool has_protocol_attribute(const struct netlink_request *request)
{
	enum { REQ_PROTOCOL = 3 };      /* INET_DIAG_REQ_PROTOCOL, which older headers lack */
	size_t at = sizeof(struct inet_diag_req_v2);
	struct nlattr attribute;

	while (at + sizeof(attribute) <= request->payload_len) {
		memcpy(&attribute, request->payload + at, sizeof(attribute));
		if (attribute.nla_type == REQ_PROTOCOL)
			return true;
		if (attribute.nla_len < sizeof(attribute))
			break;
		at += NLMSG_ALIGN(attribute.nla_len);
	}
	return false;
}

static int parse_query(struct inet_diag_req_v2 *query, const struct netlink_request *request)
{
	const uint8_t family = (uint8_t)request->payload[0];

	if (request->header.nlmsg_type != SOCK_DIAG_BY_FAMILY)
		return -EOPNOTSUPP;
	if (family != AF_INET && family != AF_INET6)
		return -ENOENT;
	if (request->payload_len < sizeof(*query))
		return -EINVAL;
	memcpy(query, request->payload, sizeof(*query));
	if (query->sdiag_protocol != IPPROTO_TCP && query->sdiag_protocol != IPPROTO_UDP)
		return -ENOENT;
	if (has_protocol_attribute(request))
		return -ENOENT;
	return 0;
}

static int handle_query(struct netlink_reply *r, const struct netlink_request *request)
{
	struct inet_diag_req_v2 query;
	struct diag_list list;
	int error = parse_query(&query, request);

	if (error)
		return error;
	list = diag_list_sockets(query.sdiag_family, query.sdiag_protocol == IPPROTO_UDP);
	if (request->header.nlmsg_flags & NLM_F_DUMP)
		dump(r, &list, &query);
	else
		error = find_one(r, &list, &query);
	free(list.at);
	return error;
}

void netlink_diag_request(struct netlink_reply *r, const struct netlink_request *request)
{
	const int error = handle_query(r, request);

	if (error)
		netlink_put_error(r, request, error);
}
