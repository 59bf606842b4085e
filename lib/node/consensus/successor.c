/* successor: keeps a transfer of the leadership away from the members that are outvoted (apply/outvoted.h). */
#include "lib/node/consensus/state.h"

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

/* Returns the position of the most up-to-date follower, or MEMBERS_MAX if none is left. */
static uint32_t best_follower(const struct standing *standing)
{
	uint32_t best = MEMBERS_MAX;

	for (uint32_t i = 0; i < standing->members.count; i++)
		if (standing->match[i] && (best == MEMBERS_MAX || standing->match[i] > standing->match[best]))
			best = i;
	return best;
}

/* The core does not know who is outvoted, so it chooses the successor only if no follower is. */
static const struct outcome *transfer_to_best(struct consensus *c)
{
	struct standing standing;
	bool has_outvoted = false;

	consensus_standing(c, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++) {
		const char *name = standing.members.member[i].name;
		bool is_excluded = standing.match[i] && is_outvoted(c, name);

		has_outvoted |= is_excluded;
		if (is_excluded || env_is_self(c->env, name) || c->env->now_ns - standing.heard_ns[i] > c->env->options->election_max_ns)
			standing.match[i] = 0;
	}
	if (!has_outvoted)
		return step(c, "");
	for (uint32_t i; (i = best_follower(&standing)) != MEMBERS_MAX; standing.match[i] = 0) {
		const struct outcome *outcome = step(c, standing.members.member[i].name);

		if (outcome->refused != REFUSED_NO_TARGET)
			return outcome;
	}
	return refuse(c, "no other voter can take over the leadership, except one that is outvoted");
}

const struct outcome *consensus_try_transfer(struct consensus *c, const char *name)
{
	if (!*name)
		return transfer_to_best(c);
	return is_outvoted(c, name) ? refuse(c, CONSENSUS_TARGET_OUTVOTED) : step(c, name);
}
