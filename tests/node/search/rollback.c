/*
 * Directories are replaced by older copies of themselves, as after a rollback to a snapshot of the machine.
 *
 * A node then forgets entries and votes. Committed entries can be lost, and an epoch can get a second leader, so there
 * is no single history any more. The model stops, and the run continues with its own requests and these checks:
 *
 * - A write in a new epoch is seen by every later read. An epoch is new if no node had reached it at the rollback.
 *   Nothing can be promised for the other epochs, whose votes may be forgotten.
 * - A node exits only with status 3 for contradicting entries.
 * - When the faults are over, the nodes that still run serve requests if they are a quorum, and have the same state.
 *   Otherwise `status` has to report that replicas differ.
 *
 * The members are fixed in such a run: a forgotten change of members could leave two disjoint quorums.
 */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <inttypes.h>
#include <stdlib.h>

static const uint64_t PACE_NS = 20 * MS, PATIENCE_NS = 30 * SECOND, REJOIN_NS = 6 * SECOND;

/* A probe's number is its msg_id. A write creates the key "rollback/NUMBER". */
static struct probe {
	enum { WRITE, READ, STATUS } kind;
	uint64_t sent_ns;
	size_t write;                   /* that a read has to see, or 0 */
	bool is_protected;              /* a write that was sent in a new epoch */
	unsigned rollbacks;             /* before it was sent */
} probes[ROLLBACK_PROBES_MAX];
static size_t probe_count = 1;
static size_t kept[ROLLBACK_PROBES_MAX], kept_count;     /* the protected writes that were acknowledged */

static struct replica {
	uint64_t copy_flushed;          /* 0: there is no copy */
	uint64_t state_hash;            /* at n->applied */
	uint64_t served_ns;             /* when the latest read that it has served was sent */
} replicas[NODES];

static unsigned rollbacks;
static uint64_t old_epoch, written_ns, struck_ns;
static bool probing, has_differed;

static struct replica *replica_of(const struct node *n)
{
	return &replicas[n - world.node];
}

/* --- Requests --- */

static void send_probe(struct node *n, struct probe probe)
{
	static const char *const types[] = { [WRITE] = "write", [READ] = "read", [STATUS] = "status" };
	size_t key = probe.kind == WRITE ? probe_count : probe.write;
	const char *line;

	if (!n->pid || probe_count == ROLLBACK_PROBES_MAX)
		return;
	probe.sent_ns = world.now_ns;
	probe.rollbacks = rollbacks;
	line = text_of("{\"src\":\"rollback\",\"dest\":\"%s\",\"body\":{\"type\":\"%s\",\"msg_id\":%zu,"
		       "\"key\":\"" PROBE_KEY_PREFIX "%zu\"%s}}", n->name, types[probe.kind], probe_count, key,
		       probe.kind == WRITE ? ",\"value\":1" : "");
	probes[probe_count++] = probe;
	tell("%s", line);
	deliver(n, line, strlen(line));
}

/* The earliest writes are the most likely to have the index of a lost entry. */
static size_t some_kept_write(void)
{
	size_t among = kept_count >> random_below(&world.dice, 6);

	return kept_count ? kept[random_below(&world.dice, among)] : 0;
}

static void keep_probing(void *unused)
{
	struct node *n = &world.node[random_below(&world.dice, set.first)];

	if (probing && random_below(&world.dice, 2))
		send_probe(n, (struct probe){ .kind = WRITE, .is_protected = n->report.epoch > old_epoch });
	else if (probing)
		send_probe(n, (struct probe){ .kind = READ, .write = some_kept_write() });
	after(random_below(&world.dice, 2 * PACE_NS + 4000 * set.disk_us), keep_probing, unused);
}

void rollback_answered(struct node *n, const json_t *reply, const char *client)
{
	size_t number = number_in(reply, "in_reply_to");
	const struct probe *p = &probes[number < probe_count ? number : 0];

	if (strcmp(client, "rollback") || p->rollbacks != rollbacks)
		return;
	has_differed |= status_differs(reply);
	if (has_type(reply, "write_ok"))
		written_ns = p->sent_ns;
	if (has_type(reply, "write_ok") && !rollbacks)
		last_copy_note_write(number);
	if (has_type(reply, "write_ok") && p->is_protected)
		kept[kept_count++] = number;
	if (p->kind == READ && (has_type(reply, "read_ok") || code_of(reply) == MISSING))
		replica_of(n)->served_ns = p->sent_ns;
	if (p->kind == READ && p->write && code_of(reply) == MISSING) {
		found("a read misses a write from after the rollback", "rollback/%zu at %s", p->write, n->name);
		run_end();
	}
}

void rollback_note_state(struct node *n, uint64_t at, uint64_t state_hash)
{
	tell("%s has the state %" PRIu64 " at %" PRIu64, n->name, state_hash, at);
	n->applied = at;
	replica_of(n)->state_hash = state_hash;
}

