/*
 * ticks: decides when the leader proposes a tick of the clock on which keys expire.  keys/expiry.h has the rules.
 *
 * One tick is in flight at a time, and a store without timers gets none.  A tick is proposed when it would start a timer
 * or delete a key.  Further ticks only record the time, because a node that restarts, or loads a backup, loses the time
 * since the last one.  A follower that applies a tick late loses time too.  So it sends `tick_wanted` when it has caught
 * up after a start, or after a time without a leader.
 *
 * A long optimistic transaction cannot commit while its keys keep expiring, so its client can pause the ticks.
 * None of these choices affects safety.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/keys/expiry.h"
#include "lib/node/requests/wait_class.h"

#include <stdlib.h>

#define MS_NS UINT64_C(1000000)

static const uint64_t GAP_NS = 10 * MS_NS;              /* between ticks, unless keys are overdue */
static const uint64_t PAUSED_GAP_NS = 1000 * MS_NS;
static const uint64_t RETRY_NS = 250 * MS_NS;           /* after a tick could not be proposed */
static const uint64_t RECORD_MIN_NS = 500 * MS_NS, RECORD_MAX_NS = 10000 * MS_NS;

enum {
	RECORD_FRACTION = 10,           /* the interval is this fraction of the time until the next key expires */
	TICK_BYTES = 256,               /* of a tick in the log */
};

struct ticks {
	bool has_requested;             /* a tick, since it last had no leader to follow */
	uint64_t catch_up_index;        /* the end of its log when it found that leader, or 0 */

	uint64_t epoch;                 /* the leadership that the following fields belong to */
	bool inherited_timers;          /* keys had timers at its start */
	uint64_t takeover_ns;
	uint64_t last_index, last_ns;   /* of the last proposal; index 0: there was none */
	uint64_t retry_ns;
	bool is_wanted;                 /* by a follower */
	struct expiry_pause pause;      /* as this leader first saw it; zeros without a pause */
	uint64_t due_ns;                /* of the next proposal, as of the last turn */
};

/* A new leader starts with short intervals, so that keys expire even while the nodes keep restarting. */
static uint64_t record_interval_ns(const struct ticks *t, uint64_t useful_ns)
{
	uint64_t interval_ns = (useful_ns - earlier(useful_ns, t->last_ns)) / RECORD_FRACTION;

	interval_ns = earlier(later(interval_ns, RECORD_MIN_NS), RECORD_MAX_NS);
	if (t->inherited_timers)
		return earlier(interval_ns, t->last_ns - t->takeover_ns);
	return interval_ns;
}

/*
 * The pause ends with its time to live, not with its key.  The key's timer starts only at the next tick, and the key is
 * deleted only after all keys with earlier deadlines.
 */
static void track_pause(struct ticks *t, const struct kv *keys)
{
	struct expiry_pause pause;

	if (!kv_expiry_pause(keys, &pause))
		t->pause = (struct expiry_pause){};
	else if (!t->pause.end_ns || pause.pending_index > t->pause.pending_index)
		t->pause = pause;
}

static uint64_t next_tick_ns(const struct ticks *t, const struct kv *keys, uint64_t now_ns)
{
	uint64_t useful_ns = kv_tick_useful_ns(keys);

	if (t->last_index && now_ns < t->pause.end_ns)
		return earlier(t->last_ns + PAUSED_GAP_NS, t->pause.end_ns);
	if (!t->last_index || kv_expiry_is_behind(keys))
		return 0;
	if (t->is_wanted)
		return t->last_ns + GAP_NS;
	return later(t->last_ns + GAP_NS, earlier(useful_ns, t->last_ns + record_interval_ns(t, useful_ns)));
}

static void propose_tick(struct requests *r, struct kv *keys)
{
	struct ticks *t = r->ticks;
	struct buf command = {};

	t->last_index = 0;
	t->is_wanted = false;
	t->last_ns = r->env->now_ns;
	if (space_log_fits(r->space, TICK_BYTES)) {
		kv_tick_prepare(keys, &command);
		t->last_index = consensus_propose(r->consensus, &(struct wire_text){ command.at, command.len }, 1);
		buf_release(&command);
	}
	if (!t->last_index)
		t->due_ns = t->retry_ns = r->env->now_ns + RETRY_NS;
}

/* The request is not retried: without it, the next tick is only later. */
static void request_tick_after_catch_up(struct requests *r, const struct kv *keys)
{
	struct ticks *t = r->ticks;

	if (!consensus_can_forward(r->consensus)) {
		t->has_requested = false;
		t->catch_up_index = 0;
		return;
	}
	if (t->has_requested)
		return;
	if (!t->catch_up_index)
		t->catch_up_index = storage_last_index(r->storage);
	/* The first timer may be among entries that the follower does not yet know that it has missed. */
	t->has_requested = kv_timers(keys) && apply_index(r->apply) >= later(t->catch_up_index, r->view->commit);
	if (t->has_requested)
		outbox_send(r->outbox, r->view->leader, "\"type\":\"tick_wanted\",\"msg_id\":1");
}

/* --- The class --- */

static bool receive(struct requests *r, const struct origin *from, struct wire_text type, struct wire_text body)
{
	(void)from;
	(void)body;
	if (!wire_text_is(type, "tick_wanted"))
		return false;
	r->ticks->is_wanted = true;
	return true;
}

static struct queue *open_class(struct requests *r)
{
	r->ticks = must_malloc(sizeof(*r->ticks));
	*r->ticks = (struct ticks){ .due_ns = UINT64_MAX };
	return nullptr;
}

static void close_class(struct requests *r)
{
	free(r->ticks);
}

static void turn(struct requests *r)
{
	struct kv *keys = apply_keys(r->apply);
	uint64_t now_ns = r->env->now_ns, applied = apply_index(r->apply), due_ns;
	struct ticks *t = r->ticks;

	if (!keys)
		return;
	kv_set_time(keys, now_ns);
	request_tick_after_catch_up(r, keys);
	t->due_ns = UINT64_MAX;
	if (!view_can_propose(r->view) || applied < r->view->inherited)
		return;
	if (t->epoch != r->view->epoch)
		*t = (struct ticks){
			.epoch = r->view->epoch, .inherited_timers = kv_timers(keys), .takeover_ns = now_ns,
			.due_ns = UINT64_MAX,
		};
	if (!kv_timers(keys) || applied < t->last_index)
		return;
	track_pause(t, keys);
	due_ns = later(next_tick_ns(t, keys, now_ns), t->retry_ns);
	if (due_ns <= now_ns)
		propose_tick(r, keys);
	else
		t->due_ns = due_ns;
}

static uint64_t deadline(const struct requests *r)
{
	return r->ticks->due_ns;
}

const struct wait_class ticks_class = {
	.open = open_class, .close = close_class, .receive = receive, .turn = turn, .deadline = deadline,
};
