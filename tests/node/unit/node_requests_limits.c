/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/requests: the deadline of each kind of waiting request, and the limits on their number. */
#include "lib/node/requests/unrouted.h"
#include "tests/node/unit/node_requests_rig.h"

#define LEAVE "{'type':'leave','node':'n3'}"
#define STALE_BACKUP "{'type':'backup','stale':true}"

/* Changes of members and backups wait for this long. */
#define LONG_TIMEOUT_NS (12 * TIMEOUT_NS)

/* --- Expiry --- */

static void a_proposed_write_expires_as_indefinite_and_gets_no_late_reply(void **state)
{
	(void)state;
	start("n1");
	request("c1", WRITE);
	expect_expiry("c1", TIMEOUT_NS, WIRE_TIMEOUT);
	commit_and_settle();
	expect_nothing_sent("c1");
}

static void a_write_without_a_leader_expires_as_definite_and_is_never_proposed(void **state)
{
	(void)state;
	start("");
	request("c1", WRITE);
	expect_expiry("c1", TIMEOUT_NS, WIRE_UNAVAILABLE);
	elect("n1");
	settle();
	assert_int_equal(storage_last_index(node.storage), 0);
}

static void a_write_that_has_lost_its_leader_expires_as_indefinite(void **state)
{
	(void)state;
	start("n2");
	request("c1", SESSION_WRITE);
	request("c2", WRITE);
	elect("");
	expect_expiry("c1", TIMEOUT_NS, WIRE_TIMEOUT);
	expect_error("c2", WIRE_TIMEOUT);
}

static void a_returned_request_expires_as_definite_unless_the_leader_had_begun_it(void **state)
{
	(void)state;
	start("n2");
	request("c1", WRITE);
	request("c2", LEAVE);
	answer("n2", expect_forward("n2", "write"), "");
	answer("n2", expect_forward("n2", "leave"), "'sent':true");
	elect("");
	expect_expiry("c1", TIMEOUT_NS, WIRE_UNAVAILABLE);
	expect_error("c2", WIRE_TIMEOUT);
}

static void a_forwarded_write_expires_as_indefinite_and_gets_no_late_reply(void **state)
{
	(void)state;
	start("n2");
	request("c1", WRITE);
	expect_expiry("c1", TIMEOUT_NS, WIRE_TIMEOUT);
	answer("n2", expect_forward("n2", "write"), "'body':{'type':'write_ok'}");
	expect_nothing_sent("c1");
}

static void the_write_of_a_peer_expires_as_indefinite(void **state)
{
	(void)state;
	start("n1");
	forward_from_peer(1, 9, 5, WRITE);
	pass_time(TIMEOUT_NS);
	settle();
	turn();
	expect_sent("n2", "{'answers':[{'id':5,'body':{'type':'error','code':0}}]}");
}

static void a_protocol_request_expires_as_indefinite_and_gets_no_late_reply(void **state)
{
	(void)state;
	start("n2");
	request("c1", "{'type':'register'}");
	assert_int_equal(requests_protocol_deadline(node.requests), node.env.now_ns + TIMEOUT_NS);
	expect_expiry("c1", TIMEOUT_NS, WIRE_TIMEOUT);
	requests_protocol_reply(node.requests, core.request, json_text("'type':'register_ok'"));
	expect_nothing_sent("c1");
}

static void a_command_of_version_2_is_refused_early_if_no_quorum_states_its_version(void **state)
{
	(void)state;
	start("n1");
	request("c1", LEASE);
	pass_time(TIMEOUT_NS / 2);
	settle();
	expect_error("c1", WIRE_UNAVAILABLE);
	assert_int_equal(storage_last_index(node.storage), 0);
}

static void an_unconfirmed_read_expires_as_definite_and_gets_no_late_reply(void **state)
{
	(void)state;
	start("n1");
	request("c1", READ);
	expect_expiry("c1", TIMEOUT_NS, WIRE_UNAVAILABLE);
	confirm_and_settle();
	expect_nothing_sent("c1");
}

static void a_read_that_expires_does_not_block_a_later_one(void **state)
{
	(void)state;
	start("n1");
	apply_entry(write_of(1));
	request("c1", READ);
	pass_time(TIMEOUT_NS - 1);
	request("c2", READ);
	pass_time(1);
	settle();
	expect_error("c1", WIRE_UNAVAILABLE);
	expect_nothing_sent("c2");
	confirm_and_settle();
	expect_sent("c2", "{'value':1}");
}

