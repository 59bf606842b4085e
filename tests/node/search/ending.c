/* The end of a run: the faults stop, a minority may stay down, and everything has to work if a quorum is whole. */
#include "tests/node/search/judge.h"

#include <inttypes.h>

enum { PROBES_MAX = 32, LARGE_KEYS = 32, LARGE_BYTES = 10000 };

static const uint64_t LOOK_NS = 25 * MS;

/* A request that is sent again until it has worked. */
struct probe {
	const char *type, *fields;
	struct call *call;
	bool done;
};

static const struct probe store_probes[] = {
	{ .type = "backup", .fields = "" },
	{ .type = "snapshot", .fields = "" },
	{ .type = "write", .fields = ",\"key\":\"probe\",\"value\":1" },
	{ .type = "read", .fields = ",\"key\":\"probe\"" },
	{ .type = "cas", .fields = ",\"key\":\"probe\",\"from\":1,\"to\":2" },
	{ .type = "delete", .fields = ",\"key\":\"probe\"" },
	{ .type = "list", .fields = ",\"limit\":3" },
	{ .type = "txn", .fields = ",\"txn\":[[\"add\",\"probe\",1]]" },
	{ .type = "lease", .fields = ",\"lease\":\"probe\",\"ttl\":100,\"lock\":\"gate\"" },
	{ .type = "keep", .fields = ",\"lease\":\"probe\"" },
	{ .type = "release", .fields = ",\"lease\":\"other\"" },
	{ .type = "watch", .fields = ",\"key\":\"probe\"" },
	{ .type = "sessions", .fields = ",\"limit\":1" },
	{},
};
static const struct probe machine_probes[] = { { .type = "apply", .fields = ",\"command\":0" }, {} };
static const struct probe register_probes[] = {
	{ .type = "propose", .fields = ",\"instance\":\"probe\",\"value\":\"probe\"" },
	{ .type = "change", .fields = ",\"instance\":\"r1\"" },
	{},
};

static const struct probe full_probes[] = {
	{ .type = "delete", .fields = ",\"key\":\"load\"" },
	{ .type = "read", .fields = ",\"key\":\"probe\"" },
	{ .type = "keep", .fields = ",\"lease\":\"probe\"" },
	{ .type = "release", .fields = ",\"lease\":\"probe\"" },
	{},
};

static struct probe probes[NODES][PROBES_MAX];
static const char *waiting;             /* what a stage still waits for */
static bool loads;
static struct node *outgrown;           /* the follower with a small volume */
static uint64_t deleted_at;             /* the entry after which the state fits that volume again */

static nodeset healthy(void)
{
	nodeset nodes = running_nodes() & members();

	EACH_NODE(n, nodes)
		nodes &= n->gone ? ~n->bit : ~0U;
	return nodes;
}

/* A node with a full disk may lead as long as its snapshots free enough room. */
static struct node *leader(void)
{
	EACH_NODE(n, set.down_full ? running_nodes() & members() : healthy())
		if (n->report.leads)
			return n;
	return nullptr;
}

/* --- Whether the manual promises progress --- */

/* A raft-node that has never voted needs a reply from each initial member within two seconds. */
static bool gave_up_waiting(const struct node *n)
{
	return !set.paxos && world.disturbed_start && !directory_has(n, "{\"votes\":true");
}

/*
 * An initial member may need re-admission like one that lost its disk if a fault hits the first start, or if a hello of
 * a former cluster arrives meanwhile. In the second case the others may wait for it, and never start.
 */
static nodeset good_nodes(void)
{
	nodeset good = whole_nodes() & running_nodes() & ~set.far;

	EACH_NODE(n, whole_nodes() & running_nodes())
		if ((n->interrupted || world.greeted_late || gave_up_waiting(n)) && !n->admitted &&
		    strstr(process_errors(n), "until the other members re-admit it"))
			good &= world.greeted_late && history->top <= history->inherited ? 0 : ~n->bit;
	return good;
}

