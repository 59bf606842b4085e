/* tags=tool:raft-node,tool:paxos-node,tier:rest */
/*
 * lib/node/keys against a naive model made of jansson's trees: the same random commands, the same answers.
 *
 * A command is made as a tree and written in one of several ways (members turned round, white space, escapes), which
 * must make no difference.  The words of errors are not compared, their codes are.
 */
#include "lib/node/keys/kv.h"
#include "tests/node/unit/kv_draw.h"
#include "tests/lib/sample.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

enum { SESSIONS = 6, KEYS_MAX = 256 };

/* --- The model --- */

struct model {
	json_int_t index;               /* of the command */
	json_t *keys;                   /* by their dump: [key, value, index of its change, the lease it goes with or null] */
	json_t *leases;                 /* by their name: [ttl, [lock] or [], index, last] */
	json_t *queues;                 /* of locks, by the key's dump: the names of leases, the first of which holds it */
	json_t *sessions;               /* by their name: all answers, the first at 0 */
};

static char *dump(const json_t *json)
{
	return json_dumps(json, JSON_ENCODE_ANY | JSON_COMPACT | JSON_SORT_KEYS);
}

static json_t *member(const json_t *object, const json_t *key)
{
	char *name = dump(key);
	json_t *found = json_object_get(object, name);

	free(name);
	return found;
}

static json_t *model_get(const struct model *m, const json_t *key)
{
	return json_array_get(member(m->keys, key), 1);
}

static void model_set(struct model *m, json_t *key, json_t *value)
{
	char *name = dump(key);

	json_object_set_new(m->keys, name, json_pack("[O,O,I,n]", key, value, m->index));
	free(name);
}

static void model_delete(struct model *m, const json_t *key)
{
	char *name = dump(key);

	json_object_del(m->keys, name);
	free(name);
}

static json_t *error_of(int code)
{
	return json_pack("{s:s,s:i}", "type", "error", "code", code);
}

static json_t *ok_of(const char *type)
{
	return json_pack("{s:s}", "type", type);
}

static json_t *model_cas(struct model *m, const json_t *body, json_t *key)
{
	json_t *value = model_get(m, key);

	if (!value && !json_is_true(json_object_get(body, "create_if_not_exists")))
		return error_of(20);
	if (value && !json_equal(value, json_object_get(body, "from")))
		return error_of(22);
	model_set(m, key, json_object_get(body, "to"));
	return ok_of("cas_ok");
}

static bool model_append(struct model *m, json_t *key, json_t *value, json_t *element)
{
	if (value && !json_is_array(value))
		return false;
	value = value ? json_copy(value) : json_array();
	json_array_append(value, element);
	model_set(m, key, value);
	json_decref(value);
	return true;
}

/* The operation has the sum then. */
static bool model_add(struct model *m, json_t *op, json_t *key, const json_t *value)
{
	const json_int_t most = INT64_C(1) << 53;
	json_int_t sum = json_integer_value(value) + json_integer_value(json_array_get(op, 2));

	if ((value && (!json_is_integer(value) || json_integer_value(value) > most)) || sum > most || sum < -most)
		return false;
	json_array_append_new(op, json_integer(sum));
	model_set(m, key, json_array_get(op, 3));
	return true;
}

static bool model_bind(struct model *m, json_t *key, json_t *value, json_t *lease)
{
	if (!value || !json_object_get(m->leases, json_string_value(lease)))
		return false;
	json_incref(value);
	model_set(m, key, value);
	json_decref(value);
	json_array_set(member(m->keys, key), 3, lease);
	return true;
}

static bool model_change(struct model *m, const char *kind, json_t *op, json_t *key)
{
	json_t *value = model_get(m, key), *operand = json_array_get(op, 2);

	if (member(m->queues, key))
		return false;
	if (!strcmp(kind, "append"))
		return model_append(m, key, value, operand);
	if (!strcmp(kind, "add"))
		return model_add(m, op, key, value);
	if (!strcmp(kind, "bind"))
		return model_bind(m, key, value, operand);
	if (*kind == 'w')
		model_set(m, key, operand);
	else
		model_delete(m, key);
	return true;
}

