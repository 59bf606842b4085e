/*
 * prove: names a cycle after the anomaly that its transactions show in every version order (Adya, 1999).
 *
 * The cycle itself proves no name, because the checker orders versions as the level under test requires.  This file
 * tries each order of the cycle's keys that the history allows: a list has the order in which it was read, and a write
 * follows the version that its transaction read.  If the contradiction needs real time, register writes follow real
 * time too.  A read with several possible writers is ignored, so the name can be weaker than the truth, but not wrong.
 */
#include "cmd/lincheck/core/serial/inside.h"

#define BIT(i) (UINT64_C(1) << (i))

enum { PROOF_MAX = 64, VISITS_MAX = 4096 };     /* transactions, and versions; partial orders per claim */

/* Kinds of edges.  ORDER is real time, or ww of a list.  OVERWRITE is ww of a register, which no read shows. */
enum { ORDER = 1, OVERWRITE = 2, WR = 4, RW = 8, DEPENDENCY = ORDER | OVERWRITE | WR, ANY = DEPENDENCY | RW };

/* Each claims a cycle of one edge of the kinds `first` and a path of the kinds `rest`.  The last is always true. */
static const struct claim { unsigned first, rest; const char *name[2]; } claims[] = {
	{ ORDER, ORDER, { "G0", "G0-realtime" } },
	{ DEPENDENCY, DEPENDENCY, { "G1c", "G1c-realtime" } },
	{ RW, WR, { "G-single", "G-single-realtime" } },
	{ RW, DEPENDENCY, { "G-single", "G-single-realtime" } },
	{ ANY, DEPENDENCY, { "G-single-or-worse", "G-single-or-worse-realtime" } },
	{ RW, ANY, { "G2", "G2-realtime" } },
	{ 0, 0, { "G2-or-worse", "G2-or-worse-realtime" } },
};

struct links { uint64_t first[PROOF_MAX], rest[PROOF_MAX]; };   /* by transaction: where its edges lead */

struct proof {
	struct serial *part;
	const struct claim *claim;
	struct version {
		const struct write *write;
		uint64_t follows;               /* a set of versions */
		uint64_t seen_by, missed_by;    /* sets of transactions */
	} version[PROOF_MAX];                   /* key by key */
	uint32_t versions, visits;
};

static void link_all(const struct proof *p, struct links *g, unsigned kind, uint64_t from, uint64_t to)
{
	for (; from; from &= from - 1) {
		int t = __builtin_ctzll(from);

		g->first[t] |= p->claim->first & kind ? to & ~BIT(t) : 0;
		g->rest[t] |= p->claim->rest & kind ? to & ~BIT(t) : 0;
	}
}

static bool has_cycle(const struct proof *p, const struct links *g)
{
	for (uint32_t t = 0; t < p->part->txns; t++) {
		uint64_t reached = g->first[t], done = 0;

		for (uint64_t left; (left = reached & ~done); done |= left & -left)
			reached |= g->rest[__builtin_ctzll(left)];
		if (reached & BIT(t))
			return true;
	}
	return false;
}

/* Adds the edges into a version that comes after those in `placed`.  A reader's own write ends its rw edges. */
static void place(const struct proof *p, struct links *g, uint64_t placed, const struct version *v)
{
	uint64_t writers = 0, readers = v->missed_by;

	for (uint32_t i = 0; i < p->versions; i++)
		if (placed & BIT(i) && p->version[i].write->key == v->write->key) {
			writers |= BIT(p->version[i].write->txn);
			readers |= p->part->keys[v->write->key].is_list ? 0 : p->version[i].seen_by;
		}
	link_all(p, g, p->part->keys[v->write->key].is_list ? ORDER : OVERWRITE, writers, BIT(v->write->txn));
	link_all(p, g, RW, readers & ~writers, BIT(v->write->txn));
}

/* True if the claim holds in every order that starts with the `count` versions in `placed`. */
static bool always(struct proof *p, const struct links *g, uint64_t placed, uint32_t count)
{
	bool tried = false;

	if (has_cycle(p, g))
		return true;
	for (uint32_t i = 0; count < p->versions && i < p->versions; i++) {
		const struct version *v = &p->version[i];
		struct links more = *g;

		if (placed & BIT(i) || v->follows & ~placed || v->write->key != p->version[count].write->key)
			continue;
		place(p, &more, placed, v);
		if (++p->visits > VISITS_MAX || !always(p, &more, placed | BIT(i), count + 1))
			return false;
		tried = true;
	}
	return tried;
}

