/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/external: a command of a session is given to the program once; which answers are kept, and for how long. */
#include "lib/node/keys/session.h"
#include "tests/node/unit/external_rig.h"

static void repeats(struct rig *r, bool lockstep)
{
	rig_open(r, SUM, lockstep);
	assert_string_equal(asked_in(r, 1, "a", 1, 5), RESULT("5"));
	assert_string_equal(asked_in(r, 2, "a", 1, 5), RESULT("5"));
	assert_string_equal(asked_in(r, 3, "b", 1, 1), RESULT("6"));
	assert_string_equal(asked_in(r, 4, "a", 2, 1), RESULT("7"));
	assert_string_equal(asked_in(r, 5, "a", 1, 5), RESULT("5"));
	assert_string_equal(asked_in(r, 6, "a", 4, 1), EARLY);
	assert_string_equal(asked_in(r, 7, "a", 3, 1), RESULT("8"));
	assert_string_equal(asked_in(r, 8, "c", 2, 1), EXPIRED);
	assert_string_equal(asked(r, 9, COMMAND("0")), RESULT("8"));
	rig_close(r);
}

static void a_command_of_a_session_is_applied_once(void **state)
{
	(void)state;
	in_both(repeats);
}

static void a_repeat_of_a_command_under_way_gets_its_answer(void **state)
{
	char body[128];
	struct rig r;

	(void)state;
	rig_open(&r, SUM, false);
	for (int i = 0; i < 3; i++) {
		in_session(body, "a", 1, 5);
		give(&r, (uint64_t)(2 * i + 1), body);
		in_session(body, "b", i + 1, 1);
		give(&r, (uint64_t)(2 * i + 2), body);
	}
	assert_int_equal(r.node.heard, 0);
	wait_for(&r, 6);
	assert_string_equal(r.node.answer[0], RESULT("5"));
	assert_string_equal(r.node.answer[2], RESULT("5"));
	assert_string_equal(r.node.answer[4], RESULT("5"));
	assert_string_equal(r.node.answer[5], RESULT("8"));
	rig_close(&r);
}

static void the_last_16(struct rig *r, bool lockstep)
{
	char expected[64];

	rig_open(r, SUM, lockstep);
	for (int seq = 1; seq <= 20; seq++)
		asked_in(r, (uint64_t)seq, "a", seq, 1);
	for (int seq = 1; seq <= 20; seq++) {
		snprintf(expected, sizeof(expected), RESULT("%d"), seq);
		assert_string_equal(asked_in(r, (uint64_t)(20 + seq), "a", seq, 1), seq <= 4 ? FORGOTTEN : expected);
	}
	rig_close(r);
}

static void the_last_16_answers_of_a_session_are_kept(void **state)
{
	(void)state;
	in_both(the_last_16);
}

/* The state as a snapshot has it, in a program as new. */
static void start_again(struct rig *r, uint64_t index)
{
	struct buf lines = { 0 };

	external_machine.snapshot_begin(r->m);
	assert_int_equal(external_machine.snapshot_next(r->m, 1 << 20, &lines), MACHINE_END);
	external_machine.reset(r->m);
	while (lines.len) {
		size_t len = (size_t)((char *)memchr(lines.at, '\n', lines.len) - lines.at);

		assert_true(external_machine.load(r->m, lines.at, len));
		buf_drop(&lines, len + 1);
	}
	external_machine.loaded(r->m, index);
	buf_release(&lines);
}

static void a_command_that_was_passed_over_is_so_in_every_repeat(void **state)
{
	struct buf answer = { 0 };
	char body[128];
	struct rig r;

	(void)state;
	rig_open(&r, SUM, true);
	assert_string_equal(asked_in(&r, 1, "a", 1, 5), RESULT("5"));
	in_session(body, "a", 2, 7);
	assert_true(external_machine.pass_over(r.m, 2, (struct wire_text){ body, strlen(body) }, &answer));
	assert_int_equal(answer.len, strlen(PASSED_OVER));
	assert_memory_equal(answer.at, PASSED_OVER, answer.len);
	assert_string_equal(asked_in(&r, 3, "a", 2, 7), PASSED_OVER);
	start_again(&r, 3);
	assert_string_equal(asked_in(&r, 4, "a", 2, 7), PASSED_OVER);
	assert_string_equal(asked_in(&r, 5, "a", 3, 1), RESULT("6"));
	assert_string_equal(asked_in(&r, 6, "a", 1, 5), RESULT("5"));
	buf_release(&answer);
	rig_close(&r);
}

