/* See voter.h. */
#include "cmd/paxos-node/state/voter.h"
#include "cmd/paxos-node/codec/config.h"
#include "cmd/paxos-node/codec/entry.h"

#include <assert.h>

/* --- Startup --- */

uint64_t voter_new_incarnation(const struct node *node)
{
	return node_directory_seed(node) % PAXOS_SLOT_MAX + 1;
}

void voter_init(struct voter *voter, struct paxos *core, struct recorder *recorder, const struct paxos_options *options)
{
	*voter = (struct voter){
		.node = recorder->node,
		.core = core,
		.recorder = recorder,
		.incarnation = options->incarnation,
		.is_acceptor = options->roles & PAXOS_ACCEPTOR,
		.is_founding = options->founding,
		.is_joiner = options->initial.count == 0,
	};
}

static void set_incarnation(struct voter *voter, uint64_t incarnation)
{
	voter->incarnation = incarnation;
	voter->has_incarnation = true;
	paxos_load_incarnation(voter->core, incarnation);
}

void voter_load_incarnation(struct voter *voter, uint64_t incarnation, const struct wire_value *quorums)
{
	struct paxos_quorums parsed;

	set_incarnation(voter, incarnation);
	if (quorums->kind != WIRE_ABSENT && paxos_quorums_parse(quorums->json, &parsed)) {
		voter->has_quorums = true;
		paxos_load_quorums(voter->core, &parsed);
	}
}

void voter_load_votes(struct voter *voter)
{
	voter->may_vote = true;
	paxos_load_votes(voter->core);
}

void voter_start(struct voter *voter)
{
	if (voter->has_incarnation)
		return;
	/* The incarnation depends on the time, which a node in lockstep did not have when it created the core. */
	set_incarnation(voter, voter_new_incarnation(voter->node));
	voter_record_incarnation(voter);
	voter->incarnation_records = node_records(voter->node);
}

/* --- Records --- */

void voter_record_incarnation(struct voter *voter)
{
	struct buf *b = recorder_begin(voter->recorder);

	buf_puts(b, "{\"incarnation\":");
	buf_u64(b, voter->incarnation);
	if (voter->has_quorums)
		paxos_quorums_write(b, "quorums", paxos_quorums_base(voter->core));
	recorder_end(voter->recorder);
}

static void record_promised(struct voter *voter)
{
	struct paxos_ballot promised = paxos_promised(voter->core);
	struct buf *b = recorder_begin(voter->recorder);

	buf_puts(b, "{\"promised\":");
	paxos_ballot_write(b, &promised);
	recorder_end(voter->recorder);
}

static void record_reserved(struct voter *voter, uint64_t round)
{
	if (round)
		node_record_number(voter->node, "{\"reserved\":", round, "}");
}

static void record_counted(struct voter *voter, const struct paxos_member *member)
{
	struct buf *b = recorder_begin(voter->recorder);

	buf_puts(b, "{\"counted\":");
	wire_put_string(b, member->name, strlen(member->name));
	buf_puts(b, ",\"incarnation\":");
	buf_u64(b, member->incarnation);
	recorder_end(voter->recorder);
}

static void record_votes(struct voter *voter)
{
	static const char text[] = "{\"votes\":true}";

	node_record(voter->node, &(struct store_part){ text, sizeof(text) - 1 }, 1);
}

void voter_record_state(struct voter *voter)
{
	struct paxos_member counted;

	if (paxos_promised(voter->core).round)
		record_promised(voter);
	record_reserved(voter, paxos_reserved_round(voter->core));
	record_reserved(voter, paxos_reserved_register_round(voter->core));
	for (size_t i = 0; paxos_counted_at(voter->core, i, &counted); i++)
		record_counted(voter, &counted);
	if (voter->may_vote)
		record_votes(voter);
}

/* --- Steps --- */

static bool participates(const struct voter *voter, const struct paxos_out *out)
{
	if (voter->may_vote || out->votes)
		return true;
	return paxos_last_slot(voter->core) && (voter->is_joiner || voter->needs_readmission);
}

void voter_persist(struct voter *voter, const struct paxos_out *out)
{
	assert(voter->has_incarnation);
	/* Once the quorums are recorded, a restart with different options only requests a change of them. */
	if (!voter->has_quorums && participates(voter, out)) {
		voter->has_quorums = true;
		voter_record_incarnation(voter);
	}
	if (out->promise)
		record_promised(voter);
	record_reserved(voter, out->reserve_round);
	record_reserved(voter, out->reserve_register_round);
	for (size_t i = 0; i < out->counted_count; i++)
		record_counted(voter, &out->counted[i]);
	/* An election waits for these records. */
	if (out->promise || out->counted_count)
		node_vote_recorded(voter->node);
	if (out->votes) {
		voter->may_vote = true;
		record_votes(voter);
	}
}

bool voter_update_readmission(struct voter *voter)
{
	bool was_known = voter->needs_readmission;

	voter->needs_readmission = paxos_forgot(voter->core);
	return voter->needs_readmission && !was_known;
}
