/* See proposer.h. */
#include "cmd/paxos-node/registers/proposer.h"
#include "lib/base/err.h"
#include "lib/base/json/canon.h"
#include "lib/node/node.h"
#include "cmd/paxos-node/registers/room.h"

#include <assert.h>
#include <stdlib.h>

static const char unknown_outcome[] = "the request may have taken effect or may do so later";
static const char too_many_requests[] =
	"too many register requests are pending on this node: the limits are 4096 requests and 256 MiB";
static const char too_many_registers[] = "there are too many registers: the limit is 81920 for all clients together";
static const char not_a_proposer[] = "this node lacks the proposer role, or is not a member of a cluster";
static const char no_room[] = "this node has no disk space to log the register's value";
static const char no_memory[] = WIRE_MEMORY_FULL "no quorum of the acceptors has room for a value of this size";
static const char no_value[] = "the register has no value";
static const char different_value[] = "the register has a different value";
static const char written_by_propose[] = "the register was decided by 'propose' and cannot be changed";
static const char written_by_change[] = "the register was written by 'change' and cannot be used with 'propose'";

/* This is the part of a PAXOS_REGISTER_DECIDE that must outlive its step. */
struct phase1_result {
	uint64_t number;
	bool has_value;                 /* some promise had a value, and the proposal has adopted one */
	bool is_change;                 /* that value was written by `change` */
	bool is_own;                    /* an earlier ballot of this proposal has proposed that value */
	bool is_outcome_unknown;        /* an earlier ballot may have succeeded before others changed the register */
};

void register_proposer_init(struct register_proposer *proposer, const struct register_store *store, uint64_t timeout_ns)
{
	*proposer = (struct register_proposer){
		.node = store->node,
		.core = store->core,
		.store = store,
		.timeout_ns = timeout_ns,
	};
}

void register_proposer_release(struct register_proposer *proposer)
{
	proposals_release(&proposer->proposals);
	free(proposer->prepared);
	buf_release(&proposer->reply);
}

/* --- Replies --- */

static void reply_with_value(struct register_proposer *proposer, const struct proposal *p, struct wire_text value)
{
	struct buf *b = &proposer->reply;

	b->len = 0;
	if (p->kind == PROPOSAL_SYNOD)
		buf_puts(b, "\"type\":\"propose_ok\",\"instance\":");
	else
		buf_puts(b, "\"type\":\"change_ok\",\"instance\":");
	wire_put_string(b, p->instance, strlen(p->instance));
	buf_puts(b, ",\"value\":");
	buf_add(b, value.p, value.len);
	node_answer(proposer->node, p->number, (struct wire_text){ b->at, b->len });
}

static void refuse_for_room(struct register_proposer *proposer, const struct proposal *p, const char *why)
{
	if (p->may_have_effect)
		node_refuse(proposer->node, p->number, WIRE_TIMEOUT, unknown_outcome);
	else
		node_refuse(proposer->node, p->number, WIRE_UNAVAILABLE, why);
}

/* Removes a proposal that the core is still running. */
static void cancel(struct register_proposer *proposer, struct proposal *p, struct paxos_in *next)
{
	*next = (struct paxos_in){ .kind = PAXOS_REGISTER_END, .request = p->number };
	proposals_remove(&proposer->proposals, p);
}

/* --- New requests --- */

bool register_proposer_start(struct register_proposer *proposer, const struct event *event, struct paxos_in *next)
{
	struct proposal p = { .number = event->request.number, .deadline_ns = node_now(proposer->node) + proposer->timeout_ns };
	const char *why;

	/* requests/protocol_request.c has the usual limit.  Proposals can outlive their requests. */
	if (proposer->proposals.request_bytes > 2 * (size_t)NODE_REQUEST_BYTES_MAX) {
		node_refuse_busy(proposer->node, p.number, too_many_requests);
		return false;
	}
	why = proposal_parse(&p, event->request.type, event->request.body);
	if (why) {
		node_refuse(proposer->node, p.number, WIRE_MALFORMED, why);
		return false;
	}
	proposals_add(&proposer->proposals, &p);
	*next = (struct paxos_in){
		.kind = PAXOS_REGISTER,
		.instance = p.instance,
		.change = p.kind != PROPOSAL_SYNOD,
		.request = p.number,
	};
	return true;
}

