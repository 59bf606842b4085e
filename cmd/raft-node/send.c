/*
 * raft_send: writes the core's messages as lines, adding the entries and chunks that the core does not hold.
 *
 * The core repeats data after a refusal or a silence, and cannot know that the link is slow.  So data that is still in
 * transit to the peer is left out here.
 */
#include "cmd/raft-node/inside.h"

/* The subjects of labels.  A snapshot adds its index. */
enum { SUBJECT_LOG = 1, SUBJECT_PROBE, SUBJECT_SNAPSHOT };

/* The text is cached, because the next follower usually gets the same entries.  False: one of them is damaged. */
static bool make_entries(struct raft_driver *d, raft_index prev, uint32_t count)
{
	struct buf *b = &d->entries;

	if (d->entries_count == count && d->entries_prev == prev)
		return true;
	b->len = 0;
	d->entries_count = 0;
	for (uint32_t i = 1; i <= count; i++) {
		struct wire_text text = node_entry(d->node, prev + i);

		if (!text.p)
			return false;
		buf_puts(b, i > 1 ? ",{\"term\":" : "{\"term\":");
		buf_u64(b, raft_term_at(d->core, prev + i));
		buf_puts(b, ",\"command\":");
		buf_add(b, text.p, text.len);
		buf_putc(b, '}');
	}
	d->entries_prev = prev;
	d->entries_count = count;
	return true;
}

/* A null shipment is urgent.  A chunk completes its own label.  Entries must have been made. */
static void send_line(struct raft_driver *d, const struct raft_message *m, struct shipment *shipment)
{
	struct buf *b = node_send(d->node, m->peer, m->after_persist);

	raft_body_write(b, m, node_id(d->node));
	if (m->type == RAFT_APPEND_ENTRIES && m->count) {
		buf_puts(b, ",\"entries\":[");
		buf_add(b, d->entries.at, d->entries.len);
		buf_putc(b, ']');
	}
	if (m->type == RAFT_INSTALL_SNAPSHOT)
		shipment->label.end = node_send_chunk(d->node, b, m->last_included_index, m->offset);
	if (raft_is_hello(m))
		node_put_greeting(d->node, b);
	else if (node_cluster_id(d->node) == IDENTITY_FOUNDING)
		raft_driver_put_echo(d, b, m->peer);
	raft_driver_put_lineage(d, b, m);
	if (!shipment && m->type == RAFT_APPEND_ENTRIES && !m->round)
		node_send_end_commit_notice(d->node);
	else
		node_send_end(d->node, shipment);
}

/* --- Entries --- */

/* The follower would refuse the entries after a gap.  Those before it stay in transit. */
static void cancel_after_gap(struct raft_driver *d, const char *peer, struct flow_transit transit)
{
	if (transit.later)
		node_cancel_after(d->node, peer, LANE_ENTRIES, SUBJECT_LOG, transit.end);
}

static void send_entries(struct raft_driver *d, const struct raft_message *m)
{
	raft_index first = m->prev_log_index + 1, end = first + m->count;
	struct flow_transit transit = node_in_transit(d->node, m->peer, LANE_ENTRIES, SUBJECT_LOG, first);
	struct raft_message rest;

	if (transit.end >= end || !node_may_send_entries(d->node, m->peer))
		return;
	cancel_after_gap(d, m->peer, transit);
	if (transit.end > first) {
		rest = *m;
		first = transit.end;
		rest.prev_log_index = first - 1;
		rest.prev_log_term = raft_term_at(d->core, first - 1);
		rest.count = (uint32_t)(end - first);
		m = &rest;
	}
	/* The message is lost.  After the repair, the core sends a snapshot instead. */
	if (!make_entries(d, m->prev_log_index, m->count))
		return;
	send_line(d, m, &(struct shipment){ .lane = LANE_ENTRIES, .label = { SUBJECT_LOG, first, end }, .has_commit = true });
}

/* If the core is already probing, as after a silence, a refusal does not make it repeat the entries. */
void raft_driver_note_refusal(struct raft_driver *d, const char *name)
{
	struct raft_progress peer;

	if (raft_progress(d->core, name, &peer) && peer.state == RAFT_PROBE)
		cancel_after_gap(d, name, node_in_transit(d->node, name, LANE_ENTRIES, SUBJECT_LOG, peer.next_index));
}

/* A probe asks whether the entries in flight have arrived, so it must not overtake them.  A heartbeat may. */
static void send_empty_append(struct raft_driver *d, const struct raft_message *m)
{
	struct raft_progress peer;

	if (!raft_progress(d->core, m->peer, &peer) || peer.state != RAFT_REPLICATE || m->prev_log_index <= peer.match_index)
		send_line(d, m, nullptr);
	else if (!node_in_transit(d->node, m->peer, LANE_ENTRIES, SUBJECT_PROBE, 0).end)
		send_line(d, m, &(struct shipment){ .lane = LANE_ENTRIES, .label = { SUBJECT_PROBE, 0, 1 } });
}

/* --- Snapshots --- */

struct request {
	struct raft_driver *driver;
	const struct raft_message *chunk;
};

static void send_chunk(void *context, uint64_t offset)
{
	const struct request *request = context;
	struct raft_message chunk = *request->chunk;
	struct flow_label label = { .subject = SUBJECT_SNAPSHOT + chunk.last_included_index, .first = offset };

	chunk.offset = offset;
	send_line(request->driver, &chunk, &(struct shipment){ LANE_ENTRIES, label, .tracked = true });
}

static void transfer_snapshot(struct raft_driver *d, const struct raft_message *m)
{
	struct raft_progress peer;

	if (!node_may_send_snapshot(d->node, m->peer))
		return;
	if (raft_progress(d->core, m->peer, &peer))
		cancel_after_gap(d, m->peer, node_in_transit(d->node, m->peer, LANE_ENTRIES, SUBJECT_LOG, peer.match_index + 1));
	node_transfer(d->node, &(struct transfer){
		.peer = m->peer, .lane = LANE_ENTRIES, .subject = SUBJECT_SNAPSHOT + m->last_included_index,
		.position = m->offset, .end = UINT64_MAX, .send = send_chunk, .context = &(struct request){ d, m },
	});
}

void raft_driver_send(struct raft_driver *d, const struct raft_message *m)
{
	if (m->type == RAFT_APPEND_ENTRIES && m->count)
		send_entries(d, m);
	else if (m->type == RAFT_APPEND_ENTRIES)
		send_empty_append(d, m);
	else if (m->type == RAFT_INSTALL_SNAPSHOT)
		transfer_snapshot(d, m);
	else
		send_line(d, m, nullptr);
}
