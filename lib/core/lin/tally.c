/*
 * tally: counts how often the key must have entered a set of values, and matches the entries with operations.
 *
 * A certain operation shows the key inside or outside the set, at some time between its call and its return.  Between
 * one that shows `outside` and a later one that shows `in`, the set was entered once more.  Each entry needs its own
 * operation, which was in flight then, leaves a value in the set, and may have found one outside it.
 *
 * Entries are ordered, so each operation can serve a consecutive range of them.  It is therefore optimal to use the one
 * that returns first (Glover, "Maximum matching in a convex bipartite graph", 1967).  If none is left for an entry,
 * Hall's theorem gives a group of entries with too few operations: that entry, the entries that its candidates were
 * matched with, and so on.
 */
#include "lib/core/lin/count.h"

#include <assert.h>
#include <string.h>

enum { LOOK_BACK = 16 };
#define NEEDED UINT32_MAX               /* in `doer`: the change is part of the contradiction */

static bool is_in(const struct lin_tally *y, uint32_t there)
{
	return !(there & ~y->set);
}

static bool is_out(const struct lin_tally *y, uint32_t there)
{
	return !(there & y->set);
}

/* --- Entries --- */

/* The most recent evidence for each side of the set. */
struct sides {
	bool in;
	uint64_t last, before_last;     /* the earliest call after the last evidence; after the one before */
	uint64_t from, returned;        /* of the last operation that showed `outside` */
	uint32_t out;
};

static void show_out(struct sides *s, const struct lin_turn *t)
{
	s->in = false;
	s->out = t->op;
	s->from = t->called;
	s->returned = t->returned;
}

static void enter(struct lin_tally *y, struct sides *s, const struct lin_turn *t)
{
	y->entries[y->entries_count++] = (struct lin_entry){ .from = s->from, .to = t->returned, .out = s->out, .in = t->op };
	s->in = true;
}

/* Narrows the entry's interval, with later evidence for `outside` that also returned before `in` was called. */
static void tighten(const struct lin_tally *y, struct sides *s, const struct lin_turn *in)
{
	for (uint32_t back = 1; back <= LOOK_BACK && y->certain + back <= in; back++) {
		const struct lin_turn *t = in - back;

		if (t->returned < s->returned)
			return;
		if (t->returned < in->called && t->called > s->from && t->called >= s->before_last &&
		    (is_out(y, t->before) || is_out(y, t->after)))
			show_out(s, t);
	}
}

/* A swap shows both sides.  So it need only follow the second-last evidence, and it replaces the last. */
static void swap_sides(struct lin_tally *y, struct sides *s, const struct lin_turn *t, bool enters)
{
	if (!enters && s->in && t->called < s->last) {
		y->entries[y->entries_count - 1].to = t->returned;
		y->entries[y->entries_count - 1].in = t->op;
	} else if (!enters && !s->in) {
		tighten(y, s, t);
		enter(y, s, t);
	}
	show_out(s, t);
	if (enters)
		enter(y, s, t);
	s->last = s->before_last = t->returned + 1;
}

static void show_side(struct lin_tally *y, struct sides *s, const struct lin_turn *t)
{
	if (s->in) {
		show_out(s, t);
		s->before_last = s->last;
	} else {
		tighten(y, s, t);
		enter(y, s, t);
		s->before_last = s->out == LIN_NO_OP ? 0 : s->returned + 1;
	}
	s->last = t->returned + 1;
}

/* Scans the operations by return, and each time takes the first that shows the other side. */
static void find_entries(struct lin_tally *y)
{
	struct sides s = { .in = is_in(y, y->beginning), .out = LIN_NO_OP };

	y->entries_count = 0;
	for (uint32_t i = 0; i < y->certain_count; i++) {
		const struct lin_turn *t = &y->certain[i];
		bool was_out = is_out(y, t->before), was_in = is_in(y, t->before);
		bool is_out_then = is_out(y, t->after), is_in_then = is_in(y, t->after);

		if ((was_out && is_in_then) || (was_in && is_out_then)) {
			if (t->called >= (was_out == s.in ? s.last : s.before_last))
				swap_sides(y, &s, t, was_out);
		} else if (t->called >= s.last && (s.in ? was_out || is_out_then : was_in || is_in_then)) {
			show_side(y, &s, t);
		}
	}
}

/* --- Matching entries with changes --- */

static bool can_enter(const struct lin_tally *y, const struct lin_turn *t)
{
	return is_in(y, t->after) && !is_in(y, t->before);
}

/* The candidates for the next entry.  Those that return fill `open` from its start, and the others from its end. */
struct at_hand { uint32_t next, returning, lasting; };

static void take_called(struct lin_tally *y, struct at_hand *h, const struct lin_entry *e)
{
	uint32_t kept = 0;

	for (; h->next < y->changes_count && y->changes[h->next].called < e->to; h->next++) {
		if (!can_enter(y, &y->changes[h->next]))
			continue;
		if (y->changes[h->next].returned == LIN_NEVER)
			y->open[y->changes_count - ++h->lasting] = h->next;
		else
			y->open[h->returning++] = h->next;
	}
	for (uint32_t i = 0; i < h->returning; i++)
		if (y->changes[y->open[i]].returned > e->from)
			y->open[kept++] = y->open[i];
	h->returning = kept;
}

/* Matches the entry with the candidate that returns first.  False: there is none. */
static bool spend(struct lin_tally *y, struct at_hand *h, uint32_t entry)
{
	uint32_t first = 0;

	for (uint32_t i = 1; i < h->returning; i++)
		if (y->changes[y->open[i]].returned < y->changes[y->open[first]].returned)
			first = i;
	if (h->returning) {
		y->doer[y->open[first]] = entry + 1;
		y->open[first] = y->open[--h->returning];
	} else if (h->lasting) {
		y->doer[y->open[y->changes_count - h->lasting--]] = entry + 1;
	} else {
		return false;
	}
	return true;
}

bool lin_tally_fits(struct lin_tally *y)
{
	struct at_hand h = {};

	find_entries(y);
	memset(y->doer, 0, (y->changes_count + (size_t)1) * sizeof(*y->doer));
	for (uint32_t e = 0; e < y->entries_count; e++) {
		take_called(y, &h, &y->entries[e]);
		if (!spend(y, &h, e)) {
			y->entries_count = e + 1;
			return false;
		}
	}
	y->left = h.lasting;
	return true;
}

/* --- The entries that lack changes --- */

static bool could_do_needed(const struct lin_tally *y, const struct lin_turn *t)
{
	uint32_t low = 0, high = y->entries_count;

	while (low < high) {
		uint32_t middle = low + (high - low) / 2;

		if (y->entries[middle].to <= t->called)
			low = middle + 1;
		else
			high = middle;
	}
	for (; low < y->entries_count && y->entries[low].from < t->returned; low++)
		if (y->entries[low].needed)
			return true;
	return false;
}

uint32_t lin_tally_needed(struct lin_tally *y)
{
	uint32_t count = 0, before;

	y->entries[y->entries_count - 1].needed = true;
	do {
		before = count;
		for (uint32_t i = 0; i < y->changes_count; i++) {
			if (y->doer[i] == NEEDED || !can_enter(y, &y->changes[i]) || !could_do_needed(y, &y->changes[i]))
				continue;
			assert(y->doer[i] > 0);
			y->entries[y->doer[i] - 1].needed = true;
			y->doer[i] = NEEDED;
			y->open[count++] = i;
		}
	} while (count != before);
	return count;
}
