/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/requests/watch_feed: the events of watches that are current, behind or paused, and the turns that they take. */
#include "tests/lib/sample.h"
#include "tests/lib/xorshift.h"
#include "tests/node/unit/node_requests_rig.h"

enum { KEYS = 8, WATCHES = 24, CHANGES_MAX = 400, LONG_BYTES = 100000 };

/* Leaves the reply in the outbox.  The fields start with a comma. */
static void send_watch(const char *client, unsigned msg_id, const char *fields)
{
	const struct wire_line *line = line_from(client, "{'type':'watch'%s}", fields);
	struct origin from = {
		.src = wire_text_of(client), .msg_id = json_text("%u", msg_id), .deadline_ns = node.env.now_ns + TIMEOUT_NS,
	};

	requests_receive(node.requests, &from, line->type, line->body, line);
}

static void start_watches(const char *client, unsigned count, const char *fields)
{
	for (unsigned i = 0; i < count; i++)
		send_watch(client, i, fields);
	settle();
	confirm_and_settle();
	outbox_discard(node.outbox);
}

/* Returns the index. */
static uint64_t write_key(const char *key, int value_bytes)
{
	struct buf b = {};

	buf_printf(&b, "{\"type\":\"write\",\"key\":\"%s\",\"value\":\"%*s\"}", key, value_bytes, "");
	append_entry((struct wire_text){ b.at, b.len });
	buf_release(&b);
	commit_all();
	while (apply_index(node.apply) < storage_last_index(node.storage)) {
		finish_all_jobs();
		storage_turn(node.storage);
		apply_run(node.apply);
	}
	requests_state_changed(node.requests);
	return apply_index(node.apply);
}

static bool outbox_has(const char *text)
{
	struct wire_text ready = outbox_ready(node.outbox);

	return ready.len && memmem(ready.p, ready.len, text, strlen(text));
}

/* --- Every watch gets exactly its changes --- */

static struct { uint64_t index; unsigned key; } change[CHANGES_MAX];
static size_t changes;

static struct follower {
	const char *client, *fields;    /* nullptr: it has not started */
	unsigned key;                   /* KEYS: any */
	size_t next;                    /* the first change that it has not passed */
} follower[WATCHES];

static bool skip_to_due_change(struct follower *f)
{
	while (f->next < changes && f->key != KEYS && change[f->next].key != f->key)
		f->next++;
	return f->next < changes;
}

static void check_events(void)
{
	struct wire_text ready = outbox_ready(node.outbox);
	struct wire_line line;

	for (size_t at = 0, len; at < ready.len; at += len + 1) {
		struct follower *f;

		len = (size_t)((const char *)memchr(ready.p + at, '\n', ready.len - at) - (ready.p + at));
		assert_int_equal(wire_parse(&line, ready.p + at, len), 0);
		assert_false(wire_text_is(line.type, "error"));
		if (!wire_text_is(line.type, "event"))
			continue;
		f = &follower[wire_line_number(WIRE_NAMES("watch"), &line)];
		assert_true(skip_to_due_change(f));
		assert_int_equal(wire_line_number(WIRE_NAMES("index"), &line), change[f->next++].index);
	}
	outbox_discard(node.outbox);
}

/* Starts the watch, perhaps in the past, or renews it if it has `for`. */
static void start_or_renew(struct follower *f, uint64_t *seed)
{
	if (f->client && !strstr(f->fields, "for"))
		return;
	if (!f->client) {
		f->client = json_text("@c%u/x", xorshift_below(seed, 3)).p;
		f->key = xorshift_below(seed, KEYS + 1);
		f->next = xorshift_below(seed, (uint32_t)changes + 1);
		f->fields = json_text(",%s,'from':%ju%s", f->key == KEYS ? "'prefix':'k'" : json_text("'key':'k%u'", f->key).p,
				      (uintmax_t)(f->next < changes ? change[f->next].index : 0),
				      xorshift_below(seed, 2) ? ",'for':1000" : "").p;
	}
	send_watch(f->client, (unsigned)(f - follower), f->fields);
	settle();
	confirm_and_settle();
}

static void run_random_steps(uint64_t seed)
{
	memset(follower, 0, sizeof(follower));
	for (changes = 0; changes < CHANGES_MAX;) {
		uint32_t kind = xorshift_below(&seed, 20), key = xorshift_below(&seed, KEYS);

		if (kind == 0)
			check_events();
		else if (kind < 3)
			requests_catch_up_watches(node.requests);
		else if (kind < 6)
			start_or_renew(&follower[xorshift_below(&seed, WATCHES)], &seed);
		else {
			change[changes].key = key;
			change[changes++].index = write_key(json_text("k%u", key).p, kind < 9 ? LONG_BYTES : 1);
		}
	}
	for (struct follower *f = follower; f < follower + WATCHES; f++)
		for (int turns = 0; f->client && skip_to_due_change(f); turns++) {
			assert_true(turns < 1000);
			start_or_renew(f, &seed);
			check_events();
			requests_catch_up_watches(node.requests);
		}
}

static void each_watch_gets_its_changes_once_and_in_order_however_it_lags(void **state)
{
	for (uint64_t run = 1; run <= SAMPLE(5); run++) {
		if (run > 1)
			rig_teardown(state);
		start("n1");
		run_random_steps(run * UINT64_C(0x9e3779b97f4a7c15));
	}
}

/* --- Turns --- */

/* Returns after how many turns with an empty outbox the text is sent. */
static int turns_until(const char *text)
{
	int turns = 0;

	for (; !outbox_has(text); turns++) {
		assert_true(turns < 1000);
		outbox_discard(node.outbox);
		requests_catch_up_watches(node.requests);
	}
	return turns;
}

