/* causes: see causes.h */
#include "cmd/netfault/seeds/causes.h"
#include "lib/base/visible.h"
#include "lib/core/kit/sort.h"

#include <stdlib.h>

enum { SEEDS_NAMED = 10 };

static void set_first(struct cause *c, uint64_t run, const struct verdict *v)
{
	c->first = run;
	verdict_copy(&c->verdict, v);
}

static struct cause *find_or_add(struct causes *all, uint64_t run, const struct verdict *v)
{
	struct cause *c;

	for (size_t i = 0; i < all->count; i++)
		if (verdict_same(&all->cause[i].verdict, v))
			return &all->cause[i];
	MUST_RESERVE(all->cause, all->room, all->count + 1);
	c = memset(&all->cause[all->count++], 0, sizeof(*c));
	set_first(c, run, v);
	return c;
}

void causes_add(struct causes *all, uint64_t run, const struct verdict *v)
{
	struct cause *c = find_or_add(all, run, v);

	if (run != c->first)
		stage_discard(later(run, c->first));
	if (run < c->first)
		set_first(c, run, v);
	MUST_RESERVE(c->run, c->room, c->runs + 1);
	c->run[c->runs++] = run;
}

static int compare_causes(const void *one, const void *other)
{
	const struct cause *a = one, *b = other;

	return sort_compare_u64(&a->first, &b->first);
}

static void drop_last(struct causes *all)
{
	struct cause *c = &all->cause[--all->count];

	buf_release(&c->verdict.log);
	free(c->run);
}

void causes_settle(struct causes *all, uint64_t end)
{
	if (all->count)
		qsort(all->cause, all->count, sizeof(*all->cause), compare_causes);
	while (all->count && all->cause[all->count - 1].first >= end)
		drop_last(all);
	for (size_t i = 0; i < all->count; i++) {
		struct cause *c = &all->cause[i];

		qsort(c->run, c->runs, sizeof(*c->run), sort_compare_u64);
		while (c->run[c->runs - 1] >= end)
			c->runs--;
	}
}

static void put_cause(struct buf *b, const struct cause *c, const struct seeds_range *range)
{
	buf_printf(b, "  %zu seed%s (", c->runs, c->runs == 1 ? "" : "s");
	for (size_t i = 0; i < least(c->runs, SEEDS_NAMED); i++)
		buf_printf(b, "%s%ju", i ? "," : "", (uintmax_t)seeds_range_at(range, c->run[i]));
	buf_puts(b, c->runs > SEEDS_NAMED ? ",...): " : "): ");
	verdict_reason(&c->verdict, b);
	buf_putc(b, '\n');
}

void causes_print(FILE *out, const struct causes *all, const struct seeds_range *range, uint64_t finished)
{
	struct buf rows = {};
	uint64_t failed = 0;

	for (size_t i = 0; i < all->count; i++) {
		failed += all->cause[i].runs;
		put_cause(&rows, &all->cause[i], range);
	}
	fprintf(out, "%ju of %ju seed%s fail%s, with %zu cause%s:\n", (uintmax_t)failed, (uintmax_t)finished, finished == 1 ? "" : "s",
		failed == 1 ? "s" : "", all->count, all->count == 1 ? "" : "s");
	visible_print(out, rows.at, rows.len);
	buf_release(&rows);
}

void causes_release(struct causes *all)
{
	while (all->count)
		drop_last(all);
	free(all->cause);
}
