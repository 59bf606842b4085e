/* Adds to the diagram of a register's contradiction the writers of the values that the members saw. */
#include "cmd/lincheck/report/scene.h"

/* --- Colours --- */

/* Gets the value that the operation wrote or saw; LIN_MISSING for a missing key.  False if the value is unknown. */
static bool value_of(const struct lin_op *op, uint32_t *value)
{
	*value = op->kind == LIN_DELETE || op->outcome == LIN_NO_KEY ? LIN_MISSING : op->value;
	return op->outcome != LIN_OTHER_VALUE && op->outcome != LIN_NOT_FROM;
}

static void colour_bar(struct scene *s, struct contradiction_bar *b, const struct lin_op *op)
{
	uint32_t value;

	if (op->kind == LIN_CAS && (op->outcome == LIN_OK || op->outcome == LIN_UNKNOWN))
		b->from_colour = scene_colour(s, op->from);
	if (value_of(op, &value))
		b->colour = scene_colour(s, value);
}

/* --- Writers --- */

/* True if the diagram has an operation that may have written the value that `of` saw. */
static bool has_writer(const struct scene *s, const struct lin_op *op, const struct lin_op *of, uint32_t value)
{
	for (uint32_t i = 0; i < s->picture.bars; i++)
		if (op[s->index[i]].called < of->returned && operation_leaves(&op[s->index[i]], value))
			return true;
	return false;
}

/* Adds the last writer of the value that `of` saw, among those that started before `of` ended. */
static void add_writer(struct scene *s, const struct lin_op *of)
{
	uint32_t value, i, count;
	const struct lin_op *op = history_ops(s->h, s->c->key, &count);

	if (!operation_needs(of, &value) || operation_is_missing(s->h, value) || has_writer(s, op, of, value))
		return;
	for (i = count; i-- > 0;)
		if (op[i].called < of->returned && operation_leaves(&op[i], value))
			break;
	if (i < count)
		scene_add(s, i);
}

/* Adds the failed write of the value that the culprit saw. */
static void add_failed(struct scene *s, const struct lin_op *culprit)
{
	struct history_failure f;
	uint32_t value, failed;

	if (!operation_needs(culprit, &value) || !history_find_failure(s->h, s->c->key, value, &f) ||
	    f.called > culprit->returned)
		return;
	failed = scene_add_failed(s, s->c->key, value);
	if (failed == CONTRADICTION_BARS_MAX)
		return;
	s->picture.bar[failed].colour = scene_colour(s, value);
	scene_add_arrow(s, failed, 0, "was read by");
}

void scene_of_key(struct scene *s)
{
	uint32_t count, cited = 0;
	const struct lin_op *op = history_ops(s->h, s->c->key, &count);

	if (!s->members)
		return;
	scene_mark_culprit(s, s->c->culprit);
	scene_add_times(s);
	while (cited < s->members && s->index[cited] != s->c->context)
		cited++;
	if (cited == s->members && s->c->context != UINT32_MAX)
		scene_add(s, s->c->context);
	for (uint32_t m = 0; m < s->members && !s->c->count.values; m++)
		add_writer(s, &op[s->index[m]]);
	for (uint32_t i = 0; i < s->picture.bars; i++)
		colour_bar(s, &s->picture.bar[i], &op[s->index[i]]);
	if (s->c->members == 1)
		add_failed(s, &op[s->c->culprit]);
}
