/*
 * stalls: see shrinker.h.  Shrinks the stalls of a run, and turns them into a regression test.
 *
 * Each stall shifts all later events.  So an earlier stall can rarely be removed, even if the race does not need it.  The later ones
 * can, and the last one that remains is usually in the race's window.  Fewer copies of that stall are then tried at other times,
 * until one of them hits the window again.
 */
#include "cmd/netfault/seeds/shrinker.h"

#include <stdlib.h>

enum {
	SUSPECTS = 3,                   /* the last stalls, which may be in the window */
	COPIES_MAX = 16,
	TRIALS = 32,                    /* for each number of copies */
	SKIPPED_MAX = 4,                /* a copy is at one of so many matching calls after its time */
};

static const uint64_t LONGER_NS_MAX = 100000000, YEAR_NS = UINT64_C(8760) * 3600 * 1000000000;

static bool is_stall(const struct item *item)
{
	return !item->off && item->fault.kind == FAULT_ORDER_STALL;
}

/* Lists the stalls in `live`. */
static void list_stalls(struct shrinker *s)
{
	s->live = must_realloc(s->live, (s->items.count + 1) * sizeof(*s->live));
	s->live_count = 0;
	for (size_t i = 0; i < s->items.count; i++)
		if (is_stall(&s->items.item[i]))
			s->live[s->live_count++] = i;
}

/* Removes all listed stalls but the first `count`. */
static void keep_first(struct shrinker *s, size_t count)
{
	for (size_t i = 0; i < s->live_count; i++)
		s->items.item[s->live[i]].off = i >= count;
}

/* Bisects for the fewest first stalls with which the run fails.  It needs at least `fewest`. */
static void cut_last(struct shrinker *s, size_t fewest)
{
	size_t enough;

	list_stalls(s);
	enough = s->live_count;
	for (size_t count = fewest; fewest < enough && !shrinker_is_over(s); count = (fewest + enough) / 2) {
		keep_first(s, count);
		if (shrinker_holds(s, &s->base, nullptr))
			enough = count;
		else
			fewest = count + 1;
	}
	keep_first(s, enough);
	s->live_count = enough;
}

/* --- Copies --- */

/* Replaces the listed stalls with s->size copies of a suspect.  A longer stall is more likely to hit the window. */
static void add_copies(struct shrinker *s, uint64_t trial)
{
	const struct fault_stream draws = { fault_bits(fault_stream(s->base.seed, "copies", "", 0, "", 0), s->size * TRIALS + trial) };
	const size_t back = trial % 2 ? trial / 2 % least(SUSPECTS, s->live_count) : 0;
	struct fault_order copy = s->items.item[s->live[s->live_count - 1 - back]].fault;

	keep_first(s, 0);
	copy.at_ns = fault_below(draws, 0, copy.at_ns);
	copy.stall_ns = later(copy.stall_ns, least(4 * copy.stall_ns, LONGER_NS_MAX));
	for (size_t i = 1; i <= s->size; i++, copy.at_ns += 2 * copy.stall_ns) {
		copy.trigger.skipped = fault_below(draws, i, SKIPPED_MAX);
		items_add_fault(&s->items, &copy);
	}
}

static struct recipe with_copies(void *shrinker, uint64_t trial)
{
	struct shrinker *s = shrinker;
	struct recipe r;

	add_copies(s, trial);
	r = items_put(&s->items, &s->base);
	for (size_t i = 0; i < s->size; i++)
		fault_order_release(&s->items.item[--s->items.count].fault);
	keep_first(s, s->live_count);
	return r;
}

void shrinker_reduce_stalls(struct shrinker *s)
{
	s->live = nullptr;
	cut_last(s, 0);
	while (s->live_count > 1 && !shrinker_is_over(s)) {
		uint64_t found;

		s->size = least(COPIES_MAX, (s->live_count + 3) / 4);
		found = pool_first(s->pool, TRIALS, with_copies, shrinker_is_same, s, nullptr);
		if (found == TRIALS)
			break;
		add_copies(s, found);
		cut_last(s, 1);
	}
	free(s->live);
}

/* --- The regression test --- */

/* Another seed may have another leader, so the stall of a node applies to all nodes. */
static void make_lasting(struct fault_order *stall, const struct net_options *o)
{
	stall->at_ns = 0;
	stall->for_ns = YEAR_NS;
	stall->trigger.skipped = 0;
	for (size_t i = 0; i < o->topology.nodes; i++)
		if (!strcmp(stall->nodes, o->topology.node[i].name))
			memcpy(stall->nodes, "*", sizeof("*"));
}

static bool is_same_call(const struct fault_order *a, const struct fault_order *b)
{
	return a->trigger.call == b->trigger.call && a->trigger.moment == b->trigger.moment &&
	       !strcmp(a->trigger.file, b->trigger.file) && !strcmp(a->nodes, b->nodes);
}

void shrinker_generalize_stalls(struct shrinker *s, const struct net_options *o)
{
	const struct fault_order *kept[SUSPECTS];
	size_t count = 0;

	for (size_t i = s->items.count; i-- > 0;) {
		struct item *item = &s->items.item[i];

		if (!is_stall(item))
			continue;
		make_lasting(&item->fault, o);
		item->off = count == SUSPECTS;
		for (size_t k = 0; k < count; k++)
			item->off |= is_same_call(kept[k], &item->fault);
		if (!item->off)
			kept[count++] = &item->fault;
	}
}
