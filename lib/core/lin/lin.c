/* lin: the ways to decide, one after the other. */
#include "lib/core/lin/count.h"
#include "lib/core/lin/prefix.h"
#include "lib/core/lin/validate.h"

#include <assert.h>

/* How many configurations a search keeps; a relaxed one, how many times that. */
enum {
	WIDTH_FIRST = 8, WIDTH_OF_FEW = 4, FEW_VALUES = 16, WIDTH_RELAXED = 2, WIDER = 8, WIDTH_MAX = 1 << 22,
	RETRIES_FIRST = 2, RETRIES = 4,
};
/* To count is quick where there are fewer operations, and done even if each has an outcome. */
enum { COUNTED_ALWAYS = 10000 };

struct lin {
	struct memory memory;
	struct lin_options options;
	struct lin_plan plan;
	struct lin_unique unique;
	struct lin_search search;
	struct lin_counter counter;
	struct lin_contradict contradict;
	enum { PLANNING, COMPARING, SEARCHING, COUNTING } doing;
	uint32_t width;                 /* of the search */
	bool was_relaxed, has_counted;
	bool by_unique;
	enum lin_state state;
	uint64_t steps, configurations_max;
	uint32_t culprit, contradicting;        /* of the plan's calls, as long as no less is known */
	enum lin_state contradicted;
	struct lin_prefix prefix;
	enum lin_state sooner;          /* NO: what came before tells whom to blame; YES: it does not */
	bool by_values_alone;
};

/* The checker moves into the memory that holds it. */
static struct lin *new_in(struct memory memory, const struct lin_op *ops, uint32_t count,
			  const struct lin_options *options)
{
	struct lin *l;

	assert(count <= LIN_OPS_MAX);
	if (!MEMORY_NEW(&memory, l, 1))
		return NULL;
	l->memory = memory;
	l->options = *options;
	l->state = LIN_AGAIN;
	l->plan = (struct lin_plan){ .ops = ops, .count = count, .memory.parent = &l->memory };
	return l;
}

struct lin *lin_new_unchecked(const struct lin_op *ops, uint32_t count, const struct lin_options *options)
{
	return new_in((struct memory){ .max = options->memory_max }, ops, count, options);
}

struct lin *lin_new_by_values(const struct lin_op *ops, uint32_t count, struct memory *parent)
{
	struct lin *l = new_in((struct memory){ .parent = parent }, ops, count, &(struct lin_options){ 0 });

	if (l)
		l->by_values_alone = true;
	return l;
}

void lin_free(struct lin *l)
{
	struct memory memory;

	if (!l)
		return;
	lin_free(l->prefix.lin);
	lin_contradict_release(&l->contradict);
	memory_release(&l->counter.memory);
	memory_release(&l->search.frame.memory);
	memory_release(&l->unique.memory);
	memory_release(&l->plan.memory);
	memory = l->memory;
	memory_release(&memory);
	assert(!memory.used);
}

/* What the operations come to by that return contradicts. */
static void blame(struct lin *l, uint64_t by)
{
	const struct lin_plan *p = &l->plan;

	l->culprit = p->returns_count ? p->returns[p->returns_count - 1] : p->calls[0];
	for (uint32_t i = 0; i < p->count; i++)
		if (p->ops[i].returned == by && by != LIN_NEVER)
			l->culprit = i;
	while (l->contradicting < p->calls_count && p->ops[p->calls[l->contradicting]].called < by)
		l->contradicting++;
}

static enum lin_state begin_search(struct lin *l, bool relaxed)
{
	struct lin_aim aim = { .want_order = l->options.want_order && !relaxed, .relaxed = relaxed,
			       .width = relaxed ? WIDTH_RELAXED * l->width : l->width,
			       .retries = l->has_counted ? RETRIES : RETRIES_FIRST };

	return lin_search_init(&l->search, &l->plan, &aim) ? LIN_AGAIN : LIN_NO_MEMORY;
}

/*
 * A narrow search first, that finds an order soon if there are many.  If it finds none, but has left something out, one
 * that is relaxed with what may have happened, and so has no more to keep than if nothing were of unknown outcome: what
 * it refutes is refuted.  Then what happened perhaps is counted.  Then by and by wider ones.
 */
