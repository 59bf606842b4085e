/*
 * reply_drop: decides when the leader proposes to drop stored replies.  keys/drop_replies.c describes the entry.
 *
 * Sessions, and the values that clients have read in them, stay in the state after the keys are deleted.  If they take a
 * useful amount, the leader starts a round of dropping for one of three reasons:
 *
 * - A write is about to be refused for lack of space.
 * - The leader or its quorum is low.  Reads and deletes are still admitted then, and their sessions must not use up the room
 *   for the next snapshot, because only that snapshot can free the log.
 * - A stalled follower has no room for a snapshot, but would have after the drop.
 *
 * A minority's disk never costs a live session.  So the first two reasons do not count while a quorum with room is about to
 * take over (space_lack_is_of_minority).  A round for a follower drops only the replies of idle sessions, which no client
 * has used for five minutes.  It keeps the sessions themselves and the record of deletions, so it fails no new request.
 *
 * Writes wait during a round:
 *
 * 1. The leader proposes the entry.
 * 2. It waits until the entry is applied.
 * 3. If a write has started the round, it waits until that write fits, or until the disks and the followers' reports have
 *    had time to show the effect.
 *
 * A round spares the newest replies.  If its reason remains, the next round follows.  The rounds end, because each leaves
 * less to drop.
 */
#include "lib/node/requests/reply_drop.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define DROP_USEFUL_BYTES KNOB(DROP_USEFUL_BYTES, 32 << 10)

static const uint64_t POLL_NS = 10 * UINT64_C(1000000);
static const uint64_t WARN_EVERY_NS = 60 * UINT64_C(1000000000);
static const uint64_t FOLLOWER_CHECK_NS = 5 * UINT64_C(1000000000);
static const uint64_t MINUTE_NS = 60 * UINT64_C(1000000000);

enum {
	IDLE_MINUTES = 5,
	DROP_VERSION = 5,
	LOG_BYTES = 512,                /* of the entry */
};

enum phase { IDLE, PROPOSING, APPLYING, SETTLING };

struct reply_drop {
	enum phase phase;
	uint64_t epoch, started_ns;     /* of the last round */
	uint64_t index;                 /* of its entry, or 0 */
	uint64_t applied_ns;
	int64_t droppable;              /* at its start */
	struct space_write write;       /* that started it, unless its length is 0 */
	bool is_for_follower;
	uint64_t retry_ns;              /* no round starts earlier, because the last one has failed */
	uint64_t follower_check_ns;     /* the earliest time to count the idle replies again */
	uint64_t applied[IDLE_MINUTES + 1];     /* the applied index once per minute, oldest first */
	uint64_t sample_ns;             /* when the next of those is due */
	uint64_t report_ns;             /* the earliest time to log the next round */
};

/* --- Idle sessions --- */

/* Sessions know their last use only as an index. */
static void sample_applied_index(struct requests *r)
{
	struct reply_drop *drop = r->reply_drop;

	if (r->env->now_ns < drop->sample_ns)
		return;
	drop->sample_ns = r->env->now_ns + MINUTE_NS;
	memmove(drop->applied, drop->applied + 1, IDLE_MINUTES * sizeof(*drop->applied));
	drop->applied[IDLE_MINUTES] = apply_index(r->apply);
}

/* A session is idle if no later entry has used it. */
static uint64_t idle_index(const struct requests *r)
{
	return r->reply_drop->applied[0];
}

/* --- Starting a round --- */

/* A very small disk cannot wait for the usual amount. */
static uint64_t useful_bytes(const struct requests *r)
{
	uint64_t tolerated = (uint64_t)space_tolerated_growth(r->space);

	return tolerated ? earlier(tolerated, DROP_USEFUL_BYTES) : DROP_USEFUL_BYTES;
}

/* Returns the bytes that rounds can free, or 0 if no round may start. */
static int64_t droppable_bytes(const struct requests *r)
{
	const struct reply_drop *drop = r->reply_drop;
	const struct kv *keys = apply_keys(r->apply);
	uint64_t bytes;

	if (!keys || kv_version(keys) < DROP_VERSION || !view_can_propose(r->view) || r->env->now_ns < drop->retry_ns)
		return 0;
	if (drop->epoch == r->view->epoch && apply_index(r->apply) < drop->index)
		return 0;
	bytes = kv_droppable_bytes(keys);
	return bytes >= useful_bytes(r) && space_log_fits(r->space, LOG_BYTES) ? (int64_t)bytes : 0;
}

static void start_round(struct requests *r, int64_t droppable, struct space_write write)
{
	struct reply_drop *drop = r->reply_drop;

	drop->phase = PROPOSING;
	drop->epoch = r->view->epoch;
	drop->started_ns = r->env->now_ns;
	drop->droppable = droppable;
	drop->index = 0;
	drop->write = write;
	drop->is_for_follower = false;
}

bool reply_drop_start(struct requests *r, struct space_write write)
{
	int64_t droppable = droppable_bytes(r);

	if (reply_drop_is_running(r))
		return true;
	/* A write that would not fit even without any replies must not cost the clients theirs. */
	if (!droppable || !space_could_admit(r->space, write, droppable))
		return false;
	if (space_lack_is_of_minority(r->space, write))
		return false;
	start_round(r, droppable, write);
	return true;
}

