/* See events.h. */
#include "cmd/paxos-node/events.h"
#include "cmd/paxos-node/codec/config.h"
#include "cmd/paxos-node/log/diverge.h"
#include "cmd/paxos-node/registers/room.h"
#include "cmd/paxos-node/step.h"

#include <stdio.h>

static_assert((int)EVENT_PEER_DOWN == (int)PAXOS_PEER_DOWN && (int)EVENT_PERSISTED == (int)PAXOS_PERSISTED,
	       "the runtime and the core number the events alike");
static_assert((int)REFUSED_LAST_PROPOSER == (int)PAXOS_LAST_PROPOSER, "the runtime and the core number the refusals alike");

/* Runs a step that the core cannot refuse. */
static void step(struct paxos_driver *d, struct paxos_in *in)
{
	struct paxos_out out;

	paxos_driver_step(d, in, &out);
}

/* --- Requests on the log --- */

/* The runtime has the texts of the other refusals, which Raft shares. */
static void explain_refusal(struct outcome *outcome, const struct paxos_out *out, const char *name)
{
	char *text = outcome->text;
	size_t size = sizeof(outcome->text);

	if (out->refused == PAXOS_MISSING)
		snprintf(text, size, "the remaining members need '%s' for a quorum, but it is unreachable or has lost its disk",
			 out->missing);
	else if (out->refused == PAXOS_LAST_PROPOSER)
		snprintf(text, size, "'%s' cannot leave: no other reachable member can be the leader", name);
	else if (out->refused == PAXOS_LOG_FULL)
		snprintf(text, size, "the log has reached slot 2^53");
	else
		return;
	outcome->why = text;
}

static void step_request(struct paxos_driver *d, struct paxos_in *in, struct outcome *outcome)
{
	struct paxos_out out;

	paxos_driver_step(d, in, &out);
	outcome->refused = (enum refusal)out.refused;
	outcome->number = in->kind == PAXOS_READ ? out.read : out.propose_first;
	explain_refusal(outcome, &out, in->name);
}

static void propose_commands(struct paxos_driver *d, const struct event *event, struct outcome *outcome)
{
	struct paxos_in in = { .kind = PAXOS_PROPOSE, .count = (uint32_t)event->commands.count };

	paxos_payload_clear(&d->payload);
	for (size_t i = 0; i < event->commands.count; i++)
		paxos_payload_add_command(&d->payload, event->commands.text[i]);
	in.values = d->payload.value;
	step_request(d, &in, outcome);
}

/* --- Requests on registers --- */

static void start_proposal(struct paxos_driver *d, const struct event *event)
{
	struct paxos_in in;
	struct paxos_out out;

	if (!register_proposer_start(&d->registers.proposer, event, &in))
		return;
	paxos_driver_step(d, &in, &out);
	if (out.refused)
		register_proposer_refused(&d->registers.proposer, in.request, out.refused);
}

/* Fails the proposals that the disk has no room to continue. */
static void shed_proposals(struct paxos_driver *d)
{
	struct register_proposer *proposer = &d->registers.proposer;
	struct paxos_in in;
	size_t fitting;

	if (!proposer->proposals.count)
		return;
	fitting = register_room_count_fitting(&d->registers.store, &proposer->proposals);
	while (proposer->proposals.count > fitting) {
		register_proposer_shed_newest(proposer, &in);
		step(d, &in);
	}
}

static void expire_proposals(struct paxos_driver *d)
{
	struct paxos_in in;
	size_t cursor = 0;

	while (register_proposer_expire(&d->registers.proposer, &cursor, &in))
		step(d, &in);
}

/* --- Snapshots --- */

static void fail_install(struct paxos_driver *d)
{
	cluster_filter_set_installing(&d->filter, false);
	step(d, &(struct paxos_in){ .kind = PAXOS_INSTALL_FAILED });
}

static void finish_install(struct paxos_driver *d, const struct event *event)
{
	struct paxos_config config;
	struct paxos_in in = { .kind = PAXOS_INSTALLED, .snapshot.bytes = event->snapshot.bytes, .config = &config };

	if (!paxos_header_parse(event->snapshot.header, &in.snapshot.index, &config)) {
		fail_install(d);
		return;
	}
	slot_store_install_snapshot(&d->slots, in.snapshot.index);
	slot_sender_invalidate(&d->slot_sender, 0);
	cluster_filter_set_installing(&d->filter, false);
	step(d, &in);
}

static bool has_valid_header(const struct node *node, const struct paxos_message *first_chunk)
{
	struct wire_text header = node_chunk_header(node);
	struct paxos_config config;
	paxos_slot index;

	if (!header.len || !paxos_header_parse(header, &index, &config))
		return false;
	return index == first_chunk->last_included_index && config.count > 0;
}

static void store_chunk(struct paxos_driver *d, const struct paxos_message *m)
{
	bool is_valid = m->offset > 0 || has_valid_header(d->node, m);

	cluster_filter_set_installing(&d->filter, m->done);
	if (!is_valid || !node_snapshot_receive(d->node, m->last_included_index, m->offset, m->done))
		fail_install(d);
}

/* --- Messages --- */

