/*
 * No node acts without its quorum. A node that skips one is almost always right by luck, so these checks look at what
 * it can have known, not at the result.
 */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <inttypes.h>

/* Can these nodes commit the entry after `e`? A Raft leader may count by a change that it has not committed yet. */
static bool suffice(nodeset nodes, const struct entry *e)
{
	nodeset upper = (1U << set.first / 2) - 1;
	unsigned have = count_of(nodes & e->voters);

	if (history->has_grid)
		return nodes & upper && nodes & world.first & ~upper;
	return e->quorum2 ? have >= e->quorum2 : 2 * have + !set.paxos > count_of(e->voters);
}

/* Once the faults are over and slow links have delivered their duplicates, a voter that leads hears from its quorum, however slow the disks are. */
static void judge_resignation(const struct node *n, const struct report *report)
{
	uint64_t queue_ns = set.twice || set.echoes ? bandwidth_time_ns(32 << 10, set.rate_kbit) : 0;
	uint64_t settled_ns = world.calm_ns + 4 * set.election_ms * MS + 2 * set.far_ms * MS + queue_ns;

	if (!n->report.leads || report->leads || report->hands_over || report->epoch != n->report.epoch ||
	    report->commit > n->report.commit || !world.ending || world.now_ns < settled_ns || n->gone || n->may_end)
		return;
	/* In Paxos a deposed leader keeps its epoch too. A node whose disk is far behind drops messages. */
	if (set.paxos || (set.disk_us >= 100000 && plan_knob("NODE_BACKLOG_BYTES", NEVER) < 64 << 10))
		return;
	/* judge_unequal.c checks the resignations of weak nodes. */
	if (unequal_was_weak(n, world.now_ns - SECOND))
		return;
	/* A node that has begun a later term does not reply before its disk has that term. */
	EACH_NODE(other, running_nodes())
		if (other->report.epoch > report->epoch)
			return;
	if (n->bit & latest()->voters & ~set.far && !(latest()->voters & ~whole_nodes()) &&
	    is_quorum(latest()->voters, ~set.far))
		found("a leader steps down without a fault", "%s", n->name);
}

void quorums_note(struct node *n, const struct report *report)
{
	struct history *h = n->history;
	size_t i = (size_t)(n - world.node);
	nodeset holders;

	if (world.rolled_back)
		return;
	judge_resignation(n, report);
	if (report->persisted > h->persisted[i])
		h->persisted[i] = report->persisted;
	if (report->commit > h->learned[i])
		h->learned[i] = report->commit;
	while (h->commit < report->commit) {
		h->commit++;
		holders = 0;
		EACH_NODE(other, world.all)
			holders |= h->persisted[other - world.node] >= h->commit ? other->bit : 0;
		MUST_RESERVE(h->holders, h->holders_room, h->commit + 1);
		h->holders[h->commit] = holders;
	}
}

/* The last entry up to `at` that has removed a voter, or 0. */
static uint64_t last_removal(uint64_t at)
{
	while (at && !(history->entry[at - 1].voters & ~history->entry[at].voters))
		at--;
	return at;
}

/* In Paxos the remaining voters need the node that left until a quorum of them has learned of the change. */
static void judge_leave(const struct call *c)
{
	uint64_t at = last_removal(history->top);
	nodeset voters = history->entry[at].voters, learned = 0;

	if (!at || world.has_counts || set.grid ||
	    !(nodes_in(json_pack("[O]", field(c->request, "node"))) & history->entry[at - 1].voters & ~members()))
		return;
	/* A late reply can be about an earlier removal of that node. */
	if (last_removal(at - 1) > c->low)
		return;
	EACH_NODE(n, voters)
		learned |= history->learned[n - world.node] >= history->entry[at].log_index ? n->bit : 0;
	if (2 * count_of(learned) < count_of(voters))
		found("leave_ok comes before the voters know the change", "%s at %s", shown(c->request), c->node->name);
}

void quorums_note_reply(struct call *c)
{
	EACH_NODE(n, world.all)
		c->heard |= c->node->heard[n - world.node] > c->sent_step ? n->bit : 0;
	if (set.paxos && has_type(c->reply, "leave_ok"))
		judge_leave(c);
}

static bool needs_proof(const struct call *c)
{
	if (c->entry || has_type(c->reply, "apply_ok"))
		return true;
	return !set.lease_reads && (c->read_at || has_type(c->reply, "keep_ok") || has_type(c->reply, "join_ok") ||
				    has_type(c->reply, "leave_ok"));
}

/* A retry may share the entry of an earlier attempt, which a quorum can have accepted before the retry was sent. */
static bool is_retry(const struct call *c)
{
	for (size_t i = 0; calls[i] != c && field(c->request, "session"); i++)
		if (json_equal(field(calls[i]->request, "session"), field(c->request, "session")) &&
		    json_equal(field(calls[i]->request, "seq"), field(c->request, "seq")))
			return true;
	return false;
}

/* A reply that claims to be current depends on messages that a quorum has sent after the request. */
static void judge_proof(const struct call *c)
{
	if (entry_of(history, c->high) > history->top)
		return;
	for (uint64_t at = c->low; at <= entry_of(history, c->high); at++)
		if (suffice(c->heard, &history->entry[at]))
			return;
	if (is_retry(c))
		return;
	found("no quorum has confirmed a reply", "%s at %s gets %s, with the set %u", shown(c->request), c->node->name,
	      shown(c->reply), c->heard);
}

void quorums_settle(void)
{
	for (uint64_t at = history->inherited + 1; at <= history->top && history->entry[at].log_index <= history->commit; at++)
		if (!suffice(history->holders[history->entry[at].log_index], &history->entry[at - 1]))
			found("an entry is committed before a quorum has flushed it", "entry %" PRIu64 ", with the set %u",
			      at, history->holders[history->entry[at].log_index]);
	for (size_t i = 0; i < call_count; i++)
		if (calls[i]->history == history && needs_proof(calls[i]))
			judge_proof(calls[i]);
}
