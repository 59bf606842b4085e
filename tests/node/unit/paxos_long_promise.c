/* tags=tool:paxos-node,tier:quick */
/* Unit tests of how long the two ends of a long promise delay other elections. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "lib/core/paxos/paxos.h"

static const uint64_t STEP_NS = 10000000, ELECTION_MAX_NS = 300000000, PERIOD_NS = 1200000000;

/* n2 of three.  The test supplies the messages of n1, which is behind a slow link, and of n3. */
struct server {
	struct paxos *core;
	uint64_t now_ns;
	struct paxos_message to_n3;     /* the last one */
	unsigned prepares_to_n3;
};

static void step(struct server *server, struct paxos_in in)
{
	struct paxos_out out;

	in.now_ns = server->now_ns;
	paxos_step(server->core, &in, &out);
	for (size_t i = 0; i < out.message_count; i++) {
		if (strcmp(out.messages[i].peer, "n3") != 0)
			continue;
		server->to_n3 = out.messages[i];
		server->prepares_to_n3 += out.messages[i].type == PAXOS_PREPARE;
	}
}

static void receive(struct server *server, struct paxos_message m)
{
	step(server, (struct paxos_in){ .kind = PAXOS_RECV, .message = &m });
	step(server, (struct paxos_in){ .kind = PAXOS_PERSISTED, .record = UINT64_MAX });
}

static struct server start(void)
{
	const struct paxos_options options = {
		.id = "n2", .roles = PAXOS_ALL_ROLES,
		.initial = { .count = 3, .member = {
			{ .name = "n1", .voter = true }, { .name = "n2", .voter = true }, { .name = "n3", .voter = true },
		} },
		.election_min_ns = ELECTION_MAX_NS / 2, .election_max_ns = ELECTION_MAX_NS, .heartbeat_ns = 5 * STEP_NS,
		.window_bytes = 1 << 20, .window_messages = 64, .message_bytes = 1 << 16,
	};

	return (struct server){ .core = paxos_new(&options, 0), .now_ns = STEP_NS };
}

static void receive_prepare_of_n1(struct server *server, uint64_t round)
{
	receive(server, (struct paxos_message){ .type = PAXOS_PREPARE, .peer = "n1", .ballot = { round, "n1" }, .from = 1 });
	server->prepares_to_n3 = 0;
}

/* A promise to or from n1 advances for this long. */
static void transmit(struct server *server, uint64_t duration_ns)
{
	for (uint64_t end_ns = server->now_ns + duration_ns; server->now_ns < end_ns; server->now_ns += STEP_NS) {
		step(server, (struct paxos_in){ .kind = PAXOS_PROMISE_IN_TRANSIT, .name = "n1" });
		step(server, (struct paxos_in){ .kind = PAXOS_TICK });
	}
}

static bool agrees_to_n3(struct server *server)
{
	receive(server, (struct paxos_message){ .type = PAXOS_PREPARE, .pre = true, .peer = "n3", .ballot = { 9000, "n3" }, .from = 1 });
	return server->to_n3.type == PAXOS_PROMISE;
}

static void the_sender_campaigns_after_one_period_and_supports_a_rival_after_two(void **state)
{
	struct server server = start();

	(void)state;
	receive_prepare_of_n1(&server, 5);
	transmit(&server, PERIOD_NS);
	assert_int_equal(server.prepares_to_n3, 0);
	transmit(&server, ELECTION_MAX_NS + STEP_NS);
	assert_int_not_equal(server.prepares_to_n3, 0);
	assert_false(agrees_to_n3(&server));
	transmit(&server, PERIOD_NS);
	assert_true(agrees_to_n3(&server));
	paxos_free(server.core);
}

static void the_period_doubles_after_a_ballot_that_has_exceeded_it(void **state)
{
	struct server server = start();

	(void)state;
	receive_prepare_of_n1(&server, 5);
	transmit(&server, 3 * PERIOD_NS);
	receive_prepare_of_n1(&server, 6);
	transmit(&server, 2 * PERIOD_NS);
	assert_int_equal(server.prepares_to_n3, 0);
	transmit(&server, ELECTION_MAX_NS + STEP_NS);
	assert_int_not_equal(server.prepares_to_n3, 0);
	paxos_free(server.core);
}

static void repeated_prepares_of_one_ballot_delay_an_election_for_one_period(void **state)
{
	struct server server = start();

	(void)state;
	while (!server.prepares_to_n3) {
		assert_true(server.now_ns < PERIOD_NS + 2 * ELECTION_MAX_NS);
		receive_prepare_of_n1(&server, 5);
		server.now_ns += STEP_NS;
		step(&server, (struct paxos_in){ .kind = PAXOS_TICK });
	}
	assert_true(server.now_ns > PERIOD_NS);
	paxos_free(server.core);
}

static void a_candidate_repeats_a_lost_prepare_while_a_long_promise_arrives(void **state)
{
	struct server server = start();
	struct paxos_ballot ballot;

	(void)state;
	step(&server, (struct paxos_in){ .kind = PAXOS_TICK });
	server.now_ns += ELECTION_MAX_NS;
	step(&server, (struct paxos_in){ .kind = PAXOS_TICK });
	assert_true(server.to_n3.pre);
	receive(&server, (struct paxos_message){ .type = PAXOS_PROMISE, .pre = true, .peer = "n1", .ballot = server.to_n3.ballot, .from = 1 });
	assert_false(server.to_n3.pre);
	ballot = server.to_n3.ballot;
	server.prepares_to_n3 = 0;
	transmit(&server, ELECTION_MAX_NS + STEP_NS);
	assert_int_equal(server.prepares_to_n3, 1);
	receive(&server, (struct paxos_message){ .type = PAXOS_PROMISE, .peer = "n3", .ballot = ballot, .from = 1 });
	assert_int_equal(paxos_role(server.core), PAXOS_IS_LEADER);
	paxos_free(server.core);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_sender_campaigns_after_one_period_and_supports_a_rival_after_two),
		cmocka_unit_test(the_period_doubles_after_a_ballot_that_has_exceeded_it),
		cmocka_unit_test(repeated_prepares_of_one_ballot_delay_an_election_for_one_period),
		cmocka_unit_test(a_candidate_repeats_a_lost_prepare_while_a_long_promise_arrives),
	};

	return cmocka_run_group_tests_name("paxos_long_promise", tests, nullptr, nullptr);
}
