/*
 * link: runs lib/core/flow for each peer, and turns its outputs into lines.
 *
 * The previous release sends whole lines, which delay heartbeats, until its peer has replied to this query:
 *
 *     {"type":"status","msg_id":2,"fragments":true}
 *     {"type":"status_ok","fragments":true,"in_reply_to":2}
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/outbox/commit_notice.h"
#include "lib/node/outbox/fragment.h"
#include "lib/node/outbox/state.h"

#include <assert.h>
#include <stdlib.h>

#define SHORT_BYTES KNOB(LINK_SMALL_BYTES, 8 << 10)
#define FRAGMENT_BYTES KNOB(LINK_FRAGMENT_BYTES, 4 << 10)
#define WINDOW_BYTES KNOB(LINK_WINDOW_BYTES, 32 << 10)
#define PARTIAL_BYTES KNOB(LINK_PARTIAL_BYTES, 128 << 20)
#define LANE_BYTES KNOB(LINK_LANE_BYTES, 256 << 20)

enum { LINKS_MAX = 2 * NODE_MEMBERS_MAX, KEEP_BYTES = 1 << 16, ABANDON_TIMEOUTS = 10 };
static const uint64_t ABANDON_NS_MIN = 10 * UINT64_C(1000000000);
static const uint64_t FIRST_ID_MAX = UINT64_C(1) << 44;

struct link {
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct flow_sender *sender;
	struct flow_receiver *receiver;
	struct commit_notice notice;
	uint64_t used_ns;
	uint64_t arrived_ns[LANES];
};

/* --- The table --- */

/* The seed needs the node's name and the time, which are known only once it serves. */
static void configure(struct outbox *o)
{
	const struct node_options *options = o->env->options;
	size_t message_bytes = env_line_limit(o->env);

	o->links.flow = (struct flow){
		.short_bytes = SHORT_BYTES, .fragment_bytes = later(FRAGMENT_BYTES, 4), .window_bytes = WINDOW_BYTES,
		.message_bytes = message_bytes,
		.partial_bytes = options->line_max > NODE_LINE_BYTES ? later(PARTIAL_BYTES, LANES * message_bytes) : PARTIAL_BYTES,
		.retry_ns = options->heartbeat_ns, .reorder_max_ns = 2 * options->election_max_ns,
		.abandon_ns = later(ABANDON_NS_MIN, ABANDON_TIMEOUTS * options->election_max_ns),
		.next_id = env_random_id(o->env) % FIRST_ID_MAX + 1,
	};
	o->links.link = must_calloc(LINKS_MAX, sizeof(*o->links.link));
}

static void close_link(struct link *l)
{
	flow_sender_free(l->sender);
	flow_receiver_free(l->receiver);
	buf_release(&l->notice.fields);
}

void links_release(struct links *all)
{
	for (size_t i = 0; i < all->count; i++)
		close_link(&all->link[i]);
	free(all->link);
	buf_release(&all->data);
}

static struct link *find(const struct outbox *o, struct wire_text name)
{
	for (struct link *l = o->links.link, *end = l + o->links.count; l < end; l++)
		if (!l->name[name.len] && !memcmp(l->name, name.p, name.len))
			return l;
	return nullptr;
}

static struct link *least_recently_used(struct links *all)
{
	struct link *oldest = all->link;

	for (size_t i = 1; i < all->count; i++)
		if (all->link[i].used_ns < oldest->used_ns)
			oldest = &all->link[i];
	return oldest;
}

static struct link *open_link(struct outbox *o, struct wire_text name)
{
	struct links *all = &o->links;
	struct link *l;

	if (!all->link)
		configure(o);
	l = find(o, name);
	if (!l) {
		l = all->count < LINKS_MAX ? &all->link[all->count++] : least_recently_used(all);
		if (l->sender)
			close_link(l);
		*l = (struct link){ .sender = flow_sender_new(&all->flow), .receiver = flow_receiver_new(&all->flow) };
		memcpy(l->name, name.p, name.len);
	}
	l->used_ns = o->env->now_ns;
	return l;
}

/* --- Commit notices --- */

bool links_delay_notice(struct outbox *o, const char *peer, struct wire_text fields)
{
	struct link *l = find(o, wire_text_of(peer));

	return l && commit_notice_offer(&l->notice, fields, o->env->now_ns);
}

void links_hurry_notice(struct outbox *o, const char *peer)
{
	struct link *l = find(o, wire_text_of(peer));

	if (l)
		commit_notice_hurry(&l->notice);
}

static void run_notice(struct outbox *o, struct link *l)
{
	struct wire_text fields = commit_notice_next(&l->notice, o->env->now_ns);

	if (fields.len) {
		buf_add(outbox_begin(o, l->name, false), fields.p, fields.len);
		outbox_end(o);
	}
	o->links.deadline_ns = earlier(o->links.deadline_ns, commit_notice_deadline(&l->notice));
}

/* --- Sending --- */

static uint64_t lane_limit(const struct outbox *o)
{
	return env_budget_share(o->env, BUDGET_LANE, LANE_BYTES);
}

