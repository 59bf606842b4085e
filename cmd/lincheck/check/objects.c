/* objects: checks one key against its model, by its values where they decide, otherwise by search. */
#include "cmd/lincheck/check/objects.h"
#include "lib/core/kit/sort.h"
#include "cmd/lincheck/model/model.h"

#include <stdlib.h>
#include <string.h>

enum {
	SMALL = 64,                    /* at most so many operations: the contradiction is minimized by search */
	SMALL_STEPS = 200000,
	SINCE_STEPS = 1 << 20,
};

/* The state of the check of one key. */
struct key_check {
	struct check *check;
	uint32_t turn;
	size_t bytes;                   /* for the model and its checker */
	struct model_case c;
	struct judge_contradiction *wrong;
};

/* Keeps an order of operations as calls.  A call that consists of several operations appears once, at its last. */
static enum judge_lack keep_order(const struct key_check *t, const uint32_t *op, uint32_t count)
{
	struct judge_order *order = &t->check->judgement->order[t->turn];
	enum judge_lack lack = judge_keep_order(t->check, t->turn, op, count);

	order->count = 0;
	for (uint32_t i = 0; i < count && !lack; i++)
		if (op[i] + 1 == t->c.ops || t->c.call[op[i] + 1] != t->c.call[op[i]])
			order->at[order->count++] = t->c.call[op[i]];
	return lack;
}

/* Keeps the contradiction as sorted, unique calls.  `call`, if given, maps `at` to calls.  `but` may be nullptr. */
static enum judge_lack keep_calls(const struct key_check *t, const uint32_t *at, const uint32_t *call, uint32_t count,
				  bool least, const struct clause *but)
{
	struct judge_contradiction *w = t->wrong;
	uint32_t kept = 0, bytes;
	struct buf why = {};

	w->key = t->check->turn[t->turn];
	w->least = least;
	w->any_time = true;
	w->member = JUDGE_KEEP(t->check, at, count);
	if (!w->member)
		return JUDGE_MEMORY;
	for (uint32_t i = 0; call && i < count; i++)
		w->member[i] = call[at[i]];
	qsort(w->member, count, sizeof(*w->member), sort_compare_u32);
	for (uint32_t i = 0; i < count; i++)
		if (!kept || w->member[kept - 1] != w->member[i])
			w->member[kept++] = w->member[i];
	w->members = kept;
	if (kept)
		objects_reason(&why, &t->c, w, but);
	buf_putc(&why, '\0');
	bytes = (uint32_t)why.len;
	w->why = JUDGE_KEEP(t->check, why.at, bytes);
	w->members = w->why ? w->members : 0;
	buf_release(&why);
	return w->why ? JUDGE_NOTHING : JUDGE_MEMORY;
}

/* Minimizes the contradiction until time is up.  `call` maps the object's operations to calls. */
static enum judge_lack contradict(struct key_check *t, struct object *object, const uint32_t *call,
				  const struct clause *but)
{
	uint64_t give_up_ns = judge_give_up_ns(t->check);
	enum object_verdict verdict;
	const uint32_t *op;
	uint32_t count;

	do
		verdict = object_contradict(object, JUDGE_STEPS);
	while (verdict == OBJECT_AGAIN && monotonic_ns() < give_up_ns);
	op = object_contradiction(object, &count);
	return keep_calls(t, op, call, count, verdict == OBJECT_NO, but);
}

/* --- By values --- */

/* An operation got an impossible result: appends the results that were possible. */
static void put_instead(const struct key_check *t, const struct distinct_result *r, struct buf *out)
{
	bool named = r->could_count && r->could_count <= DISTINCT_COULD_MAX;

	buf_puts(out, named ? ", but only " : r->could_count ? ", but other elements were ahead of it" :
		 t->c.calls[t->c.call[r->at[0]]].answer == LIN_MISSING ? ", but it was not" : ", but it was empty");
	for (uint32_t i = 0; i < r->could_count && named; i++) {
		buf_puts(out, !i ? "" : i + 1 == r->could_count ? " or " : ", ");
		operation_put_value(out, model_distinct_value(&t->c, r->could[i]));
	}
	buf_puts(out, named ? " could be next" : "");
	buf_putc(out, '\0');
}

/* Keeps that operation as the contradiction.  In a small history, a search adds the operations that contradict it. */
static enum judge_lack keep_instead(struct key_check *t, const struct distinct_result *r)
{
	struct object_options o = { .memory_max = t->bytes };
	struct object *object = t->c.ops <= SMALL ? object_new(t->c.op, t->c.ops, &t->c.object, &o) : nullptr;
	struct buf text = {};
	struct clause but = { .call = t->c.call[r->at[0]] };
	enum judge_lack lack;

	put_instead(t, r, &text);
	but.text = text.at;
	if (object && object_run(object, SMALL_STEPS) == OBJECT_NO)
		lack = contradict(t, object, t->c.call, &but);
	else
		lack = keep_calls(t, r->at, t->c.call, 1, true, &but);
	object_free(object);
	buf_release(&text);
	return lack;
}

static bool is_over(void *key_check)
{
	const struct key_check *t = key_check;

	return judge_must_stop(t->check, t->turn);
}

