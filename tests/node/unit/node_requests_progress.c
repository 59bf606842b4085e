/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/requests: requests that wait for a slow link, and retries of large writes. */
#include "tests/node/unit/node_program_rig.h"
#include "tests/node/unit/node_requests_rig.h"

/* One more byte of a long message arrives from n2, half a timeout from now. */
static void fragment_arrives(enum lane lane, int seq)
{
	struct link_news news;

	pass_time(TIMEOUT_NS / 2);
	outbox_receive(node.outbox, line_from("n2",
		"{'type':'fragment','stream':5,'seq':%d,'lane':%d,'offset':%d,'bytes':90000,'data':'x'}", seq, lane, seq), &news);
	assert_int_equal(news.arrived, 1U << lane);
	assert_false(outbox_next_delivery(node.outbox, TEXT("n2"), &(struct flow_delivery){}));
	settle();
	expect_sent("n2", "{'type':'fragment_ok'}");
}

static void report_pending(const json_t *forward, const char *ranges)
{
	assert_true(requests_receive_forward(node.requests, line_from("n2",
		"{'type':'forward_ok','cluster_id':%d,'process':%" PRIu64 ",'answers':[],'pending':%s}",
		CLUSTER_ID, number_in(forward, "process"), ranges)));
	settle();
}

static void report_as_pending(const json_t *forward)
{
	report_pending(forward, json_text("[[%" PRIu64 ",%" PRIu64 "]]", forward_id(forward), forward_id(forward)).p);
}

/* Each call is a line of its own. */
static void large_write(const char *client, int seq)
{
	const struct wire_line *line = line_from(client, "{'type':'write','key':'x','value':'%09000d','session':'s','seq':%d}",
						 0, seq);
	struct origin from = { .src = wire_text_of(client), .msg_id = TEXT("1"), .deadline_ns = node.env.now_ns + TIMEOUT_NS,
			       .arrival = ++node.counters.lines };

	requests_receive(node.requests, &from, line->type, line->body, line);
	settle();
}

/* --- Deadlines --- */

static void a_report_postpones_only_the_requests_that_it_names(void **state)
{
	json_t *second;

	(void)state;
	start("n2");
	request("c1", WRITE);
	request("c2", WRITE);
	expect_forward("n2", "write");
	second = expect_forward("n2", "write");
	pass_time(TIMEOUT_NS / 2);
	report_as_pending(second);
	pass_time(TIMEOUT_NS / 2);
	settle();
	expect_error("c1", WIRE_TIMEOUT);
	expect_expiry("c2", TIMEOUT_NS / 2, WIRE_TIMEOUT);
}

static void a_malformed_report_postpones_nothing(void **state)
{
	static const char *const bad[] = { "1", "{}", "[1]", "[[1]]", "[['a','b']]", "[[-1,1e30]]", "[[9,1]]" };
	json_t *forward;

	(void)state;
	start("n2");
	request("c1", WRITE);
	forward = expect_forward("n2", "write");
	pass_time(TIMEOUT_NS / 2);
	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++)
		report_pending(forward, bad[i]);
	expect_expiry("c1", TIMEOUT_NS / 2, WIRE_TIMEOUT);
}

static void the_latency_of_a_postponed_request_counts_from_its_arrival(void **state)
{
	json_t *forward;

	(void)state;
	start("n2");
	request("c1", WRITE);
	forward = expect_forward("n2", "write");
	for (int i = 0; i < 6; i++) {
		pass_time(TIMEOUT_NS / 2);
		report_as_pending(forward);
	}
	answer("n2", forward, "'body':{'type':'write_ok'}");
	expect_sent("c1", "{'type':'write_ok'}");
	assert_int_equal((uint64_t)node.counters.latency.request.sum_ns, 3 * TIMEOUT_NS);
}

static void arriving_replies_do_not_postpone_a_write_that_a_later_one_has_passed(void **state)
{
	(void)state;
	start("n2");
	request("c1", WRITE);
	expect_forward("n2", "write");
	request("c2", WRITE);
	answer("n2", expect_forward("n2", "write"), "'body':{'type':'write_ok'}");
	request("c3", WRITE);
	expect_forward("n2", "write");
	fragment_arrives(LANE_OTHER, 0);
	fragment_arrives(LANE_OTHER, 1);
	expect_error("c1", WIRE_TIMEOUT);
	expect_expiry("c3", TIMEOUT_NS, WIRE_TIMEOUT);
}