/* A paxos-node that has never voted needs a reply from each initial member, in the initial configuration. */
static bool missed_first_start(const struct node *n)
{
	return set.paxos && (latest()->voters != world.first || world.first & ~(healthy() & whole_nodes())) &&
	       (set.in_memory || !directory_has(n, "{\"votes\""));
}

/* Until a reply confirms it, Paxos nodes can forget in a crash that a change was chosen. They then need the old voters. */
static nodeset voters_in_force(void)
{
	uint64_t at = 0;

	EACH_NODE(n, healthy())
		at = n->report.commit > at ? n->report.commit : at;
	at = entry_of(history, at);
	if (!set.paxos || at > history->top || at < history->inherited)
		return latest()->voters;
	for (size_t i = 0; i < call_count; i++) {
		const struct call *c = calls[i];

		if (c->history == history && entry_of(history, c->high) > at && entry_of(history, c->high) <= history->top &&
		    (has_type(c->reply, "join_ok") || has_type(c->reply, "leave_ok")))
			at = entry_of(history, c->high);
	}
	return history->entry[at].voters;
}

/* A change of members may be in some logs without being committed, so each node's view counts. */
static bool is_promised(const char **views)
{
	nodeset good = good_nodes(), voters[NODES + 2] = { latest()->voters, voters_in_force() };
	size_t count = 2;

	*views = "";
	EACH_NODE(n, healthy()) {
		const struct call *status = call_own(n, "status", "");
		const json_t *said;

		if (!status)
			continue;
		run_for(set.batch_us * 1000 + MS);
		said = status->reply;
		if (json_array_size(field(said, "voters")))
			voters[count++] = nodes_in(field(said, "voters"));
		/* An initial member that waits for its re-admission counts as down. */
		if (json_is_false(field(said, "votes")) && history->top > history->inherited &&
		    (n->interrupted || missed_first_start(n)))
			good &= ~n->bit;
		*views = text_of("%s; %s%s %s commit %" PRIu64 " last %" PRIu64 " voters %s", *views, n->name,
				 n->lost ? " (lost)" : n->damaged ? " (damaged)" : "", string_of(field(said, "role")),
				 number_in(said, "commit_index"), number_in(said, "last_index"),
				 shown(field(said, "voters")));
	}
	while (count && is_quorum(voters[count - 1], good))
		count--;
	return !count && !(set.plain & world.first);
}

static void take_down(struct node *n)
{
	static nodeset taken;
	nodeset left = whole_nodes() & ~n->bit & ~set.far;

	if (n->gone || n->lost || !is_quorum(latest()->voters, left) || !is_quorum(members() & ~set.voteless, left) ||
	    !operator_may_lose(n) || (world.first & ~whole_nodes() & ~taken))
		return;
	tell("%s %s for good", n->name, set.down_full ? "has a full disk" :
	     set.down_hangs ? "has a disk that hangs" : set.down_cut ? "is cut off" : "is down");
	n->gone = true;
	taken |= n->bit;
	if (set.down_full && !set.in_memory) {
		space_fill(n, NEVER, 0);
	} else if (set.down_hangs && !set.in_memory) {
		n->order.disk_stalled_ns = NEVER;
		n->input_ns = world.now_ns;
	} else if (set.down_cut) {
		network_cut(set.down_cut == 1 ? world.all : n->bit, set.down_cut == 1 ? n->bit : world.all,
			    NEVER / 2, false);
	} else {
		process_kill(n);
	}
}

static void await_stop(struct node *n)
{
	uint64_t end_ns = world.now_ns + 3 * request_timeout_ns();

	while (n->pid && n->may_end && world.now_ns < end_ns)
		run_for(LOOK_NS);
	if (!n->pid || !n->may_end)
		return;
	found("a node does not stop", "%s", n->name);
	process_kill(n);
}

