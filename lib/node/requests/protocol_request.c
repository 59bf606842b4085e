/*
 * protocol_request: requests that the protocol answers itself, at the node that received them: Paxos registers.
 *
 * Each request has a number that encodes its position in the queue, and the protocol returns that number with the
 * reply.  The outcome of a request that times out is indeterminate.
 *
 * The protocol holds the bodies, and runs only so many requests concurrently.  These limits have a ledger of their own.
 * A second ledger counts the registers that each client has created at this node since its start.
 */
#include "lib/node/requests/wait_class.h"
#include "lib/base/err.h"
#include "lib/node/requests/local_state.h"
#include "lib/node/requests/progress.h"
#include "lib/node/requests/write.h"

#include <stdlib.h>

enum { KEEP_BYTES = 1 << 16 };
enum { RUNNING_MAX = 4096 };            /* PAXOS_REQUESTS_MAX also has room for the reserve */
enum { REGISTERS_MAX = 65536 };         /* and so has PAXOS_REGISTERS_MAX */

/* The load of one request.  It is zeroed when the request ends. */
struct charge {
	uint32_t bytes;
	uint16_t account;
};

struct protocol_requests {
	struct queue queue;             /* key: the request's number, which is its position plus 1.  Body: its struct charge. */
	struct load running;
	struct ledger ledger, created;
};

/* --- The load --- */

static bool refuse_if_busy(struct requests *r, const struct origin *from, struct charge charge)
{
	const struct protocol_requests *all = r->protocol_requests;
	struct load_limit limit = { { RUNNING_MAX, r->limit.load.bytes }, r->limit.request_bytes };

	if (!ledger_admits(&all->ledger, charge.account, charge.bytes, all->running, &limit))
		wait_refuse_too_many(r, from, "register requests", RUNNING_MAX);
	else if (storage_is_backlogged(r->storage, write_batch(r).bytes))
		wait_refuse_too_many(r, from, "requests", r->limit.load.count);
	else
		return false;
	return true;
}

static void add_charge(struct protocol_requests *all, struct charge charge)
{
	all->running.count++;
	all->running.bytes += charge.bytes;
	if (charge.account)
		ledger_charge(&all->ledger, charge.account, charge.bytes);
}

static void remove_charge(struct protocol_requests *all, struct waiting *w)
{
	char *body = (char *)(w + 1) + w->src_len + w->msg_id_len;
	struct charge charge;

	memcpy(&charge, body, sizeof(charge));
	if (!charge.bytes)
		return;
	all->running.count--;
	all->running.bytes -= charge.bytes;
	if (charge.account)
		ledger_refund(&all->ledger, charge.account, charge.bytes);
	memset(body, 0, sizeof(charge));
}

/* --- Requests --- */

static bool is_protocol_type(const struct protocol *protocol, struct wire_text type)
{
	for (const char *const *own = protocol->own_requests; *own; own++)
		if (wire_text_is(type, *own))
			return true;
	return false;
}

static bool refuse_if_too_many_registers(struct requests *r, const struct origin *from, uint16_t account)
{
	static const struct load_limit limit = { .load.count = REGISTERS_MAX };
	struct load total = { .count = consensus_registers(r->consensus).count };

	if (ledger_admits(&r->protocol_requests->created, account, 0, total, &limit))
		return false;
	outbox_reply_error(r->outbox, from, WIRE_UNAVAILABLE, "there are too many registers: the limit is 65536");
	return true;
}

/* Even a read of a register logs its value.  These requests cannot wait for room, so their clients retry. */
static bool has_room(struct requests *r, const struct origin *from, struct request_cost cost)
{
	enum space_verdict verdict;

	if (!cost.bytes || !space_is_scarce(r->space, write_batch(r), cost.bytes))
		return true;
	if (!cost.grows && space_register_fits(r->space, cost.bytes) && (!cost.creates || space_register_may_be_added(r->space)))
		return true;
	/* A write that grows the state counts twice. */
	verdict = write_admit(r, from, cost.bytes / 2, true);
	if (verdict == SPACE_WAIT)
		outbox_reply_error(r->outbox, from, WIRE_UNAVAILABLE, r->env->counters->memory.is_scarcer ?
				   "this node is short of memory" : "this node is freeing disk space");
	return verdict == SPACE_ACCEPT;
}

