/*
 * reply_drop: decides when the leader proposes to drop stored replies.  keys/drop_replies.c describes the entry.
 *
 * Values that clients have read in a session stay in the state after their keys are deleted.  If a write is about to be
 * refused for lack of space, and such replies take a useful amount, the write waits for one round instead:
 *
 * 1. The leader raises the cluster to version 5, if necessary, and proposes the entry.
 * 2. It waits until the entry is applied.
 * 3. It waits until the write fits, or until the disks and the followers' reports have had time to show the effect.
 *
 * A round spares the newest replies.  If the write still does not fit, it starts the next round.  The rounds end, because
 * each leaves less to drop.
 */
#include "lib/node/requests/reply_drop.h"
#include "lib/base/err.h"
#include "lib/node/requests/upgrade_wait.h"

#include <inttypes.h>
#include <stdlib.h>

#define DROP_USEFUL_BYTES KNOB(DROP_USEFUL_BYTES, 32 << 10)

static const uint64_t POLL_NS = 10 * UINT64_C(1000000);
static const uint64_t WARN_EVERY_NS = 60 * UINT64_C(1000000000);

enum {
	DROP_VERSION = 5,
	LOG_BYTES = 512,                /* of the mark and the entry */
};

enum phase { IDLE, PROPOSING, APPLYING, SETTLING };

struct reply_drop {
	enum phase phase;
	uint64_t epoch, started_ns;     /* of the last round */
	uint64_t index;                 /* of its entry, or 0 */
	uint64_t applied_ns;
	size_t len;                     /* of the write that started it */
	bool grows;
	uint64_t retry_ns;              /* no round starts earlier, because the last one has failed */
	uint64_t warn_ns;
};

/* --- Starting a round --- */

/* A write that would not fit even without any replies must not cost the clients theirs. */
static bool is_useful(const struct requests *r, const struct kv *keys, size_t len)
{
	int64_t droppable = (int64_t)kv_droppable_bytes(keys);

	/* The replies take space in the present snapshot, and in the room that is kept for the next one. */
	return droppable >= (int64_t)DROP_USEFUL_BYTES && space_log_room(r->space) + 2 * droppable >= 2 * (int64_t)len;
}

bool reply_drop_start(struct requests *r, size_t len, bool grows)
{
	struct reply_drop *drop = r->reply_drop;
	const struct kv *keys = apply_keys(r->apply);

	if (drop->phase != IDLE)
		return true;
	if (!keys || !view_can_propose(r->view) || r->env->now_ns < drop->retry_ns)
		return false;
	if (drop->epoch == r->view->epoch && apply_index(r->apply) < drop->index)
		return false;
	if (!is_useful(r, keys, len) || !space_log_fits(r->space, LOG_BYTES))
		return false;
	*drop = (struct reply_drop){
		.phase = PROPOSING, .epoch = r->view->epoch, .started_ns = r->env->now_ns, .len = len, .grows = grows,
		.warn_ns = drop->warn_ns,
	};
	return true;
}

bool reply_drop_is_running(const struct requests *r)
{
	return r->reply_drop->phase != IDLE;
}

/* --- The phases --- */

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

static void raise_version(struct requests *r)
{
	struct reply_drop *drop = r->reply_drop;
	struct peer_version outdated;

	if (upgrade_wait_raise(r, DROP_VERSION, drop->started_ns, &outdated))
		return;
	if (r->env->now_ns >= drop->warn_ns) {
		drop->warn_ns = r->env->now_ns + WARN_EVERY_NS;
		warn("node '%s' cannot drop stored replies to free disk space, because node '%s' is not known to support "
		     "that: upgrade and start that node", r->env->id, outdated.name);
	}
	fail_round(r);
}

static void propose(struct requests *r)
{
	struct reply_drop *drop = r->reply_drop;
	const struct kv *keys = apply_keys(r->apply);
	struct buf command = { 0 };

	kv_drop_replies_prepare(keys, &command);
	drop->index = consensus_propose(r->consensus, &(struct wire_text){ command.at, command.len }, 1);
	buf_release(&command);
	if (!drop->index)
		return;
	drop->phase = APPLYING;
	warn("node '%s' is dropping stored replies to free disk space: they take %" PRIu64 " bytes", r->env->id,
	     kv_droppable_bytes(keys));
}

static bool has_settled(struct requests *r)
{
	const struct reply_drop *drop = r->reply_drop;

	if (space_admit(r->space, (struct space_batch){ 0 }, drop->len, drop->grows) != SPACE_REFUSE)
		return true;
	return r->env->now_ns - drop->applied_ns >= r->env->options->election_max_ns &&
	       !apply_snapshot_status(r->apply).taking;
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->reply_drop = must_calloc(1, sizeof(*r->reply_drop));
	return NULL;
}

static void close_class(struct requests *r)
{
	free(r->reply_drop);
}

static void turn(struct requests *r)
{
	struct reply_drop *drop = r->reply_drop;

	if (drop->phase == IDLE)
		return;
	if (!view_can_propose(r->view) || drop->epoch != r->view->epoch) {
		end_round(r);
	} else if (r->env->now_ns - drop->started_ns >= r->env->options->request_timeout_ns / 2) {
		fail_round(r);
	} else if (drop->phase == PROPOSING && !cluster_has_version(r->apply, DROP_VERSION)) {
		raise_version(r);
	} else if (drop->phase == PROPOSING) {
		propose(r);
	} else if (drop->phase == APPLYING && apply_index(r->apply) >= drop->index) {
		drop->phase = SETTLING;
		drop->applied_ns = r->env->now_ns;
	} else if (drop->phase == SETTLING && has_settled(r)) {
		end_round(r);
	}
}

static uint64_t deadline(const struct requests *r)
{
	return reply_drop_is_running(r) ? r->env->now_ns + POLL_NS : UINT64_MAX;
}

const struct wait_class reply_drop_class = { .open = open_class, .close = close_class, .turn = turn, .deadline = deadline };