static void calm_down(void)
{
	struct node *leads = leader();

	tell("THE FAULTS END");
	world.ending = true;
	world.calm_ns = world.now_ns;
	quiet_for(NEVER);
	mistakes_end();
	EACH_NODE(n, world.all)
		if (n->history != history)
			operator_wipe(n, 0);
	EACH_NODE(n, world.all)
		await_stop(n);
	memory_lift_budgets();
	if (set.down_leader && leads)
		take_down(leads);
	EACH_NODE(n, set.down & world.all)
		take_down(n);
	EACH_NODE(n, world.all)
		operator_start(n);
	run_for(300 * MS);
}

/* --- The stages --- */

/* One write at a time, which takes only a small part of a slow link. */
static void keep_busy(void *unused)
{
	static const struct call *last;

	if (!loads)
		return;
	EACH_NODE(n, leader() ? leader()->bit : healthy() & latest()->voters)
		if (!last || !call_is_open(last))
			last = call_own(n, set.machine ? "apply" : "write",
					",\"command\":0,\"key\":\"load\",\"value\":1");
	after(10 * MS + bandwidth_time_ns(4000, set.rate_kbit), keep_busy, unused);
}

/* A leader whose disk hangs has to hand over. */
static bool a_healthy_node_leads(void)
{
	waiting = "no leader";
	return leader();
}

/* With --quorum1 or --quorum2, a joiner may have taken the last place of a voter. */
static bool are_taken_in(void)
{
	waiting = "a member is not taken in";
	EACH_NODE(n, healthy() & ~set.far & ~set.voteless)
		if (n->lost && (n->bit & latest()->voters || (n->owed && !(world.has_counts && set.spare))))
			return false;
	waiting = "a node without the acceptor role makes the quorum larger";
	return world.has_counts ||
	       count_of(latest()->voters) / 2 == count_of(latest()->voters & ~(set.voteless & healthy())) / 2;
}

static bool are_repaired(void)
{
	waiting = "a node does not repair its files";
	return repair_is_complete(healthy() & ~set.far);
}

static bool has_worked(struct probe *p, struct node *n)
{
	if (p->call && p->call->reply) {
		int code = code_of(p->call->reply);

		p->done |= code != TIMEOUT && code != UNAVAILABLE && code != FORGOTTEN &&
			   (code != ABORT || (strcmp(p->type, "backup") && strcmp(p->type, "snapshot")));
	}
	if (!p->done && (!p->call || (!call_is_open(p->call) && world.now_ns > p->call->sent_ns + 200 * MS)))
		p->call = call_own(n, p->type, p->fields);
	if (!p->done)
		waiting = text_of("%s does not work", p->type);
	return p->done;
}

static void add_probes(const struct node *n, const struct probe *from)
{
	struct probe *to = probes[n - world.node];

	while (to->type)
		to++;
	while (from->type)
		*to++ = *from++;
}

static bool all_requests_work(void)
{
	bool all = true;

	EACH_NODE(n, healthy() & latest()->voters) {
		struct probe *p = probes[n - world.node];

		if (!p->type) {
			add_probes(n, set.machine ? machine_probes : store_probes);
			if (set.paxos && !(n->bit & (set.passive | set.voteless | set.far)) && !n->lost)
				add_probes(n, register_probes);
		}
		while (p->type && has_worked(p, n))
			p++;
		all &= !p->type;
	}
	return all;
}

/* Sends the change to one healthy node after the other, until it succeeds. */
static bool has_changed(struct probe *p, const char *name, const struct node *about)
{
	static unsigned turn;
	struct node *n = &world.node[turn++ % NODES];

	waiting = text_of("%s does not work", p->type);
	if (p->call && p->call->reply && code_of(p->call->reply) == NO_ERROR)
		return true;
	if (n->bit & healthy() & latest()->voters & ~set.far &&
	    (!p->call || (!call_is_open(p->call) && world.now_ns > p->call->sent_ns + 200 * MS)))
		p->call = call_own(n, p->type, text_of(",\"%s\":\"%s\"", name, about->name));
	return false;
}

