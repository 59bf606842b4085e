/* See filter.h. */
#include "cmd/paxos-node/cluster/filter.h"
#include "cmd/paxos-node/state/outgoing.h"

#include <assert.h>

static const uint64_t HELLO_EVERY_NS = 20 * UINT64_C(1000000);

void cluster_filter_init(struct cluster_filter *filter, const struct voter *voter, const struct gaps *gaps,
			 const struct register_table *registers)
{
	*filter = (struct cluster_filter){
		.node = voter->node,
		.core = voter->core,
		.voter = voter,
		.gaps = gaps,
		.registers = registers,
	};
}

void cluster_filter_set_installing(struct cluster_filter *filter, bool is_installing)
{
	filter->is_installing = is_installing;
}

static bool is_blank(const struct cluster_filter *filter)
{
	if (paxos_last_slot(filter->core) || filter->gaps->count || filter->registers->count)
		return false;
	return !filter->is_installing && !paxos_votes(filter->core);
}

static bool is_from_leader(const struct paxos_message *m)
{
	return !m->instance && (m->type == PAXOS_ACCEPT || m->type == PAXOS_CHOSEN || m->type == PAXOS_INSTALL_SNAPSHOT);
}

static bool has_counted_other_incarnation(const struct cluster_filter *filter, const struct paxos_message *m)
{
	struct paxos_member counted;

	if (!m->incarnation)
		return false;
	for (size_t i = 0; paxos_counted_at(filter->core, i, &counted); i++)
		if (strcmp(counted.name, m->peer) == 0 && counted.incarnation != m->incarnation)
			return true;
	return false;
}

/*
 * Two clusters that have no id yet differ only in their incarnations, for example two restores of one backup.  A node
 * that does not vote has verified no incarnation.  Verification needs hellos, so they always pass.
 */
static bool is_from_unverified_founder(const struct cluster_filter *filter, const struct wire_line *line,
				       const struct paxos_message *m)
{
	if (m->type == PAXOS_HELLO || m->type == PAXOS_HELLO_OK || node_sender(line) != IDENTITY_FOUNDING)
		return false;
	if (!filter->voter->may_vote && !paxos_votes(filter->core))
		return true;
	return has_counted_other_incarnation(filter, m);
}

static bool admit_while_blank(const struct cluster_filter *filter, struct paxos_message *m)
{
	if (m->instance && !filter->voter->may_vote)
		return false;
	/* The accept becomes a heartbeat, and the leader will find the values missing. */
	if (m->type == PAXOS_ACCEPT && m->count && m->slot > 1) {
		m->type = PAXOS_CHOSEN;
		m->slot = 0;
		m->count = 0;
	}
	/* The core would store the sender's incarnation, and reject every other incarnation of that name. */
	if (m->type == PAXOS_PREPARE || (m->type == PAXOS_ACCEPT && !m->count))
		m->incarnation = 0;
	return true;
}

bool cluster_filter_admit(struct cluster_filter *filter, const struct wire_line *line, struct paxos_message *m)
{
	bool blank = is_blank(filter);
	bool has_final_id = !blank && identity_is_id(node_cluster_id(filter->node));
	bool is_same_cluster;

	assert(!filter->message);
	/* Once the id is final, the runtime itself rejects a sender that has none. */
	if (!has_final_id && is_from_unverified_founder(filter, line, m))
		return false;
	filter->message = m;
	is_same_cluster = node_knows(filter->node, line, blank, is_from_leader(m));
	filter->message = nullptr;
	if (!is_same_cluster)
		return false;
	return !blank || admit_while_blank(filter, m);
}

static void send_hellos(struct cluster_filter *filter)
{
	const struct paxos_config *config = paxos_config_chosen(filter->core);
	struct paxos_message hello = { .type = PAXOS_HELLO, .incarnation = filter->voter->incarnation };

	filter->next_hello_ns = node_now(filter->node) + HELLO_EVERY_NS;
	for (uint32_t i = 0; i < config->count; i++) {
		memcpy(hello.peer, config->member[i].name, sizeof(hello.peer));
		if (strcmp(hello.peer, node_id(filter->node)) != 0)
			outgoing_send_hello(filter->voter, &hello);
	}
}

/* A voter adopts an id from an initial member, if neither of the two has counted another incarnation of the other. */
bool cluster_filter_may_adopt_id(struct cluster_filter *filter, bool from_member, bool from_leader)
{
	const struct paxos_message *m = filter->message;

	if (!filter->voter->may_vote)
		return from_leader;
	/* A hello_ok repeats the requester's incarnation in the field `round`. */
	if (m && m->type == PAXOS_HELLO_OK && m->round == filter->voter->incarnation)
		return from_member && !m->stranger && !has_counted_other_incarnation(filter, m);
	if (node_now(filter->node) >= filter->next_hello_ns)
		send_hellos(filter);
	return false;
}
