/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/requests and lib/node/kit/ledger: a client that floods the waiting requests leaves room for the others. */
#include "lib/core/kit/splitmix.h"
#include "lib/node/kit/ledger.h"
#include "tests/node/unit/node_requests_rig.h"

#define REGISTER "{'type':'register'}"

/* --- The ledger --- */

static void a_modest_client_is_admitted_beside_up_to_three_floods_of_any_sizes(void **state)
{
	static const struct load_limit limit = { { 4096, 16 << 20 }, 1 << 20 };

	(void)state;
	for (uint64_t seed = 1; seed <= 60; seed++) {
		uint64_t dice = seed, flooders = 1 + seed % 3, most_bytes = UINT64_C(64) << splitmix_next(&dice) % 15;
		struct ledger ledger = {};
		struct load total = {};

		for (int step = 0; step < 20000; step++) {
			/* The first flood has no name.  The floods run one after the other, or concurrently. */
			uint64_t client = (seed & 4 ? (uint64_t)step / 7000 : splitmix_next(&dice)) % flooders;
			size_t bytes = 1 + splitmix_next(&dice) % most_bytes;
			uint16_t account = ledger_account(&ledger, client);
			bool is_admitted = ledger_admits(&ledger, account, bytes, total, &limit);

			if (flooders == 1 || load_is_within(total, &limit))
				assert_int_equal(is_admitted, load_is_within(total, &limit));
			if (is_admitted && account)
				ledger_charge(&ledger, account, bytes);
			total.count += is_admitted;
			total.bytes += is_admitted ? bytes : 0;
			assert_true(ledger_admits(&ledger, ledger_account(&ledger, 99), 100000, total, &limit));
		}
		assert_true(total.count <= limit.load.count / 4 * 5 && total.bytes <= limit.load.bytes / 4 * 5 + limit.request_bytes);
		ledger_release(&ledger);
	}
}

static void accounts_are_reused_and_clients_beyond_them_count_as_unnamed(void **state)
{
	struct ledger ledger = {};
	uint16_t account = LEDGER_UNNAMED;

	(void)state;
	for (uint64_t client = 1; client <= 100000; client++)
		assert_int_not_equal(ledger_account(&ledger, splitmix_mix(client)), LEDGER_UNNAMED);
	for (uint64_t client = 1; (account = ledger_account(&ledger, splitmix_mix(client))); client++) {
		assert_int_equal(ledger.account[account].load.count, 0);
		ledger_charge(&ledger, account, 1);
	}
	assert_true(ledger.named.count > 1000);
	ledger_release(&ledger);
}

/* --- A whole node --- */

/* Returns how many requests are admitted. */
static size_t flood(const char *sender, const char *body)
{
	const struct wire_line *line = line_from(sender, "%s", body);
	size_t start = requests_count(node.requests), count;

	do {
		count = requests_count(node.requests);
		receive(sender, line);
	} while (requests_count(node.requests) > count);
	expect_error(sender, WIRE_UNAVAILABLE);
	return count - start;
}

static void the_first_flood_gets_the_limit_and_each_further_one_half_of_the_reserve(void **state)
{
	(void)state;
	start("");
	assert_int_equal(flood("@a/1", WRITE), NODE_REQUESTS_MAX);
	assert_int_equal(flood("@a/2", READ), 0);
	assert_int_equal(flood("@8928aae63c840123456789ab~3", READ), 0);
	assert_int_equal(flood("admin", WRITE), NODE_REQUESTS_MAX / 8);
	assert_int_equal(flood("@b/1", READ), NODE_REQUESTS_MAX / 16);
	pass_time(TIMEOUT_NS);
	requests_expire(node.requests);
	outbox_discard(node.outbox);
	assert_int_equal(flood("@b/1", WRITE), NODE_REQUESTS_MAX);
	assert_int_equal(flood("@a/1", WRITE), NODE_REQUESTS_MAX / 8);
}

static void a_follower_names_the_client_of_a_forwarded_request(void **state)
{
	(void)state;
	start("n2");
	request("@a/1", WRITE);
	expect_sent("n2", "{'type':'forward','requests':[{'body':{'type':'write'},'client':%" PRIu64 "}]}",
		    client_id_of(TEXT("@a/2")));
}

static void forward_for(const char *sender, int id)
{
	assert_true(requests_receive_forward(node.requests, line_from("n2",
		"{'type':'forward','cluster_id':%d,'epoch':%" PRIu64 ",'process':1,'requests':[{'id':%d,'body':%s,'client':%" PRIu64 "}]}",
		CLUSTER_ID, core.step.epoch, id, READ, client_id_of(wire_text_of(sender)))));
}

static void the_leader_charges_a_forwarded_request_to_its_client(void **state)
{
	(void)state;
	start("n1");
	flood("@a/1", READ);
	forward_for("@a/2", 1);
	assert_int_equal(requests_count(node.requests), NODE_REQUESTS_MAX);
	forward_for("@b/1", 2);
	assert_int_equal(requests_count(node.requests), NODE_REQUESTS_MAX + 1);
}

static void a_request_that_overtakes_a_full_queue_does_not_make_its_requests_duplicates(void **state)
{
	(void)state;
	start("n1");
	forward_for("@b/1", 1);
	forward_for("@b/1", 3 * NODE_REQUESTS_MAX);
	forward_for("@a/1", 2);
	assert_int_equal(requests_count(node.requests), 3);
}

static void the_requests_on_registers_have_a_reserve_too(void **state)
{
	(void)state;
	start("n1");
	assert_int_equal(flood("@a/1", REGISTER), 4096);
	requests_protocol_reply(node.requests, core.request, json_text("'type':'register_ok'"));
	expect_sent("@a/1", "{'type':'register_ok'}");
	assert_int_equal(flood("@a/1", REGISTER), 1);
	assert_int_equal(flood("@b/1", REGISTER), 512);
	pass_time(TIMEOUT_NS);
	requests_expire(node.requests);
	outbox_discard(node.outbox);
	assert_int_equal(flood("admin", REGISTER), 4096);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_modest_client_is_admitted_beside_up_to_three_floods_of_any_sizes),
		cmocka_unit_test(accounts_are_reused_and_clients_beyond_them_count_as_unnamed),
		NODE_TEST(the_first_flood_gets_the_limit_and_each_further_one_half_of_the_reserve),
		NODE_TEST(a_follower_names_the_client_of_a_forwarded_request),
		NODE_TEST(the_leader_charges_a_forwarded_request_to_its_client),
		NODE_TEST(a_request_that_overtakes_a_full_queue_does_not_make_its_requests_duplicates),
		NODE_TEST(the_requests_on_registers_have_a_reserve_too),
	};

	return cmocka_run_group_tests_name("node_requests_shares", tests, nullptr, nullptr);
}