/* Quorums that are no majorities may forbid it. */
static bool a_node_joins_and_leaves(void)
{
	static struct probe join = { .type = "join" }, leave = { .type = "leave" };
	static struct node *joiner;

	EACH_NODE(n, joiner ? 0 : running_nodes() & ~latest()->voters & ~set.far & ~set.voteless)
		if (n->lost && n->joins && !n->damaged && !n->gone)
			joiner = n;
	if (!joiner || set.grid || world.has_counts)
		return true;
	if (!has_changed(&join, "node", joiner))
		return false;
	return set.seed % 2 || !is_quorum(latest()->voters & ~joiner->bit, healthy() & whole_nodes() & ~set.far) ||
	       has_changed(&leave, "node", joiner);
}

/* The new leader has one election timeout, which is too short for a slow disk. */
static bool the_leader_changes(void)
{
	static struct probe transfer = { .type = "transfer" };
	static struct node *next;
	nodeset able = healthy() & whole_nodes() & latest()->voters & ~(set.far | set.passive | set.voteless);

	EACH_NODE(n, next && next->bit & able ? 0 : able)
		next = n;
	return !next || set.disk_us > 15000 || has_changed(&transfer, "to", next);
}

/*
 * A node that is distant, or whose disk is slower than the leader's, may rightly stay a follower.
 * With unequal nodes, a hold or a backoff has its real length, which is minutes.
 */
static bool the_preferred_node_leads(void)
{
	nodeset able = healthy() & whole_nodes() & latest()->voters & ~(set.passive | set.voteless);

	waiting = "the preferred node does not lead";
	if (!set.priorities || set.far || set.disk_us > 15000 || set.unequal_ms)
		return true;
	EACH_NODE(n, able)
		if (!leader() || priority_of(n) > priority_of(leader()))
			return false;
	return true;
}

static uint64_t transfer_ns;            /* when the last transfer of churn_leaders is over */

static void churn_leaders(void)
{
	if (set.churn && leader() && world.now_ns >= transfer_ns) {
		call_own(leader(), "transfer", "");
		transfer_ns = world.now_ns + (set.churn == 1 ? 400 : 50) * MS + 12000 * set.disk_us + 8000 * set.delay_us +
			      bandwidth_time_ns(16000, set.rate_kbit);
	}
}

static bool leases_have_ended(void)
{
	static struct probe last = { .type = "lease", .fields = ",\"lease\":\"last\",\"ttl\":1000" };

	if (set.churn && !set.machine && !last.done && (!leader() || !has_worked(&last, leader())))
		return false;
	waiting = "a lease does not end";
	churn_leaders();
	return !latest()->state->leases;
}

static bool keys_have_expired(void)
{
	waiting = "a key does not expire";
	for (int key = 0; key < KEYS_MAX; key++) {
		uint64_t ttl_ms = latest()->state->cell[key].timer.ttl_ms;

		if (ttl_ms && ttl_ms <= SHORT_TTL_MS_MAX)
			return false;
	}
	return true;
}

static bool a_new_key_expires(void)
{
	static struct probe last = { .type = "write", .fields = ",\"key\":\"probe\",\"value\":1,\"ttl\":500" };

	if (!set.expiry)
		return keys_have_expired();
	if (!last.done && (!leader() || !has_worked(&last, leader())))
		return false;
	churn_leaders();
	return keys_have_expired();
}

static bool have_caught_up(void)
{
	waiting = "a replica does not catch up";
	EACH_NODE(n, healthy() & latest()->voters)
		if (n->applied < history->top || (set.machine && n->report.wake_ns < world.now_ns + 2 * MS))
			return false;
	return true;
}

static uint64_t all_applied(void)
{
	uint64_t sum = 1;

	EACH_NODE(n, healthy())
		sum += n->applied;
	return sum;
}

