/* tags=tool:lincheck,tier:quick */
/* cmd/lincheck/history/foreign: how histories of other programs are told apart, and their operations, however the text comes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cmd/lincheck/history/foreign.h"

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

static void formats_are_told_by_how_they_begin(void **unused)
{
	static const struct { const char *text; enum foreign_format format; } cases[] = {
		{ "", FOREIGN_OURS },
		{ "\n{\"process\":1}\n", FOREIGN_OURS },
		{ "{\"process\":1", FOREIGN_OURS },
		{ "{\"process\":1,\"type\":\"invo\n{\"process\"", FOREIGN_OURS },
		{ "{}\n{\"a\":1}\n", FOREIGN_OURS },
		{ "what\nelse\n", FOREIGN_OURS },
		{ "# process type\n", FOREIGN_OURS },
		{ "[1,2]\n", FOREIGN_OURS },
		{ "[[{:process 1 :type :invoke :f :read}]]", FOREIGN_OURS },
		{ "[2021-02-08 11:17:57,842] x - 0\t:invoke\t:read\tnil\n", FOREIGN_LOG },
		{ "{\n  \"process\": 1,\n", FOREIGN_JSON },
		{ "{\"process\": 1,\n \"type\"", FOREIGN_JSON },
		{ " [ {\"process\":1}]", FOREIGN_JSON },
		{ "[]", FOREIGN_JSON },
		{ "{:process 1}", FOREIGN_EDN },
		{ "[{:process 1}]", FOREIGN_EDN },
		{ "; of yesterday\n[{:process 1}]", FOREIGN_EDN },
		{ "(#jepsen.history.Op{:process 1})", FOREIGN_EDN },
		{ "INFO  jepsen.util - 0\t:invoke\t:read\tnil\n", FOREIGN_LOG },
		{ "begins\n0 :invoke :read nil\n", FOREIGN_LOG },
	};

	(void)unused;
	for (size_t i = 0; i < COUNT(cases); i++)
		if (foreign_format(cases[i].text, strlen(cases[i].text), true) != cases[i].format)
			fail_msg("%s", cases[i].text);
	assert_int_equal(foreign_format("{", 1, false), FOREIGN_UNKNOWN);
	assert_int_equal(foreign_format("INFO", 4, false), FOREIGN_UNKNOWN);
}

/* `PLACE JSON` of all operations, if `piece` more bytes are there each time. */
static void read_all(const char *text, size_t piece, char *out, size_t room)
{
	size_t len = strlen(text), start = 0, end = 0, at = 0;
	struct foreign f = { .format = foreign_format(text, len, true) };
	enum foreign_found found = FOREIGN_MORE;

	*out = '\0';
	while (found != FOREIGN_WRONG && (found == FOREIGN_OPERATION || end < len)) {
		size_t used;

		if (found == FOREIGN_MORE)
			end = end + piece < len ? end + piece : len;
		found = foreign_next(&f, text + start, end - start, end == len, &used);
		if (found == FOREIGN_OPERATION)
			at += (size_t)snprintf(out + at, room - at, "%ju %.*s\n", (uintmax_t)f.place, (int)f.json.len, f.json.p);
		start += used;
	}
	if (found == FOREIGN_WRONG)
		snprintf(out + at, room - at, "%ju: %s\n", (uintmax_t)f.line + 1, f.error);
	foreign_release(&f);
}

static void operations_have_their_places(void **unused)
{
	static const struct { const char *text, *operations; } cases[] = {
		{ "[{\"a\":1},\n {\"a\":[\"]}\"]}\n]\n", "1 {\"a\":1}\n2 {\"a\":[\"]}\"]}\n" },
		{ "[{\"a\":1},{\"a\":2}]", "1 {\"a\":1}\n2 {\"a\":2}\n" },
		{ "[\n{\n\"a\":1\n}, {\n\"a\":2\n}\n]", "2 {\n\"a\":1\n}\n4 {\n\"a\":2\n}\n" },
		{ "[{\"a\":1}, 2]", "1 {\"a\":1}\n1: an operation is not a JSON object\n" },
		{ "[{\"a\":1},\n", "1 {\"a\":1}\n2: the list of operations is not closed\n" },
		{ "[{\"a\":1},\n{\"a\":", "1 {\"a\":1}\n2: the input ends inside an object\n" },
		{ "; one\n[{:a 1}\n ; two\n {:a 2}]\n", "2 {\"a\":1}\n4 {\"a\":2}\n" },
		{ "{:a 1}\n{:a 2}\n", "1 {\"a\":1}\n2 {\"a\":2}\n" },
		{ "{:a 1}\n{:a 2)\n", "1 {\"a\":1}\n2: unmatched bracket\n" },
		{ "begins\n[w 1] x: 7\t:ok\t:read\t[1 nil]\nthen\n- :nemesis :info :kill nil :why (\n",
		  "2 {\"process\":7,\"type\":\"ok\",\"f\":\"read\",\"value\":[1,null]}\n"
		  "4 {\"process\":\"nemesis\",\"type\":\"info\",\"f\":\"kill\",\"value\":null,\"error\":\"why\"}\n" },
	};
	char out[512];

	(void)unused;
	for (size_t i = 0; i < COUNT(cases); i++)
		for (size_t piece = 1; piece < 100; piece += 1 + piece / 4) {
			read_all(cases[i].text, piece, out, sizeof(out));
			assert_string_equal(out, cases[i].operations);
		}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(formats_are_told_by_how_they_begin),
		cmocka_unit_test(operations_have_their_places),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
