/*
 * choices: what is left open, as variables and clauses.
 *
 *     order    of two blocks of a key that real time does not order, which is first; it adds the edge between them
 *     read     a read is of that write; it adds the edges before and behind the reader
 *     absent   a transaction that is not certain did not happen
 *     more     a read is of a write of which there is no variable yet
 *
 * A read is of one of its candidates, or its transaction is absent; what is read of is not absent.  A transaction that read and
 * then wrote the same key is the next version: no other block is between, so any that is behind the one is behind the other.
 *
 * Most of this is never asked.  Orders, and what is between, get variables where the order that was found has versions
 * interleaved (interleave.c); of a small part, to explain it, all do.  What is not certain would be a candidate
 * of most that comes after it, and is needed by few.  So it sleeps, with no variables, until all is assigned and a
 * read asks for more: then some that it may be of wake, and the search goes on.
 */
#include "cmd/lincheck/core/serial/inside.h"

static uint32_t choice_add(struct serial *s, enum choice_kind kind, uint32_t a, uint32_t b)
{
	struct solver *v = &s->solver;

	if (v->choice_count + 2 == v->room && !variables_widen(s))
		return NONE;
	v->choice[v->choice_count] = (struct choice){ a, b, NONE, kind };
	return v->choice_count++;
}

static bool add(struct serial *s, const uint32_t *literal, uint32_t count)
{
	return clause_wait(&s->solver, &s->search, literal, count);
}

/* --- Orders --- */

enum { ALWAYS = 0xffffffff, NEVER = 0xfffffffe };       /* for a literal */

/* Returns the variable that orders two blocks, which is made if there is none; NONE if memory runs out. */
static uint32_t order_variable(struct serial *s, uint32_t a, uint32_t b)
{
	struct solver *v = &s->solver;
	uint64_t hash = splitmix_mix(a < b ? (uint64_t)a << 32 | b : (uint64_t)b << 32 | a);
	uint32_t x;

	for (struct index_probe p = index_probe(&v->pair, hash); index_next(&p, &x); )
		if ((v->choice[x].a == a && v->choice[x].b == b) || (v->choice[x].a == b && v->choice[x].b == a))
			return x;
	x = choice_add(s, CHOICE_ORDER, a, b);
	return x != NONE && index_add(&v->pair, &s->search, hash, x) ? x : NONE;
}

bool choices_order(struct serial *s, uint32_t a, uint32_t b)
{
	return order_variable(s, a, b) != NONE;
}

/* That block a is before b. */
static bool before(struct serial *s, uint32_t a, uint32_t b, uint32_t *literal)
{
	uint32_t variable;

	if (a == b || block_before(&s->blocks[b], &s->blocks[a])) {
		*literal = NEVER;
		return true;
	}
	*literal = ALWAYS;
	if (block_before(&s->blocks[a], &s->blocks[b]))
		return true;
	variable = order_variable(s, a, b);
	if (variable == NONE)
		return false;
	*literal = LITERAL(variable, s->solver.choice[variable].a != a);
	return true;
}

/* Of a small part: all that real time leaves open. */
bool choices_orders(struct serial *s, uint32_t key)
{
	const struct key *k = &s->keys[key];
	const uint32_t *block = s->by_start + k->blocks;

	for (uint32_t i = 0; part_is_small(s) && i < k->block_count; i++)
		for (uint32_t j = i + 1; j < k->block_count; j++)
			if (!block_before(&s->blocks[block[i]], &s->blocks[block[j]]) &&
			    !block_before(&s->blocks[block[j]], &s->blocks[block[i]]) && !choices_order(s, block[i], block[j]))
				return false;
	return true;
}

/* --- Reads --- */

static bool is_open(const struct serial *s, const struct read *r)
{
	return s->life[r->txn] >= LIFE_OPTIONAL && r->of == READ_OPEN;
}

static uint32_t block_of(const struct serial *s, const struct key *k, uint32_t write)
{
	return write == READ_OF_INIT ? k->init : s->writes[write].block;
}

bool choices_between(struct serial *s, uint32_t variable, uint32_t c)
{
	const struct read *r = &s->reads[s->solver.choice[variable].a];
	uint32_t a = block_of(s, &s->keys[r->key], s->solver.choice[variable].b), b = s->writes[r->write].block;
	uint32_t ac, bc, literal[3] = { LITERAL(variable, true) }, n = 1;

	if (c == a || c == b)
		return true;
	if (!before(s, a, c, &ac) || !before(s, b, c, &bc))
		return false;
	if (ac == NEVER || bc == ALWAYS)
		return true;
	if (ac != ALWAYS)
		literal[n++] = ac ^ 1;
	if (bc != NEVER)
		literal[n++] = bc;
	return add(s, literal, n);
}

