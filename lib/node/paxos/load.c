/*
 * paxos_load: builds a Paxos node from its options and its directory.
 *
 * The snapshot is loaded first, and only later slots of the log count.  For each slot, the record with the highest
 * ballot wins, wherever it is in the log.
 */
#include "lib/base/err.h"
#include "lib/node/paxos/driver.h"
#include "lib/node/paxos/inside.h"

#include <stdlib.h>

/* More than the largest value, so that a long link does not idle between two of them. */
#define WINDOW_BYTES KNOB(WINDOW_BYTES, 16 << 20)
#define WINDOW_MESSAGES KNOB(WINDOW_MESSAGES, 256)
#define MESSAGE_BYTES KNOB(MESSAGE_BYTES, 256 << 10)

_Static_assert(sizeof(struct members) == offsetof(struct paxos_config, version) &&
	       offsetof(struct member, voter) == offsetof(struct paxos_member, voter) &&
	       offsetof(struct member, incarnation) == offsetof(struct paxos_member, incarnation), "what it begins with is a copy");

bool paxos_header_parse(struct wire_text header, struct paxos_snapshot *s, struct paxos_config *config)
{
	struct wire_value field;

	wire_body(WIRE_NAMES("last_included_index"), header, &field);
	return wire_u64(&field, &s->index) && paxos_config_parse(header, config);
}

uint64_t paxos_new_incarnation(const struct node *node)
{
	return (node_directory_seed(node) & (PAXOS_SLOT_MAX - 1)) + 1;
}

void *paxos_driver_open(struct node *node, const struct node_options *o, const struct members *members, const char **why)
{
	const struct paxos_own *own = o->own;
	struct paxos_driver *d;
	struct paxos_options options = {
		.id = node_id(node), .quorums = own->quorums, .roles = own->roles,
		.election_min_ns = o->election_min_ns, .election_max_ns = o->election_max_ns,
		.heartbeat_ns = o->heartbeat_ns, .window_bytes = WINDOW_BYTES, .window_messages = WINDOW_MESSAGES,
		.message_bytes = MESSAGE_BYTES, .lease_reads = o->lease_reads,
		.fresh = true, .founding = own->founding, .incarnation = paxos_new_incarnation(node), .seed = node_seed(node),
	};

	memcpy(&options.initial, members, sizeof(*members));
	options.quorums.least = !own->quorums.count1 != !own->quorums.count2;
	*why = members->count ? paxos_quorums_wrong(&options.quorums, &options.initial) : NULL;
	if (!*why && own->founding && !node_fresh(node))
		*why = "--founding creates a new directory, but this node's directory already has data";
	if (*why)
		return NULL;
	d = must_calloc(1, sizeof(*d));
	d->node = node;
	d->incarnation = options.incarnation;
	d->names = paxos_parser_new();
	register_table_init(&d->regs, options.seed);
	register_table_init(&d->gather.found, options.seed);
	d->request_timeout_ns = o->request_timeout_ns;
	d->founding = own->founding;
	d->acceptor = own->roles & PAXOS_ACCEPTOR;
	d->joins = !members->count;
	d->segment_bytes = o->segment_bytes ? o->segment_bytes : STORE_SEGMENT_BYTES;
	d->core = paxos_new(&options, node_now(node));
	return d;
}

void paxos_driver_close(void *p)
{
	struct paxos_driver *d = p;

	paxos_free(d->core);
	paxos_parser_free(d->names);
	paxos_payload_release(&d->in);
	paxos_payload_release(&d->own);
	gaps_release(&d->gaps);
	register_table_release(&d->regs);
	register_table_release(&d->gather.found);
	paxos_driver_proposals_release(d);
	buf_release(&d->pending);
	buf_release(&d->text);
	buf_release(&d->answer);
	buf_release(&d->values);
	free(d);
}

const char *paxos_driver_load_snapshot(void *p, struct wire_text header, uint64_t bytes)
{
	struct paxos_driver *d = p;
	struct paxos_snapshot snapshot = { .bytes = bytes };
	struct paxos_config config;

	if (!paxos_header_parse(header, &snapshot, &config))
		return "its first record is not a Paxos snapshot header";
	paxos_load_snapshot(d->core, &snapshot, &config);
	d->last = snapshot.index;
	return NULL;
}

static const char *load_slot(struct paxos_driver *d, paxos_slot slot, const struct paxos_ballot *ballot, struct wire_text value,
			     struct store_pos pos)
{
	struct paxos_value *v;
	struct store_pos was;

	if (slot <= paxos_snapshot_index(d->core))
		return NULL;
	paxos_payload_clear(&d->own);
	v = paxos_payload_add(&d->own, value);
	v->slot = slot;
	v->ballot = *ballot;
	if (!paxos_load_accepted(d->core, slot, v))
		return NULL;
	if (v->config && slot > d->loaded_config)
		d->loaded_config = slot;
	if (slot == d->last + 1 && !gaps_find(&d->gaps, slot)) {
		node_loaded(d->node, slot, value, pos);
		d->last = slot;
	} else if (slot <= d->last) {
		node_place(d->node, slot, value, pos);
	} else {
		gaps_put(&d->gaps, slot, value, pos, &was);
	}
	paxos_driver_fill(d);
	return NULL;
}

