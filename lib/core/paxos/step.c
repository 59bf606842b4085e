/*
 * paxos: a new core, and its one step. Everything a step does goes out through c->out;
 * what holds after each of them is asserted at the end.
 */
#include "lib/core/paxos/core.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define MS UINT64_C(1000000)

enum { MEMBER_BYTES = 16 };     /* and more, of a configuration's text: flow control is all that asks */

void paxos_name_set(paxos_name to, const char *from)
{
	size_t length = strnlen(from, PAXOS_NAME_BYTES_MAX);

	memmove(to, from, length);
	to[length] = '\0';
}

int paxos_ballot_cmp(const struct paxos_ballot *a, const struct paxos_ballot *b)
{
	if (a->round != b->round)
		return a->round < b->round ? -1 : 1;
	return strcmp(a->node, b->node);
}

void paxos_options_init(struct paxos_options *options, const char *id, const char *const *voters, uint32_t count)
{
	assert(count <= PAXOS_MEMBERS_MAX);
	*options = (struct paxos_options){
		.id = id, .initial.count = count, .roles = PAXOS_ALL_ROLES,
		.election_min_ns = 150 * MS, .election_max_ns = 300 * MS, .heartbeat_ns = 50 * MS,
		.window_bytes = 8 << 20, .window_messages = 256, .message_bytes = 256 << 10,
	};
	for (uint32_t i = 0; i < count; i++) {
		paxos_name_set(options->initial.member[i].name, voters[i]);
		options->initial.member[i].voter = true;
	}
}

struct paxos *paxos_new(const struct paxos_options *options, uint64_t now_ns)
{
	struct paxos *c = calloc(1, sizeof(*c));

	assert(c);
	assert(options->election_min_ns > 0);
	assert(options->election_min_ns <= options->election_max_ns);
	assert(options->heartbeat_ns > 0);
	assert(options->window_messages > 0);
	c->options = *options;
	paxos_name_set(c->id, options->id);
	c->options.id = c->id;
	c->now_ns = now_ns;
	c->born = !options->fresh;
	c->behind.at_ns = UINT64_MAX;
	c->trip_ns = paxos_moment_ns(c);
	/* One seed may serve a whole cluster: its nodes must not draw alike. */
	c->random = options->seed;
	for (const char *p = c->id; *p; p++)
		c->random = (c->random ^ (uint8_t)*p) * UINT64_C(0x100000001b3);
	paxos_slots_init(&c->slots);
	paxos_config_reset(c, 0, &options->initial);
	paxos_load_quorums(c, &options->quorums);
	return c;
}

void paxos_free(struct paxos *c)
{
	if (!c)
		return;
	while (c->peers > 0)
		paxos_peer_drop(c, &c->peer[c->peers - 1]);
	for (size_t i = 0; i < c->configs; i++)
		free(c->config[i].config);
	paxos_registers_release(c);
	paxos_slots_release(&c->slots);
	paxos_slots_release(&c->before);
	memory_release(&c->memory);
	free(c);
}

/* --- What steps are made of --- */

struct paxos_message *paxos_send(struct paxos *c, const char *peer, enum paxos_message_type type)
{
	struct paxos_message *m;

	PAXOS_RESERVE(&c->memory, c->message, c->message_room, c->messages + 1);
	m = &c->message[c->messages++];
	memset(m, 0, sizeof(*m));
	m->type = type;
	paxos_name_set(m->peer, peer);
	return m;
}

uint64_t paxos_ask(struct paxos *c)
{
	c->asked = true;
	return c->record + 1;
}

void paxos_raise_promise(struct paxos *c, const struct paxos_ballot *ballot)
{
	assert(paxos_ballot_cmp(ballot, &c->promised) >= 0);
	if (paxos_ballot_is(ballot, &c->promised))
		return;
	c->promised = *ballot;
	c->out->promise = true;
	c->promise_record = paxos_ask(c);
	paxos_reserve_ahead(c);
}

