/*
 * raft_driver: implements protocol.h for Raft.  Each event is one step of the core, whose outputs run in order.
 *
 * Records in the log:
 *     {"index":7,"term":2,"command":{...}}   an entry; it replaces any earlier entries from its index on
 *     {"term":2,"voted_for":"n1"}            the hard state; voted_for is null if there is no vote
 *     {"truncate":8}                         removes the entries from index 8 on, which a snapshot contradicts
 *     {"incarnation":5}                      this directory's own incarnation; it precedes the other records
 *     {"votes":true}                         this directory votes; false: a former one did; it awaits re-admission
 *     {"met":"n2","incarnation":5}           that incarnation of n2 takes part, or may have
 *
 * The last three end in "truncate":0, which has no effect.
 */
#include "cmd/raft-node/driver.h"
#include "lib/node/command.h"
#include "cmd/raft-node/inside.h"

#include <stdio.h>

static_assert((int)EVENT_PEER_DOWN == (int)RAFT_PEER_DOWN && (int)EVENT_PERSISTED == (int)RAFT_PERSISTED, "events are inputs of the core");
static_assert((int)IS_LEARNER == (int)RAFT_LEARNER && (int)IS_LEADER == (int)RAFT_LEADER, "and roles its roles");
static_assert((int)REFUSED_MISSING == (int)RAFT_MISSING, "and refusals its refusals");

/* --- Persist --- */

static void put_text(struct raft_driver *d)
{
	node_record(d->node, &(struct store_part){ d->text.at, d->text.len }, 1);
}

static void put_state(struct raft_driver *d)
{
	const char *vote = raft_voted_for(d->core);
	struct buf *b = &d->text;

	b->len = 0;
	buf_puts(b, "{\"term\":");
	buf_u64(b, raft_current_term(d->core));
	buf_puts(b, ",\"voted_for\":");
	if (*vote)
		wire_put_string(b, vote, strlen(vote));
	else
		buf_puts(b, "null");
	buf_putc(b, '}');
	put_text(d);
}

/* A node that does not know the other fields of such a record reads it as a truncation of nothing. */
#define OLD_END ",\"truncate\":0}"

static void put_incarnation(struct raft_driver *d)
{
	node_record_number(d->node, "{\"incarnation\":", d->incarnation, OLD_END);
}

static void put_votes(struct raft_driver *d)
{
	const char *text = raft_votes(d->core) ? "{\"votes\":true" OLD_END : "{\"votes\":false" OLD_END;

	node_record(d->node, &(struct store_part){ text, strlen(text) }, 1);
}

static void put_met(struct raft_driver *d, const struct raft_member *met)
{
	d->text.len = 0;
	buf_puts(&d->text, "{\"met\":");
	wire_put_string(&d->text, met->name, strlen(met->name));
	buf_puts(&d->text, ",\"incarnation\":");
	buf_u64(&d->text, met->incarnation);
	buf_puts(&d->text, OLD_END);
	put_text(d);
}

static void put_entry(struct raft_driver *d, raft_index index, raft_term term, struct wire_text command)
{
	char begin[RAFT_RECORD_BEGIN_BYTES];
	struct store_part part[3] = {
		{ begin, raft_record_begin(begin, index, term) }, { command.p, command.len }, { "}", 1 },
	};

	if (command_is_mark(command))
		node_marked(d->node, command);
	node_append(d->node, index, part, 3, 1);
}

static void put_entries(struct raft_driver *d, const struct raft_out *out, const struct raft_texts *texts, bool proposed)
{
	for (uint32_t i = 0; i < out->append_count; i++) {
		size_t at = out->append_offset + i;

		put_entry(d, out->append_first + i, proposed ? out->append_term : texts->entry[at].term, texts->text[at]);
	}
}

static void persist(struct raft_driver *d, const struct raft_in *in, const struct raft_out *out)
{
	if (out->met)
		put_met(d, out->met);
	if (out->votes)
		put_votes(d);
	if (out->hard_state) {
		put_state(d);
		node_vote_recorded(d->node);
	}
	/* After a snapshot is installed, installed() resets the whole log instead. */
	if (out->truncate_from && in->kind != RAFT_INSTALLED) {
		node_truncate(d->node, out->truncate_from);
		d->entries_count = 0;
	}
	switch (out->append) {
	case RAFT_APPEND_NONE:
		return;
	case RAFT_APPEND_INPUT:
		put_entries(d, out, in->kind == RAFT_PROPOSE ? &d->own : &d->in, in->kind == RAFT_PROPOSE);
		return;
	case RAFT_APPEND_NOOP:
		put_entry(d, out->append_first, out->append_term, (struct wire_text){ "{\"type\":\"noop\"}", 15 });
		return;
	case RAFT_APPEND_CONFIG:
		d->text.len = 0;
		raft_config_write(&d->text, out->append_config);
		put_entry(d, out->append_first, out->append_term, (struct wire_text){ d->text.at, d->text.len });
		return;
	}
}

