/*
 * rounds: which ballots a node may use, none of them twice ("Paxos made simple" 3: "Each proposer remembers (in stable
 * storage) the highest-numbered proposal it has tried to issue").
 *
 * Rounds are reserved on the disk, many at once, before one of them leaves; a start goes on behind them.  Where that disk is
 * lost the new life of the node knows nothing of them.  So who is not born (fresh.c) has no round before a configuration that
 * is chosen names it, and no value is ever proposed in one ballot by two lives:
 *
 *	the log         Let the old life have proposed in ballot a: before its disk was lost a quorum had promised a.  The
 *			configuration that names the new one was chosen later, so in a higher ballot b; who knows it as chosen
 *			has promised b (learn.c), and goes on behind that.  A ballot that fewer had promised has no values, and
 *			those promises are as good for the new life
 *	registers       have ballots of their own, which no configuration knows of.  Those of a life that was let in begin at
 *			PAXOS_VERSION_ROUNDS for each version of the configuration: more than are used between two changes.
 *			The rounds from there on are apart, so that the log's stay small
 */
#include "lib/core/kit/knob.h"
#include "lib/core/paxos/core.h"

#define RESERVED_AT_ONCE KNOB(RESERVED_AT_ONCE, 1000)  /* so that most prepares need not wait for the disk */

static uint64_t greater(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static struct paxos_rounds *rounds_of(struct paxos *c, uint64_t round)
{
	return round < PAXOS_VERSION_ROUNDS ? &c->rounds : &c->register_rounds;
}

/* Up to that one and some more. */
static void reserve(struct paxos *c, uint64_t round)
{
	struct paxos_rounds *r = rounds_of(c, round);

	r->reserved = round + RESERVED_AT_ONCE - 1;
	if (r->reserved > PAXOS_SLOT_MAX)
		r->reserved = PAXOS_SLOT_MAX;
	*(r == &c->rounds ? &c->out->reserve_round : &c->out->reserve_register_round) = r->reserved;
	c->reserved_record = paxos_ask(c);
}

bool paxos_is_named(const struct paxos *c)
{
	const struct paxos_member *self = paxos_config_find(paxos_in_force(c)->config, c->id);

	return self && self->incarnation == c->options.incarnation;
}

/* Behind `above` and all that is known.  Of the log, who has reserved some was named before. */
static uint64_t next_round(const struct paxos *c, bool of_register, uint64_t above)
{
	uint64_t round = greater(greater(above, c->rounds.used), greater(c->seen_round, c->promised.round));

	if (!c->born && !paxos_is_named(c) && (of_register || !c->rounds.reserved))
		return 0;
	if (!c->born && of_register)
		round = greater(round, paxos_in_force(c)->config->version * PAXOS_VERSION_ROUNDS);
	if (++round >= PAXOS_VERSION_ROUNDS)
		round = greater(round, c->register_rounds.used + 1);
	return round <= PAXOS_SLOT_MAX ? round : 0;
}

uint64_t paxos_next_round(const struct paxos *c)
{
	return next_round(c, false, 0);
}

static bool use(struct paxos *c, uint64_t round, struct paxos_ballot *ballot)
{
	struct paxos_rounds *r = rounds_of(c, round);

	if (!round)
		return false;
	r->used = round;
	if (round > r->reserved)
		reserve(c, round);
	ballot->round = round;
	paxos_name_set(ballot->node, c->id);
	return true;
}

bool paxos_next_ballot(struct paxos *c, struct paxos_ballot *ballot)
{
	return use(c, paxos_next_round(c), ballot);
}

bool paxos_next_register_ballot(struct paxos *c, uint64_t above, struct paxos_ballot *ballot)
{
	return use(c, next_round(c, true, above), ballot);
}

/* Whose own next round is not reserved does that now, with a flush that there is anyway: no take-over waits for it then. */
void paxos_reserve_ahead(struct paxos *c)
{
	uint64_t next = paxos_next_round(c);

	if (c->options.roles & PAXOS_PROPOSER && next > rounds_of(c, next)->reserved)
		reserve(c, next);
}

void paxos_load_reserved(struct paxos *c, uint64_t round)
{
	struct paxos_rounds *r = rounds_of(c, round);

	if (round > r->reserved)
		r->used = r->reserved = round;
}