static bool admit_message(struct paxos_driver *d, const struct wire_line *line, struct paxos_message *m)
{
	if (!cluster_filter_admit(&d->filter, line, m))
		return false;
	if (registers_own_message(m))
		return registers_receive(&d->registers, m, &d->payload);
	if (!diverge_sender_agrees(d->node, d->core, line, m, &d->payload))
		return false;
	return slot_store_has_room(&d->slots, m);
}

static void receive_message(struct paxos_driver *d, const struct wire_line *line, struct outcome *outcome)
{
	struct wire_value chunk = {};
	struct paxos_message m;
	struct paxos_out out;

	outcome->unknown = !paxos_body_parse(d->parser, line, &m, &d->payload, &chunk, &outcome->why);
	if (outcome->unknown || outcome->why || !admit_message(d, line, &m))
		return;
	rollback_receive(&d->rollback, line, &m);
	m.data_bytes = node_take_chunk(d->node, &chunk);
	paxos_driver_step(d, &(struct paxos_in){ .kind = PAXOS_RECV, .message = &m }, &out);
	if (out.chunk)
		store_chunk(d, &m);
}

static bool uses_lane(const struct event *event, enum lane lane)
{
	return event->fragment.lanes & (1U << lane);
}

/* The core of a follower takes each fragment of the proposer that it supports for a reason to delay its election. */
static bool is_from_former_proposer(const struct paxos_driver *d, const struct event *event)
{
	const char *leader = paxos_leader(d->core);

	if (event->kind != EVENT_PEER_SENDING || event->fragment.peer_leads)
		return false;
	if (*leader)
		return !strcmp(leader, event->fragment.peer);
	return uses_lane(event, LANE_ENTRIES) && paxos_role(d->core) != PAXOS_IS_CANDIDATE;
}

static void report_fragment(struct paxos_driver *d, const struct event *event)
{
	struct paxos_in in = { .name = event->fragment.peer };

	if (d->registers.proposer.proposals.count && uses_lane(event, LANE_OTHER))
		step(d, &(struct paxos_in){ .kind = PAXOS_REGISTER_IN_TRANSIT });
	if (is_from_former_proposer(d, event))
		return;
	/* Without a leader, the only long messages in LANE_ENTRIES are promises. */
	if (!*paxos_leader(d->core) && uses_lane(event, LANE_ENTRIES))
		in.kind = PAXOS_PROMISE_IN_TRANSIT;
	else if (event->kind == EVENT_PEER_SENDING)
		in.kind = PAXOS_PEER_SENDING;
	else
		in.kind = PAXOS_PEER_RECEIVING;
	step(d, &in);
}

/* --- Storage --- */

static void report_flush(struct paxos_driver *d)
{
	uint64_t durable_step = recorder_flushed(&d->recorder);

	if (durable_step)
		step(d, &(struct paxos_in){ .kind = PAXOS_PERSISTED, .record = durable_step });
}

static void report_compaction(struct paxos_driver *d, const struct event *event)
{
	step(d, &(struct paxos_in){
		.kind = PAXOS_COMPACTED,
		.first_slot = event->snapshot.first,
		.snapshot = { .index = event->snapshot.index, .bytes = event->snapshot.bytes },
	});
}

/* A new segment repeats the state that snapshots do not include, so that the older segments can be deleted. */
static void start_segment(struct paxos_driver *d)
{
	voter_record_incarnation(&d->voter);
	slot_store_record_last(&d->slots);
	voter_record_state(&d->voter);
	register_store_rotated(&d->registers.store);
}

/* --- Any event --- */

void paxos_driver_event(void *driver, const struct event *event, struct outcome *outcome)
{
	struct paxos_driver *d = driver;

	shed_proposals(d);
	switch (event->kind) {
	case EVENT_START:
		rollback_start(&d->rollback);
		/* An incarnation needs the time, which lockstep gets from the first line.  --founding reads no line. */
		if (d->voter.is_founding || node_now(d->node))
			step(d, &(struct paxos_in){ .kind = PAXOS_TICK });
		break;
	case EVENT_TICK:
		expire_proposals(d);
		step(d, &(struct paxos_in){ .kind = PAXOS_TICK });
		break;
	case EVENT_MESSAGE:
		receive_message(d, event->line, outcome);
		break;
	case EVENT_PEER_SENDING:
	case EVENT_PEER_RECEIVING:
		report_fragment(d, event);
		break;
	case EVENT_PROPOSE:
		propose_commands(d, event, outcome);
		break;
	case EVENT_READ:
		step_request(d, &(struct paxos_in){ .kind = PAXOS_READ }, outcome);
		break;
	case EVENT_RESIGN:
		step_request(d, &(struct paxos_in){ .kind = PAXOS_RESIGN, .name = event->name }, outcome);
		break;
	case EVENT_JOIN:
	case EVENT_LEAVE:
	case EVENT_TRANSFER:
	case EVENT_PEER_DOWN:
		step_request(d, &(struct paxos_in){ .kind = (enum paxos_in_kind)event->kind, .name = event->name }, outcome);
		break;
	case EVENT_REQUEST:
		start_proposal(d, event);
		break;
	case EVENT_PERSISTED:
		report_flush(d);
		break;
	case EVENT_COMPACTED:
		report_compaction(d, event);
		break;
	case EVENT_ROTATED:
		start_segment(d);
		break;
	case EVENT_INSTALLED:
		finish_install(d, event);
		break;
	case EVENT_INSTALL_FAILED:
		fail_install(d);
		break;
	}
}
