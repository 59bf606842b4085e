/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/outbox: the flush barrier, the output limit, replies, and batches of forwarded requests. */
#include "tests/node/unit/node_rig.h"

#include <fcntl.h>

static const struct origin client = { .src = { "c1", 2 }, .msg_id = { "5", 1 } };

static void start(void)
{
	rig_start((struct setup){ .module = OUTBOX });
}

static void send_numbered(int number, bool after_flush)
{
	buf_printf(outbox_begin(node.outbox, "n2", after_flush), "\"type\":\"ack\",\"number\":%d", number);
	outbox_end(node.outbox);
}

/* The ready messages must be those with the numbers from `first` to `last`. */
static void expect_numbered(int first, int last)
{
	for (int number = first; number <= last; number++)
		expect_sent("n2", "{'number':%d}", number);
	expect_nothing_sent("n2");
}

/* --- The flush barrier --- */

static void a_message_is_ready_immediately_if_all_records_are_durable(void **state)
{
	(void)state;
	start();
	send_numbered(1, true);
	expect_sent("n2", "{'type':'ack','common':'n2'}");
}

static void a_message_after_a_pending_record_waits_for_its_flush(void **state)
{
	(void)state;
	start();
	append_entry(write_of(1));
	send_numbered(1, true);
	expect_nothing_sent("n2");
	storage_turn(node.storage);
	expect_nothing_sent("n2");
	finish_job(0);
	expect_numbered(1, 1);
}

static void a_message_during_a_flush_waits_for_that_flush_only(void **state)
{
	(void)state;
	start();
	append_entry(write_of(1));
	storage_turn(node.storage);
	send_numbered(1, true);
	append_entry(write_of(2));
	expect_nothing_sent("n2");
	finish_job(0);
	expect_numbered(1, 1);
}

static void a_message_after_a_later_record_waits_for_the_running_flush_and_the_next(void **state)
{
	(void)state;
	start();
	append_entry(write_of(1));
	storage_turn(node.storage);
	append_entry(write_of(2));
	send_numbered(1, true);
	finish_job(0);
	expect_nothing_sent("n2");
	storage_turn(node.storage);
	expect_nothing_sent("n2");
	finish_job(0);
	expect_numbered(1, 1);
}

static void ready_lines_overtake_held_ones_and_each_buffer_keeps_its_order(void **state)
{
	(void)state;
	start();
	append_entry(write_of(1));
	send_numbered(3, true);
	send_numbered(1, false);
	storage_turn(node.storage);
	send_numbered(4, true);
	append_entry(write_of(2));
	send_numbered(5, true);
	send_numbered(6, true);
	send_numbered(2, false);
	finish_job(0);
	expect_numbered(1, 4);
	settle();
	expect_numbered(5, 6);
}

/* Each digit of `schedule` in base 4 is one action.  A message carries the number of records that precede it. */
static void run_schedule(unsigned schedule, int actions)
{
	int held = 0;

	for (; actions; actions--, schedule /= 4) {
		if (schedule % 4 == 0) {
			storage_append_text(node.storage, TEXT("{\"vote\":1}"));
		} else if (schedule % 4 == 1) {
			send_numbered((int)storage_records(node.storage), true);
			held++;
		} else if (schedule % 4 == 2) {
			storage_turn(node.storage);
		} else {
			finish_all_jobs();
		}
		for (json_t *message; (message = next_sent("n2")); held--)
			assert_true(number_in(message, "number") <= storage_records_durable(node.storage));
	}
	settle();
	while (next_sent("n2"))
		held--;
	assert_int_equal(held, 0);
}

static void no_schedule_of_five_actions_releases_a_message_early_or_loses_it(void **state)
{
	(void)state;
	start();
	for (unsigned schedule = 0; schedule < 1U << 2 * 5; schedule++)
		run_schedule(schedule, 5);
}

/* --- Limits and writing --- */

