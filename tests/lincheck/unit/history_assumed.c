/* tags=tool:lincheck,tier:quick */
/*
 * cmd/lincheck/history: what is not in every line: a key that is in the value, what keys have in the beginning, why a cas failed; and what
 * histories of other programs have in place of ours.
 */
#include "tests/lincheck/unit/history_rig.h"

/* Of lines parted by newlines; the return code of the first that is not taken, or of the end. */
static int take(struct history *h, const char *lines, char problem[HISTORY_PROBLEM_BYTES])
{
	char *copy = strdup(lines), *rest = copy, *line;
	int rc = 0;

	while (!rc && (line = strsep(&rest, "\n")))
		rc = feed(h, line, problem);
	free(copy);
	return rc ? rc : history_end(h, problem);
}

static struct history *history_with(const struct history_options *o, bool foreign, const char *lines)
{
	struct history *h = history_new(o);
	char problem[HISTORY_PROBLEM_BYTES] = "";

	assert_non_null(h);
	if (foreign)
		history_is_foreign(h);
	if (take(h, lines, problem))
		fail_msg("%s: %s", lines, problem);
	return h;
}

static void assert_refused(const struct history_options *o, bool foreign, const char *lines, uint64_t line, const char *expected)
{
	struct history *h = history_new(o);
	char problem[HISTORY_PROBLEM_BYTES] = "";

	if (foreign)
		history_is_foreign(h);
	assert_int_equal(take(h, lines, problem), -1);
	assert_string_equal(problem, expected);
	assert_int_equal(history_counts(h).lines, line);
	history_free(h);
}

#define LINE(process, type, f, value) "{`process`:" #process ",`type`:`" #type "`,`f`:`" #f "`,`value`:" value "}"

/* --- Keys --- */

static void a_read_of_a_key_says_that_pairs_are_keys_and_values(void **unused)
{
	struct history *h = history_with(&(struct history_options){}, false,
					 LINE(1, invoke, write, "[7,[1,2]]") "\n" LINE(1, ok, write, "[7,[1,2]]") "\n"
					 LINE(2, invoke, cas, "[8,[1,2]]") "\n" LINE(1, invoke, read, "[7,null]") "\n"
					 LINE(1, ok, read, "[7,[1,2]]") "\n" LINE(2, info, cas, "null"));
	const struct lin_op *op;
	uint32_t count;

	(void)unused;
	assert_true(history_assumed(h).keys);
	assert_int_equal(history_keys(h), 2);
	assert_string_equal(history_key(h, 0), "7");
	op = history_ops(h, 0, &count);
	assert_int_equal(count, 2);
	assert_int_equal(op[0].called, 1);
	assert_int_equal(op[1].called, 4);
	assert_value(h, op[0].value, "[1,2]");
	assert_int_equal(op[0].value, op[1].value);
	op = history_ops(h, 1, &count);
	assert_int_equal(count, 1);
	assert_value(h, op[0].from, "1");
	assert_value(h, op[0].value, "2");
	history_free(h);
}

static void else_pairs_are_values(void **unused)
{
	static const char *const lines[] = {
		LINE(1, invoke, write, "[7,1]") "\n" LINE(2, invoke, read, "null") "\n" LINE(2, ok, read, "[7,1]"),
		LINE(1, invoke, write, "[7,1]") "\n" LINE(2, invoke, write, "1"),
		LINE(1, invoke, cas, "[7,1]") "\n" LINE(2, invoke, write, "[7,1]"),
		LINE(1, invoke, write, "[7,1]") "\n" LINE(1, ok, write, "[7,1]") "\n" LINE(2, invoke, write, "[7,1]"),
		"{`process`:1,`type`:`invoke`,`f`:`write`,`key`:null,`value`:[7,1]}\n" LINE(2, invoke, cas, "[7,[1,2]]"),
	};

	(void)unused;
	for (size_t i = 0; i < COUNT(lines); i++) {
		struct history *h = history_with(&(struct history_options){}, i < 4, lines[i]);
		uint32_t count;

		assert_false(history_assumed(h).keys);
		assert_int_equal(history_keys(h), 1);
		assert_int_equal(history_ops(h, 0, &count)[0].called, 1);
		assert_int_equal(count, 2);
		history_free(h);
	}
}

static void what_nothing_decides_is_refused_but_for_an_option(void **unused)
{
	static const char lines[] = LINE(1, invoke, write, "[7,1]") "\n" LINE(1, ok, write, "[7,1]") "\n"
				    LINE(1, invoke, cas, "[7,[1,2]]") "\n" LINE(1, ok, cas, "[7,[1,2]]");
	struct history *h;

	(void)unused;
	assert_refused(&(struct history_options){}, true, lines, 4,
		       "[a,b] may be [key,value] or a plain value: use --pairs key or --pairs value");
	h = history_with(&(struct history_options){ .pairs = HISTORY_PAIRS_KEY }, true, lines);
	assert_string_equal(history_key(h, 0), "7");
	history_free(h);
	h = history_with(&(struct history_options){ .pairs = HISTORY_PAIRS_VALUE }, true, lines);
	assert_string_equal(history_key(h, 0), "null");
	history_free(h);
}

