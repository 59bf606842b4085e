/* tags=tool:kv,tool:kv-redis,tier:quick */
/* reason: the field decides the cause of an error, whatever its text. */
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

static void an_error_without_a_known_reason_has_none(void **state)
{
	struct wire_line absent = error_with("{\"code\":11,\"text\":\"disk full: x\"}");
	struct wire_line unknown = error_with("{\"code\":11,\"text\":\"disk full: x\",\"reason\":\"of_a_later_release\"}");

	(void)state;
	assert_int_equal(wire_reason_of(&absent), REASON_NONE);
	assert_int_equal(wire_reason_of(&unknown), REASON_NONE);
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
		cmocka_unit_test(an_error_without_a_known_reason_has_none),
		cmocka_unit_test(a_message_that_is_not_an_error_has_no_reason),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
