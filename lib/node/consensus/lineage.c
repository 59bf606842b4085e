/*
 * lineage: stops a node whose committed entries contradict the leader's.
 *
 * If the disks of a majority are rolled back, that majority elects a leader that lacks committed entries, and may use a
 * term again.  The protocols never compare committed entries, and a snapshot makes that impossible.  So each node keeps
 * a few facts about the newest terms, much like a timeline history of PostgreSQL.  A Paxos ballot counts as a term.
 *
 *     {"lineage":[[TERM,PROPOSER,NONCE,START,COMMIT],...],"cluster_id":ID,...}       a record in each segment
 *     {"type":...,"lineage":[[TERM,PROPOSER,NONCE,START,COMMIT],...]}                a field in some messages, and in a snapshot's header
 *
 * Without a rollback, any two facts of a cluster obey two rules:
 *
 * 1. A leader inherits all that earlier terms committed: its START is at least their COMMIT (Raft 5.4.3).
 *    In Paxos, START is the slot before the first one that the leader had to fill with a no-op.
 * 2. A term has one election, and so one NONCE.
 *
 * A fact stays true for ever, so a delayed, repeated or reordered message cannot break a rule.  Nor can a node that has
 * forgotten facts.  A broken rule shows that the two logs fork after START.  It concerns this node only if the node has
 * committed an entry beyond the fork or, under rule 2, holds any entry there.  A command beyond the fork may be committed
 * without this node's knowledge, so the node also ignores a candidate of the other side.
 *
 * Such a node drops the message.  If the sender leads and the node has no other leader, the node also exits.  So the
 * side that has a quorum keeps serving, and a deposed leader of the other side cannot stop it.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/consensus/state.h"
#include "lib/node/kit/repair.h"

#include <inttypes.h>

enum { BLOCK_BYTES = 4096 };
static const uint64_t WARN_EVERY_NS = 60 * UINT64_C(1000000000);
static const uint64_t LEAST_NONCE = UINT64_C(1000000000);       /* all have 10 digits, so message sizes are stable */

/* --- This node's list --- */

/* The facts of a former cluster do not hold in a new one. */
static struct lineage *current(struct consensus *c)
{
	struct lineage *l = &c->lineage;

	if (l->cluster_id != c->view.cluster_id) {
		l->cluster_id = c->view.cluster_id;
		l->list.count = 0;
		l->commit = 0;
		*l->rival.name = '\0';
	}
	return l;
}

bool lineage_load(struct consensus *c, struct wire_text json)
{
	return lineage_parse_record(json, &c->lineage.list, &c->lineage.cluster_id);
}

/* The list is recorded whenever it gains a term, so its newest term accounts for the commit index. */
void lineage_load_commit(struct consensus *c)
{
	struct lineage *l = &c->lineage;
	struct lineage_term newest;

	if (!l->list.count)
		return;
	newest = l->list.at[l->list.count - 1];
	l->commit = newest.commit = c->commit_record.stored;
	lineage_add(&l->list, &newest);
}

void lineage_load_snapshot(struct consensus *c, struct wire_text header)
{
	struct lineage *l = &c->lineage;

	if (!lineage_parse_header(header, &l->snapshot.list, &l->snapshot.cluster_id))
		l->snapshot.list.count = 0;
}

/* A snapshot that was copied from a peer can be of a later term than the log.  Its index must not count for the log's term. */
void lineage_load_finished(struct consensus *c)
{
	struct lineage *l = &c->lineage;
	const struct lineage_list *later_terms = &l->snapshot.list;

	if (!later_terms->count || l->snapshot.cluster_id != c->view.cluster_id)
		return;
	current(c);
	if (l->list.count && lineage_compare(&l->list.at[l->list.count - 1], &later_terms->at[later_terms->count - 1]) >= 0)
		return;
	for (size_t i = 0; i < later_terms->count; i++)
		lineage_add(&l->list, &later_terms->at[i]);
	l->commit = later(l->commit, storage_first_index(c->storage) - 1);
	l->is_unrecorded = true;
}

