/* tags=tool:paxos-node,tier:quick */
/* Unit tests of how a Paxos leader replicates to one learner, in cases that the random search rarely reaches. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "lib/core/paxos/paxos.h"

enum { MS = 1000000, HEARTBEAT_NS = 50 * MS, ELECTION_MIN_NS = 150 * MS, ELECTION_MAX_NS = 300 * MS };
enum { WINDOW_MESSAGES = 4096 };
enum { OLD_INCARNATION = 7, NEW_INCARNATION = 8 };

/* n1 is the only voter.  The test supplies the replies of the learner n2. */
struct leader {
	struct paxos *core;
	uint64_t now_ns;
	uint64_t slots_sent;
};

static void step(struct leader *leader, struct paxos_in in)
{
	struct paxos_out out;

	in.now_ns = leader->now_ns;
	paxos_step(leader->core, &in, &out);
	for (size_t i = 0; i < out.message_count; i++)
		if (out.messages[i].type == PAXOS_ACCEPT)
			leader->slots_sent += out.messages[i].count;
}

static void flush(struct leader *leader)
{
	step(leader, (struct paxos_in){ .kind = PAXOS_PERSISTED, .record = UINT64_MAX });
}

/* Each value is proposed in its own step, and so needs its own message. */
static void choose_values(struct leader *leader, unsigned count)
{
	const struct paxos_value value = { .bytes = 8 };

	for (unsigned i = 0; i < count; i++)
		step(leader, (struct paxos_in){ .kind = PAXOS_PROPOSE, .values = &value, .count = 1 });
	flush(leader);
}

/* n2 abstains, so the leader never promotes it to a voter. */
static void receive_reply(struct leader *leader, uint64_t incarnation, paxos_slot chosen_upto)
{
	struct paxos_message reply = {
		.type = PAXOS_ACCEPTED, .peer = "n2", .ballot = paxos_ballot(leader->core),
		.upto = chosen_upto, .incarnation = incarnation, .learner = true, .abstains = true,
	};

	step(leader, (struct paxos_in){ .kind = PAXOS_RECV, .message = &reply });
}

/* Returns a leader with ten chosen slots, all of which this incarnation of n2 has. */
static struct leader start_leader(uint64_t incarnation)
{
	const struct paxos_options options = {
		.id = "n1", .roles = PAXOS_ALL_ROLES,
		.initial = { .count = 2, .member = { { .name = "n1", .voter = true }, { .name = "n2" } } },
		.election_min_ns = ELECTION_MIN_NS, .election_max_ns = ELECTION_MAX_NS, .heartbeat_ns = HEARTBEAT_NS,
		.window_bytes = 1 << 20, .window_messages = WINDOW_MESSAGES, .message_bytes = 1 << 16,
	};
	struct leader leader = { .core = paxos_new(&options, 0), .now_ns = ELECTION_MAX_NS };

	step(&leader, (struct paxos_in){ .kind = PAXOS_TICK });
	flush(&leader);
	assert_int_equal(paxos_role(leader.core), PAXOS_IS_LEADER);
	choose_values(&leader, 10);
	assert_int_equal(paxos_chosen_upto(leader.core), 10);
	receive_reply(&leader, incarnation, 10);
	leader.slots_sent = 0;
	return leader;
}

static void a_learner_without_a_gap_gets_a_full_window(void **state)
{
	struct leader leader = start_leader(NEW_INCARNATION);

	(void)state;
	choose_values(&leader, WINDOW_MESSAGES + 1);
	assert_int_equal(leader.slots_sent, WINDOW_MESSAGES);
	paxos_free(leader.core);
}

static void a_late_reply_of_a_lost_incarnation_resends_nothing(void **state)
{
	struct leader leader = start_leader(NEW_INCARNATION);

	(void)state;
	receive_reply(&leader, OLD_INCARNATION, 1);
	assert_int_equal(leader.slots_sent, 0);
	paxos_free(leader.core);
}

/* n2 loses its disk.  The leader ignores the new incarnation until the old one has not replied for an election timeout. */
static void acknowledged_fragments_do_not_keep_a_lost_incarnation_alive(void **state)
{
	struct leader leader = start_leader(OLD_INCARNATION);

	(void)state;
	leader.now_ns += ELECTION_MIN_NS;
	step(&leader, (struct paxos_in){ .kind = PAXOS_PEER_RECEIVING, .name = "n2" });
	receive_reply(&leader, NEW_INCARNATION, 0);
	assert_int_equal(leader.slots_sent, 10);
	paxos_free(leader.core);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_learner_without_a_gap_gets_a_full_window),
		cmocka_unit_test(a_late_reply_of_a_lost_incarnation_resends_nothing),
		cmocka_unit_test(acknowledged_fragments_do_not_keep_a_lost_incarnation_alive),
	};

	return cmocka_run_group_tests_name("paxos_replication", tests, nullptr, nullptr);
}
