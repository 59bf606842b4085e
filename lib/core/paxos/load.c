/*
 * load: what a core recovers from the disk, record by record in any order; all of it counts as durable.
 */
#include "lib/core/paxos/core.h"

#include <assert.h>

void paxos_load_snapshot(struct paxos *c, const struct paxos_snapshot *snapshot, const struct paxos_config *config)
{
	assert(!c->started);
	c->snapshot = *snapshot;
	c->chosen = snapshot->index;
	paxos_slots_drop(&c->slots, snapshot->index + 1);
	paxos_config_reset(c, snapshot->index, config);
}

void paxos_load_promise(struct paxos *c, const struct paxos_ballot *ballot)
{
	assert(!c->started);
	if (paxos_ballot_cmp(ballot, &c->promised) > 0)
		c->promised = *ballot;
}

void paxos_load_votes(struct paxos *c)
{
	c->born = true;
}

void paxos_load_incarnation(struct paxos *c, uint64_t incarnation)
{
	assert(!c->started);
	c->options.incarnation = incarnation;
}

void paxos_load_synced(struct paxos *c, uint64_t epoch)
{
	if (epoch > c->synced_epoch)
		c->synced_epoch = epoch;
}

bool paxos_load_accepted(struct paxos *c, paxos_slot slot, const struct paxos_value *value)
{
	assert(!c->started);
	paxos_load_promise(c, &value->ballot);
	if (slot < c->slots.first || slot > PAXOS_SLOT_MAX)
		return false;
	if (slot <= c->slots.last && paxos_ballot_cmp(&value->ballot, paxos_slots_run(&c->slots, slot, NULL)) < 0)
		return false;
	paxos_slots_set(&c->slots, slot, 1, &value->ballot, value, 0);
	paxos_config_set(c, slot, 1, value);
	return true;
}

void paxos_load_again(struct paxos *c, paxos_slot from, paxos_slot upto, const struct paxos_ballot *ballot)
{
	assert(!c->started);
	assert(upto <= c->slots.last || upto < c->slots.first);
	paxos_load_promise(c, ballot);
	if (from < c->slots.first)
		from = c->slots.first;
	if (from <= upto)
		paxos_slots_move(&c->slots, from, upto, ballot);
}

/* A hint: what is not there, or came later than the record, is learnt again. */
void paxos_load_chosen(struct paxos *c, paxos_slot upto)
{
	assert(!c->started);
	if (upto > c->behind.upto)
		c->behind.upto = upto;
}

/* The first step. */
void paxos_start(struct paxos *c)
{
	paxos_slot hint = c->behind.upto;

	c->started = true;
	c->behind.upto = 0;
	if (hint > c->slots.in_order)
		hint = c->slots.in_order;
	if (hint > c->chosen)
		c->chosen = hint;
	paxos_config_choose(c);
	paxos_start_timer(c);
	/* Who may have promised a lease before a crash keeps the promise after it. */
	if (c->options.lease_reads)
		c->quiet_until_ns = c->now_ns + paxos_quiet_ns(c);
	else
		paxos_start_first_timer(c);
	if (!c->born)
		paxos_judge_birth(c);
	/* The only voter leads at once, unless another node may hold a lease: a learner or a former member. */
	if (paxos_is_alone(c) && (!c->options.lease_reads || (c->configs == 1 && !c->peers)))
		c->election_ns = c->now_ns;
}
