/* tags=tool:raft-node,tool:paxos-node,tier:quick,sanitized-long */
/* The store's measurement of its memory, its limits, and the demand of a request. */
#include "lib/base/clock.h"
#include "lib/node/keys/demand.h"
#include "lib/node/keys/memory.h"
#include "lib/node/keys/shrink.h"
#include "lib/node/keys/state.h"
#include "tests/lib/xorshift.h"
#include "tests/node/unit/kv_rig.h"

enum { KEYS = 10000, VALUE_BYTES_MAX = 100000, MIB = 1 << 20 };

static char body[VALUE_BYTES_MAX + 100];

static void write_key(struct machine *m, unsigned key, unsigned len)
{
	assert_string_equal(apply(m, form(body, sizeof(body), "{\"type\":\"write\",\"key\":%u,\"value\":\"%*s\"}", key, (int)len, "")),
			    WRITE_OK);
}

static void delete_key(struct machine *m, unsigned key)
{
	apply(m, form(body, sizeof(body), "{\"type\":\"delete\",\"key\":%u}", key));
}

static void start_with_keys(struct machine *m, unsigned count, unsigned len)
{
	machine_init(m);
	apply(m, "[\"version\",3,77,0]");
	apply(m, "[\"version\",4]");
	for (unsigned key = 0; key < count; key++)
		write_key(m, key, len);
}

static void a_key_takes_its_text_and_about_100_bytes_and_5_percent(void **state)
{
	(void)state;
	for (unsigned len = 1; len <= 1000; len *= 10) {
		unsigned stated = (len + 7 + 100) * 105 / 100;
		struct machine m;

		start_with_keys(&m, 5 * KEYS, len);
		assert_in_range(kv_memory(m.kv).state / KEYS / 5, stated * 4 / 5, stated * 6 / 5);
		machine_release(&m);
	}
}

/* A congestion that no round ends would stop the node. */
static void one_round_ends_any_congestion_by_gaps(void **state)
{
	unsigned rounds = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= 8; seed++) {
		uint64_t random = seed * UINT64_C(0x9e3779b97f4a7c15);
		struct machine m;

		machine_init(&m);
		kv_set_limits(m.kv, (struct kv_limits){ .history = 1, .gaps = 1 });
		for (unsigned step = 0, most = 0, deleted_percent = 0; step < 6 * KEYS; step++) {
			if (step % KEYS == 0) {
				most = 16U << xorshift_below(&random, 10);
				deleted_percent = step / KEYS % 2 ? xorshift_below(&random, 100) : 0;
			}
			if (xorshift_below(&random, 100) < deleted_percent)
				delete_key(&m, xorshift_below(&random, KEYS));
			else
				write_key(&m, xorshift_below(&random, KEYS), xorshift_below(&random, most));
			if (!kv_is_congested(m.kv))
				continue;
			rounds++;
			for (kv_shrink_begin(m.kv); kv_shrink_step(m.kv);)
				continue;
			assert_false(kv_is_congested(m.kv));
		}
		assert_true(kv_memory(m.kv).state + kv_memory(m.kv).gaps >= kv_slab_bytes(m.kv));
		machine_release(&m);
	}
	assert_true(rounds > 0);
}

static void the_copies_for_a_snapshot_congest_the_store_and_then_overflow(void **state)
{
	struct buf lines = {};
	struct machine m;

	(void)state;
	start_with_keys(&m, 300, VALUE_BYTES_MAX);
	kv_set_limits(m.kv, (struct kv_limits){ .copies = MIB });
	kv_snapshot_begin(m.kv);
	for (unsigned key = 0; key < 20; key++)
		delete_key(&m, key);
	assert_true(kv_is_congested(m.kv));
	while (kv_is_congested(m.kv))
		assert_true(kv_snapshot_next(m.kv, MIB, &lines));
	assert_false(kv_snapshot_has_overflowed(m.kv));
	for (unsigned key = 20; key < 300; key++)
		delete_key(&m, key);
	assert_true(kv_snapshot_has_overflowed(m.kv));
	kv_snapshot_abandon(m.kv);
	assert_false(kv_snapshot_has_overflowed(m.kv) || kv_is_congested(m.kv));
	buf_release(&lines);
	machine_release(&m);
}

enum { LOCKS = 100, LEASES = 3 * LOCKS, LOCK_NAME_BYTES = 50000 };

static void start_with_locks(struct machine *m)
{
	start_with_keys(m, 0, 0);
	for (unsigned lease = 0; lease < LEASES; lease++)
		apply(m, form(body, sizeof(body), "{\"type\":\"lease\",\"lease\":\"%u\",\"ttl\":1000,\"lock\":\"%*u\"}", lease,
			      LOCK_NAME_BYTES, lease % LOCKS));
}

static void release_lease(struct machine *m, unsigned lease)
{
	apply(m, form(body, sizeof(body), "{\"type\":\"release\",\"lease\":\"%u\"}", lease));
}

