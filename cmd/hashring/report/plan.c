/* plan: see plan.h */
#include "cmd/hashring/report/plan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/core/kit/sort.h"
#include "lib/core/ring/settings.h"
#include "cmd/hashring/route/emit.h"

enum { MATRIX_NODES_MAX = 12 };

struct move {
	uint32_t from, to;              /* positions in the old and in the new list */
	uint64_t keys;
};

/* Moves counted by (from, to), and the totals. */
struct moves {
	struct memory memory;
	struct numbering pairs;
	struct move *at;                /* by the number of its pair */
	uint32_t room;
	int64_t *gain;                  /* by new position: the keys that a node receives, less those that it loses */
	uint64_t owned, moved;          /* owners in the old fleet, and how many of them are others now */
};

struct planning {
	struct route_work *was, *is;
	struct moves moves;
};

static uint64_t pair(uint32_t from, uint32_t to)
{
	return (uint64_t)from << 32 | to;
}

static void count(struct moves *m, uint32_t from, uint32_t to, uint64_t keys)
{
	uint32_t known = m->pairs.count, i = numbering_add(&m->pairs, &m->memory, pair(from, to));

	if (i == INDEX_NONE || !MEMORY_RESERVE(&m->memory, m->at, m->room, i + 1))
		die(EXIT_SYSTEM, "cannot allocate the counts of %u moves", known + 1);
	m->at[i] = (struct move){ from, to, keys + (i < known ? m->at[i].keys : 0) };
	m->moved += keys;
}

/* Returns the size of each node: its weight, or its number of slots.  The caller frees the array. */
static uint32_t *sizes_of(const struct route *r, bool slots)
{
	uint32_t *size = must_calloc(r->nodes->n, sizeof *size), owner;

	for (uint32_t i = 0; i < r->nodes->n && !slots; i++)
		size[i] = r->nodes->at[i].weight;
	for (uint32_t slot = 0; slot < RING_REDIS_SLOTS && slots; slot++) {
		const uint64_t hash = ring_slot(r->ring, slot);

		ring_owner(r->ring, &hash, 1, &owner);
		size[owner]++;
	}
	return size;
}

void plan_init(struct plan *p)
{
	const bool slots = ring_has_slot_table(p->was->ring) || ring_has_slot_table(p->is->ring);

	p->was_size = sizes_of(p->was, slots);
	p->is_size = sizes_of(p->is, slots);
	p->back = must_calloc(p->is->nodes->n, sizeof *p->back);
	for (uint32_t i = 0; i < p->is->nodes->n; i++)
		p->back[i] = RING_NONE;
	for (uint32_t i = 0; i < p->was->nodes->n; i++)
		if (p->kept[i] != RING_NONE)
			p->back[p->kept[i]] = i;
	p->moves = must_calloc(1, sizeof *p->moves);
	p->moves->gain = must_calloc(p->is->nodes->n, sizeof *p->moves->gain);
}

void plan_release(struct plan *p)
{
	free(p->back);
	free(p->was_size);
	free(p->is_size);
	memory_release(&p->moves->memory);
	free(p->moves->gain);
	free(p->moves);
}

static void *plan_open(void *self)
{
	const struct plan *p = self;
	struct planning *x = must_calloc(1, sizeof *x);

	x->was = route_open(p->was);
	x->is = route_open(p->is);
	x->moves.gain = must_calloc(p->is->nodes->n, sizeof *x->moves.gain);
	return x;
}

static void plan_close(void *self, void *scratch)
{
	struct plan *p = self;
	struct planning *x = scratch;

	for (uint32_t i = 0; i < x->moves.pairs.count; i++)
		count(p->moves, x->moves.at[i].from, x->moves.at[i].to, x->moves.at[i].keys);
	p->moves->owned += x->moves.owned;
	for (uint32_t i = 0; i < p->is->nodes->n && p->summary; i++)
		p->moves->gain[i] += x->moves.gain[i];
	free(x->moves.gain);
	memory_release(&x->moves.memory);
	route_close(x->was);
	route_close(x->is);
	free(x);
}

