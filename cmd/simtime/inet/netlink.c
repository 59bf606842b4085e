/* netlink: see netlink.h.  Only the first message of a datagram is handled. */
#include "cmd/simtime/inet/netlink.h"
#include "cmd/simtime/inet/udp.h"

/* A datagram gets no further message at this size, so it fits into a reader's buffer of one page. */
enum { DATAGRAM_FULL_BYTES = 3 << 10 };

static void send_datagram(struct netlink_reply *r)
{
	const struct packet p = { .type = PACKET_UDP, .len = r->datagram.len };

	if (p.len)
		udp_enqueue(r->sock, &p, r->datagram.at);
	buf_release(&r->datagram);
}

/* Appends padded bytes to the last message, and updates the length in its header. */
static void append(struct netlink_reply *r, const void *bytes, size_t len)
{
	static const char padding[NLMSG_ALIGNTO];

	buf_add(&r->datagram, bytes, len);
	buf_add(&r->datagram, padding, NLMSG_ALIGN(len) - len);
	r->header.nlmsg_len = (uint32_t)(r->datagram.len - r->header_offset);
	memcpy(r->datagram.at + r->header_offset, &r->header, sizeof(r->header));
}

void netlink_put_message(struct netlink_reply *r, uint16_t type, const void *payload, size_t len)
{
	if (r->datagram.len >= DATAGRAM_FULL_BYTES)
		send_datagram(r);
	r->header_offset = r->datagram.len;
	r->header.nlmsg_type = type;
	append(r, &r->header, sizeof(r->header));
	append(r, payload, len);
}

void netlink_put_attribute(struct netlink_reply *r, uint16_t type, const void *value, size_t len)
{
	const struct nlattr attribute = { .nla_len = (uint16_t)(NLA_HDRLEN + len), .nla_type = type };

	append(r, &attribute, sizeof(attribute));
	append(r, value, len);
}

void netlink_put_error(struct netlink_reply *r, const struct netlink_request *request, int error)
{
	const struct nlmsgerr payload = { .error = error, .msg = request->header };

	netlink_put_message(r, NLMSG_ERROR, &payload, sizeof(payload));
}

void netlink_begin_dump(struct netlink_reply *r)
{
	r->header.nlmsg_flags = NLM_F_MULTI;
}

void netlink_end_dump(struct netlink_reply *r)
{
	const int error = 0;

	send_datagram(r);
	netlink_put_message(r, NLMSG_DONE, &error, sizeof(error));
}

void netlink_request(struct sock *s, const struct process *sender, const char *data, size_t len)
{
	struct netlink_reply reply = { .sock = s };
	struct netlink_request request = { .sender = sender };

	/* A reply is queued whole, however long it is. */
	if (len <= NLMSG_HDRLEN || udp_queue_is_full(s))
		return;
	memcpy(&request.header, data, sizeof(request.header));
	request.payload = data + NLMSG_HDRLEN;
	request.payload_len = len - NLMSG_HDRLEN;
	reply.header.nlmsg_seq = request.header.nlmsg_seq;
	reply.header.nlmsg_pid = s->local.port;
	if (s->netlink_protocol == NETLINK_SOCK_DIAG)
		netlink_diag_request(&reply, &request);
	else
		netlink_route_request(&reply, &request);
	send_datagram(&reply);
}
