/*
 * paxos_propose: requests on registers, from the line to the answer.
 *
 *     propose {instance, value}            "Paxos made simple": what is chosen once stays, and is the answer
 *     change {instance, from, to}          CASPaxos: `to` in place of `from`, null where there is nothing; else error 20 or 22
 *     change {instance}                    what is it now?
 *
 * The core asks what to propose when it has promises of a quorum and, of what they accepted, the value of the highest ballot.
 * That value may be chosen already: to answer that a register holds it, it is proposed again and chosen for certain.
 *
 * A change whose value may have been chosen and then been changed by others has an open outcome: code 0.
 */
#include "lib/base/err.h"
#include "lib/base/json/canon.h"
#include "lib/node/paxos/inside.h"

#include <assert.h>
#include <stdlib.h>

static const char open_outcome[] = "the request may have taken effect or may do so later";
static const char too_many[] = "too many register requests are pending on this node: the limits are 4096 requests and 256 MiB";
static const char too_many_registers[] = "there are too many registers: the limit is 65536";
static const char no_room[] = "this node has no disk space to log the register's value";
static const char is_synod[] = "the register was decided by 'propose' and cannot be changed";
static const char is_change[] = "the register was written by 'change' and cannot be used with 'propose'";

/* --- Those under way, by number --- */

struct proposal *paxos_driver_proposal(struct paxos_driver *d, uint64_t number)
{
	size_t low = 0, high = d->proposals.count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (d->proposals.at[middle].number < number)
			low = middle + 1;
		else
			high = middle;
	}
	return low < d->proposals.count && d->proposals.at[low].number == number ? &d->proposals.at[low] : NULL;
}

static void release(struct proposal *p)
{
	free(p->instance);
	free(p->from);
	free(p->value);
	free(p->found);
}

static void drop(struct paxos_driver *d, uint64_t number)
{
	struct proposal *p = paxos_driver_proposal(d, number);
	size_t at = (size_t)(p - d->proposals.at);

	d->proposals.bytes -= p->bytes;
	release(p);
	memmove(p, p + 1, (--d->proposals.count - at) * sizeof(*p));
}

void paxos_driver_proposals_release(struct paxos_driver *d)
{
	for (size_t i = 0; i < d->proposals.count; i++)
		release(&d->proposals.at[i]);
	free(d->proposals.at);
	free(d->decide);
}

static void end(struct paxos_driver *d, uint64_t number)
{
	struct paxos_out out;

	drop(d, number);
	paxos_driver_step(d, &(struct paxos_in){ .kind = PAXOS_REGISTER_END, .request = number }, &out);
}

/* --- Texts --- */

static char *copy_text(struct wire_text t)
{
	char *copy = must_malloc(t.len + 1);

	memcpy(copy, t.p, t.len);
	copy[t.len] = '\0';
	return copy;
}

static bool is_null(const char *json)
{
	return !json || !strcmp(json, "null");
}

struct wire_text paxos_driver_proposal_text(const struct proposal *p)
{
	return wire_text_of(p->ours ? p->value : p->found);
}

/* --- Answers --- */

static void answer(struct paxos_driver *d, const struct proposal *p, struct wire_text value)
{
	struct buf *b = &d->answer;

	b->len = 0;
	buf_puts(b, p->change ? "\"type\":\"change_ok\",\"instance\":" : "\"type\":\"propose_ok\",\"instance\":");
	wire_put_string(b, p->instance, strlen(p->instance));
	buf_puts(b, ",\"value\":");
	buf_add(b, value.p, value.len);
	node_answer(d->node, p->number, (struct wire_text){ b->at, b->len });
}

static void refuse(struct paxos_driver *d, const struct proposal *p, enum wire_code code, const char *why)
{
	node_refuse(d->node, p->number, code, why);
}

/* --- Requests --- */

enum { INSTANCE, VALUE, FROM, TO, FIELDS };

