/* tags=tool:raft-node,tier:quick */
/* A Raft follower whose disk is slow. */
#include "lib/core/raft/raft.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* The reply to an append_entries of n2 with `count` entries after `prev`. */
static struct raft_message reply_to(struct raft *r, uint64_t now_ms, raft_index prev, uint32_t count)
{
	struct raft_entry entry = { .term = 1, .bytes = 10 };
	struct raft_message m = {
		.type = RAFT_APPEND_ENTRIES, .peer = "n2", .term = 1, .prev_log_index = prev, .prev_log_term = prev > 0,
		.count = count, .entries = &entry,
	};
	struct raft_out out;

	raft_step(r, &(struct raft_in){ .kind = RAFT_RECV, .now_ns = now_ms * 1000000, .message = &m }, &out);
	assert_int_equal(out.message_count, 1);
	assert_true(out.messages[0].success);
	return out.messages[0];
}

static void a_heartbeat_during_a_long_flush_is_answered_with_the_durable_index(void **state)
{
	struct raft_options options;
	struct raft_message reply;
	struct raft_out out;
	struct raft *r;

	(void)state;
	raft_options_init(&options, "n1", (const char *const[]){ "n1", "n2", "n3" }, 3);
	r = raft_new(&options, 0);
	reply_to(r, 1, 0, 1);
	raft_step(r, &(struct raft_in){ .kind = RAFT_PERSISTED, .now_ns = 2000000, .index = 1 }, &out);
	reply_to(r, 100, 1, 1);

	reply = reply_to(r, 110, 2, 0);
	assert_true(reply.after_persist);
	assert_int_equal(reply.match_index, 2);

	reply = reply_to(r, 160, 2, 0);
	assert_false(reply.after_persist);
	assert_int_equal(reply.match_index, 1);
	raft_free(r);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_heartbeat_during_a_long_flush_is_answered_with_the_durable_index),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