/* Of a small part: the version that the reader wrote is the next one. */
static bool next_clauses(struct serial *s, const struct key *k, uint32_t variable, uint32_t a, uint32_t b)
{
	uint32_t pair[2] = { LITERAL(variable, true) };

	if (!before(s, a, b, &pair[1]) || (pair[1] != ALWAYS && !add(s, pair, 2)))
		return false;
	for (uint32_t i = 0; i < k->block_count; i++)
		if (!choices_between(s, variable, s->by_start[k->blocks + i]))
			return false;
	return true;
}

/* Can r be of that write, as far as blocks know? */
static bool is_possible(const struct serial *s, const struct key *k, const struct read *r, uint32_t write)
{
	uint32_t a = block_of(s, k, write), b = r->write == NONE ? NONE : s->writes[r->write].block;

	if (write != READ_OF_INIT && s->blocks[a].key != r->key)
		return false;
	if (b == NONE)
		return true;
	return s->blocks[b].first == r->write && s->blocks[a].last == (write == READ_OF_INIT ? NONE : write) &&
	       a != b && !block_before(&s->blocks[b], &s->blocks[a]);
}

static bool candidate_choice(struct serial *s, const struct key *k, uint32_t read, uint32_t write)
{
	struct read *r = &s->reads[read];
	uint32_t variable = choice_add(s, CHOICE_READ, read, write);
	uint32_t absent = write == READ_OF_INIT ? NONE : s->solver.absent[s->writes[write].txn];
	uint32_t pair[2] = { LITERAL(variable, true), LITERAL(absent, true) };

	if (variable == NONE || (absent != NONE && !add(s, pair, 2)))
		return false;
	s->solver.choice[variable].next = r->first_choice;
	r->first_choice = variable;
	return r->write == NONE || !part_is_small(s) ||
	       next_clauses(s, k, variable, block_of(s, k, write), s->writes[r->write].block);
}

/* Those that are taken up stand before the others. */
static bool take_up(struct serial *s, uint32_t read, uint32_t i)
{
	struct read *r = &s->reads[read];
	uint32_t *c = s->candidates + r->first_candidate, write = c[i];

	c[i] = c[r->shown];
	c[r->shown++] = write;
	return !is_possible(s, &s->keys[r->key], r, write) || candidate_choice(s, &s->keys[r->key], read, write);
}

/* Can it only have been at about that time?  Of a small part, to explain it, all are taken up at once. */
static bool is_near(const struct serial *s, uint32_t write)
{
	return write == READ_OF_INIT || part_is_small(s) || txn_end(s, s->writes[write].txn) != SERIAL_NEVER;
}

/*
 * Of those that may have been at any time the likeliest: what was read about now; else what was not read yet, and called next to
 * the reader.  What was read long ago was probably written over.
 */
static uint32_t nearest(const struct serial *s, const struct read *r)
{
	const uint32_t *c = s->candidates + r->first_candidate;
	const struct serial_txn *reader = txn_at(s, r->txn);
	uint64_t now = reader->called, soon = reader->returned - now, least = UINT64_MAX;
	uint32_t best = NONE;

	for (uint32_t i = r->shown; i < r->candidates; i++) {
		uint32_t txn = s->writes[c[i]].txn;
		uint64_t read = s->solver.read_at[txn], at = read ? read : txn_at(s, txn)->called, far = at < now ? now - at : at - now;

		if (read)
			far = far <= 4 * soon ? 0 : far + UINT64_MAX / 2;
		if (far >= least)
			continue;
		least = far;
		best = i;
	}
	return best;
}

/* At first all that are near; then, and if there is none, one more.  What is not certain asks itself, if it is needed. */
static bool take_up_next(struct serial *s, uint32_t read)
{
	struct read *r = &s->reads[read];
	bool first = r->more == NONE;

	for (uint32_t i = 0; first && i < r->candidates; i++)
		if (is_near(s, s->candidates[r->first_candidate + i]) && !take_up(s, read, i))
			return false;
	if (r->shown == r->candidates || (first && (r->shown || s->life[r->txn] != LIFE_CERTAIN)))
		return true;
	return take_up(s, read, nearest(s, r));
}

/* It is of one of these, or of more, or absent.  Once there are more, the clause before is made true by its own `more`. */
static bool read_choices(struct serial *s, uint32_t read)
{
	struct read *r = &s->reads[read];
	struct solver *v = &s->solver;
	uint32_t before = r->more, count = 0;

	if (!take_up_next(s, read) || !MEMORY_RESERVE(&s->search, v->clause, v->clause_room, r->shown + 2))
		return false;
	if (r->shown < r->candidates) {
		r->more = choice_add(s, CHOICE_MORE, read, NONE);
		if (r->more == NONE)
			return false;
		v->clause[count++] = LITERAL(r->more, false);
	}
	for (uint32_t i = r->first_choice; i != NONE; i = v->choice[i].next)
		v->clause[count++] = LITERAL(i, false);
	if (v->absent[r->txn] != NONE)
		v->clause[count++] = LITERAL(v->absent[r->txn], false);
	if (!count)
		v->empty_txn = r->txn;
	return add(s, v->clause, count) && (before == NONE || add(s, &(uint32_t){ LITERAL(before, false) }, 1));
}