/* False: the stage was not reached. That is a finding if the manual still promises it. */
static bool reach(bool (*is_reached)(void))
{
	/* A flood may have to reach a lagging member first, and then the joiner. */
	const uint64_t patience_ns = 20 * SECOND + 150000 * set.disk_us + 400 * set.far_ms * MS +
				     bandwidth_time_ns(2 * world.flood_bytes, set.rate_kbit);
	uint64_t end_ns = world.now_ns + patience_ns, applied = 0;
	bool is_tiny = plan_knob("WINDOW_MESSAGES", 0) || plan_knob("MESSAGE_BYTES", 0);
	bool has_costly_framing = set.rate_kbit && plan_knob("LINK_FRAGMENT_BYTES", 0);
	bool is_slow = set.disk_us >= 100000 || has_costly_framing || (is_tiny && (set.far || count_of(latest()->voters) == 1));
	unsigned retries = is_slow ? 8 : 0;
	const char *views;

	while (!is_reached()) {
		/* Slow disks, or tiny windows with a sole voter or a distant node, carry less than the load: it stops. */
		if (world.now_ns > end_ns && retries && all_applied() != applied) {
			retries--;
			loads = false;
			applied = all_applied();
			end_ns += patience_ns;
		} else if (world.now_ns > end_ns) {
			if (is_promised(&views))
				found(text_of("stuck: %s", leader() ? waiting : "no leader"), "%s%s", waiting, views);
			return false;
		}
		run_for(LOOK_NS);
	}
	return true;
}

static bool full_disks_serve(void)
{
	bool all = all_requests_work();

	waiting = text_of("%s on full disks", waiting);
	return all;
}

/* All disks fill up under load, and in half of the seeds the leader restarts. Then the space is freed again. */
static bool survives_full_disks(void)
{
	run_for(SECOND);
	memset(probes, 0, sizeof(probes));
	tell("ALL DISKS ARE FULL");
	EACH_NODE(n, healthy()) {
		space_fill(n, NEVER, 0);
		add_probes(n, full_probes);
	}
	loads = true;
	keep_busy(nullptr);
	run_for(500 * MS);
	loads = false;
	if (set.seed % 2 && leader())
		operator_crash(leader(), 0, false);
	run_for(LOOK_NS);
	if (!reach(full_disks_serve))
		return false;
	tell("THE DISKS HAVE ROOM AGAIN");
	memset(probes, 0, sizeof(probes));
	EACH_NODE(n, healthy())
		n->full_ns = 0;
	return reach(all_requests_work) && reach(have_caught_up);
}

/* No node may exit for the damage, and the restart may find none. */
static bool survives_damage(void)
{
	nodeset damaged = healthy() & whole_nodes() & latest()->voters & ~set.far;

	run_for(SECOND + 3000 * set.disk_us);
	repair_damage_all(damaged);
	if (!reach(are_repaired))
		return false;
	EACH_NODE(n, damaged)
		operator_crash(n, 0, true);
	memset(probes, 0, sizeof(probes));
	run_for(LOOK_NS);
	return reach(all_requests_work) && reach(have_caught_up);
}

static bool first_probe_works(void)
{
	waiting = "no leader";
	return leader() && has_worked(probes[0], leader());
}

/* Sends this request for each large key in turn. */
static bool change_large_keys(const char *type, const char *fields)
{
	for (unsigned key = 0; key < LARGE_KEYS; key++) {
		probes[0][0] = (struct probe){ .type = type, .fields = text_of(",\"key\":\"bulk%u\"%s", key, fields) };
		if (!reach(first_probe_works))
			return false;
	}
	return true;
}

static bool has_returned(void)
{
	waiting = "a follower does not return when the state fits its volume again";
	return outgrown->applied >= deleted_at && !outgrown->lost;
}

