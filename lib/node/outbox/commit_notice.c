/* commit_notice: see commit_notice.h. */
#include "lib/node/outbox/commit_notice.h"
#include "lib/base/clock.h"
#include "lib/core/kit/knob.h"

#define CREDIT_TO_DELAY KNOB(COMMIT_NOTICE_CREDIT, UINT64_C(32))

bool commit_notice_offer(struct commit_notice *n, struct wire_text fields, uint64_t now_ns)
{
	if (!n->expires_ns)
		n->expires_ns = now_ns + COMMIT_NOTICE_DELAY_NS;
	n->is_hurried &= n->fields.len > 0;
	n->fields.len = 0;
	if (n->credit < CREDIT_TO_DELAY || now_ns >= n->expires_ns)
		return false;
	buf_add(&n->fields, fields.p, fields.len);
	return true;
}

void commit_notice_replace(struct commit_notice *n, uint64_t now_ns)
{
	if (!n->expires_ns)
		return;
	if (now_ns >= n->expires_ns)
		n->credit -= earlier(n->credit, CREDIT_TO_DELAY / 2);
	else if (n->credit < 2 * CREDIT_TO_DELAY)
		n->credit++;
	n->expires_ns = 0;
	n->fields.len = 0;
}

void commit_notice_hurry(struct commit_notice *n)
{
	n->is_hurried = true;
}

struct wire_text commit_notice_next(struct commit_notice *n, uint64_t now_ns)
{
	struct wire_text fields = { n->fields.at, n->fields.len };

	if (!n->is_hurried && now_ns < n->expires_ns)
		return (struct wire_text){};
	n->fields.len = 0;
	return fields;
}

uint64_t commit_notice_deadline(const struct commit_notice *n)
{
	return n->fields.len ? n->expires_ns : UINT64_MAX;
}
