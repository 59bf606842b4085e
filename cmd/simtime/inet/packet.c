/*
 * packet: packets between hosts are netfault's lines, which it may lose, delay, duplicate, reorder and damage.
 *
 *   {"src":"n1","dest":"n2","body":{"type":"data","from":32768,"to":80,"id":7,"win":131072,"data":"GET%0A","sum":1}}
 *
 * The fields have a fixed order, and numbers that are 0 are left out.  `data` is percent-encoded.  `sum` is a checksum
 * of the text before it.  A line is dropped unless its sum is correct.  The closing braces are not checked.
 */
#include "cmd/simtime/inet/packet.h"
#include "cmd/simtime/inet/udp.h"
#include "cmd/simtime/kit/config.h"
#include "lib/base/json/cursor.h"
#include "lib/base/write.h"
#include "lib/format/virtual.h"

#include <unistd.h>

#define SRC_KEY "{\"src\":"
#define DEST_KEY ",\"dest\":"
#define TYPE_KEY ",\"body\":{\"type\":"
#define DATA_KEY ",\"data\":"
#define SUM_KEY ",\"sum\":"

enum { DELAYED, FROM, TO, OWNER, IP, ID, SEQ, ACK, WINDOW, TSVAL, TSECR, URGENT, NUMBERS };

static const char *const number_keys[NUMBERS] = {
	[DELAYED] = ",\"delayed\":",
	[FROM] = ",\"from\":",
	[TO] = ",\"to\":",
	[OWNER] = VIRTUAL_OWNER_KEY,
	[IP] = ",\"ip\":",
	[ID] = ",\"id\":",
	[SEQ] = ",\"seq\":",
	[ACK] = ",\"ack\":",
	[WINDOW] = ",\"win\":",
	[TSVAL] = ",\"ts\":",
	[TSECR] = ",\"echo\":",
	[URGENT] = ",\"urg\":",
};

static const char *const type_names[PACKET_TYPES] = {
	[PACKET_SYN] = "syn",
	[PACKET_SYN_ACK] = "syn_ack",
	[PACKET_DATA] = "data",
	[PACKET_ACK] = "ack",
	[PACKET_PROBE] = "probe",
	[PACKET_FIN] = "fin",
	[PACKET_RST] = "rst",
	[PACKET_UDP] = "udp",
	[PACKET_UNREACHABLE] = "unreachable",
};

static struct buf output;               /* lines for netfault */
static struct buf loopback;             /* packets for this host, each followed by its data */
static uint64_t bytes_sent;

/* FNV-1a. */
static uint32_t checksum(const char *text, size_t len)
{
	uint32_t sum = 2166136261;

	for (size_t i = 0; i < len; i++)
		sum = (sum ^ (unsigned char)text[i]) * 16777619;
	return sum;
}

static void deliver(const struct packet *p, const char *data)
{
	if (p->type == PACKET_UDP || p->type == PACKET_UNREACHABLE)
		udp_input(p, data);
	else
		tcp_input(p, data);
}

/* --- Percent-encoding --- */

static bool needs_escape(unsigned char c)
{
	return c < ' ' || c > '~' || c == '"' || c == '\\' || c == '%';
}

static void percent_encode(struct buf *out, const char *data, size_t len)
{
	static const char hex[] = "0123456789ABCDEF";
	char *to = buf_room(out, 3 * len);

	for (size_t i = 0; i < len; i++) {
		const unsigned char c = (unsigned char)data[i];

		if (needs_escape(c)) {
			*to++ = '%';
			*to++ = hex[c >> 4];
			*to++ = hex[c & 15];
		} else {
			*to++ = (char)c;
		}
	}
	out->len = (size_t)(to - out->at);
}

static int hex_value(char digit)
{
	if (digit >= 'A')
		return digit - 'A' + 10;
	return digit - '0';
}