uint64_t outbox_forward_excess(const struct outbox *o, const char *leader)
{
	const struct link *l = find(o, wire_text_of(leader));
	uint64_t bytes = l ? flow_sender_bytes(l->sender, LANE_FORWARDS) : 0;

	return bytes - earlier(bytes, lane_limit(o));
}

/* Nothing repeats a forwarded request, so its node refuses it at the limit.  Short requests may still follow a long one. */
static bool is_overfull(const struct outbox *o, const struct link *l, enum lane lane)
{
	return flow_sender_bytes(l->sender, lane) > lane_limit(o) + (lane == LANE_FORWARDS ? env_line_limit(o->env) : 0);
}

bool links_pass(struct outbox *o, const char *peer, const struct shipment *shipment, struct wire_text line, bool is_held)
{
	struct link *l;
	bool passes;

	if (is_held && line.len <= SHORT_BYTES)
		return true;
	l = open_link(o, wire_text_of(peer));
	/* The protocol's own window limits the short messages of the first two lanes. */
	if (is_overfull(o, l, shipment->lane) && (line.len > SHORT_BYTES || shipment->lane >= LANE_FORWARDS)) {
		o->env->counters->dropped_lines++;
		o->env->counters->dropped_bytes += line.len;
		return false;
	}
	passes = flow_sender_offer(l->sender, &(struct flow_message){
		.text = line.p, .len = line.len, .lane = shipment->lane, .label = shipment->label,
		.tracked = shipment->tracked, .expires = shipment->expires, .gate = is_held ? storage_records(o->storage) : 0,
	}, o->env->now_ns);
	if (passes && shipment->has_commit)
		commit_notice_replace(&l->notice, o->env->now_ns);
	return passes;
}

void outbox_set_leading(struct outbox *o, bool leads)
{
	o->links.leads = leads;
}

static void send_fragment(struct outbox *o, const char *peer, const struct flow_fragment *fragment)
{
	struct buf *b = outbox_begin(o, peer, false);

	fragment_write(b, fragment);
	if (fragment->len)
		fragment_write_leads(b, o->links.leads);
	outbox_end(o);
}

static void send_output(struct outbox *o, const char *peer, const struct flow_output *out)
{
	switch (out->kind) {
	case FLOW_WHOLE:
		outbox_add_message(o, (struct wire_text){ out->fragment.data, out->fragment.len });
		break;
	case FLOW_FRAGMENT:
		send_fragment(o, peer, &out->fragment);
		break;
	}
}

/* A heartbeat waits for all ready lines, also those for other peers.  So the data stays in the lanes until those have left. */
static void run_sender(struct outbox *o, struct link *l, bool is_clogged)
{
	size_t limit = o->ready.len + (is_clogged ? 1 : NODE_STAGE_BYTES / 4);
	struct flow_output out;

	while (flow_sender_next(l->sender, o->env->now_ns, &out)) {
		send_output(o, l->name, &out);
		if (o->ready.len >= limit) {
			o->links.have_more = true;
			return;
		}
	}
	o->links.deadline_ns = earlier(o->links.deadline_ns, flow_sender_deadline(l->sender));
}

void outbox_run_links(struct outbox *o)
{
	uint64_t now_ns = o->env->now_ns, durable = storage_records_durable(o->storage);
	bool is_clogged = o->ready.len >= NODE_STAGE_BYTES;
	struct flow_ack ack;

	o->links.deadline_ns = UINT64_MAX;
	o->links.have_more = false;
	for (size_t i = 0; i < o->links.count; i++) {
		struct link *l = &o->links.link[i];

		if (flow_receiver_ack(l->receiver, &ack)) {
			fragment_write_ack(outbox_begin(o, l->name, false), &ack);
			outbox_end(o);
		}
		flow_receiver_expire(l->receiver, now_ns);
		flow_sender_open_gate(l->sender, durable);
		run_sender(o, l, is_clogged);
		run_notice(o, l);
	}
}

void outbox_finish_links(struct outbox *o)
{
	for (size_t i = 0; i < o->links.count; i++)
		commit_notice_hurry(&o->links.link[i].notice);
	do
		outbox_run_links(o);
	while (o->links.have_more);
}

bool outbox_links_have_more(const struct outbox *o)
{
	return o->links.have_more;
}

uint64_t outbox_links_deadline(const struct outbox *o)
{
	return o->links.deadline_ns;
}

void outbox_pause_forwards(struct outbox *o, bool is_paused)
{
	o->links.flow.paused_lanes = (unsigned)is_paused << LANE_FORWARDS;
}

void outbox_cancel(struct outbox *o, const char *peer, enum lane lane)
{
	for (size_t i = 0; i < o->links.count; i++)
		if (!peer || !strcmp(peer, o->links.link[i].name))
			flow_sender_cancel(o->links.link[i].sender, lane);
}

void outbox_cancel_after(struct outbox *o, const char *peer, enum lane lane, uint64_t subject, uint64_t end)
{
	struct link *l = find(o, wire_text_of(peer));

	if (l)
		flow_sender_cancel_after(l->sender, lane, subject, end);
}