/* NULL, or the answer to a condition that fails. */
static json_t *model_check(const struct model *m, const char *kind, size_t at, const json_t *op, const json_t *entry)
{
	json_t *operand = json_array_get(op, 2), *answer;
	json_int_t index = json_integer_value(json_array_get(entry, 2));

	if (*kind == 'm' ? !entry : entry && *kind == 'i' ? json_equal(operand, json_array_get(entry, 1)) :
	    entry && index < m->index && index <= json_integer_value(operand))
		return NULL;
	answer = json_pack("{s:s,s:i,s:i}", "type", "error", "code", 22, "operation", (int)at);
	if (entry) {
		json_object_set(answer, "found", json_array_get(entry, 1));
		json_object_set(answer, "index", json_array_get(entry, 2));
	}
	return answer;
}

static json_t *model_txn(struct model *m, const json_t *body)
{
	struct model next = { .index = m->index, .keys = json_copy(m->keys), .leases = m->leases, .queues = m->queues };
	json_t *done = json_deep_copy(json_object_get(body, "txn")), *op, *error = NULL;
	size_t i;

	json_array_foreach(done, i, op) {
		const char *kind = json_string_value(json_array_get(op, 0));
		json_t *key = json_array_get(op, 1), *value = model_get(&next, key);

		if (*kind == 'r')
			json_array_set(op, 2, value ? value : json_null());
		else if (!strcmp(kind, "is") || !strcmp(kind, "missing") || !strcmp(kind, "unchanged"))
			error = model_check(&next, kind, i, op, member(next.keys, key));
		else if (!model_change(&next, kind, op, key))
			error = error_of(14);
		if (!error)
			continue;
		json_decref(next.keys);
		json_decref(done);
		return error;
	}
	json_decref(m->keys);
	m->keys = next.keys;
	return json_pack("{s:s,s:o}", "type", "txn_ok", "txn", done);
}

/* --- Leases --- */

static json_t *model_lease(struct model *m, const json_t *body)
{
	json_t *name = json_object_get(body, "lease"), *ttl = json_object_get(body, "ttl"), *lock = json_object_get(body, "lock");
	json_t *lease = json_object_get(m->leases, json_string_value(name)), *queue = lock ? member(m->queues, lock) : NULL, *answer;
	const json_t *old = json_array_get(json_array_get(lease, 1), 0);
	char *text;

	if (lease && (!json_equal(json_array_get(lease, 0), ttl) || ((old || lock) && !json_equal(old, lock))))
		return error_of(14);
	if (!lease && lock && !queue && model_get(m, lock))
		return error_of(14);
	if (!lease) {
		lease = json_pack("[O,[],I,I]", ttl, m->index, m->index);
		if (lock)
			json_array_append(json_array_get(lease, 1), lock);
		json_object_set_new(m->leases, json_string_value(name), lease);
		if (lock && !queue) {
			text = dump(lock);
			queue = json_array();
			json_object_set_new(m->queues, text, queue);
			free(text);
			model_set(m, lock, name);
		}
		json_array_append(queue, name);
	}
	json_array_set_new(lease, 3, json_integer(m->index));
	answer = json_pack("{s:s,s:O}", "type", "lease_ok", "index", json_array_get(lease, 2));
	if (lock)
		json_object_set(answer, "token", json_equal(json_array_get(queue, 0), name) ?
				json_array_get(member(m->keys, lock), 2) : json_null());
	return answer;
}

static void model_end(struct model *m, const json_t *name, const json_t *lease)
{
	json_t *lock = json_array_get(json_array_get(lease, 1), 0), *queue = lock ? member(m->queues, lock) : NULL, *entry;
	const char *key;
	void *next;
	size_t i = 0;
	char *text;

	json_object_foreach_safe(m->keys, next, key, entry)
		if (json_equal(json_array_get(entry, 3), name))
			json_object_del(m->keys, key);
	if (!queue)
		return;
	while (!json_equal(json_array_get(queue, i), name))
		i++;
	json_array_remove(queue, i);
	if (json_array_size(queue)) {
		if (!i)
			model_set(m, lock, json_array_get(queue, 0));
		return;
	}
	model_delete(m, lock);
	text = dump(lock);
	json_object_del(m->queues, text);
	free(text);
}