static void the_backlog_of_one_client_delays_another_by_two_turns_at_most(void **state)
{
	(void)state;
	start("n1");
	start_watches("@shop/a", 1000, ",'key':'shop'");
	start_watches("@billing/a", 1, ",'key':'billing'");
	write_key("shop", LONG_BYTES);
	write_key("billing", 1);
	assert_in_range(turns_until("@billing/a"), 1, 2);
}

static void a_watch_with_a_long_backlog_does_not_hold_back_another_of_its_client(void **state)
{
	(void)state;
	start("n1");
	start_watches("c1", 1, ",'key':'busy'");
	start_watches("c2", 1, ",'key':'quiet'");
	for (int i = 0; i < 100; i++)
		write_key("busy", LONG_BYTES);
	write_key("quiet", 1);
	assert_in_range(turns_until("quiet"), 1, 2);
}

static void a_watch_catches_up_although_the_outbox_is_never_empty(void **state)
{
	(void)state;
	start("n1");
	write_key("x", 1);
	start_watches("c1", 1, ",'key':'y'");
	write_key("y", 1);
	send_watch("c2", 1, ",'key':'x','from':1");
	settle();
	confirm_and_settle();
	assert_true(outbox_has("\"key\":\"x\""));
}

/* One at a time, these watches would read 15 million changes, in 1,500 turns. */
static void watches_that_resume_together_read_the_history_together(void **state)
{
	int turns = 1;

	(void)state;
	start("n1");
	for (int i = 0; i < 3000; i++)
		write_key("other", 1);
	start_watches("c1", 5000, ",'key':'x','from':1");
	while (requests_catch_up_watches(node.requests))
		turns++;
	assert_in_range(turns, 1, 3);
}

static void a_snapshot_ends_many_watches_in_pieces_and_none_silently(void **state)
{
	enum { MANY = 20000 };

	(void)state;
	start("n1");
	start_watches("c1", MANY, "");
	requests_snapshot_installed(node.requests, 0);
	for (bool more = true; more; outbox_discard(node.outbox)) {
		more = requests_catch_up_watches(node.requests);
		assert_in_range(outbox_ready(node.outbox).len, 1, (1 << 20) + 1000);
	}
	assert_int_equal(node.counters.errors, MANY);
	assert_int_equal(requests_watch_usage(node.requests).bytes, 0);
}

static void a_burst_of_watches_starts_in_several_turns(void **state)
{
	(void)state;
	start("n1");
	for (unsigned i = 0; i < 5000; i++)
		send_watch("c1", i, "");
	settle();
	confirm_round(core.step.commit);
	turn();
	assert_in_range(requests_watch_usage(node.requests).count, 1, 2500);
	settle();
	assert_int_equal(requests_watch_usage(node.requests).count, 5000);
}

static void a_watch_expires_unless_it_is_renewed(void **state)
{
	(void)state;
	start("n1");
	start_watches("c1", 3, ",'for':1000");
	pass_time(900 * MS);
	start_watches("c1", 1, ",'for':1000");
	pass_time(900 * MS);
	requests_catch_up_watches(node.requests);
	write_key("x", 1);
	expect_sent("c1", "{'type':'event','watch':0}");
	expect_nothing_sent("c1");
}

static void a_renewal_that_is_not_confirmed_keeps_its_watch(void **state)
{
	(void)state;
	start("n1");
	start_watches("c1", 1, ",'for':100");
	for (unsigned i = 0; i < 3; i++) {
		pass_time(90 * MS);
		send_watch("c1", 0, ",'for':100");
		requests_catch_up_watches(node.requests);
	}
	assert_int_equal(requests_watch_usage(node.requests).count, 1);
}

static bool is_unwatch_immediate(const char *client)
{
	const struct wire_line *line = line_from(client, "{'type':'unwatch'}");
	struct origin from = { .src = wire_text_of(client), .msg_id = wire_text_of("9"), .deadline_ns = node.env.now_ns + TIMEOUT_NS };

	outbox_discard(node.outbox);
	requests_receive(node.requests, &from, line->type, line->body, line);
	return outbox_has("unwatch_ok");
}

static void an_unwatch_waits_only_for_the_pending_requests_of_its_sender(void **state)
{
	(void)state;
	start("n1");
	send_watch("c12", 1, "");
	assert_true(is_unwatch_immediate("c1"));
	send_watch("c1", 1, "");
	assert_false(is_unwatch_immediate("c1"));
	assert_true(is_unwatch_immediate("c123"));
	settle();
	confirm_and_settle();
	assert_int_equal(requests_watch_usage(node.requests).count, 1);
	send_watch("c2", 1, "");
	assert_true(is_unwatch_immediate("c12"));
	assert_false(is_unwatch_immediate("c2"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		NODE_TEST(each_watch_gets_its_changes_once_and_in_order_however_it_lags),
		NODE_TEST(the_backlog_of_one_client_delays_another_by_two_turns_at_most),
		NODE_TEST(a_watch_with_a_long_backlog_does_not_hold_back_another_of_its_client),
		NODE_TEST(a_watch_catches_up_although_the_outbox_is_never_empty),
		NODE_TEST(watches_that_resume_together_read_the_history_together),
		NODE_TEST(a_snapshot_ends_many_watches_in_pieces_and_none_silently),
		NODE_TEST(a_burst_of_watches_starts_in_several_turns),
		NODE_TEST(a_watch_expires_unless_it_is_renewed),
		NODE_TEST(a_renewal_that_is_not_confirmed_keeps_its_watch),
		NODE_TEST(an_unwatch_waits_only_for_the_pending_requests_of_its_sender),
	};

	return cmocka_run_group_tests_name("node_requests_watch", tests, nullptr, nullptr);
}