static void a_session_expires_by_the_index_of_entries(void **state)
{
	struct rig r;

	(void)state;
	rig_open(&r, SUM, true);
	asked_in(&r, 1, "a", 1, 5);
	assert_string_equal(asked_in(&r, 1 + KV_SESSION_ENTRIES, "a", 1, 5), RESULT("5"));
	assert_string_equal(asked_in(&r, 2 + 2 * (uint64_t)KV_SESSION_ENTRIES, "a", 2, 5), EXPIRED);
	rig_close(&r);
}

static const struct session_words words[] = {
	SESSION_WORDS("\"r\":", ""), SESSION_WORDS(SESSION_TOO_LONG, ""), { { 0 }, { 0 } },
};
static const uint8_t seed[16];

static enum session_verdict enter(struct sessions *all, uint64_t index, const char *id, uint64_t seq)
{
	struct session *s;
	enum session_verdict verdict = session_enter_stamped(all, index, id, seq, 0, &s);

	if (verdict == SESSION_APPLY)
		session_keep(all, s, seq, (struct wire_text){ "\"r\":7", 5 });
	return verdict;
}

static void beyond_65536_sessions_the_one_longest_unused_goes(void **state)
{
	struct sessions all;
	uint64_t index = 0;
	char id[16];

	(void)state;
	sessions_init(&all, words, seed);
	for (int i = 0; i < KV_SESSIONS_MAX; i++) {
		snprintf(id, sizeof(id), "s%d", i);
		assert_int_equal(enter(&all, ++index, id, 1), SESSION_APPLY);
	}
	assert_int_equal(enter(&all, ++index, "s0", 1), SESSION_REPEAT);
	assert_int_equal(enter(&all, ++index, "new", 1), SESSION_APPLY);
	assert_int_equal(enter(&all, ++index, "s0", 2), SESSION_APPLY);
	assert_int_equal(enter(&all, ++index, "s1", 2), SESSION_EXPIRED);
	assert_int_equal(enter(&all, ++index, "s2", 2), SESSION_APPLY);
	assert_int_equal(all.count, KV_SESSIONS_MAX);
	sessions_release(&all);
}

/* What is counted is the text behind how the answer begins. */
static void beyond_64_mebibytes_of_answers_the_session_longest_unused_goes(void **state)
{
	size_t begin = words[0].said.len;
	struct buf answer = { 0 };
	struct sessions all;
	struct session *s;
	char *large = malloc(begin + KV_ANSWER_BYTES_MAX + 1);
	char id[16];
	uint64_t index = 0;

	(void)state;
	assert_non_null(large);
	memset(large, '1', begin + KV_ANSWER_BYTES_MAX + 1);
	memcpy(large, words[0].said.p, begin);
	sessions_init(&all, words, seed);
	for (int i = 0; i < 65; i++) {
		snprintf(id, sizeof(id), "s%d", i);
		assert_true(sessions_have_room(&all, 0));
		assert_int_equal(session_enter_stamped(&all, ++index, id, 1, 0, &s), SESSION_APPLY);
		session_keep(&all, s, 1, (struct wire_text){ large, begin + KV_ANSWER_BYTES_MAX });
	}
	assert_int_equal(all.count, 64);
	assert_int_equal(all.kept_bytes, KV_ANSWERS_BYTES_MAX);
	assert_false(sessions_have_room(&all, 1));      /* its answer could push out what the next one enters */
	assert_int_equal(session_enter_stamped(&all, ++index, "s0", 2, 0, &s), SESSION_EXPIRED);
	assert_int_equal(session_enter_stamped(&all, ++index, "s1", 2, 0, &s), SESSION_APPLY);
	session_keep(&all, s, 2, (struct wire_text){ large, begin + KV_ANSWER_BYTES_MAX + 1 });
	assert_int_equal(session_enter_stamped(&all, ++index, "s1", 2, 0, &s), SESSION_REPEAT);
	session_answer(&all, s, 2, &answer);
	assert_int_equal(answer.len, strlen(SESSION_TOO_LONG));
	assert_memory_equal(answer.at, SESSION_TOO_LONG, answer.len);
	answer.len = 0;
	session_answer(&all, s, 1, &answer);
	assert_int_equal(answer.len, begin + KV_ANSWER_BYTES_MAX);
	buf_release(&answer);
	free(large);
	sessions_release(&all);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_command_of_a_session_is_applied_once),
		cmocka_unit_test(a_repeat_of_a_command_under_way_gets_its_answer),
		cmocka_unit_test(the_last_16_answers_of_a_session_are_kept),
		cmocka_unit_test(a_command_that_was_passed_over_is_so_in_every_repeat),
		cmocka_unit_test(a_session_expires_by_the_index_of_entries),
		cmocka_unit_test(beyond_65536_sessions_the_one_longest_unused_goes),
		cmocka_unit_test(beyond_64_mebibytes_of_answers_the_session_longest_unused_goes),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
