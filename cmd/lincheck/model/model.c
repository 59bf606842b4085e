/* model: see model.h */
#include "cmd/lincheck/model/inside.h"
#include "cmd/lincheck/model/program.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

static const struct named_model *const named_models[] = {
	&model_set, &model_counter, &model_queue, &model_stack, &model_lock, &model_bank, &model_log, &model_string,
};
enum { MODELS = sizeof(named_models) / sizeof(*named_models) };

static bool string_is_program;

static void find_string_program(void)
{
	string_is_program = program_overrides(model_string.model.name);
}

/* Existing commands may name a model program `string`, so such a program takes precedence. */
const struct model *model_find(const char *name)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	if (!strcmp(name, model_string.model.name) && !pthread_once(&once, find_string_program) && string_is_program)
		return &model_program;
	for (int i = 0; i < MODELS; i++)
		if (!strcmp(named_models[i]->model.name, name))
			return &named_models[i]->model;
	return &model_program;
}

const char *model_of_function(const char *f)
{
	const char *found = nullptr;

	for (int i = 0; i < MODELS; i++)
		for (const struct named_word *w = named_models[i]->words; w->f; w++)
			if (!strcmp(w->f, f)) {
				if (found)
					return nullptr;
				found = named_models[i]->model.name;
			}
	return found;
}

int model_take(struct model_case *c, const struct model_question *q)
{
	*c = (struct model_case){ .model = model_find(q->name), .name = q->name, .initial = q->initial, .history = q->history,
				  .deadline_ns = q->deadline_ns, .memory = { .max = q->memory_max } };
	c->calls = history_calls(q->history, q->key, &c->calls_count);
	c->room = c->calls_count;
	if (!MEMORY_NEW(&c->memory, c->op, c->room) || !MEMORY_NEW(&c->memory, c->call, c->room))
		return -2;
	return c->model->take(c);
}

void model_release(struct model_case *c)
{
	if (c->model->release)
		c->model->release(c);
	memory_release(&c->memory);
}

struct object_op *model_add(struct model_case *c, const struct history_call *call, uint32_t what, uint32_t lost)
{
	c->call[c->ops] = (uint32_t)(call - c->calls);
	c->op[c->ops] = (struct object_op){
		.what = what, .lost = lost, .part = OBJECT_WHOLE, .maybe = call->outcome == HISTORY_UNKNOWN,
		.called = call->called, .returned = call->returned, .due_to = OBJECT_NEVER,
	};
	return &c->op[c->ops++];
}