void outbox_expire_unlabelled(struct outbox *o, enum lane lane)
{
	for (size_t i = 0; i < o->links.count; i++)
		flow_sender_expire_unlabelled(o->links.link[i].sender, lane);
}

void outbox_measure_link(struct outbox *o, const char *peer)
{
	struct link *l = find(o, wire_text_of(peer));

	if (l)
		flow_sender_measure(l->sender);
}

void outbox_measure_idle_links(struct outbox *o)
{
	for (size_t i = 0; i < o->links.count; i++)
		flow_sender_measure_if_idle(o->links.link[i].sender);
}

/* The report may be wrong, so the queued messages stay. */
void outbox_peer_down(struct outbox *o, const char *peer)
{
	struct link *l = find(o, wire_text_of(peer));

	if (l)
		flow_sender_slow_start(l->sender);
}

/* --- Receiving --- */

static void receive_fragment(struct outbox *o, const struct wire_line *line, struct link_news *news)
{
	uint64_t now_ns = o->env->now_ns;
	struct flow_fragment fragment;
	struct link *l;

	buf_clear(&o->links.data, KEEP_BYTES);
	news->why = fragment_parse(line, &fragment, &o->links.data);
	if (news->why)
		return;
	l = open_link(o, line->src);
	o->links.flow.memory_bytes = o->env->counters->memory.longest_line_bytes;
	if (fragment.len && !fragment.offset)
		flow_receiver_set_trusted(l->receiver, o->hooks->is_member(o->env->node, l->name));
	if (!flow_receiver_add(l->receiver, &fragment, now_ns))
		return;
	l->arrived_ns[fragment.lane] = now_ns;
	flow_sender_note_reverse_data(l->sender, now_ns);
	news->arrived = 1U << fragment.lane;
	news->leads = fragment_parse_leads(line);
}

static void receive_ack(struct outbox *o, const struct wire_line *line, struct link_news *news)
{
	struct link *l = find(o, line->src);
	struct flow_ack ack;

	news->why = fragment_parse_ack(line, &ack);
	if (l && !news->why)
		news->acknowledged = flow_sender_ack(l->sender, &ack, o->env->now_ns);
}

static bool mentions_fragments(const struct wire_line *line)
{
	struct wire_value field;

	wire_line_body(WIRE_NAMES("fragments"), line, &field);
	return wire_true(&field);
}

bool outbox_receive(struct outbox *o, const struct wire_line *line, struct link_news *news)
{
	*news = (struct link_news){};
	if (wire_text_is(line->type, "fragment"))
		receive_fragment(o, line, news);
	else if (wire_text_is(line->type, "fragment_ok"))
		receive_ack(o, line, news);
	else
		return false;
	return true;
}

bool outbox_answer_query(struct outbox *o, const struct wire_line *line)
{
	struct origin from = { .src = line->src, .msg_id = line->msg_id.json };

	if (!wire_text_is(line->type, "status") || !mentions_fragments(line))
		return false;
	outbox_reply(o, &from, TEXT("\"type\":\"status_ok\",\"fragments\":true"));
	return true;
}

bool outbox_next_delivery(struct outbox *o, struct wire_text peer, struct flow_delivery *delivery)
{
	struct link *l = find(o, peer);

	return l && flow_receiver_next(l->receiver, delivery);
}

/* --- Queries --- */

struct flow_transit outbox_in_transit(const struct outbox *o, const char *peer, enum lane lane, uint64_t subject,
				      uint64_t position)
{
	const struct link *l = find(o, wire_text_of(peer));

	assert(subject);
	return l ? flow_sender_find(l->sender, lane, subject, position) : (struct flow_transit){ .end = position };
}

bool outbox_wants_more(const struct outbox *o, const char *peer, enum lane lane)
{
	const struct link *l = find(o, wire_text_of(peer));

	return l && flow_sender_wants_more(l->sender, lane);
}

struct flow_load outbox_link_load(const struct outbox *o, const char *peer, enum lane lane)
{
	const struct link *l = find(o, wire_text_of(peer));

	return l ? flow_sender_load(l->sender, lane, o->env->now_ns) : (struct flow_load){};
}

uint64_t outbox_highest_rate(const struct outbox *o)
{
	uint64_t rate = 0;

	for (size_t i = 0; i < o->links.count; i++)
		rate = later(rate, flow_sender_load(o->links.link[i].sender, LANE_TRANSFERS, o->env->now_ns).rate);
	return rate;
}

bool outbox_lane_waits(const struct outbox *o, enum lane lane)
{
	for (size_t i = 0; i < o->links.count; i++)
		if (flow_sender_bytes(o->links.link[i].sender, lane))
			return true;
	return false;
}

uint64_t outbox_delivered_ns(const struct outbox *o, const char *peer, enum lane lane)
{
	const struct link *l = find(o, wire_text_of(peer));

	return l ? flow_sender_progress_ns(l->sender, lane) : 0;
}

uint64_t outbox_arrived_ns(const struct outbox *o, const char *peer, enum lane lane)
{
	const struct link *l = find(o, wire_text_of(peer));

	return l ? l->arrived_ns[lane] : 0;
}
