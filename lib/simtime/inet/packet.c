/*
 * packet: packets between hosts are netfault's lines, which it may lose, delay, duplicate, reorder and damage.
 *
 *   {"src":"n1","dest":"n2","body":{"type":"data","from":32768,"to":80,"id":7,"win":131072,"data":"GET%0A","sum":1}}
 *
 * The fields have a fixed order, and numbers that are 0 are left out.  `data` is percent-encoded.  `sum` is a checksum
 * of the text before it.  Only this file writes such lines, so a line with a correct sum is well-formed.
 */
#include "lib/simtime/inet/inside.h"
#include "lib/base/write.h"
#include "lib/format/virtual.h"

#include <stdlib.h>
#include <unistd.h>

#define SUM ",\"sum\":"

enum { DELAYED, FROM, TO, IP, ID, SEQ, ACK, WINDOW, STAMP, ECHO, URGENT, NUMBERS };
static const char *const keys[NUMBERS] = {
	",\"delayed\":", ",\"from\":", ",\"to\":", ",\"ip\":", ",\"id\":", ",\"seq\":", ",\"ack\":", ",\"win\":",
	",\"ts\":", ",\"echo\":", ",\"urg\":",
};
static const char *const types[PACKET_TYPES] = {
	"syn", "syn_ack", "data", "ack", "probe", "fin", "rst", "udp", "unreachable",
};

static struct buf lines;                /* for netfault */
static struct buf looped;               /* for this host: each packet is followed by its data */

/* FNV-1a. */
static uint32_t checksum(const char *text, size_t len)
{
	uint32_t sum = 2166136261;

	for (size_t i = 0; i < len; i++)
		sum = (sum ^ (unsigned char)text[i]) * 16777619;
	return sum;
}

static void take(const struct packet *p, const char *data)
{
	if (p->type >= PACKET_UDP)
		datagram_take(p, data);
	else
		stream_take(p, data);
}

/* --- Sending --- */

static void put_data(const char *data, size_t len)
{
	char *to = buf_room(&lines, 3 * len);

	for (size_t i = 0; i < len; i++) {
		const unsigned char c = (unsigned char)data[i];

		if (c >= ' ' && c <= '~' && c != '"' && c != '\\' && c != '%') {
			*to++ = (char)c;
			continue;
		}
		*to++ = '%';
		*to++ = "0123456789ABCDEF"[c >> 4];
		*to++ = "0123456789ABCDEF"[c & 15];
	}
	lines.len = (size_t)(to - lines.at);
}

static void put_line(const struct packet *p, const char *data, unsigned to)
{
	const uint64_t number[NUMBERS] = {
		p->delayed, p->from.port, p->to.port, endpoint_is_v4(&p->to) ? 0 : 6, p->id, p->seq, p->ack, p->window,
		p->stamp_us, p->echo_us, p->urgent,
	};
	const size_t start = lines.len;

	buf_printf(&lines, "{\"src\":\"%s\",\"dest\":\"%s\",\"body\":{\"type\":\"%s\"", hosts.name[hosts.own],
		   hosts.name[to], types[p->type]);
	for (int i = 0; i < NUMBERS; i++) {
		if (!number[i])
			continue;
		buf_puts(&lines, keys[i]);
		buf_u64(&lines, number[i]);
	}
	if (p->len) {
		buf_puts(&lines, ",\"data\":\"");
		put_data(data, p->len);
		buf_putc(&lines, '"');
	}
	buf_printf(&lines, SUM "%u}}\n", checksum(lines.at + start, lines.len - start));
}

void packet_send(const struct packet *p, const char *data)
{
	const unsigned to = endpoint_host(&p->to);

	if (to && to != hosts.own) {
		put_line(p, data, to);
		return;
	}
	buf_add(&looped, p, sizeof(*p));
	buf_add(&looped, data, p->len);
}

void packet_send_orphan(const char *record, size_t len)
{
	buf_puts(&lines, VIRTUAL_ORPHAN);
	put_data(record, len);
	buf_puts(&lines, "\"\n");
}

