/*
 * regression: runs the shrunk faults with the failing seed and those that follow it.
 *
 * Any change to a program, even one more log line, changes the run of a seed.  So a seed that passes after a change proves no fix,
 * but a range in which several seeds failed does.  The seeds run in batches until enough of them have failed.
 */
#include "cmd/netfault/seeds/inside.h"

enum { BATCH = 10, SEEDS_TRIED_MAX = 40, FAILURES_WANTED = 4 };

enum outcome { UNKNOWN, PASSES, FAILS_ALIKE, FAILS_OTHERWISE };

struct trial {
	const struct recipe *recipe;
	const struct verdict *verdict;
	uint64_t batch_start;
	enum outcome outcome[SEEDS_TRIED_MAX];
};

static struct recipe make(void *what, uint64_t i)
{
	const struct trial *t = what;

	return recipe_with_seed(t->recipe, t->recipe->seed + t->batch_start + i);
}

static bool record(void *what, uint64_t i, const struct verdict *v)
{
	struct trial *t = what;
	enum outcome *outcome = &t->outcome[t->batch_start + i];

	if (!v->status)
		*outcome = PASSES;
	else if (!verdict_is_broken(v))
		*outcome = verdict_same(v, t->verdict) ? FAILS_ALIKE : FAILS_OTHERWISE;
	return false;
}

/* A seed with another failure would still fail after the fix, so the range omits it. */
static void extend(struct regression *r, uint64_t seed, enum outcome outcome)
{
	r->tried++;
	r->failed += outcome == FAILS_ALIKE;
	if (outcome != FAILS_OTHERWISE)
		seeds_range_append(&r->range, seed);
}

struct regression regression_find(struct pool *p, struct recipe recipe, const struct verdict *v)
{
	const uint64_t most = least(SEEDS_TRIED_MAX, SEEDS_MAX - recipe.seed + 1);
	struct trial t = { .recipe = &recipe, .verdict = v };
	struct regression r = { .recipe = recipe };

	for (; t.batch_start < most && r.failed < FAILURES_WANTED && monotonic_ns() < p->until_ns; t.batch_start += BATCH) {
		(void)pool_first(p, least(BATCH, most - t.batch_start), make, record, &t, nullptr);
		while (r.tried < most && t.outcome[r.tried])
			extend(&r, recipe.seed + r.tried, t.outcome[r.tried]);
	}
	return r;
}
