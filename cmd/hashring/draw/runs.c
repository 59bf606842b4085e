/*
 * runs: which places of the circle belong to whom, read off ring_at.
 *
 * A circle of few arcs is read exactly: 2^16 places are asked, and between two of
 * different owners the boundary is found by bisection.  (What is missed is an arc
 * within a 65536th of the circle: a 50th of a pixel.)  A circle of more than
 * RUNS_MAX arcs gets no runs.
 *
 * Within its step a place is drawn at random (the same in every run): even steps
 * would beat with a table that repeats, and see one node where there are four.
 */
#include "lib/core/kit/splitmix.h"
#include "cmd/hashring/draw/picture.h"

#include <math.h>

enum { SCAN_BITS = 16 };

/* Output i of splitmix64 with the seed 0. */
static uint64_t noise(uint64_t i)
{
	return splitmix_mix((i + 1) * SPLITMIX_GAMMA);
}

uint64_t picture_place(uint32_t i, unsigned bits)
{
	return (uint64_t)i << (64 - bits) | noise(i) >> bits;
}

uint32_t picture_row_at(const struct picture *p, enum when t, uint64_t place)
{
	uint32_t node = ring_at(p->fleet[t]->ring, place);

	return t == WAS && p->plan ? p->was_row[node] : node;
}

struct owners {
	uint32_t row[2];
};

static struct owners owners_at(const struct picture *p, uint64_t place)
{
	return (struct owners){ { picture_row_at(p, WAS, place), picture_row_at(p, IS, place) } };
}

static bool same(struct owners a, struct owners b)
{
	return a.row[WAS] == b.row[WAS] && a.row[IS] == b.row[IS];
}

/* The first place after lo, up to hi, that is not lo's owners'; hi is not. */
static uint64_t boundary(const struct picture *p, uint64_t lo, uint64_t hi)
{
	struct owners owners = owners_at(p, lo);

	while (hi - lo > 1) {
		uint64_t mid = lo + (hi - lo) / 2;

		if (same(owners_at(p, mid), owners))
			lo = mid;
		else
			hi = mid;
	}
	return hi;
}

/* Ends the last run and starts another, which reaches to the end of the circle. */
static bool add_run(struct runs *runs, double from, struct owners o)
{
	if (runs->n == RUNS_MAX)
		return false;
	if (runs->n)
		runs->at[runs->n - 1].to = from;
	runs->at[runs->n++] = (struct run){ from, 1, { o.row[WAS], o.row[IS] } };
	return true;
}

/* Returns false if the circle has more than RUNS_MAX runs. */
static bool scan(const struct picture *p, struct runs *runs)
{
	const uint32_t steps = UINT32_C(1) << SCAN_BITS;
	struct owners here = owners_at(p, 0);
	uint64_t at = 0;

	add_run(runs, 0, here);
	for (uint32_t i = 0; i <= steps; i++) {
		uint64_t next = i < steps ? picture_place(i, SCAN_BITS) : UINT64_MAX;
		struct owners there = owners_at(p, next);

		while (!same(here, there)) {
			at = boundary(p, at, next);
			here = owners_at(p, at);
			if (!add_run(runs, ldexp((double)at, -64), here))
				return false;
		}
		at = next;
	}
	return true;
}

/*
 * Where the points are: what ring_explain names along the circle, as a distance
 * from the place (some layouts print their hashes signed, some 32 bits of them).
 */
static void scan_ticks(struct picture *p)
{
	const struct ring *ring = p->of->is.ring;
	uint64_t before = 0;

	for (uint32_t i = 0; i < UINT32_C(1) << SCAN_BITS; i++) {
		uint64_t place = (uint64_t)i << (64 - SCAN_BITS), point;
		struct ring_why why;

		ring_explain(ring, place, &why);
		if (!why.has_point)
			return;
		point = place + ((why.point - why.hash) << (64 - why.hash_bits));
		if (p->ticks && point == before)
			continue;
		if (p->ticks == TICKS_MAX) {
			p->ticks = 0;
			return;
		}
		p->tick[p->ticks++] = ldexp((double)point, -64);
		before = point;
	}
}

void picture_scan(struct picture *p)
{
	struct ring_why why;

	ring_explain(p->of->is.ring, 0, &why);
	p->table = why.has_slot;
	if (!scan(p, &p->runs))
		p->runs.n = 0;
	else if (!p->plan && ring_points(p->of->is.ring) <= TICKS_MAX)
		scan_ticks(p);
}
