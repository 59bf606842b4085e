/* See step.h. */
#include "cmd/paxos-node/step.h"
#include "cmd/paxos-node/state/outgoing.h"

static void persist(struct paxos_driver *d, const struct paxos_out *out)
{
	struct store_pos start = node_next_position(d->node);
	uint64_t records = node_records(d->node);

	voter_persist(&d->voter, out);
	slot_store_persist(&d->slots, out, &d->payload);
	for (size_t i = 0; i < out->accepted_count; i++)
		slot_sender_invalidate(&d->slot_sender, out->accepted[i].slot);
	register_store_persist(&d->registers.store, out, &d->registers.proposer.proposals, &d->payload);
	if (node_records(d->node) == records)
		start.segment = 0;
	if (out->record)
		recorder_add_step(&d->recorder, out->record, start);
}

static void send_message(struct paxos_driver *d, const struct paxos_message *m)
{
	if (registers_own_message(m))
		register_sender_send(&d->registers.sender, m);
	else if (m->type == PAXOS_HELLO || m->type == PAXOS_HELLO_OK)
		outgoing_send_hello(&d->voter, m);
	else
		slot_sender_send(&d->slot_sender, m);
}

/* A new leader fills the slots that no promise had with no-ops.  Nothing was chosen from the first of them on. */
static paxos_slot last_inherited(const struct slot_store *slots, const struct paxos_out *out)
{
	for (size_t i = 0; i < out->accepted_count; i++)
		if (out->accepted[i].kind == PAXOS_ACCEPT_NOOP)
			return out->accepted[i].slot - 1;
	return slots->last;
}

static bool is_from_current_leader(const struct paxos_message *m, const struct paxos_ballot *promised)
{
	if (!m || m->instance || (m->type != PAXOS_ACCEPT && m->type != PAXOS_CHOSEN))
		return false;
	return paxos_ballot_cmp(&m->ballot, promised) == 0;
}

static void report_progress(struct paxos_driver *d, const struct paxos_message *m, const struct paxos_out *out)
{
	struct paxos_ballot promised = paxos_promised(d->core);
	bool leads = paxos_role(d->core) == PAXOS_IS_LEADER;
	/* A new leader may know of fewer chosen slots than this node has applied before a restart. */
	bool has_reached_leader = node_started_empty(d->node) && is_from_current_leader(m, &promised) && out->chosen_upto >= m->upto;
	bool has_chosen_inherited = leads && out->chosen_upto >= node_lineage_start(d->node);

	node_progressed(d->node, &(struct progress){
		.term = promised.round,
		.proposer = promised.node,
		.commit = out->chosen_upto,
		.inherited = last_inherited(&d->slots, out),
		.leads = leads,
		.caught_up = out->chosen_upto && (has_reached_leader || has_chosen_inherited),
		.alone = paxos_config_latest(d->core)->count == 1,
	});
}

static enum event_kind cause_of(enum paxos_in_kind kind)
{
	if (kind == PAXOS_RESIGN)
		return EVENT_RESIGN;
	if (kind == PAXOS_REGISTER || kind == PAXOS_REGISTER_VALUE || kind == PAXOS_REGISTER_END)
		return EVENT_REQUEST;
	return kind <= PAXOS_PEER_DOWN ? (enum event_kind)kind : EVENT_PEER_SENDING;
}

static void report_step(struct paxos_driver *d, const struct paxos_in *in, const struct paxos_out *out)
{
	const struct paxos_message *m = in->message;
	enum paxos_role role = paxos_role(d->core);
	struct paxos_ballot promised = paxos_promised(d->core);

	node_stepped(d->node, &(struct stepped){
		.commit = out->chosen_upto,
		.reads_confirmed = out->reads_confirmed,
		.read_index = out->read_slot,
		.reads_lost = out->reads_lost,
		.config_changed = out->config_changed,
		.transfer_failed = out->transfer_failed,
		.leads = role == PAXOS_IS_LEADER,
		.leader = paxos_leader(d->core),
		.epoch = paxos_ballot(d->core).round,
		.deadline_ns = out->deadline_ns,
		.cause = cause_of(in->kind),
		.peer = m ? m->peer : "",
		.term = promised.round,
		.is_reply = m && (m->type == PAXOS_ACCEPTED || m->type == PAXOS_PROMISE || m->type == PAXOS_NACK),
		.candidate = role == PAXOS_IS_CANDIDATE,
		.config_pending = paxos_config_latest(d->core) != paxos_config_chosen(d->core),
		.flexible = !paxos_quorums_are_majorities(paxos_quorums_now(d->core)),
	});
}

static void step_once(struct paxos_driver *d, struct paxos_in *in, struct paxos_out *out)
{
	in->now_ns = node_now(d->node);
	paxos_step(d->core, in, out);
	persist(d, out);
	report_progress(d, in->message, out);
	for (size_t i = 0; i < out->message_count; i++)
		send_message(d, &out->messages[i]);
	report_step(d, in, out);
	for (size_t i = 0; i < out->register_count; i++)
		register_proposer_handle(&d->registers.proposer, &out->registers[i], &d->payload);
	if (voter_update_readmission(&d->voter))
		vote_warnings_log_readmission(&d->warnings);
	vote_warnings_check(&d->warnings);
}

void paxos_driver_step(struct paxos_driver *d, struct paxos_in *in, struct paxos_out *out)
{
	struct paxos_in next_in;
	struct paxos_out next_out;

	if (!d->has_stepped) {
		voter_start(&d->voter);
		vote_warnings_init(&d->warnings, &d->voter);
		d->has_stepped = true;
	}
	step_once(d, in, out);
	while (register_proposer_continue(&d->registers.proposer, &next_in))
		step_once(d, &next_in, &next_out);
}
