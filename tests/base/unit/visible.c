/* tags=tool:base,tier:quick */
/*
 * lib/base/visible: nothing that steers a terminal is left, whatever the bytes, and what is shown stands for one text alone.
 */
#include "lib/base/visible.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#define COUNT(a) (sizeof(a) / sizeof((a)[0]))

enum { TEXTS = 20000, PIECES = 8, TEXT_BYTES = 64 };

static size_t shown(const char *text, size_t len, const char *keep, char *out)
{
	/* A block that ends where the text does: a sanitizer sees a byte read too far. */
	char *exact = malloc(len ? len : 1);
	size_t n;

	assert_non_null(exact);
	memcpy(exact, text, len);
	n = visible_text(exact, len, keep, out);
	free(exact);
	out[n] = '\0';
	return n;
}

static void controls_directions_and_stray_bytes_are_escaped_and_all_else_stays(void **state)
{
	static const struct { const char *text, *keep, *shown; } is[] = {
		{ "", "", "" },
		{ "Gr\xc3\xbc\xc3\x9f" "e \xf0\x9f\x91\xa9\xe2\x80\x8d\xf0\x9f\x92\xbb", "", "Gr\xc3\xbc\xc3\x9f" "e \xf0\x9f\x91\xa9\xe2\x80\x8d\xf0\x9f\x92\xbb" },
		{ "a\tb\nc\rd", "\n\t", "a\tb\nc\\u{0D}d" },
		{ "a\tb\n", "", "a\\u{09}b\\u{0A}" },
		{ "\x1b[31m\x7f", "", "\\u{1B}[31m\\u{7F}" },
		{ "\xc2\x9b" "31m", "", "\\u{9B}31m" },
		{ "\x9b" "31m \xfc \xe2\x80", "", "\\x{9B}31m \\x{FC} \\x{E2}\\x{80}" },
		{ "a\xe2\x80\xaez\xe2\x81\xa6", "", "a\\u{202E}z\\u{2066}" },
		{ "C:\\users\\new \\u001b \\\\", "", "C:\\users\\new \\u001b \\\\" },
		{ "\\u{1B} \\\\x{9B}", "", "\\\\u{1B} \\\\\\\\x{9B}" },
		{ "\\\x1b", "", "\\\\\\u{1B}" },
	};
	char out[6 * TEXT_BYTES + 1];

	(void)state;
	for (size_t i = 0; i < COUNT(is); i++) {
		shown(is[i].text, strlen(is[i].text), is[i].keep, out);
		assert_string_equal(out, is[i].shown);
	}
	assert_int_equal(shown("a\0b", 3, "\n\t", out), 8);
	assert_string_equal(out, "a\\u{00}b");
}

/* The text that is shown so. */
static size_t decoded(const char *s, char *out)
{
	char *start = out;

	while (*s) {
		size_t backslashes = strspn(s, "\\");
		bool marked = (s[backslashes] == 'u' || s[backslashes] == 'x') && s[backslashes + 1] == '{';
		char *end;
		unsigned long c;

		for (size_t i = 0; i < (marked ? backslashes / 2 : backslashes); i++)
			*out++ = '\\';
		s += backslashes;
		if (!marked || !(backslashes & 1)) {
			if (*s)
				*out++ = *s++;
			continue;
		}
		c = strtoul(s + 2, &end, 16);
		assert_int_equal(*end, '}');
		if (*s == 'x' || c < 0x80) {
			*out++ = (char)c;
		} else if (c < 0x800) {
			*out++ = (char)(0xc0 | c >> 6);
			*out++ = (char)(0x80 | (c & 0x3f));
		} else {
			*out++ = (char)(0xe0 | c >> 12);
			*out++ = (char)(0x80 | (c >> 6 & 0x3f));
			*out++ = (char)(0x80 | (c & 0x3f));
		}
		s = end + 1;
	}
	return (size_t)(out - start);
}

static void what_is_shown_stands_for_one_text_alone(void **state)
{
	static const char *const piece[] = { "\\", "\\", "u", "x", "u{1B}", "x{9B}", "{", "\x1b", "\xc2\x9b", "\x9b", "\xe2\x80\xae", "\xe2", "\x80", "a", "\n" };
	char text[TEXT_BYTES], out[6 * TEXT_BYTES + 1], back[6 * TEXT_BYTES + 1];

	(void)state;
	srandom(1);
	for (int i = 0; i < TEXTS; i++) {
		size_t len = 0, n;

		for (long pieces = random() % PIECES; pieces; pieces--)
			len += (size_t)sprintf(text + len, "%s", piece[(size_t)random() % COUNT(piece)]);
		n = shown(text, len, "", out);
		assert_in_range(n, 0, 6 * len);
		for (const char *s = out; s != out + n;)
			assert_false(visible_steers(visible_next(&s, out + n)));
		assert_int_equal(decoded(out, back), len);
		assert_memory_equal(back, text, len);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(controls_directions_and_stray_bytes_are_escaped_and_all_else_stays),
		cmocka_unit_test(what_is_shown_stands_for_one_text_alone),
	};

	return cmocka_run_group_tests_name("visible", tests, nullptr, nullptr);
}
