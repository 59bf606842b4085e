/*
 * adjust: how the quorum options and the roles of single nodes become part of the configuration.
 *
 * Quorums.  Nodes that use different quorums can choose different values, so a node never decides by its options alone.
 * A configuration can state its quorums.  If it does not, a node uses its base: the options with which its directory
 * began.  The initial members verify that their bases are equal before they vote (fresh.c).  The leader states the
 * quorums as soon as the options of the members differ, and in each change unless all use majorities.
 *
 * The options of a node are only a request.  When all members request the same quorums, the leader changes the
 * configuration.  That is safe like any other change (config.c), and it begins an epoch (sync.c).
 *
 * Roles.  The initial configuration lists all initial members as voters, since their roles are not known.  A voter
 * without the acceptor role abstains.  The leader makes such voters learners if that makes a quorum smaller.  The
 * acceptors alone may be too few to choose that change.  Then the abstaining voters stand in: they act as acceptors.
 * Standing in is always safe, because every node stores its promises and acceptances whatever its roles.
 */
#include "lib/core/paxos/core.h"

#include <assert.h>

/* --- Quorums --- */

static uint64_t digest_of(const struct paxos_quorums *q, uint32_t count1, uint32_t count2)
{
	uint64_t digest = paxos_digest((uint64_t)count1 << 32 | count2 << 16 | q->rows, "");

	for (uint32_t i = 0; i < q->rows * q->columns && i < PAXOS_MEMBERS_MAX; i++)
		digest = paxos_digest(digest, q->grid[i]);
	return digest;
}

static bool options_hold(const struct paxos *c)
{
	const struct paxos_quorums *own = &c->options.quorums, *now = paxos_quorums_now(c);
	bool least = own->least && (own->count1 || own->count2);

	return digest_of(own, 0, 0) == digest_of(now, 0, 0) &&
	       (own->count1 == now->count1 || (least && !own->count1)) &&
	       (own->count2 == now->count2 || (least && !own->count2));
}

uint64_t paxos_base_digest(const struct paxos *c)
{
	uint32_t n = c->options.initial.count;

	if (n == 0)
		return 0;
	return digest_of(&c->base, paxos_quorum_size(&c->base, n, PAXOS_PHASE_1),
			 paxos_quorum_size(&c->base, n, PAXOS_PHASE_2));
}

const struct paxos_quorums *paxos_quorums_now(const struct paxos *c)
{
	return paxos_quorums_of(c, paxos_config_chosen(c));
}

const struct paxos_quorums *paxos_quorums_base(const struct paxos *c)
{
	return &c->base;
}

void paxos_load_quorums(struct paxos *c, const struct paxos_quorums *q)
{
	assert(!c->started);
	c->base = c->options.initial.count ? paxos_quorums_complete(*q, c->options.initial.count) : *q;
	paxos_adjust_self(c);
}

const char *paxos_quorums_conflict(const struct paxos *c)
{
	for (uint32_t i = 0; i < c->peers && !c->born && !c->forgot; i++)
		if (c->peer[i].other_base)
			return c->peer[i].name;
	return c->requested && c->voter && !options_hold(c) ? c->id : NULL;
}

struct paxos_config paxos_next_config(const struct paxos *c)
{
	struct paxos_config config = *paxos_config_latest(c);
	bool needed = c->requested || !paxos_quorums_are_majorities(&c->base);

	for (uint32_t i = 0; i < c->peers; i++)
		needed |= c->peer[i].requested != 0;
	if (needed && !config.stated) {
		config.stated = true;
		config.quorums = config.quorums_before = paxos_quorums_complete(c->base, paxos_voters(&config));
	}
	return config;
}

/* --- Roles --- */

/* The voters of a configuration that are known to abstain, one bit per position. */
static uint64_t abstainers(struct paxos *c, const struct paxos_config *config)
{
	uint64_t set = 0;

	for (uint32_t i = 0; i < config->count; i++) {
		const struct paxos_peer *p = paxos_peer_find(c, config->member[i].name);

		if (config->member[i].voter && (p ? p->abstains : paxos_abstains(c)))
			set |= UINT64_C(1) << i;
	}
	return set;
}

