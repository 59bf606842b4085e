/* request: see request.h */
#include "lib/client/request.h"
#include "lib/base/cli/value.h"

#include <string.h>

struct buf *request_field(struct request *r, const char *name)
{
	buf_printf(&r->members, "%s\"%s\":", r->members.len ? "," : "", name);
	return &r->members;
}

void request_string(struct request *r, const char *name, const char *text)
{
	value_put(request_field(r, name), text, false);
}

void request_json(struct request *r, const char *name, struct wire_text json)
{
	buf_add(request_field(r, name), json.p, json.len);
}

void request_number(struct request *r, const char *name, uint64_t number)
{
	buf_u64(request_field(r, name), number);
}

void request_flag(struct request *r, const char *name, bool set)
{
	if (set)
		buf_puts(request_field(r, name), "true");
}

size_t request_traffic(const struct request *r)
{
	return strcmp(r->type, "txn") ? r->members.len : 2 * r->members.len;
}

void request_restart(struct request *r)
{
	r->first_id = r->last_id = r->seq = r->stamp = 0;
}

uint64_t request_replied(const struct request *r, const struct wire_line *line)
{
	uint64_t id;

	return wire_u64(&line->in_reply_to, &id) && id >= r->first_id && id <= r->last_id ? id : 0;
}

/* --- The timer --- */

void retry_start(struct retry *t)
{
	t->state = RETRY_WAITING;
	t->due_ns = t->clock() + t->patience_ns;
}

void retry_fail(struct retry *t, bool leave)
{
	t->state = RETRY_FAILED;
	t->leave = leave;
	t->due_ns = t->clock() + t->pause_ns;
	t->pause_ns = earlier(2 * t->pause_ns, t->pause_max_ns);
}

void retry_end(struct retry *t, struct link *link)
{
	if (t->state == RETRY_WAITING)
		t->patience_ns = earlier(2 * t->patience_ns, t->patience_max_ns);
	/* Another address, or another connection, may lead to a healthier node. */
	if (t->state == RETRY_WAITING || t->leave || link->addresses > 1)
		link_close(link);
}

void retry_rest(struct retry *t, uint64_t due_ns)
{
	t->state = RETRY_IDLE;
	t->due_ns = due_ns;
}
