/* rewrite: see rewrite.h. */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/apply/state.h"

void apply_damage_found(struct apply *a, const struct store_damage *damage)
{
	struct rewrite *r = &a->rewrite;

	if (damage->snapshot && (damage->snapshot == a->snapshots.damaged || damage->snapshot <= r->old_snapshot))
		return;
	warn("node '%s' is replacing a damaged %s: %s", a->env->id,
	     damage->snapshot ? "snapshot" : damage->segment ? "segment of its log" : "file", damage->report.text);
	a->env->counters->damaged_files++;
	if (damage->snapshot)
		r->old_snapshot = later(r->old_snapshot, earlier(a->snapshots.damaged, damage->snapshot));
	a->snapshots.damaged = later(a->snapshots.damaged, damage->snapshot);
	r->segment = (uint32_t)later(r->segment, damage->segment);
	r->finding = damage->report;
	r->is_pending = true;
	env_repeat_turn(a->env);
}

const char *apply_pending_repair(const struct apply *a)
{
	return a->rewrite.is_pending ? a->rewrite.finding.text : nullptr;
}

static bool is_covered(const struct apply *a, uint64_t index)
{
	struct store_pos oldest = snapshot_oldest_needed(a, index);

	return index && (!oldest.segment || oldest.segment > a->rewrite.segment);
}

/* Without snapshots, the node can serve for as long as nobody needs the damaged entries. */
static void check_repairable(struct apply *a)
{
	struct rewrite *r = &a->rewrite;
	uint64_t unreadable = storage_unreadable_index(a->storage);

	if (unreadable > a->applied && unreadable <= storage_last_index(a->storage))
		node_die(STORE_ECORRUPT, "%s; entry %ju is not applied yet", r->finding.text, (uintmax_t)unreadable);
	if (!a->snapshots.unsupported)
		return;
	if (unreadable)
		node_die(STORE_ECORRUPT, "%s; the state machine does not provide snapshots", r->finding.text);
	if (!r->logged_unsupported)
		warn("node '%s' cannot repair its log, because the state machine does not provide snapshots: "
		     "restart this node while a majority of the others is running", a->env->id);
	r->logged_unsupported = true;
}

static void replace_segments(struct apply *a)
{
	struct snapshots *s = &a->snapshots;
	struct store *store = storage_store(a->storage);
	uint32_t damaged = a->rewrite.segment;

	if (!store_has_segment(store, damaged)) {
		a->rewrite.segment = 0;
		return;
	}
	check_repairable(a);
	if (store_next_position(store).segment <= damaged)
		storage_end_segment(a->storage);
	if (!storage_is_backlogged(a->storage, 0))
		consensus_move_registers(a->consensus, damaged);
	/* The log is the only other copy of what a damaged snapshot holds. */
	if (s->damaged || !store_may_drop(store, damaged))
		return;
	if (is_covered(a, s->index))
		apply_trim_log(a, s->index);
	else if (is_covered(a, a->applied) && !s->taking && s->requested <= s->index)
		apply_request_snapshot(a);
}

void rewrite_turn(struct apply *a)
{
	struct rewrite *r = &a->rewrite;

	if (!r->is_pending)
		return;
	if (!a->snapshots.damaged) {
		a->snapshots.damaged = r->old_snapshot;
		r->old_snapshot = 0;
		if (a->snapshots.damaged)
			env_repeat_turn(a->env);
	}
	if (r->segment)
		replace_segments(a);
	if (r->segment || a->snapshots.damaged)
		return;
	r->is_pending = false;
	a->env->counters->repairs++;
	warn("node '%s' has repaired its files from memory: check its disk", a->env->id);
}
