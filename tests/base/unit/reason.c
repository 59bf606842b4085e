/* tags=tool:kv,tool:kv-redis,tier:quick */
/* reason: the field decides the cause of an error, and the text only if an older release has sent no such field. */
#include "lib/base/json/wire.h"

#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

static struct wire_line error_with(const char *body)
{
	return (struct wire_line){ .type = wire_text_of("error"), .body = wire_text_of(body) };
}

static void each_reason_is_read_as_it_was_written_whatever_the_text(void **state)
{
	(void)state;
	for (enum wire_reason reason = REASON_NONE; reason != REASONS; reason++) {
		const char *text = reason == REASON_NONE ? "reworded" : "disk full: misleading";
		struct buf b = {};
		struct wire_line line;

		wire_refuse(&b, "n1", wire_text_of("c1"), wire_text_of("1"), (struct wire_failure){ WIRE_UNAVAILABLE, reason, text });
		assert_int_equal(wire_parse(&line, b.at, b.len - 1), 0);
		assert_int_equal(wire_reason_of(&line), reason);
		buf_release(&b);
	}
}

static void the_texts_of_older_releases_give_their_causes(void **state)
{
	static const struct {
		const char *body;
		enum wire_reason reason;
		uint64_t lacking_version;
	} cases[] = {
		{ "{\"code\":10,\"text\":\"no such request\"}", REASON_UNKNOWN_TYPE, 0 },
		{ "{\"code\":10,\"text\":\"'list' has no key, so it cannot be routed; select a node with --to: a\"}", REASON_UNROUTABLE, 0 },
		{ "{\"code\":11,\"text\":\"disk full: no room for this write on 'n1'\"}", REASON_DISK_FULL, 0 },
		{ "{\"code\":11,\"text\":\"out of memory: no room for this write on 'n1'\"}", REASON_MEMORY_FULL, 0 },
		{ "{\"code\":11,\"text\":\"the request needs \\\"disk full: \\\", which is not here\"}", REASON_MISSING_NEEDS, 0 },
		{ "{\"code\":11,\"text\":\"loading: 3 % of the log is read\"}", REASON_LOADING, 0 },
		{ "{\"code\":11,\"text\":\"too many requests are pending on this node\"}", REASON_BUSY, 0 },
		{ "{\"code\":0,\"text\":\"starting: a new cluster waits up to 10 s for 'n3'\"}", REASON_STARTING, 0 },
		{ "{\"code\":11,\"text\":\"node 'n1' is empty, and does not start a new cluster\"}", REASON_DATA_ELSEWHERE, 0 },
		{ "{\"code\":11,\"text\":\"'ttl' is not supported by node 'n2': upgrade that node\"}", REASON_NODE_OUTDATED, 4 },
		{ "{\"code\":11,\"text\":\"'ttl of more than ten years' requires every node to be upgraded\"}", REASON_VERSION_UNKNOWN, 5 },
		{ "{\"code\":12,\"text\":\"an operation of 'txn' is no [name, key, value]\"}", REASON_NODE_OUTDATED, 2 },
		{ "{\"code\":12,\"text\":\"'txn' has too many operations\"}", REASON_NODE_OUTDATED, 4 },
		{ "{\"code\":14,\"text\":\"the keys have several owners: a belongs to n1, b to n2\"}", REASON_SEVERAL_OWNERS, 0 },
		{ "{\"code\":14,\"text\":\"[\\\"d\\\",1]: the key is a lock\"}", REASON_KEY_IS_LOCK, 0 },
		{ "{\"code\":22,\"text\":\"expected 1, found \\\"does not start a new cluster\\\"\"}", REASON_NONE, 0 },
		{ "{\"code\":11,\"text\":\"no disk full: here\"}", REASON_NONE, 0 },
		{ "{\"code\":11,\"text\":7}", REASON_NONE, 0 },
		{ "{\"code\":11,\"text\":\"disk full: x\",\"reason\":\"of_a_later_release\"}", REASON_NONE, 0 },
		{ "{\"code\":11,\"text\":\"x\",\"reason\":\"node_outdated\",\"needs_version\":9}", REASON_NODE_OUTDATED, 9 },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct wire_line line = error_with(cases[i].body);

		if (wire_reason_of(&line) != cases[i].reason || wire_lacking_version(&line) != cases[i].lacking_version)
			fail_msg("wrong cause of %s", cases[i].body);
	}
}

static void a_message_that_is_not_an_error_has_no_reason(void **state)
{
	struct wire_line line = { .type = wire_text_of("read_ok"), .body = wire_text_of("{\"code\":11,\"reason\":\"busy\"}") };

	(void)state;
	assert_int_equal(wire_reason_of(&line), REASON_NONE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_reason_is_read_as_it_was_written_whatever_the_text),
		cmocka_unit_test(the_texts_of_older_releases_give_their_causes),
		cmocka_unit_test(a_message_that_is_not_an_error_has_no_reason),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
