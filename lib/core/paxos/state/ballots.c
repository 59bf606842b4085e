/*
 * rounds: chooses a node's ballots so that none is used twice ("Paxos made simple" 3: "Each proposer remembers (in
 * stable storage) the highest-numbered proposal it has tried to issue").
 *
 * Rounds are reserved on disk in batches before any of them is sent, and a restart continues above the reservation.  A
 * node that loses its disk loses the reservation too.  So a node that is not born (fresh.c) gets no round until a
 * chosen configuration names its incarnation.  Then two incarnations never propose values in the same ballot:
 *
 * - The log.  Suppose the old incarnation proposed in ballot a.  A quorum had promised a before the disk was lost.  The
 *   configuration that names the new incarnation was chosen later, so in a higher ballot b.  A node that knows it is
 *   chosen has promised b (learn.c), and continues above b.  A ballot that less than a quorum promised has no values,
 *   and those promises are just as valid for the new incarnation.
 * - Registers have their own ballots, which no configuration reflects.  A re-admitted incarnation starts at
 *   PAXOS_VERSION_ROUNDS times the configuration's version; fewer rounds than that are used between two changes.
 *   Rounds from PAXOS_VERSION_ROUNDS on are tracked separately, so that the log's rounds stay small.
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

/* Reserves a batch of rounds that starts at `round`. */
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

/* Returns a round above `above` and all known rounds, or 0.  Reserved log rounds prove that the node was once named. */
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

/* Reserves the next round early, in a flush that happens anyway, so that a takeover need not wait for the disk. */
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
