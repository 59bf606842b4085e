/*
 * graph: edges, real time among them, as one graph, and a first topological order of it.
 *
 * Real time is a chain of nodes: a transaction that ended leads to the first node made after it, and the last node made before
 * a transaction began leads to it.  A node stands for all ends between two calls.
 *
 * The order takes next, of what can be next, what is due first: a transaction is due when it ended, or when something that
 * depends on it is due.
 */
#include "lib/core/kit/heap.h"
#include "cmd/lincheck/core/serial/inside.h"

uint32_t node_add(struct serial *s)
{
	return s->graph.nodes++;
}

bool edge_add(struct serial *s, uint32_t from, uint32_t to, enum serial_why why, uint32_t write)
{
	struct edges *e = &s->edges;

	if ((why == SERIAL_RW && s->level >= SERIAL_READ_COMMITTED) || (why == SERIAL_WR && s->level >= SERIAL_READ_UNCOMMITTED))
		return true;
	if (!MEMORY_RESERVE(&s->search, e->edge, e->room, e->count + (size_t)1))
		return false;
	e->edge[e->count++] = (struct edge){ from, to, LABEL(why, write) };
	return true;
}

/* --- Real time --- */

/* Node `at` of the chain: after the one before it, after that two before if it is even, and so on: a way through it is short. */
static bool chain_add(struct serial *s, uint32_t first, uint32_t at)
{
	uint32_t node = node_add(s);

	assert(node == first + at);
	for (uint32_t step = 1; step <= at && at % step == 0; step *= 2)
		if (!edge_add(s, node - step, node, SERIAL_RT, LABEL_NO_WRITE))
			return false;
	return true;
}

static bool time_chain(struct serial *s, const uint32_t *call, uint32_t calls, const uint32_t *end, uint32_t ends)
{
	uint32_t first = s->graph.nodes, nodes = 0, e = 0;
	bool open = false;

	for (uint32_t c = 0; c < calls; c++) {
		for (; e < ends && txn_end(s, end[e]) < txn_called(s, call[c]); e++) {
			if (!open && !chain_add(s, first, nodes++))
				return false;
			open = true;
			if (!edge_add(s, end[e], first + nodes - 1, SERIAL_RT, LABEL_NO_WRITE))
				return false;
		}
		open = false;
		if (nodes && !edge_add(s, first + nodes - 1, call[c], SERIAL_RT, LABEL_NO_WRITE))
			return false;
	}
	return true;
}

bool graph_time(struct serial *s)
{
	struct { uint64_t called, ended; } *time;
	uint32_t *call, *end, *spare, calls = 0, ends = 0;

	if (!MEMORY_NEW(&s->scratch, time, s->txns) || !MEMORY_NEW(&s->scratch, call, s->txns) ||
	    !MEMORY_NEW(&s->scratch, end, s->txns) || !MEMORY_NEW(&s->scratch, spare, s->txns))
		return false;
	for (uint32_t t = 0; t < s->txns; t++) {
		if (s->life[t] < LIFE_OPTIONAL)
			continue;
		time[t].called = txn_called(s, t);
		time[t].ended = txn_end(s, t);
		call[calls++] = t;
		if (time[t].ended != SERIAL_NEVER)
			end[ends++] = t;
	}
	sort_by_key(&time->called, sizeof(*time), call, spare, calls);
	sort_by_key(&time->ended, sizeof(*time), end, spare, ends);
	return time_chain(s, call, calls, end, ends);
}

/* --- By where they are from --- */

static bool graph_fill(struct serial *s)
{
	struct graph *g = &s->graph;

	g->edges = s->edges.count;
	if (!MEMORY_NEW(&s->search, g->start, g->nodes + 2u) || !MEMORY_NEW(&s->search, g->to, g->edges) ||
	    !MEMORY_NEW(&s->search, g->label, g->edges) || !MEMORY_NEW(&s->search, g->rank, g->nodes) ||
	    !MEMORY_NEW(&s->search, g->at, g->nodes))
		return false;
	for (uint32_t e = 0; e < g->edges; e++)
		g->start[s->edges.edge[e].from + 2]++;
	for (uint32_t n = 2; n < g->nodes + 2; n++)
		g->start[n] += g->start[n - 1];
	for (uint32_t e = 0; e < g->edges; e++) {
		uint32_t i = g->start[s->edges.edge[e].from + 1]++;

		g->to[i] = s->edges.edge[e].to;
		g->label[i] = s->edges.edge[e].label;
	}
	memory_free(&s->search, s->edges.edge);
	s->edges = (struct edges){ 0 };
	return true;
}