/* A record's owners, and the moves from the old ones to the new. */
struct change {
	const uint32_t *was, *is;
	uint32_t was_n, is_n, moves;
	uint32_t from[RING_REPLICAS_MAX], to[RING_REPLICAS_MAX];
};

/* Is the new position `node` among the old owners? */
static bool owned_before(const struct plan *p, const struct change *c, uint32_t node)
{
	for (uint32_t i = 0; i < c->was_n; i++)
		if (p->kept[c->was[i]] == node)
			return true;
	return false;
}

static bool owns_now(const struct plan *p, const struct change *c, uint32_t was)
{
	for (uint32_t i = 0; i < c->is_n; i++)
		if (p->kept[was] == c->is[i])
			return true;
	return false;
}

/*
 * Pairs each owner that is new with an owner that is no more.  (With replicas,
 * the n-th of the ones goes with the n-th of the others: a copy to make, and one
 * to drop.)
 */
static void compare(const struct plan *p, struct change *c)
{
	uint32_t gone = 0;

	c->moves = 0;
	for (uint32_t i = 0; i < c->is_n; i++) {
		if (owned_before(p, c, c->is[i]))
			continue;
		while (gone < c->was_n && owns_now(p, c, c->was[gone]))
			gone++;
		c->from[c->moves] = c->was[gone < c->was_n ? gone : c->was_n - 1];
		c->to[c->moves++] = c->is[i];
		gone++;
	}
}

static void count_change(const struct plan *p, struct moves *m, const struct change *c)
{
	for (uint32_t i = 0; i < c->moves; i++)
		count(m, c->from[i], c->to[i], 1);
	for (uint32_t i = 0; i < c->is_n; i++)
		m->gain[c->is[i]]++;
	for (uint32_t i = 0; i < c->was_n; i++)
		if (p->kept[c->was[i]] != RING_NONE)
			m->gain[p->kept[c->was[i]]]--;
}

/* {"key":"k","from":"a","to":"b"}; with replicas, lists of names */
static bool put_json(const struct plan *p, struct flow_work *w, const struct ring_key *key, const struct change *c)
{
	bool list = p->is->replicas > 1;
	char *o;

	if (!json_utf8((const char *)key->p, key->len)) {
		flow_fail(w, EXIT_DATA, "the key is not UTF-8, which --json needs");
		return false;
	}
	o = flow_room(w, 6 * key->len + 48 + ((size_t)c->was_n + c->is_n) * EMIT_JSON_NAME_MAX);
	o = stpcpy(o, "{\"key\":");
	o += json_escape((const char *)key->p, key->len, o);
	o = stpcpy(o, ",\"from\":");
	o = emit_json_names(o, p->was->nodes->at, c->was, c->was_n, list);
	o = stpcpy(o, ",\"to\":");
	o = emit_json_names(o, p->is->nodes->at, c->is, c->is_n, list);
	*o++ = '}';
	*o++ = p->end;
	w->out_len = (size_t)(o - w->out);
	return true;
}

/* Several moves can begin at one node: its file has the record once. */
static void put_files(const struct plan *p, struct flow_work *w, const struct ring_key *record, const struct change *c)
{
	const uint32_t *node = p->split->route == p->is ? c->to : c->from;

	for (uint32_t i = 0; i < c->moves; i++)
		if (!i || node[i] != node[i - 1])
			split_put(p->split, w, record, node[i]);
}

/* The key or the whole record, and the owners where not one of them was asked for. */
static void put_text(const struct plan *p, struct flow_work *w, const struct ring_key *text, const struct change *c)
{
	char *o = flow_room(w, text->len + 3 + ((size_t)c->was_n + c->is_n) * (RING_NAME_BYTES_MAX + 1));

	memcpy(o, text->p, text->len);
	o += text->len;
	if (p->from == RING_NONE && p->to == RING_NONE) {
		*o++ = '\t';
		o = emit_names(o, p->was->nodes->at, c->was, c->was_n);
		*o++ = '\t';
		o = emit_names(o, p->is->nodes->at, c->is, c->is_n);
	}
	*o++ = p->end;
	w->out_len = (size_t)(o - w->out);
}