/* Returns false if it has refused the request. */
static bool admit(struct requests *r, const struct origin *from, struct request_cost cost)
{
	struct ledger *created = &r->protocol_requests->created;
	uint64_t client = client_id_of(from->src);
	uint16_t account = ledger_account(created, client);

	if ((cost.creates && refuse_if_too_many_registers(r, from, account)) || !has_room(r, from, cost))
		return false;
	if (cost.creates && account)
		ledger_charge(created, account, 0);
	space_note_growth(r->space, client, cost.growth);
	return true;
}

static bool receive(struct requests *r, const struct origin *origin, struct wire_text type, struct wire_text body)
{
	struct queue *queue = &r->protocol_requests->queue;
	struct origin from = *origin;
	uint64_t number = queue_position(queue, NULL) + 1;
	struct charge charge = { .bytes = (uint32_t)body.len };

	if (from.forward || !is_protocol_type(r->env->options->protocol, type))
		return false;
	from.admin = false;     /* registers are data */
	/* Registers need no cluster id, so empty nodes could choose a second value beside the cluster that has the first. */
	if (local_state_await_founding(r, &from, body))
		return true;
	charge.account = ledger_account(&r->protocol_requests->ledger, client_id_of(from.src));
	if (wait_refuse_if_full(r, &from, body) || refuse_if_busy(r, &from, charge) ||
	    !admit(r, &from, consensus_own_request_cost(r->consensus, type, body)))
		return true;
	add_charge(r->protocol_requests, charge);
	queue_push(queue, number, &from, (struct wire_text){ (const char *)&charge, sizeof(charge) });
	consensus_step(r->consensus, &(struct event){ .kind = EVENT_REQUEST, .request = { number, type, body } });
	return true;
}

/* --- Replies --- */

/* Returns NULL if the request was already answered or has timed out. */
static struct waiting *find(const struct requests *r, uint64_t number)
{
	struct waiting *w = queue_at(&r->protocol_requests->queue, number - 1);

	return w && !w->done ? w : NULL;
}

/* Call after `ended`, which may be NULL, or the overdue requests have got their replies. */
static void pop_done(struct requests *r, struct waiting *ended)
{
	struct protocol_requests *all = r->protocol_requests;

	if (ended)
		remove_charge(all, ended);
	for (struct waiting *w; (w = queue_front(&all->queue)) && w->done; queue_pop(&all->queue))
		remove_charge(all, w);
	queue_shrink(&all->queue, KEEP_BYTES);
}

void requests_protocol_reply(struct requests *r, uint64_t number, struct wire_text fields)
{
	struct waiting *w = find(r, number);

	if (w)
		wait_reply(r, w, fields);
	pop_done(r, w);
}

void requests_protocol_error(struct requests *r, uint64_t number, struct wire_failure failure)
{
	struct waiting *w = find(r, number);

	if (w)
		wait_fail_with(r, w, failure);
	pop_done(r, w);
}

uint64_t requests_protocol_deadline(const struct requests *r)
{
	return queue_deadline(&r->protocol_requests->queue);
}

bool requests_protocol_progresses(struct requests *r)
{
	return progress_of_registers(r) + r->env->options->request_timeout_ns > r->env->now_ns;
}

/* --- The class --- */

static struct queue *open_class(struct requests *r)
{
	r->protocol_requests = must_calloc(1, sizeof(*r->protocol_requests));
	return &r->protocol_requests->queue;
}

static void close_class(struct requests *r)
{
	ledger_release(&r->protocol_requests->ledger);
	ledger_release(&r->protocol_requests->created);
	free(r->protocol_requests);
}

static void expire(struct requests *r)
{
	wait_fail_overdue(r, &r->protocol_requests->queue, (struct wire_failure){ WIRE_TIMEOUT, REASON_NONE, ERROR_NO_RESULT });
	pop_done(r, NULL);
}

static uint64_t progress(struct requests *r, const struct waiting *w)
{
	(void)w;
	return progress_of_registers(r);
}

const struct wait_class protocol_requests_class = {
	.open = open_class, .close = close_class, .limited = true, .receive = receive, .expire = expire,
	.progress = progress,
};
