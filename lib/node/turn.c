/*
 * turn: the order in which the modules run.  See turn.h.
 *
 * A node sends no heartbeat while it works, and on a busy machine a megabyte can take a good part of an election timeout.
 * So the stages whose work depends on the size of the data are bounded by NODE_STAGE_BYTES: the proposal of requests that
 * have waited, the applying of entries, the replies to reads, and the fragments for the peers.  A single item can be
 * larger than that, so a leader also sends the heartbeats that are due before and after it proposes a large batch.
 */
#include "lib/node/turn.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/input.h"
#include "lib/node/loop.h"
#include "lib/node/startup/damaged.h"
#include "lib/node/startup/member_poll.h"
#include "lib/node/startup/rejoin.h"
#include "lib/node/startup/startup.h"
#include "lib/node/state_log.h"

#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <unistd.h>
#include <uv.h>

static bool tick_is_due(const struct node *node, bool defer_tick)
{
	uint64_t now_ns = node->env.now_ns;

	return (!defer_tick && consensus_tick_ns(node->consensus) <= now_ns) ||
	       requests_protocol_deadline(node->requests) <= now_ns;
}

/* A leader's heartbeats leave immediately, and do not wait for the rest of the turn. */
static void tick(struct node *node, bool input_waits)
{
	bool leads = consensus_view(node->consensus)->leads;

	if (!tick_is_due(node, input_waits && !leads))
		return;
	if (leads && input_waits)
		consensus_excuse_silence(node->consensus);
	consensus_step(node->consensus, &(struct event){ .kind = EVENT_TICK });
	if (leads && node->env.real_time)
		turn_write_output(node);
}

static void propose(struct node *node)
{
	uint64_t before = storage_total_bytes(node->storage);

	requests_propose(node->requests);
	if (!node->env.real_time || storage_total_bytes(node->storage) - before < NODE_STAGE_BYTES)
		return;
	node->env.now_ns = loop_clock_ns();
	tick(node, true);
}

/* The heap grows in huge pages until the log that was loaded at the start is applied. */
static void tune_heap(struct node *node)
{
	if (!node->huge_pages.until_index)
		return;
	if (apply_index(node->apply) >= node->huge_pages.until_index)
		huge_pages_stop(&node->huge_pages);
	else if (apply_submitted(node->apply) < consensus_view(node->consensus)->commit)
		huge_pages_grow(&node->huge_pages, node->env.options);
}

/*
 * A follower learns of a commit from the message with the next entries.  It applies while the disk stores those.  The
 * kernel often wakes the worker thread on this processor, where it would wait for the end of the turn.
 */
static void flush_before_applying(struct node *node)
{
	if (!node->env.real_time || consensus_view(node->consensus)->leads || !apply_is_behind(node->apply) ||
	    storage_is_busy(node->storage) || !storage_pending_bytes(node->storage))
		return;
	storage_turn(node->storage);
	sched_yield();
}

/* The start of the oldest disk operation for which new writes wait, or UINT64_MAX.  Freeing space may need any of the workers. */
static uint64_t writes_held_since_ns(const struct node *node)
{
	uint64_t since_ns = storage_is_busy(node->storage) ? storage_busy_since_ns(node->storage) : UINT64_MAX;
	struct snapshot_status snapshot;

	if (!space_is_freeing(node->space))
		return since_ns != UINT64_MAX && storage_is_backlogged(node->storage, 0) ? since_ns : UINT64_MAX;
	if (storage_is_deleting(node->storage))
		since_ns = earlier(since_ns, storage_deleting_since_ns(node->storage));
	snapshot = apply_snapshot_status(node->apply);
	return snapshot.taking_to_disk && snapshot.busy ? earlier(since_ns, snapshot.progress_ns) : since_ns;
}

