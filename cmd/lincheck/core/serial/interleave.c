/*
 * interleave: checks that the current order keeps the versions of each key apart.
 *
 * The order is topological for all assigned edges, but two blocks may still have no variable that orders them.  In the
 * order, a block extends from its first write to the last reader of its last write.  If the next block starts inside
 * that range, the two blocks get a variable.  If a block lies between a version and the version that its reader wrote,
 * clauses forbid that.  An order without interleaved blocks is a serial order of the transactions.
 *
 * The solver checks one stretch of the order at a time, so that it finds a conflict near the decision that caused it.
 * It checks the whole order at the end.
 */
#include "cmd/lincheck/core/serial/inside.h"

enum { NEAR = 4 };                              /* how many overlapping blocks are examined at each end */

/* --- The transactions that surely happened, and the writers that they read from --- */

static void find_block(struct serial *s, uint32_t block)
{
	struct solver *v = &s->solver;
	struct block *b = &s->blocks[block];

	if (b->look == v->looks || b->first == NONE)
		return;
	b->look = v->looks;
	b->sort_key = v->rank[block_begin(s, block)];
	v->found_block[v->found_blocks++] = block;
}

static void find_txn(struct solver *v, uint32_t txn)
{
	if (v->look[txn] == v->looks)
		return;
	v->look[txn] = v->looks;
	v->found[v->founds++] = txn;
}

/* Returns the variable of the write that an open read is assigned to, or NONE. */
static uint32_t chosen(const struct serial *s, const struct read *r)
{
	uint32_t x = r->first_choice;

	while (x != NONE && s->solver.is[x] != 1)
		x = s->solver.choice[x].next;
	return x;
}

/* Collects the blocks that a transaction wrote or read from. */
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
	v->founds = v->found_blocks = 0;
	for (uint32_t n = from == end ? v->after[end] : from;
	     n != end && (to == end || v->rank[n] < v->rank[to]); n = v->after[n])
		if (n < s->txns && s->life[n] == LIFE_CERTAIN)
			find_txn(v, n);
	for (uint32_t i = 0; i < v->founds; i++)
		if (!find_blocks(s, v->found[i], asked))
			return false;
	v->work += v->founds;
	return true;
}

/* --- Interleaved blocks --- */

/* Returns the greatest rank among the predecessors of the block's node. */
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

/* If a block overlaps many, only the first and last few are paired with it: to pass those is to pass them all. */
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

/*
 * Adds clauses against the blocks between the version that an open read saw and the version that its transaction wrote.
 */
static bool clear(struct serial *s, const struct read *r, const uint32_t *block)
{
	uint32_t x = r->of == READ_OPEN && r->write != NONE ? chosen(s, r) : NONE, write, from = 0, to;

	if (x == NONE)
		return true;
	write = s->solver.choice[x].b;
	/* The key's initial block is not in `block`. */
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
static void sort_found_blocks(struct serial *s)
{
	struct solver *v = &s->solver;

	if (!v->found_blocks)
		return;
	sort_by_key(&s->blocks->sort_key, sizeof(*s->blocks), v->found_block, v->spare, v->found_blocks);
	for (uint32_t i = 0; i < v->found_blocks; i++)
		s->blocks[v->found_block[i]].sort_key = s->blocks[v->found_block[i]].key;
	sort_by_key(&s->blocks->sort_key, sizeof(*s->blocks), v->found_block, v->spare, v->found_blocks);
	for (uint32_t i = 0; i < v->found_blocks; i++)
		s->blocks[v->found_block[i]].sort_key = v->rank[block_begin(s, v->found_block[i])];
}

bool interleave_look(struct serial *s, uint32_t from, uint32_t to, bool *more)
{
	struct solver *v = &s->solver;
	uint32_t before = v->choice_count;
	struct pairs pairs = {};
	bool done = true;

	*more = false;
	if (!find(s, from, to, more))
		return false;
	if (*more)
		return true;
	sort_found_blocks(s);
	for (uint32_t i = 0, end; done && i < v->found_blocks; i = end) {
		uint32_t key = s->blocks[v->found_block[i]].key;

		for (end = i + 1; end < v->found_blocks && s->blocks[v->found_block[end]].key == key; )
			end++;
		done = take_apart(s, v->found_block + i, end - i, &pairs);
	}
	done = done && ask(s, &pairs);
	memory_release(&s->scratch);
	*more = v->waitings || v->choice_count > before;
	return done;
}