/* The variable for its absence: one whose reads do not matter need not be absent. */
bool choices_absent(struct serial *s, uint32_t txn)
{
	for (uint32_t r = s->first_read[txn]; r != NONE; r = s->reads[r].next_of_txn) {
		if (!s->solver.awake[txn] || s->life[txn] != LIFE_OPTIONAL || !is_open(s, &s->reads[r]))
			continue;
		s->solver.absent[txn] = choice_add(s, CHOICE_ABSENT, txn, NONE);
		return s->solver.absent[txn] != NONE;
	}
	return true;
}

bool choices_reads(struct serial *s, uint32_t txn)
{
	for (uint32_t r = s->first_read[txn]; s->solver.awake[txn] && r != NONE; r = s->reads[r].next_of_txn)
		if (is_open(s, &s->reads[r]) && !read_choices(s, r))
			return false;
	return true;
}

/* --- Who wakes --- */

/* Who surely happened is awake, and one that its reads must be of; in a small part, to explain it, all. */
void choices_awake(struct serial *s)
{
	struct solver *v = &s->solver;

	for (uint32_t t = 0; t < s->txns; t++)
		v->awake[t] = s->life[t] == LIFE_CERTAIN || (part_is_small(s) && s->life[t] == LIFE_OPTIONAL);
	for (uint32_t i = 0; i < s->read_count; i++) {
		const struct read *r = &s->reads[i];
		const uint32_t *c = s->candidates + r->first_candidate;
		bool near = s->life[r->txn] != LIFE_CERTAIN || r->of != READ_OPEN || !r->candidates;

		for (uint32_t j = 0; !near && j < r->candidates; j++)
			near = is_near(s, c[j]);
		if (!near)
			v->awake[s->writes[c[nearest(s, r)]].txn] = true;
	}
}

bool choices_more(struct serial *s, uint32_t read, bool *asked)
{
	const struct read *r = &s->reads[read];
	uint32_t txn;

	*asked = r->more != NONE && r->shown < r->candidates && s->solver.is[r->more] == 1;
	if (!*asked)
		return true;
	txn = s->writes[s->candidates[r->first_candidate + nearest(s, r)]].txn;
	if (!s->solver.awake[txn]) {
		s->solver.awake[txn] = true;
		if (!choices_absent(s, txn) || !choices_reads(s, txn))
			return false;
	}
	return read_choices(s, read);
}

/* --- Edges --- */

uint32_t block_begin(const struct serial *s, uint32_t block)
{
	return s->writes[s->blocks[block].first].txn;
}

static uint32_t read_edges(const struct serial *s, const struct read *r, uint32_t write, struct edge edge[2])
{
	const struct key *k = &s->keys[r->key];
	uint32_t next = write == READ_OF_INIT ? k->init_next : s->writes[write].next, n = 0;

	if (write != READ_OF_INIT)
		edge[n++] = (struct edge){ s->writes[write].txn, r->txn, LABEL(SERIAL_WR, write) };
	/* That the version it wrote is next is what the clauses say. */
	if (r->write != NONE)
		return n;
	if (next == NONE)
		edge[n++] = (struct edge){ r->txn, s->blocks[block_of(s, k, write)].node, LABEL(SERIAL_RW, LABEL_NO_WRITE) };
	else
		edge[n++] = (struct edge){ r->txn, s->writes[next].txn, LABEL(SERIAL_RW, next) };
	return n;
}

uint32_t choice_edges(const struct serial *s, uint32_t literal, struct edge edge[2])
{
	const struct choice *c = &s->solver.choice[literal / 2];
	uint32_t a = literal % 2 ? c->b : c->a, b = literal % 2 ? c->a : c->b;

	switch (c->kind) {
	case CHOICE_ORDER:
		edge[0] = (struct edge){ s->blocks[a].node, block_begin(s, b), LABEL(SERIAL_WW, s->blocks[b].first) };
		return 1;
	case CHOICE_READ:
		return literal % 2 ? 0 : read_edges(s, &s->reads[c->a], c->b, edge);
	case CHOICE_MORE:
	case CHOICE_ABSENT:
		return 0;
	default:
		assert(!"a kind of choice");
		return 0;
	}
}
