/*
 * snapshot_compact: drops the log and the snapshots that a newer snapshot has replaced.
 *
 * When a snapshot is complete, the log up to the previous one is dropped: a follower that lags a little still finds
 * its entries.  The rest of the old log is dropped when the next snapshot begins, or when space.c needs the room.  So
 * a directory holds at most three times the state.  A small state keeps its previous snapshot and that one's log.
 */
#include "lib/node/inside.h"

#include <sys/param.h>

#define PREVIOUS_KEPT_BYTES KNOB(DISK_PREVIOUS_KEPT_BYTES, 1 << 20)

static void drop_old(struct node *n, uint64_t first)
{
	struct store_report report;
	struct store_pos oldest;

	log_drop_before(&n->log, first);
	oldest = log_oldest(&n->log);
	if (n->protocol->keep_from)
		oldest = store_pos_older(oldest, n->protocol->keep_from(n->p));
	if (!oldest.segment)
		oldest.segment = UINT32_MAX;
	node_check(store_drop_before(n->store, oldest, &report), &report);
	if (n->snapshot_dropped == n->snapshot_previous)
		return;
	n->snapshot_dropped = n->snapshot_previous;
	node_check(store_snapshot_drop_before(n->store, n->snapshot_previous, &report), &report);
}

/*
 * Reports the newest snapshot to the protocol.  Drops the log up to snapshot_previous, and the snapshots before that
 * index.  A protocol continues to send the previous snapshot only while the log after it is complete.
 */
void snapshot_compact(struct node *n)
{
	if (n->damaged && n->damaged < n->snapshot_index) {
		if (n->snapshot_previous <= n->damaged)
			n->snapshot_previous = n->damaged + 1;
		n->damaged = 0;
	}
	n->uncompacted = false;
	if (n->checking < n->snapshot_previous)
		snapshot_check_stop(n);
	driver_event(n, &(struct event){ .kind = EVENT_COMPACTED, .snapshot = {
		.index = n->snapshot_index, .bytes = n->snapshot_bytes,
		.first = n->snapshot_previous + 1 > n->log.first ? n->snapshot_previous + 1 : n->log.first } });
	drop_old(n, n->snapshot_previous + 1);
}

static void compact_upto(struct node *n, uint64_t index)
{
	n->snapshot_previous = MAX(n->snapshot_previous, MIN(index, n->snapshot_index));
	if (n->snapshot_index)
		snapshot_compact(n);
}

void snapshot_compact_if_large(struct node *n)
{
	if (n->snapshot_bytes > PREVIOUS_KEPT_BYTES)
		compact_upto(n, n->snapshot_index);
}

/* The index up to which every follower has the log, apart from those that are silent, full or in need of a snapshot. */
static uint64_t replicated(struct node *n)
{
	uint64_t least = UINT64_MAX;
	struct standing is;

	driver_standing(n, &is);
	for (uint32_t i = 0; i < is.members.count; i++) {
		const char *name = is.members.member[i].name;

		if (is.match[i] && strcmp(name, n->id) != 0 && is.complete[i] + 1 >= n->log.first &&
		    n->now_ns < is.heard_ns[i] + n->options->election_max_ns && !space_peer_is_stalled(n, name))
			least = MIN(least, is.complete[i]);
	}
	return least;
}

bool node_snapshot_trim(struct node *n)
{
	if (n->receiving)
		return false;
	n->hold.until_ns = 0;
	compact_upto(n, n->snapshot_previous < n->snapshot_index ? replicated(n) : 0);
	return n->snapshot_previous < n->snapshot_index;
}

/* A large previous snapshot goes at once, but the log after it stays. */
void snapshot_replace_newest(struct node *n, uint64_t index, uint64_t bytes)
{
	n->snapshot_previous = n->snapshot_index + (n->snapshot_bytes > PREVIOUS_KEPT_BYTES);
	n->snapshot_index = index;
	n->snapshot_bytes = bytes;
}

/* Only whole segments can be dropped.  So the current one ends, and the snapshot waits briefly for its last entry. */
bool node_snapshot_hurry(struct node *n)
{
	struct buf header = { 0 };
	bool possible = !n->no_snapshots && n->applied > n->snapshot_index && !n->stuck &&
			n->protocol->snapshot_header(n->p, n->given, &header);

	buf_release(&header);
	if (possible && !n->hurried_index) {
		store_end_segment(n->store);
		n->rotated = true;
		n->hurried_index = n->log.last;
		n->hurried_ns = n->now_ns;
	}
	return possible;
}
