/* tags=tool:netfault,tier:quick */
/* cmd/netfault/seeds: ranges; a run as words, for execv and for a shell; how runs fail; what a seed draws. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "lib/base/os/spawn.h"
#include "lib/core/fault/fault.h"
#include "lib/format/plan/plan.h"
#include "cmd/netfault/seeds/inside.h"

static void ranges_are_numbers_and_spans_in_the_order_given(void **state)
{
	static const char *const wrong[] = { "", "-", "1-", "-1", "2-1", "1,,2", "1,", "1 2", "x", "1-2-3", "9007199254740993", "99999999999999999999" };
	static const uint64_t all[] = { 7, 12, 13, 14, 3 };
	struct seeds_range r;

	(void)state;
	assert_null(seeds_range_read(&r, "7,12-14,3"));
	assert_int_equal(r.count, 5);
	for (uint64_t i = 0; i < r.count; i++)
		assert_int_equal(seeds_range_at(&r, i), all[i]);
	assert_null(seeds_range_read(&r, "0-9007199254740992"));
	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++)
		assert_non_null(seeds_range_read(&r, wrong[i]));
}

static void a_run_is_the_same_words_for_execv_and_for_a_shell(void **state)
{
	char program[] = "./my node", quoted[] = "it's", *argv[] = { program, quoted, nullptr };
	static const char expected[] = "netfault\0--seed=7\0--node=3\0--judge=a = 'b'\0--scratch\0--\0./my node\0it's";
	struct recipe r = { .seed = 7, .argv = argv };
	struct buf text = {}, words = {};

	(void)state;
	recipe_add(&r, "seed", "7");
	recipe_add(&r, "loss", "5%");
	recipe_add(&r, "node", "3");
	recipe_add(&r, "judge", "a = 'b'");
	recipe_add(&r, "scratch", nullptr);
	recipe_remove(&r, "loss");
	assert_null(recipe_find(&r, "loss"));
	assert_string_equal(recipe_find(&r, "judge"), "a = 'b'");
	buf_puts(&r.plan, "{}\n");
	recipe_words(&words, &r);
	assert_int_equal(words.len, sizeof(expected));
	assert_memory_equal(words.at, expected, sizeof(expected));
	recipe_print(&text, &r, "found it/plan");
	buf_putc(&text, '\0');
	assert_string_equal(text.at, "netfault --seed 7 -n 3 --judge 'a = '\\''b'\\''' --scratch --plan 'found it/plan' -- './my node' 'it'\\''s'");
	buf_release(&words);
	buf_release(&text);
	recipe_release(&r);
}

/* The run logged `before`, then the recorded message, then `after`. */
static void assert_reason(enum failure_source source, const char *before, const char *message, const char *after,
			  const char *reason)
{
	struct verdict v = { .status = 1, .failure = { .source = source, .log_bytes = (off_t)strlen(before) } };
	struct buf said = {};

	snprintf(v.failure.message, sizeof(v.failure.message), "%s", message);
	buf_printf(&v.log, source ? "%snetfault: %s\n%s" : "%s%s%s", before, message, after);
	buf_putc(&v.log, '\0');
	v.log.len--;
	verdict_reason(&v, &said);
	buf_putc(&said, '\0');
	assert_string_equal(said.at, reason);
	buf_release(&said);
	buf_release(&v.log);
}

static void the_reason_is_the_recorded_failure_after_the_line_before_it(void **state)
{
	(void)state;
	assert_reason(FAILURE_NODE, "n1: hello\nn2: two leaders in term 3\n", "node 'n2' ended with status 1",
		      "n1: bye\nnetfault: lines lost: 1 for nobody\n",
		      "n2: two leaders in term 3; node 'n2' ended with status 1");
	assert_reason(FAILURE_JUDGE, "netfault: node 'n1' was killed by signal 9\nlincheck: line 7: no\n",
		      "the judge ended with status 1", "", "lincheck: line 7: no; the judge ended with status 1");
	assert_reason(FAILURE_WARNING, "netfault: seed 7\n", "client 'c1' is blocked, and no message or timer is pending", "",
		      "client 'c1' is blocked, and no message or timer is pending");
	assert_reason(FAILURE_NONE, "n1: hello\nnetfault: no memory\n", "", "", "no memory");
	assert_reason(FAILURE_NONE, "torn", "", "", "torn");
	assert_reason(FAILURE_NONE, "", "", "", "status 1");
}