void lineage_record(struct consensus *c)
{
	struct lineage *l = current(c);
	struct buf text = {};

	if (!l->list.count)
		return;
	buf_puts(&text, LINEAGE_RECORD_BEGIN);
	lineage_write(&text, &l->list, LINEAGE_TERMS_MAX);
	buf_printf(&text, ",\"cluster_id\":%" PRIu64 "%s", l->cluster_id, c->protocol->record_end);
	storage_append_text(c->storage, (struct wire_text){ text.at, text.len });
	buf_release(&text);
	l->is_unrecorded = false;
	l->single_copy = store_next_position(storage_store(c->storage));
}

/* The record also has the cluster id.  With a copy in a later block, both survive the loss of a block (evidence.c). */
static void repeat_in_next_block(struct consensus *c)
{
	struct store_pos end = store_next_position(storage_store(c->storage)), first = c->lineage.single_copy;

	if (end.segment != first.segment || end.offset / BLOCK_BYTES == first.offset / BLOCK_BYTES || !storage_pending_bytes(c->storage))
		return;
	lineage_record(c);
	c->lineage.single_copy.segment = 0;
}

/* Removes the facts that contradict this node's election.  They describe entries that this node never had. */
static void add_own(struct lineage *l)
{
	struct lineage_list *list = &l->list;

	while (list->count && lineage_compare(&list->at[list->count - 1], &l->own) >= 0)
		list->count--;
	for (size_t i = 0; i < list->count; i++)
		list->at[i].commit = earlier(list->at[i].commit, l->own.start);
	lineage_add(list, &l->own);
	l->commit = 0;
}

void lineage_step(struct consensus *c, const struct progress *p)
{
	struct lineage *l = current(c);
	struct lineage_term now = { .term = p->term };
	bool changed = false;

	memcpy(now.proposer, p->proposer, strlen(p->proposer) + 1);
	if (p->leads && lineage_compare(&now, &l->own)) {
		l->own = now;
		l->own.nonce = LEAST_NONCE + env_seed_at_now(c->env) % (9 * LEAST_NONCE);
		l->own.start = p->inherited;
	}
	if (!identity_is_id(l->cluster_id) || p->alone || !p->term)
		return;
	if (p->leads && (!l->list.count || l->list.at[l->list.count - 1].nonce != l->own.nonce)) {
		add_own(l);
		changed = true;
	}
	if (p->commit > l->commit) {
		l->commit = now.commit = p->commit;
		changed |= lineage_add(&l->list, &now);
		/* This side has a quorum.  The rival may return with an empty directory, and win that term here. */
		*l->rival.name = '\0';
	}
	if (changed || l->is_unrecorded)
		lineage_record(c);
	else
		repeat_in_next_block(c);
}

/* --- Messages --- */

uint64_t consensus_lineage_start(const struct consensus *c)
{
	return c->lineage.own.start;
}

void lineage_put_field(struct consensus *c, struct buf *b, size_t newest)
{
	const struct lineage *l = current(c);

	if (!l->list.count)
		return;
	buf_puts(b, ",\"lineage\":");
	lineage_write(b, &l->list, newest);
}

void consensus_put_lineage(struct consensus *c, struct buf *b)
{
	lineage_put_field(c, b, LINEAGE_TERMS_MAX);
}

static bool has_data_after(struct consensus *c, uint64_t index)
{
	for (uint64_t at = storage_last_index(c->storage); at > index && at >= storage_first_index(c->storage); at--) {
		struct wire_text command = storage_entry_if_intact(c->storage, at);

		if (!command.p || command_is_data(command))
			return true;
	}
	return false;
}

