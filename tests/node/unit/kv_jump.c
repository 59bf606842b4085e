/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/keys: the entry of version 3, and the jump of the index after a restore. */
#include "tests/node/unit/kv_lines.h"
#include "tests/node/unit/kv_rig.h"

#define JUMP "1798231132000000"
#define JUMP_ENTRY "[\"version\",3,77," JUMP "]"
#define ADD "{\"type\":\"txn\",\"txn\":[[\"add\",\"n\",1]],\"session\":\"s\",\"seq\":1}"
#define ADDED "\"type\":\"txn_ok\",\"txn\":[[\"add\",\"n\",1,1]]"

static bool fenced_write_passes(struct machine *m, const char *key, const char *index)
{
	char body[200];

	form(body, sizeof(body), "{\"type\":\"txn\",\"txn\":[[\"unchanged\",\"%s\",%s],[\"w\",\"y\",1]]}", key, index);
	return strstr(apply(m, body), "txn_ok");
}

/* A key at index 1, a lock at 2, a session at 3. */
static void fill(struct machine *m)
{
	machine_init(m);
	apply(m, "{\"type\":\"write\",\"key\":\"x\",\"value\":1}");
	apply(m, "{\"type\":\"lease\",\"lease\":\"a\",\"ttl\":1000,\"lock\":\"job\"}");
	apply(m, ADD);
}

/* The rest of the snapshot that has begun, loaded as the state at this log index. */
static void load_from(struct machine *copy, struct machine *m, uint64_t index)
{
	struct buf lines = {};

	machine_init(copy);
	while (kv_snapshot_next(m->kv, 1, &lines))
		;
	assert_true(load_lines(copy->kv, &lines));
	kv_loaded(copy->kv, copy->index = index);
	buf_release(&lines);
}

static void jump_refuses_every_index_of_the_former_cluster(void **state)
{
	struct machine m;

	(void)state;
	fill(&m);
	apply(&m, JUMP_ENTRY);
	assert_int_equal(kv_offset(m.kv) + m.index, strtoull(JUMP, nullptr, 10));
	assert_false(fenced_write_passes(&m, "x", "1"));
	assert_false(fenced_write_passes(&m, "x", "60"));
	assert_false(fenced_write_passes(&m, "job", "2"));
	assert_string_equal(ask(&m, "{\"type\":\"read\",\"key\":\"x\",\"index\":true}"),
			    "\"type\":\"read_ok\",\"value\":1,\"index\":" JUMP);
	assert_true(fenced_write_passes(&m, "x", JUMP));
	/* The same entry again changes nothing. */
	apply(&m, JUMP_ENTRY);
	assert_true(fenced_write_passes(&m, "job", JUMP));
	assert_string_equal(apply(&m, ADD), ADDED);
	assert_int_equal(kv_leases(m.kv), 1);
	machine_release(&m);
}

static void unchanged_refuses_a_future_index_from_version_3_on(void **state)
{
	struct machine m;

	(void)state;
	fill(&m);
	assert_true(fenced_write_passes(&m, "x", "1000"));
	apply(&m, "[\"version\",3,77,0]");
	apply(&m, KV_COMMAND_VERSION);
	assert_int_equal(kv_version(m.kv), 3);
	assert_int_equal(kv_offset(m.kv), 0);
	assert_false(fenced_write_passes(&m, "x", "7"));
	assert_true(fenced_write_passes(&m, "x", "7"));
	assert_non_null(strstr(ask(&m, "{\"type\":\"txn\",\"txn\":[[\"unchanged\",\"x\",8]]}"), "txn_ok"));
	assert_non_null(strstr(ask(&m, "{\"type\":\"txn\",\"txn\":[[\"unchanged\",\"x\",9]]}"), "in the future"));
	machine_release(&m);
}

static void snapshots_around_a_jump_load_to_equal_states(void **state)
{
	struct machine m, before, after;

	(void)state;
	fill(&m);
	kv_snapshot_begin(m.kv);
	apply(&m, JUMP_ENTRY);
	load_from(&before, &m, 3);
	assert_int_equal(kv_version(before.kv), 2);
	apply(&before, JUMP_ENTRY);
	assert_int_equal(kv_fingerprint(before.kv), kv_fingerprint(m.kv));

	apply(&m, "{\"type\":\"noop\"}");
	kv_snapshot_begin(m.kv);
	load_from(&after, &m, m.index);
	assert_int_equal(kv_version(after.kv), 3);
	assert_int_equal(kv_offset(after.kv), kv_offset(m.kv));
	assert_int_equal(kv_fingerprint(after.kv), kv_fingerprint(m.kv));
	assert_non_null(strstr(ask(&after, "{\"type\":\"txn\",\"txn\":[[\"unchanged\",\"x\",1798231132000001]]}"),
			       "txn_ok"));
	machine_release(&m);
	machine_release(&before);
	machine_release(&after);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(jump_refuses_every_index_of_the_former_cluster),
		cmocka_unit_test(unchanged_refuses_a_future_index_from_version_3_on),
		cmocka_unit_test(snapshots_around_a_jump_load_to_equal_states),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
