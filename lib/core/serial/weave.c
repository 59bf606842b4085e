/*
 * weave: does the order that was found keep the versions of each key apart?
 *
 * All is assigned, and the order is one of the edges; but of two blocks nobody may have asked yet which is first.  Along the
 * order each block reaches from its first write to who read its last one.  Where the next block begins before that, there is a
 * choice to be made; where one stands between a version and the one that its reader wrote, there are clauses to be kept.
 * Once nothing is interleaved it is an order of the transactions.
 *
 * That is looked at piece by piece, while the search goes along the order, so that what does not fit is found near to where it
 * was decided; and at the end as a whole.
 */
#include "lib/core/serial/inside.h"

enum { NEAR = 4 };                              /* blocks behind one that are looked at, if it reaches so far */

/* --- Who matters: what surely happened, and who is read of --- */

static void find_block(struct serial *s, uint32_t block)
{
	struct solver *v = &s->solver;
	struct block *b = &s->blocks[block];

	if (b->look == v->looks || b->first == NONE)
		return;
	b->look = v->looks;
	b->sort_key = v->rank[block_begin(s, block)];
	v->woven[v->wovens++] = block;
}

static void find_txn(struct solver *v, uint32_t txn)
{
	if (v->look[txn] == v->looks)
		return;
	v->look[txn] = v->looks;
	v->found[v->founds++] = txn;
}

/* The write that an open read is of: its variable. */
static uint32_t chosen(const struct serial *s, const struct read *r)
{
	uint32_t x = r->first_choice;

	while (x != NONE && s->solver.is[x] != 1)
		x = s->solver.choice[x].next;
	return x;
}

/* The blocks that a transaction wrote, and read of. */
static bool find_blocks(struct serial *s, uint32_t txn, bool *asked)
{
	struct solver *v = &s->solver;

	for (uint32_t i = s->first_read[txn]; i != NONE; i = s->reads[i].next_of_txn) {
		uint32_t x = s->reads[i].of == READ_OPEN ? chosen(s, &s->reads[i]) : NONE;
		uint32_t write = x == NONE ? s->reads[i].of : v->choice[x].b;
		bool asks;

		if (!choices_more(s, i, &asks))
			return false;
		*asked |= asks;
		if (write >= READ_DROPPED)
			continue;
		find_txn(v, s->writes[write].txn);
		v->read_at[s->writes[write].txn] = txn_at(s, txn)->called;
		find_block(s, s->writes[write].block);
	}
	for (uint32_t w = s->first_write[txn]; w < s->write_count && s->writes[w].txn == txn; w++)
		if (s->keys[s->writes[w].key].is_register)
			find_block(s, s->writes[w].block);
	return true;
}

static bool find(struct serial *s, uint32_t from, uint32_t to, bool *asked)
{
	struct solver *v = &s->solver;
	uint32_t end = s->graph.nodes;

	v->looks++;
	v->founds = v->wovens = 0;
	for (uint32_t n = from == end ? v->after[end] : from; n != end && (to == end || v->rank[n] < v->rank[to]); n = v->after[n])
		if (n < s->txns && s->life[n] == LIFE_CERTAIN)
			find_txn(v, n);
	for (uint32_t i = 0; i < v->founds; i++)
		if (!find_blocks(s, v->found[i], asked))
			return false;
	v->work += v->founds;
	return true;
}

/* --- What is interleaved --- */

/* The last of those that lead to its node. */
static uint64_t reach(const struct serial *s, uint32_t block)
{
	const struct solver *v = &s->solver;
	uint32_t node = s->blocks[block].node;
	uint64_t last = 0;

	for (uint32_t e = v->in_start[node]; e < v->in_start[node + 1]; e++)
		if (last < v->rank[v->in_from[e]])
			last = v->rank[v->in_from[e]];
	for (uint32_t e = v->added_in[node]; e != NONE; e = v->added[e].next_in)
		if (last < v->rank[v->added[e].from])
			last = v->rank[v->added[e].from];
	return last;
}

/* Pairs of blocks whose order must be decided. */
struct pairs {
	struct pair {
		uint64_t rank;                  /* of the first write of b, the later block */
		uint32_t a, b;
	} *pair;
	uint32_t count, room;
};

