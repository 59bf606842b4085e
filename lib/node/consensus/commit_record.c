/*
 * commit_record: stores the commit index, so that a restarted node recovers its applied state without a leader.
 *
 *     {"commit":7,"truncate":0}        Raft
 *     {"commit":7,"reserved":0}        Paxos
 *
 * The second field makes release 0.3.0 read the record as one without effect.  The record follows the entries that it
 * covers, so a torn tail cannot leave it without them.  It joins a flush that happens anyway, and gets a flush of its
 * own only in an idle cluster.  A cluster of one needs no record, because it commits its whole log at each start.
 *
 * Every process repeats the protocol's incarnation record when it first appends, and a commit record follows that.  If
 * none follows, a release without commit records has run since, and the stored index may be arbitrarily old.  The index
 * is then recent again once it covers the whole loaded log, or has reached that of a leader.
 */
#include "lib/base/clock.h"
#include "lib/node/consensus/commit_record.h"
#include "lib/node/inside.h"

#define RECORD_BEGIN "{\"commit\":"
static const uint64_t BUSY_NS = 10 * UINT64_C(1000000);         /* the least time between two records */
static const uint64_t IDLE_NS = 500 * UINT64_C(1000000);        /* how long an index waits for another flush */

bool commit_record_load(struct node *n, struct wire_text json)
{
	struct commit_record *c = n->protocol->commit_record(n->p);
	struct wire_walk w = { json.p, json.p + json.len };

	if (WIRE_TAKE(&w, RECORD_BEGIN) && wire_take_u64(&w, &c->stored)) {
		c->stored = earlier(c->stored, n->log.last);
		c->tracking = true;
		return true;
	}
	if (WIRE_TAKE(&w, "{\"incarnation\":"))
		c->tracking = false;
	return false;
}

void commit_record_loaded(struct node *n)
{
	struct commit_record *c = n->protocol->commit_record(n->p);

	c->loaded_last = n->log.last;
	c->commit = c->floor = c->stored > n->commit ? c->stored : n->commit;
	n->protocol->load_commit(n->p, c->stored);
}

void commit_record_write(struct node *n, bool repeat)
{
	struct commit_record *c = n->protocol->commit_record(n->p);

	c->due_ns = 0;
	if (!c->tracking || c->alone || (c->commit <= c->stored && !repeat))
		return;
	node_record_number(n, RECORD_BEGIN, c->commit, n->protocol->record_end);
	c->stored = c->commit;
	c->stored_ns = n->now_ns;
}

void commit_record_step(struct node *n, const struct progress *p)
{
	struct commit_record *c = n->protocol->commit_record(n->p);
	bool flushes_anyway = store_pending(n->store) > 0;

	c->commit = p->commit;
	c->alone = p->alone;
	if (!c->started) {
		c->started = true;
		c->tracking &= !p->alone;
		c->floor = c->tracking ? p->commit : c->loaded_last;
	}
	if (!c->tracking && (p->caught_up || (c->floor && p->commit >= c->floor))) {
		c->tracking = true;
		c->floor = p->commit;
		c->stored = 0;
	}
	if (!c->tracking || c->alone || p->commit <= c->stored) {
		c->due_ns = 0;
		return;
	}
	if (!c->due_ns)
		c->due_ns = n->now_ns + IDLE_NS;
	if (n->now_ns >= c->due_ns || (flushes_anyway && n->now_ns - c->stored_ns >= BUSY_NS))
		commit_record_write(n, false);
}

uint64_t commit_record_deadline(const struct node *n)
{
	uint64_t due_ns = n->protocol->commit_record(n->p)->due_ns;

	return due_ns ? due_ns : UINT64_MAX;
}

const char *commit_record_refusal(const struct node *n)
{
	const struct commit_record *c = n->protocol->commit_record(n->p);

	if (c->tracking && n->applied >= c->floor)
		return NULL;
	if (c->tracking)
		return "this node is still replaying its log: retry in a moment";
	if (!c->loaded_last)
		return "this node is new and has not caught up with a leader: use another node, or start a majority";
	return "this node's directory does not record what was committed: use another node, start a majority, or "
	       "recover the directory with --new-cluster-may-lose-writes";
}

bool commit_record_only_lags(const struct node *n)
{
	return !n->protocol->commit_record(n->p)->loaded_last;
}