/* NULL, or why it is none. */
static const char *parse_request(struct proposal *p, const struct wire_value *field)
{
	char instance[PAXOS_INSTANCE_BYTES_MAX + 1];

	if (!wire_string(&field[INSTANCE], instance, PAXOS_INSTANCE_BYTES_MAX) || !*instance)
		return "'instance' must be a string of 1 to 256 bytes";
	if (!p->change && field[VALUE].kind == WIRE_ABSENT)
		return "'value' is missing";
	p->read = p->change && field[FROM].kind == WIRE_ABSENT && field[TO].kind == WIRE_ABSENT;
	if (p->change && !p->read && (field[FROM].kind == WIRE_ABSENT || field[TO].kind == WIRE_ABSENT))
		return "'from' and 'to' must be given together";
	p->instance = must_strdup(instance);
	if (!p->change)
		p->value = copy_text(field[VALUE].json);
	else if (!p->read) {
		p->from = copy_text(field[FROM].json);
		p->value = copy_text(field[TO].json);
	}
	return NULL;
}

/* The refused proposal is still counted. */
static const char *refusal_text(const struct paxos_driver *d, const struct paxos_out *out)
{
	if (out->refused == PAXOS_NO_PROPOSER)
		return "this node lacks the proposer role, or is not a member of a cluster";
	return d->proposals.count > PAXOS_REQUESTS_MAX ? too_many : too_many_registers;
}

void paxos_driver_request(struct paxos_driver *d, const struct event *e)
{
	struct proposal p = {
		.number = e->request.number, .deadline_ns = node_now(d->node) + d->request_timeout_ns,
		.change = !memcmp(e->request.type.p, "change", 6), .bytes = e->request.body.len,
	};
	struct proposals *all = &d->proposals;
	struct wire_value field[FIELDS];
	struct paxos_out out;
	const char *why;

	if (all->bytes > NODE_REQUEST_BYTES_MAX) {
		refuse(d, &p, WIRE_UNAVAILABLE, too_many);
		return;
	}
	wire_body(WIRE_NAMES("instance", "value", "from", "to"), e->request.body, field);
	why = parse_request(&p, field);
	if (why) {
		refuse(d, &p, WIRE_MALFORMED, why);
		return;
	}
	MUST_RESERVE(all->at, all->room, all->count + 1);
	all->at[all->count++] = p;
	all->bytes += p.bytes;
	paxos_driver_step(d, &(struct paxos_in){
		.kind = PAXOS_REGISTER, .instance = p.instance, .change = p.change, .request = p.number }, &out);
	if (out.refused) {
		refuse(d, &p, WIRE_UNAVAILABLE, refusal_text(d, &out));
		drop(d, p.number);
	}
}

/* --- What the core says --- */

/* The value of an acceptor's promise, or of our own acceptor, has the highest ballot so far. */
static void adopt(struct paxos_driver *d, const struct paxos_in *in, const struct paxos_register_out *o)
{
	struct proposal *p = paxos_driver_proposal(d, o->request);
	const struct stored_register *r = register_table_find(&d->regs, o->instance);

	assert(p && (o->own ? r && r->text : in->message && d->in.count));
	free(p->found);
	p->found = copy_text(o->own ? (struct wire_text){ r->text, r->len } : d->in.text[0]);
}

/* It is over: what was proposed last is chosen. */
static void chosen(struct paxos_driver *d, const struct paxos_register_out *o)
{
	struct proposal *p = paxos_driver_proposal(d, o->request);
	const struct stored_register *r = register_table_find(&d->regs, o->instance);

	assert(p);
	if (o->kind == PAXOS_REGISTER_IS && p->change)
		refuse(d, p, WIRE_PRECONDITION, is_synod);
	else if (o->kind == PAXOS_REGISTER_IS)
		answer(d, p, (struct wire_text){ r->text, r->len });
	else if (p->outcome == WILL_BE_REFUSED)
		refuse(d, p, p->code, p->why);
	else
		answer(d, p, paxos_driver_proposal_text(p));
	drop(d, o->request);
}

void paxos_driver_propose_told(struct paxos_driver *d, const struct paxos_in *in, const struct paxos_register_out *o)
{
	switch (o->kind) {
	case PAXOS_REGISTER_ADOPT:
		adopt(d, in, o);
		return;
	case PAXOS_REGISTER_DECIDE:
		MUST_RESERVE(d->decide, d->decide_room, d->decide_count + 1);
		d->decide[d->decide_count++] = *o;
		return;
	case PAXOS_REGISTER_CHOSEN:
	case PAXOS_REGISTER_IS:
		chosen(d, o);
		return;
	case PAXOS_REGISTER_PERSIST:
		break;
	}
	assert(false);
}

