/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* The changes of keys that a kv remembers: all of them, in order, from the first index that it names. */
#include "lib/node/keys/changes.h"
#include "tests/node/unit/kv_rig.h"

static void add_value(struct buf *b, const char *name, const struct wire_text value[2])
{
	if (!value[0].p)
		return;
	buf_printf(b, " %s ", name);
	buf_add(b, value[0].p, value[0].len);
	buf_add(b, value[1].p, value[1].len);
}

/* All changes from this index on, as a text: `7 "x" is 1 was 0`, a line each. */
static const char *changes_from(struct machine *m, uint64_t index)
{
	struct kv_change change;
	uint64_t place;

	m->answer.len = 0;
	if (!kv_changes_from(m->kv, &index, &place))
		buf_printf(&m->answer, "first %ju\n", (uintmax_t)index);
	else
		while (kv_change_next(m->kv, &place, &change) == KV_CHANGE) {
			buf_printf(&m->answer, "%ju ", (uintmax_t)change.index);
			buf_add(&m->answer, change.key.p, change.key.len);
			add_value(&m->answer, "is", change.value);
			add_value(&m->answer, "was", change.before);
			buf_putc(&m->answer, '\n');
		}
	return ended(m);
}

static void changes_come_in_order_with_the_value_before(void **state)
{
	struct machine m;

	(void)state;
	machine_init(&m);
	apply(&m, "{\"type\":\"write\",\"key\":\"x\",\"value\":1}");
	apply(&m, "{\"type\":\"noop\"}");
	apply(&m, "{\"type\":\"cas\",\"key\":\"x\",\"from\":1,\"to\":\"two\"}");
	apply(&m, "{\"type\":\"txn\",\"txn\":[[\"w\",\"y\",1],[\"w\",\"x\",3],[\"w\",\"x\",4]]}");
	apply(&m, "{\"type\":\"delete\",\"key\":\"x\"}");
	assert_string_equal(changes_from(&m, 1), "1 \"x\" is 1\n3 \"x\" is \"two\" was 1\n4 \"y\" is 1\n4 \"x\" is 4 was \"two\"\n5 \"x\" was 4\n");
	assert_string_equal(changes_from(&m, 2), "3 \"x\" is \"two\" was 1\n4 \"y\" is 1\n4 \"x\" is 4 was \"two\"\n5 \"x\" was 4\n");
	assert_string_equal(changes_from(&m, 5), "5 \"x\" was 4\n");
	assert_string_equal(changes_from(&m, 6), "");
	machine_release(&m);
}

static void what_changes_nothing_is_no_change(void **state)
{
	struct machine m;

	(void)state;
	machine_init(&m);
	apply_at(&m, 10, "{\"type\":\"write\",\"key\":\"\\u0061\",\"value\":\"\\u0061\"}");
	apply(&m, "{\"type\":\"cas\",\"key\":\"a\",\"from\":1,\"to\":2}");
	apply(&m, "{\"type\":\"cas\",\"key\":\"a\",\"from\":\"a\",\"to\":2}");
	apply(&m, "{\"type\":\"delete\",\"key\":\"b\"}");
	apply(&m, "{\"type\":\"txn\",\"txn\":[[\"append\",\"l\",1],[\"r\",\"a\",null],[\"w\",\"a\",4],[\"append\",\"l\",2]]}");
	apply(&m, "{\"type\":\"txn\",\"txn\":[[\"w\",\"a\",5],[\"append\",\"a\",2]]}");
	apply(&m, "{\"type\":\"delete\",\"key\":\"a\"}");
	apply(&m, "{\"type\":\"write\",\"key\":\"s\",\"value\":1,\"session\":\"s\",\"seq\":1}");
	apply(&m, "{\"type\":\"write\",\"key\":\"s\",\"value\":1,\"session\":\"s\",\"seq\":1}");
	assert_string_equal(changes_from(&m, 1), "10 \"a\" is \"\\u0061\"\n12 \"a\" is 2 was \"\\u0061\"\n14 \"l\" is [1,2]\n"
			    "14 \"a\" is 4 was 2\n16 \"a\" was 4\n17 \"s\" is 1\n");
	machine_release(&m);
}

