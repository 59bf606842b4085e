/*
 * snapshot_send: a snapshot that leaves the node, for a follower or a backup, stays available and is intact.
 *
 * Holding: a follower needs the snapshot it receives and the log after it.  While it makes progress, no automatic
 * snapshot is taken and the log is not compacted; else a transfer that is slower than two snapshots would never end.
 *
 * Checking: the file may have been damaged since it was written.  It is read back, a slice per turn, whenever a
 * transfer starts or repeats a chunk, and before an existing snapshot satisfies a request.  The state in memory is
 * intact, so snapshot_take.c replaces a damaged snapshot.  A follower that keeps starting again causes one check in
 * the time that it could need to load the snapshot.  A follower cannot detect a record that was replaced as a whole, so
 * the last chunk waits for the check that the first chunk has started.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/apply/state.h"
#include "lib/node/kit/snapshot_text.h"

#define CHUNK_BYTES KNOB(SNAPSHOT_CHUNK_BYTES, 1 << 17)
/* The log may grow by this much, and by four times the snapshot, for the sake of one follower. */
#define SNAPSHOT_HOLD_BYTES KNOB(SNAPSHOT_HOLD_BYTES, 256 << 20)

/* A learner that only replies prolongs the hold by at most this much after its last chunk. */
static const uint64_t LEARNER_HOLD_NS = 600 * UINT64_C(1000000000);

enum {
	CHECK_SLICE_BYTES = 1 << 20,
	HOLD_TIMEOUTS = 10,             /* election timeouts without progress */
	LOAD_NS_PER_BYTE = 100,         /* at worst; a follower is silent while it loads */
};

/* --- Checking --- */

void snapshot_check(struct apply *a, uint64_t index)
{
	struct snapshots *s = &a->snapshots;

	if (s->checking >= index || s->damaged >= index)
		return;
	snapshot_check_stop(a);
	s->checking = index;
	env_repeat_turn(a->env);
}

void snapshot_check_stop(struct apply *a)
{
	if (a->snapshots.checking)
		store_snapshot_leave(storage_store(a->storage));
	a->snapshots.checking = 0;
	a->snapshots.delays_transfer = false;
}

struct slice { uint64_t index; size_t bytes; };

static int check_line(void *ctx, const char *json, size_t len, const char **why)
{
	struct slice *slice = ctx;

	slice->bytes += len;
	*why = store_snapshot_misnamed(json, len, slice->index);
	return *why ? STORE_ECORRUPT : slice->bytes >= CHECK_SLICE_BYTES;
}

static void check_slice(struct apply *a)
{
	struct snapshots *s = &a->snapshots;
	struct slice slice = { .index = s->checking };
	struct store_report report;
	int rc = store_snapshot_load(storage_store(a->storage), s->checking, check_line, &slice, &report);

	a->hooks->snapshot_progressed(a->env->node);
	if (rc > 0)
		return;
	if (rc)
		apply_damage_found(a, &(struct store_damage){ .snapshot = s->checking, .report = report });
	s->checking = 0;
	s->delays_transfer = false;
}

void snapshot_check_turn(struct apply *a)
{
	if (a->snapshots.checking)
		check_slice(a);
}

bool snapshot_check_whole(struct apply *a, uint64_t index)
{
	struct store_report report;
	int rc;

	do
		rc = store_snapshot_load(storage_store(a->storage), index, check_line, &(struct slice){ .index = index }, &report);
	while (rc > 0);
	if (rc)
		apply_damage_found(a, &(struct store_damage){ .snapshot = index, .report = report });
	else if (a->snapshots.damaged == index)
		a->snapshots.damaged = 0;
	return !rc;
}

void apply_verify_snapshot(struct apply *a)
{
	const struct snapshots *s = &a->snapshots;

	if (s->index && !s->taking && !s->receiving &&
	    store_snapshot_changed(storage_store(a->storage), s->index, s->bytes))
		snapshot_check(a, s->index);
}

bool apply_snapshot_is_ready(const struct apply *a, uint64_t index)
{
	const struct snapshots *s = &a->snapshots;

	return s->index >= index && (!s->index || (s->checking != s->index && s->damaged != s->index));
}

