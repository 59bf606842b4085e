/*
 * No key expires before its time to live has passed since its request was sent. These checks use the conductor's time
 * and ignore the replicated clock, so they would also find a flaw in the rules that the model shares with the nodes.
 */
#include "tests/node/search/judge.h"

#include <inttypes.h>

/* The first of several equal requests counts. calls_settle reports an entry without a request. */
static uint64_t sent_ns(const struct key_timer *timer)
{
	for (size_t i = 0; i < call_count; i++)
		if (calls[i]->meaning == history->entry[timer->entry].meaning)
			return calls[i]->sent_ns;
	return 0;
}

/* The time since the timer's request was sent, on the fastest clock of any node. */
static uint64_t age_ns(const struct key_timer *timer)
{
	uint64_t ns = world.now_ns - sent_ns(timer);

	return set.fast ? ns + ns / 10 : ns;
}

void judge_expired_keys(uint64_t at)
{
	const json_t *expired = field(history->entry[at].answer, "expired");

	for (size_t i = 0; i < json_array_size(expired); i++) {
		int key = key_number(json_array_get(expired, i));
		const struct key_timer *timer = &history->entry[at - 1].state->cell[key].timer;

		world.expiries++;
		if (age_ns(timer) < timer->ttl_ms * MS)
			found("a key expires early", "%s of entry %" PRIu64 ", after %" PRIu64 " of %" PRIu64 " ms",
			      key_text(key), timer->entry, age_ns(timer) / MS, timer->ttl_ms);
	}
}

static void judge_remaining_time(const struct call *c, const struct state *state, const json_t *key, const json_t *remaining)
{
	uint64_t remaining_ms = (uint64_t)json_integer_value(remaining);
	const struct key_timer *timer;

	if (!remaining_ms)
		return;
	timer = &state->cell[key_number(key)].timer;
	/* The reply is rounded down. */
	if (age_ns(timer) + (remaining_ms + 1) * MS < timer->ttl_ms * MS)
		found("a timer runs too fast", "%s has %" PRIu64 " ms left at %s, after %" PRIu64 " of %" PRIu64 " ms", shown(key),
		      remaining_ms, c->node->name, age_ns(timer) / MS, timer->ttl_ms);
}

void judge_remaining_times(const struct call *c, const struct state *state)
{
	const json_t *results = field(c->reply, "txn");

	if (has_type(c->reply, "read_ok"))
		judge_remaining_time(c, state, field(c->request, "key"), field(c->reply, "ttl"));
	for (size_t i = 0; i < json_array_size(results); i++) {
		const json_t *result = json_array_get(results, i);

		judge_remaining_time(c, state, json_array_get(result, 1), json_array_get(result, GET_REMAINING));
	}
}
