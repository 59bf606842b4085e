/*
 * member: join, promotion, leave, and letting in anew, one change at a time.
 *
 * Changes go through the log (config.c has why that is safe whatever they are). One at a time, and none before all that
 * phase 1 found is chosen: each is made from the one in force, and where another came before it in the log it is void.
 */
#include "lib/core/paxos/core.h"

#include <assert.h>
#include <string.h>

static uint64_t synced_of(const struct paxos *c, const struct paxos_peer *p)
{
	return (p ? p->synced_epoch : paxos_durable_epoch(c)) == paxos_epoch(c);
}

enum paxos_refusal paxos_may_change(const struct paxos *c)
{
	if (c->state != PAXOS_LEADS)
		return PAXOS_NOT_LEADER;
	if (paxos_transferring(c))
		return PAXOS_TRANSFERRING;
	if (c->chosen < c->found)
		return PAXOS_TOO_EARLY;
	/* Registers follow a change before the next one comes, or nobody might have them any more (sync.c). */
	if (paxos_config_pending(c) || !paxos_reach(c, paxos_in_force(c), PAXOS_PHASE_2, synced_of))
		return PAXOS_CHANGE_PENDING;
	return PAXOS_TAKEN;
}

enum paxos_refusal paxos_change(struct paxos *c, struct paxos_config *config, const struct paxos_member *was)
{
	const struct paxos_config *chosen = paxos_config_chosen(c);
	struct paxos_quorums before = *paxos_quorums_now(c);
	/* An older release has changed the voters.  A joiner with count1 alone may have used the least count2 since. */
	bool derived = !chosen->stated && chosen->epoch > 0 && before.count1;

	if (derived)
		before = (struct paxos_quorums){ .count1 = before.count1, .least = true };
	config->version++;
	if (was || derived) {
		config->epoch++;
		config->changed = was ? *was : (struct paxos_member){ .voter = false };
		config->quorums_before = paxos_quorums_complete(before, paxos_voters(chosen));
	}
	if (!paxos_append(c, config))
		return PAXOS_LOG_FULL;
	paxos_replicate_all(c);
	return PAXOS_TAKEN;
}

/* --- What is asked for --- */

enum paxos_refusal paxos_join(struct paxos *c, const char *name)
{
	struct paxos_config config = paxos_next_config(c);
	enum paxos_refusal refused = paxos_may_change(c);
	struct paxos_member *m;

	assert(name[0]);
	if (refused)
		return refused;
	if (paxos_config_find(&config, name))
		return PAXOS_ALREADY;
	if (config.count == PAXOS_MEMBERS_MAX)
		return PAXOS_TOO_MANY;
	m = &config.member[config.count++];
	memset(m, 0, sizeof(*m));
	paxos_name_set(m->name, name);
	/* What it could never become it need not begin. */
	m->voter = true;
	if (!paxos_quorums_meet(paxos_quorums_of(c, &config), &config))
		return PAXOS_QUORUMS;
	m->voter = false;
	return paxos_change(c, &config, NULL);
}

/*
 * Those who are left have to be a quorum as they are now: who is not heard may have lost its disk, and one of two cannot let the
 * other in.  And one of them has to lead.
 */
enum paxos_refusal paxos_may_go_on(struct paxos *c, const struct paxos_config *config)
{
	/* A new leader has not heard them all. */
	bool early = c->now_ns - c->campaign_ns < c->options.election_min_ns, leads = false, unheard = false;
	const char *missing = NULL;
	uint64_t set = 0;

	for (uint32_t i = 0; i < config->count; i++) {
		const struct paxos_member *m = &config->member[i];
		const struct paxos_peer *p = paxos_peer_find(c, m->name);

		unheard |= p && !p->answered;
		leads |= !p || (p->answered && !p->passive && (m->voter || !p->incarnation));
		if (m->voter && (!p || (p->answered && !paxos_is_silent(c, p))) && paxos_counts(c, p, m))
			set |= UINT64_C(1) << i;
		else if (m->voter && !missing)
			missing = p ? p->name : c->id;
	}
	if (!leads)
		return unheard && early ? PAXOS_TOO_EARLY : PAXOS_LAST_PROPOSER;
	if (paxos_is_quorum(c, config, PAXOS_PHASE_1, set) && paxos_is_quorum(c, config, PAXOS_PHASE_2, set))
		return PAXOS_TAKEN;
	c->out->missing = missing;
	return early ? PAXOS_TOO_EARLY : missing ? PAXOS_MISSING : PAXOS_QUORUMS;
}

enum paxos_refusal paxos_leave(struct paxos *c, const char *name)
{
	struct paxos_config config = paxos_next_config(c);
	const struct paxos_member *m = paxos_config_find(&config, name);
	enum paxos_refusal refused = paxos_may_change(c);
	struct paxos_member was;
	size_t at;