/* --- Holding --- */

bool snapshot_is_held(const struct apply *a)
{
	const struct snapshot_hold *hold = &a->snapshots.hold;

	return a->env->now_ns < hold->until_ns &&
	       store_log_bytes(storage_store(a->storage)) <= hold->log_bytes + SNAPSHOT_HOLD_BYTES + 4 * a->snapshots.bytes;
}

static void check_for_peer(struct apply *a, uint64_t index)
{
	struct snapshots *s = &a->snapshots;

	if (index == s->checked_for_peer && a->env->now_ns - s->checked_for_peer_ns < LOAD_NS_PER_BYTE * s->bytes)
		return;
	s->checked_for_peer = index;
	s->checked_for_peer_ns = a->env->now_ns;
	snapshot_check(a, index);
}

static void hold_for_chunk(struct apply *a, uint64_t index, uint64_t offset)
{
	struct snapshot_hold *hold = &a->snapshots.hold;
	uint64_t now_ns = a->env->now_ns;
	bool repeated = index == hold->index && offset == hold->offset;

	if (!offset || repeated)
		check_for_peer(a, index);
	if (!offset && a->snapshots.checking == index)
		a->snapshots.delays_transfer = true;
	if (repeated)
		return;
	if (!snapshot_is_held(a))
		*hold = (struct snapshot_hold){ .since_ns = now_ns, .log_bytes = store_log_bytes(storage_store(a->storage)) };
	hold->index = index;
	hold->offset = offset;
	hold->chunk_ns = now_ns;
	/* After its last chunk the follower loads the file, then fetches what was appended during the transfer. */
	hold->until_ns = now_ns + HOLD_TIMEOUTS * a->env->options->election_max_ns +
			 LOAD_NS_PER_BYTE * a->snapshots.bytes + (now_ns - hold->since_ns);
}

void apply_learner_replied(struct apply *a, const char *peer)
{
	struct snapshot_hold *hold = &a->snapshots.hold;
	uint64_t until_ns = earlier(a->env->now_ns + HOLD_TIMEOUTS * a->env->options->election_max_ns, hold->chunk_ns + LEARNER_HOLD_NS);

	if (snapshot_is_held(a) && until_ns > hold->until_ns && consensus_membership(a->consensus, peer) == LEARNER)
		hold->until_ns = until_ns;
}

/* --- Chunks --- */

/* One slice completes the check of a small snapshot.  That of a large one normally ends long before its transfer. */
static bool must_wait_for_check(struct apply *a, uint64_t index)
{
	const struct snapshots *s = &a->snapshots;

	if (s->checking != index || !s->delays_transfer)
		return false;
	check_slice(a);
	return s->checking;
}

uint64_t apply_put_chunk(struct apply *a, struct buf *message, uint64_t index, uint64_t offset)
{
	struct snapshots *s = &a->snapshots;
	struct store_report report;
	/* One byte more than is sent shows whether this is the last chunk. */
	char *bytes = buf_room(&s->chunk_out, CHUNK_BYTES + 1);
	ssize_t len = store_snapshot_chunk(storage_store(a->storage), index, offset, bytes, CHUNK_BYTES + 1, &report);
	ssize_t sent;

	hold_for_chunk(a, index, offset);
	if (index == s->unsent && offset == 0)
		s->unsent = 0;
	if (len < 0)
		snapshot_check(a, index);
	if (len < 0 || ((size_t)len <= CHUNK_BYTES && must_wait_for_check(a, index)) || index == s->damaged) {
		buf_puts(message, ",\"data\":\"\",\"done\":false");
		return UINT64_MAX;
	}
	sent = index == s->unsent ? -1 : snapshot_put_chunk(message, bytes, (size_t)len, CHUNK_BYTES);
	/* The follower has the start of another file, or is in the middle of a character: it has to start again. */
	if (sent < 0)
		buf_puts(message, ",\"data\":\"\",\"done\":true");
	return sent < 0 || sent == len ? UINT64_MAX : offset + (uint64_t)sent;
}