bool consensus_lineage_agrees(struct consensus *c, const struct wire_line *line, const struct lineage_sender *sender, bool awaits_snapshot)
{
	struct lineage *l = current(c);
	struct lineage_list theirs;
	struct lineage_fork fork;
	bool changed = false;

	if (sender->leads && sender->term == l->rival.term && !strcmp(sender->name, l->rival.name)) {
		consensus_diverged(c, sender, l->rival.index);
		return false;
	}
	if (!lineage_parse_message(line, &theirs) || !identity_is_id(l->cluster_id) || node_sender(line) != l->cluster_id)
		return true;
	fork = lineage_find_fork(&l->list, &theirs);
	/* A candidate may override proposals of the other side, which can then follow it. */
	if (sender->commit && sender->commit <= earlier(fork.lost, fork.reused))
		return true;
	if (lineage_fork_divides(fork, c->commit_record.commit, storage_last_index(c->storage)) ||
	    (sender->campaigns && has_data_after(c, fork.lost))) {
		consensus_diverged(c, sender, earlier(fork.lost, fork.reused) + 1);
		return false;
	}
	if (!sender->followed && !sender->serves_catchup)
		return true;
	/* This node has heard of the other side of the fork, but has none of its entries.  It keeps to the side of its leader. */
	if (fork.lost != LINEAGE_NO_FORK || fork.reused != LINEAGE_NO_FORK) {
		/* Chosen values may be from either side, whatever their ballot.  So may a snapshot that is about to be loaded. */
		if (sender->serves_catchup || awaits_snapshot)
			return false;
		l->list.count = l->commit = 0;
	}
	for (size_t i = 0; i < theirs.count; i++)
		changed |= lineage_add(&l->list, &theirs.at[i]);
	if (changed)
		lineage_record(c);
	return true;
}

/* A network may reformat JSON, so different texts can be the same command. */
bool consensus_has_command(struct consensus *c, uint64_t index, struct wire_text command)
{
	const size_t flags = JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL;
	struct wire_text entry = storage_entry_if_intact(c->storage, index);
	json_t *ours, *theirs;
	bool same;

	if (!entry.p || wire_text_equal(entry, command))
		return true;
	ours = json_loadb(entry.p, entry.len, flags, nullptr);
	theirs = json_loadb(command.p, command.len, flags, nullptr);
	same = !ours || !theirs || json_equal(ours, theirs);
	json_decref(ours);
	json_decref(theirs);
	return same;
}

/* --- Stopping --- */

void consensus_diverged(struct consensus *c, const struct lineage_sender *sender, uint64_t index)
{
	struct lineage *l = current(c);
	uint64_t visible = c->hooks->visible_index(c->env->node, index);

	if (sender->leads) {
		snprintf(l->rival.name, sizeof(l->rival.name), "%s", sender->name);
		l->rival.term = sender->term;
		l->rival.index = index;
	}
	if (!sender->leads || (*c->view.leader && strcmp(c->view.leader, sender->name) != 0)) {
		if (c->env->now_ns < l->warn_ns)
			return;
		l->warn_ns = c->env->now_ns + WARN_EVERY_NS;
		warn("node '%s' ignores '%s': their logs have diverged at index %" PRIu64 ", probably because disks were "
		     "rolled back; if no leader is elected, see \"Disk rollbacks\" in faultline-recovery(7)",
		     c->env->id, sender->name, visible);
		return;
	}
	snprintf(l->finding, sizeof(l->finding),
		 "node '%s' stops: its committed entries contradict the log of leader '%s' at index %" PRIu64
		 ", probably because the disks of a majority were rolled back to older copies",
		 c->env->id, sender->name, visible);
	/* With its commit index stored, the node finds the same contradiction at its next start. */
	commit_record_write(c, false);
	l->stop_records = storage_records(c->storage);
	c->view.leader = "";
	c->view.tick_ns = UINT64_MAX;
	lineage_stopping(c);
}

bool lineage_stopping(struct consensus *c)
{
	const struct lineage *l = &c->lineage;

	if (*l->finding && storage_records_durable(c->storage) >= l->stop_records)
		repair_die_diverged(c->env->id, l->finding);
	return *l->finding;
}