static void a_watch_and_a_backup_expire_as_definite_at_the_barrier(void **state)
{
	(void)state;
	start("n2");
	request("c1", "{'type':'watch','key':'x'}");
	request("c2", "{'type':'backup'}");
	expect_expiry("c1", TIMEOUT_NS, WIRE_UNAVAILABLE);
	expect_error("c2", WIRE_UNAVAILABLE);
}

static void an_unconfirmed_keep_expires_as_definite_and_gets_no_late_reply(void **state)
{
	(void)state;
	start_with_lease();
	request("c1", KEEP);
	expect_expiry("c1", TIMEOUT_NS, WIRE_UNAVAILABLE);
	confirm_and_settle();
	expect_nothing_sent("c1");
}

static void a_change_of_members_expires_as_indefinite_after_a_longer_time(void **state)
{
	(void)state;
	start("n1");
	core.refusal = REFUSED_CHANGE_PENDING;
	request("c1", LEAVE);
	expect_expiry("c1", LONG_TIMEOUT_NS, WIRE_TIMEOUT);
}

/* The worker finishes no job, so the snapshot that the request needs is never complete. */
static void expect_expiry_without_snapshot(const char *body, uint64_t after_ns, enum wire_code code)
{
	start("n2");
	apply_entry(write_of(1));
	receive("c1", line_from("c1", "%s", body));
	turn();
	pass_time(after_ns - 1);
	turn();
	expect_nothing_sent("c1");
	assert_true(requests_deadline(node.requests) <= node.env.now_ns + 1);
	pass_time(1);
	turn();
	expect_error("c1", code);
	settle();
	expect_nothing_sent("c1");
}

static void a_snapshot_request_expires_as_indefinite(void **state)
{
	(void)state;
	expect_expiry_without_snapshot("{'type':'snapshot'}", TIMEOUT_NS, WIRE_TIMEOUT);
}

/* Returns the number of snapshots if a write is applied between the two requests, while the first snapshot is being written. */
static uint64_t count_snapshots(const char *first, const char *sender, const char *second)
{
	uint64_t before = node.env.counters->snapshots;

	apply_entry(write_of(1));
	append_entry(write_of(2));
	settle();
	receive("c1", line_from("c1", "%s", first));
	turn();
	commit(storage_last_index(node.storage));
	turn();
	assert_true(apply_snapshot_status(node.apply).taking);
	receive(sender, line_from(sender, "%s", second));
	settle();
	return node.env.counters->snapshots - before;
}

static void a_retry_shares_the_snapshot_of_its_senders_waiting_request(void **state)
{
	(void)state;
	start("n1");
	assert_int_equal(count_snapshots("{'type':'snapshot'}", "c1", "{'type':'snapshot','retry':true}"), 1);
	assert_int_equal(count_snapshots("{'type':'snapshot'}", "c2", "{'type':'snapshot','retry':true}"), 2);
	assert_int_equal(count_snapshots("{'type':'snapshot'}", "c1", "{'type':'snapshot'}"), 2);
	assert_int_equal(count_snapshots(STALE_BACKUP, "c1", "{'type':'backup','stale':true,'retry':true}"), 1);
}

static void a_snapshot_request_behind_a_change_of_members_expires_on_time(void **state)
{
	(void)state;
	start("n1");
	apply_entry(write_of(1));
	core.refusal = REFUSED_CHANGE_PENDING;
	request("c2", LEAVE);
	receive("c1", line_from("c1", "{'type':'snapshot'}"));
	turn();
	pass_time(TIMEOUT_NS);
	turn();
	expect_error("c1", WIRE_TIMEOUT);
	settle();
	expect_nothing_sent("c1");
	expect_nothing_sent("c2");
}

static void a_backup_that_waits_for_its_snapshot_expires_as_definite_after_a_longer_time(void **state)
{
	(void)state;
	expect_expiry_without_snapshot(STALE_BACKUP, LONG_TIMEOUT_NS, WIRE_UNAVAILABLE);
}

static void a_stopping_node_fails_every_request_even_those_of_the_current_turn(void **state)
{
	static const char *const bodies[] = { WRITE, READ, KEEP, LEAVE, STALE_BACKUP, "{'type':'register'}" };
	enum { BODIES = sizeof(bodies) / sizeof(*bodies) };

	(void)state;
	start_with_lease();
	for (size_t i = 0; i < BODIES; i++)
		receive(json_text("c%zu", i).p, line_from("c", "%s", bodies[i]));
	node.env.now_ns = UINT64_MAX;
	requests_expire(node.requests);
	for (size_t i = 0; i < BODIES; i++)
		expect_sent(json_text("c%zu", i).p, "{'type':'error'}");
	assert_int_equal(requests_count(node.requests), 0);
}

