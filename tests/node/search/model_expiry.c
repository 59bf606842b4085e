/*
 * Timers, ticks and the record of deletions in the model.
 *
 * The model does not count bytes, so it cannot compute where a tick's budget ends. It deletes the keys that the node has
 * deleted, and checks that choice. A run therefore continues after a wrong tick, and judge_expiry.c sees its effect.
 */
#include "tests/node/search/judge.h"

#include <inttypes.h>

enum { US_PER_MS = 1000, TICK_BUDGET = 1 << 20, KEY_COST = 512 };

/* --- Deletions --- */

uint64_t model_last_deletion(const struct state *s, int key)
{
	return s->deleted[key] > s->deletions_floor ? s->deleted[key] : s->deletions_floor;
}

/* With the real number of buckets, no two keys that a seed generates share one. */
bool model_may_collide(const struct state *s, uint64_t index)
{
	if (!plan_knob("KV_DELETION_BUCKETS", 0))
		return false;
	for (int key = 0; key < KEYS_MAX; key++)
		if (s->deleted[key] > index)
			return true;
	return false;
}

/* --- Timers --- */

struct key_timer model_new_timer(const struct state *s, const json_t *ttl, uint64_t index)
{
	if (!json_is_integer(ttl))
		return (struct key_timer){};
	return (struct key_timer){ .ttl_ms = (uint64_t)json_integer_value(ttl), .index = index, .entry = index - s->offset };
}

uint64_t model_remaining_ms(const struct state *s, const struct key_timer *timer)
{
	if (!timer->deadline_us)
		return timer->ttl_ms;
	if (timer->deadline_us < s->clock_us + US_PER_MS)
		return 1;
	return (timer->deadline_us - s->clock_us) / US_PER_MS;
}

uint64_t model_unlogged_remaining_ms(const struct state *s, const struct key_timer *timer, const json_t *reported)
{
	uint64_t most_ms = model_remaining_ms(s, timer), reported_ms = (uint64_t)json_integer_value(reported);

	return timer->deadline_us && reported_ms && reported_ms < most_ms ? reported_ms : most_ms;
}

/* --- Ticks --- */

static void advance_clock(struct state *s, const json_t *tick, uint64_t index)
{
	s->last_tick = index;
	s->clock_us += number_in(tick, "elapsed");
	for (int key = 0; key < KEYS_MAX; key++) {
		struct key_timer *timer = &s->cell[key].timer;

		if (timer->ttl_ms && !timer->deadline_us && timer->index <= number_in(tick, "upto"))
			timer->deadline_us = s->clock_us + timer->ttl_ms * US_PER_MS + 1;
	}
}

static bool expires_before(const struct state *s, int key, int other)
{
	uint64_t deadline_us = s->cell[key].timer.deadline_us, other_us = s->cell[other].timer.deadline_us;

	if (deadline_us != other_us)
		return deadline_us < other_us;
	return key_order(&key, &other) < 0;
}

static int first_due_key(const struct state *s)
{
	int first = NO_KEY;

	for (int key = 0; key < KEYS_MAX; key++) {
		uint64_t deadline_us = s->cell[key].timer.deadline_us;

		if (deadline_us && deadline_us <= s->clock_us && (first == NO_KEY || expires_before(s, key, first)))
			first = key;
	}
	return first;
}

/* A node stores a value as it was sent, which in a plan is less than twice as long as its canonical text. */
static uint64_t highest_cost(const struct state *s, int key)
{
	return KEY_COST + strlen(key_text(key)) + 2 * strlen(json_text(s->cell[key].value));
}

void model_tick(struct state *s, const json_t *tick, uint64_t at, const json_t *reply)
{
	const json_t *expired = field(reply, "expired");
	bool is_effective = number_in(tick, "after") == s->last_tick;
	uint64_t index = at + s->offset, cost = 0;

	if (is_effective != has_type(reply, "tick_ok"))
		found("wrong answer to tick", "entry %" PRIu64 " %s gets %s", at, shown(tick), shown(reply));
	if (is_effective)
		advance_clock(s, tick, index);
	for (size_t i = 0; i < json_array_size(expired); i++) {
		int key = key_number(json_array_get(expired, i));

		if (!is_effective || key != first_due_key(s))
			found("a tick deletes a wrong key", "entry %" PRIu64 " deletes %s", at, key_text(key));
		cost += highest_cost(s, key);
		model_put(s, key, (struct cell){ .index = index });
	}
	if (is_effective && first_due_key(s) != NO_KEY && cost < plan_knob("KV_TICK_BUDGET", TICK_BUDGET))
		found("a tick leaves a due key", "entry %" PRIu64 " leaves %s", at, key_text(first_due_key(s)));
}