static void a_snapshot_does_not_copy_the_names_of_locks_and_its_estimate_includes_them(void **state)
{
	struct buf lines = {};
	struct machine m;

	(void)state;
	start_with_locks(&m);
	kv_set_limits(m.kv, (struct kv_limits){ .copies = MIB });
	kv_snapshot_begin(m.kv);
	while (kv_snapshot_next(m.kv, 4096, &lines))
		assert_false(kv_is_congested(m.kv));
	assert_in_range(kv_snapshot_bytes(m.kv), lines.len, lines.len + lines.len / 50);
	for (unsigned lease = 0; lease < LEASES; lease++)
		release_lease(&m, lease);
	assert_in_range(kv_snapshot_bytes(m.kv), 0, LOCK_NAME_BYTES);
	buf_release(&lines);
	machine_release(&m);
}

static void a_snapshot_has_the_locks_that_end_meanwhile_and_counts_their_names(void **state)
{
	(void)state;
	for (unsigned slices = 0; slices < LEASES; slices += LOCKS / 2) {
		struct buf expected = {}, lines = {};
		struct machine m;

		start_with_locks(&m);
		kv_snapshot_begin(m.kv);
		while (kv_snapshot_next(m.kv, MIB, &expected))
			continue;
		kv_snapshot_begin(m.kv);
		for (unsigned i = 0; i < slices; i++)
			assert_true(kv_snapshot_next(m.kv, LOCK_NAME_BYTES, &lines));
		for (unsigned lease = 0; lease < LEASES; lease++)
			release_lease(&m, lease * 7 % LEASES);
		assert_true(kv_memory(m.kv).state >= earlier(LOCKS, LEASES - slices) * LOCK_NAME_BYTES);
		while (kv_snapshot_next(m.kv, MIB, &lines))
			continue;
		assert_int_equal(lines.len, expected.len);
		assert_memory_equal(lines.at, expected.at, lines.len);
		assert_in_range(kv_memory(m.kv).state, 0, MIB);
		buf_release(&expected);
		buf_release(&lines);
		machine_release(&m);
	}
}

static struct kv_demand demand_of(const struct machine *m, const char *request)
{
	return kv_demand(m->kv, wire_text_of(request), 0);
}

static void the_demand_covers_the_values_of_a_reply(void **state)
{
	static const char *const requests[] = {
		"{\"type\":\"read\",\"key\":1,\"session\":\"s\",\"seq\":1}",
		"{\"type\":\"list\",\"limit\":3,\"session\":\"s\",\"seq\":2}",
		"{\"type\":\"txn\",\"txn\":[[\"r\",1,null],[\"r\",2,null],[\"w\",9,1]]}",
		"{\"type\":\"txn\",\"txn\":[[\"missing\",1],[\"d\",1]]}",
	};

	(void)state;
	for (unsigned len = 1000; len <= VALUE_BYTES_MAX; len *= 10) {
		struct machine m;

		start_with_keys(&m, 5, len);
		for (size_t i = 0; i < COUNT(requests); i++) {
			uint64_t bytes = demand_of(&m, requests[i]).reply_bytes;

			assert_in_range(strlen(apply(&m, requests[i])), 1, bytes + 200);
		}
		assert_int_equal(demand_of(&m, "{\"type\":\"delete\",\"key\":1,\"session\":\"s\",\"seq\":3}").reply_bytes, 0);
		assert_true(kv_demand(m.kv, wire_text_of(requests[0]), MIB).reply_bytes > MIB);
		machine_release(&m);
	}
}

static void only_a_new_timer_has_a_demand(void **state)
{
	const char *set = "{\"type\":\"txn\",\"txn\":[[\"ttl\",1,1000]]}";
	struct machine m;

	(void)state;
	start_with_keys(&m, 2, 1);
	assert_int_equal(demand_of(&m, "{\"type\":\"txn\",\"txn\":[[\"ttl\",1,null],[\"ttl\",7,1000]]}").timer_bytes, 0);
	assert_true(demand_of(&m, set).timer_bytes > 0);
	assert_in_range(demand_of(&m, set).operation_bytes, 1, kv_operation_bytes_max(wire_text_of(set)));
	assert_non_null(strstr(apply(&m, set), "txn_ok"));
	assert_int_equal(demand_of(&m, set).timer_bytes, 0);
	machine_release(&m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_key_takes_its_text_and_about_100_bytes_and_5_percent),
		cmocka_unit_test(one_round_ends_any_congestion_by_gaps),
		cmocka_unit_test(the_copies_for_a_snapshot_congest_the_store_and_then_overflow),
		cmocka_unit_test(a_snapshot_does_not_copy_the_names_of_locks_and_its_estimate_includes_them),
		cmocka_unit_test(a_snapshot_has_the_locks_that_end_meanwhile_and_counts_their_names),
		cmocka_unit_test(the_demand_covers_the_values_of_a_reply),
		cmocka_unit_test(only_a_new_timer_has_a_demand),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