/* --- What to propose --- */

static void refuse_later(struct proposal *p, enum wire_code code, const char *why)
{
	p->outcome = WILL_BE_REFUSED;
	p->code = code;
	p->why = why;
}

/* Sets what is proposed, and what CHOSEN will answer; false: nothing is, it was answered. */
static bool decide(struct paxos_driver *d, struct proposal *p, const struct paxos_register_out *o)
{
	p->outcome = WILL_BE_CHOSEN;
	p->ours = !o->exists && !p->read;
	if (o->exists && o->change != p->change) {
		refuse_later(p, WIRE_PRECONDITION, p->change ? is_synod : is_change);
		return true;
	}
	if (!p->change || (o->exists && o->own))
		return true;
	if (o->unsure) {
		refuse(d, p, WIRE_TIMEOUT, open_outcome);
		return false;
	}
	if (p->read && !o->exists) {
		answer(d, p, wire_text_of("null"));
		return false;
	}
	if (p->read)
		return true;
	if (canon_equal(wire_text_of(o->exists ? p->found : "null"), wire_text_of(p->from))) {
		p->ours = true;
		return true;
	}
	if (!o->exists) {
		refuse(d, p, WIRE_NO_KEY, "the register has no value");
		return false;
	}
	refuse_later(p, is_null(p->found) ? WIRE_NO_KEY : WIRE_PRECONDITION,
		     is_null(p->found) ? "the register has no value" : "the register has a different value");
	return true;
}

static void refuse_for_room(struct paxos_driver *d, const struct proposal *p)
{
	if (p->has_proposed)
		refuse(d, p, WIRE_TIMEOUT, open_outcome);
	else
		refuse(d, p, WIRE_UNAVAILABLE, no_room);
}

/* The value may have come from another acceptor, and so be larger than this node has expected. */
static bool has_room_to_accept(struct paxos_driver *d, const struct proposal *p)
{
	size_t bytes = paxos_register_bytes(p->instance, paxos_driver_proposal_text(p).len);

	if (node_admit_register(d->node, p->change ? bytes : 2 * bytes, false))
		return true;
	refuse_for_room(d, p);
	return false;
}

void paxos_driver_propose_decide(struct paxos_driver *d)
{
	/* The steps made here may ask again. */
	if (d->decides)
		return;
	d->decides = true;
	while (d->decide_count) {
		struct paxos_register_out o = d->decide[--d->decide_count];
		struct proposal *p = paxos_driver_proposal(d, o.request);
		struct paxos_out out;

		if (!p)
			continue;
		if (!decide(d, p, &o) || !has_room_to_accept(d, p)) {
			end(d, o.request);
			continue;
		}
		p->has_proposed |= p->ours;
		paxos_driver_step(d, &(struct paxos_in){
			.kind = PAXOS_REGISTER_VALUE, .request = o.request, .keep = !p->ours }, &out);
	}
	d->decides = false;
}

/* The newest go first, because the end of a running proposal starts the next one on its register. */
void paxos_driver_propose_shed(struct paxos_driver *d)
{
	size_t fitting = paxos_driver_proposals_that_fit(d);

	while (d->proposals.count > fitting) {
		const struct proposal *p = &d->proposals.at[d->proposals.count - 1];

		refuse_for_room(d, p);
		end(d, p->number);
	}
}

/* --- Time --- */

/*
 * Ends the proposals whose clients have received error 0.  Numbers and deadlines grow together.
 * A running phase gets a whole timeout, or on slow disks each queued retry would restart the ballot.
 */
void paxos_driver_propose_expire(struct paxos_driver *d)
{
	uint64_t now = node_now(d->node);

	for (size_t i = 0; i < d->proposals.count && d->proposals.at[i].deadline_ns <= now;)
		if (paxos_phase_age(d->core, d->proposals.at[i].number) < d->request_timeout_ns || node_requests_progress(d->node))
			i++;
		else
			end(d, d->proposals.at[i].number);
}
