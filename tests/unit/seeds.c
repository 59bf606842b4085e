/* lib/netfault/seeds: ranges; a run as words, for execv and for a shell; what a log says of a failure; what a seed draws. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "lib/core/fault/fault.h"
#include "lib/format/plan/plan.h"
#include "lib/netfault/seeds/inside.h"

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
	char program[] = "./my node", quoted[] = "it's", *argv[] = { program, quoted, NULL };
	static const char *const expected[] = {
		"netfault", "--seed=7", "--node=3", "--judge=a = 'b'", "--scratch", "--plan", "found it/plan", "--", "./my node", "it's", NULL,
	};
	struct recipe r = { .seed = 7, .argv = argv };
	struct buf text = { 0 };
	char **words;

	(void)state;
	recipe_add(&r, "seed", "7");
	recipe_add(&r, "loss", "5%");
	recipe_add(&r, "node", "3");
	recipe_add(&r, "judge", "a = 'b'");
	recipe_add(&r, "scratch", NULL);
	recipe_remove(&r, "loss");
	assert_null(recipe_find(&r, "loss"));
	assert_string_equal(recipe_find(&r, "judge"), "a = 'b'");
	buf_puts(&r.plan, "{}\n");
	words = recipe_words(&r, "found it/plan");
	for (size_t i = 0; expected[i] || words[i]; i++)
		assert_string_equal(words[i], expected[i]);
	recipe_print(&text, &r, "found it/plan");
	buf_putc(&text, '\0');
	assert_string_equal(text.at, "netfault --seed 7 -n 3 --judge 'a = '\\''b'\\''' --scratch --plan 'found it/plan' -- './my node' 'it'\\''s'");
	for (size_t i = 0; i < 8; i++)
		free(words[i]);
	free(words);
	buf_release(&text);
	recipe_release(&r);
}

static void says(const char *log, const char *reason, const char *kind)
{
	struct verdict v = { .status = 1 };
	struct buf said = { 0 }, is = { 0 };

	buf_puts(&v.log, log);
	verdict_reason(&v, &said);
	verdict_kind(&v, &is);
	buf_putc(&said, '\0');
	buf_putc(&is, '\0');
	assert_string_equal(said.at, reason);
	assert_string_equal(is.at, kind);
	buf_release(&said);
	buf_release(&is);
	verdict_release(&v);
}

static void a_log_tells_who_failed_first_and_its_last_word(void **state)
{
	(void)state;
	says("n1: hello\nn2: two leaders in term 3\nnetfault: node 'n2' ended with status 1\nn1: bye\nnetfault: lines lost: 1 for nobody\n",
	     "n2: two leaders in term 3; node 'n2' ended with status 1", "1 netfault: node 'n' ended with status ");
	says("netfault: node 'n1' was killed by signal 9; it is started again in 100 ms\nlincheck: line 7: no\nnetfault: the judge ended with status 1\n",
	     "lincheck: line 7: no; the judge ended with status 1", "1 netfault: the judge ended with status ");
	says("netfault: seed 7\nnetfault: client 'c1' waits for what will not come\n", "client 'c1' waits for what will not come",
	     "1 netfault: client 'c' waits for what will not come");
	says("torn", "torn", "1 torn");
	says("", "status 1", "1 ");
}

/* Of the kinds asked for each seed has one at least, many have several, and none has another one. */
static void a_seed_has_some_of_the_kinds_that_are_asked_for(void **state)
{
	static const struct seeds_word none[] = { { NULL, NULL } };
	struct seeds_options o = { .given = none, .nemesis = FAULT_NEMESIS_CRASH | FAULT_NEMESIS_PAUSE | FAULT_NEMESIS_LOSS, .every_ns = 4000 };
	unsigned seen[16] = { 0 }, kinds, whole = 0;

	(void)state;
	for (uint64_t seed = 0; seed < 400; seed++) {
		struct plan_error e;
		struct recipe r;

		draw_recipe(&o, seed, &r);
		assert_int_equal(plan_nemesis(recipe_find(&r, "nemesis"), &kinds, &e), 0);
		assert_true(kinds && !(kinds & ~o.nemesis));
		whole += kinds == o.nemesis;
		for (unsigned i = 0; i < 16; i++)
			seen[i] += kinds >> i & 1;
		recipe_release(&r);
	}
	assert_in_range(whole, 100, 200);
	for (unsigned i = 0; i < 16; i++)
		assert_in_range(seen[i], o.nemesis >> i & 1 ? 200 : 0, o.nemesis >> i & 1 ? 320 : 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ranges_are_numbers_and_spans_in_the_order_given),
		cmocka_unit_test(a_run_is_the_same_words_for_execv_and_for_a_shell),
		cmocka_unit_test(a_log_tells_who_failed_first_and_its_last_word),
		cmocka_unit_test(a_seed_has_some_of_the_kinds_that_are_asked_for),
	};

	return cmocka_run_group_tests_name("seeds", tests, NULL, NULL);
}