static void note_reads(const struct serial *s, struct version *v)
{
	const struct key *k = &s->keys[v->write->key];

	for (uint32_t r = k->first_read; r != NONE; r = s->reads[r].next_of_key) {
		v->seen_by |= s->reads[r].of == v->write - s->writes ? BIT(s->reads[r].txn) : 0;
		v->missed_by |= s->reads[r].of == READ_OF_INIT ? BIT(s->reads[r].txn) : 0;
	}
	for (uint32_t l = k->first_list; l != NONE; l = s->lists[l].next_of_key) {
		uint32_t i = 0;

		while (i < s->lists[l].others && s->lists[l].value[i] != v->write->number)
			i++;
		*(i < s->lists[l].others ? &v->seen_by : &v->missed_by) |= BIT(s->lists[l].txn);
	}
}

static bool precedes(const struct serial *s, const struct version *v, const struct write *b)
{
	const struct write *a = v->write;

	if (a->key != b->key)
		return false;
	if (s->keys[a->key].is_register)
		return v->seen_by & BIT(b->txn) || txn_end(s, a->txn) < txn_called(s, b->txn);
	return a->txn == b->txn ? a->index < b->index : a->place && (!b->place || a->place < b->place);
}

/* Collects the committed versions of a key, once.  False if there are too many. */
static bool add_versions(struct proof *p, uint32_t key)
{
	const struct serial *s = p->part;

	for (uint32_t i = 0; i < p->versions; i++)
		if (p->version[i].write->key == key)
			return true;
	for (uint32_t w = s->keys[key].first_write; w != NONE; w = s->writes[w].next_of_key) {
		if (s->life[s->writes[w].txn] != LIFE_CERTAIN)
			continue;
		if (p->versions == PROOF_MAX)
			return false;
		p->version[p->versions].write = &s->writes[w];
		note_reads(s, &p->version[p->versions++]);
	}
	return true;
}

static bool holds(struct proof *p)
{
	const struct serial *s = p->part;
	struct links g = {};

	for (uint32_t a = 0; a < p->versions; a++) {
		link_all(p, &g, WR, BIT(p->version[a].write->txn), p->version[a].seen_by);
		for (uint32_t b = 0; b < p->versions; b++)
			p->version[b].follows |= precedes(s, &p->version[a], p->version[b].write) ? BIT(a) : 0;
	}
	for (uint32_t a = 0; a < s->txns; a++)
		for (uint32_t b = 0; b < s->txns; b++)
			if (s->life[b] == LIFE_CERTAIN && txn_end(s, a) < txn_called(s, b))
				link_all(p, &g, ORDER, BIT(a), BIT(b));
	p->visits = 0;
	return always(p, &g, 0, 0);
}

bool prove_cycle(struct serial *s)
{
	uint32_t steps, members;
	struct serial_step *step = snapshot_steps(s, &steps);
	const uint32_t *member = serial_members(s, &members);
	bool small = members <= PROOF_MAX, done;
	struct proof p = { .claim = claims };

	if (!members || step->why > SERIAL_RT)
		return true;
	p.part = serial_new_part(s, member, members);
	if (!p.part)
		return false;
	/* A check of read committed finds the source of each read, and assumes no version order. */
	p.part->all = s->given;
	p.part->level = s->level ? s->level : SERIAL_READ_COMMITTED;
	p.part->any_time = true;
	done = serial_run(p.part, UINT64_MAX) != SERIAL_NO_MEMORY;
	p.part->any_time = s->any_time || s->members_any_time;
	for (uint32_t i = 0; done && small && i < steps; i++)
		small = step[i].why == SERIAL_RT || add_versions(&p, numbering_find(&p.part->key_index, step[i].key));
	while (p.claim->first && !(done && small && holds(&p)))
		p.claim++;
	step->proved = p.claim->name[!p.part->any_time];
	step->by_reads = p.claim->rest == WR;
	serial_free(p.part);
	return done;
}
