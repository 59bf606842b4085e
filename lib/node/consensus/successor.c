/* successor: see successor.h. */
#include "lib/node/consensus/state.h"

static const uint64_t SLOW_NS = 300 * UINT64_C(1'000'000'000);

/* --- Slow nodes --- */

bool consensus_is_slow(const struct consensus *c, const char *name)
{
	const struct successor *s = &c->successor;

	if (!env_is_self(c->env, name))
		return members_find(&s->slow_peers, name);
	return c->view.gave_way_ns && c->env->now_ns - c->view.gave_way_ns < SLOW_NS && (!c->view.leads || s->gives_way);
}

void consensus_note_slow(struct consensus *c, struct wire_text peer, bool is_slow)
{
	if (is_slow)
		members_add(&c->successor.slow_peers, peer);
	else
		members_remove(&c->successor.slow_peers, peer);
	c->view.has_slow_peers = c->successor.slow_peers.count;
}

static void become_slow(struct consensus *c)
{
	c->view.gave_way_ns = c->env->now_ns;
	c->successor.gives_way = true;
}

bool consensus_give_way(struct consensus *c, const char *name)
{
	become_slow(c);
	c->successor.gives_way = !successor_start_transfer(c, name)->refused;
	if (c->successor.gives_way)
		drain_note_transfer(c, name);
	return c->successor.gives_way;
}

/* Among the most up-to-date voters, the target of a drain comes first, and a slow node last. */
const char *consensus_nominee(const struct consensus *c, const struct standing *standing)
{
	const char *best = "";
	uint64_t best_rank = 0;

	for (uint32_t i = 0; i < standing->members.count; i++) {
		const char *name = standing->members.member[i].name;
		bool is_target = c->view.draining && !strcmp(name, c->drain.target);
		uint64_t rank = 3 * standing->match[i] + (is_target ? 2 : !consensus_is_slow(c, name));

		if (consensus_voter_replies(c, standing, i) && rank > best_rank) {
			best = name;
			best_rank = rank;
		}
	}
	return best;
}

void consensus_resign(struct consensus *c)
{
	struct standing standing;

	become_slow(c);
	consensus_standing(c, &standing);
	consensus_step(c, &(struct event){ .kind = EVENT_RESIGN, .name = consensus_nominee(c, &standing) });
}

/* --- The choice --- */

bool consensus_voter_replies(const struct consensus *c, const struct standing *standing, uint32_t position)
{
	const struct member *m = &standing->members.member[position];
	uint64_t heard_ns = later(standing->heard_ns[position], outbox_entries_delivered_ns(c->outbox, m->name));

	return m->voter && standing->match[position] && !env_is_self(c->env, m->name) &&
	       c->env->now_ns - heard_ns <= c->env->options->election_max_ns && !members_find(&c->reported_down, m->name);
}

bool consensus_is_replaceable(const struct consensus *c, const struct members *excluded)
{
	uint64_t voters = 0, absent = 0;
	struct members members;

	consensus_members(c, &members);
	for (size_t i = 0; i < members.count; i++) {
		const char *name = members.member[i].name;

		voters |= (uint64_t)members.member[i].voter << i;
		absent |= (uint64_t)(env_is_self(c->env, name) || (excluded && members_find(excluded, name))) << i;
	}
	return consensus_is_quorum(c, voters & ~absent, voters);
}

static const struct outcome *step(struct consensus *c, const char *name)
{
	return consensus_step(c, &(struct event){ .kind = EVENT_TRANSFER, .name = name });
}

static const struct outcome *refuse(struct consensus *c, const char *why)
{
	c->outcome = (struct outcome){ .refused = REFUSED_NO_TARGET, .why = why };
	return &c->outcome;
}

static bool is_outvoted(const struct consensus *c, const char *name)
{
	return c->hooks->is_outvoted(c->env->node, name);
}

/* A follower that lags may have a hung disk, which is worse than slow links. */
static uint64_t rank(const struct consensus *c, const struct standing *standing, uint32_t i)
{
	uint64_t match = standing->match[i];

	return match > c->view.commit && consensus_is_slow(c, standing->members.member[i].name) ? 2 * c->view.commit + 1 : 2 * match;
}

/* Returns the position of the most suitable follower, or MEMBERS_MAX if none is left. */
static uint32_t best_follower(const struct consensus *c, const struct standing *standing)
{
	uint32_t best = MEMBERS_MAX;

	for (uint32_t i = 0; i < standing->members.count; i++)
		if (standing->match[i] && (best == MEMBERS_MAX || rank(c, standing, i) > rank(c, standing, best)))
			best = i;
	return best;
}

/* The core does not know who is outvoted or slow, so it chooses the successor only if no follower is. */
static const struct outcome *transfer_to_best(struct consensus *c)
{
	struct standing standing;
	bool has_outvoted = false, has_slow = false;

	consensus_standing(c, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++) {
		const char *name = standing.members.member[i].name;
		bool is_excluded = standing.match[i] && is_outvoted(c, name);

		has_outvoted |= is_excluded;
		if (is_excluded || !consensus_voter_replies(c, &standing, i))
			standing.match[i] = 0;
		has_slow |= standing.match[i] && consensus_is_slow(c, name);
	}
	if (!has_outvoted && !has_slow)
		return step(c, "");
	for (uint32_t i; (i = best_follower(c, &standing)) != MEMBERS_MAX; standing.match[i] = 0) {
		const struct outcome *outcome = step(c, standing.members.member[i].name);

		if (outcome->refused != REFUSED_NO_TARGET)
			return outcome;
	}
	return has_outvoted ? refuse(c, "no other voter can take over the leadership, except one that is outvoted") : step(c, "");
}

const struct outcome *successor_start_transfer(struct consensus *c, const char *name)
{
	if (!*name)
		return transfer_to_best(c);
	return is_outvoted(c, name) ? refuse(c, CONSENSUS_TARGET_OUTVOTED) : step(c, name);
}

/* As during the core's transfer, a request for the same target joins the running one, and any other has to wait. */
static const struct outcome *join_drain(struct consensus *c, const char *name)
{
	bool is_same = !*name || !strcmp(name, c->drain.target);

	c->outcome = (struct outcome){ .refused = is_same ? REFUSED_NOT : REFUSED_TRANSFERRING, .elsewhere = !is_same };
	return &c->outcome;
}

const struct outcome *consensus_try_transfer(struct consensus *c, const char *name)
{
	bool is_new = !c->view.transferring;
	const struct outcome *outcome;

	if (c->view.draining)
		return join_drain(c, name);
	if (is_new && c->view.leads)
		c->successor.gives_way = false;
	outcome = successor_start_transfer(c, name);
	if (is_new && !outcome->refused)
		drain_note_transfer(c, name);
	return outcome;
}

const struct outcome *consensus_request_transfer(struct consensus *c, const char *name)
{
	const struct outcome *outcome = consensus_try_transfer(c, name);

	c->drain.is_requested |= !outcome->refused;
	return outcome;
}

bool consensus_transfers_on_request(const struct consensus *c)
{
	return c->drain.is_requested;
}
