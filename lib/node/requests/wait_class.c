/* wait_class: the functions that all kinds of waiting request share. */
#include "lib/node/requests/wait_class.h"

#include <assert.h>
#include <stdio.h>

void wait_reply(struct requests *r, struct waiting *w, struct wire_text fields)
{
	struct origin to = waiting_origin(w);

	assert(!w->done);
	outbox_reply(r->outbox, &to, fields);
	w->done = true;
}

void wait_fail_with(struct requests *r, struct waiting *w, struct wire_failure failure)
{
	struct origin to = waiting_origin(w);

	assert(!w->done);
	outbox_reply_failure(r->outbox, &to, failure, nullptr, 0);
	w->done = true;
}

void wait_fail(struct requests *r, struct waiting *w, enum wire_code code, const char *text)
{
	wait_fail_with(r, w, (struct wire_failure){ code, REASON_NONE, text });
}

struct timeout_error {
	struct requests *requests;
	size_t class;
	struct wire_failure failure;
};

static void fail_overdue(void *ctx, struct waiting *w)
{
	const struct timeout_error *error = ctx;
	struct requests *r = error->requests;
	const struct wait_class *class = r->class[error->class];
	uint64_t progress_ns = class->progress ? class->progress(r, w) : 0;
	uint64_t due_ns = progress_ns + r->env->options->request_timeout_ns;
	struct wire_failure failure;

	if (due_ns > r->env->now_ns) {
		queue_postpone(r->queue[error->class], w, due_ns);
		return;
	}
	failure = consensus_founding_obstacle(r->consensus);
	if (!failure.text)
		failure = error->failure;
	failure.code = w->sent ? WIRE_TIMEOUT : error->failure.code;
	wait_fail_with(r, w, failure);
}

void wait_fail_overdue(struct requests *r, struct queue *queue, struct wire_failure failure)
{
	size_t class = 0;

	while (r->queue[class] != queue)
		class++;
	queue_expire(queue, r->env->now_ns, fail_overdue, &(struct timeout_error){ r, class, failure });
}

void wait_expire(struct requests *r, struct queue *queue, enum wire_code code, const char *text)
{
	wait_fail_overdue(r, queue, (struct wire_failure){ code, REASON_NONE, text });
	queue_pop_done(queue);
}

size_t requests_count(const struct requests *r)
{
	size_t count = 0;

	for (const struct queue *const *queue = r->limited; *queue; queue++)
		count += (*queue)->count;
	return count;
}

void wait_refuse_too_many(struct requests *r, const struct origin *from, const char *kind, size_t count_max)
{
	char text[160];

	snprintf(text, sizeof(text), "too many %s" WIRE_BUSY ": the limits are %zu requests and %.4g MiB", kind,
		 count_max, (double)r->limit.load.bytes / (1 << 20));
	outbox_reply_unavailable(r->outbox, from, REASON_BUSY, text);
}

[[gnu::noinline]]
static bool refuse_unless_reserved(struct requests *r, const struct origin *from, size_t bytes, struct load total)
{
	if (ledger_admits(&r->ledger, origin_account(from, &r->ledger), bytes, total, &r->limit))
		return false;
	wait_refuse_too_many(r, from, "requests", r->limit.load.count);
	return true;
}

bool wait_refuse_if_full(struct requests *r, const struct origin *from, struct wire_text body)
{
	struct load total = {};

	for (const struct queue *const *queue = r->limited; *queue; queue++) {
		total.count += (*queue)->count;
		total.bytes += (*queue)->bytes.len;
	}
	return !load_is_within(total, &r->limit) && refuse_unless_reserved(r, from, body.len, total);
}

/* A removed node that restarts may never learn that its removal is committed, because no leader contacts it. */
static bool is_in_both_configurations(const struct requests *r)
{
	struct standing newest;

	consensus_standing(r->consensus, &newest);
	return members_find(&newest.members, r->env->id) && consensus_membership(r->consensus, r->env->id) != NOT_A_MEMBER;
}

bool wait_refuse_if_outside(struct requests *r, const struct origin *from)
{
	if (from->forward || *r->view->leader)
		return false;
	if (consensus_is_outsider(r->consensus))
		outbox_reply_failure(r->outbox, from, consensus_founding_obstacle(r->consensus), nullptr, 0);
	else if (!is_in_both_configurations(r))
		outbox_reply_unavailable(r->outbox, from, REASON_NOT_MEMBER, ERROR_NOT_MEMBER);
	else
		return false;
	return true;
}

const struct waiting *wait_find_retried(const struct queue *queue, const struct origin *from, struct wire_text body)
{
	const struct waiting *last = nullptr;
	struct wire_value retry;

	wire_body(WIRE_NAMES("retry"), body, &retry);
	if (!wire_true(&retry))
		return nullptr;
	for (struct waiting *w = queue_front(queue); w; w = queue_next(queue, w))
		if (!w->done && wire_text_equal(waiting_origin(w).src, from->src))
			last = w;
	return last;
}