/* --- Limits --- */

static void receive_many(const char *body, size_t count)
{
	const struct wire_line *line = line_from("c0", "%s", body);

	while (count--)
		receive("c0", line);
	expect_nothing_sent("c0");
}

/* One write, one protocol request and many reads wait. */
static void start_at_the_limit(void)
{
	start("n1");
	apply_entry(write_of(1));
	request("c0", WRITE);
	request("c0", "{'type':'register'}");
	receive_many(READ, NODE_REQUESTS_MAX - 2);
	assert_int_equal(requests_count(node.requests), NODE_REQUESTS_MAX);
}

static void new_requests_are_refused_while_the_limit_is_reached(void **state)
{
	static const char *const bodies[] = { WRITE, READ, KEEP, "{'type':'register'}", "{'type':'watch','key':'x'}" };

	(void)state;
	start_at_the_limit();
	for (size_t i = 0; i < sizeof(bodies) / sizeof(*bodies); i++) {
		request("c1", bodies[i]);
		expect_error("c1", WIRE_UNAVAILABLE);
	}
	commit_and_settle();
	request("c1", WRITE);
	commit_and_settle();
	expect_sent("c1", "{'type':'write_ok'}");
}

static void admin_requests_and_stale_backups_are_exempt_from_the_limit(void **state)
{
	(void)state;
	start_at_the_limit();
	request("c1", "{'type':'snapshot'}");
	expect_sent("c1", "{'type':'snapshot_ok'}");
	request("c1", STALE_BACKUP);
	expect_sent("c1", "{'type':'backup_ok'}");
	request("c1", "{'type':'leave','node':'n4'}");
	assert_int_equal(requests_count(node.requests), NODE_REQUESTS_MAX);
	expect_nothing_sent("c1");
}

static void admin_requests_and_backups_each_have_a_limit_of_their_own(void **state)
{
	(void)state;
	start("n1");
	apply_entry(write_of(1));
	receive_many(LEAVE, NODE_CHANGES_MAX);
	receive_many(STALE_BACKUP, NODE_CHANGES_MAX);
	assert_int_equal(requests_count(node.requests), 0);
	receive("c1", line_from("c1", LEAVE));
	expect_error("c1", WIRE_UNAVAILABLE);
	receive("c1", line_from("c1", STALE_BACKUP));
	expect_error("c1", WIRE_UNAVAILABLE);
	receive("c1", line_from("c1", STALE_READ));
	expect_sent("c1", "{'type':'read_ok'}");
}

/* Forwards that many writes, and returns the message with the first. */
static json_t *forward_many(const char *leader, size_t count)
{
	json_t *first;

	request("c1", WRITE);
	first = expect_forward(leader, "write");
	receive_many(WRITE, count - 1);
	settle();
	outbox_discard(node.outbox);
	return first;
}

static void the_requests_that_wait_for_a_former_leader_leave_room_for_new_ones(void **state)
{
	json_t *stranded;

	(void)state;
	start("n2");
	stranded = forward_many("n2", NODE_REQUESTS_MAX);
	elect("n3");
	settle();
	request("c2", WRITE);
	answer("n3", expect_forward("n3", "write"), "'body':{'type':'write_ok'}");
	expect_sent("c2", "{'type':'write_ok'}");
	answer("n2", stranded, "'body':{'type':'write_ok'}");
	expect_sent("c1", "{'type':'write_ok'}");
	pass_time(TIMEOUT_NS);
	settle();
	expect_error("c0", WIRE_TIMEOUT);
}

static void a_forwarded_join_does_not_keep_the_answered_requests_behind_it(void **state)
{
	struct buf answers = {};
	json_t *join;

	(void)state;
	start("n2");
	request("c2", "{'type':'join','node':'n4'}");
	join = expect_forward("n2", "join");
	forward_many("n2", NODE_REQUESTS_MAX - 1);
	buf_printf(&answers, "{\"type\":\"forward_ok\",\"cluster_id\":%d,\"answers\":[", CLUSTER_ID);
	for (uint64_t i = 1; i < NODE_REQUESTS_MAX; i++)
		buf_printf(&answers, "{\"id\":%" PRIu64 ",\"body\":{\"type\":\"write_ok\"}},", forward_id(join) + i);
	answers.len--;
	buf_add(&answers, "]}", 3);
	assert_true(requests_receive_forward(node.requests, parse_line("n2", wire_text_of(answers.at))));
	buf_release(&answers);
	outbox_discard(node.outbox);
	settle();
	assert_int_equal(requests_count(node.requests), 0);
	answer("n2", join, "'body':{'type':'join_ok'}");
	expect_sent("c2", "{'type':'join_ok'}");
}

