/*
 * replay: applies entries while the log is loaded at a start.  They are still in the cache then, so the log is read only once.
 *
 * Only the entries that a commit record covers are applied.  A release without such records may still have replaced one of them
 * later.  The state then returns to the snapshot, and the node applies its log after the start, as it does with --machine.
 */
#include "lib/base/clock.h"
#include "lib/node/apply/state.h"
#include "lib/node/keys/mark.h"

/* The entry that gives the cluster its id makes the node append a record, unless that record is already loaded. */
static bool may_replay(const struct apply *a, struct wire_text entry)
{
	struct mark mark;

	return identity_is_id(a->view->cluster_id) || !mark_parse(entry, &mark) || !mark.has_id;
}

void apply_record_loaded(struct apply *a)
{
	uint64_t commit = consensus_loaded_commit(a->consensus);
	bool replays = commit > 0 && a->machine->store && !a->replay_is_void;

	while (replays && a->applied < commit) {
		struct wire_text entry = storage_cached_entry(a->storage, a->applied + 1);

		replays = entry.p && may_replay(a, entry) && apply_has_memory(a, entry);
		if (replays)
			apply_silently(a, entry, commit);
	}
	storage_evict(a->storage, replays ? a->applied : UINT64_MAX);
}

void apply_entry_unloaded(struct apply *a, uint64_t index)
{
	a->replay_is_void |= index <= later(a->applied, a->prefetched);
}

void apply_load_finished(struct apply *a)
{
	a->snapshots.loaded_index = storage_last_index(a->storage);
	if (a->replay_is_void || a->applied > later(a->snapshots.index, consensus_loaded_commit(a->consensus)))
		snapshot_roll_back(a);
	mismatch_file_load(a);
}
