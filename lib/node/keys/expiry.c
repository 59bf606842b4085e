/* expiry: see expiry.h */
#include "lib/base/clock.h"
#include "lib/node/keys/state.h"

#include <assert.h>

/*
 * A tick's deletions are limited, because other requests wait for them, and watches must keep up.  A key costs its
 * bytes and KEY_COST.  The cost of the keys whose timers the tick starts is added to its budget, so keys can expire as
 * fast as clients create them.  All nodes must agree on these numbers: they are part of the log's format.
 */
#define KV_TICK_BUDGET KNOB(KV_TICK_BUDGET, 1 << 20)
enum { KEY_COST = 512, BUDGET_MAX = 32 << 20 };

enum { NS_PER_US = 1000, US_PER_MS = 1000 };

/* --- Applying a tick --- */

static uint64_t cost_of(const struct record *r)
{
	return (uint64_t)KEY_COST + r->key_len + r->value_len;
}

/* Returns the cost of the keys whose timers have started. */
static uint64_t start_timers(struct kv *kv, uint64_t upto)
{
	struct key_timers *timers = &kv->expiry.timers;
	uint64_t cost = 0;

	for (size_t i = timers->pending_count; i-- > 0; ) {
		struct pending_timer timer = timers->pending[i];
		/* The extra microsecond makes up for the leader's rounding. */
		uint64_t deadline_us = kv->expiry.clock_us + timer.ttl_ms * US_PER_MS + 1;

		if (timer.index > upto)
			continue;
		if (kv->snapshot.on)
			snapshot_before_timer_start(kv, timer.record);
		timers_set_running(timers, (struct running_timer){ timer.record, deadline_us });
		cost += cost_of(timer.record);
	}
	return cost;
}

bool kv_expiry_is_behind(const struct kv *kv)
{
	const struct expiry *e = &kv->expiry;

	return e->timers.running_count && e->timers.running[0].deadline_us <= e->clock_us;
}

static void delete_due_keys(struct kv *kv, uint64_t index, uint64_t budget)
{
	for (uint64_t cost = 0; cost < budget && kv_expiry_is_behind(kv); ) {
		struct record *r = kv->expiry.timers.running[0].record;
		struct key key = key_make(&kv->records, record_key(r));

		cost += cost_of(r);
		state_delete(kv, index, &key, r);
	}
}

static bool parse_tick(struct wire_text command, struct tick *tick)
{
	struct wire_value field[3];

	wire_body(WIRE_NAMES("after", "elapsed", "upto"), command, field);
	return wire_u64(&field[0], &tick->after) && wire_u64(&field[1], &tick->elapsed_us) &&
	       wire_u64(&field[2], &tick->upto);
}

/* Another leader may have proposed the same tick.  The time of either proposal satisfies the invariant. */
static bool is_own(const struct expiry *e, const struct tick *tick)
{
	return e->proposed.upto && !memcmp(&e->proposed, tick, sizeof(*tick));
}

static void apply_tick(struct kv *kv, uint64_t index, const struct request *q, struct buf *answer)
{
	struct expiry *e = &kv->expiry;
	struct tick tick;
	uint64_t budget;

	if (!kv->rules.has_timers || !parse_tick(q->body, &tick)) {
		answer_error(answer, WIRE_MALFORMED, "the tick is invalid");
		return;
	}
	if (tick.after != e->last_tick) {
		answer_error(answer, WIRE_PRECONDITION, "another tick has taken effect since");
		return;
	}
	e->last_tick = index;
	e->clock_us = earlier(e->clock_us + tick.elapsed_us, KV_CLOCK_US_MAX);
	e->has_base = is_own(e, &tick);
	e->base_us = e->proposed_us;
	budget = KV_TICK_BUDGET + start_timers(kv, tick.upto);
	delete_due_keys(kv, index, earlier(budget, BUDGET_MAX));
	answer_constant(answer, "\"type\":\"tick_ok\"");
}