static void a_wrong_line_that_waited_is_named(void **unused)
{
	(void)unused;
	assert_refused(&(struct history_options){}, false,
		       LINE(1, invoke, write, "[7,1]") "\n" LINE(1, invoke, write, "[7,1]") "\n" LINE(2, invoke, read, "[7,null]"), 2,
		       "process 1 invokes an operation before completing the one on line 1");
	assert_refused(&(struct history_options){}, false, LINE(2, invoke, read, "[7,null]") "\n" LINE(1, invoke, write, "7"), 2,
		       "the value is not [key,value], unlike earlier values: see --pairs");
}

/* --- The beginning --- */

static void null_is_a_value_where_keys_begin_with_it(void **unused)
{
	static const char lines[] = LINE(1, invoke, cas, "[null,1]") "\n" LINE(1, ok, cas, "[null,1]") "\n"
				    LINE(1, invoke, write, "null") "\n" LINE(1, ok, write, "null");
	struct history *h;

	(void)unused;
	for (int foreign = 0; foreign < 2; foreign++) {
		uint32_t count;
		const struct lin_op *op;

		h = history_with(&(struct history_options){ .initial = foreign ? nullptr : "null" }, foreign, lines);
		op = history_ops(h, 0, &count);
		assert_int_equal(count, 2);
		assert_int_equal(op[0].from, LIN_MISSING);
		assert_int_equal(op[1].value, LIN_MISSING);
		assert_value(h, LIN_MISSING, "null");
		assert_true(history_keys_begin(h));
		history_free(h);
	}
}

static void a_value_of_the_beginning_stands_for_a_missing_key(void **unused)
{
	static const char lines[] = LINE(1, invoke, read, "null") "\n" LINE(1, ok, read, "5") "\n"
				    LINE(1, invoke, write, "5") "\n" LINE(1, ok, write, "5") "\n"
				    LINE(1, invoke, read, "null") "\n" LINE(1, ok, read, "null");
	const struct history_options five = { .initial = "5" };
	struct history *h = history_with(&five, false, lines);
	const struct lin_op *op;
	uint32_t count;

	(void)unused;
	op = history_ops(h, 0, &count);
	assert_int_equal(count, 3);
	assert_int_equal(op[0].value, LIN_MISSING);
	assert_int_equal(op[1].value, LIN_MISSING);
	assert_value(h, LIN_MISSING, "5");
	assert_int_not_equal(op[2].value, LIN_MISSING);
	assert_value(h, op[2].value, "null");
	history_free(h);
	/* What a cas found in place of 1 may have been the 5. */
	h = history_with(&five, false, LINE(1, invoke, cas, "[1,2]") "\n{`process`:1,`type`:`fail`,`f`:`cas`,`code`:22}");
	assert_int_equal(history_ops(h, 0, &count)[0].outcome, LIN_NOT_FROM);
	history_free(h);
	assert_refused(&five, false, "{`process`:1,`type`:`invoke`,`f`:`delete`}", 1,
		       "a delete is not allowed with --initial, except with --initial null");
}

/* --- What failed --- */

static void a_cas_that_failed_for_no_known_reason_says_what_the_option_says(void **unused)
{
	static const char lines[] = LINE(1, invoke, cas, "[1,2]") "\n" LINE(1, fail, cas, "[1,2]") "\n"
				    LINE(1, invoke, cas, "[1,2]") "\n{`process`:1,`type`:`fail`,`f`:`cas`,`error`:`no-connection`}";
	struct history *h = history_with(&(struct history_options){}, true, lines);
	uint32_t count;

	(void)unused;
	history_ops(h, 0, &count);
	assert_int_equal(count, 0);
	assert_int_equal(history_assumed(h).failed_cas, 1);
	history_free(h);
	h = history_with(&(struct history_options){ .failed_cas = HISTORY_CAS_OTHER }, true, lines);
	assert_int_equal(history_ops(h, 0, &count)[0].outcome, LIN_NOT_FROM);
	assert_int_equal(count, 1);
	assert_int_equal(history_assumed(h).failed_cas, 0);
	history_free(h);
}

static void who_failed_to_write_a_value_is_found(void **unused)
{
	struct history *h = history_with(&(struct history_options){}, false,
					 LINE(1, invoke, write, "3") "\n" LINE(2, invoke, read, "null") "\n" LINE(1, fail, write, "3") "\n"
					 LINE(2, ok, read, "3"));
	struct history_failure failure;
	uint32_t count, value = history_ops(h, 0, &count)[0].value;

	(void)unused;
	assert_true(history_find_failure(h, 0, value, &failure));
	assert_string_equal(failure.process, "1");
	assert_int_equal(failure.called, 1);
	assert_int_equal(failure.returned, 3);
	assert_false(history_find_failure(h, 0, value + 1, &failure));
	history_free(h);

	h = history_with(&(struct history_options){}, false,
			 LINE(1, invoke, txn, "[[`w`,`x`,3],[`append`,`y`,4]]") "\n" LINE(1, fail, txn, "null") "\n"
			 LINE(2, invoke, txn, "[[`r`,`y`,null]]") "\n" LINE(2, ok, txn, "[[`r`,`y`,[4]]]"));
	value = history_transactions(h, &count)[0].micro[0].list[0];
	assert_true(history_find_failure(h, 1, value, &failure));
	assert_int_equal(failure.called, 1);
	history_free(h);
}

