/*
 * encoding: see encoding.h
 *
 * libsodium's decoders are too slow for this job; cmd/hashring/README.md has the figures.  The digits are looked up in tables,
 * because random keys defeat the prediction of branches.
 */
#include "cmd/hashring/input/encoding.h"

#include "lib/base/mark.h"
#include "cmd/hashring/input/flow.h"

constexpr size_t UUID_BYTES = 16;
constexpr size_t UUID_TEXT_BYTES = 36;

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

/* The place of each digit in the alphabet, from 1. */
static constexpr uint8_t hex_place[256] = {
	['0'] = 1, ['1'] = 2, ['2'] = 3, ['3'] = 4, ['4'] = 5, ['5'] = 6, ['6'] = 7, ['7'] = 8, ['8'] = 9, ['9'] = 10,
	['A'] = 11, ['B'] = 12, ['C'] = 13, ['D'] = 14, ['E'] = 15, ['F'] = 16,
	['a'] = 11, ['b'] = 12, ['c'] = 13, ['d'] = 14, ['e'] = 15, ['f'] = 16,
};

/* Returns false unless both characters are hex digits. */
static bool parse_hex_pair(const uint8_t *pair, char *byte)
{
	const int high = hex_place[pair[0]] - 1, low = hex_place[pair[1]] - 1;

	*byte = (char)(high * 16 + low);
	return high >= 0 && low >= 0;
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

/* Writes UUID_BYTES at most, and only if the text is longer than that. */
static bool parse_uuid(struct ring_key text, char *bytes)
{
	static constexpr uint8_t pair_at[UUID_BYTES] = { 0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34 };

	text = without_padding(text);
	if (text.len != UUID_TEXT_BYTES || text.p[8] != '-' || text.p[13] != '-' || text.p[18] != '-' || text.p[23] != '-')
		return false;
	for (size_t i = 0; i < UUID_BYTES; i++)
		if (!parse_hex_pair(text.p + pair_at[i], &bytes[i]))
			return false;
	return true;
}

bool encoding_is_uuid(struct ring_key text)
{
	char bytes[UUID_BYTES];

	return parse_uuid(text, bytes);
}

static const char *decode_uuid(struct ring_key text, struct buf *room)
{
	if (!parse_uuid(text, room->at + room->len))
		return "the key is not valid as a uuid: expected hex digits in groups of 8, 4, 4, 4 and 12, separated by hyphens";
	room->len += UUID_BYTES;
	return nullptr;
}

/* cqlsh prints binary values after 0x, and psql after \x. */
static const char *decode_hex(struct ring_key text, struct buf *room)
{
	const bool prefixed = text.len >= 2 && (text.p[0] == '0' || text.p[0] == '\\') && (text.p[1] | 0x20) == 'x';
	size_t at = prefixed ? 2 : 0;

	for (; at + 2 <= text.len && parse_hex_pair(text.p + at, room->at + room->len); at += 2)
		room->len++;
	if (at == text.len)
		return nullptr;
	if (at + 1 == text.len && hex_place[text.p[at]])
		return "the key is not valid hex: it has an odd number of digits";
	if (encoding_is_uuid(text))
		return "the key is not valid hex, but a uuid; use --key-encoding uuid";
	return "the key is not valid hex: it has a character other than 0-9, a-f and A-F";
}

/* The place of each digit in the standard alphabet or in the one for URLs, from 1. */
static constexpr uint8_t base64_place[256] = {
	['A'] = 1, ['B'] = 2, ['C'] = 3, ['D'] = 4, ['E'] = 5, ['F'] = 6, ['G'] = 7, ['H'] = 8, ['I'] = 9,
	['J'] = 10, ['K'] = 11, ['L'] = 12, ['M'] = 13, ['N'] = 14, ['O'] = 15, ['P'] = 16, ['Q'] = 17, ['R'] = 18,
	['S'] = 19, ['T'] = 20, ['U'] = 21, ['V'] = 22, ['W'] = 23, ['X'] = 24, ['Y'] = 25, ['Z'] = 26,
	['a'] = 27, ['b'] = 28, ['c'] = 29, ['d'] = 30, ['e'] = 31, ['f'] = 32, ['g'] = 33, ['h'] = 34, ['i'] = 35,
	['j'] = 36, ['k'] = 37, ['l'] = 38, ['m'] = 39, ['n'] = 40, ['o'] = 41, ['p'] = 42, ['q'] = 43, ['r'] = 44,
	['s'] = 45, ['t'] = 46, ['u'] = 47, ['v'] = 48, ['w'] = 49, ['x'] = 50, ['y'] = 51, ['z'] = 52,
	['0'] = 53, ['1'] = 54, ['2'] = 55, ['3'] = 56, ['4'] = 57, ['5'] = 58, ['6'] = 59, ['7'] = 60, ['8'] = 61, ['9'] = 62,
	['+'] = 63, ['-'] = 63, ['/'] = 64, ['_'] = 64,
};

static const char *decode_base64(struct ring_key text, struct buf *room)
{
	size_t digits = text.len;
	unsigned pending = 0, bits = 0;

	while (digits && text.p[digits - 1] == '=')
		digits--;
	for (size_t i = 0; i < digits; i++) {
		const int value = base64_place[text.p[i]] - 1;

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
