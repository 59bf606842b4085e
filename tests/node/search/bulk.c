/*
 * The last stage of a plan with `set bulk_bytes`: writes of that size cross slow links that have no faults any more.
 *
 * The load is less than half of the bandwidth, so no election may start and no write may fail. A node may receive only
 * a little more than the entries and snapshots that it needs. A follower may be down for a while, and has to catch up at
 * the speed of the link. In the end the leader may crash while a write is accepted but not known to be committed.
 */
#include "tests/node/search/judge.h"

#include <inttypes.h>
#include <sys/param.h>

enum {
	KEYS = 32,
	ENTRY_OVERHEAD_BYTES = 800,     /* the other fields of an entry's message, and the replies of one peer */
	HEARTBEAT_BYTES = 400,          /* with its reply */
	SPARE_BYTES = 32 << 10,
	RECEIVED_PERCENT_MAX = 130,     /* of the bytes that a node needs */
	CATCH_UP_PERCENT_MIN = 70,      /* of the bandwidth that the load leaves */
};

static const uint64_t LOOK_NS = 5 * MS, WRITE_GAP_NS_MIN = 20 * MS;

/* What a node has received and needed since the stage began, or since it restarted. */
static struct account {
	uint64_t since_ns;
	uint64_t had;                   /* the last entry that it had by then */
	uint64_t received_bytes, needed_bytes, entries;
} accounts[NODES];

static struct node *leader, *entrance;  /* the second gets the writes */
static uint64_t epoch;
static size_t first_call;
static bool measures, loads;

/* --- Bytes --- */

static struct account *account_of(const struct node *n)
{
	return &accounts[n - world.node];
}

static void open_account(const struct node *n)
{
	*account_of(n) = (struct account){ .since_ns = world.now_ns, .had = n->applied };
}

void bulk_note_line(const struct node *to, size_t bytes)
{
	if (measures && to->pid)
		account_of(to)->received_bytes += bytes;
}

void bulk_note_entry(const struct node *n, size_t bytes)
{
	if (!measures || n->applied <= account_of(n)->had)
		return;
	account_of(n)->needed_bytes += bytes;
	account_of(n)->entries++;
}

void bulk_note_snapshot(const struct node *n)
{
	struct stat file;

	if (measures && n->loaded > account_of(n)->had && n->loaded <= history->top &&
	    !stat(directory_snapshot_path(n, history->entry[n->loaded].log_index), &file))
		account_of(n)->needed_bytes += (uint64_t)file.st_size;
}

static void judge_bytes(const struct node *n)
{
	const struct account *a = account_of(n);
	uint64_t heartbeat_ms = set.heartbeat_ms ? set.heartbeat_ms : set.election_ms / 3;
	uint64_t heartbeats = (world.now_ns - a->since_ns) / (heartbeat_ms * MS);
	uint64_t peers = n == leader ? count_of(world.all) - 1 : 1;
	uint64_t overhead_bytes = peers * (heartbeats * HEARTBEAT_BYTES + a->entries * ENTRY_OVERHEAD_BYTES);

	tell("%s has received %" PRIu64 " bytes and needed %" PRIu64, n->name, a->received_bytes, a->needed_bytes);
	if (a->received_bytes > a->needed_bytes * RECEIVED_PERCENT_MAX / 100 + overhead_bytes + SPARE_BYTES)
		found("slow links: a node is sent more than it needs", "%s gets %" PRIu64 " bytes for %" PRIu64, n->name,
		      a->received_bytes, a->needed_bytes);
}

/* --- The load --- */

static uint64_t write_time_ns(void)
{
	return bandwidth_time_ns(set.bulk_bytes + ENTRY_OVERHEAD_BYTES, set.rate_kbit);
}

/* A request does not time out while it makes progress. */
static uint64_t write_limit_ns(void)
{
	return request_timeout_ns() + 4 * write_time_ns();
}

static uint64_t write_gap_ns(void)
{
	return MAX(write_time_ns() * 100 / set.bulk_percent, WRITE_GAP_NS_MIN);
}

static const struct call *write_value(struct node *n, uint64_t bytes)
{
	static unsigned count;

	return call_own(n, "write", text_of(",\"key\":\"bulk%u\",\"value\":\"%0*d\"", count++ % KEYS, (int)bytes, 0));
}

static void keep_writing(void *unused)
{
	if (!loads)
		return;
	write_value(entrance, set.bulk_bytes);
	after(write_gap_ns(), keep_writing, unused);
}

static bool writes_are_open(void)
{
	for (size_t i = first_call; i < call_count; i++)
		if (call_is_open(calls[i]))
			return true;
	return false;
}

static void judge_writes(void)
{
	for (size_t i = first_call; i < call_count; i++)
		if (has_type(calls[i]->request, "write") && !has_type(calls[i]->reply, "write_ok"))
			found("slow links: a write fails", "%s at %s gets %s", shown(calls[i]->request),
			      calls[i]->node->name, shown(calls[i]->reply));
}

/* The other checks assume one leader, so an election ends the run. */
static void run_watched(uint64_t ns)
{
	for (uint64_t end_ns = world.now_ns + ns; world.now_ns < end_ns;) {
		run_for(MIN(LOOK_NS, ns));
		if (leader->report.leads && leader->report.epoch == epoch)
			continue;
		found("slow links: the leader is deposed", "%s in epoch %" PRIu64, leader->name, epoch);
		run_end();
	}
}