bool graph_unmake(struct serial *s)
{
	const struct graph *g = &s->graph;

	for (uint32_t v = 0; v < g->nodes; v++)
		for (uint32_t e = g->start[v]; e < g->start[v + 1]; e++)
			if (!edge_add(s, v, g->to[e], LABEL_WHY(g->label[e]), LABEL_WRITE(g->label[e])))
				return false;
	return true;
}

/* --- The order --- */

static void count_in(const struct graph *g, uint32_t *in)
{
	for (uint32_t e = 0; e < g->edges; e++)
		in[g->to[e]]++;
}

/* Some order, in g->at; how many nodes have a place in it. */
static uint32_t any_order(struct graph *g, uint32_t *in)
{
	uint32_t n = 0;

	for (uint32_t v = 0; v < g->nodes; v++)
		if (!in[v])
			g->at[n++] = v;
	for (uint32_t i = 0; i < n; i++)
		for (uint32_t e = g->start[g->at[i]]; e < g->start[g->at[i] + 1]; e++)
			if (--in[g->to[e]] == 0)
				g->at[n++] = g->to[e];
	return n;
}

/* Where time does not count it still tells what is likely. */
static void find_due(const struct serial *s, uint64_t *due)
{
	const struct graph *g = &s->graph;

	for (uint32_t i = g->nodes; i-- > 0;) {
		uint32_t v = g->at[i];

		due[v] = v < s->txns && txn_at(s, v)->certain ? txn_at(s, v)->returned : UINT64_MAX;
		for (uint32_t e = g->start[v]; e < g->start[v + 1]; e++)
			if (due[v] > due[g->to[e]])
				due[v] = due[g->to[e]];
	}
	/* Auxiliary nodes are due immediately, so that a version is finished early. */
	for (uint32_t v = s->txns; v < g->nodes; v++)
		due[v] = 0;
}

static bool is_due_before(const void *context, const void *a, const void *b)
{
	const uint64_t *due = context;

	return due[*(const uint32_t *)a] < due[*(const uint32_t *)b];
}

static const struct heap_order by_due = { .size = sizeof(uint32_t), .before = is_due_before };

static void due_order(const struct graph *g, const uint64_t *due, uint32_t *in, uint32_t *heap)
{
	uint32_t count = 0, n = 0;

	for (uint32_t v = 0; v < g->nodes; v++) {
		if (in[v])
			continue;
		heap_put(&by_due, due, heap, count + 1, count, &v);
		count++;
	}
	while (count) {
		uint32_t v = heap[0];

		heap_remove(&by_due, due, heap, count--, 0);
		g->rank[v] = n;
		g->at[n++] = v;
		for (uint32_t e = g->start[v]; e < g->start[v + 1]; e++) {
			if (--in[g->to[e]])
				continue;
			heap_put(&by_due, due, heap, count + 1, count, &g->to[e]);
			count++;
		}
	}
	assert(n == g->nodes);
}

bool graph_make(struct serial *s)
{
	struct graph *g = &s->graph;
	uint32_t *in;

	if (!graph_fill(s) || !MEMORY_NEW(&s->scratch, in, g->nodes))
		return false;
	count_in(g, in);
	g->cyclic = any_order(g, in) < g->nodes;
	return true;
}

bool graph_order(struct serial *s)
{
	const struct graph *g = &s->graph;
	uint32_t *in, *heap;
	uint64_t *due;

	if (!MEMORY_NEW(&s->scratch, in, g->nodes) || !MEMORY_NEW(&s->scratch, heap, g->nodes) ||
	    !MEMORY_NEW(&s->scratch, due, g->nodes))
		return false;
	find_due(s, due);
	count_in(g, in);
	due_order(g, due, in, heap);
	return true;
}