	if (refused || !m)
		return refused ? refused : PAXOS_NO_SUCH_MEMBER;
	was = *m;
	if (was.voter && paxos_voters(&config) == 1)
		return PAXOS_LAST_VOTER;
	at = (size_t)(m - config.member);
	config.count--;
	memmove(&config.member[at], &config.member[at + 1], (config.count - at) * sizeof(*config.member));
	refused = paxos_may_go_on(c, &config);
	if (!refused && was.voter && paxos_quorums_wrong(paxos_quorums_of(c, &config), &config))
		return PAXOS_QUORUMS;
	return refused ? refused : paxos_change(c, &config, was.voter ? &was : NULL);
}

/* --- What nobody has to ask for --- */

paxos_slot paxos_has(const struct paxos *c, const struct paxos_peer *p)
{
	if (p->chosen + 1 < c->from)
		return p->chosen;
	return p->match > p->chosen ? p->match : p->chosen;
}

/*
 * Rounds of replication, as Raft's (dissertation 4.2.1): a learner is ready once the last one took less than an election
 * timeout.  With a slow disk or link no round is that short under load, so a steady lag is enough.
 */
void paxos_catch_up(struct paxos *c, struct paxos_peer *p)
{
	uint64_t took = c->now_ns - p->catchup_ns, timeout = c->options.election_min_ns;

	if (!p->learner || paxos_has(c, p) < p->catchup_slot)
		return;
	p->caught_up = took <= timeout || (took <= p->catchup_took_ns + timeout && p->catchup_took_ns <= took + timeout);
	p->catchup_took_ns = took;
	p->catchup_slot = c->slots.last;
	p->catchup_ns = c->now_ns;
}

static bool set_member(struct paxos *c, const struct paxos_peer *p, bool voter, uint64_t incarnation)
{
	struct paxos_config config = paxos_next_config(c);
	struct paxos_member was = { .voter = false };

	for (uint32_t i = 0; i < config.count; i++) {
		if (!paxos_name_is(p->name, config.member[i].name))
			continue;
		was = config.member[i];
		config.member[i].voter = voter;
		config.member[i].incarnation = incarnation;
	}
	if (voter && !paxos_quorums_meet(paxos_quorums_of(c, &config), &config))
		return false;
	return paxos_change(c, &config, was.voter || voter ? &was : NULL) == PAXOS_TAKEN;
}

/*
 * A voter without its disk: not the incarnation that its vote was given to, and it says so.  Or a proposer that is no
 * acceptor, whose answers name no incarnation: it may have used its ballots before.
 */
static bool is_to_be_let_in(const struct paxos *c, const struct paxos_peer *p)
{
	const struct paxos_member *m = paxos_config_find(paxos_config_latest(c), p->name);

	if (!m || !p->answered || paxos_is_silent(c, p) || (!m->voter && p->incarnation))
		return false;
	return (m->incarnation && p->incarnation && p->incarnation != m->incarnation) ||
	       (p->let_in && p->unborn && m->incarnation != p->let_in &&
		(p->incarnation == p->let_in || !p->incarnation));
}

/* Most of the time there is nobody. */
static bool may_need_change(const struct paxos_peer *p)
{
	return p->learner ? p->caught_up || p->let_in : p->let_in || p->unlike;
}

/* An acceptor that has caught up becomes a voter, as the incarnation that it is; one that lost its disk a learner. */
void paxos_tend(struct paxos *c)
{
	bool any = false;

	for (uint32_t i = 0; i < c->peers; i++)
		any |= may_need_change(&c->peer[i]);
	if (!any || paxos_may_change(c) != PAXOS_TAKEN)
		return;
	for (uint32_t i = 0; i < c->peers; i++) {
		struct paxos_peer *p = &c->peer[i];
		bool ready = p->learner && p->caught_up && !paxos_is_silent(c, p) && (p->incarnation || !p->unborn);

		if (ready && !p->abstains && set_member(c, p, true, p->incarnation))
			return;
		if (!may_need_change(p))
			continue;
		if (is_to_be_let_in(c, p) && set_member(c, p, false, p->incarnation ? p->incarnation : p->let_in))
			return;
		p->unlike = paxos_is_silent(c, p) || is_to_be_let_in(c, p);
	}
}

/*
 * A removed leader goes on until that is chosen.  Then the others are told, and the one that has most is told to go
 * ahead, so that nobody waits for a timeout.
 */
void paxos_step_out(struct paxos *c)
{
	struct paxos_peer *next;

	if (c->state != PAXOS_LEADS || c->voter || paxos_config_pending(c) || c->chosen < c->found)
		return;
	/* One that is no acceptor may lead.  A learner that will be a voter hands over if it can: only another promotes it. */
	next = paxos_best_voter(c);
	if (c->learner && (!(c->options.roles & PAXOS_ACCEPTOR) || (!next && paxos_may_campaign(c))))
		return;
	if (next)
		paxos_send_prepare_now(c, next);
	paxos_become_follower(c, "");
}
