/*
 * disk: one flush at a time, and between two of them now and then room made for more.  While one is under way the next gathers; when it ends, what it made durable is
 * told to the protocol and what waited for it may leave.
 */
#include "lib/base/err.h"
#include "lib/node/inside.h"

static const uint64_t VERIFY_EVERY_NS = 250 * UINT64_C(1000000);

/* Nothing may be acknowledged from files that a restart would not find.  A snapshot is written again from memory. */
static void verify(struct node *n)
{
	struct store_report report;
	int rc;

	if (n->now_ns < n->verify_due_ns)
		return;
	n->verify_due_ns = n->now_ns + VERIFY_EVERY_NS;
	rc = store_verify(n->store, &report);
	if (rc)
		die(rc == STORE_ESYSTEM ? EXIT_SYSTEM : EXIT_DATA,
		    "%s; node '%s' stops, because a restart would lose what it acknowledges.  Put back the "
		    "current files if they were only moved.  Otherwise start it with an empty directory, and it copies "
		    "the state from its peers", report.text, n->id);
	if (n->snapshot_index && !n->taking && !n->receiving &&
	    store_snapshot_changed(n->store, n->snapshot_index, n->snapshot_bytes))
		snapshot_check(n, n->snapshot_index);
}

static void disk_work(void *arg)
{
	struct node *n = arg;

	n->disk_rc = n->flushing ? store_flush(n->store, &n->disk_report) : store_prepare(n->store, &n->disk_report);
}

static void disk_done(void *arg)
{
	struct node *n = arg;

	/* Never retried: a flush that succeeds after one that failed proves nothing. */
	node_check(n->disk_rc, &n->disk_report);
	n->preparing = false;
	if (!n->flushing)
		return;
	store_flush_end(n->store);
	n->flushing = false;
	verify(n);
	n->slow.took_ns = n->now_ns - n->slow.began_ns;
	n->count.flushes++;
	metrics_observe(&n->monitor.latency.flush, n->slow.took_ns);
	n->count.flush_ns += n->slow.took_ns;
	if (n->slow.took_ns > n->count.flush_max_ns)
		n->count.flush_max_ns = n->slow.took_ns;
	n->persisted = n->flushing_index;
	n->records_durable = n->records_flushing;
	output_flush_ended(n);
	driver_event(n, &(struct event){ .kind = EVENT_PERSISTED, .index = n->persisted });
}

static void begin_flush(struct node *n)
{
	/* What waits for no flush leaves before it in virtual time, too, so that a crash may fall between the two. */
	if (n->options->lockstep)
		output_write(n);
	n->count.flushed_bytes += store_pending(n->store);
	n->flushing = true;
	n->prepare_next = true;
	n->flushing_index = n->appended;
	n->records_flushing = n->records;
	store_flush_begin(n->store);
	output_flush_began(n);
	loop_work(n, disk_work, disk_done, n);
}

void disk_turn(struct node *n)
{
	if (n->rotated) {
		n->rotated = false;
		driver_event(n, &(struct event){ .kind = EVENT_ROTATED });
		cluster_record(n);
		version_record(n);
	}
	if (n->flushing || n->preparing)
		return;
	verify(n);
	n->slow.began_ns = n->now_ns;
	/* One by one: room is made in steps so small that a flush hardly waits. */
	if (store_wants_spare(n->store) && (n->prepare_next || !store_pending(n->store))) {
		n->preparing = true;
		n->prepare_next = false;
		loop_work(n, disk_work, disk_done, n);
	} else if (store_pending(n->store)) {
		begin_flush(n);
	}
}

void disk_flush_now(struct node *n)
{
	if (!store_flush_begin(n->store))
		return;
	node_check(store_flush(n->store, &n->disk_report), &n->disk_report);
	store_flush_end(n->store);
}

void disk_close(struct node *n)
{
	while (n->flushing || n->preparing || (n->loop && node_snapshot_working(n)))
		uv_run(uv_default_loop(), UV_RUN_ONCE);
	disk_flush_now(n);
}