static enum lin_state search_on(struct lin *l)
{
	if (!l->was_relaxed && l->plan.pools_count) {
		l->was_relaxed = true;
		return begin_search(l, true);
	}
	if (!l->has_counted && (l->plan.pools_count || l->plan.calls_count < COUNTED_ALWAYS)) {
		l->has_counted = true;
		memory_release(&l->search.frame.memory);
		lin_counter_init(&l->counter, &l->plan);
		l->doing = COUNTING;
		return LIN_AGAIN;
	}
	l->width = l->width < WIDTH_MAX ? l->width * WIDER : 0;
	return begin_search(l, false);
}

/* Is it known no better than before? */
static bool is_open(const struct lin_search *s, enum lin_state state)
{
	return s->aim.relaxed ? s->frame.cut || state == LIN_YES : s->frame.cut && state == LIN_NO;
}

static enum lin_state search(struct lin *l, uint64_t *steps)
{
	enum lin_state state = lin_search_run(&l->search, steps);
	uint64_t by;

	if (l->search.frame.configurations_max > l->configurations_max)
		l->configurations_max = l->search.frame.configurations_max;
	if (is_open(&l->search, state))
		return search_on(l);
	if (state == LIN_NO) {
		by = l->plan.deeds[l->search.op].returned;
		blame(l, by > l->search.doom ? by : l->search.doom);
	}
	return state;
}

/* If there is not enough memory to count there may yet be enough to search. */
static enum lin_state count(struct lin *l, uint64_t *steps)
{
	enum lin_state state = lin_counter_go(&l->counter, steps);

	if (state == LIN_AGAIN)
		return LIN_AGAIN;
	if (state == LIN_NO) {
		blame(l, l->counter.by);
		return LIN_NO;
	}
	lin_counter_init(&l->counter, &l->plan);
	l->doing = SEARCHING;
	return search_on(l);
}

static enum lin_state leave_to_search(struct lin *l)
{
	memory_release(&l->unique.memory);
	l->doing = SEARCHING;
	if (l->plan.impossible != LIN_NEVER) {
		blame(l, l->plan.impossible);
		return LIN_NO;
	}
	if (l->by_values_alone)
		return LIN_NO_MEMORY;
	/* Where there are few values, more of the orders come to the same. */
	l->width = l->options.width ? l->options.width : l->plan.values <= FEW_VALUES ? WIDTH_OF_FEW : WIDTH_FIRST;
	return begin_search(l, false);
}

static enum lin_state compare(struct lin *l, uint64_t *steps)
{
	switch (lin_unique_go(&l->unique, steps)) {
	case LIN_UNIQUE_AGAIN:
		return LIN_AGAIN;
	case LIN_UNIQUE_YES:
		l->by_unique = true;
		return LIN_YES;
	case LIN_UNIQUE_NO:
		l->by_unique = true;
		blame(l, l->unique.by);
		return LIN_NO;
	case LIN_UNIQUE_NO_MEMORY:
		return LIN_NO_MEMORY;
	default:
		return leave_to_search(l);
	}
}

static enum lin_state plan(struct lin *l, uint64_t *steps)
{
	enum lin_state state = lin_plan_go(&l->plan, steps);

	if (state != LIN_YES)
		return state;
	if (l->options.search_only)
		return leave_to_search(l);
	l->unique = (struct lin_unique){ .plan = &l->plan, .memory.parent = &l->memory,
					 .want_order = l->options.want_order };
	l->doing = COMPARING;
	return LIN_AGAIN;
}

enum lin_state lin_run(struct lin *l, uint64_t steps)
{
	uint64_t left = steps;

	while (l->state == LIN_AGAIN && left)
		switch (l->doing) {
		case PLANNING:
			l->state = plan(l, &left);
			break;
		case COMPARING:
			l->state = compare(l, &left);
			break;
		case COUNTING:
			l->state = count(l, &left);
			break;
		default:
			l->state = search(l, &left);
		}
	l->steps += steps - left;
	return l->state;
}

const uint32_t *lin_order(const struct lin *l, uint32_t *count)
{
	assert(l->state == LIN_YES && l->options.want_order);
	*count = l->by_unique ? l->unique.order.count : l->search.order.count;
	return l->by_unique ? l->unique.order.ops : l->search.order.ops;
}