/* --- A step --- */

static uint64_t missing_entry(void *p)
{
	const struct raft_driver *d = p;

	return d->gap ? d->loaded_last + 1 : 0;
}

/* A directory without an incarnation gets one here, and keeps its vote. */
static void begin(struct raft_driver *d)
{
	d->begun = true;
	d->begun_ns = node_now(d->node);
	if (identity_is_id(node_cluster_id(d->node)))
		raft_load_established(d->core);
	d->voted = d->is_volatile || (d->named ? raft_votes(d->core) : d->stored);
	if (d->named || d->is_volatile)
		return;
	d->incarnation = raft_new_incarnation(d->node);
	raft_load_incarnation(d->core, d->incarnation);
	put_incarnation(d);
	if (!d->stored)
		return;
	raft_load_votes(d->core, true);
	put_votes(d);
}

/* A leader's commit index is recent only once it covers an entry of the leader's term (Raft, section 8). */
static void report_progress(struct raft_driver *d, const struct raft_message *m, const struct raft_out *out)
{
	raft_term term = raft_current_term(d->core);
	bool leads = raft_role(d->core) == RAFT_LEADER;
	bool level = m && m->type == RAFT_APPEND_ENTRIES && m->term == term && out->commit_index >= m->leader_commit;

	node_progressed(d->node, &(struct progress){
		.term = term, .proposer = "", .commit = out->commit_index, .inherited = out->append_first - 1, .leads = leads,
		.caught_up = (leads || level) && raft_term_at(d->core, out->commit_index) == term,
		.alone = raft_config_latest(d->core)->count == 1,
	});
}

static enum event_kind cause_of(enum raft_in_kind kind)
{
	if (kind == RAFT_RESIGN)
		return EVENT_RESIGN;
	return kind <= RAFT_PEER_DOWN ? (enum event_kind)kind : EVENT_PEER_SENDING;
}

static void step(struct raft_driver *d, struct raft_in *in, struct raft_out *out)
{
	const struct raft_message *m = in->message;

	if (!d->begun)
		begin(d);
	if (!d->voted) {
		raft_postpone_founding(d->core, node_postpones_founding(d->node));
		raft_listen_for_later_members(d->core, node_may_have_later_members(d->node));
	}
	in->now_ns = node_now(d->node);
	raft_step(d->core, in, out);
	persist(d, in, out);
	report_progress(d, m, out);
	for (size_t i = 0; i < out->message_count; i++)
		raft_driver_send(d, &out->messages[i]);
	node_stepped(d->node, &(struct stepped){
		.commit = out->commit_index, .reads_confirmed = out->reads_confirmed, .read_index = out->read_index,
		.reads_lost = out->reads_lost, .config_changed = out->config_changed, .transfer_failed = out->transfer_failed,
		.leads = raft_role(d->core) == RAFT_LEADER, .leader = raft_leader(d->core), .epoch = raft_current_term(d->core),
		.deadline_ns = out->deadline_ns, .cause = cause_of(in->kind),
		.peer = m ? m->peer : "",
		.is_reply = m && (m->type == RAFT_APPEND_ENTRIES_OK || m->type == RAFT_REQUEST_VOTE_OK ||
				  m->type == RAFT_INSTALL_SNAPSHOT_OK),
		.term = raft_current_term(d->core), .candidate = raft_role(d->core) == RAFT_CANDIDATE,
		.config_pending = raft_config_latest(d->core) != raft_config_committed(d->core),
	});
	raft_driver_report(d);
	if (out->lost)
		node_report_lost_entries(out->lost);
}

/* --- Events --- */

/* The core of a follower takes each fragment of its last leader for a heartbeat. */
static bool is_sign_of_life(const struct raft_driver *d, const struct event *e)
{
	if (e->kind == EVENT_PEER_RECEIVING)
		return e->fragment.lanes & 1U << LANE_ENTRIES;
	return e->fragment.peer_leads || raft_role(d->core) == RAFT_LEADER;
}

static bool header_fits(const struct raft_driver *d, const struct raft_message *m)
{
	struct wire_text header = node_chunk_header(d->node);
	struct raft_snapshot snapshot;
	struct raft_config config;

	return header.len && raft_header_read(header, &snapshot, &config) &&
	       snapshot.index == m->last_included_index && snapshot.term == m->last_included_term;
}