/* --- A follower catches up --- */

static void take_snapshots(void)
{
	EACH_NODE(n, set.bulk_snapshots ? running_nodes() & members() : 0)
		call_own(n, "snapshot", "");
}

/* The backlog is what the others have applied meanwhile, or else a snapshot, which also has the earlier writes. */
static uint64_t catch_up_limit_ns(const struct node *n)
{
	uint64_t lacks_ns = (history->top - account_of(n)->had) * write_time_ns();
	uint64_t spare_percent = (100 - set.bulk_percent) * CATCH_UP_PERCENT_MIN / 100;
	struct stat file;

	if (!stat(directory_snapshot_path(leader, directory_snapshot(leader)), &file))
		lacks_ns += bandwidth_time_ns((uint64_t)file.st_size, set.rate_kbit);
	return lacks_ns * 100 / spare_percent + 2 * write_time_ns() + 2 * SECOND;
}

/* A follower learns of a commit later than the leader, so under load it may always be a few entries behind. */
static bool is_behind(const struct node *n)
{
	return n->applied + 200 * MS / write_gap_ns() < leader->applied;
}

/* The second snapshot makes the nodes drop the log before the first. */
static void interrupt_follower(struct node *n)
{
	uint64_t began_ns, limit_ns;

	tell("%s MISSES WRITES", n->name);
	operator_crash(n, 2 * set.bulk_outage_ms * MS, false);
	for (int half = 0; half < 2; half++) {
		run_watched(set.bulk_outage_ms * MS / 2);
		take_snapshots();
	}
	run_watched(200 * MS);
	open_account(n);
	/* Paxos fetches the last write again if the crash has preceded its commit record. */
	if (set.paxos)
		account_of(n)->needed_bytes = set.bulk_bytes;
	operator_start(n);
	began_ns = world.now_ns;
	limit_ns = catch_up_limit_ns(n);
	while (is_behind(n) && world.now_ns < began_ns + limit_ns)
		run_watched(LOOK_NS);
	if (is_behind(n))
		found("slow links: a follower catches up too slowly", "%s has %" PRIu64 " of %" PRIu64 " entries after %"
		      PRIu64 " ms", n->name, n->applied, leader->applied, limit_ns / MS);
}

/* --- The leader fails --- */

static bool a_write_has_succeeded(void)
{
	for (size_t i = first_call; i < call_count; i++)
		if (has_type(calls[i]->reply, "write_ok"))
			return true;
	return false;
}

/* A Paxos promise and the new leader's accept each carry the value once more, and a small write waits for both. */
static void fail_over(struct node *follower, const struct node *other)
{
	uint64_t persisted = follower->report.persisted, end_ns = world.now_ns + write_limit_ns();

	if (set.bulk_failover == 2)
		network_cut(leader->bit, other->bit, NEVER / 2, false);
	write_value(leader, set.bulk_bytes);
	while (follower->report.persisted == persisted && world.now_ns < end_ns)
		run_watched(set.delay_us * 250);
	tell("%s FAILS DURING A WRITE", leader->name);
	process_kill(leader);
	leader->gone = true;
	end_ns = world.now_ns + 4 * write_time_ns() + 20 * set.election_ms * MS;
	for (first_call = call_count; !a_write_has_succeeded() && world.now_ns < end_ns; run_for(200 * MS))
		write_value(follower, 1);
	if (!a_write_has_succeeded())
		found("slow links: no write succeeds after the leader has failed", "at %s", follower->name);
}

/* --- The stage --- */

static bool have_caught_up(nodeset nodes)
{
	EACH_NODE(n, nodes)
		if (n->applied < history->top)
			return false;
	return true;
}

static void measure_load(nodeset voters, struct node *follower)
{
	uint64_t end_ns;

	tell("THE BULK LOAD STARTS");
	first_call = call_count;
	EACH_NODE(n, voters)
		open_account(n);
	measures = loads = true;
	keep_writing(nullptr);
	run_watched(MAX(SECOND, write_gap_ns()));
	if (set.bulk_outage_ms)
		interrupt_follower(follower);
	loads = false;
	end_ns = world.now_ns + write_limit_ns();
	while ((writes_are_open() || !have_caught_up(voters)) && world.now_ns < end_ns)
		run_watched(LOOK_NS);
	judge_writes();
	EACH_NODE(n, voters)
		judge_bytes(n);
	measures = false;
}

void bulk_stage(void)
{
	struct node *follower = nullptr, *other = nullptr;
	nodeset voters;

	/* Late lines and earlier requests may still change the leader. */
	run_for(3 * SECOND);
	voters = latest()->voters;
	EACH_NODE(n, voters)
		if (n->report.leads)
			leader = n;
	if (!leader || count_of(voters) < 3 || voters & ~(whole_nodes() & running_nodes()))
		return;
	epoch = leader->report.epoch;
	EACH_NODE(n, voters & ~leader->bit) {
		other = follower;
		follower = n;
	}
	entrance = set.bulk_forwarded ? other : leader;
	if (set.bulk_percent)
		measure_load(voters, follower);
	if (set.bulk_failover && is_quorum(voters, voters & ~leader->bit))
		fail_over(follower, other);
}
