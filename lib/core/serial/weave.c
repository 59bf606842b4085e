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

static bool find_block(struct serial *s, uint32_t block)
{
	struct solver *v = &s->solver;
	struct block *b = &s->blocks[block];

	if (b->look == v->looks || b->first == NONE)
		return true;
	b->look = v->looks;
	if (v->wovens == v->woven_room / 2) {
		void *p = memory_grow(s->memory, v->woven, &v->woven_room, sizeof(*v->woven));

		if (!p)
			return false;
		v->woven = p;
	}
	v->woven[v->wovens++] = (struct sorted){ v->rank[block_begin(s, block)], block };
	return true;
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
		if (!find_block(s, s->writes[write].block))
			return false;
	}
	for (uint32_t w = s->first_write[txn]; w < s->write_count && s->writes[w].txn == txn; w++)
		if (s->keys[s->writes[w].key].is_register && !find_block(s, s->writes[w].block))
			return false;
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

/* How many of a key's blocks begin before. */
static uint32_t begun(const struct sorted *block, uint32_t count, uint64_t rank)
{
	uint32_t low = 0;

	while (low < count) {
		uint32_t middle = low + (count - low) / 2;

		if (block[middle].by < rank)
			low = middle + 1;
		else
			count = middle;
	}
	return low;
}

/* Blocks of which it is to be asked which is first; `turn` is of the later one, and leads here. */
struct pairs {
	struct pair { uint32_t a, b; } *pair;
	struct sorted *turn;
	uint32_t count, room, turn_room;
};

static bool pair_add(struct serial *s, struct pairs *p, uint32_t a, const struct sorted *b)
{
	if (p->count == p->room) {
		void *pair = memory_grow(s->memory, p->pair, &p->room, sizeof(*p->pair));

		if (!pair)
			return false;
		p->pair = pair;
	}
	/* Room to sort, too. */
	while (p->count >= p->turn_room / 2) {
		void *turn = memory_grow(s->memory, p->turn, &p->turn_room, sizeof(*p->turn));

		if (!turn)
			return false;
		p->turn = turn;
	}
	p->turn[p->count] = (struct sorted){ b->by, p->count };
	p->pair[p->count++] = (struct pair){ a, b->id };
	return true;
}

/* Along the order, so that what is decided one after the other is near to each other. */
static bool ask(struct serial *s, struct pairs *p)
{
	bool done = true;

	if (p->count)
		sort(p->turn, p->turn + p->turn_room / 2, p->count);
	for (uint32_t i = 0; done && i < p->count; i++)
		done = choices_order(s, p->pair[p->turn[i].id].a, p->pair[p->turn[i].id].b);
	return done;
}

/* Of many that one reaches over, the first and the last: if it goes before that one or behind this one, it is past them all. */
static bool find_pairs(struct serial *s, const struct sorted *block, uint32_t count, struct pairs *p)
{
	for (uint32_t i = 0; i < count; i++) {
		uint32_t end = begun(block, count, reach(s, block[i].id));

		for (uint32_t j = i + 1; j < end; j++) {
			if (!pair_add(s, p, block[i].id, &block[j]))
				return false;
			if (j == i + NEAR && j + NEAR < end)
				j = end - NEAR - 1;
		}
	}
	return true;
}

/* What stands between the version that an open read is of and the one that its transaction wrote. */
static bool clear(struct serial *s, const struct read *r, const struct sorted *block)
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
		if (!choices_between(s, x, block[j].id))
			return false;
	return true;
}

static bool take_apart(struct serial *s, const struct sorted *block, uint32_t count, struct pairs *p)
{
	for (uint32_t i = 0; i < count; i++)
		s->blocks[block[i].id].place = i;
	for (uint32_t i = 0; i < count; i++) {
		uint32_t txn = block_begin(s, block[i].id);

		for (uint32_t r = s->first_read[txn]; r != NONE; r = s->reads[r].next_of_txn)
			if (s->reads[r].key == s->blocks[block[i].id].key && !clear(s, &s->reads[r], block))
				return false;
	}
	return find_pairs(s, block, count, p);
}

/* By key, and of each key along the order. */
static void line_up(struct serial *s)
{
	struct solver *v = &s->solver;
	struct sorted *other = v->woven + v->woven_room / 2;

	if (!v->wovens)
		return;
	sort(v->woven, other, v->wovens);
	for (uint32_t i = 0; i < v->wovens; i++)
		v->woven[i].by = s->blocks[v->woven[i].id].key;
	sort(v->woven, other, v->wovens);
	for (uint32_t i = 0; i < v->wovens; i++)
		v->woven[i].by = v->rank[block_begin(s, v->woven[i].id)];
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
		for (end = i + 1; end < v->wovens && s->blocks[v->woven[end].id].key == s->blocks[v->woven[i].id].key; )
			end++;
		done = take_apart(s, v->woven + i, end - i, &pairs);
	}
	done = done && ask(s, &pairs);
	memory_drop(s->memory, pairs.pair, pairs.room, sizeof(*pairs.pair));
	memory_drop(s->memory, pairs.turn, pairs.turn_room, sizeof(*pairs.turn));
	*more = v->waitings || v->choice_count > before;
	return done;
}
