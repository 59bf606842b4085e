/*
 * committed: read committed and read uncommitted (Adya's PL-2 and PL-1, 1999).
 *
 * Read committed: no transaction depends on itself through wr and ww edges.  For lists, the graph has all these edges.
 * For a register any version order is allowed, so the commit order serves, and the only constraint is that each read
 * follows some writer of the value that it saw.  The check commits any transaction whose constraints are met, because a
 * commit never blocks another transaction.  A transaction that still waits at the end can never commit.
 *
 * Read uncommitted: only writes are ordered.  Each value that was read must have a writer, which may have failed.  A
 * transaction of unknown outcome counts as failed, because that allows the most.
 */
#include "cmd/lincheck/core/serial/inside.h"

bool committed_failure(struct serial *s, uint32_t key_number, uint32_t value)
{
	uint32_t key = numbering_find(&s->key_index, key_number);
	struct value *v = key == NONE ? nullptr : value_add(s, key, value);

	if (!v)
		return key == NONE;
	s->keys[key].failed = true;
	s->keys[key].micros++;
	v->micros++;
	return true;
}

bool committed_failures(struct serial *s)
{
	for (uint32_t i = 0; i < s->failures; i++)
		if (!committed_failure(s, s->failed[i].key, s->failed[i].value))
			return false;
	return true;
}

static uint32_t times_written(const struct serial *s, uint32_t key, uint32_t number)
{
	uint32_t v = value_find(s, key, number);

	return v == NONE ? 0 : s->values[v].micros;
}

/* True if the initial state or any write, of any outcome, fits the read.  `key` is its key in the whole. */
static bool is_written(const struct serial *whole, uint32_t key, const struct read *r)
{
	uint32_t same = times_written(whole, key, r->number), deletes = times_written(whole, key, SERIAL_MISSING);

	if (read_fits(r->kind, r->number, SERIAL_MISSING) || times_written(whole, key, SERIAL_ANY_VALUE))
		return true;
	return r->kind == SERIAL_READ ? same : whole->keys[key].micros > same + (r->number ? deletes : 0);
}

bool uncommitted_reads(struct serial *s, uint32_t txn)
{
	for (uint32_t i = s->first_read[txn]; i != NONE && s->life[txn] == LIFE_CERTAIN; i = s->reads[i].next_of_txn) {
		struct read *r = &s->reads[i];

		r->of = READ_DROPPED;
		if (s->whole ? !is_written(s->whole, key_in_whole(s, r->key), r) : !is_written(s, r->key, r))
			return step_add(s, txn, SERIAL_SAW_NOTHING_WRITTEN, r->key, r->number);
	}
	return true;
}

bool committed_edges(struct serial *s, uint32_t key)
{
	for (uint32_t i = s->keys[key].first_read; i != NONE; i = s->reads[i].next_of_key) {
		const struct read *r = &s->reads[i];

		if (r->of < READ_DROPPED && !edge_add(s, s->writes[r->of].txn, r->txn, SERIAL_WR, r->of))
			return false;
	}
	return true;
}

/* --- The commit order --- */

struct commits {
	uint32_t *needs;                        /* by node: how many edges and reads it waits for */
	uint32_t *of_value, *of_others;         /* lists of waiting reads: by value; by key, for any other value */
	uint32_t *other;                        /* by key: the first value written, or SERIAL_MISSING */
	uint32_t *next;                         /* by read: the next read in the same list */
	uint32_t *queue, queued;                /* nodes that are ready to commit */
};

static void satisfy(struct commits *c, uint32_t node)
{
	if (--c->needs[node] == 0)
		c->queue[c->queued++] = node;
}

static void wait_for(struct serial *s, struct commits *c, uint32_t read)
{
	const struct read *r = &s->reads[read];
	uint32_t v = value_find(s, r->key, r->number), *first = &c->of_others[r->key];

	if (s->life[r->txn] < LIFE_OPTIONAL || r->of != READ_OPEN || read_fits(r->kind, r->number, SERIAL_MISSING))
		return;
	c->needs[r->txn]++;
	if (r->kind != SERIAL_READ_OTHER && r->kind != SERIAL_READ_NOT && v == NONE)
		return;
	if (r->kind != SERIAL_READ_OTHER && r->kind != SERIAL_READ_NOT)
		first = &c->of_value[v];
	c->next[read] = *first;
	*first = read;
}

