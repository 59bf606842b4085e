/* overtake: see overtake.h */
#include "lib/node/requests/overtake.h"
#include "lib/node/requests/progress.h"

#include <inttypes.h>
#include <stdio.h>

/* A longer message would delay the heartbeats behind it. */
enum { URGENT_BYTES = 4096 };

static bool is_busy(const struct requests *r, const char *peer, enum lane lane)
{
	return progress_is_recent(r, outbox_delivered_ns(r->outbox, peer, lane));
}

bool overtake_request(struct requests *r, const struct outbox_forward *request, bool follows_large)
{
	struct buf *b;

	if (request->body.len > URGENT_BYTES || !(follows_large || is_busy(r, request->leader, LANE_FORWARDS)))
		return false;
	b = outbox_begin(r->outbox, request->leader, false);
	buf_printf(b, "\"type\":\"forward\",\"epoch\":%" PRIu64 ",\"process\":%" PRIu64, request->epoch, request->process);
	buf_printf(b, ",\"requests\":[{\"id\":%" PRIu64 ",\"body\":", request->number);
	buf_add(b, request->body.p, request->body.len);
	buf_puts(b, "}]");
	outbox_end(r->outbox);
	return true;
}

static void copy_peer(const struct origin *to, char peer[static WIRE_NAME_BYTES_MAX + 1])
{
	snprintf(peer, WIRE_NAME_BYTES_MAX + 1, "%.*s", (int)to->src.len, to->src.p);
}

struct buf *overtake_begin_reply(struct requests *r, const struct origin *to, char peer[static WIRE_NAME_BYTES_MAX + 1])
{
	struct buf *b;

	copy_peer(to, peer);
	b = outbox_begin(r->outbox, peer, false);
	buf_puts(b, "\"type\":\"forward_ok\"");
	wire_put_unless_zero(b, "process", to->process);
	buf_puts(b, ",\"answers\":[");
	return b;
}

bool overtake_reply(struct requests *r, const struct origin *to, struct wire_text fields)
{
	char peer[WIRE_NAME_BYTES_MAX + 1];
	struct buf *b;

	if (!to->forward)
		return false;
	copy_peer(to, peer);
	if (fields.len > URGENT_BYTES || !is_busy(r, peer, LANE_OTHER))
		return false;
	b = overtake_begin_reply(r, to, peer);
	buf_printf(b, "{\"id\":%" PRIu64 ",\"body\":{", to->forward);
	buf_add(b, fields.p, fields.len);
	buf_puts(b, "}}]");
	outbox_end(r->outbox);
	return true;
}