const struct request_handler tick_handler = { .apply = apply_tick };

/* --- The node's own time --- */

void kv_set_time(struct kv *kv, uint64_t now_ns)
{
	struct expiry *e = &kv->expiry;

	e->now_us = now_ns / NS_PER_US;
	if (e->has_base)
		return;
	e->has_base = true;
	e->base_us = (now_ns + NS_PER_US - 1) / NS_PER_US;
}

static uint64_t elapsed_us(const struct expiry *e)
{
	if (!e->has_base || e->now_us < e->base_us)
		return 0;
	return e->now_us - e->base_us;
}

uint64_t kv_timers(const struct kv *kv)
{
	return kv->expiry.timers.pending_count + kv->expiry.timers.running_count;
}

uint64_t kv_tick_useful_ns(const struct kv *kv)
{
	const struct expiry *e = &kv->expiry;

	assert(e->has_base);
	if (e->timers.pending_count || kv_expiry_is_behind(kv))
		return 0;
	if (!e->timers.running_count)
		return UINT64_MAX;
	return (e->base_us + e->timers.running[0].deadline_us - e->clock_us) * NS_PER_US;
}

bool kv_expiry_pause(const struct kv *kv, struct expiry_pause *pause)
{
	const struct expiry *e = &kv->expiry;
	struct key key = key_make(&kv->records, wire_text_of(WIRE_EXPIRY_PAUSE_KEY));
	const struct record *r = records_find(&kv->records, &key);

	if (!r || !r->timer)
		return false;
	if (r->timer == TIMER_PENDING) {
		const struct pending_timer *timer = &e->timers.pending[r->timer_place];

		pause->pending_index = timer->index;
		pause->end_ns = (e->now_us + timer->ttl_ms * US_PER_MS) * NS_PER_US;
	} else {
		uint64_t deadline_us = later(e->timers.running[r->timer_place].deadline_us, e->clock_us);

		pause->pending_index = 0;
		pause->end_ns = (e->base_us + deadline_us - e->clock_us) * NS_PER_US;
	}
	return true;
}

void kv_tick_prepare(struct kv *kv, struct buf *command)
{
	struct expiry *e = &kv->expiry;

	assert(e->has_base);
	e->proposed = (struct tick){ .after = e->last_tick, .elapsed_us = elapsed_us(e), .upto = kv->applied };
	e->proposed_us = later(e->now_us, e->base_us);
	buf_printf(command, "{\"type\":\"tick\",\"after\":%ju,\"elapsed\":%ju,\"upto\":%ju}", (uintmax_t)e->proposed.after,
		   (uintmax_t)e->proposed.elapsed_us, (uintmax_t)e->proposed.upto);
}

/* --- One key --- */

uint64_t expiry_remaining_ms(const struct expiry *e, const struct record *r, bool is_logged)
{
	uint64_t deadline_us, clock_us = e->clock_us;

	if (r->timer == TIMER_NONE)
		return 0;
	if (r->timer == TIMER_PENDING)
		return e->timers.pending[r->timer_place].ttl_ms;
	if (!is_logged)
		clock_us += elapsed_us(e);
	deadline_us = e->timers.running[r->timer_place].deadline_us;
	if (deadline_us < clock_us + US_PER_MS)
		return 1;
	return (deadline_us - clock_us) / US_PER_MS;
}

void expiry_write_timer(const struct expiry *e, const struct record *r, struct buf *line)
{
	if (r->timer == TIMER_PENDING) {
		const struct pending_timer *timer = &e->timers.pending[r->timer_place];

		buf_printf(line, ",\"ttl\":%ju,\"set\":%ju", (uintmax_t)timer->ttl_ms, (uintmax_t)timer->index);
	} else if (r->timer == TIMER_RUNNING) {
		answer_constant(line, ",\"deadline\":");
		buf_u64(line, e->timers.running[r->timer_place].deadline_us);
	}
}