static void prepare(struct serial *s, struct commits *c)
{
	const struct graph *g = &s->graph;

	for (uint32_t v = 0; v < s->value_count; v++)
		c->of_value[v] = NONE;
	for (uint32_t k = 0; k < s->key_count; k++)
		c->of_others[k] = NONE;
	for (uint32_t e = 0; e < g->edges; e++)
		c->needs[g->to[e]]++;
	for (uint32_t r = 0; r < s->read_count; r++)
		wait_for(s, c, r);
	for (uint32_t n = 0; n < g->nodes; n++)
		if (!c->needs[n] && (n >= s->txns || s->life[n] >= LIFE_OPTIONAL))
			c->queue[c->queued++] = n;
}

/*
 * Wakes the reads that wait for any value but the one they name.  After the key's first value, all remaining reads name
 * that value.
 */
static void wake_others(struct serial *s, struct commits *c, const struct write *w)
{
	uint32_t r = c->of_others[w->key], left = NONE;

	if (w->number == SERIAL_MISSING || w->number == c->other[w->key])
		return;
	if (c->other[w->key] == SERIAL_MISSING)
		c->other[w->key] = w->number;
	while (r != NONE) {
		uint32_t next = c->next[r];

		if (s->reads[r].number == w->number) {
			c->next[r] = left;
			left = r;
		} else {
			satisfy(c, s->reads[r].txn);
		}
		r = next;
	}
	c->of_others[w->key] = left;
}

static void commit_write(struct serial *s, struct commits *c, const struct write *w)
{
	uint32_t v = value_find(s, w->key, w->number), r = c->of_value[v];

	c->of_value[v] = NONE;
	for (; r != NONE; r = c->next[r])
		satisfy(c, s->reads[r].txn);
	wake_others(s, c, w);
}

static void commit(struct serial *s, struct commits *c, uint32_t node)
{
	const struct graph *g = &s->graph;

	for (uint32_t e = g->start[node]; e < g->start[node + 1]; e++)
		satisfy(c, g->to[e]);
	if (node >= s->txns)
		return;
	s->order[s->order_count++] = txn_number(s, node);
	for (uint32_t w = s->first_write[node]; w < s->write_count && s->writes[w].txn == node; w++)
		if (s->keys[s->writes[w].key].is_register)
			commit_write(s, c, &s->writes[w]);
}

/*
 * If a transaction waits for any of several waiting writers, no cycle explains it; shrink.c then searches its
 * neighbours.
 */
static void find_waiting(struct serial *s, const struct commits *c)
{
	for (uint32_t t = 0; t < s->txns; t++) {
		if (!c->needs[t] || s->life[t] != LIFE_CERTAIN)
			continue;
		s->solver.empty_txn = t;
		s->stage = STAGE_NO;
		return;
	}
}

bool committed_order(struct serial *s)
{
	struct memory *m = &s->scratch;
	struct commits c = {};

	if (!MEMORY_NEW(m, c.needs, s->graph.nodes) || !MEMORY_NEW(m, c.queue, s->graph.nodes) ||
	    !MEMORY_NEW(m, c.next, s->read_count) || !MEMORY_NEW(m, c.of_value, s->value_count) ||
	    !MEMORY_NEW(m, c.of_others, s->key_count) || !MEMORY_NEW(m, c.other, s->key_count) ||
	    !MEMORY_NEW(&s->memory, s->order, s->txns))
		return false;
	prepare(s, &c);
	for (uint32_t i = 0; i < c.queued; i++)
		commit(s, &c, c.queue[i]);
	find_waiting(s, &c);
	if (s->stage != STAGE_NO)
		serial_clear(s);
	return true;
}
