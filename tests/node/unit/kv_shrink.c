/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* A store that returns its unused memory gets smaller, and behaves like a twin that keeps it. */
#include "lib/node/keys/shrink.h"
#include "lib/node/keys/state.h"
#include "tests/node/unit/kv_rig.h"
#include "tests/lib/xorshift.h"

enum { KEYS = 20000, VALUE_BYTES = 300, BODY_BYTES = 2048 };

struct twins {
	struct machine shrinking, control;
	uint64_t random;
	uint64_t now_ns;
};

/* Applies a command to both stores, and returns their common reply. */
[[gnu::format(printf, 2, 3)]]
static const char *apply_both(struct twins *t, const char *format, ...)
{
	char body[BODY_BYTES];
	va_list arguments;

	va_start(arguments, format);
	assert_in_range(vsnprintf(body, sizeof(body), format, arguments), 1, sizeof(body) - 1);
	va_end(arguments);
	assert_string_equal(apply(&t->shrinking, body), apply(&t->control, body));
	return t->control.answer.at;
}

static void write_key(struct twins *t, unsigned key)
{
	assert_string_equal(apply_both(t, "{\"type\":\"write\",\"key\":%u,\"value\":\"%0*u\"}", key, VALUE_BYTES, key), WRITE_OK);
}

static void delete_key(struct twins *t, unsigned key)
{
	apply_both(t, "{\"type\":\"delete\",\"key\":%u}", key);
}

static void tick(struct twins *t, uint64_t elapsed_ms)
{
	struct buf command = {};

	t->now_ns += elapsed_ms * 1000000;
	kv_set_time(t->shrinking.kv, t->now_ns);
	kv_set_time(t->control.kv, t->now_ns);
	kv_tick_prepare(t->control.kv, &command);
	apply_both(t, "%.*s", (int)command.len, command.at);
	buf_release(&command);
}

/* The first round ends the period of the writes, so the second one compresses the history. */
static void shrink_fully(struct kv *kv)
{
	for (int round = 0; round < 2; round++) {
		kv_shrink_begin(kv);
		while (kv_shrink_step(kv))
			;
	}
}

static void assert_same_text(struct wire_text a, struct wire_text b)
{
	assert_int_equal(!a.p, !b.p);
	assert_true(!a.p || wire_text_equal(a, b));
}

static void assert_same_history(const struct twins *t)
{
	uint64_t index[2] = { 0, 0 }, place[2];
	struct kv_change a, b;

	assert_false(kv_changes_from(t->shrinking.kv, &index[0], &place[0]));
	assert_false(kv_changes_from(t->control.kv, &index[1], &place[1]));
	assert_int_equal(index[0], index[1]);
	assert_true(kv_changes_from(t->shrinking.kv, &index[0], &place[0]));
	assert_true(kv_changes_from(t->control.kv, &index[1], &place[1]));
	while (kv_change_next(t->control.kv, &place[1], &b) == KV_CHANGE) {
		assert_int_equal(kv_change_next(t->shrinking.kv, &place[0], &a), KV_CHANGE);
		assert_int_equal(a.index, b.index);
		assert_same_text(a.key, b.key);
		for (int part = 0; part < 2; part++) {
			assert_same_text(a.value[part], b.value[part]);
			assert_same_text(a.before[part], b.before[part]);
		}
	}
	assert_int_equal(kv_change_next(t->shrinking.kv, &place[0], &a), KV_NO_MORE);
}

static int setup(void **state)
{
	static struct twins t;

	t = (struct twins){ .random = 1, .now_ns = 1 };
	machine_init(&t.shrinking);
	machine_init(&t.control);
	apply_both(&t, "[\"version\",3,7,0]");
	apply_both(&t, "[\"version\",4]");
	*state = &t;
	return 0;
}

static int teardown(void **state)
{
	struct twins *t = *state;

	assert_int_equal(kv_fingerprint(t->shrinking.kv), kv_fingerprint(t->control.kv));
	assert_same_history(t);
	machine_release(&t->shrinking);
	machine_release(&t->control);
	return 0;
}

static void write_all(struct twins *t)
{
	for (unsigned key = 0; key < KEYS; key++)
		write_key(t, key);
}

static void delete_nine_in_ten(struct twins *t)
{
	for (unsigned key = 0; key < KEYS; key++)
		if (key % 10)
			delete_key(t, key);
}

static void deleting_all_keys_returns_the_slabs_and_most_of_the_history(void **state)
{
	struct twins *t = *state;
	struct kv *kv = t->shrinking.kv;

	assert_false(kv_can_shrink(kv));
	write_all(t);
	for (unsigned key = 0; key < KEYS; key++)
		delete_key(t, key * 7919 % KEYS);
	assert_true(kv_can_shrink(kv));
	shrink_fully(kv);
	assert_false(kv_can_shrink(kv));
	assert_in_range(kv_slab_bytes(kv), 1, 2 * POOL_SLAB_BYTES);
	assert_int_equal(kv->records.table.depth, 0);
	assert_in_range(kv_history_bytes(kv), 1, kv_history_bytes(t->control.kv) / 5);
}

static void deleting_nine_keys_in_ten_returns_most_of_the_slabs(void **state)
{
	struct twins *t = *state;

	write_all(t);
	delete_nine_in_ten(t);
	shrink_fully(t->shrinking.kv);
	assert_false(kv_can_shrink(t->shrinking.kv));
	assert_in_range(kv_slab_bytes(t->shrinking.kv), 1, kv_slab_bytes(t->control.kv) / 7);
}

