/* progress: see progress.h. */
#include "lib/core/raft/state/progress.h"

#include <assert.h>

void raft_progress_enter(const struct raft_server *s, struct raft_peer *p, enum raft_progress_state state, raft_index next_index)
{
	assert(next_index > 0);
	assert(next_index <= s->log.last + 1);
	p->next_index = next_index;
	p->replication.state = state;
	p->replication.probe_is_sent = false;
	inflight_clear(&p->replication.inflight);
}

void raft_progress_pause(const struct raft_server *s, struct raft_peer *p)
{
	raft_progress_enter(s, p, RAFT_PROBE, p->match_index + 1);
	p->replication.probe_is_sent = true;
}

/* Figure 2: nextIndex starts just after the end of the leader's log.  matchIndex starts at 0, because nothing is known. */
void raft_progress_reset(const struct raft_server *s, struct raft_peer *p)
{
	raft_progress_enter(s, p, RAFT_PROBE, s->log.last + 1);
	p->match_index = 0;
	p->identity.reported_incarnation = p->identity.configured_incarnation;
	p->identity.alive_until_ns = 0;
	p->replication.commit_sent = 0;
	p->replication.rejections = 0;
	p->outgoing.snapshot.index = 0;
	p->outgoing.offset = 0;
	p->confirmation = (struct read_confirmation){};
	p->sent_without_round = 0;
	catch_up_start(&p->catch_up, s->log.last, s->now_ns);
}

void raft_progress_start_term(struct raft_server *s)
{
	for (uint32_t i = 0; i < s->peer_count; i++) {
		struct raft_peer *p = &s->peer[i];

		raft_progress_reset(s, p);
		p->replied_ns = s->now_ns;
		catch_up_start(&p->catch_up, s->leadership.first_index, s->now_ns);
	}
}

/* An initial member reports its incarnation until it is confirmed, and then 0. */
static bool may_be_same_directory(const struct raft_peer_identity *peer, uint64_t incarnation)
{
	return peer->reported_incarnation == 0 || (incarnation == 0 && peer->configured_incarnation == 0);
}

bool raft_progress_set_incarnation(const struct raft_server *s, struct raft_peer *p, uint64_t incarnation)
{
	if (incarnation != p->identity.reported_incarnation) {
		/* Each late reply of a former directory would make the leader send its whole log again. */
		if (s->now_ns < p->identity.alive_until_ns && !may_be_same_directory(&p->identity, incarnation))
			return false;
		raft_progress_reset(s, p);
		p->identity.reported_incarnation = incarnation;
	}
	p->identity.alive_until_ns = s->now_ns + s->options.heartbeat_ns;
	return true;
}
