/* paxos_driver: implements protocol.h for Paxos.  Each event is one step of the core, whose outputs run in order. */
#include "lib/node/paxos/driver.h"
#include "lib/base/err.h"
#include "lib/node/paxos/inside.h"

#include <assert.h>
#include <stdio.h>

_Static_assert((int)EVENT_PEER_DOWN == (int)PAXOS_PEER_DOWN && (int)EVENT_PERSISTED == (int)PAXOS_PERSISTED, "events are inputs of the core");
_Static_assert((int)IS_LEARNER == (int)PAXOS_IS_LEARNER && (int)IS_LEADER == (int)PAXOS_IS_LEADER, "and roles its roles");
_Static_assert((int)REFUSED_LAST_PROPOSER == (int)PAXOS_LAST_PROPOSER, "and refusals its refusals");

static const uint64_t WAITING_NS = 3 * UINT64_C(1000000000);    /* before a new node logs whom it waits for */
static const uint64_t HELLO_EVERY_NS = 20 * UINT64_C(1000000);

/* --- Persist --- */

struct store_pos paxos_driver_record(struct paxos_driver *d, struct buf *begin, struct wire_text text)
{
	struct store_part part[3] = { { begin->at, begin->len }, { text.p, text.len }, { "}", 1 } };

	return node_record(d->node, part, 3);
}

void paxos_driver_hold(struct paxos_driver *d, struct store_pos pos)
{
	d->held = store_pos_older(d->held, pos);
}

struct wire_text paxos_driver_text(struct paxos_driver *d, paxos_slot slot)
{
	struct gap *gap;

	if (slot <= d->last)
		return node_entry(d->node, slot);
	gap = gaps_find(&d->gaps, slot);
	assert(gap);
	return (struct wire_text){ gap->text, gap->len };
}

static void persist(struct paxos_driver *d, const struct paxos_in *in, const struct paxos_out *out)
{
	/* Once the quorums are recorded, different options only request a change: see lib/core/paxos/extensions/roles.h. */
	if (!d->has_quorums && (d->may_vote || out->votes || (paxos_last_slot(d->core) && (d->joins || d->needs_readmission)))) {
		d->has_quorums = true;
		paxos_record_incarnation(d);
	}
	if (out->promise)
		paxos_record_promised(d);
	paxos_record_reserved(d, out->reserve_round);
	paxos_record_reserved(d, out->reserve_register_round);
	for (size_t i = 0; i < out->counted_count; i++)
		paxos_record_counted(d, &out->counted[i]);
	/* An election waits for these records. */
	if (out->promise || out->counted_count)
		node_vote_recorded(d->node);
	if (out->votes) {
		d->may_vote = true;
		paxos_record_votes(d);
	}
	paxos_driver_accept(d, in, out);
	for (size_t i = 0; i < out->register_count; i++)
		if (out->registers[i].kind == PAXOS_REGISTER_PERSIST)
			paxos_driver_register_persist(d, in, &out->registers[i]);
	/* This record follows the registers, so that a torn write cannot leave it without them. */
	if (out->synced) {
		paxos_record_synced(d);
		d->synced_records = node_records(d->node);
	}
	if (out->record)
		buf_add(&d->pending, &(struct pending_step){ out->record, node_records(d->node) }, sizeof(struct pending_step));
}

/* --- A step --- */

/* Logs once which nodes a new node waits for, to help an operator who has started only some initial members. */
static void warn_of_waiting(struct paxos_driver *d)
{
	const char *name = paxos_unheard(d->core, 0);

	if (!name || node_now(d->node) - d->begun_ns < WAITING_NS)
		return;
	d->logged_waiting = true;
	d->text.len = 0;
	for (size_t i = 0; name; name = paxos_unheard(d->core, ++i))
		buf_printf(&d->text, "%s'%s'", i ? ", " : "", name);
	warn("node '%s' has an empty directory and does not vote until it hears from %.*s, "
	     "in case it has voted before; for a member that has never run, see --founding",
	     node_id(d->node), (int)d->text.len, d->text.at);
}