static void a_line_beyond_the_limit_of_all_buffers_is_dropped_and_counted(void **state)
{
	struct buf line = {}, *held;

	(void)state;
	start();
	node.env.real_time = false;
	append_entry(write_of(1));
	/* The held message is never read, so its memory stays untouched. */
	held = outbox_begin(node.outbox, "n3", true);
	(void)buf_room(held, NODE_OUTPUT_BYTES_MAX);
	held->len = NODE_OUTPUT_BYTES_MAX - 100;
	outbox_end(node.outbox);
	send_numbered(1, false);
	assert_int_equal(node.counters.dropped_lines, 0);
	send_numbered(2, false);
	assert_int_equal(node.counters.dropped_lines, 1);
	assert_int_equal(node.counters.dropped_bytes, outbox_ready(node.outbox).len);
	buf_puts(outbox_begin_to_client(node.outbox, client.src), "\"type\":\"event\"");
	assert_int_equal(outbox_end_to_client(node.outbox), 0);
	buf_puts(&line, json_text("{'src':'n1','dest':'c1','body':{'type':'whole'}}\n").p);
	outbox_add_line(node.outbox, &line);
	buf_release(&line);
	expect_numbered(1, 1);
	expect_sent("c1", "{'type':'whole'}");
	send_numbered(3, false);
	expect_numbered(3, 3);
}

static void after_eagain_the_rest_of_the_output_stays_ready(void **state)
{
	struct buf received = {};
	struct wire_text all;
	int ends[2], error, retries = 0;

	(void)state;
	start();
	assert_int_equal(pipe2(ends, O_NONBLOCK), 0);
	for (int number = 0, capacity = fcntl(ends[1], F_GETPIPE_SZ); number < capacity / 25; number++)
		send_numbered(number, false);
	all = json_text("%.*s", (int)outbox_ready(node.outbox).len, outbox_ready(node.outbox).p);
	do {
		error = outbox_write(node.outbox, ends[1]);
		retries += error == EAGAIN;
		received.len += (size_t)read(ends[0], buf_room(&received, all.len), all.len);
		assert_int_equal(received.len + outbox_ready(node.outbox).len, all.len);
	} while (error == EAGAIN);
	assert_int_equal(error, 0);
	assert_true(retries > 0);
	assert_text_equal((struct wire_text){ received.at, received.len }, all);
	assert_int_equal(node.counters.bytes_out, all.len);
	buf_release(&received);
	close(ends[0]);
	close(ends[1]);
}

static void a_write_returns_its_error_and_never_includes_held_lines(void **state)
{
	(void)state;
	start();
	append_entry(write_of(1));
	send_numbered(2, true);
	assert_int_equal(outbox_write(node.outbox, -1), 0);
	send_numbered(1, false);
	assert_int_equal(outbox_write(node.outbox, -1), EBADF);
	outbox_discard(node.outbox);
	settle();
	expect_numbered(2, 2);
}

/* --- Replies --- */

static void a_reply_to_a_client_does_not_wait_for_a_flush(void **state)
{
	(void)state;
	start();
	append_entry(write_of(1));
	outbox_reply(node.outbox, &client, json_text("'type':'read_ok'"));
	expect_sent("c1", "{'type':'read_ok','in_reply_to':5,'common':null}");
}

static void a_request_without_a_msg_id_gets_no_reply(void **state)
{
	(void)state;
	start();
	outbox_reply(node.outbox, &(struct origin){ .src = client.src }, json_text("'type':'write_ok'"));
	expect_nothing_sent("c1");
}

static void a_refusal_becomes_indefinite_if_the_request_was_sent_to_an_earlier_leader(void **state)
{
	static const enum wire_code refusals[] = { WIRE_NOT_SUPPORTED, WIRE_UNAVAILABLE, WIRE_MALFORMED, WIRE_ABORT };
	struct origin sent = client;

	(void)state;
	start();
	sent.sent = true;
	for (size_t i = 0; i < sizeof(refusals) / sizeof(*refusals); i++) {
		outbox_reply_error(node.outbox, &client, refusals[i], "refused");
		expect_error("c1", refusals[i]);
		outbox_reply_error(node.outbox, &sent, refusals[i], "refused");
		expect_error("c1", WIRE_TIMEOUT);
	}
}

static void a_result_stays_unchanged_if_the_request_was_sent_to_an_earlier_leader(void **state)
{
	static const enum wire_code results[] = { WIRE_CRASH, WIRE_NO_KEY, WIRE_PRECONDITION, WIRE_TXN_CONFLICT };
	struct origin sent = client;

	(void)state;
	start();
	sent.sent = true;
	for (size_t i = 0; i < sizeof(results) / sizeof(*results); i++) {
		outbox_reply_error(node.outbox, &sent, results[i], "result");
		expect_error("c1", results[i]);
	}
}

/* --- Forwarding --- */

