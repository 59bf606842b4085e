/* acceptor: see acceptor.h. */
#include "lib/core/paxos/registers/acceptor.h"
#include "lib/core/paxos/registers/epoch.h"
#include "lib/core/paxos/registers/requests.h"
#include "lib/core/paxos/registers/table.h"
#include "lib/core/paxos/state/ballots.h"
#include "lib/core/paxos/state/identity.h"

static struct paxos_message *send_reply(struct paxos_server *s, const struct paxos_message *m,
					const struct paxos_register_state *reg, enum paxos_message_type type)
{
	struct paxos_message *reply = paxos_send(s, m->peer, type);

	reply->ballot = m->ballot;
	reply->instance = reg->name;
	reply->epoch = paxos_epoch(s);
	reply->after_persist = type != PAXOS_NACK && paxos_has_unflushed_records(s);
	paxos_sign_vote(s, reply);
	return reply;
}

/* Returns the register if this server may vote for the request's ballot.  P1a forbids that after a higher promise. */
static struct paxos_register_state *admit(struct paxos_registers *r, const struct paxos_message *m)
{
	struct paxos_server *s = r->server;
	struct paxos_register_state *reg;

	if (!paxos_acts_as_acceptor(s) || m->epoch != paxos_epoch(s) || !paxos_is_synced(s) || !paxos_sender_owns_ballot(m))
		return nullptr;
	reg = paxos_table_open(r, m->instance, PAXOS_REGISTERS_MAX);
	if (reg && paxos_ballot_cmp(&reg->promised, &m->ballot) > 0) {
		send_reply(s, m, reg, PAXOS_NACK)->promised = reg->promised;
		return nullptr;
	}
	return reg;
}

/* Phase 1b */
void paxos_register_receive_prepare(struct paxos_registers *r, const struct paxos_message *m)
{
	struct paxos_register_state *reg = admit(r, m);
	struct paxos_register *reported;

	if (!reg)
		return;
	if (!paxos_ballot_is(&m->ballot, &reg->promised)) {
		reg->promised = m->ballot;
		paxos_register_persist(r, reg);
	}
	reported = &send_reply(r->server, m, reg, PAXOS_PROMISE)->accepted;
	/* A chosen value may have been learned without its ballot.  The request's own ballot makes the proposer adopt it. */
	reported->accepted = reg->is_chosen ? m->ballot : reg->accepted;
	reported->change = reg->is_mutable && !reg->is_chosen;
}

/* Phase 2b */
void paxos_register_receive_accept(struct paxos_registers *r, const struct paxos_message *m)
{
	struct paxos_register_state *reg = admit(r, m);

	if (!reg)
		return;
	if (!paxos_ballot_is(&m->ballot, &reg->accepted)) {
		reg->promised = reg->accepted = m->ballot;
		reg->is_mutable = m->change && !reg->is_chosen;
		/* A chosen value is kept.  A proposal with another value can no longer reach a quorum. */
		paxos_register_persist(r, reg)->take = !reg->is_chosen;
	}
	send_reply(r->server, m, reg, PAXOS_ACCEPTED);
}

/* The chosen value replaces the accepted one, which may come from a lower ballot and differ. */
void paxos_register_receive_chosen(struct paxos_registers *r, const struct paxos_message *m)
{
	struct paxos_register_state *reg = paxos_table_open(r, m->instance, PAXOS_REGISTERS_MAX);

	if (!reg || reg->is_chosen || m->change || (reg->accepted.round > 0 && reg->is_mutable))
		return;
	reg->is_chosen = true;
	paxos_register_persist(r, reg)->take = true;
	paxos_requests_finish_chosen(r, reg);
}