/* What one fleet hashes nearly always holds for the other. */
static size_t plan_batch(void *self, struct flow_work *w, const struct ring_key *record, size_t n)
{
	const struct plan *p = self;
	struct planning *x = w->scratch;
	const uint32_t replicas = p->is->replicas;
	const bool whole = p->lines || p->from != RING_NONE || p->to != RING_NONE;
	size_t done = route_batch(p->is, x->is, w, record, n);
	const struct ring_key *key = x->is->keys.key;
	struct change c;

	if (ring_hashes_alike(p->was->ring, p->is->ring))
		memcpy(x->was->hash, x->is->hash, done * sizeof *x->is->hash);
	else
		route_hash(p->was, x->is->keys.hashed, done, x->was->hash);
	route_hashes(p->was, x->was, w, done);
	for (size_t i = 0; i < done; i++) {
		c.was = x->was->owner + i * replicas;
		c.is = x->is->owner + i * replicas;
		c.was_n = x->was->picker ? x->was->owners[i] : 1;
		c.is_n = x->is->picker ? x->is->owners[i] : 1;
		x->moves.owned += c.was_n;
		if (replicas == 1 && p->kept[*c.was] == *c.is)
			continue;       /* as nearly all do: the hot path */
		compare(p, &c);
		if (p->summary)
			count_change(p, &x->moves, &c);
		if (!c.moves || p->summary || !route_among(p->from, c.from, c.moves) ||
		    !route_among(p->to, c.to, c.moves))
			continue;
		if (p->split)
			put_files(p, w, &record[i], &c);
		else if (!p->json)
			put_text(p, w, whole ? &record[i] : &key[i], &c);
		else if (!put_json(p, w, &key[i], &c))
			return i;
	}
	return done;
}

static void plan_commit(void *self, struct flow_work *w)
{
	split_commit(((struct plan *)self)->split, w);
}

struct flow_sink plan_sink(struct plan *p)
{
	return (struct flow_sink){
		.self = p, .open = plan_open, .close = plan_close, .batch = plan_batch, .commit = p->split ? plan_commit : NULL,
	};
}

static bool has_cause(const struct plan *p, const struct move *m)
{
	const uint32_t is_from = p->kept[m->from], was_to = p->back[m->to];

	if (is_from == RING_NONE || p->is_size[is_from] < p->was_size[m->from])
		return true;
	return was_to == RING_NONE || p->was_size[was_to] < p->is_size[m->to];
}

static double sum_of(const uint32_t *size, uint32_t n)
{
	uint64_t sum = 0;

	for (uint32_t i = 0; i < n; i++)
		sum += size[i];
	return (double)sum;
}

/* The data that an even layout must move: the gains in the nodes' shares of the total size. */
static double even_share(const struct plan *p)
{
	const double was_total = sum_of(p->was_size, p->was->nodes->n), is_total = sum_of(p->is_size, p->is->nodes->n);
	double gain = 0;

	for (uint32_t i = 0; i < p->is->nodes->n; i++) {
		double before = p->back[i] == RING_NONE ? 0 : p->was_size[p->back[i]] / was_total;
		double after = p->is_size[i] / is_total;

		gain += after > before ? after - before : 0;
	}
	return gain;
}

/*
 * The least share that must move.  With one owner per key, it follows from the sizes and does not depend on the keys.  Replicas
 * do not follow the sizes, because a node or a zone holds a limited number of each key's copies.  Their bound is the counted net
 * gains: a node cannot gain more keys than move to it.
 */
static double ideal_share(const struct plan *p)
{
	const struct moves *m = p->moves;
	int64_t gained = 0;

	if (!m->owned || (p->is->replicas == 1 && !p->is->placed))
		return even_share(p);
	for (uint32_t i = 0; i < p->is->nodes->n; i++)
		if (m->gain[i] > 0)
			gained += m->gain[i];
	return (double)gained / (double)m->owned;
}