static void take_chunk(struct raft_driver *d, const struct raft_message *m)
{
	struct raft_out out;

	bool fits = m->offset || header_fits(d, m);

	/* Truncate the entries that contradict the snapshot before the snapshot gets its final name. */
	if (fits && m->done && raft_last_index(d->core) > m->last_included_index &&
	    raft_term_at(d->core, m->last_included_index) != m->last_included_term)
		node_record_number(d->node, "{\"truncate\":", m->last_included_index + 1, "}");
	if (!fits || !node_snapshot_receive(d->node, m->last_included_index, m->offset, m->done))
		step(d, &(struct raft_in){ .kind = RAFT_INSTALL_FAILED }, &out);
}

static void take_message(struct raft_driver *d, const struct wire_line *line, struct outcome *o)
{
	struct raft_message m;
	struct wire_value data = {};
	struct raft_out out;

	o->unknown = !raft_body_read(d->names, line, &m, &d->in, &data, &o->why);
	if (o->unknown || o->why || !raft_driver_admits(d, line, &m) || !raft_driver_agrees(d, line, &m))
		return;
	node_snapshot_heard(d->node, m.peer);
	m.data_bytes = node_take_chunk(d->node, &data);
	step(d, &(struct raft_in){ .kind = RAFT_RECV, .message = &m }, &out);
	if (out.chunk)
		take_chunk(d, &m);
	if (m.type == RAFT_APPEND_ENTRIES_OK && !m.success)
		raft_driver_note_refusal(d, m.peer);
}

/* After the snapshot, the log either restarts empty or keeps the existing entries that follow the snapshot. */
static void installed(struct raft_driver *d, const struct event *e)
{
	struct raft_config config;
	struct raft_in in = { .kind = RAFT_INSTALLED, .snapshot.bytes = e->snapshot.bytes, .config = &config };
	struct raft_out out;

	if (!raft_header_read(e->snapshot.header, &in.snapshot, &config))
		in = (struct raft_in){ .kind = RAFT_INSTALL_FAILED };
	step(d, &in, &out);
	if (in.kind == RAFT_INSTALL_FAILED)
		return;
	d->entries_count = 0;
	if (raft_first_index(d->core) > raft_last_index(d->core))
		node_reset(d->node, raft_last_index(d->core));
}

/* Repeats in a new segment all state other than entries, so that older segments can be deleted. */
static void put_all(struct raft_driver *d)
{
	const struct raft_member *met;

	if (d->incarnation)
		put_incarnation(d);
	if (d->incarnation && (raft_votes(d->core) || raft_forgot(d->core)))
		put_votes(d);
	for (size_t i = 0; (met = raft_met_at(d->core, i)); i++)
		put_met(d, met);
	put_state(d);
}

static void event(void *p, const struct event *e, struct outcome *o)
{
	struct raft_driver *d = p;
	struct raft_in in = { .kind = (enum raft_in_kind)e->kind };
	struct raft_out out;

	switch (e->kind) {
	case EVENT_START:
		/* A new incarnation depends on the time, which in lockstep comes with the first line. */
		if (!d->named && !d->is_volatile && !node_now(d->node))
			return;
		in.kind = RAFT_TICK;
		break;
	case EVENT_MESSAGE:
		take_message(d, e->line, o);
		return;
	case EVENT_PROPOSE:
		raft_texts_clear(&d->own);
		for (size_t i = 0; i < e->commands.count; i++)
			raft_texts_add_command(&d->own, e->commands.text[i]);
		in.entries = d->own.entry;
		in.count = (uint32_t)e->commands.count;
		break;
	case EVENT_PERSISTED:
		in.index = e->index;
		break;
	case EVENT_JOIN:
	case EVENT_LEAVE:
	case EVENT_TRANSFER:
	case EVENT_PEER_DOWN:
		in.name = e->name;
		break;
	case EVENT_COMPACTED:
		in.first_index = e->snapshot.first;
		in.snapshot = (struct raft_snapshot){
			.index = e->snapshot.index, .term = raft_term_at(d->core, e->snapshot.index), .bytes = e->snapshot.bytes,
		};
		break;
	case EVENT_INSTALLED:
		installed(d, e);
		return;
	case EVENT_ROTATED:
		put_all(d);
		return;
	case EVENT_PEER_SENDING:
	case EVENT_PEER_RECEIVING:
		if (!is_sign_of_life(d, e))
			return;
		in.kind = e->kind == EVENT_PEER_SENDING ? RAFT_PEER_SENDING : RAFT_PEER_RECEIVING;
		in.name = e->fragment.peer;
		break;
	case EVENT_RESIGN:
		in.kind = RAFT_RESIGN;
		in.name = e->name;
		break;
	case EVENT_TICK:
	case EVENT_READ:
	case EVENT_INSTALL_FAILED:
		break;
	case EVENT_REQUEST:             /* Raft has no requests of its own */
		return;
	}
	step(d, &in, &out);
	o->refused = (enum refusal)out.refused;
	o->number = in.kind == RAFT_READ ? out.read : out.append_first;
	if (out.refused == RAFT_LOG_FULL)
		o->why = "the log has reached index 2^53";
	if (out.refused == RAFT_MISSING) {
		snprintf(o->text, sizeof(o->text),
			 "the remaining members need '%s' for a quorum, but it is unreachable", out.missing);
		o->why = o->text;
	}
}