/* Replaces the contents of `out`. */
static void percent_decode(struct buf *out, struct wire_text text)
{
	const char *from = text.p, *end = text.p + text.len;
	char *to;

	out->len = 0;
	to = buf_room(out, text.len);
	while (from < end) {
		if (*from == '%' && end - from >= 3) {
			*to++ = (char)(16 * hex_value(from[1]) + hex_value(from[2]));
			from += 3;
		} else {
			*to++ = *from++;
		}
	}
	out->len = (size_t)(to - out->at);
}

/* --- Sending --- */

static void write_numbers(const struct packet *p)
{
	uint64_t number[NUMBERS] = {
		[DELAYED] = p->delayed,
		[FROM] = p->from.port,
		[TO] = p->to.port,
		[OWNER] = p->owner,
		[ID] = p->id,
		[SEQ] = p->seq,
		[ACK] = p->ack,
		[WINDOW] = p->window,
		[TSVAL] = p->tsval_us,
		[TSECR] = p->tsecr_us,
		[URGENT] = p->urgent,
	};

	if (!endpoint_is_v4(&p->to))
		number[IP] = 6;
	for (int i = 0; i < NUMBERS; i++) {
		if (!number[i])
			continue;
		buf_puts(&output, number_keys[i]);
		buf_u64(&output, number[i]);
	}
}

static void write_line(const struct packet *p, const char *data, unsigned dest)
{
	const size_t start = output.len;
	uint32_t sum;

	buf_printf(&output, SRC_KEY "\"%s\"" DEST_KEY "\"%s\"" TYPE_KEY "\"%s\"", hosts.name[hosts.own],
		   hosts.name[dest], type_names[p->type]);
	write_numbers(p);
	if (p->len) {
		buf_puts(&output, DATA_KEY "\"");
		percent_encode(&output, data, p->len);
		buf_putc(&output, '"');
	}
	sum = checksum(output.at + start, output.len - start);
	buf_printf(&output, SUM_KEY "%u}}\n", sum);
}

void packet_send(const struct packet *p, const char *data)
{
	const unsigned dest = endpoint_host(&p->to);

	if (dest && dest != hosts.own) {
		write_line(p, data, dest);
		bytes_sent += p->len;
		return;
	}
	buf_add(&loopback, p, sizeof(*p));
	buf_add(&loopback, data, p->len);
}

uint64_t inet_bytes_sent(void)
{
	return bytes_sent;
}

void packet_send_orphan(const char *record, size_t len)
{
	buf_puts(&output, VIRTUAL_ORPHAN);
	percent_encode(&output, record, len);
	buf_puts(&output, "\"\n");
}

/* The data is copied, because a reply may move the queue. */
void packet_run_loopback(void)
{
	static struct buf data;

	while (loopback.len) {
		struct packet p;

		memcpy(&p, loopback.at, sizeof(p));
		data.len = 0;
		buf_add(&data, loopback.at + sizeof(p), p.len);
		buf_drop(&loopback, sizeof(p) + p.len);
		deliver(&p, data.at);
	}
}

void inet_flush(void)
{
	if (output.len)
		turn.wrote_stdout = true;
	if (!write_buf(STDOUT_FILENO, &output))
		_exit(EXIT_SYSTEM);     /* netfault has exited */
}

/* --- Receiving --- */

/* Checks the sum at the end of the line, and shortens the line to the text that the sum covers. */
static bool verify_checksum(struct wire_walk *line)
{
	const char *comma = memrchr(line->p, ',', (size_t)(line->end - line->p));
	struct wire_walk field = { comma, line->end };
	uint64_t sum;

	if (!comma || !WIRE_TAKE(&field, SUM_KEY) || !wire_take_u64(&field, &sum))
		return false;
	line->end = comma;
	return sum == checksum(line->p, (size_t)(comma - line->p));
}

