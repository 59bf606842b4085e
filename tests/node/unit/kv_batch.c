/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/keys: batches and the template for plain writes give the results of the general paths. */
#include "tests/node/unit/kv_draw.h"
#include "tests/node/unit/kv_rig.h"

#define CHECK(condition) assert_true(condition)
#include "tests/node/unit/batch_twins.h"

enum { SESSIONS = 4, COMMANDS_MAX = 80 };

static struct twins twins;

/* Some requests are retries, and some skip a number. */
static void add_session(struct draw *d, json_t *body, unsigned *last_seq)
{
	static const char *const names[SESSIONS] = { "a", "b", "c d", "\xc3\xbc" };
	uint32_t session = draw(d, SESSIONS);

	last_seq[session] += !last_seq[session] || draw(d, 4);
	json_object_set_new(body, "session", json_string(names[session]));
	json_object_set_new(body, "seq", json_integer(last_seq[session] + !draw(d, 30)));
	if (draw(d, 2))
		json_object_set_new(body, "stamp", json_integer(draw(d, 5)));
}

static char *random_body(struct draw *d, unsigned *last_seq)
{
	json_t *body = draw(d, 2) ? draw_command(d, (unsigned)twins.single_index + 1) :
		json_pack("{s:s,s:i,s:o,s:o}", "type", "write", "msg_id", 7, "key", draw_key(d), "value", draw_json(d, 1));
	char *text;

	if (!draw(d, 3))
		add_session(d, body, last_seq);
	text = json_dumps(body, JSON_COMPACT);
	json_decref(body);
	return text;
}

static void a_batch_has_the_replies_and_the_state_of_single_entries(void **state)
{
	unsigned plain_writes = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= 20; seed++) {
		unsigned last_seq[SESSIONS] = {};
		struct draw d = { seed };

		twins_init(&twins);
		for (int round = 1; round <= 30; round++) {
			size_t count = 1 + draw(&d, COMMANDS_MAX);
			char *bodies[COMMANDS_MAX];

			for (size_t i = 0; i < count; i++) {
				bodies[i] = random_body(&d, last_seq);
				plain_writes += twins_add(&twins, wire_text_of(bodies[i]));
			}
			twins_pack(&twins);
			twins_apply(&twins);
			if (round % 10 == 0)
				twins_compare_and_reload(&twins);
			for (size_t i = 0; i < count; i++)
				free(bodies[i]);
		}
		twins_release(&twins);
	}
	assert_true(plain_writes > 1000);
}

static void add_three_forms(void)
{
	twins_init(&twins);
	twins_add(&twins, wire_text_of("{\"type\":\"write\",\"msg_id\":1,\"key\":\"a/b\",\"value\":1}"));
	twins_add(&twins, wire_text_of("{\"type\":\"write\",\"session\":\"s/t\",\"seq\":1,\"key\":\"c\",\"value\":2}"));
	twins_add(&twins, wire_text_of("{\"type\":\"read\",\"key\":\"a/b\",\"index\":true}"));
}

static void a_batch_has_the_documented_format(void **state)
{
	(void)state;
	add_three_forms();
	twins_pack(&twins);
	buf_putc(&twins.entry, '\0');
	assert_string_equal(twins.entry.at, "{\"type\":\"batch\",\"of\":[\"a/b\",1,[\"s/t\",1,0,\"c\",2],"
			    "{\"type\":\"read\",\"key\":\"a/b\",\"index\":true}],\"count\":3}");
	twins_release(&twins);
}

static void a_batch_that_a_relay_has_reformatted_has_the_same_effect(void **state)
{
	(void)state;
	add_three_forms();
	buf_puts(&twins.entry, "{ \"count\": 3, \"of\": [ \"a\\/b\" , 1 , [ \"s\\/t\", 1, 0, \"\\u0063\", 2 ] , "
		 "{\"index\": true, \"key\": \"a/b\", \"type\": \"read\"} ], \"type\": \"batch\" }");
	twins_apply(&twins);
	twins_compare_and_reload(&twins);
	twins_release(&twins);
}

static void an_entry_with_an_invalid_count_is_one_command(void **state)
{
	(void)state;
	assert_int_equal(batch_count(wire_text_of("{\"type\":\"batch\",\"of\":[],\"count\":1024}")), 1024);
	assert_int_equal(batch_count(wire_text_of("{\"type\":\"batch\",\"of\":[],\"count\":1025}")), 1);
	assert_int_equal(batch_count(wire_text_of("{\"type\":\"batch\",\"of\":[],\"count\":0}")), 1);
	assert_int_equal(batch_count(wire_text_of("{\"of\":[],\"count\":3,\"type\":\"write\"}")), 1);
}

