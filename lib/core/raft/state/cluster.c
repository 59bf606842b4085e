/* cluster: see cluster.h. */
#include "lib/core/raft/state/cluster.h"
#include "lib/core/raft/state/progress.h"

#include <assert.h>

/* --- The table --- */

struct raft_peer *raft_peer_find(struct raft_server *s, const char *name)
{
	for (uint32_t i = 0; i < s->peer_count; i++)
		if (raft_name_is(s->peer[i].name, name))
			return &s->peer[i];
	return nullptr;
}

void raft_peer_drop(struct raft_server *s, struct raft_peer *p)
{
	assert(s->peer_count > 0);
	inflight_release(&p->replication.inflight);
	*p = s->peer[--s->peer_count];
}

void raft_cluster_drop_removed(struct raft_server *s)
{
	for (uint32_t i = s->peer_count; i-- > 0;)
		if (!s->peer[i].is_member)
			raft_peer_drop(s, &s->peer[i]);
}

/* The table has room for all members, so if it is full, a server that the latest configuration omits makes room. */
static struct raft_peer *add_peer(struct raft_server *s, const char *name)
{
	struct raft_peer *p;

	for (uint32_t i = s->peer_count; s->peer_count == RAFT_PEERS_MAX && i-- > 0;)
		if (!raft_config_find(raft_configs_latest(&s->configs), s->peer[i].name))
			raft_peer_drop(s, &s->peer[i]);
	assert(s->peer_count < RAFT_PEERS_MAX);
	p = &s->peer[s->peer_count++];
	*p = (struct raft_peer){ .replied_ns = s->now_ns };
	raft_name_set(p->name, name);
	inflight_init(&p->replication.inflight, s->options.window_messages, s->options.window_bytes);
	raft_progress_reset(s, p);
	return p;
}

/* --- Following the configuration --- */

/* The acknowledgments of a removed server, or of a former directory, say nothing about the server that has its name now. */
static void configure_member(struct raft_server *s, struct raft_peer *p, const struct raft_member *m)
{
	bool has_new_directory = m->incarnation != p->identity.configured_incarnation &&
				 m->incarnation != p->identity.reported_incarnation;
	bool is_another_server = p->removed_index > 0 || has_new_directory;
	bool is_demoted = p->is_voter && !m->voter;

	p->is_member = true;
	p->is_voter = m->voter;
	p->identity.configured_incarnation = m->incarnation;
	p->removed_index = 0;
	p->heartbeats_since_removal = 0;
	if (is_another_server)
		raft_progress_reset(s, p);
	else if (is_demoted)
		catch_up_start(&p->catch_up, s->log.last, s->now_ns);
}

/* A server that does not learn of its removal would start elections (dissertation 4.2.3), so a leader keeps sending to it. */
static void configure_removed(struct raft_server *s, struct raft_peer *p)
{
	p->is_voter = false;
	if (!raft_is_leader(s))
		raft_peer_drop(s, p);
	else if (p->removed_index == 0)
		p->removed_index = raft_configs_latest_index(&s->configs);
}

void raft_cluster_configure(struct raft_server *s)
{
	const struct raft_config *latest = raft_configs_latest(&s->configs);
	const struct raft_member *self = raft_config_find(latest, s->self.name);

	raft_identity_configure(&s->self, latest, s->now_ns);
	for (uint32_t i = 0; i < s->peer_count; i++)
		s->peer[i].is_member = false;
	for (uint32_t i = 0; i < latest->count; i++) {
		const struct raft_member *m = &latest->member[i];
		struct raft_peer *p = raft_peer_find(s, m->name);

		if (raft_name_is(m->name, s->self.name) || (p && p->is_member))
			continue;
		configure_member(s, p ? p : add_peer(s, m->name), m);
	}
	for (uint32_t i = s->peer_count; i-- > 0;)
		if (!s->peer[i].is_member)
			configure_removed(s, &s->peer[i]);
	s->voter_count = self && self->voter;
	for (uint32_t i = 0; i < s->peer_count; i++)
		s->voter_count += s->peer[i].is_voter;
}

/* --- Voters --- */

static void insert_descending(uint64_t *sorted, uint32_t count, uint64_t value)
{
	for (; count > 0 && sorted[count - 1] < value; count--)
		sorted[count] = sorted[count - 1];
	sorted[count] = value;
}

uint64_t raft_majority_value(const struct raft_server *s, uint64_t own, uint64_t (*value_of)(const struct raft_peer *))
{
	uint64_t sorted[RAFT_PEERS_MAX + 1];
	uint32_t voters = 0;

	if (s->self.is_voter)
		insert_descending(sorted, voters++, own);
	for (uint32_t i = 0; i < s->peer_count; i++) {
		const struct raft_peer *p = &s->peer[i];

		if (p->is_voter)
			insert_descending(sorted, voters++, raft_acknowledgments_count(&p->identity) ? value_of(p) : 0);
	}
	/* The values up to this position are those of the smallest majority. */
	return voters > 0 ? sorted[voters / 2] : 0;
}

/*
 * Dissertation 4.2.2: a server may have to campaign although its latest configuration omits it, as long as that entry is
 * uncommitted.  The voters of the configuration before may lack that entry, and then none of them can win without this server.
 * Once the server knows that its removal is committed, it never campaigns.
 */
bool raft_may_campaign(const struct raft_server *s)
{
	if (s->current_term >= RAFT_INDEX_MAX || s->log.last >= RAFT_INDEX_MAX)
		return false;
	if (s->self.is_voter)
		return true;
	for (size_t i = s->configs.committed; i + 1 < s->configs.count; i++)
		if (raft_identity_votes_in(&s->self, s->configs.entry[i].config))
			return true;
	return false;
}