static void what_a_lease_takes_with_it_changes_in_the_order_of_keys(void **state)
{
	static const char *const commands[] = {
		"{\"type\":\"lease\",\"lease\":\"a\",\"ttl\":1000,\"lock\":\"k\"}",
		"{\"type\":\"lease\",\"lease\":\"a name much longer than that of the holder before it\",\"ttl\":1000,\"lock\":\"k\"}",
		("{\"type\":\"txn\",\"txn\":[[\"w\",\"z\",1],[\"w\",\"b\",1],[\"w\",\"m\",1],"
		"[\"bind\",\"m\",\"a\"],[\"bind\",\"z\",\"a\"],[\"bind\",\"b\",\"a\"]]}"),
		"{\"type\":\"release\",\"lease\":\"a\"}",
		"{\"type\":\"release\",\"lease\":\"a name much longer than that of the holder before it\"}",
	};
	struct machine m;

	(void)state;
	machine_init(&m);
	for (size_t i = 0; i < COUNT(commands); i++)
		apply(&m, commands[i]);
	assert_string_equal(changes_from(&m, 4), "4 \"b\" was 1\n4 \"m\" was 1\n4 \"z\" was 1\n"
			    "4 \"k\" is \"a name much longer than that of the holder before it\" was \"a\"\n"
			    "5 \"k\" was \"a name much longer than that of the holder before it\"\n");
	machine_release(&m);
}

/* `first` is the list's first element: a long list is remembered otherwise than a short one. */
static void append_to_a_list_of(const char *first)
{
	static const char one[] = "{\"type\":\"txn\",\"txn\":[[\"append\",\"l\",1]]}", two[] = "{\"type\":\"txn\",\"txn\":[[\"append\",\"l\",2]]}";
	static const char other[] = "{\"type\":\"txn\",\"txn\":[[\"append\",\"m\",[]]]}";
	char text[16384];
	struct machine m;

	machine_init(&m);
	apply(&m, form(text, sizeof(text), "{\"type\":\"write\",\"key\":\"l\",\"value\":[%s]}", first));
	apply(&m, one);
	apply(&m, other);
	apply(&m, two);
	assert_string_equal(changes_from(&m, 2), form(text, sizeof(text),
		"2 \"l\" is [%s,1] was [%s]\n3 \"m\" is [[]]\n4 \"l\" is [%s,1,2] was [%s,1]\n", first, first, first, first));
	apply(&m, one);
	apply(&m, other);
	apply(&m, "{\"type\":\"write\",\"key\":\"l\",\"value\":[]}");
	apply(&m, two);
	apply(&m, two);
	assert_string_equal(changes_from(&m, 4), form(text, sizeof(text),
		"4 \"l\" is [%s,1,2] was [%s,1]\n5 \"l\" is [%s,1,2,1] was [%s,1,2]\n6 \"m\" is [[],[]] was [[]]\n"
		"7 \"l\" is [] was [%s,1,2,1]\n8 \"l\" is [2] was []\n9 \"l\" is [2,2] was [2]\n", first, first, first, first, first));
	apply(&m, form(text, sizeof(text), "{\"type\":\"txn\",\"txn\":[[\"w\",\"l\",[%s]],[\"append\",\"l\",1]]}", first));
	apply(&m, two);
	apply(&m, "{\"type\":\"delete\",\"key\":\"l\"}");
	apply(&m, one);
	assert_string_equal(changes_from(&m, 11), form(text, sizeof(text),
		"11 \"l\" is [%s,1,2] was [%s,1]\n12 \"l\" was [%s,1,2]\n13 \"l\" is [1]\n", first, first, first));
	machine_release(&m);
}

static void a_list_that_is_appended_to_is_told_as_it_was_each_time(void **state)
{
	char first[1000];

	(void)state;
	append_to_a_list_of("0");
	memset(first, '1', sizeof(first) - 1);
	first[sizeof(first) - 1] = '\0';
	append_to_a_list_of(first);
}

static void write_long(struct machine *m, const char *key, size_t len)
{
	struct buf b = {};

	buf_printf(&b, "{\"type\":\"write\",\"key\":\"%s\",\"value\":\"", key);
	memset(buf_room(&b, len), 'v', len);
	b.len += len;
	buf_puts(&b, "\"}");
	buf_putc(&b, '\0');
	assert_string_equal(apply(m, b.at), WRITE_OK);
	buf_release(&b);
}

/* Reads on from the place; how many changes there were, each of which follows the one before. */
static size_t read_on(struct machine *m, uint64_t *place, uint64_t *last)
{
	struct kv_change change;
	size_t count = 0;

	for (; kv_change_next(m->kv, place, &change) == KV_CHANGE; count++) {
		assert_int_equal(change.index, *last + 1);
		*last = change.index;
	}
	return count;
}

