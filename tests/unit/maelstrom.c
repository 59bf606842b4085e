/* lib/netfault/maelstrom: clients, and what is said of nodes that are right, or wrong in one way. */
#include "tests/unit/maelstrom_rig.h"

/* --- The run --- */

/* All lines that clients sent: each is answered a millisecond later. */
static void serve(struct system *s, struct maelstrom *m, uint64_t now_ns, const struct buf *lines)
{
	for (const char *p = lines->at, *end = p + lines->len, *newline; p < end; p = newline + 1) {
		struct buf answer;

		newline = memchr(p, '\n', (size_t)(end - p));
		answer = reply(s, p, (size_t)(newline - p));
		if (answer.len)
			maelstrom_answer(m, now_ns + 1000000, answer.at, answer.len - 1);
		buf_release(&answer);
	}
}

static struct maelstrom *run(const char *workload, const char *flaw)
{
	struct maelstrom *m = begin(workload, 1);
	struct system *s = calloc(1, sizeof(*s));
	struct buf lines = { 0 };

	*s = (struct system){ .workload = maelstrom_workload_name(m->workload), .flaw = flaw };
	for (uint64_t now_ns = 0; !maelstrom_over(m); now_ns = maelstrom_due(m)) {
		maelstrom_turn(m, now_ns, &lines);
		s->rests = maelstrom_rests(m);
		serve(s, m, now_ns, &lines);
		/* Time goes on where nobody says anything. */
		assert_true(lines.len || maelstrom_due(m) > now_ns);
		buf_clear(&lines, SIZE_MAX);
	}
	buf_release(&lines);
	free(s);
	return m;
}

static void assert_verdict(const char *workload, const char *flaw, enum maelstrom_verdict verdict, const char *why)
{
	struct maelstrom *m = run(workload, flaw);
	struct buf said = { 0 };

	assert_int_equal(maelstrom_judge(m, &said), verdict);
	buf_putc(&said, '\0');
	assert_string_equal(said.at, why);
	buf_release(&said);
	maelstrom_free(m);
}

/* --- Verdicts --- */

