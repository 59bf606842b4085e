/* tags=tool:lincheck,tier:quick */
/* cmd/lincheck/model under a memory limit: a case keeps the limit, fails cleanly, and frees all that it allocated. */
#include "cmd/lincheck/model/model.h"
#include "lib/base/clock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

enum { CALLS = 40, LIMIT_STEP = 64, LIMIT_MAX = 1 << 20 };
#define PATIENCE_NS (UINT64_C(120) * 1000000000)

static void feed(struct history *h, const char *type, const char *f, const char *value)
{
	char line[192], problem[HISTORY_PROBLEM_BYTES];
	int len = snprintf(line, sizeof(line), "{\"process\":1,\"type\":\"%s\",\"f\":\"%s\",\"key\":1,\"value\":%s}",
			   type, f, value);

	assert_int_equal(history_feed(h, line, (size_t)len, problem), 0);
}

/* Puts CALLS elements, and then observes the object once. */
static struct history *history_of(const char *put, const char *observe, const char *result)
{
	struct history *h = history_new(&(struct history_options){ .objects = true });
	char value[64], problem[HISTORY_PROBLEM_BYTES];

	assert_non_null(h);
	for (int i = 1; i <= CALLS; i++) {
		if (!strcmp(put, "transfer"))
			snprintf(value, sizeof(value), "{\"from\":%d,\"to\":%d,\"amount\":1}", i, i + CALLS);
		else
			snprintf(value, sizeof(value), "%d", i);
		feed(h, "invoke", put, value);
		feed(h, "ok", put, value);
	}
	feed(h, "invoke", observe, "null");
	feed(h, "ok", observe, result);
	assert_int_equal(history_end(h, problem), 0);
	return h;
}

static void sweep_limits(const char *model, const char *put, const char *observe, const char *result)
{
	struct history *h = history_of(put, observe, result);
	struct model_question q = { .name = model, .history = h };
	int rc = -2;

	while (rc == -2) {
		struct model_case c;

		q.memory_max += LIMIT_STEP;
		assert_true(q.memory_max < LIMIT_MAX);
		rc = model_take(&c, &q);
		assert_true(c.memory.peak <= q.memory_max);
		model_release(&c);
		assert_int_equal(c.memory.used, 0);
	}
	assert_int_equal(rc, 0);
	assert_true(q.memory_max > LIMIT_STEP);
	history_free(h);
}

static void a_case_that_runs_out_of_memory_frees_all_its_blocks(void **state)
{
	(void)state;
	sweep_limits("set", "add", "read", "[1,2,3]");
	sweep_limits("counter", "add", "read", "6");
	sweep_limits("log", "append", "read", "[1,2,3]");
	sweep_limits("stack", "push", "pop", "3");
	sweep_limits("queue", "enqueue", "drain", "[1,2,3,4,5,6,7,8]");
	sweep_limits("bank", "transfer", "read", "{}");
}

static void a_question_that_ran_out_of_memory_is_sent_later(void **state)
{
	struct history *h = history_of("add", "read", "1");
	struct model_question q = {
		.name = "while read -r line; do echo true; done", .history = h, .deadline_ns = monotonic_ns() + PATIENCE_NS,
	};
	uint64_t next[OBJECT_NEXT_MAX];
	struct model_case c;

	(void)state;
	assert_int_equal(model_take(&c, &q), 0);
	for (uint32_t i = 0; i < c.ops; i++) {
		for (size_t spare = 0; spare < 4096; spare += 8) {
			c.memory.max = c.memory.used + spare;
			c.object.expect(c.object.self, c.object.initial, c.op[i].what);
		}
		c.memory.max = 0;
		assert_int_equal(c.object.step(c.object.self, c.object.initial, c.op[i].what, next), 1);
	}
	model_release(&c);
	history_free(h);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_case_that_runs_out_of_memory_frees_all_its_blocks),
		cmocka_unit_test(a_question_that_ran_out_of_memory_is_sent_later),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