static void warn_of_conflict(struct paxos_driver *d)
{
	const char *name = paxos_quorums_conflict(d->core), *id = node_id(d->node);

	if (!name || d->logged_conflict || node_now(d->node) - d->begun_ns < WAITING_NS)
		return;
	d->logged_conflict = true;
	if (strcmp(name, id) != 0) {
		warn("node '%s' does not vote: its quorum options differ from those of '%s'", id, name);
		d->logged_waiting = true;
	} else {
		warn("node '%s' uses the cluster's quorums: its own options apply once all members have them", id);
	}
}

/* Logs once why a node that lost its disk does not vote.  That is normal for a joiner, which logs nothing. */
static void warn_of_votes(struct paxos_driver *d)
{
	bool forgot = paxos_forgot(d->core);

	if (forgot && !d->needs_readmission && !d->joins)
		warn("node '%s' has lost its directory or missed the cluster's first start: "
		     "it does not vote until the other members re-admit it", node_id(d->node));
	d->needs_readmission = forgot;
	warn_of_conflict(d);
	if (!d->logged_waiting && !d->may_vote && !d->joins)
		warn_of_waiting(d);
}

/* A new incarnation must be durable before peers see it, or an early crash would look like a lost disk. */
static void begin(struct paxos_driver *d)
{
	if (!d->named) {
		d->incarnation = paxos_new_incarnation(d->node);
		paxos_load_incarnation(d->core, d->incarnation);
		paxos_record_incarnation(d);
		d->incarnation_records = node_records(d->node);
	}
	d->begun = true;
	d->begun_ns = node_now(d->node);
}

/* A new leader fills the slots that no promise had with no-ops.  Nothing was chosen from the first of them on. */
static paxos_slot last_inherited(const struct paxos_driver *d, const struct paxos_out *out)
{
	for (size_t i = 0; i < out->accepted_count; i++)
		if (out->accepted[i].kind == PAXOS_ACCEPT_NOOP)
			return out->accepted[i].slot - 1;
	return d->last;
}

static void report_progress(struct paxos_driver *d, const struct paxos_message *m, const struct paxos_out *out)
{
	struct paxos_ballot promised = paxos_promised(d->core);
	bool leads = paxos_role(d->core) == PAXOS_IS_LEADER;
	bool level = m && !m->instance && (m->type == PAXOS_ACCEPT || m->type == PAXOS_CHOSEN) &&
		     !paxos_ballot_cmp(&m->ballot, &promised) && out->chosen_upto >= m->upto;

	node_progressed(d->node, &(struct progress){
		.term = promised.round, .proposer = promised.node, .commit = out->chosen_upto,
		.inherited = last_inherited(d, out),
		.leads = leads, .caught_up = out->chosen_upto && (level || (leads && out->chosen_upto >= node_lineage_start(d->node))),
		.alone = paxos_config_latest(d->core)->count == 1,
	});
}

void paxos_driver_step(struct paxos_driver *d, struct paxos_in *in, struct paxos_out *out)
{
	const struct paxos_message *m = in->message;

	if (!d->begun)
		begin(d);
	if (in->kind == PAXOS_INSTALLED || in->kind == PAXOS_INSTALL_FAILED)
		d->installing = false;
	in->now_ns = node_now(d->node);
	paxos_step(d->core, in, out);
	persist(d, in, out);
	report_progress(d, m, out);
	for (size_t i = 0; i < out->message_count; i++)
		paxos_driver_send(d, &out->messages[i]);
	node_stepped(d->node, &(struct stepped){
		.commit = out->chosen_upto, .reads_confirmed = out->reads_confirmed, .read_index = out->read_slot,
		.reads_lost = out->reads_lost, .config_changed = out->config_changed, .transfer_failed = out->transfer_failed,
		.leads = paxos_role(d->core) == PAXOS_IS_LEADER, .leader = paxos_leader(d->core),
		.epoch = paxos_ballot(d->core).round, .deadline_ns = out->deadline_ns,
		.cause = in->kind < PAXOS_PEER_SENDING ? (enum event_kind)in->kind : EVENT_PEER_SENDING,
		.peer = m ? m->peer : "",
		.is_reply = m && (m->type == PAXOS_ACCEPTED || m->type == PAXOS_PROMISE || m->type == PAXOS_NACK),
		.term = paxos_promised(d->core).round, .candidate = paxos_role(d->core) == PAXOS_IS_CANDIDATE,
		.config_pending = paxos_config_latest(d->core) != paxos_config_chosen(d->core),
		.flexible = !paxos_quorums_are_majorities(paxos_quorums_now(d->core)),
	});
	for (size_t i = 0; i < out->register_count; i++)
		if (out->registers[i].kind != PAXOS_REGISTER_PERSIST)
			paxos_driver_propose_told(d, in, &out->registers[i]);
	warn_of_votes(d);
	/* This runs nested steps, which is safe because the caller reads only by-value fields of `out`. */
	paxos_driver_propose_decide(d);
}

