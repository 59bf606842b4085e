/* encoding: see encoding.h */
#include "cmd/hashring/input/encoding.h"

#include <string.h>

#include "lib/base/mark.h"
#include "cmd/hashring/input/flow.h"

void encoding_reserve(enum encoding encoding, struct buf *room, const struct ring_key *text, size_t n)
{
	size_t bytes = FLOW_SLACK;

	if (encoding == ENCODING_NONE)
		return;
	for (size_t i = 0; i < n; i++)
		bytes += text[i].len;
	room->len = 0;
	buf_room(room, bytes);
}

static int hex_value(uint8_t c)
{
	const int lower = c | 0x20;

	if (c >= '0' && c <= '9')
		return c - '0';
	return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

/* cqlsh pads the values of a table. */
static struct ring_key without_padding(struct ring_key text)
{
	while (text.len && text.p[text.len - 1] == ' ')
		text.len--;
	while (text.len && *text.p == ' ')
		text = (struct ring_key){ text.p + 1, text.len - 1 };
	return text;
}

bool encoding_is_uuid(struct ring_key text)
{
	static const char form[] = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";

	text = without_padding(text);
	if (text.len != strlen(form))
		return false;
	for (size_t i = 0; i < text.len; i++)
		if (form[i] == '-' ? text.p[i] != '-' : hex_value(text.p[i]) < 0)
			return false;
	return true;
}

static const char *decode_uuid(struct ring_key text, struct buf *room)
{
	text = without_padding(text);
	if (!encoding_is_uuid(text))
		return "the key is not valid as a uuid: expected hex digits in groups of 8, 4, 4, 4 and 12, separated by hyphens";
	for (size_t i = 0; i < text.len; i += 2) {
		i += text.p[i] == '-';
		room->at[room->len++] = (char)(hex_value(text.p[i]) * 16 + hex_value(text.p[i + 1]));
	}
	return nullptr;
}

/* cqlsh prints binary values after 0x, and psql after \x. */
static const char *decode_hex(struct ring_key text, struct buf *room)
{
	const bool prefixed = text.len >= 2 && (text.p[0] == '0' || text.p[0] == '\\') && (text.p[1] | 0x20) == 'x';
	int previous = 0;

	if (encoding_is_uuid(text))
		return "the key is not valid hex, but a uuid; use --key-encoding uuid";
	for (size_t i = prefixed ? 2 : 0; i < text.len; i++) {
		const int value = hex_value(text.p[i]);

		if (value < 0)
			return "the key is not valid hex: it has a character other than 0-9, a-f and A-F";
		if (i % 2)
			room->at[room->len++] = (char)(previous << 4 | value);
		previous = value;
	}
	return text.len % 2 ? "the key is not valid hex: it has an odd number of digits" : nullptr;
}

/* Accepts the standard alphabet and the one for URLs. */
static int base64_value(uint8_t c)
{
	if (c >= 'A' && c <= 'Z')
		return c - 'A';
	if (c >= 'a' && c <= 'z')
		return c - 'a' + 26;
	if (c >= '0' && c <= '9')
		return c - '0' + 52;
	if (c == '+' || c == '-')
		return 62;
	return c == '/' || c == '_' ? 63 : -1;
}

static const char *decode_base64(struct ring_key text, struct buf *room)
{
	size_t digits = text.len;
	unsigned pending = 0, bits = 0;

	while (digits && text.p[digits - 1] == '=')
		digits--;
	for (size_t i = 0; i < digits; i++) {
		const int value = base64_value(text.p[i]);

		if (value < 0)
			return "the key is not valid base64: it has a character other than A-Z, a-z, 0-9, +, /, -, _ and a final =";
		pending = pending << 6 | (unsigned)value;
		bits += 6;
		if (bits < 8)
			continue;
		bits -= 8;
		room->at[room->len++] = (char)(pending >> bits);
		pending &= (1U << bits) - 1;
	}
	if (pending || digits % 4 == 1)
		return "the key is not valid base64: it ends in the middle of a byte";
	if (digits < text.len && text.len != (digits + 3) / 4 * 4)
		return "the key is not valid base64: it ends with the wrong number of '='";
	return nullptr;
}

const char *encoding_decode(enum encoding encoding, struct buf *room, struct ring_key *key)
{
	static const char *(*const decode[])(struct ring_key, struct buf *) = {
		[ENCODING_HEX] = decode_hex, [ENCODING_BASE64] = decode_base64, [ENCODING_UUID] = decode_uuid,
	};
	const size_t start = room->len;
	const char *error;

	if (encoding == ENCODING_NONE || !key->len)
		return nullptr;
	if (key->p[key->len - 1] == '\r')
		return "the encoded key ends with a carriage return; remove it with tr -d '\\r'";
	if (mark_utf8(key->p, key->len))
		return "the encoded key starts with a byte order mark; save the file without it";
	error = decode[encoding](*key, room);
	*key = (struct ring_key){ (const uint8_t *)room->at + start, room->len - start };
	return error;
}