/* Appends a configuration with this node as the only voter, as the leader of a new term could have done. */
static uint64_t alone(void *p)
{
	struct raft_driver *d = p;
	struct raft_config config = { .count = 1, .member[0] = { .voter = true, .incarnation = d->incarnation } };
	raft_index last = raft_last_index(d->core);
	raft_term term = raft_current_term(d->core), newest = raft_term_at(d->core, last);
	const struct raft_config *latest = raft_config_latest(d->core);

	if (latest->count == 1 && !strcmp(latest->member[0].name, node_id(d->node)))
		return 0;
	node_new_cluster(d->node);
	snprintf(config.member[0].name, sizeof(config.member[0].name), "%s", node_id(d->node));
	d->text.len = 0;
	raft_config_write(&d->text, &config);
	put_entry(d, last + 1, (term > newest ? term : newest) + 1, (struct wire_text){ d->text.at, d->text.len });
	return last + 1;
}

/* --- Status --- */

static bool snapshot_header(void *p, uint64_t index, struct buf *b)
{
	struct raft_driver *d = p;
	const struct raft_config *config = raft_config_at(d->core, index);

	buf_puts(b, "\"last_included_index\":");
	buf_u64(b, index);
	buf_puts(b, ",\"last_included_term\":");
	buf_u64(b, raft_term_at(d->core, index));
	buf_putc(b, ',');
	raft_config_lists(b, config);
	return config->count > 0;
}

static void request_readmission(void *p, const char *leader)
{
	struct raft_driver *d = p;
	struct raft_message hello = { .type = RAFT_HELLO, .incarnation = d->incarnation, .forgot = true, .after_persist = true };

	snprintf(hello.peer, sizeof(hello.peer), "%s", leader);
	raft_driver_send(d, &hello);
}

static const char *unheard(void *p, size_t position)
{
	const struct raft_driver *d = p;

	return d->voted ? nullptr : raft_unheard(d->core, position);
}

static void members(void *p, struct members *all)
{
	memcpy(all, raft_config_committed(((struct raft_driver *)p)->core), sizeof(*all));
}

/* True for a member that does not vote in both the newest and the committed configuration.  Raft promotes all learners. */
static bool awaits_vote(struct raft_driver *d)
{
	const struct member *self;
	struct members all;

	memcpy(&all, raft_config_latest(d->core), sizeof(all));
	if (!members_find(&all, node_id(d->node)))
		return false;
	members(d, &all);
	self = members_find(&all, node_id(d->node));
	return raft_role(d->core) == RAFT_LEARNER || !self || !self->voter ||
	       (self->incarnation ? self->incarnation != d->incarnation : !raft_votes(d->core));
}

static void standing(void *p, struct standing *s)
{
	const struct raft *r = ((struct raft_driver *)p)->core;
	const char *vote = raft_voted_for(r);

	s->role = (enum role)raft_role(r);
	s->commit = raft_commit_index(r);
	s->first = raft_first_index(r);
	s->last = raft_last_index(r);
	s->last_term = raft_term_at(r, s->last);
	s->snapshot = raft_snapshot_index(r);
	s->own = json_pack("{s:I,s:s?}", "term", (json_int_t)raft_current_term(r), "voted_for", *vote ? vote : nullptr);
	if (awaits_vote(p))
		s->more = json_pack("{s:b}", "awaits_vote", true);
	memcpy(&s->members, raft_config_latest(r), sizeof(s->members));
	for (uint32_t i = 0; i < s->members.count; i++) {
		struct raft_progress progress;

		if (!raft_progress(r, s->members.member[i].name, &progress))
			continue;
		s->match[i] = progress.match_index + 1;
		s->complete[i] = progress.match_index;
		s->backlog[i] = raft_bytes_after(r, progress.match_index);
		s->heard_ns[i] = progress.heard_ns;
	}
}

const struct protocol raft_protocol = {
	.name = "raft", .term_name = "term", .transfer_type = "timeout_now", .record_end = OLD_END, .salvage = &raft_salvage_rules,
	.founding_advice = RAFT_FOUNDING_ADVICE,
	.open = raft_driver_open, .close = raft_driver_close, .load_snapshot = raft_driver_load_snapshot,
	.load_record = raft_driver_load_record, .entry_of = raft_driver_entry_of, .event = event,
	.missing_entry = missing_entry, .load_commit = raft_driver_load_commit,
	.alone = alone, .same_cluster = raft_driver_same_cluster, .unheard = unheard,
	.request_readmission = request_readmission,
	.snapshot_header = snapshot_header, .members = members, .standing = standing,
};
