/* output: see output.h. */
#include "lib/core/raft/state/output.h"

struct raft_message *raft_send(struct raft_server *s, const char *peer, enum raft_message_type type)
{
	struct raft_messages *all = &s->messages;
	struct raft_message *m;

	RAFT_RESERVE(all->message, all->room, all->count + 1);
	m = &all->message[all->count++];
	memset(m, 0, sizeof(*m));
	m->type = type;
	m->term = s->current_term;
	raft_name_set(m->peer, peer);
	if (type == RAFT_APPEND_ENTRIES_OK)
		m->incarnation = s->self.reported_incarnation;
	if (type == RAFT_REQUEST_VOTE_OK || type == RAFT_HELLO || type == RAFT_HELLO_OK)
		m->incarnation = s->self.incarnation;
	if (type == RAFT_REQUEST_VOTE_OK)
		m->votes = raft_identity_vote_counts_unrecorded(&s->self, raft_configs_latest(&s->configs));
	return m;
}