/* --- Events --- */

static bool header_fits(const struct paxos_driver *d, const struct paxos_message *m)
{
	struct wire_text header = node_chunk_header(d->node);
	struct paxos_snapshot snapshot;
	struct paxos_config config;

	return header.len && paxos_header_parse(header, &snapshot, &config) && snapshot.index == m->last_included_index &&
	       config.count > 0;
}

/* True if the node has accepted nothing and none of its promises has counted, so it may join any cluster. */
static bool is_blank(const struct paxos_driver *d)
{
	return !paxos_last_slot(d->core) && !d->gaps.count && !d->regs.count && !d->installing && !paxos_votes(d->core);
}

static bool is_from_leader(const struct paxos_message *m)
{
	return !m->instance && (m->type == PAXOS_ACCEPT || m->type == PAXOS_CHOSEN || m->type == PAXOS_INSTALL_SNAPSHOT);
}

/*
 * A blank node cannot tell a late message of a former cluster from a message of the cluster that it will join.  So it
 * stores nothing until it receives the start of a log or a snapshot.  False: drop the message.
 */
static bool screen_while_blank(const struct paxos_driver *d, struct paxos_message *m)
{
	if (!d->may_vote && m->instance)
		return false;
	if (m->type == PAXOS_ACCEPT && m->count && m->slot > 1) {
		m->type = PAXOS_CHOSEN;         /* a heartbeat: the leader will find the values missing */
		m->slot = m->count = 0;
	}
	/* The core would remember the sender's incarnation, and reject every other incarnation of that name. */
	if (m->type == PAXOS_PREPARE || (m->type == PAXOS_ACCEPT && !m->count))
		m->incarnation = 0;
	return true;
}

/* False if this node has counted another directory of the sender. */
static bool is_familiar(const struct paxos_driver *d, const struct paxos_message *m)
{
	struct paxos_member known;

	for (size_t i = 0; m->incarnation && paxos_counted_at(d->core, i, &known); i++)
		if (!strcmp(known.name, m->peer) && known.incarnation != m->incarnation)
			return false;
	return true;
}

/*
 * Two clusters that have no id yet differ only in their incarnations, for example two restores of one backup.  A node
 * that is not born has verified none of those.  With an id and entries, node_knows rejects a sender without an id.
 */
static bool admits(struct paxos_driver *d, const struct wire_line *line, struct paxos_message *m)
{
	bool admitted;

	if ((is_blank(d) || !identity_is_id(node_cluster_id(d->node))) && m->type != PAXOS_HELLO &&
	    m->type != PAXOS_HELLO_OK && node_sender(line) == IDENTITY_FOUNDING &&
	    !((d->may_vote || paxos_votes(d->core)) && is_familiar(d, m)))
		return false;
	d->message = m;
	admitted = node_knows(d->node, line, is_blank(d), is_from_leader(m));
	d->message = NULL;
	return admitted && (!is_blank(d) || screen_while_blank(d, m));
}

/* A born node adopts an id from an initial member, if neither of the two has counted another directory of the other. */
static bool same_cluster(void *p, bool from_member, bool from_leader)
{
	struct paxos_driver *d = p;
	const struct paxos_message *m = d->message;
	const struct paxos_config *config = paxos_config_chosen(d->core);
	struct paxos_message hello = { .type = PAXOS_HELLO, .incarnation = d->incarnation };

	if (!d->may_vote)
		return from_leader;
	if (m && m->type == PAXOS_HELLO_OK && m->round == d->incarnation)
		return from_member && !m->stranger && is_familiar(d, m);
	if (node_now(d->node) < d->hello_ns)
		return false;
	d->hello_ns = node_now(d->node) + HELLO_EVERY_NS;
	for (uint32_t i = 0; i < config->count; i++) {
		memcpy(hello.peer, config->member[i].name, sizeof(hello.peer));
		if (strcmp(hello.peer, node_id(d->node)) != 0)
			paxos_driver_send(d, &hello);
	}
	return false;
}