void register_proposer_refused(struct register_proposer *proposer, uint64_t number, enum paxos_refusal refusal)
{
	/* The core has one refusal for both limits.  The count still includes the refused proposal. */
	if (refusal == PAXOS_NO_PROPOSER)
		node_refuse(proposer->node, number, WIRE_UNAVAILABLE, not_a_proposer);
	else if (proposer->proposals.count > PAXOS_REQUESTS_MAX)
		node_refuse_busy(proposer->node, number, too_many_requests);
	else
		node_refuse(proposer->node, number, WIRE_UNAVAILABLE, too_many_registers);
	proposals_remove(&proposer->proposals, proposals_get(&proposer->proposals, number));
}

/* --- Outputs of the core --- */

/* The value of the local acceptor, or that of the received promise, has the highest ballot so far. */
static void adopt(struct register_proposer *proposer, const struct paxos_register_out *out, const struct paxos_payload *payload)
{
	struct proposal *p = proposals_get(&proposer->proposals, out->request);

	if (out->own) {
		proposal_adopt(p, register_table_value(&proposer->store->table, out->instance));
		return;
	}
	assert(payload->count > 0);
	proposal_adopt(p, payload->text[0]);
}

static void finish_phase1(struct register_proposer *proposer, const struct paxos_register_out *out)
{
	MUST_RESERVE(proposer->prepared, proposer->prepared_room, proposer->prepared_count + 1);
	proposer->prepared[proposer->prepared_count++] = (struct phase1_result){
		.number = out->request,
		.has_value = out->exists,
		.is_change = out->change,
		.is_own = out->own,
		.is_outcome_unknown = out->unsure,
	};
}

static void finish_phase2(struct register_proposer *proposer, const struct paxos_register_out *out)
{
	struct proposal *p = proposals_get(&proposer->proposals, out->request);

	if (p->error)
		node_refuse(proposer->node, p->number, p->error_code, p->error);
	else
		reply_with_value(proposer, p, proposal_value(p));
	proposals_remove(&proposer->proposals, p);
}

/* This node has learned the register's final value, so the request needs no ballot. */
static void finish_already_chosen(struct register_proposer *proposer, const struct paxos_register_out *out)
{
	struct proposal *p = proposals_get(&proposer->proposals, out->request);

	if (p->kind == PROPOSAL_SYNOD)
		reply_with_value(proposer, p, register_table_value(&proposer->store->table, out->instance));
	else
		node_refuse(proposer->node, p->number, WIRE_PRECONDITION, written_by_propose);
	proposals_remove(&proposer->proposals, p);
}

void register_proposer_handle(struct register_proposer *proposer, const struct paxos_register_out *out,
			      const struct paxos_payload *payload)
{
	switch (out->kind) {
	case PAXOS_REGISTER_ADOPT:
		adopt(proposer, out, payload);
		break;
	case PAXOS_REGISTER_DECIDE:
		finish_phase1(proposer, out);
		break;
	case PAXOS_REGISTER_CHOSEN:
		finish_phase2(proposer, out);
		break;
	case PAXOS_REGISTER_IS:
		finish_already_chosen(proposer, out);
		break;
	case PAXOS_REGISTER_PERSIST:
		/* The store has handled it before the messages were sent. */
		break;
	}
}

/* --- The value for phase 2 --- */

static void fail_once_chosen(struct proposal *p, enum wire_code code, const char *error)
{
	assert(!p->proposes_requested);
	p->error_code = code;
	p->error = error;
}

static bool expects(const struct proposal *p, const char *value)
{
	return canon_equal(wire_text_of(value), wire_text_of(p->expected));
}

/* CASPaxos: the proposer applies the change function to the value with the highest ballot. */
static void compare_and_set(struct proposal *p)
{
	if (expects(p, p->adopted))
		p->proposes_requested = true;
	else if (strcmp(p->adopted, "null") == 0)
		fail_once_chosen(p, WIRE_NO_KEY, no_value);
	else
		fail_once_chosen(p, WIRE_PRECONDITION, different_value);
}