/* --- The fault --- */

static bool has_fixed_members(void)
{
	for (size_t i = 0; i < call_count; i++)
		if (has_type(calls[i]->request, "join") || has_type(calls[i]->request, "leave"))
			return false;
	EACH_NODE(n, world.all)
		if (n->admitted || !n->flushed)
			return false;
	return whole_nodes() == world.first && world.all == world.first && !history->former && !world.has_counts &&
	       !set.voteless;
}

static void begin(void)
{
	calls_settle();
	world.rolled_back = probing = true;
	EACH_NODE(n, world.all)
		replica_of(n)->state_hash = history->entry[n->applied].state_hash;
	keep_probing(nullptr);
}

void rollback_copy(struct node *n)
{
	if (set.in_memory || set.machine || !n->flushed || !(n->bit & whole_nodes()))
		return;
	if (set.last_copies && !world.rolled_back && has_fixed_members())
		begin();
	directory_copy(n->name, text_of("%s.copy", n->name));
	replica_of(n)->copy_flushed = n->flushed;
}

nodeset rollback_copies(uint64_t entries)
{
	nodeset nodes = 0;

	EACH_NODE(n, world.all)
		nodes |= replica_of(n)->copy_flushed && replica_of(n)->copy_flushed + entries <= n->flushed ? n->bit : 0;
	return nodes;
}

unsigned rollback_count(void)
{
	return rollbacks;
}

void rollback_strike(struct node *n, uint64_t off_ns)
{
	/* A node that has rejoined has changed the members. */
	if (set.last_copies && rollbacks && world.now_ns > struck_ns)
		return;
	if (!replica_of(n)->copy_flushed || (!world.rolled_back && !has_fixed_members()))
		return;
	if (!world.rolled_back)
		begin();
	tell("%s is rolled back from entry %" PRIu64 " to %" PRIu64, n->name, n->flushed, replica_of(n)->copy_flushed);
	operator_crash(n, off_ns, false);
	directory_forget_journal(n);
	last_copy_judge();
	directory_copy(text_of("%s.copy", n->name), n->name);
	n->flushed = replica_of(n)->copy_flushed;
	rollbacks++;
	old_epoch = world.epoch;
	kept_count = 0;
	struck_ns = world.now_ns;
	last_copy_note_fault();
}

/* Half of the seeds restart the node during the faults, as a supervisor would. */
bool rollback_excuses_exit(struct node *n, const char *errors)
{
	if (!world.rolled_back || !strstr(errors, "contradict"))
		return false;
	if (!directory_has(n, "{\"log\":"))
		found("a node that stops after a rollback loses its data", "%s", n->name);
	n->gone = world.ending || set.seed % 2;
	n->start_ns = world.now_ns + 500 * MS;
	return true;
}

/* --- The end --- */

static bool all_serve(void)
{
	if (world.now_ns < world.calm_ns + 2 * SECOND)
		return false;
	/* A distant node may not keep up with the writes. */
	EACH_NODE(n, running_nodes() & ~set.far)
		if (replica_of(n)->served_ns <= world.calm_ns)
			return false;
	return written_ns > world.calm_ns;
}

static bool all_agree(void)
{
	const struct node *first = nullptr;

	EACH_NODE(n, running_nodes()) {
		first = first ? first : n;
		if (n->applied != first->applied || replica_of(n)->state_hash != replica_of(first)->state_hash)
			return false;
	}
	return true;
}

static bool has_warned(void)
{
	EACH_NODE(n, running_nodes())
		if (strstr(process_errors(n), "have diverged"))
			return true;
	return false;
}

/* Nothing more is promised without a quorum, or once the operator has been told that replicas differ. */
static void reach(bool (*is_reached)(void), const char *kind)
{
	uint64_t end_ns = world.now_ns + PATIENCE_NS + 150000 * set.disk_us + 400 * set.far_ms * MS;

	while (!is_reached()) {
		if (has_differed || !is_quorum(world.first, running_nodes() & ~set.far))
			run_end();
		if (world.now_ns > end_ns) {
			/* Two sides that both lack a quorum ignore each other. */
			if (written_ns > world.calm_ns || !has_warned())
				found(kind, "the set %u runs", running_nodes());
			run_end();
		}
		EACH_NODE(n, running_nodes())
			send_probe(n, (struct probe){ .kind = STATUS });
		run_for(250 * MS);
	}
}

void rollback_end(void)
{
	tell("THE FAULTS END");
	world.ending = true;
	world.calm_ns = world.now_ns;
	quiet_for(NEVER);
	memory_lift_budgets();
	/* A damaged node may rightly wait, so only the copies are checked. */
	if (set.last_copies) {
		run_for(REJOIN_NS + 30000 * set.disk_us);
		last_copy_judge();
		run_end();
	}
	reach(all_serve, "stuck after a rollback");
	probing = false;
	reach(all_agree, "replicas differ unnoticed");
	run_end();
}
