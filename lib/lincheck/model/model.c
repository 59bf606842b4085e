/* model: see model.h */
#include "lib/lincheck/model/inside.h"

#include <string.h>

static const struct named_model *const named_models[] = {
	&model_set, &model_counter, &model_queue, &model_stack, &model_lock, &model_bank, &model_log,
};
enum { MODELS = sizeof(named_models) / sizeof(*named_models) };

const struct model *model_find(const char *name)
{
	for (int i = 0; i < MODELS; i++)
		if (!strcmp(named_models[i]->model.name, name))
			return &named_models[i]->model;
	return &model_program;
}

const char *model_of_function(const char *f)
{
	const char *found = NULL;

	for (int i = 0; i < MODELS; i++)
		for (const struct named_word *w = named_models[i]->words; w->f; w++)
			if (!strcmp(w->f, f)) {
				if (found)
					return NULL;
				found = named_models[i]->model.name;
			}
	return found;
}

int model_take(struct model_case *c, const struct model_question *q)
{
	size_t room;

	*c = (struct model_case){ .model = model_find(q->name), .name = q->name, .initial = q->initial, .history = q->history,
				  .deadline_ns = q->deadline_ns, .ledger = { .max = q->memory_max } };
	c->calls = history_calls(q->history, q->key, &c->calls_count);
	c->room = c->calls_count;
	room = c->room + (size_t)1;
	c->op = ledger_resize(&c->ledger, NULL, 0, room * sizeof(*c->op));
	c->call = ledger_resize(&c->ledger, NULL, 0, room * sizeof(*c->call));
	return c->op && c->call ? c->model->take(c) : -2;
}

void model_release(struct model_case *c)
{
	size_t room = c->room + (size_t)1;

	if (c->model)
		c->model->release(c);
	ledger_free(&c->ledger, c->op, room * sizeof(*c->op));
	ledger_free(&c->ledger, c->call, room * sizeof(*c->call));
	c->model = NULL;
	c->op = NULL;
	c->call = NULL;
}
