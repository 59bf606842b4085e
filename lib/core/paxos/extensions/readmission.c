/* readmission: see readmission.h. */
#include "lib/core/paxos/extensions/readmission.h"
#include "lib/core/paxos/extensions/roles.h"
#include "lib/core/paxos/state/cluster.h"
#include "lib/core/paxos/state/quorum.h"

enum { HELLOS_WITH_LEADER_MAX = 60 };   /* heartbeats: three seconds by default */

/* --- The decision --- */

static bool is_undecided(const struct paxos_server *s)
{
	return !s->self.is_original && !s->self.may_have_voted;
}

static bool is_voter_in_force(const struct paxos_server *s, const struct paxos_peer *p)
{
	const struct paxos_member *member = paxos_config_find(paxos_config_in_force(s), p->name);

	return member && member->voter;
}

/*
 * True if all voters have replied, and none knows an earlier incarnation.  The log that this server has received may end at a
 * time when the voters were others, or it was the only one.  So only the initial voters count, and a joiner needs at least one.
 */
static bool is_sure(const struct paxos_server *s)
{
	bool has_evidence = s->options.initial.count > 0;

	if (s->self.may_have_voted || paxos_epoch(s) > 0)
		return false;
	for (const struct paxos_peer *p = s->peer; p < s->peer + s->peer_count; p++) {
		if (!is_voter_in_force(s, p))
			continue;
		if (!p->hello_reply.is_received)
			return false;
		has_evidence = true;
	}
	return has_evidence;
}

static bool is_proved_original(const struct paxos_server *s)
{
	const struct paxos_config *config = paxos_config_in_force(s);
	const struct paxos_member *self = paxos_config_find(config, s->self.name);
	paxos_member_set lost = 0;

	if (s->options.founding)
		return true;
	if (!self || !is_sure(s))
		return false;
	for (const struct paxos_peer *p = s->peer; p < s->peer + s->peer_count; p++) {
		const struct paxos_member *member = paxos_config_find(config, p->name);

		if (p->hello_reply.is_unsure)
			return false;
		if (member && p->hello_reply.needs_readmission)
			lost |= paxos_member_bit(config, member);
	}
	if (lost == 0)
		return true;
	/* A joiner would record the lost peers' new directories, and ignore their originals if those return.  Its promotion names it. */
	return s->options.initial.count > 0 && paxos_intersects_all_quorums(s, config, lost | paxos_member_bit(config, self));
}

static void decide(struct paxos_server *s)
{
	if (s->self.is_original || !is_proved_original(s))
		return;
	s->self.is_original = true;
	s->out->votes = true;
	s->self.original_record = paxos_request_persist(s);
	/* If one of these peers returns with another incarnation, it has lost its disk. */
	for (const struct paxos_peer *p = s->peer; p < s->peer + s->peer_count; p++)
		if (p->hello_reply.is_received)
			paxos_incarnation_record_first(s, p->name, p->hello_reply.incarnation);
}

void paxos_readmission_start(struct paxos_readmission *readmission)
{
	decide(readmission->server);
}

/* A server that a configuration names with its incarnation votes without any reply. */
static bool awaits_replies(const struct paxos_server *s)
{
	return is_undecided(s) && !paxos_incarnation_is_named(s, s->self.name, s->options.incarnation);
}

const char *paxos_readmission_awaited_voter(const struct paxos_readmission *readmission, size_t number)
{
	const struct paxos_server *s = readmission->server;

	if (!awaits_replies(s))
		return nullptr;
	for (const struct paxos_peer *p = s->peer; p < s->peer + s->peer_count; p++)
		if (is_voter_in_force(s, p) && !p->hello_reply.is_received && number-- == 0)
			return p->name;
	return nullptr;
}

const struct paxos_peer *paxos_readmission_conflicting_peer(const struct paxos_readmission *readmission)
{
	const struct paxos_server *s = readmission->server;

	for (uint32_t i = 0; i < s->peer_count && awaits_replies(s); i++)
		if (s->peer[i].hello_reply.has_other_quorums)
			return &s->peer[i];
	return nullptr;
}

/* --- Hellos --- */

/* A voter that is down for good never replies.  If the others have a leader, readmission does not need that voter. */
static bool requests_readmission(const struct paxos_readmission *readmission)
{
	const struct paxos_server *s = readmission->server;

	return s->self.may_have_voted || (readmission->hellos_with_leader > HELLOS_WITH_LEADER_MAX && !paxos_only_learns(s));
}

static void send_hello(struct paxos_readmission *readmission, const struct paxos_peer *p)
{
	struct paxos_message *m = paxos_send(readmission->server, p->name, PAXOS_HELLO);

	m->incarnation = readmission->server->options.incarnation;
	m->fresh = true;
	m->known = requests_readmission(readmission);
	m->after_persist = true;
}

static bool needs_hellos(const struct paxos_server *s)
{
	/* A pending configuration is not enough.  It may never be chosen, and the next leader must get the request again. */
	if (s->peer_count == 0 || paxos_self_is_named(s))
		return false;
	/* A mere learner needs no readmission.  It still collects the replies, because the others wait while it is unsure. */
	return !paxos_only_learns(s) || !s->self.may_have_voted;
}