/* Inserts, deletes or replaces one byte.  Returns the new length. */
static size_t edit(struct draw *d, char *text, size_t len)
{
	static const char bytes[] = "\"\\{}[],: 019-.eux\t\x7f\xc3";
	size_t at = draw(d, (uint32_t)len), removed = draw(d, 2), added = !removed || draw(d, 2);

	memmove(text + at + added, text + at + removed, len - at - removed);
	if (added)
		text[at] = bytes[draw(d, sizeof(bytes))];
	return len + added - removed;
}

static void the_template_accepts_only_what_the_general_parser_reads_alike(void **state)
{
	static const char *const fields[] = {
		"\"msg_id\":0,\"key\":\"\",\"value\":0",
		"\"msg_id\":123456789012345,\"key\":\"some longer key\",\"value\":\"some longer value\"",
		"\"msg_id\":1,\"session\":\"s\",\"seq\":1,\"stamp\":999999999999999,\"key\":\"k\",\"value\":\"\"",
		"\"msg_id\":1,\"key\":\"k\",\"value\":10,\"session\":\"s\",\"seq\":999999999999999",
	};
	struct draw d = { 1 };
	unsigned matches = 0;

	(void)state;
	for (int round = 0; round < 100000; round++) {
		char line[256];
		size_t len = strlen(form(line, sizeof(line), "{\"src\":\"c\",\"dest\":\"n1\",\"body\":{\"type\":\"write\",%s}}",
					 fields[draw(&d, COUNT(fields))]));

		assert_true(check_template((struct wire_text){ line, len }));
		for (int edits = 0; edits < 3; edits++) {
			len = edit(&d, line, len);
			matches += check_template((struct wire_text){ line, len });
		}
	}
	assert_true(matches > 5000);
}

static void the_template_for_forwarded_items_agrees_with_the_general_parser(void **state)
{
	static const char list[] =
		"[{\"id\":1798761600000001,\"body\":{\"type\":\"write\",\"key\":\"k\",\"value\":\"v\",\"session\":\"s\",\"seq\":1},"
		"\"client\":7},{\"id\":2,\"body\":{\"type\":\"write_ok\"}},{\"id\":3,\"sent\":true},4,"
		"{\"id\":5,\"body\":{},\"version_4\":{\"type\":\"write\"}},{\"id\":6,\"body\":{\"type\":\"read\",\"key\":[1]}}]";
	struct draw d = { 1 };
	unsigned matches = 0;

	(void)state;
	assert_int_equal(check_forward_items(wire_text_of(list)), 3);
	for (int round = 0; round < 30000; round++) {
		char text[sizeof(list) + 2];
		size_t len = strlen(list);

		memcpy(text, list, sizeof(list));
		for (int edits = 0; edits < 2; edits++) {
			len = edit(&d, text, len);
			matches += check_forward_items((struct wire_text){ text, len });
		}
	}
	assert_true(matches > 10000);
}

static void a_number_ends_at_any_byte_at_any_place(void **state)
{
	(void)state;
	for (size_t len = 1; len < 20; len++) {
		for (size_t variant = 0; variant < 256 * len; variant++) {
			char digits[] = "9081726354908172635";

			digits[variant / 256] = (char)variant;
			check_wide_readers((struct wire_text){ digits, len });
		}
	}
}

static void a_string_may_have_escapes_after_any_length(void **state)
{
	static const char *const tails[] = { "", "\\\\", "\\\"]", "\\\\\\\"]", "\\n", "\xc3\xbc" };
	char text[512];

	(void)state;
	for (int len = 0; len < 270; len++) {
		for (size_t i = 0; i < COUNT(tails); i++) {
			check_wide_readers(wire_text_of(form(text, sizeof(text), "\"%*s%s\"", len, "", tails[i])));
			check_wide_readers(wire_text_of(form(text, sizeof(text), "[\"%*s%s\",\"%140s\"]", len, "", tails[i], "]")));
		}
	}
}

static void a_reply_escapes_any_byte_at_any_place_of_a_name(void **state)
{
	char name[24];

	(void)state;
	for (size_t len = 1; len <= sizeof(name); len++) {
		for (size_t variant = 0; variant < 256 * len; variant++) {
			memset(name, 'c', len);
			name[variant / 256] = (char)variant;
			check_reply(wire_text_of("n1"), (struct wire_text){ name, len });
			check_reply((struct wire_text){ name, len }, wire_text_of("c1"));
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_batch_has_the_replies_and_the_state_of_single_entries),
		cmocka_unit_test(a_batch_has_the_documented_format),
		cmocka_unit_test(a_batch_that_a_relay_has_reformatted_has_the_same_effect),
		cmocka_unit_test(an_entry_with_an_invalid_count_is_one_command),
		cmocka_unit_test(the_template_accepts_only_what_the_general_parser_reads_alike),
		cmocka_unit_test(the_template_for_forwarded_items_agrees_with_the_general_parser),
		cmocka_unit_test(a_number_ends_at_any_byte_at_any_place),
		cmocka_unit_test(a_string_may_have_escapes_after_any_length),
		cmocka_unit_test(a_reply_escapes_any_byte_at_any_place_of_a_name),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