static void a_write_that_a_refusal_passes_keeps_its_progress_but_gets_no_more(void **state)
{
	json_t *second, *third;

	(void)state;
	start("n2");
	request("c1", WRITE);
	expect_forward("n2", "write");
	request("c2", WRITE);
	second = expect_forward("n2", "write");
	request("c3", WRITE);
	third = expect_forward("n2", "write");
	fragment_arrives(LANE_OTHER, 0);
	answer("n2", second, "'body':{'type':'error','code':11}");
	expect_error("c2", WIRE_UNAVAILABLE);
	fragment_arrives(LANE_OTHER, 1);
	answer("n2", third, "'body':{'type':'error','code':11}");
	expect_error("c3", WIRE_UNAVAILABLE);
	expect_expiry("c1", TIMEOUT_NS / 2, WIRE_TIMEOUT);
}

static void a_read_times_out_one_timeout_after_the_last_fragment_of_an_entry(void **state)
{
	(void)state;
	start("n2");
	request("c1", READ);
	answer_read_index("n2", expect_forward("n2", "read_index"), 1);
	for (int seq = 0; seq < 5; seq++)
		fragment_arrives(LANE_ENTRIES, seq);
	expect_expiry("c1", TIMEOUT_NS, WIRE_UNAVAILABLE);
}

static void arriving_entries_do_not_postpone_a_read_that_the_leader_has_not_confirmed(void **state)
{
	(void)state;
	start("n2");
	options.heartbeat_ns = TIMEOUT_NS;
	request("c1", READ);
	expect_forward("n2", "read_index");
	fragment_arrives(LANE_ENTRIES, 0);
	expect_expiry("c1", TIMEOUT_NS / 2, WIRE_UNAVAILABLE);
}

/* n2 acknowledges one more fragment, a quarter of a timeout from now. */
static void acknowledge(uint64_t stream, uint64_t next)
{
	struct link_news news;

	pass_time(TIMEOUT_NS / 4);
	outbox_receive(node.outbox, line_from("n2", "{'type':'fragment_ok','stream':%" PRIu64 ",'receiver':1,'next':%" PRIu64 "}",
					      stream, next), &news);
	assert_int_equal(news.acknowledged, 1U << LANE_ENTRIES);
	settle();
}

static void entries_that_are_being_delivered_postpone_a_command_only_until_the_machine_hangs(void **state)
{
	uint64_t stream, next = 0;

	(void)state;
	start_program(REQUESTS);
	elect("n1");
	assert_true(outbox_answer_query(node.outbox, line_from("n2", "{'type':'status','msg_id':2,'fragments':true}")));
	request("c1", COMMAND);
	buf_printf(outbox_begin(node.outbox, "n2", false), "\"type\":\"append\",\"entry\":\"%0400000d\"", 0);
	outbox_ship(node.outbox, &(struct shipment){ .lane = LANE_ENTRIES });
	settle();
	expect_sent("n2", "{'type':'status_ok'}");
	stream = number_in(expect_sent("n2", "{'type':'fragment','seq':0}"), "stream");
	for (int i = 0; i < 6; i++)
		acknowledge(stream, ++next);
	commit_and_settle();
	for (int i = 0; i < 3; i++)
		acknowledge(stream, ++next);
	expect_nothing_sent("c1");
	acknowledge(stream, ++next);
	expect_error("c1", WIRE_TIMEOUT);
}

static void a_stopping_node_fails_a_postponed_request(void **state)
{
	(void)state;
	start("n2");
	request("c1", WRITE);
	pass_time(1);
	report_as_pending(expect_forward("n2", "write"));
	node.env.now_ns = UINT64_MAX;
	requests_expire(node.requests);
	expect_error("c1", WIRE_TIMEOUT);
}

/* --- Keeps --- */

static void a_keep_waits_for_a_slow_entry_only_if_it_would_fail_without_it(void **state)
{
	(void)state;
	start_with_lease();
	request("c1", "{'type':'lease','lease':'new','ttl':60000}");
	request("c1", "{'type':'keep','lease':'new'}");
	confirm_and_settle();
	for (int round = 0; round < 3; round++) {
		if (round == 1)
			request("c2", KEEP);
		pass_time(TIMEOUT_NS / 8);
		settle();
		confirm_and_settle();
	}
	expect_sent("c2", "{'type':'keep_ok'}");
	expect_nothing_sent("c1");
	commit_and_settle();
	confirm_and_settle();
	expect_sent("c1", "{'type':'lease_ok'}");
	expect_sent("c1", "{'type':'keep_ok'}");
}