static void what_ended_well_is_counted(void **unused)
{
	struct history *h = history_with(&(struct history_options){}, false,
					 LINE(1, invoke, write, "3") "\n" LINE(1, ok, write, "3") "\n" LINE(1, invoke, read, "null") "\n"
					 "{`process`:1,`type`:`fail`,`f`:`read`,`code`:20}\n" LINE(1, invoke, write, "3"));

	(void)unused;
	assert_int_equal(history_counts(h).succeeded, 1);
	history_free(h);
}

/* --- Other programs --- */

static void transactions_of_elle_need_no_f_and_no_process(void **unused)
{
	struct history *h = history_with(&(struct history_options){}, true,
					 "{`index`:0,`type`:`invoke`,`value`:[[`append`,1,2],[`r`,1,null]]}\n"
					 "{`index`:1,`type`:`ok`,`value`:[[`append`,1,2],[`r`,1,[2]]]}\n"
					 "{`index`:2,`type`:`invoke`,`f`:`txn`,`value`:[[`read`,`x`,null],[`write`,`x`,1]]}\n"
					 "{`index`:3,`type`:`info`,`value`:null}");
	const struct serial_txn *t;
	uint32_t count;

	(void)unused;
	t = history_transactions(h, &count);
	assert_int_equal(count, 2);
	assert_int_equal(t[0].micro[1].count, 1);
	assert_int_equal(t[1].micro[1].kind, SERIAL_WRITE);
	assert_string_equal(history_transaction_process(h, 0), "null");
	history_free(h);
}

static void a_read_that_has_operations_is_a_transaction(void **unused)
{
	struct history *h = history_with(&(struct history_options){}, true,
					 LINE(1, invoke, read, "[[`r`,9,null],[`r`,8,null]]") "\n" LINE(2, invoke, write, "[[`w`,9,1]]") "\n"
					 LINE(1, ok, read, "[[`r`,9,1],[`r`,8,null]]") "\n" LINE(2, info, write, "null"));
	const struct serial_txn *t;
	uint32_t count;

	(void)unused;
	t = history_transactions(h, &count);
	assert_int_equal(count, 2);
	assert_int_equal(t[0].count, 2);
	assert_value(h, t[0].micro[0].value, "1");
	assert_int_equal(t[1].micro[0].kind, SERIAL_WRITE);
	history_free(h);
}

static void the_key_of_a_cas_may_stand_before_its_values(void **unused)
{
	struct history *h = history_with(&(struct history_options){}, true,
					 LINE(1, invoke, read, "[`k`,null]") "\n" LINE(2, invoke, cas, "[`k`,null,3]"));
	const struct lin_op *op;
	uint32_t count;

	(void)unused;
	op = history_ops(h, 0, &count);
	assert_int_equal(count, 1);
	assert_int_equal(op[0].from, LIN_MISSING);
	assert_value(h, op[0].value, "3");
	history_free(h);
}

static void lines_with_an_index_are_jepsens(void **unused)
{
	struct history *h = history_with(&(struct history_options){}, false,
					 "{`index`:0,`process`:0,`type`:`invoke`,`f`:`write`,`value`:null}");

	(void)unused;
	assert_true(history_assumed(h).foreign);
	history_free(h);
	h = history_with(&(struct history_options){}, false, LINE(1, invoke, write, "3"));
	assert_false(history_assumed(h).foreign);
	history_free(h);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_read_of_a_key_says_that_pairs_are_keys_and_values),
		cmocka_unit_test(else_pairs_are_values),
		cmocka_unit_test(what_nothing_decides_is_refused_but_for_an_option),
		cmocka_unit_test(a_wrong_line_that_waited_is_named),
		cmocka_unit_test(null_is_a_value_where_keys_begin_with_it),
		cmocka_unit_test(a_value_of_the_beginning_stands_for_a_missing_key),
		cmocka_unit_test(a_cas_that_failed_for_no_known_reason_says_what_the_option_says),
		cmocka_unit_test(who_failed_to_write_a_value_is_found),
		cmocka_unit_test(what_ended_well_is_counted),
		cmocka_unit_test(transactions_of_elle_need_no_f_and_no_process),
		cmocka_unit_test(a_read_that_has_operations_is_a_transaction),
		cmocka_unit_test(the_key_of_a_cas_may_stand_before_its_values),
		cmocka_unit_test(lines_with_an_index_are_jepsens),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