static bool try_values(struct key_check *t, enum judge_lack *lack)
{
	struct plain_wrong wrong;
	struct distinct_options o = { .memory_max = t->bytes, .want_order = t->check->options->want_order,
				      .stop = is_over, .stop_self = t };
	struct distinct_result r;
	enum distinct_verdict verdict;

	if (objects_plain(&t->c, &wrong)) {
		struct clause but = { ANY_CALL, wrong.but, wrong.anomaly };

		judge_count(t->check, t->c.ops, 0, t->c.memory.used, true);
		*lack = keep_calls(t, wrong.member, nullptr, wrong.members, true, &but);
		return true;
	}
	verdict = model_distinct(&t->c, &o, &r);
	*lack = verdict == DISTINCT_NO_MEMORY ? JUDGE_MEMORY : JUDGE_NOTHING;
	if (verdict == DISTINCT_YES && o.want_order)
		*lack = keep_order(t, r.at, r.count);
	if (verdict == DISTINCT_NO && r.instead)
		*lack = keep_instead(t, &r);
	else if (verdict == DISTINCT_NO)
		*lack = keep_calls(t, r.at, t->c.call, r.count, true, nullptr);
	if (verdict != DISTINCT_NOT)
		judge_count(t->check, t->c.ops, 0, t->c.memory.used + r.bytes_max, true);
	distinct_release(&r);
	return verdict != DISTINCT_NOT;
}

/* --- By search --- */

/* The operations from a read on.  The read's result accounts for those that ended before it. */
struct since { struct object_op *op; uint32_t *call, count; };

/* Returns the read that is `back` reads before the last one, or UINT32_MAX if there are too few. */
static uint32_t read_before(const struct key_check *t, uint32_t count, uint32_t back)
{
	while (count--)
		if (t->c.op[count].sees && !back--)
			return count;
	return UINT32_MAX;
}

static void take_since(const struct key_check *t, uint32_t count, uint32_t read, struct since *s)
{
	uint64_t begin = t->c.op[read].called, ended = OBJECT_NEVER;

	s->count = 0;
	for (uint32_t i = 0; i < count; i++) {
		const struct object_op *o = &t->c.op[i];

		/* Reads that started earlier may have seen an older state. */
		if (o->returned < begin || (o->called < begin && t->c.op[i].lost == OBJECT_IDLE))
			continue;
		s->call[s->count] = t->c.call[i];
		s->op[s->count++] = *o;
		if (o->sees && o->returned < ended)
			ended = o->returned;
	}
	for (uint32_t i = 0; i < s->count; i++)
		s->op[i].sees &= s->op[i].called > ended;
}

/* Looks for a contradiction that needs no operation from before some read.  False if none is found quickly. */
static bool contradict_since(struct key_check *t, struct object *whole, enum judge_lack *lack)
{
	struct object_options o = { .memory_max = t->bytes };
	struct object_model model = t->c.object;
	struct since s = { malloc(t->c.ops * sizeof(*s.op)), malloc(t->c.ops * sizeof(*s.call)), 0 };
	bool found = false;
	uint32_t count, read;

	model.initial = 0;
	object_contradict(whole, 1);
	object_contradiction(whole, &count);
	for (uint32_t back = 1; s.op && s.call && !found && !judge_is_late(t->check); back *= 2) {
		struct object *object;

		read = read_before(t, count, back);
		if (read == UINT32_MAX)
			break;
		take_since(t, count, read, &s);
		object = object_new(s.op, s.count, &model, &o);
		found = object && object_run(object, SINCE_STEPS) == OBJECT_NO;
		if (found)
			*lack = contradict(t, object, s.call, nullptr);
		object_free(object);
	}
	free(s.op);
	free(s.call);
	return found;
}

static enum judge_lack search(struct key_check *t)
{
	struct object_options o = { .memory_max = t->bytes, .want_order = t->check->options->want_order };
	struct object *object = object_new(t->c.op, t->c.ops, &t->c.object, &o);
	enum object_verdict verdict = OBJECT_AGAIN;
	enum judge_lack lack = JUDGE_NOTHING;
	struct object_figures f;

	if (!object)
		return JUDGE_MEMORY;
	while (verdict == OBJECT_AGAIN && !lack) {
		verdict = object_run(object, JUDGE_STEPS);
		if (verdict == OBJECT_AGAIN && judge_must_stop(t->check, t->turn))
			lack = JUDGE_TIME;
	}
	if (verdict == OBJECT_NO_MEMORY)
		lack = judge_is_late(t->check) ? JUDGE_TIME : JUDGE_MEMORY;
	if (verdict == OBJECT_YES && o.want_order) {
		uint32_t count;
		const uint32_t *order = object_order(object, &count);

		lack = keep_order(t, order, count);
	}
	if (verdict == OBJECT_NO && !(t->c.begins_anew && contradict_since(t, object, &lack)))
		lack = contradict(t, object, t->c.call, nullptr);
	f = object_figures(object);
	judge_count(t->check, f.steps, f.configurations_max, f.bytes_max, false);
	object_free(object);
	return lack;
}

enum judge_lack objects_try(struct check *c, uint32_t turn, struct judge_contradiction *wrong)
{
	struct key_check t = { .check = c, .turn = turn, .wrong = wrong };
	struct model_question q = { .name = c->options->model, .initial = c->options->initial, .history = c->history,
				    .key = c->turn[turn], .deadline_ns = c->options->deadline_ns };
	enum judge_lack lack = JUDGE_MEMORY;
	int rc;

	if (!judge_share(c, &t.bytes))
		return JUDGE_MEMORY;
	q.memory_max = t.bytes;
	rc = model_take(&t.c, &q);
	if (!rc && !try_values(&t, &lack))
		lack = search(&t);
	if (t.c.problem[0]) {
		judge_refuse(c, t.c.problem, t.c.problem_line);
		lack = JUDGE_NOTHING;
	}
	model_release(&t.c);
	return lack;
}