/* Large keys outgrow the volume or the memory of one follower, and are deleted again. That limit stays. */
static bool outgrown_follower_returns(void)
{
	nodeset able = healthy() & whole_nodes() & latest()->voters & ~set.far;

	if (transfer_ns > world.now_ns)
		run_for(transfer_ns - world.now_ns);
	/* A learner may become a voter later, even if it has no room. */
	EACH_NODE(n, able)
		if (!n->report.leads && is_quorum(latest()->voters, able & ~n->bit) && is_quorum(members(), able & ~n->bit) &&
		    operator_may_lose(n))
			outgrown = n;
	/* Peers that flush for longer than the maximum election timeout count as out, and the follower then uses up its volume. */
	if (!outgrown || (outgrown->bit & set.fast_disks && set.disk_us >= 2000 * set.election_ms))
		return true;
	tell("THE STATE OUTGROWS %s", outgrown->name);
	if (set.outgrows_memory)
		memory_limit_to_state(outgrown);
	else
		space_limit_to_state(outgrown);
	if (!change_large_keys("write", text_of(",\"value\":\"%*s\"", LARGE_BYTES, "")) || !change_large_keys("delete", ""))
		return false;
	tell("THE STATE FITS AGAIN");
	deleted_at = history->top;
	/* Fixed quorums limit the voters, so a waiting learner would take the place of the wiped node. */
	if (set.outgrown == 2 && (members() == latest()->voters || !(set.quorum1 || set.quorum2)))
		operator_wipe(outgrown, 0);
	if (!reach(has_returned))
		return false;
	outgrown->full_ns = 0;
	if (set.outgrows_memory) {
		outgrown->budget_kb = 0;
		operator_crash(outgrown, 0, false);
	}
	return reach(have_caught_up);
}

static void judge_programs(void)
{
	run_for(200 * MS + 300000 * set.program_us);
	machine_settle();
	EACH_NODE(n, healthy() & latest()->voters)
		if (n->applied == history->top && n->report.program_sum != latest()->sum)
			found("a program has a wrong state", "%s has %" PRIu64 ", not %" PRIu64, n->name,
			      n->report.program_sum, latest()->sum);
}

/* A clean end lets the sanitizer look for leaks. */
static void end_input(void)
{
	EACH_NODE(n, healthy()) {
		n->order.input_ends = n->may_end = n->gone = true;
		n->input_ns = world.now_ns;
	}
	run_for(100 * MS + 4000 * set.disk_us);
}

/* Options that amount to majorities count as none. */
static bool founders_differ(void)
{
	uint64_t count = set.quorum1 ? set.quorum1 : set.quorum2;

	return set.plain & world.first && world.first & ~set.plain &&
	       (set.grid || (count && 2 * count != set.first + 1));
}

/* A request does not time out while its data crosses a slow link. The limit exposes a transfer that never finishes. */
static void await_slow_replies(void)
{
	uint64_t end_ns = world.now_ns + 180 * SECOND;

	while (world.now_ns < end_ns && calls_wait_for_transfer())
		run_for(LOOK_NS);
}

bool ending(void)
{
	const char *views;
	bool reached;

	run_until(&world.apart_ns);
	calm_down();
	if (!is_promised(&views)) {
		if (founders_differ() && history->top && !history->former)
			found("first members with different quorums begin", "%" PRIu64 " entries", history->top);
		run_for(2 * SECOND);
		all_requests_work();
		run_for(SECOND);
		await_slow_replies();
		return false;
	}
	if (set.unequal_ms && !(reach(a_healthy_node_leads) && unequal_stage()))
		return false;
	loads = !set.idle;
	keep_busy(nullptr);
	reached = (set.idle || reach(a_healthy_node_leads)) && reach(are_repaired) && reach(are_taken_in) &&
		  reach(a_node_joins_and_leaves) && reach(the_leader_changes);
	loads = false;
	if (!reached || !reach(keys_have_expired) || !reach(all_requests_work) || !reach(leases_have_ended) ||
	    !reach(a_new_key_expires) || !reach(have_caught_up) || !reach(the_preferred_node_leads))
		return false;
	if (set.outgrown && !set.machine && !set.in_memory && !outgrown_follower_returns())
		return false;
	if (set.fills_last && !set.machine && !set.in_memory && !survives_full_disks())
		return false;
	if (set.damages_last && set.machine != 2 && !set.in_memory && !survives_damage())
		return false;
	await_slow_replies();
	if (set.machine)
		judge_programs();
	EACH_NODE(n, healthy())
		call_own(n, "status", "");
	run_for(LOOK_NS);
	watches_settle();
	if (set.bulk_bytes && set.rate_kbit)
		bulk_stage();
	if (!set.in_memory)
		end_input();
	return true;
}
