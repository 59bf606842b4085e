/* validate: see validate.h. */
#include "lib/core/raft/validate.h"
#include "lib/core/raft/state/cluster.h"

static bool has_term(const struct raft_message *m)
{
	return m->type != RAFT_HELLO && m->type != RAFT_HELLO_OK;
}

static bool numbers_are_in_range(const struct raft_message *m)
{
	return (m->term > 0 || !has_term(m)) && m->term <= RAFT_INDEX_MAX &&
	       m->last_log_index <= RAFT_INDEX_MAX && m->last_log_term <= RAFT_INDEX_MAX &&
	       m->prev_log_index <= RAFT_INDEX_MAX && m->count <= RAFT_INDEX_MAX - m->prev_log_index &&
	       m->last_included_index <= RAFT_INDEX_MAX && m->last_included_term <= RAFT_INDEX_MAX && m->offset <= RAFT_INDEX_MAX;
}

/*
 * No server becomes a member without the sole voter's consent.  So a leader or candidate that it does not know belongs to
 * another cluster.  The exception is the leader that has just removed itself.
 */
static bool is_from_another_cluster(const struct raft_server *s, const struct raft_message *m)
{
	return has_term(m) && raft_is_sole_voter(s) && !raft_config_find(raft_configs_latest(&s->configs), m->peer) &&
	       !raft_name_is(s->leader, m->peer);
}

bool raft_message_is_valid(const struct raft_server *s, const struct raft_message *m)
{
	if (raft_name_is_null(m->peer) || raft_name_is(s->self.name, m->peer))
		return false;
	return numbers_are_in_range(m) && !is_from_another_cluster(s, m);
}

/* The terms in a leader's log are positive, never decrease, and end with its own term at the latest. */
static bool entries_are_valid(const struct raft_message *m)
{
	raft_term term = m->prev_log_term;

	for (uint32_t i = 0; i < m->count; i++) {
		if (m->entries[i].term < term || m->entries[i].term == 0)
			return false;
		term = m->entries[i].term;
	}
	return term <= m->term;
}

/* A term has at most one leader. */
static bool is_from_second_leader(const struct raft_server *s, const struct raft_message *m)
{
	return m->term == s->current_term && !raft_name_is_null(s->leader) && !raft_name_is(s->leader, m->peer);
}

bool raft_leader_message_is_valid(const struct raft_server *s, const struct raft_message *m)
{
	if (m->type == RAFT_APPEND_ENTRIES && !entries_are_valid(m))
		return false;
	if (m->type == RAFT_INSTALL_SNAPSHOT && (m->last_included_index == 0 || m->last_included_term > m->term))
		return false;
	return !is_from_second_leader(s, m);
}
