/* tags=tool:spacetime,tier:quick */
/* cmd/spacetime: what a trace is taken for: who leads and how long, operations, heartbeats. */
#include "tests/spacetime/unit/spacetime_rig.h"

#define HEADER "{\"trace\":1,\"version\":\"0\",\"seed\":1,\"lockstep\":true,\"nodes\":[\"n1\",\"n2\",\"n3\"]}\n"
#define MESSAGE(at, from, to, seq, body) \
	"{\"at\":" #at ",\"event\":\"send\",\"src\":\"" from "\",\"dest\":\"" to "\",\"seq\":" #seq ",\"message\":{\"src\":\"" from \
	"\",\"dest\":\"" to "\",\"body\":" body "}}\n"
#define ARRIVAL(at, from, to, seq) \
	"{\"at\":" #at ",\"event\":\"deliver\",\"src\":\"" from "\",\"dest\":\"" to "\",\"seq\":" #seq "}\n"

static const struct span *find_span(const struct spacetime *s, enum span_kind kind, size_t n)
{
	for (size_t i = 0; i < s->spans; i++)
		if (s->span[i].kind == kind && !n--)
			return &s->span[i];
	return NULL;
}

static struct spacetime *model_of(const char *lines)
{
	static const struct spacetime_options o = { .to_ns = UINT64_MAX };
	struct spacetime *s = spacetime_new(&o);

	write_lines(lines);
	each_event(take_event, s);
	return s;
}

static void two_lead_while_the_first_does_not_know_better(void **unused)
{
	struct spacetime *s = model_of(HEADER
		MESSAGE(100, "n1", "n2", 1, "{\"type\":\"append_entries\",\"term\":1,\"leader_id\":\"n1\",\"entries\":[]}")
		MESSAGE(200, "n2", "n3", 1, "{\"type\":\"append_entries\",\"term\":2,\"leader_id\":\"n2\",\"entries\":[]}")
		MESSAGE(300, "n2", "n1", 1, "{\"type\":\"request_vote\",\"term\":9,\"candidate_id\":\"n2\",\"pre_vote\":true}")
		ARRIVAL(350, "n2", "n1", 1)
		MESSAGE(400, "n2", "n1", 2, "{\"type\":\"append_entries\",\"term\":2,\"leader_id\":\"n2\",\"entries\":[]}")
		ARRIVAL(500, "n2", "n1", 2)
		"{\"at\":700,\"event\":\"death\",\"node\":\"n2\",\"signal\":9,\"asked\":true}\n");
	const struct span *first = find_span(s, SPAN_LEAD, 0), *second = find_span(s, SPAN_LEAD, 1);

	(void)unused;
	assert_string_equal(first->label, "term 1");
	assert_int_equal(first->from, 100);
	assert_int_equal(first->to, 500);
	assert_string_equal(second->label, "term 2");
	assert_int_equal(second->from, 200);
	assert_int_equal(second->to, 700);
	assert_null(find_span(s, SPAN_LEAD, 2));
	spacetime_free(s);
}

static void a_ballot_of_its_own_leads(void **unused)
{
	struct spacetime *s = model_of(HEADER
		MESSAGE(100, "n1", "n2", 1, "{\"type\":\"accept\",\"ballot\":[3,\"n1\"],\"slot\":1,\"values\":[1]}")
		MESSAGE(150, "n2", "n1", 1, "{\"type\":\"accepted\",\"ballot\":[3,\"n1\"],\"slot\":1,\"count\":1}")
		MESSAGE(200, "n1", "n3", 1, "{\"type\":\"promise\",\"ballot\":[4,\"n3\"],\"from\":1,\"accepted\":[]}")
		MESSAGE(300, "n3", "n1", 1, "{\"type\":\"chosen\",\"ballot\":[4,\"n3\"],\"upto\":1}"));
	const struct span *first = find_span(s, SPAN_LEAD, 0), *second = find_span(s, SPAN_LEAD, 1);

	(void)unused;
	assert_string_equal(first->label, "ballot 3.n1");
	assert_int_equal(first->to, 200);
	assert_string_equal(second->label, "ballot 4.n3");
	assert_int_equal(second->to, UINT64_MAX);
	spacetime_free(s);
}