/* Makes the variables along the order, so that consecutive decisions concern nearby transactions. */
static bool ask(struct serial *s, const struct pairs *p)
{
	uint32_t *turn, *spare;

	if (!p->count)
		return true;
	if (!MEMORY_NEW(&s->scratch, turn, p->count) || !MEMORY_NEW(&s->scratch, spare, p->count))
		return false;
	for (uint32_t i = 0; i < p->count; i++)
		turn[i] = i;
	sort_by_key(&p->pair->rank, sizeof(*p->pair), turn, spare, p->count);
	for (uint32_t i = 0; i < p->count; i++)
		if (!choices_order(s, p->pair[turn[i]].a, p->pair[turn[i]].b))
			return false;
	return true;
}

/* Of many that one reaches over, the first and the last: if it goes before that one or behind this one, it is past them all. */
static bool find_pairs(struct serial *s, const uint32_t *block, uint32_t count, struct pairs *p)
{
	for (uint32_t i = 0; i < count; i++) {
		uint32_t end = count_below(&s->blocks->sort_key, sizeof(*s->blocks), block, count, reach(s, block[i]));

		for (uint32_t j = i + 1; j < end; j++) {
			if (!MEMORY_RESERVE(&s->scratch, p->pair, p->room, p->count + 1))
				return false;
			p->pair[p->count++] = (struct pair){ s->blocks[block[j]].sort_key, block[i], block[j] };
			if (j == i + NEAR && j + NEAR < end)
				j = end - NEAR - 1;
		}
	}
	return true;
}

/* What stands between the version that an open read is of and the one that its transaction wrote. */
static bool clear(struct serial *s, const struct read *r, const uint32_t *block)
{
	uint32_t x = r->of == READ_OPEN && r->write != NONE ? chosen(s, r) : NONE, write, from = 0, to;

	if (x == NONE)
		return true;
	write = s->solver.choice[x].b;
	/* The block of the beginning is not among them. */
	if (write != READ_OF_INIT && s->blocks[s->writes[write].block].first != NONE)
		from = s->blocks[s->writes[write].block].place + 1;
	to = s->blocks[s->writes[r->write].block].place;
	for (uint32_t j = from; j < to && j < from + NEAR; j++)
		if (!choices_between(s, x, block[j]))
			return false;
	return true;
}

static bool take_apart(struct serial *s, const uint32_t *block, uint32_t count, struct pairs *p)
{
	for (uint32_t i = 0; i < count; i++)
		s->blocks[block[i]].place = i;
	for (uint32_t i = 0; i < count; i++) {
		uint32_t txn = block_begin(s, block[i]);

		for (uint32_t r = s->first_read[txn]; r != NONE; r = s->reads[r].next_of_txn)
			if (s->reads[r].key == s->blocks[block[i]].key && !clear(s, &s->reads[r], block))
				return false;
	}
	return find_pairs(s, block, count, p);
}

/* Sorts the blocks that were found by key, and those of a key by rank.  Each block's sort_key ends as its rank. */
static void line_up(struct serial *s)
{
	struct solver *v = &s->solver;

	if (!v->wovens)
		return;
	sort_by_key(&s->blocks->sort_key, sizeof(*s->blocks), v->woven, v->spare, v->wovens);
	for (uint32_t i = 0; i < v->wovens; i++)
		s->blocks[v->woven[i]].sort_key = s->blocks[v->woven[i]].key;
	sort_by_key(&s->blocks->sort_key, sizeof(*s->blocks), v->woven, v->spare, v->wovens);
	for (uint32_t i = 0; i < v->wovens; i++)
		s->blocks[v->woven[i]].sort_key = v->rank[block_begin(s, v->woven[i])];
}

bool weave_look(struct serial *s, uint32_t from, uint32_t to, bool *more)
{
	struct solver *v = &s->solver;
	uint32_t before = v->choice_count;
	struct pairs pairs = { 0 };
	bool done = true;

	*more = false;
	if (!find(s, from, to, more))
		return false;
	if (*more)
		return true;
	line_up(s);
	for (uint32_t i = 0, end; done && i < v->wovens; i = end) {
		for (end = i + 1; end < v->wovens && s->blocks[v->woven[end]].key == s->blocks[v->woven[i]].key; )
			end++;
		done = take_apart(s, v->woven + i, end - i, &pairs);
	}
	done = done && ask(s, &pairs);
	memory_release(&s->scratch);
	*more = v->waitings || v->choice_count > before;
	return done;
}
