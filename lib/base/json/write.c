/* Lines and bodies written. */
#include "lib/base/json/block.h"
#include "lib/base/json/text.h"
#include "lib/base/json/wire.h"

#include <assert.h>

/* Escaped at once: a longer text takes no more room than it needs. */
enum { PIECE_BYTES = 4096 };

__attribute__((noinline))
static void put_long_string(struct buf *b, const char *s, size_t len)
{
	/* Nearly all are plain; an empty one may be no pointer. */
	if (len && len <= PIECE_BYTES && plain_end(s, s, s + len) == s + len) {
		char *out = buf_room(b, len + 2);

		out[0] = out[len + 1] = '"';
		memcpy(out + 1, s, len);
		b->len += len + 2;
		return;
	}
	buf_putc(b, '"');
	while (len) {
		size_t n = len < PIECE_BYTES ? len : PIECE_BYTES;
		char *out = buf_room(b, 6 * n + 2) - 1, before = *out;

		/* The quotes of a piece are written over: by the byte before it, and by what follows. */
		b->len += json_escape(s, n, out) - 2;
		*out = before;
		s += n;
		len -= n;
	}
	buf_putc(b, '"');
}

/* For a text as short as a node's name, one loop that checks and copies is faster than calls. */
static inline bool put_short_string(struct buf *b, const char *s, size_t len)
{
	char *out = buf_room(b, len + 2);

	for (size_t i = 0; i < len; i++) {
		if (!is_plain(s[i]))
			return false;
		out[i + 1] = s[i];
	}
	out[0] = out[len + 1] = '"';
	b->len += len + 2;
	return true;
}

void wire_put_string(struct buf *b, const char *s, size_t len)
{
	if (len >= BLOCK || !put_short_string(b, s, len))
		put_long_string(b, s, len);
}

void wire_begin(struct buf *b, const char *src, size_t src_len, const char *dest, size_t dest_len)
{
	buf_puts(b, "{\"src\":");
	wire_put_string(b, src, src_len);
	buf_puts(b, ",\"dest\":");
	wire_put_string(b, dest, dest_len);
	buf_puts(b, ",\"body\":{");
}

void wire_end(struct buf *b)
{
	buf_puts(b, "}}\n");
}

/* Two words that overlap cover most names of clients. */
static bool is_plain_name(struct wire_text name)
{
	char ends[16];

	if (name.len < 8 || name.len > sizeof(ends))
		return name.len && plain_end(name.p, name.p, name.p + name.len) == name.p + name.len;
	memcpy(ends, name.p, 8);
	memcpy(ends + 8, name.p + name.len - 8, 8);
	return plain_end(ends, ends, ends + sizeof(ends)) == ends + sizeof(ends);
}

static char *put_after(char *out, const char *prefix, struct wire_text text)
{
	return mempcpy(mempcpy(out, prefix, strlen(prefix)), text.p, text.len);
}

__attribute__((flatten))
void wire_reply(struct buf *b, struct wire_text src, struct wire_text dest, struct wire_text fields, struct wire_text msg_id)
{
	enum { PUNCTUATION_BYTES = 64 };
	size_t body_bytes = fields.len + msg_id.len + PUNCTUATION_BYTES;
	char *out;

	if (is_plain_name(src) && is_plain_name(dest)) {
		out = put_after(buf_room(b, src.len + dest.len + body_bytes), "{\"src\":\"", src);
		out = put_after(out, "\",\"dest\":\"", dest);
		out = put_after(out, "\",\"body\":{", fields);
	} else {
		wire_begin(b, src.p, src.len, dest.p, dest.len);
		out = put_after(buf_room(b, body_bytes), "", fields);
	}
	out = put_after(out, ",\"in_reply_to\":", msg_id);
	out = mempcpy(out, "}}\n", 3);
	b->len = (size_t)(out - b->at);
}

void wire_put_failure(struct buf *b, struct wire_failure failure)
{
	buf_puts(b, ",\"code\":");
	buf_u64(b, (uint64_t)failure.code);
	buf_puts(b, ",\"text\":");
	wire_put_string(b, failure.text, strlen(failure.text));
	if (failure.reason != REASON_NONE)
		buf_printf(b, ",\"reason\":\"%s\"", wire_reason_name(failure.reason));
}

void wire_refuse(struct buf *b, const char *src, struct wire_text dest, struct wire_text msg_id, struct wire_failure failure)
{
	wire_begin(b, src, strlen(src), dest.p, dest.len);
	buf_puts(b, "\"type\":\"error\"");
	if (msg_id.p) {
		buf_puts(b, ",\"in_reply_to\":");
		buf_add(b, msg_id.p, msg_id.len);
	}
	wire_put_failure(b, failure);
	wire_end(b);
}

void wire_error(struct buf *b, const char *src, struct wire_text dest, struct wire_text msg_id, enum wire_code code,
		const char *text)
{
	wire_refuse(b, src, dest, msg_id, (struct wire_failure){ code, REASON_NONE, text });
}

const char *wire_code_text(enum wire_code code)
{
	switch (code) {
	case WIRE_TIMEOUT:       return "timeout";
	case WIRE_NO_NODE:       return "node not found";
	case WIRE_NOT_SUPPORTED: return "not supported";
	case WIRE_UNAVAILABLE:   return "temporarily unavailable";
	case WIRE_MALFORMED:     return "malformed request";
	case WIRE_CRASH:         return "crash";
	case WIRE_ABORT:         return "abort";
	case WIRE_NO_KEY:        return "key does not exist";
	case WIRE_KEY_EXISTS:    return "key already exists";
	case WIRE_PRECONDITION:  return "precondition failed";
	case WIRE_TXN_CONFLICT:  return "transaction conflict";
	case WIRE_FORBIDDEN:     return "forbidden";
	}
	return "unknown error";
}
