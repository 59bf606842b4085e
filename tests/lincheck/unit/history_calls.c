/* tags=tool:lincheck,tier:quick */
/* cmd/lincheck/history with options.objects: operations of any kind, as their lines say. */
#include "tests/lincheck/unit/history_rig.h"

static struct history *calls_of(const char *const *line, size_t count)
{
	struct history *h = history_new(&(struct history_options){ .objects = true });
	char problem[HISTORY_PROBLEM_BYTES] = "";

	for (size_t i = 0; i < count; i++)
		if (feed(h, line[i], problem))
			fail_msg("%s: %s", line[i], problem);
	assert_int_equal(history_end(h, problem), 0);
	return h;
}

static void calls_have_their_function_argument_and_answer(void **unused)
{
	static const char *const line[] = {
		"{`process`:`c1`,`type`:`invoke`,`f`:`enqueue`,`key`:`q`,`value`:7}",
		"{`process`:`nemesis`,`type`:`info`,`f`:`kill`}",
		"{`process`:`c1`,`type`:`ok`,`f`:`enqueue`,`key`:`q`,`value`:7}",
		"{`process`:`c1`,`type`:`invoke`,`f`:`dequeue`,`key`:`other`}",
		"{`process`:2,`type`:`invoke`,`f`:`dequeue`,`key`:`q`}",
		"{`process`:2,`type`:`ok`,`f`:`dequeue`,`value`:7}",
		"{`process`:2,`type`:`invoke`,`f`:`dequeue`,`key`:`q`}",
		"{`process`:2,`type`:`fail`,`f`:`dequeue`,`code`:20}",
	};
	struct history *h = calls_of(line, COUNT(line));
	const struct history_call *call;
	uint32_t count;

	(void)unused;
	assert_int_equal(history_counts(h).succeeded, 2);
	call = history_calls(h, 0, &count);
	assert_int_equal(count, 3);
	assert_value(h, call[0].f, "`enqueue`");
	assert_value(h, call[0].argument, "7");
	assert_string_equal(history_call_process(h, &call[0]), "\"c1\"");
	assert_int_equal(call[1].outcome, HISTORY_OK);
	assert_value(h, call[1].answer, "7");
	assert_int_equal(call[1].called, 5);
	assert_int_equal(call[1].returned, 6);
	assert_int_equal(call[2].outcome, HISTORY_FAIL);
	assert_int_equal(call[2].code, 20);
	call = history_calls(h, 1, &count);
	assert_int_equal(count, 1);
	assert_int_equal(call[0].outcome, HISTORY_UNKNOWN);
	assert_true(call[0].returned == LIN_NEVER);
	history_free(h);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(calls_have_their_function_argument_and_answer),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