/* Reads a key and its string.  The text is without the quotes. */
static bool parse_string(struct wire_walk *line, const char *key, struct wire_text *text)
{
	struct wire_value string;

	if (!wire_take(line, key, strlen(key)) || !wire_take_plain(line, &string))
		return false;
	*text = (struct wire_text){ string.json.p + 1, string.json.len - 2 };
	return true;
}

/* Returns the index of the name, or `count` if it is not listed. */
static unsigned find_name(const char *const *names, unsigned count, struct wire_text name)
{
	for (unsigned i = 0; i < count; i++)
		if (wire_text_is(name, names[i]))
			return i;
	return count;
}

static bool parse_numbers(struct wire_walk *line, uint64_t number[NUMBERS])
{
	for (int i = 0; i < NUMBERS; i++) {
		number[i] = 0;
		if (wire_take(line, number_keys[i], strlen(number_keys[i])) && !wire_take_u64(line, &number[i]))
			return false;
	}
	return true;
}

/* Reads the fields before `data`. */
static bool parse_header(struct wire_walk *line, struct packet *p)
{
	struct wire_text src, dest, type_name;
	uint64_t number[NUMBERS];
	unsigned sender, type;

	if (!parse_string(line, SRC_KEY, &src) || !parse_string(line, DEST_KEY, &dest))
		return false;
	if (!parse_string(line, TYPE_KEY, &type_name) || !parse_numbers(line, number))
		return false;
	sender = 1 + find_name((const char *const *)hosts.name + 1, hosts.count, src);
	type = find_name(type_names, PACKET_TYPES, type_name);
	if (sender > hosts.count || type == PACKET_TYPES)
		return false;

	*p = (struct packet){
		.type = type,
		.from = endpoint_of_host(sender, !number[IP]),
		.to = endpoint_of_host(hosts.own, !number[IP]),
		.id = number[ID],
		.seq = number[SEQ],
		.ack = number[ACK],
		.window = number[WINDOW],
		.tsval_us = number[TSVAL],
		.tsecr_us = number[TSECR],
		.urgent = number[URGENT],
	};
	p->from.port = (uint16_t)number[FROM];
	p->to.port = (uint16_t)number[TO];
	return true;
}

static void receive_packet(struct wire_walk line)
{
	static struct buf data;
	struct wire_text encoded;
	struct packet p;

	if (!verify_checksum(&line) || !parse_header(&line, &p))
		return;
	if (parse_string(&line, DATA_KEY, &encoded)) {
		percent_decode(&data, encoded);
		p.len = data.len;
	}
	deliver(&p, data.at);
}

/* The rest of the line is the record and a closing quote. */
static void receive_orphan(struct wire_walk line)
{
	struct buf record = {};

	if (wire_walk_ended(&line))
		return;
	percent_decode(&record, (struct wire_text){ line.p, (size_t)(line.end - line.p) - 1 });
	tcp_import_orphan(record.at, record.len);
	buf_release(&record);
}

static void receive_line(struct wire_walk line)
{
	if (WIRE_TAKE(&line, VIRTUAL_ORPHAN))
		receive_orphan(line);
	else if (WIRE_TAKE(&line, VIRTUAL_HAND_OVER))
		tcp_export_orphans();
	else
		receive_packet(line);
}

static void read_announced(struct buf *input)
{
	while (turn.stdin_bytes_pending) {
		const size_t pending = turn.stdin_bytes_pending;
		const ssize_t got = read(STDIN_FILENO, buf_room(input, pending), pending);

		if (got < 0 && errno == EINTR)
			continue;
		if (got <= 0)
			_exit(EXIT_SYSTEM);     /* netfault has exited */
		input->len += (size_t)got;
		turn.stdin_bytes_pending -= (size_t)got;
	}
}

void inet_receive(void)
{
	static struct buf input;

	read_announced(&input);
	while (input.len) {
		const char *newline = memchr(input.at, '\n', input.len);

		if (!newline)
			break;
		receive_line((struct wire_walk){ input.at, newline });
		buf_drop(&input, (size_t)(newline + 1 - input.at));
	}
}
