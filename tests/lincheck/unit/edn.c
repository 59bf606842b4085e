/* tags=tool:lincheck,tier:quick */
/* cmd/lincheck/history/edn: what forms of EDN are as JSON, and which are refused; and the same if the text comes in pieces. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cmd/lincheck/history/edn.h"
#include "tests/lib/exact.h"

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

/* In memory of its exact size, so that a sanitizer sees a byte read too far. */
static long read_exact(struct edn *e, const char *text, size_t len, bool whole)
{
	char *copy = exact(text, len);
	long n = edn_read(e, copy, len, whole);

	free(copy);
	return n;
}

static void forms_are_json(void **unused)
{
	static const struct { const char *edn, *json; } cases[] = {
		{ "{:process 0, :type :invoke, :f :read, :value nil}", "{\"process\":0,\"type\":\"invoke\",\"f\":\"read\",\"value\":null}" },
		{ "#jepsen.history.Op{:index 1 :value [:x/y nil]}", "{\"index\":1,\"value\":[\"x/y\",null]}" },
		{ "({} [] #{} ())", "[{},[],[],[]]" },
		{ "[3N -4 +5 1.50M 2. 1e5 -0.5 1/2]", "[3,-4,5,1.50,2.0,1e5,-0.5,\"1/2\"]" },
		{ "[true false nil nilly - -a ##Inf]", "[true,false,null,\"nilly\",\"-\",\"-a\",\"Inf\"]" },
		{ "#{3 \"b\" 1 [2 1]}", "[\"b\",1,3,[2,1]]" },
		{ "{1 2, [1 2] 3, nil 4, \"x\" 5, #{7} 6}", "{\"1\":2,\"[1,2]\":3,\"null\":4,\"x\":5,\"[7]\":6}" },
		{ "[\\a \\newline \\u0041 \\\" \\( \\space]", "[\"a\",\"\\n\",\"\\u0041\",\"\\\"\",\"(\",\" \"]" },
		{ "\"a\\tb\\\\ \\\"\n\\101\"", "\"a\\tb\\\\ \\\"\\u000a\\u0041\"" },
		{ "[1 #_ 2 3 #_ #_ 4 5 6 #_{:a 1} ; 7 ]\n]", "[1,3,6]" },
		{ "#inst \"2020-01-01\"", "\"2020-01-01\"" },
	};
	struct edn e = {};

	(void)unused;
	for (size_t i = 0; i < COUNT(cases); i++) {
		size_t len = strlen(cases[i].edn);

		assert_int_equal(read_exact(&e, cases[i].edn, len, true), len);
		if (e.json.len != strlen(cases[i].json) || memcmp(e.json.at, cases[i].json, e.json.len) != 0)
			fail_msg("%s\n%.*s", cases[i].edn, (int)e.json.len, e.json.at);
		/* More may come, if it is not closed. */
		for (size_t part = 0; part < len; part++)
			if (read_exact(&e, cases[i].edn, part, false) != 0)
				fail_msg("%.*s", (int)part, cases[i].edn);
	}
	edn_release(&e);
}

static void what_is_no_form_is_refused_with_its_place(void **unused)
{
	static const struct { const char *edn, *error; size_t at; } cases[] = {
		{ "[1 2)", "unmatched bracket", 4 },
		{ "{:a 1 :b}", "a map has a key without a value", 8 },
		{ "[007]", "invalid number", 1 },
		{ "[1x]", "invalid number", 1 },
		{ "[\"abc", "unterminated string", 1 },
		{ "[1 ; 2]", "the input ends inside a form", 7 },
		{ "[#_]", "no form follows a tag, #_ or ^", 3 },
		{ "[#]", "a colon, backslash or # stands alone", 1 },
		{ "[: 1]", "a colon, backslash or # stands alone", 1 },
	};
	struct edn e = {};

	(void)unused;
	for (size_t i = 0; i < COUNT(cases); i++) {
		assert_int_equal(read_exact(&e, cases[i].edn, strlen(cases[i].edn), true), -1);
		assert_string_equal(e.error, cases[i].error);
		assert_int_equal(e.error_at, cases[i].at);
	}
	edn_release(&e);
}

static void forms_are_not_nested_without_end(void **unused)
{
	char deep[4000];
	struct edn e = {};

	(void)unused;
	memset(deep, '[', sizeof(deep));
	assert_int_equal(read_exact(&e, deep, sizeof(deep), false), -1);
	assert_string_equal(e.error, "forms are nested more than 1000 deep");
	edn_release(&e);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(forms_are_json),
		cmocka_unit_test(what_is_no_form_is_refused_with_its_place),
		cmocka_unit_test(forms_are_not_nested_without_end),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