static void print_pair_json(FILE *out, const struct plan *p, const struct move *m, bool excess)
{
	const struct ring_node *from = &p->was->nodes->at[m->from], *to = &p->is->nodes->at[m->to];

	fputs("{\"from\":", out);
	emit_json_string(out, from->name, from->name_len);
	fputs(",\"to\":", out);
	emit_json_string(out, to->name, to->name_len);
	fprintf(out, ",\"keys\":%llu,\"excess\":%s}\n", (unsigned long long)m->keys, excess ? "true" : "false");
}

/* Rows are the old nodes, columns the new ones. */
static void print_matrix(FILE *out, const struct plan *p, int width)
{
	const struct nodes *was = p->was->nodes, *is = p->is->nodes;

	fprintf(out, "%*s", width, "old\\new");
	for (uint32_t c = 0; c < is->n; c++)
		fprintf(out, " %*.*s", width, (int)is->at[c].name_len, is->at[c].name);
	putc('\n', out);
	for (uint32_t r = 0; r < was->n; r++) {
		fprintf(out, "%*.*s", width, (int)was->at[r].name_len, was->at[r].name);
		for (uint32_t c = 0; c < is->n; c++) {
			uint32_t i = numbering_find(&p->moves->pairs, pair(r, c));

			if (i != INDEX_NONE)
				fprintf(out, " %*llu", width, (unsigned long long)p->moves->at[i].keys);
			else
				fprintf(out, " %*s", width, p->kept[r] == c ? "-" : "0");
		}
		putc('\n', out);
	}
}

static void print_pair(FILE *out, const struct plan *p, const struct move *m, int width, bool excess)
{
	const struct ring_node *from = &p->was->nodes->at[m->from], *to = &p->is->nodes->at[m->to];

	fprintf(out, "%-*.*s -> %-*.*s %12llu%s\n", width, (int)from->name_len, from->name, width, (int)to->name_len, to->name,
	       (unsigned long long)m->keys, excess ? "  excess" : "");
}

uint64_t plan_report(FILE *out, const struct plan *p, unsigned columns)
{
	const struct moves *m = p->moves;
	uint32_t n = m->pairs.count, *order = must_calloc(n, 2 * sizeof *order);
	double owned = m->owned ? (double)m->owned : 1;
	int width = nodes_name_width(p->is->nodes, nodes_name_width(p->was->nodes, 8));
	bool matrix;
	uint64_t excess = 0;

	for (uint32_t i = 0; i < n; i++)
		order[i] = i;
	sort_by_key(m->pairs.keys, sizeof *m->pairs.keys, order, order + n, n);
	matrix = columns && p->is->nodes->n <= MATRIX_NODES_MAX && (p->is->nodes->n + 1) * (unsigned)(width + 1) <= columns;
	if (matrix)
		print_matrix(out, p, width);
	for (uint32_t i = 0; i < n; i++) {
		const struct move *move = &m->at[order[i]];
		bool more = !has_cause(p, move);

		excess += more ? move->keys : 0;
		if (!columns)
			print_pair_json(out, p, move, more);
		else if (!matrix)
			print_pair(out, p, move, width, more);
	}
	free(order);
	if (columns)
		fprintf(out, "\n%llu of %llu moved: %.4f %%, ideal %.4f %%; excess %llu (%.4f %%)\n", (unsigned long long)m->moved,
		       (unsigned long long)m->owned, 100 * (double)m->moved / owned, 100 * ideal_share(p),
		       (unsigned long long)excess, 100 * (double)excess / owned);
	else
		fprintf(out, "{\"summary\":true,\"keys\":%llu,\"moved\":%llu,\"moved_share\":%.6f,\"ideal_share\":%.6f,"
		       "\"excess\":%llu,\"excess_share\":%.6f}\n", (unsigned long long)m->owned,
		       (unsigned long long)m->moved, (double)m->moved / owned, ideal_share(p),
		       (unsigned long long)excess, (double)excess / owned);
	return excess;
}
