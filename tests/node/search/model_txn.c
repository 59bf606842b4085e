/* Transactions in the model. They run on a copy of the state, which replaces it if all operations succeed. */
#include "tests/node/search/judge.h"

static const json_int_t NUMBER_MAX = (json_int_t)1 << 53;

struct txn {
	struct state state;
	const struct state *before;
	const json_t *request;
	bool logged;
	bool node_failed;               /* the node reports that the current operation is a condition that fails */
	uint64_t index;
	uint64_t newest;                /* the highest index that is not in the future */
	uint64_t touched;               /* a bit for each key */
};

static bool is(const json_t *operation, const char *name)
{
	return !strcmp(string_of(json_array_get(operation, 0)), name);
}

static bool is_condition(const json_t *operation)
{
	return is(operation, "is") || is(operation, "missing") || is(operation, "unchanged") || is(operation, "absent");
}

static bool is_read(const json_t *operation)
{
	return is(operation, "r") || is(operation, "get");
}

bool model_only_reads(const json_t *request)
{
	const json_t *operations = field(request, "txn");

	for (size_t i = 0; i < json_array_size(operations); i++)
		if (!is_read(json_array_get(operations, i)) && !is_condition(json_array_get(operations, i)))
			return false;
	return true;
}

/* Nodes record no deletions before version 4. */
static bool is_absent_since(const struct txn *t, int key, uint64_t index)
{
	if (t->state.cell[key].value || t->touched >> key & 1 || (t->state.version >= 3 && index > t->newest))
		return false;
	if (t->state.version < 4)
		return index >= t->index;
	if (t->node_failed && model_may_collide(&t->state, index))
		return false;
	return index >= model_last_deletion(&t->state, key);
}

static bool holds(const struct txn *t, const json_t *operation, int key)
{
	const struct cell *cell = &t->state.cell[key];
	const json_t *operand = json_array_get(operation, 2);
	uint64_t index = (uint64_t)json_integer_value(operand);

	if (is(operation, "absent"))
		return is_absent_since(t, key, index);
	if (is(operation, "missing") || !cell->value)
		return is(operation, "missing") && !cell->value;
	if (is(operation, "is"))
		return json_equal(cell->value, operand);
	return !(t->touched >> key & 1) && cell->index <= index && (t->state.version < 3 || index <= t->newest);
}

static json_t *failed_condition(const struct cell *cell, size_t place)
{
	json_t *answer = model_error(UNEQUAL);

	json_object_set_new(answer, "operation", json_integer((json_int_t)place));
	if (cell->value) {
		json_object_set(answer, "found", cell->value);
		json_object_set_new(answer, "index", json_integer((json_int_t)cell->index));
	}
	return answer;
}

static struct key_timer timer_after(const struct txn *t, const json_t *operation, int key)
{
	const json_t *operand = json_array_get(operation, 2);

	if (is(operation, "w") || is(operation, "d"))
		return (struct key_timer){};
	if (!is(operation, "ttl"))
		return t->state.cell[key].timer;
	if (!strcmp(string_of(operand), "keep"))
		return t->before->cell[key].timer;
	return model_new_timer(&t->state, operand, t->index);
}

/* False: the operation is not possible. `echo` is its copy for the answer. */
static bool change(struct txn *t, json_t *echo, int key)
{
	struct cell *cell = &t->state.cell[key], new = { .index = t->index, .timer = timer_after(t, echo, key) };
	json_t *operand = json_array_get(echo, 2);

	if (cell->lock)
		return false;
	if (is(echo, "w")) {
		new.value = operand;
	} else if (is(echo, "append")) {
		new.value = cell->value ? json_copy(cell->value) : json_array();
		if (json_array_append(new.value, operand))
			return false;
	} else if (is(echo, "add")) {
		json_int_t sum = json_integer_value(cell->value) + json_integer_value(operand);

		if ((cell->value && !json_is_integer(cell->value)) || sum > NUMBER_MAX || sum < -NUMBER_MAX)
			return false;
		new.value = json_integer(sum);
		json_array_append(echo, new.value);
	} else if (is(echo, "bind")) {
		new.value = cell->value;
		new.lease = string_of(operand);
		if (!cell->value || !model_lease(&t->state, new.lease))
			return false;
	} else if (is(echo, "ttl")) {
		new.value = cell->value;
		new.lease = cell->lease;
		if (!cell->value)
			return false;
	}
	*cell = new;
	t->touched |= UINT64_C(1) << key;
	return true;
}

static void get(const struct txn *t, json_t *echo, int key, const json_t *said)
{
	const struct cell *cell = &t->state.cell[key];
	uint64_t remaining_ms = t->logged ? model_remaining_ms(&t->state, &cell->timer) :
		model_unlogged_remaining_ms(&t->state, &cell->timer, json_array_get(said, GET_REMAINING));

	if (!cell->value) {
		json_array_append_new(echo, json_integer((json_int_t)t->index));
		return;
	}
	json_array_append_new(echo, json_integer((json_int_t)cell->index));
	json_array_append(echo, cell->value);
	if (remaining_ms)
		json_array_append_new(echo, json_integer((json_int_t)remaining_ms));
}

/* Returns nullptr, or the error that refuses the transaction. `said` is the node's result for this operation. */
static json_t *run_operation(struct txn *t, json_t *echo, size_t place, const json_t *said)
{
	json_t *value;
	int key;

	if (is(echo, "session"))
		return json_equal(json_array_get(echo, 1), field(t->request, "session")) ? model_error(ABORT) : nullptr;
	key = key_number(json_array_get(echo, 1));
	if (is_condition(echo))
		return holds(t, echo, key) ? nullptr : failed_condition(&t->state.cell[key], place);
	if (is(echo, "get")) {
		get(t, echo, key, said);
		return nullptr;
	}
	if (!is(echo, "r"))
		return change(t, echo, key) ? nullptr : model_error(ABORT);
	value = t->state.cell[key].value;
	json_array_set(echo, 2, value ? value : json_null());
	return nullptr;
}

json_t *model_txn(struct state *s, const json_t *request, uint64_t index, bool logged, const json_t *said)
{
	struct txn t = {
		.state = *s, .before = s, .request = request, .logged = logged, .index = index, .newest = index - logged,
	};
	bool is_brief = json_is_true(field(request, "brief"));
	const json_t *operations = field(request, "txn");
	json_t *echoes = json_array();

	for (size_t i = 0; i < json_array_size(operations); i++) {
		json_t *echo = json_copy(json_array_get(operations, i)), *error;

		t.node_failed = code_of(said) == UNEQUAL && number_in(said, "operation") == i;
		error = run_operation(&t, echo, i, json_array_get(field(said, "txn"), json_array_size(echoes)));
		if (error)
			return error;
		if (!is_brief || is_read(echo) || is(echo, "add"))
			json_array_append_new(echoes, echo);
	}
	for (int key = 0; key < KEYS_MAX; key++)
		if (t.touched >> key & 1)
			model_put(s, key, t.state.cell[key]);
	return json_pack("{s:s,s:o}", "type", "txn_ok", "txn", echoes);
}