void paxos_keep(struct paxos *c, paxos_slot slot, uint32_t count, const struct paxos_ballot *ballot,
		enum paxos_accept_kind kind, const struct paxos_value *values, uint32_t at)
{
	struct paxos_acceptance *a;
	bool gap = slot > c->slots.in_order + 1;

	assert(slot > c->chosen);
	assert(paxos_ballot_cmp(ballot, &c->promised) <= 0);
	if (kind == PAXOS_ACCEPT_OWN)
		paxos_slots_move(&c->slots, slot, slot + count - 1, ballot);
	else
		paxos_slots_set(&c->slots, slot, count, ballot, values ? values + at : NULL, PAXOS_NOOP_BYTES);
	if (kind != PAXOS_ACCEPT_OWN)
		paxos_config_set(c, slot, count, values ? values + at : NULL);
	paxos_ask(c);
	a = c->acceptances ? &c->acceptance[c->acceptances - 1] : NULL;
	if (a && a->kind == kind && a->slot + a->count == slot && a->at + a->count == at && a->gap == gap &&
	    kind == PAXOS_ACCEPT_INPUT && paxos_ballot_is(&a->ballot, ballot)) {
		a->count += count;
		return;
	}
	PAXOS_RESERVE(&c->memory, c->acceptance, c->acceptance_room, c->acceptances + 1);
	c->acceptance[c->acceptances++] = (struct paxos_acceptance){
		.slot = slot, .count = count, .at = at, .kind = kind, .gap = gap, .ballot = *ballot,
	};
}

bool paxos_append(struct paxos *c, const struct paxos_config *config)
{
	struct paxos_value value = { .bytes = PAXOS_NOOP_BYTES + config->count * MEMBER_BYTES, .config = config };

	assert(c->state == PAXOS_LEADS);
	if (c->slots.last >= PAXOS_SLOT_MAX)
		return false;
	paxos_keep(c, c->slots.last + 1, 1, &c->ballot, PAXOS_ACCEPT_CONFIG, &value, 0);
	c->acceptance[c->acceptances - 1].config = c->config[c->configs - 1].config;
	paxos_own_durable(c);
	return true;
}

paxos_slot paxos_message_slot(const struct paxos_message *m, uint32_t i)
{
	if (m->instance || i >= m->count)
		return 0;
	switch (m->type) {
	case PAXOS_ACCEPT:
		return m->slot + i;
	case PAXOS_CHOSEN_VALUES:
		return m->from + i;
	case PAXOS_PROMISE:
		return m->values[i].slot;
	default:
		return 0;
	}
}

/* --- Step --- */

static void propose(struct paxos *c, const struct paxos_value *values, uint32_t count)
{
	struct paxos_out *out = c->out;

	if (c->state != PAXOS_LEADS)
		out->refused = PAXOS_NOT_LEADER;
	else if (paxos_transferring(c))
		out->refused = PAXOS_TRANSFERRING;
	else if (count > PAXOS_SLOT_MAX - c->slots.last)
		out->refused = PAXOS_LOG_FULL;
	if (out->refused != PAXOS_TAKEN || count == 0)
		return;
	out->propose_first = c->slots.last + 1;
	paxos_keep(c, out->propose_first, count, &c->ballot, PAXOS_ACCEPT_INPUT, values, 0);
	paxos_own_durable(c);
	paxos_replicate_all(c);
}

static void persisted(struct paxos *c, uint64_t record)
{
	if (record > c->record)
		record = c->record;
	if (record <= c->durable)
		return;
	c->durable = record;
	paxos_synod_persisted(c);
	if (c->state == PAXOS_ASKS || c->state == PAXOS_RUNS)
		paxos_count_promises(c);
	if (c->state == PAXOS_LEADS) {
		paxos_own_durable(c);
		paxos_read_check(c);    /* a peer's reply counts only once its incarnation is durable here */
		paxos_advance(c, 0);
	}
}

static bool is_round(uint64_t round)
{
	return round <= PAXOS_SLOT_MAX;
}