static void memory_is_bounded_and_the_oldest_go_first(void **state)
{
	enum { LONG = 100000, WRITES = 1000 };
	static const char append[] = "{\"type\":\"txn\",\"txn\":[[\"append\",\"m\",1]]}";
	uint64_t first = 3, place, behind, last = 2;
	char text[4096];
	struct kv_change change;
	struct machine m;

	(void)state;
	machine_init(&m);
	apply(&m, form(text, sizeof(text), "{\"type\":\"write\",\"key\":\"m\",\"value\":[\"%01000d\"]}", 7));
	apply(&m, append);
	assert_true(kv_changes_from(m.kv, &first, &behind));
	place = behind;
	for (int i = 0; i < WRITES; i++) {
		apply(&m, "{\"type\":\"txn\",\"txn\":[[\"append\",\"l\",1]]}");
		write_long(&m, "x", LONG);
		assert_int_equal(read_on(&m, &place, &last), 2);
	}
	/* The last append to this one is forgotten. */
	apply(&m, append);
	assert_int_equal(read_on(&m, &place, &last), 1);
	assert_int_equal(kv_change_next(m.kv, &behind, &change), KV_FORGOTTEN);
	assert_false(kv_changes_from(m.kv, &first, &place));
	/* Each has the value before, too. */
	assert_in_range(m.index - first, 2 * (KV_CHANGES_BYTES_MAX / (2 * LONG) - 40), 2 * (KV_CHANGES_BYTES_MAX / (2 * LONG)));
	last = first - 1;
	assert_true(kv_changes_from(m.kv, &first, &place));
	assert_int_equal(read_on(&m, &place, &last), m.index - first + 1);
	machine_release(&m);
}

static void a_command_that_changes_more_than_there_is_room_for_is_a_gap(void **state)
{
	enum { KEYS = 8, LONG = 10 << 20 };
	uint64_t index = 1, place;
	struct kv_change change;
	struct buf b = {};
	struct machine m;
	char key[8];

	(void)state;
	machine_init(&m);
	buf_puts(&b, "{\"type\":\"txn\",\"txn\":[");
	for (int i = 0; i < KEYS; i++) {
		write_long(&m, form(key, sizeof(key), "k%d", i), LONG);
		buf_printf(&b, "%s[\"w\",\"k%d\",0]", i ? "," : "", i);
	}
	buf_puts(&b, "]}");
	buf_putc(&b, '\0');
	assert_false(kv_changes_from(m.kv, &index, &place));
	index = KEYS + 1;
	assert_true(kv_changes_from(m.kv, &index, &place));
	apply(&m, b.at);
	assert_int_equal(kv_change_next(m.kv, &place, &change), KV_FORGOTTEN);
	assert_string_equal(changes_from(&m, KEYS + 1), "first 10\n");
	apply(&m, "{\"type\":\"write\",\"key\":\"x\",\"value\":1}");
	assert_string_equal(changes_from(&m, KEYS + 2), "10 \"x\" is 1\n");
	assert_int_equal(kv_change_next(m.kv, &place, &change), KV_FORGOTTEN);
	buf_release(&b);
	machine_release(&m);
}

static void after_a_snapshot_they_begin_anew(void **state)
{
	struct machine m;

	(void)state;
	machine_init(&m);
	assert_true(kv_snapshot_load(m.kv, "{\"key\":\"x\",\"value\":1,\"index\":7}", strlen("{\"key\":\"x\",\"value\":1,\"index\":7}")));
	kv_changes_begin(m.kv, 10);
	assert_string_equal(changes_from(&m, 8), "first 10\n");
	assert_string_equal(changes_from(&m, 10), "");
	apply_at(&m, 12, "{\"type\":\"delete\",\"key\":\"x\"}");
	assert_string_equal(changes_from(&m, 10), "12 \"x\" was 1\n");
	machine_release(&m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(changes_come_in_order_with_the_value_before),
		cmocka_unit_test(what_changes_nothing_is_no_change),
		cmocka_unit_test(what_a_lease_takes_with_it_changes_in_the_order_of_keys),
		cmocka_unit_test(a_list_that_is_appended_to_is_told_as_it_was_each_time),
		cmocka_unit_test(memory_is_bounded_and_the_oldest_go_first),
		cmocka_unit_test(a_command_that_changes_more_than_there_is_room_for_is_a_gap),
		cmocka_unit_test(after_a_snapshot_they_begin_anew),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