/* A quorum without a value proves that none is chosen, so only a successful change needs phase 2. */
static bool select_for_empty_register(struct register_proposer *proposer, struct proposal *p)
{
	if (p->kind == PROPOSAL_READ) {
		reply_with_value(proposer, p, wire_text_of("null"));
		return false;
	}
	if (!expects(p, "null")) {
		node_refuse(proposer->node, p->number, WIRE_NO_KEY, no_value);
		return false;
	}
	p->proposes_requested = true;
	return true;
}

/* Selects the value to propose, and the reply once it is chosen.  Returns false if it has replied without phase 2. */
static bool select_value(struct register_proposer *proposer, struct proposal *p, const struct phase1_result *result)
{
	bool is_change = p->kind != PROPOSAL_SYNOD;

	p->error = nullptr;
	p->proposes_requested = false;
	if (result->has_value && result->is_change != is_change) {
		fail_once_chosen(p, WIRE_PRECONDITION, is_change ? written_by_propose : written_by_change);
		return true;
	}
	/* P2c: the proposer may select its own value only if no acceptor of the quorum has accepted one. */
	if (!is_change) {
		p->proposes_requested = !result->has_value;
		return true;
	}
	/* An earlier ballot has applied the change, which must not be applied twice. */
	if (result->has_value && result->is_own)
		return true;
	if (result->is_outcome_unknown) {
		node_refuse(proposer->node, p->number, WIRE_TIMEOUT, unknown_outcome);
		return false;
	}
	if (!result->has_value)
		return select_for_empty_register(proposer, p);
	if (p->kind == PROPOSAL_CHANGE)
		compare_and_set(p);
	return true;
}

static void start_phase2(struct register_proposer *proposer, struct proposal *p, struct paxos_in *next)
{
	bool lacks_memory = p->proposes_requested && !node_register_fits_quorum(proposer->node, proposal_value(p).len);

	if (lacks_memory || !register_room_admits_value(proposer->node, p)) {
		refuse_for_room(proposer, p, lacks_memory ? no_memory : no_room);
		cancel(proposer, p, next);
		return;
	}
	if (p->proposes_requested)
		p->may_have_effect = true;
	*next = (struct paxos_in){ .kind = PAXOS_REGISTER_VALUE, .request = p->number, .keep = !p->proposes_requested };
}

bool register_proposer_continue(struct register_proposer *proposer, struct paxos_in *next)
{
	while (proposer->prepared_count) {
		struct phase1_result result = proposer->prepared[--proposer->prepared_count];
		struct proposal *p = proposals_find(&proposer->proposals, result.number);

		if (!p)
			continue;
		if (select_value(proposer, p, &result))
			start_phase2(proposer, p, next);
		else
			cancel(proposer, p, next);
		return true;
	}
	return false;
}

/* --- Limits --- */

/* The newest goes first, because the end of a running proposal starts the next one on its register. */
void register_proposer_shed_newest(struct register_proposer *proposer, struct paxos_in *next)
{
	struct proposal *p;

	assert(proposer->proposals.count > 0);
	p = &proposer->proposals.at[proposer->proposals.count - 1];
	refuse_for_room(proposer, p, no_room);
	cancel(proposer, p, next);
}

/* The runtime sends the client its error 0, so no reply is needed here. */
bool register_proposer_expire(struct register_proposer *proposer, size_t *cursor, struct paxos_in *next)
{
	for (; *cursor < proposer->proposals.count; (*cursor)++) {
		struct proposal *p = &proposer->proposals.at[*cursor];

		if (p->deadline_ns > node_now(proposer->node))
			break;
		/* A running phase gets a whole timeout.  Otherwise, on slow disks, each queued retry would restart the ballot. */
		if (paxos_phase_age(proposer->core, p->number) < proposer->timeout_ns || node_requests_progress(proposer->node))
			continue;
		cancel(proposer, p, next);
		return true;
	}
	return false;
}