static void receive_message(struct paxos_driver *d, const struct wire_line *line, struct outcome *o)
{
	struct paxos_message m;
	struct wire_value data = { 0 };
	struct paxos_out out;

	o->unknown = !paxos_body_parse(d->names, line, &m, &d->in, &data, &o->why);
	if (o->unknown || o->why || !admits(d, line, &m) || !paxos_driver_agrees(d, line, &m))
		return;
	if (!paxos_driver_has_room(d, &m))
		return;
	if (m.type == PAXOS_SYNC_OK)
		paxos_driver_gathered(d, &m);
	/* A page for a backup would restart the core's own series of pages. */
	if (m.type == PAXOS_SYNC_OK && m.round)
		return;
	if (m.type == PAXOS_HELLO || m.type == PAXOS_HELLO_OK)
		node_heard_version(d->node, line);
	m.data_bytes = node_take_chunk(d->node, &data);
	paxos_driver_step(d, &(struct paxos_in){ .kind = PAXOS_RECV, .message = &m }, &out);
	if (!out.chunk)
		return;
	d->installing = m.done;
	if (!(m.offset || header_fits(d, &m)) ||
	    !node_snapshot_receive(d->node, m.last_included_index, m.offset, m.done))
		paxos_driver_step(d, &(struct paxos_in){ .kind = PAXOS_INSTALL_FAILED }, &out);
}

/* Returns the last step whose records are durable, or 0. A slot number would not do: slots are written in any order. */
static uint64_t durable_step(struct paxos_driver *d)
{
	struct pending_step step;
	uint64_t record = 0;

	while (d->pending.len) {
		memcpy(&step, d->pending.at, sizeof(step));
		if (step.count > node_records_durable(d->node))
			break;
		record = step.record;
		buf_drop(&d->pending, sizeof(step));
	}
	/* Without pending records there may be no further flush, which would release the old segments. */
	d->held_before = node_records_durable(d->node) < node_records(d->node) ? d->held : (struct store_pos){ 0 };
	d->held = (struct store_pos){ 0 };
	return record;
}

static void installed(struct paxos_driver *d, const struct event *e)
{
	struct paxos_config config;
	struct paxos_in in = { .kind = PAXOS_INSTALLED, .snapshot.bytes = e->snapshot.bytes, .config = &config };
	struct paxos_out out;

	if (!paxos_header_parse(e->snapshot.header, &in.snapshot, &config)) {
		in = (struct paxos_in){ .kind = PAXOS_INSTALL_FAILED };
	} else {
		if (d->last < in.snapshot.index) {
			node_reset(d->node, in.snapshot.index);
			d->last = in.snapshot.index;
		}
		paxos_driver_fill(d);
		d->values_count = 0;
	}
	paxos_driver_step(d, &in, &out);
}

/* Sets the text of the refusals that only Paxos has. */
static void refuse(struct outcome *o, const struct paxos_out *out, const char *name)
{
	if (out->refused == PAXOS_MISSING)
		snprintf(o->text, sizeof(o->text),
			 "the remaining members need '%s' for a quorum, but it is unreachable or has lost its disk",
			 out->missing);
	else if (out->refused == PAXOS_LAST_PROPOSER)
		snprintf(o->text, sizeof(o->text), "'%s' cannot leave: no other reachable member can be the leader", name);
	else if (out->refused == PAXOS_LOG_FULL)
		snprintf(o->text, sizeof(o->text), "the log has reached slot 2^53");
	else
		return;
	o->why = o->text;
}

/* Without a leader, the only long messages in LANE_ENTRIES are promises. */
static enum paxos_in_kind input_for_fragment(const struct paxos_driver *d, const struct event *e)
{
	if (!*paxos_leader(d->core) && e->fragment.lanes & 1U << LANE_ENTRIES)
		return PAXOS_PROMISE_IN_TRANSIT;
	return e->kind == EVENT_PEER_SENDING ? PAXOS_PEER_SENDING : PAXOS_PEER_RECEIVING;
}

