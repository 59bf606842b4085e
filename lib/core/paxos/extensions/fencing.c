/* fencing: see fencing.h. */
#include "lib/core/paxos/extensions/fencing.h"
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/identity.h"
#include "lib/core/paxos/state/progress.h"

/* --- Which incarnation is the newest --- */

static void send_challenge(struct paxos_fencing *fencing, struct paxos_peer *p)
{
	struct paxos_server *s = fencing->server;
	struct paxos_hello_request *request = &p->hello_request;
	struct paxos_message *m;

	if (request->nonce != 0 && s->now_ns < request->retry_ns)
		return;
	if (request->nonce == 0) {
		/* The clock makes the nonce differ from those before a restart. */
		uint64_t clock = s->now_ns % (PAXOS_SLOT_MAX / 2) + PAXOS_NO_NONCE;

		request->nonce = fencing->last_nonce = paxos_max(clock, fencing->last_nonce) + 1;
	}
	request->retry_ns = s->now_ns + s->options.heartbeat_ns;
	m = paxos_send(s, p->name, PAXOS_HELLO);
	m->incarnation = s->options.incarnation;
	m->nonce = request->nonce;
	m->after_persist = true;
}

static void expect_incarnation(struct paxos_peer *p, uint64_t incarnation, bool is_in_doubt)
{
	p->hello_request = (struct paxos_hello_request){ .incarnation = incarnation, .is_in_doubt = is_in_doubt };
	if (incarnation != 0 && incarnation != p->identity.incarnation)
		p->has_promised = false;
}

void paxos_fencing_hello_answered(struct paxos_fencing *fencing, struct paxos_peer *p, uint64_t incarnation, bool may_have_voted)
{
	if (may_have_voted)
		expect_incarnation(p, 0, false);
	else if (incarnation != p->hello_request.incarnation)
		expect_incarnation(p, incarnation, p->hello_request.incarnation != 0);
	if (p->hello_request.is_in_doubt)
		send_challenge(fencing, p);
}

void paxos_fencing_receive_hello_reply(struct paxos_peer *p, const struct paxos_message *m)
{
	if (p->hello_request.nonce != 0 && m->nonce == p->hello_request.nonce)
		expect_incarnation(p, m->incarnation, false);
}

/* --- The filter --- */

/* A late reply of the lost incarnation would make the leader send its log again. */
static bool another_incarnation_is_running(const struct paxos_server *s, const struct paxos_peer *p, uint64_t incarnation)
{
	bool is_another = p->identity.incarnation != 0 && p->identity.incarnation != incarnation;

	return is_another && paxos_is_leader(s) && p->has_replied && !paxos_peer_is_silent(s, p);
}

static bool admits_sender(struct paxos_fencing *fencing, const struct paxos_message *m)
{
	struct paxos_server *s = fencing->server;
	struct paxos_peer *p = paxos_peer_find(s, m->peer);

	if (!p)
		return true;
	if (another_incarnation_is_running(s, p, m->incarnation))
		return false;
	if (p->hello_request.incarnation == 0 || (p->hello_request.incarnation == m->incarnation && !p->hello_request.is_in_doubt))
		return true;
	if (paxos_incarnation_is_named(s, m->peer, m->incarnation))
		return true;
	send_challenge(fencing, p);
	return false;
}

static bool admits_proposer(struct paxos_server *s, const struct paxos_message *m)
{
	const struct paxos_incarnation *known = paxos_incarnation_find(s, m->peer);

	if (known && known->member.incarnation == m->incarnation)
		return true;
	if (known && !paxos_incarnation_is_named(s, m->peer, m->incarnation))
		return false;
	/* A named incarnation is recorded too, because it may have a ballot to finish after its removal. */
	if (known || !m->pre)
		paxos_incarnation_record(s, m->peer, m->incarnation);
	return true;
}

bool paxos_fencing_admits(struct paxos_fencing *fencing, const struct paxos_message *m)
{
	if (m->incarnation == 0)
		return true;
	if (m->type == PAXOS_PREPARE || m->type == PAXOS_ACCEPT)
		return admits_sender(fencing, m) && admits_proposer(fencing->server, m);
	if (m->type == PAXOS_PROMISE || m->type == PAXOS_ACCEPTED)
		return admits_sender(fencing, m);
	return true;
}