/* --- Memory --- */

static void a_request_that_is_retried_in_vain_leaves_no_copies(void **state)
{
	(void)state;
	start("");
	request("c1", WRITE);
	request("c2", WRITE);
	for (int retries = 0; retries < 50; retries++) {
		struct queue taken = unrouted_take_all(node.requests);
		struct waiting *w = queue_next(&taken, queue_front(&taken));
		struct origin from;

		while (w->done)
			w = queue_next(&taken, w);
		from = waiting_origin(w);
		unrouted_push(node.requests, &from, waiting_body(w));
		w->done = true;
		unrouted_put_back(node.requests, &taken);
	}
	assert_in_range(requests_count(node.requests), 2, 4);
}

static void an_empty_queue_returns_its_memory_under_a_small_budget(void **state)
{
	(void)state;
	start("");
	options.memory = (struct memory_limit){ .bytes = 16 << 20, .source = "--memory" };
	request("c1", json_text("{'type':'write','key':'x','value':'%*s'}", 1200000, "").p);
	assert_true(node.requests->queue[WAIT_CLASS_unrouted]->bytes.room > 1 << 20);
	expect_expiry("c1", TIMEOUT_NS, WIRE_UNAVAILABLE);
	assert_true(node.requests->queue[WAIT_CLASS_unrouted]->bytes.room < 1 << 20);
}

static void a_request_for_a_register_is_refused_if_its_copies_do_not_fit(void **state)
{
	(void)state;
	start("n1");
	options.memory = (struct memory_limit){ .bytes = 16 << 20, .source = "--memory" };
	pass_time(SECOND);
	request("c1", json_text("{'type':'change','instance':'x','from':null,'to':'%*s'}", 4 << 20, "").p);
	expect_error("c1", WIRE_UNAVAILABLE);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		NODE_TEST(a_proposed_write_expires_as_indefinite_and_gets_no_late_reply),
		NODE_TEST(a_write_without_a_leader_expires_as_definite_and_is_never_proposed),
		NODE_TEST(a_write_that_has_lost_its_leader_expires_as_indefinite),
		NODE_TEST(a_returned_request_expires_as_definite_unless_the_leader_had_begun_it),
		NODE_TEST(a_forwarded_write_expires_as_indefinite_and_gets_no_late_reply),
		NODE_TEST(the_write_of_a_peer_expires_as_indefinite),
		NODE_TEST(a_protocol_request_expires_as_indefinite_and_gets_no_late_reply),
		NODE_TEST(a_command_of_version_2_is_refused_early_if_no_quorum_states_its_version),
		NODE_TEST(an_unconfirmed_read_expires_as_definite_and_gets_no_late_reply),
		NODE_TEST(a_read_that_expires_does_not_block_a_later_one),
		NODE_TEST(a_watch_and_a_backup_expire_as_definite_at_the_barrier),
		NODE_TEST(an_unconfirmed_keep_expires_as_definite_and_gets_no_late_reply),
		NODE_TEST(a_change_of_members_expires_as_indefinite_after_a_longer_time),
		NODE_TEST(a_snapshot_request_expires_as_indefinite),
		NODE_TEST(a_retry_shares_the_snapshot_of_its_senders_waiting_request),
		NODE_TEST(a_snapshot_request_behind_a_change_of_members_expires_on_time),
		NODE_TEST(a_backup_that_waits_for_its_snapshot_expires_as_definite_after_a_longer_time),
		NODE_TEST(a_stopping_node_fails_every_request_even_those_of_the_current_turn),
		NODE_TEST(new_requests_are_refused_while_the_limit_is_reached),
		NODE_TEST(admin_requests_and_stale_backups_are_exempt_from_the_limit),
		NODE_TEST(admin_requests_and_backups_each_have_a_limit_of_their_own),
		NODE_TEST(the_requests_that_wait_for_a_former_leader_leave_room_for_new_ones),
		NODE_TEST(a_forwarded_join_does_not_keep_the_answered_requests_behind_it),
		NODE_TEST(a_request_that_is_retried_in_vain_leaves_no_copies),
		NODE_TEST(an_empty_queue_returns_its_memory_under_a_small_budget),
		NODE_TEST(a_request_for_a_register_is_refused_if_its_copies_do_not_fit),
	};

	return cmocka_run_group_tests_name("node_requests_limits", tests, nullptr, nullptr);
}