static void event(void *p, const struct event *e, struct outcome *o)
{
	struct paxos_driver *d = p;
	struct paxos_in in = { .kind = (enum paxos_in_kind)e->kind };
	struct paxos_out out;

	paxos_driver_propose_shed(d);
	switch (e->kind) {
	case EVENT_START:
		/* An incarnation needs the time, which lockstep gets from the first line; --founding reads none. */
		if (!d->founding && !node_now(d->node))
			return;
		in.kind = PAXOS_TICK;
		break;
	case EVENT_TICK:
		paxos_driver_propose_expire(d);
		break;
	case EVENT_MESSAGE:
		receive_message(d, e->line, o);
		return;
	case EVENT_PROPOSE:
		paxos_payload_clear(&d->own);
		for (size_t i = 0; i < e->commands.count; i++)
			paxos_payload_add_command(&d->own, e->commands.text[i]);
		in.values = d->own.value;
		in.count = (uint32_t)e->commands.count;
		break;
	case EVENT_PERSISTED:
		in.record = durable_step(d);
		if (!in.record)
			return;
		break;
	case EVENT_JOIN:
	case EVENT_LEAVE:
	case EVENT_TRANSFER:
	case EVENT_PEER_DOWN:
		in.name = e->name;
		break;
	case EVENT_PEER_SENDING:
	case EVENT_PEER_RECEIVING:
		if (d->proposals.count && e->fragment.lanes & 1U << LANE_OTHER)
			paxos_driver_step(d, &(struct paxos_in){ .kind = PAXOS_REGISTER_IN_TRANSIT }, &out);
		in.kind = input_for_fragment(d, e);
		in.name = e->fragment.peer;
		break;
	case EVENT_COMPACTED:
		in.first_slot = e->snapshot.first;
		in.snapshot = (struct paxos_snapshot){ .index = e->snapshot.index, .bytes = e->snapshot.bytes };
		break;
	case EVENT_INSTALLED:
		installed(d, e);
		return;
	case EVENT_ROTATED:
		paxos_record_state(d);
		paxos_driver_register_move(d);
		return;
	case EVENT_REQUEST:
		paxos_driver_request(d, e);
		return;
	case EVENT_READ:
	case EVENT_INSTALL_FAILED:
		break;
	}
	paxos_driver_step(d, &in, &out);
	o->refused = (enum refusal)out.refused;
	o->number = e->kind == EVENT_READ ? out.read : out.propose_first;
	refuse(o, &out, in.name);
}

/* --- Status --- */

static bool snapshot_header(void *p, uint64_t index, struct buf *b)
{
	const struct paxos_config *config = paxos_config_at(((struct paxos_driver *)p)->core, index);

	buf_puts(b, "\"last_included_index\":");
	buf_u64(b, index);
	buf_putc(b, ',');
	paxos_config_write_fields(b, config);
	return config->count > 0;
}

static struct store_pos keep_from(void *p)
{
	const struct paxos_driver *d = p;
	struct store_pos pos = store_pos_older(gaps_oldest(&d->gaps), store_pos_older(d->held, d->held_before));

	return d->regs.oldest ? store_pos_older(pos, d->regs.oldest->pos) : pos;
}

static bool stays_learner(void *p, const char *name)
{
	const struct paxos_driver *d = p;
	struct paxos_progress is;

	return paxos_progress(d->core, name, &is) ? is.stays_learner : !strcmp(paxos_leader(d->core), name);
}

static bool can_elect(void *p, uint64_t set)
{
	return paxos_suffices(((struct paxos_driver *)p)->core, set);
}

const struct protocol paxos_protocol = {
	.name = "paxos", .term_name = "ballot", .can_elect = can_elect, .own_requests = { "propose", "change" },
	.open = paxos_driver_open, .close = paxos_driver_close, .load_snapshot = paxos_driver_load_snapshot,
	.load_record = paxos_driver_load_record, .entry_of = paxos_driver_entry_of, .event = event,
	.record_end = ",\"reserved\":0}", .load_commit = paxos_driver_load_commit,
	.alone = paxos_driver_alone, .same_cluster = same_cluster,
	.beside = paxos_driver_beside, .own_request_cost = paxos_driver_request_cost, .registers = paxos_driver_registers,
	.may_retire = paxos_driver_may_retire, .snapshot_header = snapshot_header, .keep_from = keep_from,
	.stays_learner = stays_learner, .members = paxos_driver_members, .standing = paxos_driver_standing,
};
