/*
 * own: the records that the store adds to a log, as drawn in inside.h.
 *
 * They are written in one form alone, so a reader knows what {"flush"} and {"next"} must say and
 * compares; a header, the first record it may see, is read member by member.
 */
#include "lib/format/log/inside.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define BEGINS(json, len, text) ((len) >= sizeof(text) - 1 && !memcmp(json, text, sizeof(text) - 1))

bool own_is_flush(const char *json, size_t len)
{
	return BEGINS(json, len, "{\"flush\":");
}

bool own_is_next(const char *json, size_t len)
{
	return BEGINS(json, len, "{\"next\":");
}

bool own_is_header(const char *json, size_t len)
{
	return BEGINS(json, len, "{\"log\":");
}

/* --- Writing --- */

static void put_chain(struct buf *out, uint64_t flush, uint32_t chain)
{
	char digits[RECORD_CRC_BYTES];

	record_hex(digits, chain);
	buf_puts(out, "\"flush\":");
	buf_u64(out, flush);
	buf_puts(out, ",\"chain\":\"");
	buf_add(out, digits, sizeof(digits));
	buf_putc(out, '"');
}

void own_flush(struct buf *out, uint64_t flush, uint32_t chain)
{
	buf_drop(out, out->len);
	buf_putc(out, '{');
	put_chain(out, flush, chain);
	buf_putc(out, '}');
}

void own_next(struct buf *out, uint32_t segment)
{
	buf_drop(out, out->len);
	buf_puts(out, "{\"next\":");
	buf_u64(out, segment);
	buf_putc(out, '}');
}

void own_header(struct buf *out, const struct store *s, uint32_t segment, uint64_t flush, uint32_t chain)
{
	buf_drop(out, out->len);
	buf_printf(out, "{\"log\":\"%s\",\"version\":%d,\"id\":%s,\"segment\":%" PRIu32 ",",
		   s->kind, STORE_VERSION, s->id_json, segment);
	put_chain(out, flush, chain);
	if (s->cluster) {
		buf_puts(out, ",\"cluster\":");
		buf_puts(out, s->cluster);
	}
	buf_putc(out, '}');
}

/* --- Reading --- */

static bool take_chain(struct wire_walk *w, uint32_t *chain)
{
	struct wire_value text;

	if (!wire_take_plain(w, &text) || text.json.len != RECORD_CRC_BYTES + 2)
		return false;
	*chain = (uint32_t)strtoul(text.json.p + 1, NULL, 16);
	return strspn(text.json.p + 1, "0123456789abcdef") == RECORD_CRC_BYTES;
}

bool own_flush_read(const char *json, size_t len, uint64_t *flush, uint32_t *chain)
{
	struct wire_walk w = { json, json + len };

	return WIRE_TAKE(&w, "{\"flush\":") && wire_take_u64(&w, flush) && WIRE_TAKE(&w, ",\"chain\":") && take_chain(&w, chain);
}

bool own_header_read(struct own_header *h, const char *json, size_t len)
{
	struct wire_walk w = { json, json + len };
	struct wire_value kind, id;

	*h = (struct own_header){ 0 };
	if (!WIRE_TAKE(&w, "{\"log\":") || !wire_take_string(&w, &kind) ||
	    !WIRE_TAKE(&w, ",\"version\":") || !wire_take_u64(&w, &h->version))
		return false;
	h->kind = kind.json;
	if (h->version != STORE_VERSION)
		return true;
	if (!WIRE_TAKE(&w, ",\"id\":") || !wire_take_string(&w, &id) ||
	    !WIRE_TAKE(&w, ",\"segment\":") || !wire_take_u64(&w, &h->segment) ||
	    !WIRE_TAKE(&w, ",\"flush\":") || !wire_take_u64(&w, &h->flush) ||
	    !WIRE_TAKE(&w, ",\"chain\":") || !take_chain(&w, &h->chain))
		return false;
	h->id = id.json;
	if (WIRE_TAKE(&w, ",\"cluster\":")) {
		h->cluster = (struct wire_text){ w.p, (size_t)(w.end - w.p) - (w.p < w.end) };
		w.p += h->cluster.len;
	}
	return WIRE_TAKE(&w, "}") && wire_walk_ended(&w);
}

/* Bytes of a text that a sentence has room for. */
static int shown(size_t len)
{
	return len < 200 ? (int)len : 200;
}

int own_header_check(const struct store *s, const struct own_header *h, const char *name, struct store_report *report)
{
	const struct folder *f = &s->folder;
	struct wire_text kind = { h->kind.p + 1, h->kind.len - 2 };

	if (h->version != STORE_VERSION) {
		folder_say(f, name, report, " has log format version %" PRIu64 ", but this program supports version %d",
			   h->version, STORE_VERSION);
	} else if (!wire_text_is(kind, s->kind) || !wire_text_is(h->id, s->id_json)) {
		folder_say(f, name, report, " belongs to %.*s node %.*s", shown(kind.len), kind.p,
			   shown(h->id.len - 2), h->id.p + 1);
	} else if (s->cluster && !h->cluster.p) {
		folder_say(f, name, report, " was created without a cluster configuration");
	} else if (s->cluster && !wire_text_is(h->cluster, s->cluster)) {
		folder_say(f, name, report, " belongs to another cluster: %.*s; to add members to it, "
			   "keep its --nodes, and run `kv join NAME` for each new node", shown(h->cluster.len), h->cluster.p);
	} else {
		return 0;
	}
	return STORE_EOTHER;
}
