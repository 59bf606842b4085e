/* tags=tool:base,tier:quick */
/* The fast path of json_scan_members agrees with the general scan, which white space before a line selects. */
#include "lib/base/buf.h"
#include "lib/base/json/compact.h"
#include "tests/base/unit/scan_rig.h"
#include "tests/lib/xorshift.h"

static const char *const lines[] = {
	"{}",
	"{\"src\":\"c1\",\"dest\":\"n1\",\"body\":{\"type\":\"write\",\"msg_id\":10,\"key\":\"k\",\"value\":-0.5e+3}}",
	"{\"\":[],\"a\":{},\"b\":[[1,true],{\"a\":null,\"b\":false}],\"c\":{\"a\":{\"a\":{\"b\":0}},\"b\":\"\"}}",
	"{\"text\":\"\\\"\\\\ \\u00e9\\ud83d\\ude00 \xc3\xa9 and more than one block of plain text\",\"txet\":\"\\n\"}",
	"{\"axb\":1,\"ayb\":2,\"azb\":{\"axb\":1,\"ayb\":[{\"axb\":1,\"ayb\":2}]}}",
};

static void assert_same_text(struct wire_text a, const char *line_a, struct wire_text b, const char *line_b)
{
	assert_int_equal(a.p - line_a, b.p - line_b);
	assert_int_equal(a.len, b.len);
}

/* Returns true if the fast path accepts the line. */
static bool compare(const char *text, size_t len)
{
	struct json_members fast, general;
	struct json_scan scan;
	char *line = exact(text, len), *indented = malloc(len + 1);
	bool is_accepted = json_scan_compact(line, len, &fast);

	indented[0] = ' ';
	memcpy(indented + 1, text, len);
	if (is_accepted) {
		assert_int_equal(json_scan_members(&scan, indented, len + 1, &general), 0);
		assert_int_equal(fast.count, general.count);
		assert_int_equal(fast.depth, general.depth);
	}
	for (size_t i = 0; is_accepted && i < fast.count && i < JSON_MEMBERS_MAX; i++) {
		const struct json_member *a = &fast.at[i], *b = &general.at[i];

		assert_same_text(a->name, line, b->name, indented + 1);
		assert_same_text(a->value.json, line, b->value.json, indented + 1);
		assert_true(a->escaped == b->escaped && a->inner == b->inner);
		assert_true(a->value.kind == b->value.kind && a->value.escaped == b->value.escaped);
	}
	free(line);
	free(indented);
	return is_accepted;
}

static void compact_lines_take_the_fast_path(void **state)
{
	(void)state;
	for (size_t i = 0; i < COUNT(lines); i++)
		assert_true(compare(lines[i], strlen(lines[i])));
}

static void no_truncated_line_is_accepted(void **state)
{
	(void)state;
	for (size_t i = 0; i < COUNT(lines); i++)
		for (size_t len = 0; len < strlen(lines[i]); len++)
			assert_false(compare(lines[i], len));
}

static void mutated_lines_get_the_result_of_the_general_scan(void **state)
{
	static const char bytes[] = "{}[]\",:\\ -+.0123eEabxyzutn\x01\x7f\x80\xc3";
	uint64_t seed = 1;
	size_t accepted = 0;
	char line[200];

	(void)state;
	for (size_t round = 0; round < 200000; round++) {
		size_t len = strlen(lines[round % COUNT(lines)]);

		memcpy(line, lines[round % COUNT(lines)], len);
		for (uint32_t edits = 1 + xorshift_below(&seed, 3); edits && len; edits--) {
			size_t at = xorshift_below(&seed, (uint32_t)len);

			if (xorshift_below(&seed, 3))
				line[at] = bytes[xorshift_below(&seed, sizeof(bytes))];
			else
				memmove(line + at, line + at + 1, --len - at);
		}
		accepted += compare(line, len);
	}
	assert_in_range(accepted, 5000, 100000);
}

static void large_and_deep_objects_are_left_to_the_general_scan(void **state)
{
	struct buf wide = {}, deep = {};

	(void)state;
	for (size_t count = 1; count <= 100; count++) {
		buf_printf(&wide, "%c\"m%zu\":0}", count == 1 ? '{' : ',', count);
		assert_int_equal(compare(wide.at, wide.len), count <= 64);
		wide.len--;

		deep.len = 0;
		for (size_t i = 0; i < count; i++)
			buf_puts(&deep, "{\"a\":");
		buf_putc(&deep, '0');
		for (size_t i = 0; i < count; i++)
			buf_putc(&deep, '}');
		assert_int_equal(compare(deep.at, deep.len), count <= 32);
	}
	buf_release(&wide);
	buf_release(&deep);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(compact_lines_take_the_fast_path),
		cmocka_unit_test(no_truncated_line_is_accepted),
		cmocka_unit_test(mutated_lines_get_the_result_of_the_general_scan),
		cmocka_unit_test(large_and_deep_objects_are_left_to_the_general_scan),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
