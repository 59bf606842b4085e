/* distinct: a case as cmd/lincheck/core/object/distinct.h wants it. */
#include "cmd/lincheck/model/inside.h"

/* What the object begins with was put in one after the other, in the places 0 .. 2 * count of those that come before all others. */
static void put_initial(const struct named *n, struct distinct_op *ops)
{
	for (uint32_t i = 0; i < n->initial_to - n->initial_from; i++)
		ops[i] = (struct distinct_op){ .kind = DISTINCT_PUT, .value = n->list[n->initial_from + i], .called = 2 * (uint64_t)i,
					       .returned = 2 * (uint64_t)i + 1 };
}

/* False: there is something that it does not know. */
static bool put_calls(const struct named *n, struct distinct_op *ops, uint32_t *op, uint32_t *count)
{
	uint64_t before = 2 * (uint64_t)*count;

	for (uint32_t i = 0; i < n->c->ops; i++) {
		const struct object_op *o = &n->c->op[i];
		const struct action *t;

		if (o->what == OBJECT_IDLE)
			continue;
		t = &n->action[o->what];
		if (t->kind == n->model->not_distinct)
			return false;
		op[*count] = i;
		ops[(*count)++] = (struct distinct_op){
			.kind = n->model->distinct[t->kind], .unknown = o->maybe || o->inferred, .value = t->value,
			.list = n->list + t->from, .list_count = t->to - t->from, .called = before + o->called,
			.returned = o->maybe || o->inferred ? DISTINCT_NEVER : before + o->returned,
		};
	}
	return true;
}

static enum distinct_verdict decide(const struct named *n, struct distinct_op *ops, uint32_t *op,
				    const struct distinct_options *o, struct distinct_result *r)
{
	uint32_t initial = n->initial_to - n->initial_from, count = initial, kept = 0;
	enum distinct_verdict verdict;

	put_initial(n, ops);
	if (!put_calls(n, ops, op, &count))
		return DISTINCT_NOT;
	verdict = n->model->decide(ops, count, o, r);
	if (verdict == DISTINCT_NOT && n->model->decide_repeated)
		verdict = n->model->decide_repeated(ops, count, o, r);
	for (uint32_t i = 0; i < r->count; i++)
		if (r->at[i] >= initial)
			r->at[kept++] = op[r->at[i]];
	r->count = kept;
	return verdict;
}

enum distinct_verdict model_distinct(struct model_case *c, const struct distinct_options *o, struct distinct_result *r)
{
	const struct named *n = c->object.self;
	struct memory scratch = { .parent = &c->memory };
	enum distinct_verdict verdict = DISTINCT_NO_MEMORY;
	struct distinct_op *ops;
	uint32_t *op;
	size_t room;

	*r = (struct distinct_result){};
	if (c->model == &model_program || !n->model->decide)
		return DISTINCT_NOT;
	room = (size_t)c->ops + n->initial_to - n->initial_from;
	if (MEMORY_NEW(&scratch, ops, room) && MEMORY_NEW(&scratch, op, room))
		verdict = decide(n, ops, op, o, r);
	memory_release(&scratch);
	return verdict;
}

const char *model_distinct_value(const struct model_case *c, uint32_t value)
{
	const struct named *n = c->object.self;

	return texts_text(&n->elements, value);
}
