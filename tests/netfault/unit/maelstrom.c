/* tags=tool:netfault,tier:quick */
/* cmd/netfault/maelstrom: clients, and what is said of nodes that are right, or wrong in one way. */
#include "tests/netfault/unit/maelstrom_rig.h"

/* --- The run --- */

/* All lines that clients sent: each is answered a millisecond later. */
static void serve(struct system *s, struct maelstrom *m, uint64_t now_ns, const struct buf *lines)
{
	for (const char *p = lines->at, *end = p + lines->len, *newline; p < end; p = newline + 1) {
		struct buf answer;

		newline = memchr(p, '\n', (size_t)(end - p));
		answer = reply(s, p, (size_t)(newline - p));
		if (answer.len)
			maelstrom_receive(m, now_ns + 1000000, answer.at, answer.len - 1);
		buf_release(&answer);
	}
}

static struct maelstrom *run(const char *workload, const char *flaw)
{
	struct maelstrom *m = start_workload(workload, 1);
	struct system *s = calloc(1, sizeof(*s));
	struct buf lines = {};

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
	struct buf said = {};

	assert_int_equal(maelstrom_check(m, &said), verdict);
	buf_putc(&said, '\0');
	assert_string_equal(said.at, why);
	assert_true(verdict == MAELSTROM_YES ? !m->finding.anomaly : strstr(why, m->finding.anomaly) == why);
	buf_release(&said);
	maelstrom_free(m);
}

/* --- Verdicts --- */

static void what_is_right_passes(void **state)
{
	static const struct { const char *workload, *flaw, *why; } row[] = {
		{ "echo:ops=50", "", "50 replies match their requests" },
		{ "unique-ids:ops=50", "", "50 ids are unique" },
		{ "unique-ids:ops=50", "has large ids", "50 ids are unique" },
		{ "broadcast:ops=50", "", "18 elements are on all nodes" },
		{ "g-set:ops=50", "", "18 elements are on all nodes" },
		{ "g-counter:ops=50", "", "all nodes have the sum 40" },
		{ "pn-counter:ops=50", "", "all nodes have the sum -6" },
		/* What nobody knows is there or not. */
		{ "g-set:ops=50", "answers some requests only", "18 elements are on all nodes" },
		{ "g-set:ops=50", "hears some requests only", "13 elements are on all nodes" },
		{ "pn-counter:ops=50", "answers some requests only", "all nodes have the sum -6" },
		{ "pn-counter:ops=50", "hears some requests only", "all nodes have the sum 3" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(row) / sizeof(*row); i++)
		assert_verdict(row[i].workload, row[i].flaw, MAELSTROM_YES, row[i].why);
}

static void what_is_wrong_is_named(void **state)
{
	static const struct { const char *workload, *flaw, *why; } row[] = {
		{ "echo", "says something else", "wrong echo: n1 replied \"hello\" to \"Please echo 534\"" },
		{ "unique-ids", "gives an id again",
		  "duplicate id: n2 returned {\"n\":107, \"a\":[1]}, which n1 had already returned" },
		{ "broadcast", "forgets 3 on n1",
		  "lost message: n1 acknowledged 3 at 85ms, but the final read of n1 lacks it (missing on "
		  "1 of 3 nodes; 1 of 973 lost)" },
		{ "g-set", "forgets 3 on n1",
		  "lost element: n1 acknowledged 3 at 84ms, but the final read of n1 lacks it (missing on "
		  "1 of 3 nodes; 1 of 973 lost)" },
		{ "g-set", "has what nobody added",
		  "garbage read: n1 returned \"3\", which is not an integer that a client added" },
		{ "g-set", "refuses 3 and has it",
		  "aborted read: n1 returned 3, whose addition failed with a definite error" },
		{ "g-counter", "adds twice",
		  "garbage read: n0 returned 2, but the additions so far allow only 0 to 1" },
		{ "g-counter", "has 3 less on n1 in the end",
		  "lost update: the final read of n1 returned 1987, but the sum of the additions is 1990" },
		{ "pn-counter:ops=11", "leaves some open and has 1 less",
		  "wrong sum: the final read of n0 returned -11, but the sum of the additions is -10 or -5" },
		{ "pn-counter:ops=50", "has 3 less on n1 in the end",
		  "wrong sum: the final read of n1 returned -9, but the sum of the additions is -6" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(row) / sizeof(*row); i++)
		assert_verdict(row[i].workload, row[i].flaw, MAELSTROM_NO, row[i].why);
}

static void what_never_works_is_not_right(void **state)
{
	static const struct { const char *workload, *flaw, *why; } row[] = {
		{ "echo", "does not answer", "unavailable: 0 of 24 'echo' requests succeeded: n1 did not reply" },
		{ "echo", "does not know it",
		  "unavailable: 0 of 2000 'echo' requests succeeded: n1 replied with "
		  "{\"type\":\"error\",\"code\":10,\"text\":\"what?\",\"in_reply_to\":1}" },
		{ "broadcast", "does not answer", "unavailable: n0 did not accept the topology: n0 did not reply" },
		{ "broadcast", "does not know it",
		  "unavailable: n0 did not accept the topology: n0 replied with "
		  "{\"type\":\"error\",\"code\":10,\"text\":\"what?\",\"in_reply_to\":1}" },
		{ "g-set:time=1s,rest=1s", "n1 dies", "unavailable: a final read failed: n1 did not reply" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(row) / sizeof(*row); i++)
		assert_verdict(row[i].workload, row[i].flaw, MAELSTROM_NO, row[i].why);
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

static void a_restarted_node_gets_the_topology_again_and_owes_no_reply(void **state)
{
	static const char topology[] = "\"dest\":\"n1\",\"body\":{\"type\":\"topology\",\"topology\":{\"n0\":[\"n1\",\"n2\"],";
	struct system *s = calloc(1, sizeof(*s));
	struct maelstrom *m = start_workload("broadcast:clients=1,rate=10", 1);
	struct buf lines = {};

	(void)state;
	*s = (struct system){ .workload = "broadcast", .flaw = "" };
	turn(m, s, 0, &lines);
	assert_non_null(strstr(lines.at, topology));
	s->flaw = "does not answer";
	for (uint64_t now_ns = 0; now_ns < SECOND; now_ns = maelstrom_due(m))
		turn(m, s, now_ns, &lines);
	assert_int_equal(maelstrom_count(m).failed + maelstrom_count(m).unknown, 0);
	s->flaw = "";
	maelstrom_node_started(m, SECOND, "n1");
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
		cmocka_unit_test(what_never_works_is_not_right),
		cmocka_unit_test(a_restarted_node_gets_the_topology_again_and_owes_no_reply),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
