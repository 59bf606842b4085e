/* packet: describes a packet of netfault --hosts by its ports and the start of its payload. */
#include <ctype.h>
#include <stdlib.h>

#include "cmd/spacetime/inside.h"

enum { START_BYTES = 40 };

/* Writes the start of a payload, in which %XX stands for a byte, or only its size if it is mostly binary. */
static void describe_payload(char out[static TYPE_BYTES], struct wire_text json)
{
	const char *p = json.p + 1, *end = json.p + json.len - 1;
	size_t bytes = 0, start = 0, binary = 0;
	char text[START_BYTES];

	for (; p < end; bytes++) {
		bool escaped = *p == '%' && end - p > 2;

		if (start < START_BYTES) {
			int c = escaped ? (int)strtol((char[]){ p[1], p[2], '\0' }, nullptr, 16) : (unsigned char)*p;

			binary += !isprint(c) && !isspace(c);
			text[start++] = (char)c;
		}
		p += escaped ? 3 : 1;
	}
	if (3 * binary > start)
		snprintf(out, TYPE_BYTES, "%zu bytes", bytes);
	else if (text_type(out, (struct wire_text){ text, start }) || bytes > start)
		snprintf(out + strlen(out), TYPE_BYTES - strlen(out), "\xe2\x80\xa6");
}

void packet_read(struct body *b, struct wire_text message)
{
	enum { FROM, TO, DATA, FIELDS };
	struct wire_value field[FIELDS];
	struct wire_line line;
	char payload[TYPE_BYTES] = "";
	uint64_t from, to;

	if (!message.len || wire_parse(&line, message.p, message.len))
		return;
	wire_line_body(WIRE_NAMES("from", "to", "data"), &line, field);
	if (!wire_u64(&field[FROM], &from) || !wire_u64(&field[TO], &to))
		return;
	if (field[DATA].kind == WIRE_STRING && field[DATA].json.len > 2)
		describe_payload(payload, field[DATA].json);
	/* The lower port is usually the server's. */
	b->is_reply = from < to;
	b->is_bare = !strcmp(b->type, "ack") || !strcmp(b->type, "probe");
	snprintf(b->port, sizeof b->port, ":%u", (uint16_t)(from < to ? from : to));
	snprintf(b->operation, sizeof b->operation, "%.7s %.39s", b->port, *payload ? payload : b->type);
	snprintf(b->brief, sizeof b->brief, "%u>%u%s%s", (uint16_t)from, (uint16_t)to, *payload ? " " : "", payload);
}
