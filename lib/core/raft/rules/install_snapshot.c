/* install_snapshot: see install_snapshot.h. */
#include "lib/core/raft/rules/install_snapshot.h"
#include "lib/core/raft/rules/term.h"
#include "lib/core/raft/state/cluster.h"
#include "lib/core/raft/state/entries.h"
#include "lib/core/raft/state/output.h"

#include <assert.h>

static struct raft_message *send_reply(struct raft_server *s, const char *leader, uint64_t offset)
{
	struct raft_message *reply = raft_send(s, leader, RAFT_INSTALL_SNAPSHOT_OK);

	reply->offset = offset;
	return reply;
}

/* --- Chunks --- */

/* Two servers' snapshots of one index can have different bytes, so the sender is part of a snapshot's identity. */
static bool belongs_to(const struct raft_message *m, const struct raft_incoming_snapshot *incoming)
{
	return raft_name_is(incoming->sender, m->peer) && m->last_included_index == incoming->last_included_index &&
	       m->last_included_term == incoming->last_included_term;
}

/* Figure 13, rule 2: the chunk at offset 0 starts a new file.  Returns false for a chunk that is late. */
static bool start_receiving(struct raft_incoming_snapshot *incoming, const struct raft_message *m)
{
	/* A leader only ever changes to a newer snapshot. */
	if (m->term == incoming->sender_term && m->last_included_index < incoming->last_included_index)
		return false;
	*incoming = (struct raft_incoming_snapshot){
		.sender_term = m->term, .last_included_index = m->last_included_index, .last_included_term = m->last_included_term,
	};
	raft_name_set(incoming->sender, m->peer);
	return true;
}

/*
 * Figure 13, rules 3 and 4: each chunk is stored at its offset in the file.  Every chunk but the last is acknowledged
 * immediately.
 */
static void receive_chunk(struct raft_server *s, const struct raft_message *m)
{
	struct raft_incoming_snapshot *incoming = &s->incoming;

	if (m->offset == 0 && !belongs_to(m, incoming) && !start_receiving(incoming, m))
		return;
	if (!belongs_to(m, incoming)) {
		send_reply(s, m->peer, 0);
		return;
	}
	if (m->offset == incoming->offset) {
		s->out->chunk = true;
		incoming->offset += m->data_bytes;
		incoming->is_loading = m->done;
	}
	if (!incoming->is_loading)
		send_reply(s, m->peer, incoming->offset);
}

/* The server has committed all that the snapshot includes.  The first reply lets the leader stop the transfer. */
static void skip_chunk(struct raft_server *s, const struct raft_message *m)
{
	bool is_volatile = m->last_included_index > s->persisted_index;
	struct raft_message *match = raft_send(s, m->peer, RAFT_APPEND_ENTRIES_OK);

	match->success = true;
	match->match_index = m->last_included_index;
	match->after_persist = is_volatile;
	send_reply(s, m->peer, m->offset + m->data_bytes)->after_persist = is_volatile;
}

/* Figure 13, rule 1: a chunk from an earlier term gets a reply, and has no other effect. */
void raft_receive_install_snapshot(struct raft_server *s, const struct raft_message *m)
{
	assert(m->term <= s->current_term);
	if (raft_is_stale(s, m))
		send_reply(s, m->peer, 0);
	else if (s->incoming.is_loading)
		return;
	else if (m->last_included_index <= s->commit_index)
		skip_chunk(s, m);
	else
		receive_chunk(s, m);
}

/* --- The complete snapshot --- */

/*
 * Figure 13, rules 6 and 7: the entries after the snapshot stay valid only if the log agrees with the snapshot, in the term at
 * its last index.  Any other log is dropped completely.
 */
static void retain_or_discard_log(struct raft_server *s, const struct raft_snapshot *snapshot)
{
	if (raft_entries_continue(s, snapshot))
		return;
	/* The server may have campaigned while the shell was loading, but it lacks committed entries, and cannot lead. */
	if (s->state != RAFT_IS_FOLLOWER)
		raft_become_follower(s);
	raft_entries_discard(s, snapshot);
}

bool raft_snapshot_installed(struct raft_server *s, const struct raft_snapshot *snapshot, const struct raft_config *config)
{
	if (s->incoming.is_loading)
		send_reply(s, s->incoming.sender, s->incoming.offset);
	s->incoming = (struct raft_incoming_snapshot){};
	if (snapshot->index <= s->commit_index)
		return false;
	retain_or_discard_log(s, snapshot);
	raft_entries_set_snapshot(s, snapshot);
	raft_configs_install(&s->configs, snapshot->index, config);
	raft_cluster_configure(s);
	s->out->config_changed = true;
	return raft_entries_commit(s, snapshot->index);
}

void raft_snapshot_failed(struct raft_server *s)
{
	if (raft_name_is_null(s->incoming.sender))
		return;
	s->incoming.is_loading = false;
	s->incoming.offset = 0;
	send_reply(s, s->incoming.sender, 0);
}
