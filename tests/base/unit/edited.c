/* tags=tool:base,tier:quick */
/* text_decode: whatever an editor saved, in pieces of any length, is the UTF-8 that was typed. */
#include "lib/base/text.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

/* Every way to cut the text in two, and byte by byte. */
static void expect(const char *saved, size_t len, const char *typed)
{
	char out[256];

	assert_true(text_room(len) <= sizeof out);
	for (size_t cut = 0; cut <= len; cut++) {
		struct text_decoder t = {};
		size_t n = cut ? text_decode(&t, out, saved, cut) : 0;

		n += cut < len ? text_decode(&t, out + n, saved + cut, len - cut) : 0;
		n += text_decode(&t, out + n, nullptr, 0);
		assert_int_equal(n, strlen(typed));
		assert_memory_equal(out, typed, n);
	}
	struct text_decoder t = {};
	size_t n = 0;

	for (size_t i = 0; i < len; i++)
		n += text_decode(&t, out + n, saved + i, 1);
	n += text_decode(&t, out + n, nullptr, 0);
	assert_int_equal(n, strlen(typed));
	assert_memory_equal(out, typed, n);
}

#define EXPECT(saved, typed) expect(saved, sizeof(saved) - 1, typed)

static void utf8_stays_and_loses_its_mark(void **state)
{
	(void)state;
	EXPECT("", "");
	EXPECT("a", "a");
	EXPECT("\n", "\n");
	EXPECT("a b\r\n\xc3\xa4\n", "a b\r\n\xc3\xa4\n");
	EXPECT("\xef\xbb\xbf" "a\n", "a\n");
	EXPECT("\xef\xbb\xbf", "");
	EXPECT("\xef\xbb", "\xef\xbb");
	EXPECT("\xef\xbc\x81", "\xef\xbc\x81");
}

static void utf16_becomes_utf8_with_a_mark_or_without(void **state)
{
	(void)state;
	EXPECT("\xff\xfe" "a\0\n\0", "a\n");
	EXPECT("\xfe\xff" "\0a\0\n", "a\n");
	EXPECT("a\0=\0002\0", "a=2");
	EXPECT("\0a\0\n", "a\n");
	/* Of two, three and four bytes: a-umlaut, the euro sign, a face */
	EXPECT("\xff\xfe\xe4\0\xac\x20\x3d\xd8\x00\xde", "\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80");
	EXPECT("\xfe\xff\0\xe4\x20\xac\xd8\x3d\xde\x00", "\xc3\xa4\xe2\x82\xac\xf0\x9f\x98\x80");
	EXPECT("\xff\xfe", "");
}

static void half_a_character_is_told(void **state)
{
	(void)state;
	EXPECT("\xff\xfe\x3d\xd8" "a\0", "\xef\xbf\xbd" "a");
	EXPECT("\xff\xfe\x00\xde" "a\0", "\xef\xbf\xbd" "a");
	EXPECT("\xff\xfe\x3d\xd8\x3d\xd8\x00\xde", "\xef\xbf\xbd\xf0\x9f\x98\x80");
	EXPECT("\xff\xfe" "a\0b", "a\xef\xbf\xbd");
	EXPECT("\xff\xfe" "a\0\x3d\xd8", "a\xef\xbf\xbd");
}

static void carriage_returns_alone_end_lines_where_the_first_ends_so(void **state)
{
	static const struct { const char *saved, *typed; } cases[] = {
		{ "a\rb\r", "a\nb\n" }, { "a\r\nb\rc\n", "a\r\nb\rc\n" }, { "a\nb\rc", "a\nb\rc" }, { "ab\r", "ab\r" },
		{ "\xef\xbb\xbf\ra\rb", "\na\nb" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
		size_t len = strlen(cases[i].saved);
		char *text = malloc(len);

		assert_non_null(text);
		memcpy(text, cases[i].saved, len);
		text = text_whole(text, &len);
		assert_int_equal(len, strlen(cases[i].typed));
		assert_memory_equal(text, cases[i].typed, len);
		free(text);
	}
}

static void a_whole_file_is_decoded_too(void **state)
{
	static const char saved[] = "\xff\xfe" "a\0\xac\x20";
	size_t len = sizeof saved - 1;
	char *text = malloc(len);

	(void)state;
	assert_non_null(text);
	memcpy(text, saved, len);
	text = text_whole(text, &len);
	assert_int_equal(len, 4);
	assert_memory_equal(text, "a\xe2\x82\xac", len);
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(utf8_stays_and_loses_its_mark),
		cmocka_unit_test(utf16_becomes_utf8_with_a_mark_or_without),
		cmocka_unit_test(half_a_character_is_told),
		cmocka_unit_test(carriage_returns_alone_end_lines_where_the_first_ends_so),
		cmocka_unit_test(a_whole_file_is_decoded_too),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
