/* The course of the stage with unequal nodes: see unequal.h. */
#include "tests/node/search/unequal.h"

#include <inttypes.h>

static const uint64_t LOOK_NS = 5 * MS, RETRY_NS = 200 * MS;
static const uint64_t SETUP_NS = 15 * SECOND, CATCH_UP_NS = 20 * SECOND;
static const uint64_t WEAKNESS_NS = 3600 * SECOND;      /* longer than any stage */

static struct node *leader;
static uint64_t epoch;
static bool are_slow;                   /* the weak uplinks and disks */
static uint64_t slow_until_ns;          /* when they last were */

static struct requested_transfer {
	const struct call *attempt;
	struct node *target;
	uint64_t epoch;                 /* at that attempt */
	bool may_time_out;              /* that attempt has met a leader with unmeasured links */
	bool is_over;
} transfer;

/* --- Weaknesses --- */

bool unequal_was_weak(const struct node *n, uint64_t since_ns)
{
	bool was_slow = are_slow || slow_until_ns > since_ns;

	return n->bit & (was_slow ? weak_nodes() : nodes_without_room());
}

static void start_slowness(void)
{
	tell("THE WEAK NODES BECOME SLOW");
	are_slow = true;
	bandwidth_share_uplinks(set.uplink_shared ? (nodeset)set.weak_uplink : 0);
	bandwidth_throttle((nodeset)set.weak_uplink, world.first, WEAKNESS_NS, set.uplink_kbit);
	EACH_NODE(n, set.weak_disk) {
		n->order.disk_ns = set.weak_disk_ms * MS;
		n->stalled_ns = world.now_ns + WEAKNESS_NS;
	}
}

static void end_slowness(void)
{
	if (!are_slow)
		return;
	tell("THE WEAK NODES BECOME FAST");
	are_slow = false;
	slow_until_ns = world.now_ns;
	bandwidth_throttle((nodeset)set.weak_uplink, world.first, 0, 0);
	EACH_NODE(n, set.weak_disk) {
		n->order.disk_ns = set.disk_us * 1000;
		n->stalled_ns = world.now_ns + 2 * set.weak_disk_ms * MS;
	}
}

/* A follower needs little of its uplink. If all uplinks are slow, the nodes may have no other weakness. */
static bool has_stated_bounds(void)
{
	nodeset unable = nodes_without_room() | (nodeset)set.weak_disk;

	if (set.weak_uplink && !set.uplink_kbit)
		return false;
	return healthy_nodes() ? is_quorum(world.first, ~unable) : !unable;
}

/* --- The leader --- */

struct node *unequal_leader(void)
{
	return leader;
}

/* True if a reign has begun since the last call. */
static bool find_new_leader(void)
{
	EACH_NODE(n, world.first)
		if (n->report.leads && (!leader || n->report.epoch > epoch || (n != leader && !leader->report.leads))) {
			leader = n;
			epoch = n->report.epoch;
			tell("%s LEADS IN EPOCH %" PRIu64, n->name, epoch);
			return true;
		}
	return false;
}

static struct call *request_transfer(struct node *target)
{
	return call_own(target, "transfer", text_of(",\"to\":\"%s\"", target->name));
}

/* A preferred node gets no transfer, because that would suspend the priorities. False: no node leads. */
static bool install_first_leader(void)
{
	uint64_t end_ns = world.now_ns + SETUP_NS;

	EACH_NODE(n, set.first_leader & world.first) {
		if (!priority_of(n) && !n->report.leads)
			request_transfer(n);
		while (!n->report.leads && world.now_ns < end_ns)
			run_for(LOOK_NS);
	}
	while (!find_new_leader() && world.now_ns < end_ns)
		run_for(LOOK_NS);
	return leader;
}

/* --- A requested transfer --- */

static void start_transfer(void)
{
	nodeset able = healthy_nodes() ? healthy_nodes() : world.first;

	EACH_NODE(n, transfer.target ? 0 : able & ~leader->bit)
		transfer.target = n;
	transfer.is_over = !transfer.target;
	if (transfer.is_over)
		return;
	transfer.attempt = request_transfer(transfer.target);
	transfer.epoch = epoch;
	transfer.may_time_out = unequal_has_unmeasured_links(leader);
	unequal_note_transfer();
}

