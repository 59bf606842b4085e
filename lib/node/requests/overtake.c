/* overtake: see overtake.h */
#include "lib/node/requests/overtake.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/requests/progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* These lines bypass flow control.  More of them would delay the heartbeats on a link of 500 kbit/s. */
enum { BURST_BYTES = 6000, BUDGET_NS_PER_BYTE = 40000, ENVELOPE_BYTES = 160 };

struct overtaking {
	uint64_t spent_until_ns;        /* the lines so far have used the budget up to this time */
};

static bool spend(struct requests *r, size_t bytes)
{
	uint64_t now_ns = r->env->now_ns;
	uint64_t until_ns = later(r->overtaking->spent_until_ns, now_ns) + (bytes + ENVELOPE_BYTES) * BUDGET_NS_PER_BYTE;

	if (until_ns - now_ns > (uint64_t)BURST_BYTES * BUDGET_NS_PER_BYTE)
		return false;
	r->overtaking->spent_until_ns = until_ns;
	return true;
}

static bool is_busy(const struct requests *r, const char *peer, enum lane lane)
{
	return progress_is_recent(r, outbox_delivered_ns(r->outbox, peer, lane));
}

bool overtake_request(struct requests *r, const struct outbox_forward *request, bool follows_large)
{
	struct buf *b;

	if (!(follows_large || is_busy(r, request->leader, LANE_FORWARDS)) || !spend(r, request->body.len))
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
	if (!is_busy(r, peer, LANE_OTHER) || !spend(r, fields.len))
		return false;
	b = overtake_begin_reply(r, to, peer);
	buf_printf(b, "{\"id\":%" PRIu64 ",\"body\":{", to->forward);
	buf_add(b, fields.p, fields.len);
	buf_puts(b, "}}]");
	outbox_end(r->outbox);
	return true;
}

/* --- The class, which has no requests of its own --- */

static struct queue *open_class(struct requests *r)
{
	r->overtaking = must_calloc(1, sizeof(*r->overtaking));
	return nullptr;
}

static void close_class(struct requests *r)
{
	free(r->overtaking);
}

const struct wait_class overtaking_class = { .open = open_class, .close = close_class };