static void what_is_right_passes(void **state)
{
	static const struct { const char *workload, *flaw, *why; } row[] = {
		{ "echo:ops=50", "", "50 echoes are what was said" },
		{ "unique-ids:ops=50", "", "50 ids are all different" },
		{ "unique-ids:ops=50", "has large ids", "50 ids are all different" },
		{ "broadcast:ops=50", "", "18 elements are on all nodes" },
		{ "g-set:ops=50", "", "18 elements are on all nodes" },
		{ "g-counter:ops=50", "", "all nodes have the sum, 43" },
		{ "pn-counter:ops=50", "", "all nodes have the sum, -18" },
		/* What nobody knows is there or not. */
		{ "g-set:ops=50", "answers some requests only", "18 elements are on all nodes" },
		{ "g-set:ops=50", "hears some requests only", "14 elements are on all nodes" },
		{ "pn-counter:ops=50", "answers some requests only", "all nodes have the sum, -18" },
		{ "pn-counter:ops=50", "hears some requests only", "all nodes have the sum, -10" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(row) / sizeof(*row); i++)
		assert_verdict(row[i].workload, row[i].flaw, MAELSTROM_YES, row[i].why);
}

static void what_is_wrong_is_named(void **state)
{
	static const struct { const char *workload, *flaw, *why; } row[] = {
		{ "echo", "says something else",
		  "n0 answers 'echo' with {\"type\":\"echo_ok\",\"echo\":\"hello\",\"in_reply_to\":1}: echo has to be what was said" },
		{ "unique-ids", "gives an id again", "n1 gives an id, {\"a\":[1],\"n\":107}, which n0 has given before" },
		{ "broadcast", "forgets 3 on n1", "3, which n2 acknowledged at 112ms, is missing in the end on n1" },
		{ "g-set", "forgets 3 on n1", "3, which n2 acknowledged at 111ms, is missing in the end on n1" },
		{ "g-set", "has 3 twice", "n1 has 3 twice" },
		{ "g-set", "has what nobody added", "n1 has \"3\", which nobody has added" },
		{ "g-set", "refuses 3 and has it", "n1 has 3, though to add it had failed" },
		{ "g-counter", "adds twice", "n1 has 8, and all that was ever to be added makes 4" },
		{ "g-counter:rate=20", "answers some requests only, and has 3 less on n1 in the end", "n1 has 66 in the end, and n0 has 69" },
		{ "g-counter", "has 3 less on n1 in the end", "n1 has 2024 in the end, and what was added makes 2027" },
		{ "pn-counter:ops=8", "leaves some open and has 1 less", "n0 has -3 in the end, and what was added makes -2 or 1" },
		{ "pn-counter:ops=50", "has 3 less on n1 in the end", "n1 has -21 in the end, and what was added makes -18" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(row) / sizeof(*row); i++)
		assert_verdict(row[i].workload, row[i].flaw, MAELSTROM_NO, row[i].why);
}

static void an_answer_that_the_protocol_does_not_know_is_named(void **state)
{
	static const struct { const char *workload, *flaw, *why; } row[] = {
		{ "echo", "answers with another type",
		  "n0 answers 'echo' with {\"type\":\"pong\",\"in_reply_to\":1}: type has to be echo_ok" },
		{ "echo", "has errors without a code",
		  "n0 answers 'echo' with {\"type\":\"error\",\"text\":\"no\",\"in_reply_to\":1}: an error has to have a code, a whole number" },
		{ "echo", "has no in_reply_to",
		  "n0 answers 'echo' with {\"type\":\"echo_ok\",\"echo\":\"Please echo 781\"}: in_reply_to has to be the request's msg_id" },
		{ "echo", "counts answers",
		  "n0 answers 'echo' with {\"type\":\"echo_ok\",\"echo\":\"Please echo 781\",\"in_reply_to\":101}: "
		  "in_reply_to has to be the request's msg_id" },
		{ "echo", "has no value", "n0 answers 'echo' with {\"type\":\"echo_ok\",\"in_reply_to\":1}: echo has to be what was said" },
		{ "unique-ids", "has no value", "n0 answers 'generate' with {\"type\":\"generate_ok\",\"in_reply_to\":1}: id is missing" },
		{ "broadcast", "has no value",
		  "n0 answers 'read' with {\"type\":\"read_ok\",\"in_reply_to\":2}: messages has to be the list of all elements" },
		{ "g-set", "has no value",
		  "n0 answers 'read' with {\"type\":\"read_ok\",\"in_reply_to\":1}: value has to be the list of all elements" },
		{ "g-counter", "has no value",
		  "n0 answers 'read' with {\"type\":\"read_ok\",\"in_reply_to\":1}: value has to be a whole number" },
		{ "pn-counter", "says something else",
		  "n0 answers 'read' with {\"type\":\"read_ok\",\"value\":\"0\",\"in_reply_to\":1}: value has to be a whole number" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(row) / sizeof(*row); i++)
		assert_verdict(row[i].workload, row[i].flaw, MAELSTROM_NO, row[i].why);
}

static void what_never_works_is_not_right(void **state)
{
	static const struct { const char *workload, *flaw, *why; } row[] = {
		{ "echo", "does not answer", "none of 24 'echo' succeeded: n2 does not answer" },
		{ "echo", "does not know it",
		  "none of 2000 'echo' succeeded: n1 answers {\"type\":\"error\",\"code\":10,\"text\":\"what?\",\"in_reply_to\":334}" },
		{ "broadcast", "does not answer", "n0 does not answer 'topology'" },
		{ "broadcast", "does not know it",
		  "n0 answers 'topology' with {\"type\":\"error\",\"code\":10,\"text\":\"what?\",\"in_reply_to\":1}: type has to be topology_ok" },
		{ "g-set:time=1s,rest=1s", "n1 dies", "n1 did not answer 'read' in the end" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(row) / sizeof(*row); i++)
		assert_verdict(row[i].workload, row[i].flaw, MAELSTROM_NO, row[i].why);
}

static void an_invalid_reply_points_to_the_history_line_with_its_client_and_node(void **state)
{
	struct maelstrom *m = run("echo", "says something else");
	struct buf why = { 0 }, *history = maelstrom_history(m);

	(void)state;
	assert_int_equal(maelstrom_judge(m, &why), MAELSTROM_NO);
	assert_string_equal(maelstrom_finding(m)->anomaly, "invalid reply");
	assert_int_equal(maelstrom_finding(m)->lines, 1);
	assert_int_equal(*maelstrom_finding(m)->line, 1);
	buf_putc(history, '\0');
	assert_non_null(strstr(history->at, ",\"client\":\"c1\",\"node\":\"n0\",\"time\":"));
	buf_release(&why);
	maelstrom_free(m);
}

/* --- Time --- */

/* What clients say now; it is answered. */
static void turn(struct maelstrom *m, struct system *s, uint64_t now_ns, struct buf *lines)
{
	buf_clear(lines, SIZE_MAX);
	maelstrom_turn(m, now_ns, lines);
	serve(s, m, now_ns, lines);
	buf_putc(lines, '\0');
}

static void a_node_that_begins_again_is_told_again_and_owes_no_answer(void **state)
{
	static const char topology[] = "\"dest\":\"n1\",\"body\":{\"type\":\"topology\",\"topology\":{\"n0\":[\"n1\",\"n2\"],";
	struct system *s = calloc(1, sizeof(*s));
	struct maelstrom *m = begin("broadcast:clients=1,rate=10", 1);
	struct buf lines = { 0 };

	(void)state;
	*s = (struct system){ .workload = "broadcast", .flaw = "" };
	turn(m, s, 0, &lines);
	assert_non_null(strstr(lines.at, topology));
	s->flaw = "does not answer";
	for (uint64_t now_ns = 0; now_ns < SECOND; now_ns = maelstrom_due(m))
		turn(m, s, now_ns, &lines);
	assert_int_equal(maelstrom_count(m).failed + maelstrom_count(m).unknown, 0);
	s->flaw = "";
	maelstrom_begun(m, SECOND, "n1");
	assert_int_equal(maelstrom_count(m).failed + maelstrom_count(m).unknown, 1);
	turn(m, s, 2 * SECOND, &lines);
	assert_non_null(strstr(lines.at, topology));
	turn(m, s, 2 * SECOND, &lines);
	assert_null(strstr(lines.at, "topology"));
	assert_non_null(strstr(lines.at, "\"dest\":\"n1\""));
	buf_release(&lines);
	free(s);
	maelstrom_free(m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_right_passes),
		cmocka_unit_test(what_is_wrong_is_named),
		cmocka_unit_test(an_answer_that_the_protocol_does_not_know_is_named),
		cmocka_unit_test(what_never_works_is_not_right),
		cmocka_unit_test(an_invalid_reply_points_to_the_history_line_with_its_client_and_node),
		cmocka_unit_test(a_node_that_begins_again_is_told_again_and_owes_no_answer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