static json_t *model_release(struct model *m, const json_t *body, bool expire)
{
	json_t *name = json_object_get(body, "lease"), *lease = json_object_get(m->leases, json_string_value(name));

	if (!lease || (expire && !json_equal(json_object_get(body, "index"), json_array_get(lease, 3))))
		return error_of(20);
	model_end(m, name, lease);
	json_object_del(m->leases, json_string_value(name));
	return ok_of(expire ? "expire_ok" : "release_ok");
}

static int name_order(const void *a, const void *b)
{
	const char *x = *(const char *const *)a, *y = *(const char *const *)b;
	size_t n = strlen(x) - (*x == '"'), k = strlen(y) - (*y == '"');
	int c = memcmp(x, y, n < k ? n : k);

	return c ? c : (n > k) - (n < k);
}

static json_t *model_list(const struct model *m, const json_t *body)
{
	const json_t *limit = json_object_get(body, "limit"), *after_key = json_object_get(body, "after");
	const char *prefix = json_string_value(json_object_get(body, "prefix")), *name;
	const char *names[KEYS_MAX];
	char *after = after_key ? dump(after_key) : NULL;
	json_t *items = json_array(), *pair;
	size_t count = 0, most = limit ? (size_t)json_integer_value(limit) : KV_LIST_LIMIT;
	bool more = false;

	json_object_foreach(m->keys, name, pair) {
		const char *string = json_string_value(json_array_get(pair, 0));

		if (prefix && *prefix && (!string || strncmp(string, prefix, strlen(prefix))))
			continue;
		if (after && name_order(&name, &after) <= 0)
			continue;
		assert_true(count < KEYS_MAX);
		names[count++] = name;
	}
	qsort(names, count, sizeof(names[0]), name_order);
	for (size_t i = 0; i < count && !more; i++) {
		more = i == most;
		pair = json_object_get(m->keys, names[i]);
		if (!more)
			json_array_append_new(items, json_pack("[O,O]", json_array_get(pair, 0), json_array_get(pair, 1)));
	}
	free(after);
	return json_pack("{s:s,s:o,s:b}", "type", "list_ok", "items", items, "more", more);
}

static json_t *model_once(struct model *m, const json_t *body)
{
	const char *type = json_string_value(json_object_get(body, "type"));
	json_t *key = json_object_get(body, "key"), *value = key ? model_get(m, key) : NULL;
	json_t *answer;

	if (!strcmp(type, "lease"))
		return model_lease(m, body);
	if (!strcmp(type, "release") || !strcmp(type, "expire"))
		return model_release(m, body, *type == 'e');
	if (key && *type != 'r' && member(m->queues, key))
		return error_of(14);
	if (!strcmp(type, "cas"))
		return model_cas(m, body, key);
	if (!strcmp(type, "txn"))
		return model_txn(m, body);
	if (!strcmp(type, "list"))
		return model_list(m, body);
	if (!strcmp(type, "write")) {
		model_set(m, key, json_object_get(body, "value"));
		return ok_of("write_ok");
	}
	if (!value)
		return error_of(20);
	if (!strcmp(type, "read")) {
		answer = json_pack("{s:s,s:O}", "type", "read_ok", "value", value);
		if (json_object_get(body, "index") && !json_object_get(body, "session"))
			json_object_set(answer, "index", json_array_get(member(m->keys, key), 2));
		return answer;
	}
	model_delete(m, key);
	return ok_of("delete_ok");
}

