/*
 * paxos_diverge: keeps a message from the core if its sender's log contradicts the chosen values.
 *
 * The lineage (lineage.c) shows that in the first message.  Any node can pass values to another, so each message that
 * does has a lineage.  A leader of release 0.3.0 sends none, and one that was rolled back with its memory has had no new
 * election.  So the values of an accept are compared as well.  In the promised ballot or a higher one, a proposal for a
 * chosen slot has the chosen value, however late it arrives.
 */
#include "lib/node/paxos/inside.h"

static bool is_from_leader(const struct paxos_message *m)
{
	return m->type == PAXOS_ACCEPT || m->type == PAXOS_CHOSEN;
}

static bool serves_catchup(const struct paxos_message *m)
{
	return m->type == PAXOS_CHOSEN_VALUES || m->type == PAXOS_INSTALL_SNAPSHOT;
}

static bool may_have_lineage(const struct paxos_message *m)
{
	return !m->instance && (is_from_leader(m) || serves_catchup(m) || m->type == PAXOS_PREPARE || m->type == PAXOS_PROMISE);
}

void paxos_driver_put_lineage(const struct paxos_driver *d, struct buf *b, const struct paxos_message *m)
{
	struct paxos_progress peer;

	if (!may_have_lineage(m))
		return;
	if (!is_from_leader(m) || !paxos_progress(d->core, m->peer, &peer) || !peer.chosen_upto ||
	    node_lineage_is_due(d->node, peer.heard_ns))
		node_put_lineage(d->node, b);
}

/* Returns the first slot in which an accept contradicts the chosen value, or 0. */
static paxos_slot find_conflict(struct paxos_driver *d, const struct paxos_message *m)
{
	for (uint32_t i = 0; i < m->count && m->slot + i <= paxos_chosen_upto(d->core); i++) {
		paxos_slot slot = m->slot + i;

		if (slot > paxos_snapshot_index(d->core) && !node_has_command(d->node, slot, d->in.text[i]))
			return slot;
	}
	return 0;
}

bool paxos_driver_agrees(struct paxos_driver *d, const struct wire_line *line, const struct paxos_message *m)
{
	struct lineage_sender sender = { .name = m->peer, .term = m->ballot.round, .leads = is_from_leader(m) };
	struct paxos_ballot promised = paxos_promised(d->core);
	paxos_slot conflict = 0;

	if (!may_have_lineage(m))
		return true;
	sender.followed = (sender.leads || serves_catchup(m)) && paxos_ballot_cmp(&m->ballot, &promised) >= 0;
	if (m->type == PAXOS_PROMISE)
		sender.commit = m->upto;
	/* Without an id, the sender may belong to another cluster. */
	if (sender.followed && m->type == PAXOS_ACCEPT && identity_is_id(node_sender(line)))
		conflict = find_conflict(d, m);
	if (!conflict)
		return node_lineage_agrees(d->node, line, &sender);
	node_diverged(d->node, &sender, conflict);
	return false;
}