void paxos_readmission_tick(struct paxos_readmission *readmission)
{
	const struct paxos_server *s = readmission->server;

	if (s->self.is_original || s->now_ns < readmission->hello_ns)
		return;
	readmission->hellos_with_leader += paxos_knows_leader(s);
	if (!needs_hellos(s)) {
		readmission->hello_ns = 0;
		return;
	}
	readmission->hello_ns = s->now_ns + s->options.heartbeat_ns;
	for (const struct paxos_peer *p = s->peer; p < s->peer + s->peer_count; p++) {
		bool reply_is_final = p->hello_reply.is_received && !p->hello_reply.is_unsure && !p->hello_reply.needs_readmission;

		if (!reply_is_final || requests_readmission(readmission))
			send_hello(readmission, p);
	}
}

static bool is_sending_hellos(const struct paxos_readmission *readmission)
{
	return !readmission->server->self.is_original && readmission->hello_ns != 0;
}

uint64_t paxos_readmission_deadline(const struct paxos_readmission *readmission)
{
	return is_sending_hellos(readmission) ? readmission->hello_ns : UINT64_MAX;
}

void paxos_readmission_members_changed(struct paxos_readmission *readmission)
{
	if (readmission->server->peer_count > 0 && readmission->hello_ns == 0)
		readmission->hello_ns = readmission->server->now_ns + 1;
}

/* --- Replies.  Their field `round` has the incarnation that sent the hello. --- */

/* Returns true if the reply reports that an earlier incarnation may have voted. */
static bool send_hello_reply(struct paxos_server *s, const char *peer, uint64_t incarnation, uint64_t nonce)
{
	const struct paxos_incarnation *recorded = paxos_incarnation_find(s, peer);
	struct paxos_message *reply = paxos_send(s, peer, PAXOS_HELLO_OK);

	reply->after_persist = true;
	reply->round = incarnation;
	reply->nonce = nonce ? nonce : PAXOS_NO_NONCE;
	reply->stranger = recorded && recorded->member.incarnation != incarnation;
	reply->known = reply->stranger || paxos_epoch(s) > 0;

	reply->incarnation = s->options.incarnation;
	reply->fresh = !s->self.is_original;
	reply->forgot = !s->self.is_original && s->self.may_have_voted;
	reply->unsure = is_undecided(s) && !is_sure(s);
	reply->quorums = paxos_roles_base_digest(s);
	reply->abstains = !paxos_has_role(s, PAXOS_ACCEPTOR);
	return reply->known;
}

bool paxos_readmission_receive_hello(struct paxos_readmission *readmission, const struct paxos_message *m)
{
	struct paxos_server *s = readmission->server;
	struct paxos_peer *p = paxos_peer_find(s, m->peer);
	bool may_have_voted = send_hello_reply(s, m->peer, m->incarnation, m->nonce), is_first_hello;

	if (!p)
		return false;
	/* A peer that has just started gets a hello immediately, but only once: each hello would cause another. */
	is_first_hello = !may_have_voted && p->hello_request.incarnation != m->incarnation;
	if (is_first_hello && is_sending_hellos(readmission) && !p->hello_reply.is_received)
		send_hello(readmission, p);
	paxos_fencing_hello_answered(readmission->fencing, p, m->incarnation, may_have_voted);
	if (!m->known || !paxos_is_leader(s))
		return false;
	p->membership.applicant = m->incarnation;
	return true;
}

/* Initial members with different quorums must not start a cluster. */
static bool has_other_quorums(const struct paxos_server *s, const struct paxos_message *reply)
{
	return reply->quorums && s->options.initial.count > 0 && reply->quorums != paxos_roles_base_digest(s);
}

/* A joiner with quorum options must not propose before the configuration states those of the cluster. */
static bool awaits_stated_quorums(const struct paxos_server *s, const struct paxos_message *reply)
{
	return reply->quorums && s->options.initial.count == 0 && s->self.requested_quorums && !paxos_config_in_force(s)->stated;
}

/* The peers that got the reply `unsure` then need not wait for their timers. */
static void repeat_hello_replies(struct paxos_server *s)
{
	for (const struct paxos_peer *p = s->peer; p < s->peer + s->peer_count; p++)
		if (p->hello_request.incarnation != 0)
			send_hello_reply(s, p->name, p->hello_request.incarnation, 0);
}

bool paxos_readmission_receive_hello_reply(struct paxos_readmission *readmission, struct paxos_peer *p,
					   const struct paxos_message *m)
{
	struct paxos_server *s = readmission->server;
	struct paxos_hello_reply *reply = &p->hello_reply;
	bool was_sure = is_sure(s);

	if (m->round != s->options.incarnation)
		return false;
	paxos_fencing_receive_hello_reply(p, m);
	if (s->self.is_original)
		return false;
	reply->has_other_quorums = has_other_quorums(s, m);
	reply->has_other_size = reply->has_other_quorums && !s->self.requested_quorums && paxos_roles_is_majority_digest(m->quorums);
	reply->is_received = m->known || (!reply->has_other_quorums && !awaits_stated_quorums(s, m));
	if (!reply->is_received)
		return false;
	reply->is_unsure = m->fresh && m->unsure;
	reply->needs_readmission = m->fresh && m->forgot;
	reply->incarnation = m->incarnation;
	s->self.may_have_voted |= m->known;
	decide(s);
	if (!was_sure && is_sure(s))
		repeat_hello_replies(s);
	return s->self.is_original;
}
