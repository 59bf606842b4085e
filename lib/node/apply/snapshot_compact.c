/*
 * snapshot_compact: drops the log and the snapshots that a newer snapshot has replaced.
 *
 * When a snapshot is complete, the log up to the previous one is dropped: a follower that lags a little still finds
 * its entries.  The rest of the old log is dropped when the next snapshot begins, when the whole log has twice the
 * snapshot's size, or when the disk needs the room.  So a directory holds at most three times the state.
 * A small state keeps its previous snapshot and that one's log.
 */
#include "lib/base/clock.h"
#include "lib/node/apply/state.h"

#include <assert.h>

#define PREVIOUS_KEPT_BYTES KNOB(DISK_PREVIOUS_KEPT_BYTES, 1 << 20)

/* A large previous snapshot is deleted immediately, but the log after it stays. */
void snapshot_replace_newest(struct apply *a, uint64_t index, uint64_t bytes)
{
	struct snapshots *s = &a->snapshots;

	assert(index > s->index);
	s->previous = s->index + (s->bytes > PREVIOUS_KEPT_BYTES);
	s->index = index;
	s->bytes = bytes;
	s->longest = (struct longest_lines){};
}

struct store_pos snapshot_oldest_needed(const struct apply *a, uint64_t index)
{
	return store_pos_older(storage_oldest_after(a->storage, index), consensus_oldest_record(a->consensus));
}

void snapshot_mark_needed(struct apply *a, uint64_t index)
{
	struct store_pos state;

	if (a->env->options->is_volatile)
		return;
	state = storage_repeat_state(a->storage);
	store_snapshot_needs(storage_store(a->storage), index, store_pos_older(state, snapshot_oldest_needed(a, index)));
}

/* The status and the metrics show the index of each follower and of each checksum mismatch, even if that entry is compacted. */
static void compact_counts(struct apply *a)
{
	uint64_t kept[4 * MEMBERS_MAX];
	struct standing standing;
	size_t count = 0;

	consensus_standing(a->consensus, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++) {
		if (standing.match[i]) {
			kept[count++] = standing.match[i] - 1;
			kept[count++] = standing.complete[i];
		}
	}
	for (size_t i = 0; i < a->checksum.peers; i++) {
		if (a->checksum.peer[i].differs)
			kept[count++] = a->checksum.peer[i].differs;
		if (a->checksum.peer[i].state.differs)
			kept[count++] = a->checksum.peer[i].state.differs;
	}
	storage_compact_counts(a->storage, count ? kept : nullptr, count);
}

/*
 * Reports the newest snapshot to the protocol.  Drops the log up to `previous`, and the snapshots before that index.
 * A protocol continues to send the previous snapshot only while the log after it is complete.
 */
void snapshot_compact(struct apply *a)
{
	struct snapshots *s = &a->snapshots;
	struct store_report report;

	if (s->damaged && s->damaged < s->index) {
		s->previous = later(s->previous, s->damaged + 1);
		s->damaged = s->dropped = 0;
	}
	assert(s->previous <= s->index);
	s->compaction_due = false;
	if (s->checking < s->previous)
		snapshot_check_stop(a);
	consensus_step(a->consensus, &(struct event){ .kind = EVENT_COMPACTED, .snapshot = {
		.index = s->index, .bytes = s->bytes, .first = later(s->previous + 1, storage_first_index(a->storage)) } });
	storage_compact(a->storage, s->previous + 1, consensus_oldest_record(a->consensus));
	compact_counts(a);
	if (s->dropped == s->previous)
		return;
	s->dropped = s->previous;
	node_check(store_snapshot_drop_before(storage_store(a->storage), s->previous, &report), &report);
}

static void compact_upto(struct apply *a, uint64_t index)
{
	struct snapshots *s = &a->snapshots;

	s->previous = later(s->previous, earlier(index, s->index));
	if (s->index)
		snapshot_compact(a);
}

void snapshot_compact_if_large(struct apply *a)
{
	if (a->snapshots.bytes > PREVIOUS_KEPT_BYTES)
		compact_upto(a, a->snapshots.index);
}

/* The log before a postponed snapshot is larger than the state, so it cannot stay until the next snapshot begins. */
static bool old_log_is_too_large(const struct apply *a)
{
	const struct snapshots *s = &a->snapshots;

	/* The store drops no segment before this process's first flush, and there would be no second attempt. */
	if (!storage_records_durable(a->storage))
		return false;
	return a->env->options->postpones_snapshots && s->previous < s->index && s->bytes > PREVIOUS_KEPT_BYTES &&
	       store_log_bytes(storage_store(a->storage)) >= 2 * later(s->bytes, a->env->options->snapshot_bytes);
}

void snapshot_compact_turn(struct apply *a)
{
	const struct snapshots *s = &a->snapshots;

	if ((s->compaction_due && !snapshot_is_held(a)) || (s->damaged && s->damaged < s->index))
		snapshot_compact(a);
	if (old_log_is_too_large(a) && !snapshot_is_held(a) && !s->damaged && !s->receiving)
		compact_upto(a, s->index);
}

bool apply_trim_log(struct apply *a, uint64_t upto)
{
	struct snapshots *s = &a->snapshots;

	if (s->receiving)
		return false;
	s->hold.until_ns = 0;
	compact_upto(a, upto);
	return s->previous < s->index;
}
