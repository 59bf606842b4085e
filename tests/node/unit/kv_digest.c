/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/keys/digest.c: the checksum that replicas compare. */
#include "lib/node/keys/state.h"
#include "tests/node/unit/kv_rig.h"

static uint64_t digest(struct machine *m)
{
	uint64_t sum = kv_digest_begin(m->kv);

	while (kv_digest_next(m->kv, 4096, &sum))
		;
	return sum;
}

static uint64_t digest_of_line(const char *line)
{
	struct machine m;
	uint64_t sum;

	machine_init(&m);
	assert_true(kv_snapshot_load(m.kv, line, strlen(line)));
	sum = digest(&m);
	machine_release(&m);
	return sum;
}

static void write_key(struct machine *m, int key, int value)
{
	char body[128];

	snprintf(body, sizeof(body), "{\"type\":\"write\",\"key\":%d,\"value\":%d,\"session\":\"s%d\",\"seq\":%d}", key, value, key,
		 value);
	assert_string_equal(apply(m, body), WRITE_OK);
}

static void writes_during_the_walk_do_not_count(void **state)
{
	struct machine m;
	uint64_t before, sum;

	(void)state;
	machine_init(&m);
	for (int key = 0; key < 50; key++)
		write_key(&m, key, 1);
	before = digest(&m);
	sum = kv_digest_begin(m.kv);
	for (int key = 49; kv_digest_next(m.kv, 1, &sum); key--)
		if (key >= 0)
			write_key(&m, key, 2);
	assert_int_equal(sum, before);
	assert_int_not_equal(digest(&m), before);
	machine_release(&m);
}

#define SESSION_WITH(code, text) "{\"session\":\"s\",\"last\":1,\"seq\":1,\"answers\":[{" ERROR(code, text) "}]}"

static void the_code_of_a_stored_error_counts_but_not_its_text(void **state)
{
	uint64_t sum = digest_of_line(SESSION_WITH(22, "one wording"));

	(void)state;
	assert_int_equal(digest_of_line(SESSION_WITH(22, "an \\\"other\\\" \\\\")), sum);
	assert_int_not_equal(digest_of_line(SESSION_WITH(21, "one wording")), sum);
}

static void a_text_in_a_value_counts(void **state)
{
	(void)state;
	assert_int_not_equal(digest_of_line("{\"key\":1,\"value\":{\"a\":1,\"text\":\"b\"},\"index\":1}"),
			     digest_of_line("{\"key\":1,\"value\":{\"a\":1,\"text\":\"c\"},\"index\":1}"));
}

static void the_order_of_waiters_counts(void **state)
{
	struct lease *holder, *first, *second;
	struct machine m;
	uint64_t sum;

	(void)state;
	machine_init(&m);
	apply(&m, "{\"type\":\"lease\",\"lease\":\"a\",\"ttl\":10000,\"lock\":\"job\"}");
	apply(&m, "{\"type\":\"lease\",\"lease\":\"b\",\"ttl\":10000,\"lock\":\"job\"}");
	apply(&m, "{\"type\":\"lease\",\"lease\":\"c\",\"ttl\":10000,\"lock\":\"job\"}");
	sum = digest(&m);
	holder = m.kv->leases.oldest;
	first = holder->behind;
	second = first->behind;
	second->ahead = holder;
	first->ahead = second;
	assert_int_not_equal(digest(&m), sum);
	second->ahead = first;
	first->ahead = holder;
	machine_release(&m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(writes_during_the_walk_do_not_count),
		cmocka_unit_test(the_code_of_a_stored_error_counts_but_not_its_text),
		cmocka_unit_test(a_text_in_a_value_counts),
		cmocka_unit_test(the_order_of_waiters_counts),
	};

	return cmocka_run_group_tests_name("kv_digest", tests, nullptr, nullptr);
}
