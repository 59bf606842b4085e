/*
 * snapshot_send: a snapshot that leaves the node, for a follower or a backup, stays available and is intact.
 *
 * Holding: a follower needs the snapshot it receives and the log after it.  While it makes progress, no automatic
 * snapshot is taken and the log is not compacted; else a transfer that is slower than two snapshots would never end.
 *
 * Checking: the file may have been damaged since it was written.  It is read back, a slice per turn, whenever a
 * transfer starts or repeats a chunk, and before an existing snapshot satisfies a request.  The state in memory is
 * intact, so snapshot.c replaces a damaged snapshot.
 */
#include "lib/base/err.h"
#include "lib/node/inside.h"

/* The log may grow by this much, and by four times the snapshot, for the sake of one follower. */
#define SNAPSHOT_HOLD_BYTES KNOB(SNAPSHOT_HOLD_BYTES, 256 << 20)

enum {
	CHECK_SLICE_BYTES = 1 << 20,
	HOLD_TIMEOUTS = 10,             /* election timeouts without progress */
	LOAD_NS_PER_BYTE = 100,         /* at worst; a follower is silent while it loads */
};

/* --- Holding --- */

bool snapshot_held(const struct node *n)
{
	const struct snapshot_hold *h = &n->hold;

	return n->now_ns < h->until_ns &&
	       store_log_bytes(n->store) <= h->log_bytes + SNAPSHOT_HOLD_BYTES + 4 * n->snapshot_bytes;
}

void snapshot_chunk_sent(struct node *n, uint64_t index, uint64_t offset)
{
	struct snapshot_hold *h = &n->hold;
	bool same = index == h->index;

	if (!offset || (same && offset == h->offset))
		snapshot_check(n, index);
	if (same && offset == h->offset)
		return;
	if (!snapshot_held(n))
		*h = (struct snapshot_hold){ .since_ns = n->now_ns, .log_bytes = store_log_bytes(n->store) };
	h->index = index;
	h->offset = offset;
	/* After its last chunk the follower loads the file, then fetches what was appended during the transfer. */
	h->until_ns = n->now_ns + HOLD_TIMEOUTS * n->options->election_max_ns + LOAD_NS_PER_BYTE * n->snapshot_bytes +
		      (n->now_ns - h->since_ns);
}

void node_snapshot_heard(struct node *n, const char *peer)
{
	uint64_t until_ns = n->now_ns + HOLD_TIMEOUTS * n->options->election_max_ns;

	if (snapshot_held(n) && until_ns > n->hold.until_ns && driver_member(n, peer) == 1)
		n->hold.until_ns = until_ns;
}

/* --- Checking --- */

void snapshot_check(struct node *n, uint64_t index)
{
	if (n->checking >= index || n->damaged >= index)
		return;
	snapshot_check_stop(n);
	n->checking = index;
	n->again = true;
}

void snapshot_check_stop(struct node *n)
{
	if (n->checking)
		store_snapshot_leave(n->store);
	n->checking = 0;
}

const char *snapshot_misnamed(struct wire_text line, uint64_t index)
{
	struct wire_walk w = { line.p, line.p + line.len };
	uint64_t own;

	if (WIRE_TAKE(&w, "{\"backup\":"))
		return "the header is that of a backup";
	if (WIRE_TAKE(&w, "{\"last_included_index\":") && wire_take_u64(&w, &own) && own != index)
		return "the header is that of another snapshot";
	return NULL;
}

struct slice { uint64_t index; size_t bytes; };

static int check_line(void *ctx, const char *json, size_t len, const char **why)
{
	struct slice *s = ctx;

	s->bytes += len;
	*why = snapshot_misnamed((struct wire_text){ json, len }, s->index);
	return *why ? STORE_ECORRUPT : s->bytes >= CHECK_SLICE_BYTES;
}

void snapshot_check_turn(struct node *n)
{
	struct store_report report;
	int rc = store_snapshot_load(n->store, n->checking, check_line, &(struct slice){ n->checking, 0 }, &report);

	n->changed = true;
	if (rc > 0)
		return;
	if (rc) {
		warn("node '%s' is replacing a damaged snapshot: %s", n->id, report.text);
		n->damaged = n->checking;
	}
	n->checking = 0;
}

bool node_snapshot_ready(const struct node *n, uint64_t index)
{
	return n->snapshot_index >= index &&
	       (!n->snapshot_index || (n->checking != n->snapshot_index && n->damaged != n->snapshot_index));
}