static void a_request_and_its_answer_are_one_operation(void **unused)
{
	struct spacetime *s = model_of(HEADER
		MESSAGE(100, "c1", "n1", 1, "{\"type\":\"cas\",\"msg_id\":4,\"key\":\"x\",\"from\":1,\"to\":2}")
		MESSAGE(110, "c1", "n1", 2, "{\"type\":\"read\",\"msg_id\":5,\"key\":\"x\"}")
		ARRIVAL(150, "c1", "n1", 1)
		MESSAGE(200, "n1", "c1", 1, "{\"type\":\"error\",\"in_reply_to\":4,\"code\":22,\"text\":\"no\"}")
		ARRIVAL(250, "n1", "c1", 1)
		MESSAGE(260, "n1", "c1", 2, "{\"type\":\"read_ok\",\"in_reply_to\":5,\"value\":\"v\"}"));
	const struct span *cas = find_span(s, SPAN_OPERATION, 0), *read = find_span(s, SPAN_OPERATION, 1);

	(void)unused;
	assert_string_equal(cas->label, "cas x 1\xe2\x86\x92" "2 \xe2\x86\x92 error 22");
	assert_int_equal(cas->from, 100);
	assert_int_equal(cas->to, 250);
	assert_string_equal(read->label, "read x \xe2\x86\x92 ?");
	assert_int_equal(read->to, UINT64_MAX);
	spacetime_free(s);
}

/* Returns when a request's operation ends, if a node restarts so often before the reply. */
static uint64_t operation_end_after(unsigned restarts)
{
	static const struct spacetime_options o = { .to_ns = UINT64_MAX, .events_max = 10000 };
	struct spacetime *s = spacetime_new(&o);
	struct buf lines = { 0 };
	uint64_t end;

	buf_puts(&lines, HEADER "{\"at\":0,\"event\":\"start\",\"node\":\"n2\"}\n"
		 MESSAGE(100, "c1", "n1", 1, "{\"type\":\"read\",\"msg_id\":1}"));
	while (restarts--)
		buf_puts(&lines, "{\"at\":150,\"event\":\"death\",\"node\":\"n2\",\"signal\":9}\n"
				 "{\"at\":150,\"event\":\"start\",\"node\":\"n2\"}\n");
	buf_puts(&lines, MESSAGE(200, "n1", "c1", 1, "{\"type\":\"read_ok\",\"in_reply_to\":1}")
		 ARRIVAL(250, "n1", "c1", 1));
	buf_putc(&lines, '\0');
	write_lines(lines.at);
	each_event(take_event, s);
	end = find_span(s, SPAN_OPERATION, 0)->to;
	buf_release(&lines);
	spacetime_free(s);
	return end;
}

/* Each restart adds one life and two marks. */
static void a_reply_finds_its_request_among_4096_spans_without_counting_marks(void **unused)
{
	(void)unused;
	assert_int_equal(operation_end_after(4095), 250);
	assert_int_equal(operation_end_after(4096), UINT64_MAX);
}

static void heartbeats_are_told_from_what_matters(void **unused)
{
	struct spacetime *s = model_of(HEADER
		MESSAGE(100, "n1", "n2", 1, "{\"type\":\"append_entries\",\"term\":1,\"leader_id\":\"n1\"}")
		MESSAGE(110, "n2", "n1", 1, "{\"type\":\"append_entries_ok\",\"term\":1,\"success\":true}")
		MESSAGE(120, "n1", "n2", 2, "{\"type\":\"append_entries\",\"term\":1,\"leader_id\":\"n1\",\"entries\":[{\"term\":1}]}")
		MESSAGE(130, "n2", "n1", 2, "{\"type\":\"append_entries_ok\",\"term\":1,\"success\":true}")
		MESSAGE(140, "n1", "n2", 3, "{\"type\":\"append_entries\",\"term\":1,\"leader_id\":\"n1\",\"entries\":[]}")
		MESSAGE(150, "n2", "n1", 3, "{\"type\":\"append_entries_ok\",\"term\":1,\"success\":false}")
		"{\"at\":160,\"event\":\"drop\",\"src\":\"n1\",\"dest\":\"n2\",\"seq\":1,\"why\":\"loss\"}\n"
		"{\"at\":160,\"event\":\"drop\",\"src\":\"n1\",\"dest\":\"n2\",\"seq\":3,\"why\":\"partition\"}\n");
	static const bool heartbeat[] = { true, true, false, false, true, false };

	(void)unused;
	assert_int_equal(s->messages, 6);
	for (size_t i = 0; i < 6; i++)
		assert_int_equal(s->message[i]->heartbeat, heartbeat[i]);
	assert_true(s->message[0]->plain);
	assert_false(s->message[4]->plain);     /* the first that is cut off */
	spacetime_free(s);
}

#define CONNECTION(at, what, from, to, more) \
	"{\"at\":" #at ",\"event\":\"" what "\",\"src\":\"" from "\",\"dest\":\"" to "\"" more "}\n"