static json_t *model_apply(struct model *m, const json_t *body)
{
	const char *name = json_string_value(json_object_get(body, "session"));
	size_t seq = (size_t)json_integer_value(json_object_get(body, "seq"));
	json_t *answers = name ? json_object_get(m->sessions, name) : NULL, *answer;

	if (!name)
		return model_once(m, body);
	if (!answers) {
		if (seq != 1)
			return error_of(13);
		json_object_set_new(m->sessions, name, json_array());
		answers = json_object_get(m->sessions, name);
	}
	if (seq > json_array_size(answers) + 1)
		return error_of(14);
	if (seq <= json_array_size(answers)) {
		if (json_array_size(answers) - seq >= KV_ANSWERS_KEPT)
			return error_of(13);
		return json_incref(json_array_get(answers, seq - 1));
	}
	answer = model_once(m, body);
	/* A value in it would change with the state. */
	json_array_append_new(answers, json_deep_copy(answer));
	return answer;
}

/* A session's next request mostly, sometimes an old one or one too early. */
static void draw_session(struct draw *d, const struct model *m, json_t *body)
{
	char name[8];
	uint32_t back = draw(d, 4) ? 0 : draw(d, 20);
	size_t next;

	snprintf(name, sizeof(name), "s%u", draw(d, SESSIONS));
	next = json_array_size(json_object_get(m->sessions, name)) + 1 + !draw(d, 20);
	json_object_set_new(body, "session", json_string(name));
	json_object_set_new(body, "seq", json_integer((json_int_t)(next > back ? next - back : 1)));
}

/* --- Side by side --- */

/* The tree's text, in one of the ways it can be written. */
static char *write_body(struct draw *d, const json_t *body)
{
	size_t flags = JSON_ENCODE_ANY;

	flags |= draw(d, 2) ? JSON_COMPACT : 0;
	flags |= draw(d, 2) ? JSON_ENSURE_ASCII : 0;
	flags |= draw(d, 2) ? JSON_ESCAPE_SLASH : 0;
	flags |= draw(d, 2) ? JSON_SORT_KEYS : 0;
	return json_dumps(body, flags);
}

static void compare(const char *body, const struct buf *answer, json_t *expected)
{
	struct buf whole = { 0 };
	json_t *root;

	buf_printf(&whole, "{%.*s}", (int)answer->len, answer->at);
	root = json_loadb(whole.at, whole.len, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, NULL);
	if (root && !strcmp(json_string_value(json_object_get(root, "type")), "error"))
		assert_int_equal(json_object_del(root, "text"), 0);
	if (!json_equal(root, expected)) {
		char *wanted = dump(expected);

		fail_msg("%s: expected %s, got %.*s", body, wanted, (int)whole.len, whole.at);
	}
	json_decref(root);
	json_decref(expected);
	buf_release(&whole);
}

static void play(uint64_t seed, unsigned commands)
{
	struct model model = {
		.keys = json_object(), .leases = json_object(), .queues = json_object(), .sessions = json_object()
	};
	struct draw d = { .state = seed };
	struct kv *kv = kv_new(seed);
	struct buf answer = { 0 };

	for (unsigned i = 1; i <= commands; i++) {
		json_t *body = draw_command(&d, i);
		const char *type = json_string_value(json_object_get(body, "type")), *error;
		char *text;

		if (!draw(&d, 4))
			draw_session(&d, &model, body);
		text = write_body(&d, body);
		answer.len = 0;
		model.index = i;
		if (kv_classify(type, strlen(type), text, strlen(text), &error).kind == KV_READ)
			kv_read(kv, text, strlen(text), &answer);
		else
			kv_apply(kv, i, text, strlen(text), &answer);
		assert_null(error);
		compare(text, &answer, model_apply(&model, body));
		assert_int_equal(kv_keys(kv), json_object_size(model.keys));
		assert_int_equal(kv_leases(kv), json_object_size(model.leases));
		free(text);
		json_decref(body);
	}
	assert_int_equal(kv_sessions(kv), json_object_size(model.sessions));
	json_decref(model.keys);
	json_decref(model.leases);
	json_decref(model.queues);
	json_decref(model.sessions);
	kv_free(kv);
	buf_release(&answer);
}

static void random_commands_get_the_answers_of_a_naive_model(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SAMPLE(10); seed++)
		play(seed * UINT64_C(0x9e3779b97f4a7c15), 10000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(random_commands_get_the_answers_of_a_naive_model),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
