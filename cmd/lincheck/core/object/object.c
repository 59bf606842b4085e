/* object: see object.h */
#include "cmd/lincheck/core/object/inside.h"

#include <assert.h>

struct object {
	struct object_budget budget;
	const struct object_op *ops;
	uint32_t count;
	const struct object_model *model;
	struct object_widening widening;
	struct object_contradict contradict;
	enum { SEARCHING, REFUTING } doing;
	bool refuted;                   /* REFUTING has been tried */
	enum object_verdict verdict, contradicted;
	uint64_t steps;
	const uint32_t *order;
};

struct object *object_new(const struct object_op *ops, uint32_t count, const struct object_model *model,
			  const struct object_options *options)
{
	struct object_budget budget = { .memory.max = options->memory_max, .max = options->memory_max };
	struct object *o;

	assert(count <= OBJECT_OPS_MAX);
	if (!MEMORY_NEW(&budget.memory, o, 1))
		return nullptr;
	*o = (struct object){ .budget = budget, .ops = ops, .count = count, .model = model, .verdict = OBJECT_AGAIN };
	if (object_widening_init(&o->widening, ops, count, model, &o->budget, options))
		return o;
	object_free(o);
	return nullptr;
}

void object_free(struct object *o)
{
	struct memory memory;

	if (!o)
		return;
	object_contradict_release(&o->contradict);
	memory_release(&o->widening.search.frame.memory);
	memory = o->budget.memory;
	memory_release(&memory);
	assert(!memory.used);
}

static enum object_verdict keep_order(struct object *o)
{
	if (!search_trail_finish(&o->widening.search.frame))
		return OBJECT_NO_MEMORY;
	o->order = search_trail_ops(&o->widening.search.frame);
	return OBJECT_YES;
}

/* If a narrow search fails, any contradiction is usually near the failure, so that is checked before widening. */
static enum object_verdict search(struct object *o, uint64_t *steps)
{
	enum object_verdict verdict = object_widening_run(&o->widening, steps);

	if (verdict == OBJECT_YES && o->widening.search.aim.want_order)
		return keep_order(o);
	if (verdict != OBJECT_AGAIN || !o->widening.in_vain || o->refuted || !o->model->focus)
		return verdict;
	o->refuted = true;
	o->doing = REFUTING;
	return object_contradict_init(&o->contradict, o->ops, o->count, o->widening.culprit, o->model, &o->budget,
				      false) ? OBJECT_AGAIN : OBJECT_NO_MEMORY;
}

static enum object_verdict refute(struct object *o, uint64_t *steps)
{
	enum object_verdict verdict = object_contradict_run(&o->contradict, steps);

	if (verdict == OBJECT_AGAIN)
		return o->contradict.known ? OBJECT_NO : OBJECT_AGAIN;
	object_contradict_release(&o->contradict);
	if (verdict != OBJECT_YES || !o->model->focus(o->model->self, nullptr, 0))
		return OBJECT_NO_MEMORY;
	o->doing = SEARCHING;
	return OBJECT_AGAIN;
}

enum object_verdict object_run(struct object *o, uint64_t steps)
{
	uint64_t left = steps;

	while (o->verdict == OBJECT_AGAIN && left)
		o->verdict = o->doing == SEARCHING ? search(o, &left) : refute(o, &left);
	o->steps += steps - left;
	return o->verdict;
}

const uint32_t *object_order(const struct object *o, uint32_t *count)
{
	assert(o->verdict == OBJECT_YES && o->order);
	*count = o->widening.search.frame.trail.prefix_count;
	return o->order;
}

enum object_verdict object_contradict(struct object *o, uint64_t steps)
{
	uint64_t left = steps;

	assert(o->verdict == OBJECT_NO);
	if (!o->contradict.ops && o->contradicted == OBJECT_AGAIN &&
	    !object_contradict_init(&o->contradict, o->ops, o->count, o->widening.culprit, o->model, &o->budget, true))
		o->contradicted = OBJECT_NO_MEMORY;
	while (o->contradicted == OBJECT_AGAIN && left)
		o->contradicted = object_contradict_run(&o->contradict, &left);
	o->steps += steps - left;
	return o->contradicted;
}

const uint32_t *object_contradiction(const struct object *o, uint32_t *count)
{
	assert(o->verdict == OBJECT_NO);
	*count = o->contradict.set_count;
	return o->contradict.set;
}

struct object_figures object_figures(const struct object *o)
{
	return (struct object_figures){ o->steps, o->widening.configurations_max, o->budget.memory.peak };
}
