/* read: see read.h. */
#include "lib/core/paxos/extensions/read.h"
#include "lib/core/paxos/rules/replication.h"
#include "lib/core/paxos/state/output.h"
#include "lib/core/paxos/state/progress.h"
#include "lib/core/paxos/state/quorum.h"

/* --- The lease --- */

static uint64_t lease_start_of(const struct paxos_server *s, const struct paxos_peer *p)
{
	return p ? p->confirmation.started_ns : s->now_ns;
}

/*
 * The lease starts when the leader sends a heartbeat, and the quiet period only when that arrives.  The lease is also shorter by
 * a tenth of the election timeout.  So it is safe unless one clock gains more than 1/9 on another, or stops with its process.
 */
static bool lease_holds(const struct paxos_reads *reads, uint64_t now_ns)
{
	const struct paxos_server *s = reads->server;
	uint64_t duration_ns = election_timer_quiet_ns(&s->timer) - s->options.election_min_ns / 10, start_ns;

	if (!s->options.lease_reads || transfer_voids_lease(reads->transfer))
		return false;
	start_ns = paxos_joint_quorum_value(s, PAXOS_PHASE_2, lease_start_of);
	return start_ns > 0 && now_ns < start_ns + duration_ns;
}

bool paxos_read_is_local(const struct paxos_reads *reads, uint64_t now_ns)
{
	return paxos_is_leader(reads->server) && paxos_has_recovered(reads->server) && lease_holds(reads, now_ns);
}

/* --- Confirmations --- */

static void start_confirmation(struct paxos_reads *reads)
{
	read_batches_start_round(&reads->batches, reads->server->now_ns);
	reads->server->leadership.confirmation = reads->batches.round;
}

/* Heartbeats carry a number only while a batch or the lease depends on the replies. */
static void end_confirmation(struct paxos_server *s)
{
	if (!s->options.lease_reads)
		s->leadership.confirmation = 0;
}

static uint64_t confirmation_of(const struct paxos_server *s, const struct paxos_peer *p)
{
	return p ? p->confirmation.round : s->leadership.confirmation;
}

static bool quorum_has_confirmed(const struct paxos_reads *reads)
{
	assert(read_batches_are_sealed(&reads->batches));
	return paxos_joint_quorum_value(reads->server, PAXOS_PHASE_2, confirmation_of) >= reads->batches.sealed_round;
}

/* A silent voter gets the number with the next heartbeat. */
static void request_confirmation(struct paxos_server *s)
{
	for (uint32_t i = 0; i < s->peer_count; i++)
		if (s->peer[i].is_voter && !paxos_peer_is_silent(s, &s->peer[i]))
			paxos_send_chosen(s, &s->peer[i]);
}

void paxos_read_heartbeat(struct paxos_reads *reads)
{
	if (reads->server->options.lease_reads)
		start_confirmation(reads);
}

/* A lease rests on a durable promise.  The reply does not wait for that, or a slow disk would depose the leader. */
void paxos_read_confirm_leader(const struct paxos_reads *reads, const struct paxos_message *heartbeat, struct paxos_message *reply)
{
	const struct paxos_server *s = reads->server;

	if (!s->options.lease_reads || paxos_is_durable(s, s->promise_record))
		reply->round = heartbeat->round;
}

/* --- Batches --- */

static void release_sealed_batches(struct paxos_reads *reads)
{
	struct paxos_server *s = reads->server;

	s->out->reads_confirmed = read_batches_confirm(&reads->batches);
	s->out->read_slot = reads->batches.sealed_index;
	end_confirmation(s);
}

static void serve_waiting_batches(struct paxos_reads *reads)
{
	struct paxos_server *s = reads->server;
	bool has_lease;

	assert(paxos_is_leader(s));
	if (!read_batches_can_seal(&reads->batches) || !paxos_has_recovered(s))
		return;
	has_lease = lease_holds(reads, s->now_ns);
	if (!has_lease)
		start_confirmation(reads);
	read_batches_seal(&reads->batches, s->chosen_upto);
	/* The leader alone may be a quorum. */
	if (has_lease || quorum_has_confirmed(reads))
		release_sealed_batches(reads);
	else
		request_confirmation(s);
}

enum paxos_refusal paxos_read_request(struct paxos_reads *reads)
{
	if (!paxos_is_leader(reads->server))
		return PAXOS_NOT_LEADER;
	reads->server->out->read = read_batches_add(&reads->batches);
	serve_waiting_batches(reads);
	return PAXOS_TAKEN;
}

void paxos_read_advance(struct paxos_reads *reads)
{
	if (read_batches_are_sealed(&reads->batches) && quorum_has_confirmed(reads))
		release_sealed_batches(reads);
	serve_waiting_batches(reads);
}

void paxos_read_receive_reply(struct paxos_reads *reads, struct paxos_peer *p, const struct paxos_message *accepted)
{
	if (read_batches_acknowledge(&reads->batches, &p->confirmation, accepted->round))
		paxos_read_advance(reads);
}

void paxos_read_abort(struct paxos_reads *reads)
{
	reads->server->out->reads_lost = read_batches_abort(&reads->batches);
	end_confirmation(reads->server);
}