void packets_settle(void)
{
	static struct buf data;

	while (looped.len) {
		struct packet p;

		memcpy(&p, looped.at, sizeof(p));
		data.len = 0;
		buf_add(&data, looped.at + sizeof(p), p.len);
		buf_drop(&looped, sizeof(p) + p.len);
		take(&p, data.at);
	}
}

void inet_flush(void)
{
	sim.spoke |= lines.len > 0;
	if (!write_buf(STDOUT_FILENO, &lines))
		_exit(EXIT_SYSTEM);     /* netfault has exited */
}

/* --- Receiving --- */

static bool skip(char **at, const char *text)
{
	const size_t len = strlen(text);
	const bool is = !strncmp(*at, text, len);

	*at += is ? len : 0;
	return is;
}

/* Reads the rest of a string, and returns its index among the names, or `count`. */
static unsigned get_name(char **at, const char *const *names, unsigned count)
{
	const char *name = strsep(at, "\"");
	unsigned i = 0;

	while (i < count && strcmp(names[i], name) != 0)
		i++;
	return i;
}

/* Decodes the rest of a string in place, and returns its length. */
static size_t get_data(char *data)
{
	char *to = data;

	for (const char *from = data; *from != '"'; to++) {
		const int c = (unsigned char)*from++;

		*to = (char)(c == '%' ? (from[0] % 16 + from[0] / 64 * 9) * 16 + from[1] % 16 + from[1] / 64 * 9 : c);
		from += c == '%' ? 2 : 0;
	}
	return (size_t)(to - data);
}

/* `end` is the line's NUL. */
static void take_packet(char *at, char *end)
{
	char *sum = memrchr(at, ',', (size_t)(end - at));
	const uint32_t expected = sum ? checksum(at, (size_t)(sum - at)) : 0;
	uint64_t n[NUMBERS] = { 0 };
	struct packet p;
	unsigned from, type;

	if (!sum || !skip(&sum, SUM) || strtoull(sum, NULL, 10) != expected || !skip(&at, "{\"src\":\""))
		return;
	from = 1 + get_name(&at, (const char *const *)hosts.name + 1, hosts.count);
	at = strstr(at, "{\"type\":\"") + strlen("{\"type\":\"");
	type = get_name(&at, types, PACKET_TYPES);
	for (int i = 0; i < NUMBERS; i++)
		if (skip(&at, keys[i]))
			n[i] = strtoull(at, &at, 10);
	p = (struct packet){
		.type = type, .from = endpoint_of_host(from, !n[IP]), .to = endpoint_of_host(hosts.own, !n[IP]),
		.id = n[ID], .seq = n[SEQ], .ack = n[ACK], .window = n[WINDOW], .stamp_us = n[STAMP],
		.echo_us = n[ECHO], .urgent = n[URGENT], .len = skip(&at, ",\"data\":\"") ? get_data(at) : 0,
	};
	p.from.port = (uint16_t)n[FROM];
	p.to.port = (uint16_t)n[TO];
	take(&p, at);
}

static void take_line(char *at, char *end)
{
	if (skip(&at, VIRTUAL_ORPHAN))
		orphans_adopt(at, get_data(at));
	else if (skip(&at, VIRTUAL_HAND_OVER))
		orphans_hand_over();
	else
		take_packet(at, end);
}

void inet_receive(void)
{
	static struct buf in;
	char *end;

	while (sim.told) {
		const ssize_t got = read(STDIN_FILENO, buf_room(&in, sim.told), sim.told);

		if (!got || (got < 0 && errno != EINTR))
			_exit(EXIT_SYSTEM);
		in.len += got > 0 ? (size_t)got : 0;
		sim.told -= got > 0 ? (size_t)got : 0;
	}
	while (in.len && (end = memchr(in.at, '\n', in.len))) {
		*end = '\0';
		take_line(in.at, end);
		buf_drop(&in, (size_t)(end + 1 - in.at));
	}
}