/* A peer's word is checked for what would not fit our numbers; the rest is looked at where it counts. */
static bool sane(const struct paxos *c, const struct paxos_message *m)
{
	if (m->type <= PAXOS_CHOSEN || m->type == PAXOS_CHOSEN_VALUES || m->type == PAXOS_INSTALL_SNAPSHOT)
		if (!(m->instance && m->type == PAXOS_CHOSEN) && (m->ballot.round == 0 || !m->ballot.node[0]))
			return false;
	return m->peer[0] && !paxos_name_is(c->id, m->peer) && is_round(m->ballot.round) && is_round(m->promised.round) &&
	       m->from <= PAXOS_SLOT_MAX && m->slot <= PAXOS_SLOT_MAX && m->upto <= PAXOS_SLOT_MAX &&
	       m->count <= PAXOS_SLOT_MAX - m->from && m->count <= PAXOS_SLOT_MAX - m->slot &&
	       m->last_included_index < PAXOS_SLOT_MAX && m->offset <= PAXOS_SLOT_MAX && m->round <= PAXOS_SLOT_MAX &&
	       m->incarnation <= PAXOS_SLOT_MAX && m->epoch <= PAXOS_SLOT_MAX && is_round(m->accepted.accepted.round);
}

static void recv(struct paxos *c, const struct paxos_message *m)
{
	static void (*const of[])(struct paxos *, const struct paxos_message *) = {
		[PAXOS_PREPARE] = paxos_recv_prepare, [PAXOS_PROMISE] = paxos_recv_promise,
		[PAXOS_ACCEPT] = paxos_recv_accept, [PAXOS_ACCEPTED] = paxos_recv_accepted,
		[PAXOS_NACK] = paxos_recv_nack, [PAXOS_CHOSEN] = paxos_recv_chosen,
		[PAXOS_CATCHUP] = paxos_recv_catchup, [PAXOS_CHOSEN_VALUES] = paxos_recv_chosen_values,
		[PAXOS_INSTALL_SNAPSHOT] = paxos_recv_snapshot, [PAXOS_INSTALL_SNAPSHOT_OK] = paxos_recv_snapshot_ok,
		[PAXOS_PREPARE_NOW] = paxos_recv_prepare_now, [PAXOS_HELLO] = paxos_recv_hello,
		[PAXOS_HELLO_OK] = paxos_recv_hello_ok, [PAXOS_SYNC] = paxos_recv_sync, [PAXOS_SYNC_OK] = paxos_recv_sync_ok,
	};

	assert(m->type <= PAXOS_SYNC_OK);
	if (!sane(c, m) || (m->type <= PAXOS_ACCEPTED && paxos_is_late(c, m)) ||
	    ((m->type == PAXOS_PREPARE || m->type == PAXOS_ACCEPT) && paxos_is_stranger(c, m)))
		return;
	if (m->instance && m->type <= PAXOS_CHOSEN)
		paxos_register_recv(c, m);
	else
		of[m->type](c, m);
}

static void tick(struct paxos *c)
{
	paxos_fresh_tick(c);
	paxos_sync_tick(c);
	paxos_synod_tick(c);
	if (c->now_ns >= c->behind.at_ns)
		paxos_behind_tick(c);
	if (c->state != PAXOS_LEADS) {
		if (c->now_ns >= c->election_ns)
			paxos_election_tick(c);
		return;
	}
	paxos_transfer_tick(c);
	if (c->now_ns >= c->heartbeat_at_ns)
		paxos_heartbeat(c);
}