/* Loads a register's record.  A later record replaces an earlier one. */
static const char *load_register(struct paxos_driver *d, struct wire_text json, struct store_pos pos)
{
	char instance[PAXOS_INSTANCE_BYTES_MAX + 1];
	struct wire_value field[6];
	struct stored_register *r;

	wire_body(WIRE_NAMES("instance", "promised", "accepted", "change", "chosen", "value"), json, field);
	if (!wire_string(&field[0], instance, PAXOS_INSTANCE_BYTES_MAX) || !*instance)
		return "not a valid Paxos record";
	r = register_table_put(&d->regs, instance, pos);
	register_table_set_record_bytes(&d->regs, r, json.len);
	if ((!wire_null(&field[1]) && !paxos_ballot_parse(&field[1], &r->promised)) ||
	    (!wire_null(&field[2]) && !paxos_ballot_parse(&field[2], &r->accepted)))
		return "not a valid Paxos record";
	r->change = wire_true(&field[3]);
	r->chosen = wire_true(&field[4]);
	if (field[5].kind != WIRE_ABSENT)
		stored_register_set_value(r, field[5].json);
	if ((r->accepted.round || r->chosen) && !r->text)
		return "the register's record has no value";
	paxos_load_register(d->core, r->instance, &r->promised, &r->accepted, r->change, r->chosen);
	return NULL;
}

static const char missing[] = "slots before this record are missing";

static const char *load_other(struct paxos_driver *d, struct wire_text json)
{
	char name[PAXOS_NAME_BYTES_MAX + 1];
	struct wire_value field[WIRE_FIELDS_MAX];
	struct paxos_quorums quorums;
	struct paxos_ballot ballot;
	uint64_t number = 0, upto;

	enum { PROMISED, RESERVED, COUNTED, INCARNATION, VOTES, SYNCED, LAST, CHOSEN, FROM, UPTO, BALLOT, QUORUMS };
	wire_body(WIRE_NAMES("promised", "reserved", "counted", "incarnation", "votes", "synced", "last", "chosen",
			     "from", "upto", "ballot", "quorums"), json, field);
	if (paxos_ballot_parse(&field[PROMISED], &ballot)) {
		paxos_load_promise(d->core, &ballot);
	} else if (wire_u64(&field[RESERVED], &number)) {
		paxos_load_reserved(d->core, number);
	} else if (wire_string(&field[COUNTED], name, PAXOS_NAME_BYTES_MAX) && wire_u64(&field[INCARNATION], &number)) {
		paxos_load_counted(d->core, name, number);
	} else if (wire_u64(&field[INCARNATION], &number)) {
		d->incarnation = number;
		d->named = true;
		paxos_load_incarnation(d->core, number);
		if (field[QUORUMS].kind != WIRE_ABSENT && paxos_quorums_parse(field[QUORUMS].json, &quorums)) {
			d->has_quorums = true;
			paxos_load_quorums(d->core, &quorums);
		}
	} else if (wire_true(&field[VOTES])) {
		d->may_vote = true;
		paxos_load_votes(d->core);
	} else if (wire_u64(&field[SYNCED], &number)) {
		paxos_load_synced(d->core, number);
	} else if (wire_u64(&field[LAST], &number)) {
		return number > d->last ? missing : NULL;
	} else if (wire_u64(&field[CHOSEN], &number)) {
		if (number > d->last)
			return missing;
		paxos_load_chosen(d->core, number);
		if (number > d->loaded_chosen)
			d->loaded_chosen = number;
	} else if (wire_u64(&field[FROM], &number) && wire_u64(&field[UPTO], &upto) &&
		   paxos_ballot_parse(&field[BALLOT], &ballot)) {
		if (upto > d->last)
			return missing;
		paxos_load_again(d->core, number, upto, &ballot);
	} else {
		return "not a valid Paxos record";
	}
	return NULL;
}

const char *paxos_driver_load_record(void *p, struct wire_text json, struct store_pos pos)
{
	struct wire_text value;
	struct paxos_ballot ballot;
	paxos_slot slot;

	if (paxos_entry_parse(json, &slot, &ballot, &value))
		return load_slot(p, slot, &ballot, value, pos);
	if (json.len > 12 && !memcmp(json.p, "{\"instance\":", 12))
		return load_register(p, json, pos);
	return load_other(p, json);
}

void paxos_driver_load_commit(void *p, uint64_t index)
{
	paxos_load_chosen(((struct paxos_driver *)p)->core, index);
}

bool paxos_driver_entry_of(struct wire_text json, uint64_t *index, struct wire_text *command)
{
	struct paxos_ballot ballot;

	return paxos_entry_parse(json, index, &ballot, command);
}
