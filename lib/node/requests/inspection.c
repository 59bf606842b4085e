/* inspection: the requests status and scrub, which any node answers immediately. */
#include "lib/node/requests/status.h"

/* A pass can take longer than any timeout, so the client polls the status for its result. */
static void start_scrub(struct requests *r, const struct origin *from)
{
	struct buf fields = {};

	apply_request_comparison(r->apply);
	buf_printf(&fields, "\"type\":\"scrub_ok\",\"scrubs\":%ju", (uintmax_t)storage_request_scrub(r->storage));
	outbox_reply(r->outbox, from, (struct wire_text){ fields.at, fields.len });
	buf_release(&fields);
}

static bool receive(struct requests *r, const struct origin *from, struct wire_text type, struct wire_text body)
{
	if (wire_text_is(type, "status"))
		status_reply(r, from, body);
	else if (wire_text_is(type, "scrub"))
		start_scrub(r, from);
	else
		return false;
	return true;
}

const struct wait_class inspection_class = { .receive = receive };
