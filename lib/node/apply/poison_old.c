/* poison_old: see poison_old.h. */
#include "lib/node/apply/state.h"

constexpr uint64_t TIMEOUTS = 4;                /* times --machine-timeout */
constexpr uint64_t TRANSFER_ATTEMPTS = 8;       /* after these, assume that no other voter can lead */

static bool is_old(const struct apply *a, uint64_t index)
{
	return index <= a->poison.old.last && !a->hooks->write_waits(a->env->node, index);
}

bool poison_old_extends_timeout(struct apply *a, uint64_t index)
{
	return a->env->real_time && is_old(a, index) && ++a->poison.old.timeouts < TIMEOUTS;
}

bool poison_old_retries(struct apply *a, uint64_t index)
{
	if (!is_old(a, index) || a->poison.old.retried == index)
		return false;
	a->poison.old.retried = index;
	return true;
}

static bool has_other_voters(const struct apply *a)
{
	struct members all;

	consensus_members(a->consensus, &all);
	for (uint32_t i = 0; i < all.count; i++)
		if (all.member[i].voter && !env_is_self(a->env, all.member[i].name))
			return true;
	return false;
}

enum poison_verdict poison_old_decide(struct apply *a, uint64_t index)
{
	struct poison_old *old = &a->poison.old;

	if (!is_old(a, index) || old->stuck_elsewhere == index || !has_other_voters(a))
		return POISON_SKIP;
	if (old->stuck_here != index)
		return POISON_LOG_STUCK;
	if (a->env->now_ns < old->transfer_ns)
		return POISON_WAIT;
	if (old->transfers == TRANSFER_ATTEMPTS)
		return POISON_SKIP;
	old->transfers++;
	old->transfer_ns = a->env->now_ns + 2 * a->env->options->election_max_ns;
	consensus_transfer(a->consensus, "");
	return POISON_WAIT;
}
