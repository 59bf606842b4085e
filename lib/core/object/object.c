/* object: see object.h */
#include "lib/core/object/inside.h"

#include <assert.h>
#include <stdlib.h>

struct object {
	struct object_memory memory;
	const struct object_op *ops;
	uint32_t count;
	const struct object_model *model;
	struct object_widening widening;
	struct object_contradict contradict;
	enum { SEARCHING, REFUTING } doing;
	bool refuted;                   /* that was tried */
	enum object_verdict verdict, contradicted;
	uint64_t steps;
	uint32_t *order, order_count;
};

struct object *object_new(const struct object_op *ops, uint32_t count, const struct object_model *model,
			  const struct object_options *options)
{
	struct object_memory memory = { .max = options->memory_max, .model = model };
	struct object *o = object_zeros(&memory, 1, sizeof(*o));

	assert(count <= OBJECT_OPS_MAX);
	if (!o)
		return NULL;
	*o = (struct object){ .memory = memory, .ops = ops, .count = count, .model = model, .verdict = OBJECT_AGAIN };
	if (object_widening_init(&o->widening, ops, count, model, &o->memory, options))
		return o;
	object_free(o);
	return NULL;
}

void object_free(struct object *o)
{
	if (!o)
		return;
	object_contradict_release(&o->contradict);
	object_widening_release(&o->widening);
	object_drop(&o->memory, o->order, o->order_count, sizeof(*o->order));
	assert(o->memory.now == sizeof(*o));
	free(o);
}

static enum object_verdict keep_order(struct object *o)
{
	struct object_search *s = &o->widening.search;
	uint32_t i = 0;

	while (object_gone(object_config(&s->now, i)))
		i++;
	o->order = object_trail_order(&s->trail, object_end(object_config(&s->now, i)), &o->order_count);
	return o->order ? OBJECT_YES : OBJECT_NO_MEMORY;
}

/* Where a search ended that had left something out is mostly what contradicts, if anything does. */
static enum object_verdict search(struct object *o, uint64_t *steps)
{
	enum object_verdict verdict = object_widening_run(&o->widening, steps);

	if (verdict == OBJECT_YES && o->widening.want_order)
		return keep_order(o);
	if (verdict != OBJECT_AGAIN || !o->widening.in_vain || o->refuted || !o->model->focus)
		return verdict;
	o->refuted = true;
	o->doing = REFUTING;
	return object_contradict_init(&o->contradict, o->ops, o->count, o->widening.culprit, o->model, &o->memory, false) ?
	       OBJECT_AGAIN : OBJECT_NO_MEMORY;
}

static enum object_verdict refute(struct object *o, uint64_t *steps)
{
	enum object_verdict verdict = object_contradict_run(&o->contradict, steps);

	if (verdict == OBJECT_AGAIN)
		return o->contradict.known ? OBJECT_NO : OBJECT_AGAIN;
	object_contradict_release(&o->contradict);
	if (verdict != OBJECT_YES || !o->model->focus(o->model->self, NULL, 0))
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
	*count = o->order_count;
	return o->order;
}

enum object_verdict object_contradict(struct object *o, uint64_t steps)
{
	uint64_t left = steps;

	assert(o->verdict == OBJECT_NO);
	if (!o->contradict.ops && o->contradicted == OBJECT_AGAIN &&
	    !object_contradict_init(&o->contradict, o->ops, o->count, o->widening.culprit, o->model, &o->memory, true))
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
	return (struct object_figures){ o->steps, o->widening.configurations_max, o->memory.peak };
}
