/*
 * widen: runs a narrow search first, guided by what is due first.  While a search fails without being exhaustive, the
 * next one runs: first the same without the guide, then ever wider ones, up to an exhaustive search.
 */
#include "cmd/lincheck/core/object/inside.h"

enum { WIDTH_FIRST = 16, WIDER = 8, WIDTH_MAX = 1 << 22 };

bool object_widening_init(struct object_widening *w, const struct object_op *ops, uint32_t count, const struct object_model *model,
			  struct object_budget *budget, const struct object_options *o)
{
	uint32_t width = model->width ? model->width : WIDTH_FIRST;
	struct object_aim aim = { .want_order = o->want_order, .guided = !model->missing, .width = o->width ? o->width : width };

	w->in_vain = false;
	return object_search_init(&w->search, ops, count, model, budget, &aim);
}

static bool widen(struct object_search *s)
{
	struct object_aim aim = s->aim;

	if (!aim.guided)
		aim.width = aim.width < WIDTH_MAX ? aim.width * WIDER : 0;
	aim.guided = false;
	return object_search_init(s, s->ops, s->count, s->model, s->budget, &aim);
}

enum object_verdict object_widening_run(struct object_widening *w, uint64_t *steps)
{
	struct object_search *s = &w->search;
	enum object_verdict verdict;

	if (w->in_vain && !widen(s))
		return OBJECT_NO_MEMORY;
	w->in_vain = false;
	verdict = object_search_run(s, steps);
	if (s->frame.configurations_max > w->configurations_max)
		w->configurations_max = s->frame.configurations_max;
	if (verdict != OBJECT_NO)
		return verdict;
	w->culprit = s->op;
	w->in_vain = s->frame.cut || s->guided;
	return w->in_vain ? OBJECT_AGAIN : OBJECT_NO;
}