/* The followers' reports need time to show the effect of the last round.  Replies that grow back cannot wait for that. */
static bool is_due_for_quorum(struct requests *r, int64_t droppable)
{
	const struct reply_drop *drop = r->reply_drop;

	if (r->env->now_ns - drop->applied_ns < r->env->options->election_min_ns && droppable < drop->droppable / 2)
		return false;
	return space_is_low(r->space) && !space_lack_is_of_minority(r->space, (struct space_write){ .grows = true });
}

static bool is_due_for_follower(struct requests *r)
{
	struct reply_drop *drop = r->reply_drop;
	int64_t shortfall = space_follower_shortfall(r->space);

	if (!shortfall || r->env->now_ns < drop->follower_check_ns)
		return false;
	drop->follower_check_ns = r->env->now_ns + FOLLOWER_CHECK_NS;
	return (uint64_t)shortfall <= kv_idle_reply_bytes(apply_keys(r->apply), idle_index(r));
}

static void start_early(struct requests *r)
{
	int64_t droppable;

	if (!space_has_shortage(r->space))
		return;
	droppable = droppable_bytes(r);
	if (!droppable)
		return;
	if (is_due_for_quorum(r, droppable)) {
		start_round(r, droppable, (struct space_write){});
	} else if (is_due_for_follower(r)) {
		start_round(r, droppable, (struct space_write){});
		r->reply_drop->is_for_follower = true;
	}
}

bool reply_drop_is_running(const struct requests *r)
{
	return r->reply_drop->phase != IDLE;
}

/* --- The phases --- */

static const char *scarce_resource(const struct requests *r)
{
	return r->env->counters->memory.is_scarcer ? "memory" : "disk space";
}

static void end_round(struct requests *r)
{
	r->reply_drop->phase = IDLE;
	env_repeat_turn(r->env);
}

/* The waiting writes are refused. */
static void fail_round(struct requests *r)
{
	r->reply_drop->retry_ns = r->env->now_ns + r->env->options->election_max_ns;
	end_round(r);
}

static void propose(struct requests *r)
{
	struct reply_drop *drop = r->reply_drop;
	const struct kv *keys = apply_keys(r->apply);
	struct buf command = {};

	/* The entry has only a number of bytes.  It spares the live sessions only if no other entry takes effect before it. */
	if (drop->is_for_follower && apply_index(r->apply) < storage_last_index(r->storage))
		return;
	if (drop->is_for_follower)
		kv_drop_idle_replies_prepare(keys, idle_index(r), &command);
	else
		kv_drop_replies_prepare(keys, &command);
	drop->index = consensus_propose(r->consensus, &(struct wire_text){ command.at, command.len }, 1);
	buf_release(&command);
	if (!drop->index)
		return;
	drop->phase = APPLYING;
	env_repeat_turn(r->env);
	if (r->env->now_ns < drop->report_ns)
		return;
	drop->report_ns = r->env->now_ns + WARN_EVERY_NS;
	warn("node '%s' is dropping stored replies to free %s: they take %" PRIu64 " bytes", r->env->id, scarce_resource(r),
	     kv_droppable_bytes(keys));
}

static bool has_settled(struct requests *r)
{
	const struct reply_drop *drop = r->reply_drop;

	if (!drop->write.len || space_admit(r->space, (struct space_batch){}, drop->write) != SPACE_REFUSE)
		return true;
	/* Memory is free immediately, and disk space only after a snapshot. */
	if (r->env->counters->memory.is_scarcer && !r->env->options->is_volatile)
		return r->env->now_ns - drop->applied_ns >= 2 * r->env->options->heartbeat_ns;
	return r->env->now_ns - drop->applied_ns >= r->env->options->election_max_ns &&
	       !apply_snapshot_status(r->apply).taking;
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->reply_drop = must_calloc(1, sizeof(*r->reply_drop));
	return nullptr;
}

static void close_class(struct requests *r)
{
	free(r->reply_drop);
}

static void turn(struct requests *r)
{
	struct reply_drop *drop = r->reply_drop;

	sample_applied_index(r);
	if (drop->phase == IDLE)
		start_early(r);
	if (drop->phase == IDLE)
		return;
	if (!view_can_propose(r->view) || drop->epoch != r->view->epoch) {
		end_round(r);
	} else if (r->env->now_ns - drop->started_ns >= r->env->options->request_timeout_ns / 2) {
		fail_round(r);
	} else if (drop->phase == PROPOSING) {
		propose(r);
	} else if (drop->phase == APPLYING && apply_index(r->apply) >= drop->index) {
		drop->phase = SETTLING;
		drop->applied_ns = r->env->now_ns;
	}
	if (drop->phase == SETTLING && has_settled(r))
		end_round(r);
}

static uint64_t deadline(const struct requests *r)
{
	return reply_drop_is_running(r) ? r->env->now_ns + POLL_NS : UINT64_MAX;
}

const struct wait_class reply_drop_class = { .open = open_class, .close = close_class, .turn = turn, .deadline = deadline };