static uint64_t sooner(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static uint64_t deadline(const struct paxos *c)
{
	uint64_t at = sooner(c->behind.at_ns, paxos_synod_deadline(c));

	if (!c->born && c->hello_ns)
		at = sooner(at, c->hello_ns);
	if (c->sync_ns)
		at = sooner(at, c->sync_ns);
	if (c->state == PAXOS_LEADS)
		return sooner(at, paxos_transferring(c) ? sooner(c->transferring.until_ns, c->heartbeat_at_ns)
							: c->heartbeat_at_ns);
	/* A node that does not take part yet has only a leader to forget. */
	return paxos_has_begun(c) || c->leader[0] || paxos_abstains(c) ? sooner(at, c->election_ns) : at;
}

static void check(const struct paxos *c)
{
	assert(c->snapshot.index <= c->chosen);
	assert(c->chosen <= c->slots.in_order);
	assert(c->slots.first <= c->snapshot.index + 1);
	assert(c->durable <= c->record);
	assert(c->state != PAXOS_LEADS || c->slots.in_order == c->slots.last);
	assert(c->state != PAXOS_LEADS || paxos_ballot_cmp(&c->ballot, &c->promised) == 0);
}

static void dispatch(struct paxos *c, const struct paxos_in *in)
{
	switch (in->kind) {
	case PAXOS_TICK:
		tick(c);
		break;
	case PAXOS_RECV:
		recv(c, in->message);
		break;
	case PAXOS_PROPOSE:
		propose(c, in->values, in->count);
		break;
	case PAXOS_READ:
		paxos_read(c);
		break;
	case PAXOS_PERSISTED:
		persisted(c, in->record);
		break;
	case PAXOS_JOIN:
		c->out->refused = paxos_join(c, in->name);
		break;
	case PAXOS_LEAVE:
		c->out->refused = paxos_leave(c, in->name);
		break;
	case PAXOS_TRANSFER:
		c->out->refused = paxos_transfer(c, in->name);
		break;
	case PAXOS_COMPACTED:
		paxos_compacted(c, &in->snapshot, in->first_slot);
		break;
	case PAXOS_INSTALLED:
		paxos_installed(c, &in->snapshot, in->config);
		break;
	case PAXOS_INSTALL_FAILED:
		paxos_install_failed(c);
		break;
	case PAXOS_PEER_DOWN:
		paxos_peer_down(c, in->name);
		break;
	case PAXOS_REGISTER:
		paxos_propose_register(c, in->instance, in->change, in->request);
		break;
	case PAXOS_REGISTER_VALUE:
		paxos_register_value(c, in->request, in->keep);
		break;
	case PAXOS_REGISTER_END:
		paxos_register_end(c, in->request);
		break;
	case PAXOS_PEER_SENDING:
	case PAXOS_PEER_RECEIVING:
		paxos_peer_alive(c, in->name, in->kind == PAXOS_PEER_SENDING);
		break;
	case PAXOS_REGISTER_IN_TRANSIT:
		paxos_synod_in_transit(c);
		break;
	case PAXOS_PROMISE_IN_TRANSIT:
		paxos_promise_in_transit(c, in->name);
		break;
	default:
		assert(!"a kind of input");
	}
}

static void begin(struct paxos *c, struct paxos_out *out, uint64_t now_ns)
{
	memset(out, 0, sizeof(*out));
	c->out = out;
	c->messages = c->acceptances = c->answers = c->tolds = c->tellings = 0;
	c->asked = false;
	if (now_ns > c->now_ns)
		c->now_ns = now_ns;
	if (!c->started)
		paxos_start(c);
}

/* What was told of a message's own lists moved as they grew: it is set at the end. */
static void end(struct paxos *c)
{
	struct paxos_out *out = c->out;

	if (c->asked)
		out->record = ++c->record;
	out->accepted = c->acceptance;
	out->accepted_count = c->acceptances;
	out->registers = c->answer;
	out->register_count = c->answers;
	out->counted = c->counted_out;
	out->messages = c->message;
	out->message_count = c->messages;
	for (size_t i = 0; i < c->messages; i++) {
		if (c->message[i].type == PAXOS_PROMISE && c->message[i].count)
			c->message[i].values = c->told;
		if (c->message[i].type == PAXOS_SYNC_OK && c->message[i].count)
			c->message[i].registers = c->telling;
	}
	out->chosen_upto = c->chosen;
	out->deadline_ns = deadline(c);
	c->out = NULL;
}

void paxos_step(struct paxos *c, const struct paxos_in *in, struct paxos_out *out)
{
	struct paxos_ballot promised = c->promised;
	paxos_slot chosen = c->chosen;

	begin(c, out, in->now_ns);
	dispatch(c, in);
	assert(paxos_ballot_cmp(&c->promised, &promised) >= 0);
	assert(c->chosen >= chosen);
	check(c);
	end(c);
}
