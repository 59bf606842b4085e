/* raft_identity: decides which messages belong to this Raft node's cluster, and logs why the node does not vote. */
#include "lib/base/err.h"
#include "cmd/raft-node/inside.h"

#include <inttypes.h>

static const uint64_t ASK_EVERY_NS = 20 * UINT64_C(1000000);

static const char *unheard(struct raft_driver *d)
{
	const char *name;

	d->text.len = 0;
	for (size_t i = 0; (name = raft_unheard(d->core, i)); i++)
		buf_printf(&d->text, "%s'%s'", i ? ", " : "", name);
	buf_putc(&d->text, '\0');
	return d->text.at;
}

void raft_driver_report(struct raft_driver *d)
{
	bool forgot = raft_forgot(d->core);

	if (node_was_outsider(d->node)) {
		d->voted |= raft_votes(d->core);
		return;
	}
	if (forgot && !d->forgot)
		warn("node '%s' has lost its directory or missed the cluster's first start: "
		     "it does not vote until the other members re-admit it",
		     node_id(d->node));
	d->forgot = forgot;
	if (d->voted || d->joins || d->forgot || !raft_unheard(d->core, 0)) {
		d->voted |= d->forgot || raft_votes(d->core);
	} else if (raft_votes(d->core)) {
		d->voted = d->started_without = true;
		warn("node '%s' has an empty directory and starts without a reply from %s: if this cluster has run before, "
		     "its data may be lost; remove --start-with-majority once the cluster exists", node_id(d->node), unheard(d));
	} else if (!d->told_waiting && node_now(d->node) - d->begun_ns > 3 * RAFT_FOUNDING_WAIT_NS / 2 &&
		   !node_has_other_initial_members(d->node)) {
		d->told_waiting = true;
		warn("node '%s' has an empty directory and waits for a reply from %s%s", node_id(d->node), unheard(d),
		     d->starts_with_majority || node_knows_of_data(d->node) ? "" : "; " RAFT_FOUNDING_ADVICE);
	}
}

/* True if all initial members have replied, and the node only listens for later members. */
static bool is_about_to_vote(const struct raft_driver *d)
{
	return !d->joins && !raft_forgot(d->core) && !raft_unheard(d->core, 0);
}

/*
 * A voter without an id may have missed the end of its own cluster's founding, or may be founding a second cluster.  In the second
 * case the members of the first cluster know another directory of this name.
 */
bool raft_driver_same_cluster(void *p, bool from_member, bool from_leader)
{
	struct raft_driver *d = p;
	const struct raft_message *m = d->message;
	const struct raft_config *config = raft_config_latest(d->core);
	struct raft_message hello = { .type = RAFT_HELLO, .incarnation = d->incarnation, .after_persist = true };

	/* Only a message that reaches the core stops it from founding another cluster under the adopted id. */
	if (!raft_votes(d->core) && !is_about_to_vote(d))
		return m != nullptr;
	if (!config->count || !d->incarnation)
		return true;
	if (m && m->type == RAFT_HELLO_OK && m->asked == d->incarnation)
		return !m->known;
	d->has_met_leader |= from_leader;
	if (node_now(d->node) < d->ask_again_ns)
		return false;
	d->ask_again_ns = node_now(d->node) + ASK_EVERY_NS;
	for (uint32_t i = 0; i < config->count; i++) {
		memcpy(hello.peer, config->member[i].name, sizeof(hello.peer));
		if (strcmp(hello.peer, node_id(d->node)) != 0)
			raft_driver_send(d, &hello);
	}
	/* The other initial members may all have left. */
	if (m && from_leader && !from_member) {
		memcpy(hello.peer, m->peer, sizeof(hello.peer));
		raft_driver_send(d, &hello);
	}
	return false;
}

/* Until the cluster has an id, messages echo the receiver's incarnation, which exposes those of a former cluster. */
void raft_driver_put_echo(const struct raft_driver *d, struct buf *b, const char *peer)
{
	const struct raft_member *met;

	for (size_t i = 0; (met = raft_met_at(d->core, i)); i++)
		if (!strcmp(met->name, peer))
			buf_printf(b, ",\"echo\":%" PRIu64, met->incarnation);
}

bool raft_driver_admits(struct raft_driver *d, const struct wire_line *line, struct raft_message *m)
{
	bool from_leader = m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_INSTALL_SNAPSHOT, admitted;
	bool votes = raft_votes(d->core), founds = node_cluster_id(d->node) == IDENTITY_FOUNDING;
	bool blank = !raft_last_index(d->core) && (!votes || !raft_config_latest(d->core)->count);
	bool awaits_admission = !blank && raft_forgot(d->core) && identity_is_id(node_cluster_id(d->node));
	uint64_t sender = node_sender(line);

	/* A node that does not vote cannot help to found a cluster, and with an empty log it can adopt any id later. */
	if (sender == IDENTITY_FOUNDING && !raft_is_hello(m) &&
	    ((from_leader && !votes) ||
	     (founds && d->incarnation && wire_line_number(WIRE_NAMES("echo"), line) != d->incarnation)))
		return false;
	/* Until its first entry this node would follow a late survivor that has no id, and could overwrite its log. */
	if (sender == IDENTITY_NONE && founds && d->started_without && !from_leader)
		return false;
	/* A cluster without a leader may need this voter, and another of its members may still vouch for it. */
	m->established = (!votes || (founds && d->has_met_leader)) && identity_is_id(sender) &&
			 (!raft_is_hello(m) || m->asked == d->incarnation);
	d->message = m;
	admitted = node_knows(d->node, line, blank, from_leader);
	d->message = nullptr;
	/* Without a reply, empty directories would found another cluster.  They lack a restored cluster's number. */
	if (m->type == RAFT_HELLO && sender == IDENTITY_FOUNDING && !node_has_other_initial_members(d->node) &&
	    (admitted ? awaits_admission : !wire_line_number(WIRE_NAMES("cluster"), line))) {
		struct raft_message reply = { .type = RAFT_HELLO_OK, .asked = m->incarnation, .known = true };

		memcpy(reply.peer, m->peer, sizeof(reply.peer));
		raft_driver_send(d, &reply);
	}
	return admitted || (blank && m->type == RAFT_HELLO_OK && m->known);
}