/* The request may also fail if the leader has handed over to another node by itself. */
static void follow_transfer(void)
{
	const struct call *c = transfer.attempt;

	if (!c || transfer.is_over || (!c->reply && world.now_ns <= c->sent_ns + unequal_reply_limit_ns()))
		return;
	if (c->reply && world.now_ns < c->replied_ns + RETRY_NS)
		return;
	if (code_of(c->reply) != NO_ERROR && (epoch != transfer.epoch || transfer.may_time_out)) {
		start_transfer();
		return;
	}
	transfer.is_over = true;
	if (!has_type(c->reply, "transfer_ok"))
		found("unequal nodes: a transfer does not complete", "%s at %" PRIu64 " ms gets %s", shown(c->request),
		      c->sent_ns / MS, shown(c->reply));
}

static bool transfer_is_pending(void)
{
	return transfer.attempt && !transfer.is_over;
}

/* --- The load --- */

/* A node without memory may win and hand over again without ever serving.  Returns the last leader before the present one. */
static const struct node *judge_brief_reign(const struct node *previous, uint64_t since_ns)
{
	EACH_NODE(n, world.first) {
		if (n == previous || n == leader || n->led_ns <= since_ns)
			continue;
		unequal_judge_election(previous, n, transfer_is_pending() && n == transfer.target);
		return n;
	}
	return previous;
}

static void advance(void)
{
	static uint64_t served_ns;
	const struct node *previous = leader;

	if (leader->report.leads)
		served_ns = world.now_ns;
	unequal_note_leader(leader);
	clients_send();
	run_for(LOOK_NS);
	if (find_new_leader()) {
		previous = judge_brief_reign(previous, served_ns);
		unequal_judge_election(previous, leader, transfer_is_pending() && leader == transfer.target);
	}
	follow_transfer();
}

static bool is_due(uint64_t setting_ms, uint64_t elapsed_ns)
{
	return setting_ms && elapsed_ns / LOOK_NS == setting_ms * MS / LOOK_NS;
}

static void run_load(void)
{
	uint64_t end_ns;

	tell("THE LOAD STARTS");
	clients_start();
	for (uint64_t elapsed_ns = 0; elapsed_ns < set.unequal_ms * MS; elapsed_ns += LOOK_NS) {
		if (is_due(set.slow_from_ms, elapsed_ns)) {
			start_slowness();
			unequal_note_slowdown();
		}
		if (is_due(set.slow_until_ms, elapsed_ns))
			end_slowness();
		if (is_due(set.transfer_ms, elapsed_ns))
			start_transfer();
		advance();
	}
	tell("THE LOAD ENDS");
	clients_stop();
	end_ns = world.now_ns + unequal_reply_limit_ns();
	while (transfer_is_pending() || (clients_are_waiting() && world.now_ns <= end_ns))
		advance();
}

/* --- Catching up --- */

/* The small budgets and volumes stay. */
static bool all_catch_up(void)
{
	uint64_t end_ns = world.now_ns + CATCH_UP_NS, deleted_at;

	if (!clients_delete_values(end_ns)) {
		found("unequal nodes: the large values cannot be deleted", "%s", shown(calls[call_count - 1]->reply));
		return false;
	}
	tell("THE LARGE VALUES ARE DELETED");
	deleted_at = history->top;
	end_ns = world.now_ns + CATCH_UP_NS;
	EACH_NODE(n, world.first) {
		while (n->applied < deleted_at && world.now_ns < end_ns)
			run_for(LOOK_NS);
		if (n->applied >= deleted_at)
			continue;
		found("unequal nodes: a follower does not catch up after the deletes", "%s has %" PRIu64 " of %" PRIu64 " entries",
		      n->name, n->applied, deleted_at);
		return false;
	}
	return true;
}

/* --- The stage --- */

bool unequal_stage(void)
{
	if (latest()->voters != world.first || world.first & ~(whole_nodes() & running_nodes()) || !has_stated_bounds())
		return true;
	EACH_NODE(n, set.weak_volume & world.first)
		space_fill(n, NEVER, set.weak_volume_kb << 10);
	/* The nodes measure their volumes. Late lines and earlier requests may still change the leader. */
	run_for(SECOND);
	if (!install_first_leader())
		return true;
	if (!set.slow_from_ms)
		start_slowness();
	run_load();
	unequal_judge_writes();
	end_slowness();
	while (clients_are_waiting() && world.now_ns < slow_until_ns + CATCH_UP_NS)
		run_for(LOOK_NS);
	if (!all_catch_up())
		return false;
	EACH_NODE(n, set.weak_volume & world.first)
		n->full_ns = 0;
	return true;
}