void paxos_adjust_self(struct paxos *c)
{
	const struct paxos_quorums *own = &c->options.quorums;
	bool usual = paxos_quorums_are_majorities(own) && paxos_quorums_are_majorities(paxos_quorums_now(c));

	c->requested = usual ? 0 : digest_of(own, own->count1, own->count2);
	c->stands_in = false;
	for (size_t i = c->chosen_config; i < c->configs && paxos_abstains(c); i++) {
		const struct paxos_config *config = c->config[i].config;
		uint64_t acceptors = ~abstainers(c, config);

		c->stands_in |= config->count && (!paxos_is_quorum(c, config, PAXOS_PHASE_1, acceptors) ||
						  !paxos_is_quorum(c, config, PAXOS_PHASE_2, acceptors));
	}
	if (c->stands_in && !c->sync_ns && !paxos_is_synced(c))
		c->sync_ns = c->now_ns + 1;
}

void paxos_note_role(struct paxos *c, struct paxos_peer *p, bool abstains)
{
	if (p->abstains == abstains)
		return;
	p->abstains = abstains;
	paxos_adjust_self(c);
}

/* Repeats that this node abstains: voters do not persist each other's roles, and an election may fail without them. */
void paxos_announce_role(struct paxos *c)
{
	for (uint32_t i = 0; i < c->peers && (c->born || c->forgot) && paxos_abstains(c); i++)
		if (c->peer[i].voter)
			paxos_send(c, c->peer[i].name, PAXOS_HELLO_OK)->abstains = true;
}

static uint32_t both_sizes(const struct paxos_quorums *q, uint32_t voters)
{
	return paxos_quorum_size(q, voters, PAXOS_PHASE_1) + paxos_quorum_size(q, voters, PAXOS_PHASE_2);
}

/* Makes one abstaining voter a learner if that shrinks the quorums.  `then`: the quorums for the remaining voters. */
static void dismiss_abstainer(struct paxos *c, struct paxos_config *config, struct paxos_quorums then)
{
	const struct paxos_quorums *now = paxos_quorums_of(c, config);
	uint64_t set = abstainers(c, config);
	uint32_t voters = paxos_voters(config), left = voters;
	struct paxos_member *m, was;

	for (uint64_t rest = set; rest; rest &= rest - 1)
		left--;
	if (!set || now->rows || paxos_quorum_size(&then, left, PAXOS_PHASE_1) > left ||
	    paxos_quorum_size(&then, left, PAXOS_PHASE_2) > left || both_sizes(&then, left) >= both_sizes(now, voters))
		return;
	m = &config->member[__builtin_ctzll(set)];
	was = *m;
	m->voter = false;
	config->quorums = paxos_quorums_complete(then, voters - 1);
	if (paxos_may_go_on(c, config) == PAXOS_TAKEN)
		paxos_change(c, config, &was);
}

/* --- The leader --- */

void paxos_adjust(struct paxos *c)
{
	bool any = c->requested || paxos_abstains(c), differ = false, agree = true;
	struct paxos_config config;

	for (uint32_t i = 0; i < c->peers; i++) {
		any |= c->peer[i].abstains && c->peer[i].voter;
		differ |= c->peer[i].answered && c->peer[i].requested != c->requested;
		agree &= c->peer[i].requested == c->requested;  /* never true of an older release, unless it is 0 */
		/* Quorums for fewer voters might keep out a learner that is about to be promoted. */
		agree &= !c->peer[i].learner || c->peer[i].abstains || c->peer[i].caught_up || c->peer[i].silent;
	}
	if (!(any || differ) || paxos_may_change(c) != PAXOS_TAKEN)
		return;
	config = paxos_next_config(c);
	/* A joiner given only one quorum size lacks the other, so it lets an initial member state the quorums. */
	if (differ && !paxos_config_latest(c)->stated && !c->base.least) {
		paxos_change(c, &config, NULL);
	} else if (agree && !options_hold(c) && !paxos_quorums_wrong(&c->options.quorums, &config)) {
		config.stated = true;
		config.quorums = paxos_quorums_complete(c->options.quorums, paxos_voters(&config));
		if (paxos_may_go_on(c, &config) == PAXOS_TAKEN)
			paxos_change(c, &config, &(struct paxos_member){ .voter = false });
	} else {
		dismiss_abstainer(c, &config, agree && options_hold(c) ? c->options.quorums : *paxos_quorums_now(c));
	}
}
