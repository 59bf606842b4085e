/* send_snapshot: see send_snapshot.h. */
#include "lib/core/raft/rules/send_snapshot.h"
#include "lib/core/raft/state/output.h"
#include "lib/core/raft/state/progress.h"

#include <assert.h>

enum { BACKOFF_MAX = 16 };      /* election timeouts between two copies of a chunk */

/* Figure 13, "Arguments".  The shell adds the data, and sets `done`. */
static void send_chunk(struct raft_server *s, struct raft_peer *p)
{
	struct raft_message *m = raft_send(s, p->name, RAFT_INSTALL_SNAPSHOT);

	m->last_included_index = p->outgoing.snapshot.index;
	m->last_included_term = p->outgoing.snapshot.term;
	m->offset = p->outgoing.offset;
	m->after_persist = s->leadership.vote_is_volatile;
	p->outgoing.sent_ns = s->now_ns;
}

static void move_to_offset(const struct raft_server *s, struct raft_outgoing_snapshot *outgoing, uint64_t offset)
{
	outgoing->offset = offset;
	outgoing->timeout_ns = s->options.election_min_ns;
}

static bool can_resume(const struct raft_server *s, const struct raft_outgoing_snapshot *outgoing)
{
	raft_index index = outgoing->snapshot.index;

	if (index == 0)
		return false;
	if (index == s->snapshot.index)
		return outgoing->snapshot.bytes == s->snapshot.bytes;
	return index == s->previous_snapshot.index && index + 1 >= s->log.first;
}

void raft_send_snapshot(struct raft_server *s, struct raft_peer *p)
{
	struct raft_outgoing_snapshot *outgoing = &p->outgoing;

	assert(s->snapshot.index > 0);
	assert(s->snapshot.index + 1 >= s->log.first);
	raft_progress_enter(s, p, RAFT_SNAPSHOT, p->next_index);
	if (!can_resume(s, outgoing)) {
		outgoing->snapshot = s->snapshot;
		outgoing->offset = 0;
	}
	move_to_offset(s, outgoing, outgoing->offset);
	send_chunk(s, p);
}

/* The chunk may be lost, or the follower may still be loading, so the timeout doubles.  A dead follower gets only heartbeats. */
void raft_retry_snapshot(struct raft_server *s, struct raft_peer *p)
{
	struct raft_outgoing_snapshot *outgoing = &p->outgoing;

	if (raft_peer_is_silent(s, p) || s->now_ns - outgoing->sent_ns < outgoing->timeout_ns)
		return;
	if (!can_resume(s, outgoing)) {
		raft_send_snapshot(s, p);
		return;
	}
	if (outgoing->timeout_ns < BACKOFF_MAX * s->options.election_min_ns)
		outgoing->timeout_ns *= 2;
	send_chunk(s, p);
}

/* Only a greater offset sends a chunk, so a repeated reply cannot start a second stream.  A smaller one waits for the retry. */
bool raft_receive_snapshot_reply(struct raft_server *s, struct raft_peer *p, const struct raft_message *reply)
{
	struct raft_outgoing_snapshot *outgoing = &p->outgoing;

	if (p->replication.state != RAFT_SNAPSHOT)
		return false;
	if (!can_resume(s, outgoing)) {
		raft_send_snapshot(s, p);
	} else if (reply->offset < outgoing->offset) {
		move_to_offset(s, outgoing, reply->offset);
	} else if (reply->offset >= outgoing->snapshot.bytes) {
		raft_progress_enter(s, p, RAFT_PROBE, outgoing->snapshot.index + 1);
		outgoing->snapshot.index = 0;
		return true;
	} else if (reply->offset > outgoing->offset) {
		move_to_offset(s, outgoing, reply->offset);
		send_chunk(s, p);
	}
	return false;
}