static void forward(const char *leader, uint64_t number, struct wire_text body)
{
	outbox_forward(node.outbox, &(struct outbox_forward){
		.leader = leader, .epoch = 3, .process = 9, .number = number, .body = body });
}

static void the_forwarded_requests_of_a_turn_share_one_message(void **state)
{
	(void)state;
	start();
	forward("n2", 1, write_of(10));
	forward("n2", 2, write_of(20));
	expect_nothing_sent("n2");
	outbox_send_forwards(node.outbox, 3);
	expect_sent("n2", "{'type':'forward','epoch':3,'process':9,'common':'n2',"
		    "'requests':[{'id':1,'body':{'value':10}},{'id':2,'body':{'value':20}}]}");
	outbox_send_forwards(node.outbox, 3);
	expect_nothing_sent("n2");
}

static void a_request_for_another_leader_starts_a_new_batch(void **state)
{
	(void)state;
	start();
	forward("n2", 1, write_of(10));
	forward("n3", 2, write_of(20));
	outbox_send_forwards(node.outbox, 3);
	expect_sent("n2", "{'requests':[{'id':1}]}");
	expect_sent("n3", "{'requests':[{'id':2}]}");
}

static void a_large_batch_is_sent_before_the_turn_ends(void **state)
{
	const char *data;

	(void)state;
	start();
	forward("n2", 1, json_text("{'padding':'%*s'}", 1 << 18, ""));
	forward("n2", 2, write_of(20));
	outbox_run_links(node.outbox);
	data = json_string_value(json_object_get(expect_sent("n2", "{'type':'fragment','lane':2,'offset':0}"), "data"));
	assert_non_null(strstr(data, "'epoch':3,"));
	assert_non_null(strstr(data, "'requests':[{'id':1,"));
}

static void replies_and_returned_requests_share_one_message_per_process(void **state)
{
	struct origin peer = { .src = TEXT("n2"), .process = 9, .forward = 1 };

	(void)state;
	start();
	outbox_reply(node.outbox, &peer, json_text("'type':'write_ok'"));
	peer.forward = 2;
	outbox_return_request(node.outbox, &peer);
	peer.forward = 3;
	peer.sent = true;
	outbox_return_request(node.outbox, &peer);
	peer.process = 10;
	outbox_reply_error(node.outbox, &peer, WIRE_UNAVAILABLE, "refused");
	outbox_send_forwards(node.outbox, 3);
	expect_sent("n2", "{'type':'forward_ok','process':9,'epoch':null,'answers':[{'id':1,'body':{'type':'write_ok'}},"
		    "{'id':2,'body':null,'sent':null},{'id':3,'body':null,'sent':true}]}");
	expect_sent("n2", "{'process':10,'answers':[{'id':3,'body':{'code':0}}]}");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		NODE_TEST(a_message_is_ready_immediately_if_all_records_are_durable),
		NODE_TEST(a_message_after_a_pending_record_waits_for_its_flush),
		NODE_TEST(a_message_during_a_flush_waits_for_that_flush_only),
		NODE_TEST(a_message_after_a_later_record_waits_for_the_running_flush_and_the_next),
		NODE_TEST(ready_lines_overtake_held_ones_and_each_buffer_keeps_its_order),
		NODE_TEST(no_schedule_of_five_actions_releases_a_message_early_or_loses_it),
		NODE_TEST(a_line_beyond_the_limit_of_all_buffers_is_dropped_and_counted),
		NODE_TEST(after_eagain_the_rest_of_the_output_stays_ready),
		NODE_TEST(a_write_returns_its_error_and_never_includes_held_lines),
		NODE_TEST(a_reply_to_a_client_does_not_wait_for_a_flush),
		NODE_TEST(a_request_without_a_msg_id_gets_no_reply),
		NODE_TEST(a_refusal_becomes_indefinite_if_the_request_was_sent_to_an_earlier_leader),
		NODE_TEST(a_result_stays_unchanged_if_the_request_was_sent_to_an_earlier_leader),
		NODE_TEST(the_forwarded_requests_of_a_turn_share_one_message),
		NODE_TEST(a_request_for_another_leader_starts_a_new_batch),
		NODE_TEST(a_large_batch_is_sent_before_the_turn_ends),
		NODE_TEST(replies_and_returned_requests_share_one_message_per_process),
	};

	return cmocka_run_group_tests_name("node_outbox", tests, nullptr, nullptr);
}