uint32_t lin_culprit(const struct lin *l)
{
	assert(l->state == LIN_NO);
	return l->culprit;
}

static bool sort_seeds(struct lin *l)
{
	const struct lin_plan *p = &l->plan;
	uint32_t count = l->unique.seeds_count, *spare = memory_array(&l->memory, count, sizeof(*spare));

	if (!spare)
		return false;
	sort_by_key(&p->ops->called, sizeof(*p->ops), l->unique.seeds, spare, count);
	memory_free(&l->memory, spare);
	return true;
}

/* A lock that was held twice. */
static bool tell_holders(struct lin *l)
{
	lin_counter_init(&l->counter, &l->plan);
	if (lin_counter_holders(&l->counter, l->culprit))
		return true;
	memory_release(&l->counter.memory);
	return false;
}

const uint32_t *lin_blamed(struct lin *l, uint32_t *count)
{
	*count = l->unique.seeds_count;
	return l->by_unique && sort_seeds(l) ? l->unique.seeds : NULL;
}

/* Whom does what came before it blame? */
static void look_sooner(struct lin *l, uint64_t *steps)
{
	uint64_t by = l->plan.ops[l->culprit].returned;

	if (l->options.search_only || by == LIN_NEVER) {
		l->sooner = LIN_YES;
		return;
	}
	if (!l->prefix.memory)
		l->prefix = (struct lin_prefix){ .whole = l->plan.ops, .whole_count = l->plan.count,
						 .memory = &l->memory, .wrong = by };
	l->sooner = lin_prefix_run(&l->prefix, *steps);
	*steps = 0;
}

static enum lin_state begin_contradiction(struct lin *l)
{
	const uint32_t *from = l->by_unique ? l->unique.seeds : l->plan.calls;
	uint32_t count = l->by_unique ? l->unique.seeds_count : l->contradicting;

	/* What decided is not needed any more. */
	lin_free(l->prefix.lin);
	l->prefix.lin = NULL;
	memory_release(&l->search.frame.memory);
	if (l->sooner == LIN_NO)
		return lin_contradict_init(&l->contradict, &l->plan, l->prefix.blamed, l->prefix.blamed_count, l->prefix.culprit, true) ?
			LIN_AGAIN : LIN_NO_MEMORY;
	if (!l->by_unique && tell_holders(l))
		return LIN_NO;
	if (l->by_unique && !sort_seeds(l))
		return LIN_NO_MEMORY;
	return lin_contradict_init(&l->contradict, &l->plan, from, count, l->culprit, l->by_unique) ? LIN_AGAIN : LIN_NO_MEMORY;
}

enum lin_state lin_contradict(struct lin *l, uint64_t steps)
{
	uint64_t left = steps;

	assert(l->state == LIN_NO);
	if (l->counter.best.values)
		l->contradicted = LIN_NO;
	while (l->contradicted == LIN_AGAIN && l->sooner == LIN_AGAIN && left)
		look_sooner(l, &left);
	if (l->contradicted == LIN_AGAIN && l->sooner != LIN_AGAIN && !l->contradict.whole)
		l->contradicted = begin_contradiction(l);
	while (l->contradicted == LIN_AGAIN && left)
		l->contradicted = lin_contradict_run(&l->contradict, &left);
	l->steps += steps - left;
	return l->contradicted;
}

const uint32_t *lin_contradiction(const struct lin *l, uint32_t *count)
{
	assert(l->state == LIN_NO);
	if (l->counter.best.values) {
		*count = l->counter.members.count;
		return l->counter.members.op;
	}
	*count = l->contradict.set_count ? l->contradict.set_count : l->contradicting;
	return l->contradict.set_count ? l->contradict.set : l->plan.calls;
}

bool lin_count_reason(const struct lin *l, struct lin_count *reason)
{
	assert(l->state == LIN_NO);
	*reason = l->counter.best;
	return reason->values > 0;
}

struct lin_figures lin_figures(const struct lin *l)
{
	return (struct lin_figures){
		.unique = l->by_unique || l->sooner == LIN_NO,
		.steps = l->steps,
		.configurations_max = l->configurations_max,
		.bytes_max = l->memory.peak,
	};
}