/* Its line begins where it connects, and ends where both have closed. */
static void a_connection_is_a_life(void **unused)
{
	struct spacetime *s = model_of(HEADER
		CONNECTION(100, "connect", "n1.1", "n1", "")
		"{\"at\":110,\"event\":\"send\",\"src\":\"n1.1\",\"dest\":\"n1\",\"seq\":1,\"text\":\"*1\\r\\n\\u0001get\"}\n"
		"{\"at\":110,\"event\":\"send\",\"src\":\"n1\",\"dest\":\"n1.1\",\"seq\":1,\"text\":\"\\u0001x\\u0002\"}\n"
		CONNECTION(200, "close", "n1.1", "n1", "") CONNECTION(300, "close", "n1", "n1.1", "")
		CONNECTION(400, "connect", "n1.2", "n1", "") CONNECTION(500, "reset", "n1", "n1.2", "")
		CONNECTION(600, "connect", "n1.3", "n1", "") CONNECTION(700, "reset", "n1", "n1.3", ",\"why\":\"crash\""));

	(void)unused;
	for (unsigned i = 0; i < 3; i++) {
		const struct span *life = find_span(s, SPAN_LIFE, i);

		assert_int_equal(life->from, 100 + 200 * i + 100 * (i > 0));
		assert_int_equal(life->to, 300 + 200 * i);
		assert_string_equal(life->lane->name, i == 0 ? "n1.1" : i == 1 ? "n1.2" : "n1.3");
	}
	assert_int_equal(s->spans, 3 + 5);      /* three begin, and two end with a cross */
	assert_string_equal(find_span(s, SPAN_DEATH, 0)->label, "reset by server");
	assert_string_equal(find_span(s, SPAN_DEATH, 1)->label, "crash");
	assert_string_equal(s->message[0]->body.type, "*1 get");
	assert_string_equal(s->message[1]->body.type, "3 bytes");
	spacetime_free(s);
}

/* So a picture of many short ones has few lines. */
static void a_connection_takes_the_line_of_one_that_has_ended(void **unused)
{
	struct buf lines = { 0 };
	struct spacetime *s;

	(void)unused;
	buf_puts(&lines, HEADER);
	for (unsigned i = 1; i <= 10; i++) {
		buf_printf(&lines, "{\"at\":%u,\"event\":\"connect\",\"src\":\"n1.%u\",\"dest\":\"n1\"}\n", 10 * i, i);
		if (i != 3)
			buf_printf(&lines, "{\"at\":%u,\"event\":\"reset\",\"src\":\"n1.%u\",\"dest\":\"n1\"}\n", 10 * i + 5, i);
	}
	buf_putc(&lines, '\0');
	s = model_of(lines.at);
	assert_int_equal(s->lanes, 3 + SPACETIME_CLIENTS_MAX);
	assert_string_equal(find_span(s, SPAN_START, 6)->label, "n1.7");
	assert_ptr_equal(find_span(s, SPAN_START, 6)->lane, &s->lane[3]);
	assert_int_equal(find_span(s, SPAN_LIFE, 2)->to, UINT64_MAX);
	buf_release(&lines);
	spacetime_free(s);
}

static void services_stand_behind_the_nodes_however_many_clients_there_are(void **unused)
{
	struct buf lines = { 0 };
	struct spacetime *s;

	(void)unused;
	buf_puts(&lines, HEADER);
	for (unsigned i = 1; i <= 9; i++)
		buf_printf(&lines, "{\"at\":%u,\"event\":\"send\",\"src\":\"c%u\",\"dest\":\"n1\",\"seq\":1,\"message\":{}}\n", i, i);
	buf_puts(&lines, "{\"at\":10,\"event\":\"send\",\"src\":\"n1\",\"dest\":\"seq-kv\",\"seq\":1,\"message\":{}}\n");
	buf_putc(&lines, '\0');
	s = model_of(lines.at);
	assert_int_equal(s->lanes, 3 + SPACETIME_CLIENTS_MAX + 1 + 1);
	assert_string_equal(s->lane[s->lanes - 1].name, "seq-kv");
	assert_int_equal(s->lane[s->lanes - 1].kind, LANE_NODE);
	buf_release(&lines);
	spacetime_free(s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(two_lead_while_the_first_does_not_know_better),
		cmocka_unit_test(a_ballot_of_its_own_leads),
		cmocka_unit_test(a_request_and_its_answer_are_one_operation),
		cmocka_unit_test(a_reply_finds_its_request_among_4096_spans_without_counting_marks),
		cmocka_unit_test(heartbeats_are_told_from_what_matters),
		cmocka_unit_test(services_stand_behind_the_nodes_however_many_clients_there_are),
		cmocka_unit_test(a_connection_is_a_life),
		cmocka_unit_test(a_connection_takes_the_line_of_one_that_has_ended),
	};

	return cmocka_run_group_tests(tests, make_path, remove_path);
}
