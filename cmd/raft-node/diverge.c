/*
 * raft_diverge: keeps a message from the core if its sender's log contradicts the committed entries.
 *
 * The lineage (lineage.c) shows that in the first message.  But a leader that was rolled back with its memory
 * has had no new election.  So the entries of a message are compared as well.  A leader
 * of the current term or a later one has every committed entry, however late its message arrives.
 */
#include "cmd/raft-node/inside.h"

static bool is_from_leader(const struct raft_message *m)
{
	return m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_INSTALL_SNAPSHOT;
}

void raft_driver_put_lineage(const struct raft_driver *d, struct buf *b, const struct raft_message *m)
{
	struct raft_progress peer;

	if (!is_from_leader(m) && m->type != RAFT_REQUEST_VOTE)
		return;
	if (m->type != RAFT_APPEND_ENTRIES || !raft_progress(d->core, m->peer, &peer) || !peer.match_index ||
	    node_lineage_is_due(d->node, peer.heard_ns))
		node_put_lineage(d->node, b);
}

/* Terms never decrease along a log, which bounds those in the snapshot and those after the commit index. */
static bool term_fits(const struct raft *r, raft_index index, raft_term term)
{
	raft_index base = raft_first_index(r) - 1, commit = raft_commit_index(r);

	if (index < base)
		return term <= raft_term_at(r, base);
	if (index > commit)
		return term >= raft_term_at(r, commit);
	return term == raft_term_at(r, index);
}

/* Returns the first index at which a leader's message contradicts the committed entries, or 0. */
static raft_index find_conflict(struct raft_driver *d, const struct raft_message *m)
{
	raft_index index = m->prev_log_index, commit = raft_commit_index(d->core);

	if (m->type == RAFT_INSTALL_SNAPSHOT)
		return term_fits(d->core, m->last_included_index, m->last_included_term) ? 0 : m->last_included_index;
	if (index && !term_fits(d->core, index, m->prev_log_term))
		return index;
	for (uint32_t i = 0; i < m->count && ++index <= commit; i++) {
		if (!term_fits(d->core, index, m->entries[i].term))
			return index;
		if (index > raft_snapshot_index(d->core) && !node_has_command(d->node, index, d->in.text[i]))
			return index;
	}
	return 0;
}

bool raft_driver_agrees(struct raft_driver *d, const struct wire_line *line, const struct raft_message *m)
{
	struct lineage_sender sender = { .name = m->peer, .term = m->term, .leads = is_from_leader(m) };
	raft_index conflict;

	sender.campaigns = m->type == RAFT_REQUEST_VOTE;
	if (!sender.leads && !sender.campaigns)
		return true;
	sender.followed = sender.leads && m->term >= raft_current_term(d->core);
	/* Without an id, the sender may belong to another cluster. */
	conflict = sender.followed && identity_is_id(node_sender(line)) ? find_conflict(d, m) : 0;
	if (!conflict)
		return node_lineage_agrees(d->node, line, &sender);
	node_diverged(d->node, &sender, conflict);
	return false;
}