/* A child process records that `label` ended with this status of waitpid, between a warning and a second failure. */
static struct verdict verdict_of_exit(enum failure_source source, const char *label, int status)
{
	struct verdict v = { .status = 1 };
	int fd = must_memfd();
	const char *path = memfd_path(fd);
	pid_t pid = fork();

	if (!pid) {
		close(STDERR_FILENO);
		setenv(FAILURE_ENV, path, 1);
		open("/dev/null", O_WRONLY);
		failure_init();
		failure_warn(FAILURE_WARNING, "", "a warning");
		failure_warn_exit(source, nullptr, label, status, "");
		failure_warn(FAILURE_WORKLOAD, "", "a later failure");
		failure_report();
		_exit(getenv(FAILURE_ENV) != nullptr);
	}
	assert_int_equal(spawn_wait(pid), 0);
	assert_int_equal(read(fd, &v.failure, sizeof(v.failure)), sizeof(v.failure));
	close(fd);
	return v;
}

static bool same_as_n1(enum failure_source source, const char *label, int status)
{
	struct verdict first = verdict_of_exit(FAILURE_NODE, "node 'n1'", W_EXITCODE(1, 0));
	struct verdict other = verdict_of_exit(source, label, status);

	assert_string_equal(first.failure.message, "node 'n1' ended with status 1");
	return verdict_same(&first, &other);
}

static void two_failures_are_the_same_if_only_their_node_numbers_differ(void **state)
{
	(void)state;
	assert_true(same_as_n1(FAILURE_NODE, "node 'n12'", W_EXITCODE(1, 0)));
	assert_false(same_as_n1(FAILURE_NODE, "node 'n1'", W_EXITCODE(3, 0)));
	assert_false(same_as_n1(FAILURE_NODE, "node 'front'", W_EXITCODE(1, 0)));
	assert_false(same_as_n1(FAILURE_NODE, "node 'n1'", W_EXITCODE(0, SIGABRT)));
	assert_false(same_as_n1(FAILURE_CLIENT, "node 'n1'", W_EXITCODE(1, 0)));
}

/* Of the kinds asked for each seed has one at least, many have several, and none has another one. */
static void a_seed_has_a_subset_of_the_requested_kinds(void **state)
{
	static struct net_word none[1];
	static struct net_setup net = { .word = none, .options.faults.model.every_ns = 4000 };
	const unsigned asked = FAULT_NEMESIS_CRASH | FAULT_NEMESIS_PAUSE | FAULT_NEMESIS_LOSS;
	const struct seeds_options o = { .net = &net };
	unsigned seen[16] = {}, kinds, whole = 0;

	(void)state;
	net.options.faults.model.nemesis = asked;
	for (uint64_t seed = 0; seed < 400; seed++) {
		struct plan_error e;
		struct recipe r = recipe_for_seed(&o, seed);

		assert_int_equal(plan_nemesis(recipe_find(&r, "nemesis"), &kinds, &e), 0);
		assert_true(kinds && !(kinds & ~asked));
		whole += kinds == asked;
		for (unsigned i = 0; i < 16; i++)
			seen[i] += kinds >> i & 1;
		recipe_release(&r);
	}
	assert_in_range(whole, 100, 200);
	for (unsigned i = 0; i < 16; i++)
		assert_in_range(seen[i], asked >> i & 1 ? 200 : 0, asked >> i & 1 ? 320 : 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ranges_are_numbers_and_spans_in_the_order_given),
		cmocka_unit_test(a_run_is_the_same_words_for_execv_and_for_a_shell),
		cmocka_unit_test(the_reason_is_the_recorded_failure_after_the_line_before_it),
		cmocka_unit_test(two_failures_are_the_same_if_only_their_node_numbers_differ),
		cmocka_unit_test(a_seed_has_a_subset_of_the_requested_kinds),
	};

	return cmocka_run_group_tests_name("seeds", tests, nullptr, nullptr);
}