/* Every step that can append a record precedes the last storage_turn, so that no record waits for a later turn. */
static void serve(struct node *node, bool input_waits)
{
	consensus_watch_disk(node->consensus);
	consensus_watch_held_writes(node->consensus, writes_held_since_ns(node));
	consensus_watch_founding(node->consensus);
	consensus_watch_versions(node->consensus);
	consensus_watch_transfer(node->consensus);
	tick(node, input_waits);
	propose(node);
	flush_before_applying(node);
	tune_heap(node);
	apply_run(node->apply);
	requests_run_reads(node->requests);
	consensus_propose_cluster_id(node->consensus, apply_submitted(node->apply));
	requests_turn(node->requests);
	node->counters.memory.watch_bytes = requests_watch_usage(node->requests).bytes;
	space_turn(node->space);
	apply_snapshot_turn(node->apply);
	rejoin_turn(node);
	outbox_send_forwards(node->outbox, consensus_view(node->consensus)->epoch);
	state_log_turn(node);
	outbox_run_links(node->outbox);
	storage_turn(node->storage);
	requests_expire(node->requests);
	monitor_turn(node);
	reclaim_turn(node);
	input_end_turn(node);
	node->repeat_turn |= apply_is_behind(node->apply) || requests_need_turn(node->requests);
}

void turn_run(struct node *node, bool input_waits)
{
	bool reads_wait;

	node->repeat_turn = false;
	if (node->loading || node->damaged || node->member_poll) {
		startup_continue(node);
		node->repeat_turn |= !node->damaged && !node->member_poll;
		if (node->damaged)
			monitor_damaged_turn(node);
	} else if (node->serving) {
		serve(node, input_waits);
	}
	reads_wait = outbox_is_backed_up(node->outbox);
	if (turn_write_output(node))
		node->repeat_turn |= requests_catch_up_watches(node->requests) || outbox_links_have_more(node->outbox) || reads_wait;
}

void turn_repeat(struct node *node)
{
	node->repeat_turn = true;
}

uint64_t turn_deadline(const struct node *node)
{
	uint64_t tick_ns, first;

	if (node->member_poll)
		return member_poll_deadline(node);
	if (!node->serving)
		return node->damaged ? damaged_deadline(node) : UINT64_MAX;
	tick_ns = consensus_tick_ns(node->consensus);
	first = earlier(tick_ns, consensus_watch_disk_ns(node->consensus));
	first = earlier(first, consensus_founding_deadline(node->consensus));
	first = earlier(first, consensus_versions_deadline(node->consensus));
	first = earlier(first, requests_deadline(node->requests));
	first = earlier(first, outbox_links_deadline(node->outbox));
	first = earlier(first, node->monitor.due_ns);
	first = earlier(first, storage_scrub_deadline(node->storage));
	/* Held log lines and unused memory wait for the next tick, if one is due, so that they change no timing. */
	if (node->env.real_time && tick_ns == UINT64_MAX)
		first = earlier(first, earlier(state_log_deadline(node), reclaim_deadline(node)));
	return first;
}

bool turn_is_idle(const struct node *node)
{
	if (node->repeat_turn)
		return false;
	return !node->serving || node->member_poll ||
	       (!storage_is_flushing(node->storage) && !storage_pending_bytes(node->storage) && apply_is_idle(node->apply));
}

/* --- Output and exit --- */

void turn_drain_disk(struct node *node)
{
	if (!node->serving)
		return;
	while (storage_is_busy(node->storage) || apply_snapshot_status(node->apply).busy || node->rejoin.is_busy)
		uv_run(uv_default_loop(), UV_RUN_ONCE);
	storage_flush_blocking(node->storage);
}

bool turn_write_output(struct node *node)
{
	int error = outbox_write(node->outbox, STDOUT_FILENO);

	if (error == EPIPE) {
		node->output_closed = true;
		outbox_discard(node->outbox);
	} else if (error && error != EAGAIN) {
		die(EXIT_SYSTEM, "cannot write 'stdout': %s", strerror(error));
	}
	return !error;
}

void turn_drain_output(struct node *node)
{
	while (!turn_write_output(node) && !node->output_closed && sharing_await(STDOUT_FILENO, POLLOUT))
		;
}

void turn_fail_all_requests(struct node *node)
{
	uint64_t now_ns = node->env.now_ns;

	node->env.now_ns = UINT64_MAX;
	requests_expire(node->requests);
	node->env.now_ns = now_ns;
}
