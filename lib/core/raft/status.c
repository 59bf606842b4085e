/* status: the queries of raft.h, which change nothing. */
#include "lib/core/raft/instance.h"

/* --- The election --- */

enum raft_role raft_role(const struct raft *r)
{
	if (raft_is_leader(&r->server))
		return RAFT_LEADER;
	if (r->server.state != RAFT_IS_FOLLOWER)
		return RAFT_CANDIDATE;
	return r->server.self.is_voter ? RAFT_FOLLOWER : RAFT_LEARNER;
}

raft_term raft_current_term(const struct raft *r)
{
	return r->server.current_term;
}

const char *raft_voted_for(const struct raft *r)
{
	return r->server.voted_for;
}

const char *raft_leader(const struct raft *r)
{
	return r->server.leader;
}

bool raft_would_read(const struct raft *r, uint64_t now_ns)
{
	return raft_read_is_local(&r->reads, now_ns);
}

/* --- The log --- */

raft_index raft_commit_index(const struct raft *r)
{
	return r->server.commit_index;
}

raft_index raft_first_index(const struct raft *r)
{
	return r->server.log.first;
}

raft_index raft_last_index(const struct raft *r)
{
	return r->server.log.last;
}

uint64_t raft_bytes_after(const struct raft *r, raft_index index)
{
	const struct raft_log *log = &r->server.log;

	if (index >= log->last)
		return 0;
	if (index + 1 < log->first)
		return UINT64_MAX;
	return raft_log_bytes(log, index + 1, log->last);
}

raft_index raft_snapshot_index(const struct raft *r)
{
	return r->server.snapshot.index;
}

raft_term raft_term_at(const struct raft *r, raft_index index)
{
	return raft_log_term(&r->server.log, index);
}

/* --- The members --- */

const struct raft_config *raft_config_latest(const struct raft *r)
{
	return raft_configs_latest(&r->server.configs);
}

const struct raft_config *raft_config_committed(const struct raft *r)
{
	return raft_configs_committed(&r->server.configs);
}

const struct raft_config *raft_config_at(const struct raft *r, raft_index index)
{
	return raft_configs_at(&r->server.configs, index);
}

bool raft_progress(const struct raft *r, const char *name, struct raft_progress *progress)
{
	const struct raft_server *s = &r->server;

	if (!raft_is_leader(s))
		return false;
	for (const struct raft_peer *p = s->peer; p < s->peer + s->peer_count; p++) {
		if (!p->is_member || !raft_name_is(p->name, name))
			continue;
		*progress = (struct raft_progress){
			.state = p->replication.state, .match_index = p->match_index, .next_index = p->next_index,
			.inflight = p->replication.inflight.count, .heard_ns = p->replied_ns,
		};
		return true;
	}
	return false;
}

/* --- The identity --- */

bool raft_votes(const struct raft *r)
{
	return r->server.self.may_vote;
}

bool raft_forgot(const struct raft *r)
{
	return r->server.self.is_unconfirmed && r->server.self.needs_readmission;
}

const char *raft_unheard(const struct raft *r, size_t at)
{
	const struct raft_server *s = &r->server;

	for (const struct raft_peer *p = s->peer; p < s->peer + s->peer_count; p++)
		if (p->is_voter && !p->identity.has_vouched && !p->identity.is_emptied && at-- == 0)
			return p->name;
	return nullptr;
}

const struct raft_member *raft_met_at(const struct raft *r, size_t at)
{
	return at < r->server.self.known_count ? &r->server.self.known[at] : nullptr;
}
