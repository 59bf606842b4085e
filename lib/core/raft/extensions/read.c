/* read: see read.h. */
#include "lib/core/raft/extensions/read.h"
#include "lib/core/raft/rules/replication.h"
#include "lib/core/raft/state/cluster.h"
#include "lib/core/raft/state/entries.h"
#include "lib/core/raft/state/progress.h"

#include <assert.h>

/* --- The lease --- */

static uint64_t round_started_ns(const struct raft_peer *p)
{
	return p->confirmation.started_ns;
}

/*
 * A voter's quiet period lasts 9/10 of the shortest election timeout.  The leader counts from the time when it sent the
 * heartbeat, and gives up another tenth.  So the lease is safe unless one clock gains more than 1/9 on another.  The clock must
 * also run while a process or machine is stopped.
 */
static bool lease_holds(const struct raft_reads *reads, uint64_t now_ns)
{
	const struct raft_server *s = reads->server;
	uint64_t margin_ns = s->options.election_min_ns / 10, sent_ns;

	if (!s->options.lease_reads || !s->options.check_quorum || transfer_voids_lease(reads->transfer))
		return false;
	sent_ns = raft_majority_value(s, now_ns, round_started_ns);
	return sent_ns > 0 && now_ns < sent_ns + election_timer_quiet_ns(&s->timer) - margin_ns;
}

static bool needs_round(const struct raft_reads *reads, uint64_t now_ns)
{
	return !raft_is_sole_voter(reads->server) && !lease_holds(reads, now_ns);
}

bool raft_read_is_local(const struct raft_reads *reads, uint64_t now_ns)
{
	return raft_is_leader(reads->server) && raft_has_committed_in_term(reads->server) && !needs_round(reads, now_ns);
}

/* --- Batches --- */

/* AppendEntries carries the newest round while a batch or the lease depends on the replies. */
static void update_round_of_messages(struct raft_reads *reads)
{
	struct raft_server *s = reads->server;
	bool is_needed = read_batches_are_sealed(&reads->batches) || s->options.lease_reads;

	s->leadership.read_round = is_needed ? reads->batches.round : 0;
}

static void confirm_sealed(struct raft_reads *reads)
{
	struct raft_out *out = reads->server->out;

	out->reads_confirmed = read_batches_confirm(&reads->batches);
	out->read_index = reads->batches.sealed_index;
	update_round_of_messages(reads);
}

static void start_round(struct raft_reads *reads)
{
	struct raft_server *s = reads->server;

	read_batches_start_round(&reads->batches, s->now_ns);
	read_batches_seal(&reads->batches, s->commit_index);
	reads->proof_index = s->log.last + 1;
	update_round_of_messages(reads);
	/* A silent voter gets the round with the next heartbeat. */
	for (uint32_t i = 0; i < s->peer_count; i++)
		if (s->peer[i].is_voter && !raft_peer_is_silent(s, &s->peer[i]))
			raft_send_empty_append(s, &s->peer[i]);
}

static void serve_waiting_batches(struct raft_reads *reads)
{
	struct raft_server *s = reads->server;

	assert(raft_is_leader(s));
	if (!read_batches_can_seal(&reads->batches) || !raft_has_committed_in_term(s))
		return;
	if (needs_round(reads, s->now_ns)) {
		start_round(reads);
		return;
	}
	read_batches_seal(&reads->batches, s->commit_index);
	confirm_sealed(reads);
}

enum raft_refusal raft_read_request(struct raft_reads *reads)
{
	if (!raft_is_leader(reads->server))
		return RAFT_NOT_LEADER;
	reads->server->out->read = read_batches_add(&reads->batches);
	serve_waiting_batches(reads);
	return RAFT_TAKEN;
}

void raft_read_committed(struct raft_reads *reads)
{
	if (read_batches_are_sealed(&reads->batches) && reads->server->commit_index >= reads->proof_index)
		confirm_sealed(reads);
	serve_waiting_batches(reads);
}

void raft_read_abort(struct raft_reads *reads)
{
	uint64_t last = read_batches_abort(&reads->batches);

	if (last == 0)
		return;
	reads->server->out->reads_lost = last;
	update_round_of_messages(reads);
}

/* --- Rounds --- */

void raft_read_heartbeat(struct raft_reads *reads)
{
	struct raft_server *s = reads->server;

	if (s->options.lease_reads) {
		read_batches_start_round(&reads->batches, s->now_ns);
		update_round_of_messages(reads);
	}
	if (!read_batches_are_sealed(&reads->batches))
		return;
	/* A message from before the round that still has no reply is lost. */
	for (uint32_t i = 0; i < s->peer_count; i++)
		s->peer[i].sent_without_round = 0;
}

/*
 * If the request had a round, the follower is an implementation that does not repeat rounds.  The batches then need an entry,
 * and the leader appends a no-op unless another entry is on its way.
 */
static void receive_reply_without_round(struct raft_reads *reads, struct raft_peer *p)
{
	struct raft_server *s = reads->server;

	if (p->sent_without_round > 0) {
		p->sent_without_round--;
		return;
	}
	if (!read_batches_are_sealed(&reads->batches) || !p->is_voter || s->log.last >= reads->proof_index)
		return;
	if (!transfer_is_running(reads->transfer) && raft_entries_append_noop(s))
		raft_replicate_all(s);
}

static uint64_t confirmed_round(const struct raft_peer *p)
{
	return p->confirmation.round;
}

void raft_read_receive_reply(struct raft_reads *reads, struct raft_peer *p, const struct raft_message *reply)
{
	struct read_batches *batches = &reads->batches;

	if (reply->round == 0) {
		receive_reply_without_round(reads, p);
		return;
	}
	/* A rejection without a hint answers a stale request.  This server may have sent it before a restart, with other rounds. */
	if (!reply->success && reply->conflict_index == 0)
		return;
	if (!read_batches_acknowledge(batches, &p->confirmation, reply->round) || !read_batches_are_sealed(batches))
		return;
	if (raft_majority_value(reads->server, batches->round, confirmed_round) < batches->sealed_round)
		return;
	confirm_sealed(reads);
	serve_waiting_batches(reads);
}
