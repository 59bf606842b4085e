/*
 * packet_size: see packet_size.h
 *
 * A packet above the MTU counts as several frames: TCP is segmented and UDP is fragmented.  As in tc(8), a frame
 * includes its Ethernet header, but no preamble and no checksum.
 */
#include "cmd/netfault/network/packet_size.h"

enum {
	MTU_BYTES = 1500, ETHERNET_BYTES = 14, IPV4_BYTES = 20, IPV6_BYTES = 40,
	TCP_BYTES = 32,                 /* with timestamps */
	SYN_BYTES = 40,                 /* with all options of Linux */
	UDP_BYTES = 8, ICMP_BYTES = 8,
};

/* In the string, %XX stands for one byte. */
static size_t payload_bytes(const struct wire_value *data)
{
	size_t bytes = 0;

	for (size_t at = 1; data->kind == WIRE_STRING && at + 1 < data->json.len; bytes++)
		at += data->json.p[at] == '%' ? 3 : 1;
	return bytes;
}

/* Returns the size of the frames that carry `bytes`, if each frame repeats headers of this size. */
static size_t framed(size_t bytes, size_t header_bytes)
{
	const size_t room = MTU_BYTES - header_bytes, frames = bytes ? (bytes + room - 1) / room : 1;

	return bytes + frames * (ETHERNET_BYTES + header_bytes);
}

size_t packet_size(struct wire_text line)
{
	enum { IP, DATA, FIELDS };
	struct wire_value field[FIELDS];
	struct wire_line packet;
	size_t ip_bytes, payload;

	if (wire_parse(&packet, line.p, line.len))
		return line.len;
	wire_line_body(WIRE_NAMES("ip", "data"), &packet, field);
	ip_bytes = field[IP].kind ? IPV6_BYTES : IPV4_BYTES;
	payload = payload_bytes(&field[DATA]);
	if (wire_text_is(packet.type, "udp"))
		return framed(UDP_BYTES + payload, ip_bytes);
	/* The ICMP error quotes the headers of the datagram. */
	if (wire_text_is(packet.type, "unreachable"))
		return framed(ICMP_BYTES + ip_bytes + UDP_BYTES, ip_bytes);
	if (wire_text_is(packet.type, "syn") || wire_text_is(packet.type, "syn_ack"))
		return framed(0, ip_bytes + SYN_BYTES);
	return framed(payload, ip_bytes + TCP_BYTES);
}
