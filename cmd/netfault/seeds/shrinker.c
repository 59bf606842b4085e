/* shrinker: see shrinker.h */
#include "cmd/netfault/seeds/shrinker.h"
#include "cmd/netfault/points/kinds.h"

#include <assert.h>
#include <stdlib.h>

enum { EARLY_CALLS = 3 };

/* --- Runs --- */

/* Under --strict, this gap would fail the shrunk run even after the fix. */
static bool lacks_earlier_write(const struct verdict *v)
{
	return v->failure.source == FAILURE_GAP && strstr(v->failure.coverage.chance_gaps, GAP_NO_EARLIER_WRITE);
}

bool shrinker_is_same(void *what, uint64_t i, const struct verdict *v)
{
	struct shrinker *s = what;
	bool same = verdict_same(v, s->verdict) && (!lacks_earlier_write(v) || lacks_earlier_write(s->verdict));

	(void)i;
	if (same)
		s->failed_ns = v->failure.at_ns - least(v->failure.at_ns, v->failure.ready_ns);
	return same;
}

/* A run that must fail once it has the items, and a run that must pass, executed in parallel. Either may be nullptr. */
struct claim { struct shrinker *s; const struct recipe *fails, *run[2]; };

static struct recipe copy(void *what, uint64_t i)
{
	const struct claim *c = what;

	return c->run[i] == c->fails ? items_put(&c->s->items, c->fails) : recipe_copy(c->run[i]);
}

static bool refutes(void *what, uint64_t i, const struct verdict *v)
{
	const struct claim *c = what;

	if (c->run[i] == c->fails)
		return !shrinker_is_same(c->s, i, v);
	return v->status != EXIT_DONE;
}

bool shrinker_is_over(const struct shrinker *s)
{
	return s->pool->halted_ns || monotonic_ns() >= s->pool->until_ns;
}

bool shrinker_holds(struct shrinker *s, const struct recipe *fails, const struct recipe *passes)
{
	struct claim c = { s, fails, { fails ? fails : passes, passes } };
	uint64_t runs = (fails != nullptr) + (passes != nullptr);

	assert(fails || passes);
	/* A cancelled run proves nothing. */
	return pool_first(s->pool, runs, copy, refutes, &c, nullptr) == runs && !shrinker_is_over(s);
}

/* --- Removing items --- */

static void set_piece(struct shrinker *s, uint64_t number, bool off)
{
	size_t end = s->live_count - number * s->size, from = end > s->size ? end - s->size : 0;

	for (size_t i = from; i < end; i++)
		s->items.item[s->live[i]].off = off;
}

static struct recipe without_piece(void *what, uint64_t i)
{
	struct shrinker *s = what;
	struct recipe r;

	set_piece(s, s->skipped + i, true);
	r = items_put(&s->items, &s->base);
	set_piece(s, s->skipped + i, false);
	return r;
}

static bool is_removable(const struct shrinker *s, size_t i)
{
	return !s->items.item[i].off && !(s->needs_control && items_ends_fault(&s->items, i));
}

static void list_live(struct shrinker *s, bool requests)
{
	s->live_count = 0;
	for (size_t i = 0; i < s->items.count; i++)
		if (is_removable(s, i) && (s->items.item[i].kind == ITEM_REQUEST) == requests)
			s->live[s->live_count++] = i;
}

/* Tries to remove each piece of this size, but never the last request. Returns true if any was removed. */
static bool drop_pieces(struct shrinker *s, size_t size, bool requests)
{
	bool any = false;

	list_live(s, requests);
	s->size = size;
	for (s->skipped = 0; s->skipped * size < s->live_count && !shrinker_is_over(s); s->skipped++) {
		uint64_t left = (s->live_count + size - 1) / size - s->skipped, found;

		if (requests && items_left(&s->items, ITEM_REQUEST) <= size)
			break;
		found = pool_first(s->pool, left, without_piece, shrinker_is_same, s, nullptr);
		s->skipped += found;
		if (found == left)
			break;
		set_piece(s, s->skipped, true);
		any = true;
	}
	return any;
}

bool shrinker_drop_items(struct shrinker *s, bool requests)
{
	bool any = false;

	s->live = must_calloc(s->items.count + 1, sizeof(*s->live));
	list_live(s, requests);
	for (size_t size = s->live_count; size > 1; size = (size + 1) / 2)
		any |= drop_pieces(s, size, requests);
	while (drop_pieces(s, 1, requests))
		any = true;
	free(s->live);
	return any;
}

/* --- Triggers --- */

static bool is_trigger(const struct item *item)
{
	return !item->off && item->fault.trigger.call;
}

/* Lists the triggers in `live`, the last one first. */
static void list_triggers(struct shrinker *s)
{
	s->live_count = 0;
	for (size_t i = s->items.count; i-- > 0;)
		if (is_trigger(&s->items.item[i]))
			s->live[s->live_count++] = i;
}

static struct item early_trigger(const struct shrinker *s, uint64_t i)
{
	struct item item = s->items.item[s->live[i / EARLY_CALLS]];

	item.fault.at_ns = 0;
	item.fault.trigger.skipped = i % EARLY_CALLS;
	return item;
}

static struct recipe with_early_trigger(void *what, uint64_t i)
{
	const struct shrinker *s = what;
	struct item item = early_trigger(s, i);

	return items_put(&(struct items){ .item = &item, .count = 1 }, &s->base);
}

/* Other faults may be needed only because they move a trigger's call.  So each trigger is tried alone, at its first calls. */
void shrinker_isolate_trigger(struct shrinker *s)
{
	uint64_t runs, found;

	s->live = must_calloc(s->items.count + 1, sizeof(*s->live));
	list_triggers(s);
	runs = s->live_count * EARLY_CALLS;
	found = runs ? pool_first(s->pool, runs, with_early_trigger, shrinker_is_same, s, nullptr) : runs;
	if (found < runs) {
		const struct item item = early_trigger(s, found);

		for (size_t i = 0; i < s->items.count; i++)
			s->items.item[i].off = true;
		s->items.item[s->live[found / EARLY_CALLS]] = item;
	}
	free(s->live);
}

/* --- Damage --- */

/* A long number or a random part in a file's name changes with the seed and the program, so a star replaces it. */
void shrinker_generalize_file(struct shrinker *s, struct fault_file_damage *damage)
{
	const struct fault_file_damage exact = *damage;

	kinds_pattern(damage->file, exact.file);
	if (strlen(damage->file) == strlen(exact.file) || !shrinker_holds(s, &s->base, nullptr))
		*damage = exact;
}
