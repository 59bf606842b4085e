/* route: see route.h */
#include "cmd/hashring/route/route.h"

#include <stdlib.h>

#include "lib/core/ring/settings.h"
#include "cmd/hashring/input/flow_io.h"
#include "cmd/hashring/layout/caveat.h"

void bound_init(struct bound *b, const struct nodes *nodes, uint64_t millionths, uint64_t total)
{
	b->weight = nodes_weight(nodes);
	b->fewer = b->taken = 0;
	b->percent = total ? 0 : millionths / 10000;
	b->load = must_calloc(nodes->n, sizeof *b->load);
	b->cap = must_calloc(nodes->n, sizeof *b->cap);
	b->full = must_calloc(nodes->n, 1);
	for (uint32_t i = 0; i < nodes->n; i++) {
		unsigned __int128 part = (unsigned __int128)total * millionths * nodes->at[i].weight;
		unsigned __int128 whole = (unsigned __int128)b->weight * 1000000;

		b->cap[i] = (uint64_t)((part + whole - 1) / whole);
		b->full[i] = !b->cap[i];
	}
}

/*
 * HAProxy's hash-balance-factor, as if every request stayed open: the places of all servers grow with the requests, and are
 * dealt out by weight, the remainder by running sums.  Nobody has none.
 */
static void deal_places(struct bound *b, const struct nodes *nodes)
{
	uint64_t all = (++b->taken * b->percent + 99) / 100, before = 0, weight = b->weight;

	for (uint32_t i = 0; i < nodes->n; i++) {
		uint64_t mine = nodes->at[i].weight, rest = all % (16 * weight);        /* 16 a unit, as its points */
		uint64_t places = 16 * mine * (all / (16 * weight)) + (before + mine) * rest / weight - before * rest / weight;

		b->cap[i] = places ? places : 1;
		b->full[i] = b->load[i] >= b->cap[i];
		before += mine;
	}
}

void bound_release(struct bound *b)
{
	free(b->load);
	free(b->cap);
	free(b->full);
}

struct route_work *route_open(const struct route *r)
{
	struct route_work *w = must_calloc(1, sizeof *w);

	w->owner = must_calloc((size_t)FLOW_BATCH * r->replicas, sizeof *w->owner);
	if ((r->replicas > 1 || r->placed || r->bound) && ring_picker_new(&w->picker, r->ring))
		die(EXIT_SYSTEM, "out of memory for the replicas of %u nodes", r->nodes->n);
	return w;
}

void route_close(struct route_work *w)
{
	ring_picker_free(w->picker);
	keys_release(&w->keys);
	free(w->owner);
	free(w);
}

void route_close_scratch(void *sink, void *scratch)
{
	(void)sink;
	route_close(scratch);
}

static bool take_place(struct bound *b, const uint32_t *owner, uint32_t n)
{
	for (uint32_t i = 0; i < n; i++)
		if (++b->load[owner[i]] == b->cap[owner[i]])
			b->full[owner[i]] = 1;
	return n > 0;
}

static void check_allocated(const struct route *r, int rc)
{
	if (rc != RING_OK)
		die(EXIT_SYSTEM, "cannot allocate the ring of %u nodes", r->nodes->n);
}

void route_prepare(const struct route *r, const uint64_t *hash, size_t n)
{
	check_allocated(r, ring_prepare(r->ring, hash, n));
}

/* The wait delays a coprocess's first reply, so it is at most a fifth of the time that the building takes. */
void route_expect_stream(const struct route *r, int fd)
{
	enum { POINTS_PER_MS_OF_WAITING = 100000, WAIT_MS_MAX = 50 };
	const uint64_t points = ring_points_deferred(r->ring), wait_ms = points / POINTS_PER_MS_OF_WAITING;

	if (points && !flow_ends_soon(fd, wait_ms < WAIT_MS_MAX ? wait_ms : WAIT_MS_MAX))
		check_allocated(r, ring_complete(r->ring));
}

size_t route_hashes(const struct route *r, struct route_work *w, struct flow_work *flow, size_t n)
{
	uint32_t *first = w->picker ? w->first : w->owner;

	route_prepare(r, w->hash, n);
	ring_owner(r->ring, w->hash, n, first);
	for (size_t i = 0; i < n && r->keys.optional; i++)
		if (keys_none(&w->keys.key[i]))
			first[i] = r->other;
	if (!w->picker)
		return n;
	for (size_t i = 0; i < n; i++) {
		uint32_t *owner = w->owner + i * r->replicas;

		if (r->keys.optional && keys_none(&w->keys.key[i])) {
			*owner = first[i];
			w->owners[i] = 1;
			continue;
		}
		if (r->bound && r->bound->percent)
			deal_places(r->bound, r->nodes);
		w->owners[i] = ring_pick(w->picker, w->hash[i], first[i], r->bound ? r->bound->full : NULL, owner,
					 r->replicas);
		if (r->bound && !take_place(r->bound, owner, w->owners[i])) {
			flow_fail(flow, EXIT_DATA, "every node is full: the input has more keys than --total");
			return i;
		}
		if (r->bound && w->owners[i] < r->replicas && w->owners[i] < ring_owners_max(r->ring))
			r->bound->fewer++;
	}
	return n;
}

void route_hash(const struct route *r, const struct ring_key *key, size_t n, uint64_t *hash)
{
	if (!r->slots) {
		caveat_keys(r->nodes->algo, key, n);
		ring_hash(r->ring, key, n, hash);
		return;
	}
	for (size_t i = 0; i < n; i++)
		hash[i] = ring_slot(r->ring, (uint32_t)strtoul((const char *)key[i].p, NULL, 10));
}

size_t route_batch(const struct route *r, struct route_work *w, struct flow_work *flow, const struct ring_key *record,
		   size_t n)
{
	size_t done = keys_take(&r->keys, &w->keys, flow, record, n);

	route_hash(r, w->keys.hashed, done, w->hash);
	return route_hashes(r, w, flow, done);
}