/* --- Retries --- */

static void a_retry_at_the_leader_shares_the_entry_of_the_same_sequence_number(void **state)
{
	(void)state;
	start("n1");
	large_write("c1", 1);
	large_write("c2", 2);
	large_write("c3", 1);
	assert_int_equal(storage_last_index(node.storage), 2);
	expect_nothing_sent("c3");
	commit_and_settle();
	expect_sent("c1", "{'type':'write_ok'}");
	expect_sent("c3", "{'type':'write_ok'}");
	assert_int_equal(requests_count(node.requests), 0);
}

static void a_retry_gets_an_indefinite_error_if_the_original_is_refused(void **state)
{
	(void)state;
	start("n1");
	large_write("c1", 1);
	large_write("c2", 3);
	large_write("c3", 3);
	commit_and_settle();
	expect_error("c2", WIRE_ABORT);
	expect_error("c3", WIRE_TIMEOUT);
}

static void a_follower_forwards_a_retry_only_if_the_original_makes_no_progress(void **state)
{
	(void)state;
	start("n2");
	large_write("c1", 1);
	large_write("c2", 1);
	assert_int_equal(node.counters.forwarded, 1);
	pass_time(TIMEOUT_NS / 2);
	large_write("c3", 1);
	assert_int_equal(node.counters.forwarded, 2);
}

static void a_deposed_leader_forwards_a_retry_of_a_write_that_it_has_proposed(void **state)
{
	(void)state;
	start("n1");
	large_write("c1", 1);
	elect("n2");
	settle();
	large_write("c2", 1);
	assert_int_equal(node.counters.forwarded, 1);
}

/* --- Overtaking --- */

static int renewals_that_overtake(int count)
{
	int overtaking = 0;

	for (int i = 0; i < count; i++)
		request("c2", "{'type':'keep','lease':'a'}");
	for (json_t *body; (body = next_sent("n2"));)
		overtaking += json_object_get(body, "requests") != nullptr;
	return overtaking;
}

static void renewals_overtake_a_large_forward_only_within_a_budget(void **state)
{
	(void)state;
	start("n2");
	/* These exceed the window, so the lane holds back the requests that do not overtake. */
	for (int seq = 1; seq <= 5; seq++)
		large_write("c1", seq);
	assert_in_range(renewals_that_overtake(100), 20, 40);
	pass_time(100 * MS);
	assert_in_range(renewals_that_overtake(100), 10, 20);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		NODE_TEST(a_report_postpones_only_the_requests_that_it_names),
		NODE_TEST(a_malformed_report_postpones_nothing),
		NODE_TEST(the_latency_of_a_postponed_request_counts_from_its_arrival),
		NODE_TEST(arriving_replies_do_not_postpone_a_write_that_a_later_one_has_passed),
		NODE_TEST(a_write_that_a_refusal_passes_keeps_its_progress_but_gets_no_more),
		NODE_TEST(a_read_times_out_one_timeout_after_the_last_fragment_of_an_entry),
		NODE_TEST(arriving_entries_do_not_postpone_a_read_that_the_leader_has_not_confirmed),
		NODE_TEST(entries_that_are_being_delivered_postpone_a_command_only_until_the_machine_hangs),
		NODE_TEST(a_stopping_node_fails_a_postponed_request),
		NODE_TEST(a_keep_waits_for_a_slow_entry_only_if_it_would_fail_without_it),
		NODE_TEST(a_retry_at_the_leader_shares_the_entry_of_the_same_sequence_number),
		NODE_TEST(a_retry_gets_an_indefinite_error_if_the_original_is_refused),
		NODE_TEST(a_follower_forwards_a_retry_only_if_the_original_makes_no_progress),
		NODE_TEST(a_deposed_leader_forwards_a_retry_of_a_write_that_it_has_proposed),
		NODE_TEST(renewals_overtake_a_large_forward_only_within_a_budget),
	};

	return cmocka_run_group_tests_name("node_requests_progress", tests, nullptr, nullptr);
}
