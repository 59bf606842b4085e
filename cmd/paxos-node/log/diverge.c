/* See diverge.h. */
#include "cmd/paxos-node/log/diverge.h"

#include <assert.h>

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
	return is_from_leader(m) || serves_catchup(m) || m->type == PAXOS_PREPARE || m->type == PAXOS_PROMISE;
}

static bool follower_has_checked(const struct node *node, const struct paxos *core, const char *name)
{
	struct paxos_progress follower;

	return paxos_progress(core, name, &follower) && follower.chosen_upto && !node_lineage_is_due(node, follower.heard_ns);
}

void diverge_write_lineage(struct node *node, const struct paxos *core, struct buf *b, const struct paxos_message *m)
{
	if (!may_have_lineage(m))
		return;
	if (!is_from_leader(m) || !follower_has_checked(node, core, m->peer))
		node_put_lineage(node, b);
}

/* Returns the first slot in which an accept contradicts the chosen value, or 0. */
static paxos_slot find_conflict(struct node *node, const struct paxos *core, const struct paxos_message *m,
				const struct paxos_payload *payload)
{
	for (uint32_t i = 0; i < m->count && m->slot + i <= paxos_chosen_upto(core); i++) {
		paxos_slot slot = m->slot + i;

		if (slot > paxos_snapshot_index(core) && !node_has_command(node, slot, payload->text[i]))
			return slot;
	}
	return 0;
}

bool diverge_sender_agrees(struct node *node, const struct paxos *core, const struct wire_line *line,
			   const struct paxos_message *m, const struct paxos_payload *payload)
{
	struct lineage_sender sender = { .name = m->peer, .term = m->ballot.round, .leads = is_from_leader(m) };
	struct paxos_ballot promised = paxos_promised(core);
	paxos_slot conflict = 0;

	assert(!m->instance);
	if (!may_have_lineage(m))
		return true;
	sender.campaigns = m->type == PAXOS_PREPARE;
	sender.serves_catchup = serves_catchup(m);
	sender.followed = sender.leads && paxos_ballot_cmp(&m->ballot, &promised) >= 0;
	if (m->type == PAXOS_PROMISE)
		sender.commit = m->upto;
	/* Without an id, the sender may belong to another cluster. */
	if (sender.followed && m->type == PAXOS_ACCEPT && identity_is_id(node_sender(line)))
		conflict = find_conflict(node, core, m, payload);
	if (!conflict)
		return node_lineage_agrees(node, line, &sender);
	node_diverged(node, &sender, conflict);
	return false;
}
