/*
 * commit_record: stores the commit index, so that a restarted node recovers its applied state without a leader.
 *
 *     {"commit":7,"truncate":0}        Raft
 *     {"commit":7,"reserved":0}        Paxos
 *
 * The second field has no effect.  The record follows the entries that it
 * covers, so a torn tail cannot leave it without them.  It joins a flush that happens anyway, and gets a flush of its
 * own only in an idle cluster.  A cluster of one needs no record, because it commits its whole log at each start.
 *
 * Every process repeats the protocol's incarnation record when it first appends, and a commit record follows that.  If
 * none follows, a release without commit records has run since, and the stored index may be arbitrarily old.  The index
 * is then recent again once it covers the whole loaded log, or has reached that of a leader.
 */
#include "lib/base/clock.h"
#include "lib/node/consensus/state.h"

#define RECORD_BEGIN "{\"commit\":"
static const uint64_t BUSY_NS = 10 * UINT64_C(1000000);         /* the least time between two records */
static const uint64_t IDLE_NS = 500 * UINT64_C(1000000);        /* how long an index waits for another flush */
enum { RECORD_BYTES = 64 };

bool commit_record_load(struct consensus *c, struct wire_text json)
{
	struct commit_record *record = &c->commit_record;
	struct wire_walk w = { json.p, json.p + json.len };

	if (WIRE_TAKE(&w, RECORD_BEGIN) && wire_take_u64(&w, &record->stored)) {
		record->stored = earlier(record->stored, storage_last_index(c->storage));
		record->tracking = true;
		return true;
	}
	if (WIRE_TAKE(&w, "{\"incarnation\":"))
		record->tracking = false;
	return false;
}

uint64_t consensus_loaded_commit(const struct consensus *c)
{
	return c->commit_record.stored;
}

void commit_record_loaded(struct consensus *c)
{
	struct commit_record *record = &c->commit_record;

	record->loaded_last = storage_last_index(c->storage);
	record->commit = record->floor = later(record->stored, c->view.commit);
	c->protocol->load_commit(c->driver, record->stored);
}

void commit_record_write(struct consensus *c, bool repeat)
{
	struct commit_record *record = &c->commit_record;

	record->due_ns = 0;
	if (!record->tracking || record->alone || (record->commit <= record->stored && !repeat))
		return;
	storage_append_number(c->storage, RECORD_BEGIN, record->commit, c->protocol->record_end);
	record->stored = record->commit;
	record->stored_ns = c->env->now_ns;
}

void commit_record_step(struct consensus *c, const struct progress *progress)
{
	struct commit_record *record = &c->commit_record;
	bool flushes_anyway = storage_pending_bytes(c->storage) > 0;

	record->commit = progress->commit;
	record->alone = progress->alone;
	if (!record->started) {
		record->started = true;
		record->tracking &= !progress->alone;
		record->floor = record->tracking ? progress->commit : record->loaded_last;
	}
	if (!record->tracking && (progress->caught_up || (record->floor && progress->commit >= record->floor))) {
		record->tracking = true;
		record->floor = progress->commit;
		record->stored = 0;
	}
	if (!record->tracking || record->alone || progress->commit <= record->stored) {
		record->due_ns = 0;
		return;
	}
	if (!record->due_ns)
		record->due_ns = c->env->now_ns + IDLE_NS;
	if (c->env->now_ns < record->due_ns && !(flushes_anyway && c->env->now_ns - record->stored_ns >= BUSY_NS))
		return;
	/* The node would exit if the flush found no room, and it can do without the record. */
	if (flushes_anyway || c->hooks->log_fits(c->env->node, RECORD_BYTES))
		commit_record_write(c, false);
	else
		record->due_ns = c->env->now_ns + IDLE_NS;
}

void consensus_flush_if_idle(struct consensus *c, uint64_t idle_ns)
{
	if (c->env->now_ns - c->commit_record.stored_ns >= idle_ns && !storage_is_busy(c->storage) &&
	    c->hooks->log_fits(c->env->node, RECORD_BYTES))
		commit_record_write(c, true);
}

/* A release without commit records may have overwritten committed entries after a rollback. */
void consensus_truncated(struct consensus *c, uint64_t from)
{
	c->commit_record.stored = earlier(c->commit_record.stored, from - 1);
}

uint64_t commit_record_deadline(const struct consensus *c)
{
	uint64_t due_ns = c->commit_record.due_ns;

	return due_ns ? due_ns : UINT64_MAX;
}

struct wire_failure consensus_stale_refusal(const struct consensus *c, uint64_t applied)
{
	const struct commit_record *record = &c->commit_record;
	struct wire_failure refusal = { WIRE_UNAVAILABLE, REASON_NO_LEADER, nullptr };

	if (c->env->is_rejoining) {
		refusal.reason = REASON_DAMAGED;
		refusal.text = "this node has lost its data, and is rejoining its cluster: use another node";
	} else if (record->tracking) {
		refusal.reason = REASON_LOADING;
		refusal.text = applied >= record->floor ? nullptr : "this node is still replaying its log: retry in a moment";
	} else if (!record->loaded_last) {
		refusal.text = "this node is new and has not caught up with a leader: use another node, or start a majority";
	} else {
		refusal.text = "this node's directory does not record what was committed: use another node, start a majority, or "
			       "recover the directory with --new-cluster-may-lose-writes";
	}
	return refusal;
}

bool consensus_started_empty(const struct consensus *c)
{
	return !c->commit_record.loaded_last;
}