static void moved_keys_keep_their_timers_leases_and_locks(void **state)
{
	struct twins *t = *state;
	const struct lock *lock;
	const struct record *before;

	/* The lock's record has the size of the others, and the name of its holder needs an escape. */
	apply_both(t, "{\"type\":\"lease\",\"lease\":\"a\\\"\",\"ttl\":1000,\"lock\":\"%0*d\"}", VALUE_BYTES, 0);
	lock = t->shrinking.kv->leases.oldest->lock;
	before = lock->record;
	write_all(t);
	for (unsigned key = 0; key < KEYS; key += 10) {
		if (key % 20)
			apply_both(t, "{\"type\":\"txn\",\"txn\":[[\"bind\",%u,\"a\\\"\"]]}", key);
		else
			apply_both(t, "{\"type\":\"txn\",\"txn\":[[\"ttl\",%u,1000]]}", key);
		if (key == KEYS / 2)
			tick(t, 1);
	}
	delete_nine_in_ten(t);
	shrink_fully(t->shrinking.kv);
	assert_ptr_not_equal(lock->record, before);
	assert_int_equal(kv_fingerprint(t->shrinking.kv), kv_fingerprint(t->control.kv));
	apply_both(t, "{\"type\":\"release\",\"lease\":\"a\\\"\"}");
	assert_int_equal(kv_keys(t->shrinking.kv), KEYS / 20);
	for (int i = 0; i < 4; i++)
		tick(t, 2000);
	assert_int_equal(kv_keys(t->shrinking.kv), 0);
}

static void apply_random_command(struct twins *t)
{
	unsigned key = xorshift_below(&t->random, KEYS), kind = xorshift_below(&t->random, 10);

	if (kind < 3)
		write_key(t, key);
	else if (kind < 8)
		delete_key(t, key / 10 * 10);
	else
		apply_both(t, "{\"type\":\"txn\",\"txn\":[[\"append\",\"list\",\"%0100u\"]]}", key);
}

static void commands_can_run_between_the_steps(void **state)
{
	struct twins *t = *state;

	write_all(t);
	delete_nine_in_ten(t);
	for (int round = 0; round < 3; round++) {
		kv_shrink_begin(t->shrinking.kv);
		while (kv_shrink_step(t->shrinking.kv))
			for (int i = 0; i < 50; i++)
				apply_random_command(t);
	}
	assert_in_range(kv_slab_bytes(t->shrinking.kv), 1, kv_slab_bytes(t->control.kv) / 2);
}

/* A tick starts the timers during the snapshot, which then knows those records by their addresses. */
static void a_running_snapshot_is_unaffected(void **state)
{
	struct twins *t = *state;
	struct buf lines[2] = {};
	bool more = true;

	write_all(t);
	delete_nine_in_ten(t);
	for (unsigned key = 0; key < KEYS; key += 100)
		apply_both(t, "{\"type\":\"txn\",\"txn\":[[\"ttl\",%u,1000]]}", key);
	kv_snapshot_begin(t->shrinking.kv);
	kv_snapshot_begin(t->control.kv);
	tick(t, 1);
	while (more) {
		shrink_fully(t->shrinking.kv);
		more = kv_snapshot_next(t->shrinking.kv, 4096, &lines[0]);
		assert_int_equal(kv_snapshot_next(t->control.kv, 4096, &lines[1]), more);
	}
	assert_int_equal(lines[0].len, lines[1].len);
	assert_memory_equal(lines[0].at, lines[1].at, lines[0].len);
	shrink_fully(t->shrinking.kv);
	assert_false(kv_can_shrink(t->shrinking.kv));
	buf_release(&lines[0]);
	buf_release(&lines[1]);
}

static void the_history_is_compressed_only_after_a_quiet_period(void **state)
{
	struct twins *t = *state;
	struct kv *kv = t->shrinking.kv;
	size_t packed_bytes;

	write_all(t);
	kv_shrink_begin(kv);
	assert_false(kv_shrink_step(kv));
	kv_shrink_begin(kv);
	assert_true(kv_shrink_step(kv));
	write_all(t);
	assert_false(kv_shrink_step(kv));
	shrink_fully(kv);
	packed_bytes = kv_history_bytes(kv);
	assert_same_history(t);
	assert_int_equal(kv_history_bytes(kv), kv_history_bytes(t->control.kv));
	shrink_fully(kv);
	assert_int_equal(kv_history_bytes(kv), packed_bytes);
}

static void a_compressed_history_reaches_back_equally_far(void **state)
{
	struct twins *t = *state;
	uint64_t index = 1, place;

	for (int round = 0; round < 7; round++) {
		write_all(t);
		shrink_fully(t->shrinking.kv);
	}
	assert_false(kv_changes_from(t->shrinking.kv, &index, &place));
}

#define TWINS_TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TWINS_TEST(deleting_all_keys_returns_the_slabs_and_most_of_the_history),
		TWINS_TEST(deleting_nine_keys_in_ten_returns_most_of_the_slabs),
		TWINS_TEST(moved_keys_keep_their_timers_leases_and_locks),
		TWINS_TEST(commands_can_run_between_the_steps),
		TWINS_TEST(a_running_snapshot_is_unaffected),
		TWINS_TEST(the_history_is_compressed_only_after_a_quiet_period),
		TWINS_TEST(a_compressed_history_reaches_back_equally_far),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
