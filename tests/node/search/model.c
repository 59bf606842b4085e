/* The store as faultline-protocol(7) describes it: keys, lists and leases. It shares no code with lib/node/keys. */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <stdlib.h>

enum { SHOWN_BYTES = 280, LIST_LIMIT = 1000 };

static struct { json_t *json; const char *text; } keys[KEYS_MAX];
static int key_count;

/* --- Texts, keys and answers --- */

const char *json_text(const json_t *value)
{
	const char *text = json_dumps(value, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);

	return text ? text : "nothing";
}

const char *shown(const json_t *value)
{
	const char *text = json_text(value);
	size_t len = strlen(text);

	return len <= SHOWN_BYTES ? text : text_of("%.*s...%s", SHOWN_BYTES / 2, text, text + len - SHOWN_BYTES / 2);
}

int key_number(const json_t *key)
{
	if (!key)
		return NO_KEY;
	for (int i = 0; i < key_count; i++)
		if (json_equal(keys[i].json, key))
			return i;
	if (key_count == KEYS_MAX)
		die(EXIT_DATA, "a plan has at most %d keys", KEYS_MAX);
	keys[key_count].json = json_deep_copy(key);
	keys[key_count].text = json_text(key);
	return key_count++;
}

const char *key_text(int key)
{
	return keys[key].text;
}

bool key_has_prefix(int key, const json_t *prefix)
{
	size_t len = json_string_length(prefix);

	return !len || (json_is_string(keys[key].json) && !strncmp(string_of(keys[key].json), string_of(prefix), len));
}

/* Strings first, then by the text. */
int key_order(const void *first, const void *second)
{
	const char *a = keys[*(const int *)first].text, *b = keys[*(const int *)second].text;

	return (*a == '"') != (*b == '"') ? (*b == '"') - (*a == '"') : strcmp(a, b);
}

/* A node adds key_is_lock only to the reply, because sessions must store the same answer as on older nodes. */
static bool is_compared(const json_t *answer, const char *name)
{
	if (!strcmp(name, "reason"))
		return !has_reason(answer, "key_is_lock");
	return strcmp(name, "text") && strcmp(name, "in_reply_to");
}

static bool is_within(const json_t *a, const json_t *b)
{
	const char *name;
	json_t *object, *value;

	memcpy(&object, &a, sizeof(object));
	json_object_foreach(object, name, value)
		if (is_compared(a, name) && !json_equal(value, field(b, name)))
			return false;
	return true;
}

bool same_answer(const json_t *a, const json_t *b)
{
	return is_within(a, b) && is_within(b, a);
}

bool has_reason(const json_t *reply, const char *reason)
{
	return !strcmp(string_of(field(reply, "reason")), reason);
}

json_t *model_error(int code)
{
	return json_pack("{s:s,s:i}", "type", "error", "code", code);
}

json_t *model_missing_needs(void)
{
	return json_pack("{s:s,s:i,s:s}", "type", "error", "code", UNAVAILABLE, "reason", "missing_needs");
}

static json_t *okay(const json_t *request)
{
	return json_pack("{s:s+}", "type", string_of(field(request, "type")), "_ok");
}

static void put_number(json_t *answer, const char *name, uint64_t number)
{
	json_object_set_new(answer, name, json_integer((json_int_t)number));
}

/* --- Keys --- */

void model_put(struct state *s, int key, struct cell cell)
{
	if (cell.value || s->cell[key].value)
		s->changed |= UINT64_C(1) << key;
	if (!cell.value)
		s->deleted[key] = cell.index;
	s->cell[key] = cell;
}

bool model_lacks(const struct state *s, const json_t *request)
{
	const json_t *needs = field(request, "needs");

	for (size_t i = 0; i < json_array_size(needs); i++)
		if (!s->cell[key_number(json_array_get(needs, i))].value)
			return true;
	return false;
}

static json_t *read_key(const struct state *s, const json_t *request, const json_t *said)
{
	const struct cell *cell = &s->cell[key_number(field(request, "key"))];
	json_t *answer;

	if (!cell->value)
		return model_error(MISSING);
	answer = json_pack("{s:s,s:O}", "type", "read_ok", "value", cell->value);
	if (!json_is_true(field(request, "index")) || field(request, "session"))
		return answer;
	put_number(answer, "index", cell->index);
	if (cell->timer.ttl_ms)
		put_number(answer, "ttl", model_unlogged_remaining_ms(s, &cell->timer, field(said, "ttl")));
	return answer;
}

static json_t *change_key(struct state *s, const json_t *request, uint64_t index)
{
	int key = key_number(field(request, "key"));
	const struct cell *cell = &s->cell[key];
	bool is_cas = has_type(request, "cas");

	if (cell->lock)
		return model_error(ABORT);
	if (!cell->value && !has_type(request, "write") && !json_is_true(field(request, "create_if_not_exists")))
		return model_error(MISSING);
	if (is_cas && cell->value && !json_equal(cell->value, field(request, "from")))
		return model_error(UNEQUAL);
	model_put(s, key, (struct cell){ .value = field(request, is_cas ? "to" : "value"), .index = index });
	if (cell->value)
		s->cell[key].timer = model_new_timer(s, field(request, "ttl"), index);
	return okay(request);
}

