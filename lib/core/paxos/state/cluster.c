/* cluster: see cluster.h. */
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/progress.h"

struct paxos_peer *paxos_peer_find(const struct paxos_server *s, const char *name)
{
	for (uint32_t i = 0; i < s->peer_count; i++)
		if (paxos_name_is(s->peer[i].name, name))
			return &s->peer[i];
	return nullptr;
}

/* Counting a quorum then needs no search by name. */
static void index_members(struct paxos_server *s)
{
	for (size_t k = s->configs.in_force; k < s->configs.count; k++) {
		struct paxos_config_entry *entry = &s->configs.entry[k];

		for (uint32_t i = 0; i < entry->config->count; i++) {
			const struct paxos_peer *p = paxos_peer_find(s, entry->config->member[i].name);

			entry->peer_of[i] = (int32_t)(p ? p - s->peer : PAXOS_SELF);
		}
	}
}

static void remove_peer(struct paxos_server *s, struct paxos_peer *p)
{
	assert(!p->is_member);
	inflight_release(&p->replication.inflight);
	*p = s->peer[--s->peer_count];
}

void paxos_peer_drop(struct paxos_server *s, struct paxos_peer *p)
{
	remove_peer(s, p);
	index_members(s);
}

static struct paxos_peer *add_peer(struct paxos_server *s, const char *name)
{
	struct paxos_peer *p;

	PAXOS_RESERVE(&s->memory, s->peer, s->peer_room, s->peer_count + 1);
	p = &s->peer[s->peer_count++];
	memset(p, 0, sizeof(*p));
	paxos_name_set(p->name, name);
	inflight_init(&p->replication.inflight, s->options.window_messages, s->options.window_bytes);
	if (paxos_is_leader(s))
		paxos_progress_start(s, p);
	return p;
}

static void add_member(struct paxos_server *s, const struct paxos_member *member, bool is_latest)
{
	struct paxos_peer *p;

	if (paxos_name_is(s->self.name, member->name)) {
		s->self.is_voter |= member->voter;
		s->self.is_learner |= is_latest && !member->voter;
		return;
	}
	p = paxos_peer_find(s, member->name);
	if (!p)
		p = add_peer(s, member->name);
	p->is_member = true;
	p->is_voter |= member->voter;
	p->is_learner = is_latest && !member->voter;
	p->membership.removed_slot = 0;
	p->membership.heartbeats_since_removal = 0;
}

static void retire_peer(struct paxos_server *s, struct paxos_peer *p)
{
	if (!paxos_is_leader(s))
		remove_peer(s, p);
	else if (p->membership.removed_slot == 0)
		p->membership.removed_slot = s->configs.entry[s->configs.count - 1].slot;
}

void paxos_cluster_update(struct paxos_server *s)
{
	s->self.is_voter = s->self.is_learner = false;
	for (uint32_t i = 0; i < s->peer_count; i++)
		s->peer[i].is_member = s->peer[i].is_voter = s->peer[i].is_learner = false;

	for (size_t k = s->configs.in_force; k < s->configs.count; k++) {
		const struct paxos_config *config = s->configs.entry[k].config;

		for (uint32_t i = 0; i < config->count; i++)
			add_member(s, &config->member[i], k + 1 == s->configs.count);
	}

	for (uint32_t i = s->peer_count; i-- > 0;)
		if (!s->peer[i].is_member)
			retire_peer(s, &s->peer[i]);
	index_members(s);
}

/* Loops compute the end of the table, so even an empty one needs an address. */
void paxos_cluster_init(struct paxos_server *s)
{
	PAXOS_RESERVE(&s->memory, s->peer, s->peer_room, 1);
}

void paxos_cluster_release(struct paxos_server *s)
{
	while (s->peer_count > 0)
		inflight_release(&s->peer[--s->peer_count].replication.inflight);
}