static json_t *list(const struct state *s, const json_t *request, const json_t *said)
{
	int after = key_number(field(request, "after")), chosen[KEYS_MAX];
	size_t count = 0, limit = field(request, "limit") ? number_in(request, "limit") : LIST_LIMIT;
	size_t page = json_array_size(field(said, "items"));
	json_t *items = json_array();

	for (int key = 0; key < key_count; key++)
		if (s->cell[key].value && key_has_prefix(key, field(request, "prefix")) &&
		    (after == NO_KEY || key_order(&key, &after) > 0))
			chosen[count++] = key;
	qsort(chosen, count, sizeof(*chosen), key_order);
	if (set.small && page && page < limit && json_is_true(field(said, "more")))
		limit = page;
	for (size_t i = 0; i < count && i < limit; i++)
		json_array_append_new(items, json_pack("[O,O]", keys[chosen[i]].json, s->cell[chosen[i]].value));
	return json_pack("{s:s,s:o,s:b}", "type", "list_ok", "items", items, "more", count > limit);
}

/* --- Leases --- */

const struct lease *model_lease(const struct state *s, const char *name)
{
	for (unsigned i = 0; i < s->leases; i++)
		if (!strcmp(s->lease[i].name, name))
			return &s->lease[i];
	return nullptr;
}

json_t *model_token(const struct state *s, const struct lease *lease)
{
	if (lease->lock == NO_KEY)
		return nullptr;
	if (strcmp(string_of(s->cell[lease->lock].value), lease->name))
		return json_null();
	return json_integer((json_int_t)s->cell[lease->lock].index);
}

/* Gives the lock to the oldest lease that wants it, if any does. */
static void pass_lock(struct state *s, int lock, uint64_t index)
{
	struct cell cell = { .index = index };

	for (unsigned i = s->leases; i-- > 0;)
		if (s->lease[i].lock == lock)
			cell = (struct cell){ .value = json_string(s->lease[i].name), .index = index, .lock = true };
	model_put(s, lock, cell);
}

static void end_lease(struct state *s, const struct lease *lease, uint64_t index)
{
	int held = json_is_integer(model_token(s, lease)) ? lease->lock : NO_KEY;
	size_t at = (size_t)(lease - s->lease);

	for (int key = 0; key < key_count; key++)
		if (s->cell[key].lease && !strcmp(s->cell[key].lease, lease->name))
			model_put(s, key, (struct cell){ .index = index });
	memmove(s->lease + at, s->lease + at + 1, (--s->leases - at) * sizeof(*lease));
	if (held != NO_KEY)
		pass_lock(s, held, index);
}

bool model_same_client(const char *a, const char *b)
{
	return *a == '@' ? !strncmp(a, b, strcspn(a, "/") + 1) : *b != '@';
}

/* From version 6 on, there are twice as many leases, and a client must hold fewer than remain free. */
static bool has_room_for_lease(const struct state *s, const char *name)
{
	uint64_t most = plan_knob("KV_LEASES_MAX", LEASES_MAX), held = 0;

	if (s->version < 6)
		return s->leases < most;
	for (unsigned i = 0; i < s->leases; i++)
		held += model_same_client(name, s->lease[i].name);
	return held + s->leases < 2 * most;
}

static json_t *begin_lease(struct state *s, const json_t *request, uint64_t at)
{
	struct lease new = {
		.name = string_of(field(request, "lease")), .ttl_ms = number_in(request, "ttl"), .id = at + s->offset,
		.began = at, .lock = key_number(field(request, "lock")),
	};
	const struct lease *lease = model_lease(s, new.name);
	json_t *answer = okay(request);

	if (lease && (json_is_true(field(request, "new")) || lease->ttl_ms != new.ttl_ms || lease->lock != new.lock))
		return model_error(ABORT);
	if (!lease) {
		if (!has_room_for_lease(s, new.name) ||
		    (new.lock != NO_KEY && s->cell[new.lock].value && !s->cell[new.lock].lock))
			return model_error(ABORT);
		s->lease[s->leases] = new;
		lease = &s->lease[s->leases++];
		if (new.lock != NO_KEY && !s->cell[new.lock].value)
			pass_lock(s, new.lock, new.id);
	}
	put_number(answer, "index", lease->id);
	json_object_set_new(answer, "token", model_token(s, lease));
	return answer;
}

/* --- Requests --- */

/* The model does not count bytes. Where such limits are small it accepts the refusal, and nothing may change. */
static bool is_limit(const json_t *said)
{
	const char *text = string_of(field(said, "text"));

	return code_of(said) == ABORT && (((set.small || set.few_answers) && strstr(text, "too long")) ||
					  (plan_knob("KV_LEASE_KEYS_MAX", 0) && strstr(text, "too many keys")));
}

json_t *model_run(struct state *s, const json_t *request, uint64_t at, bool logged, json_t *said)
{
	const struct lease *lease = model_lease(s, string_of(field(request, "lease")));
	uint64_t index = at + s->offset;

	if (is_limit(said) || has_type(request, "sessions"))
		return said;
	if (s->version >= 3 && field(request, "lease_id") && (!lease || lease->id != number_in(request, "lease_id")))
		return model_error(has_type(request, "txn") ? ABORT : MISSING);
	if (has_type(request, "read"))
		return read_key(s, request, said);
	if (has_type(request, "write") || has_type(request, "cas") || has_type(request, "delete"))
		return change_key(s, request, index);
	if (has_type(request, "list"))
		return list(s, request, said);
	if (has_type(request, "txn"))
		return model_txn(s, request, index, logged, said);
	if (has_type(request, "lease"))
		return begin_lease(s, request, at);
	/* Whether a leader may end a lease is a matter of time, which judge_leases.c checks. */
	if (has_type(request, "expire") && (!field(request, "lease") || code_of(said) == MISSING))
		return said;
	if (!has_type(request, "release") && !has_type(request, "expire"))
		return model_error(UNSUPPORTED);
	if (!lease)
		return model_error(MISSING);
	end_lease(s, lease, index);
	return okay(request);
}
