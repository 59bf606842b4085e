/*
 * gaps: see account.h.  Decides what a run has left untested.  Each gap ends with its remedy.
 *
 * Reads or writes have "stalled" if they kept failing until the end, for longer than an election takes.  That is a gap in any
 * seed.  If the run has only ended too soon to tell, that is a chance gap.
 */
#include "cmd/netfault/account/inside.h"
#include "cmd/netfault/kit/failure.h"

#include <stdarg.h>
#include <stdio.h>

enum { STALL_FAILURES = 3, DOUBT_WRITES = 6, UNKNOWN_PERCENT = 90 };
enum { NAMES_MAX = 5, TEXT_BYTES = 1024 };
static const uint64_t STALL_NS = 2500000000;    /* kvload probes a node that refuses writes for 3 s */
static const uint64_t LOCK_STALL_NS = 10000000000;      /* and a lock that is held for 13 s */

/* A search reports a SUSPICIOUS gap for any seed, but it fails for such a gap only as for a CHANCE gap. */
enum weight { CERTAIN, SUSPICIOUS, CHANCE };

[[gnu::format(printf, 3, 4)]]
static void add(struct account *a, enum weight weight, const char *fmt, ...)
{
	char text[TEXT_BYTES];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	if (weight == CERTAIN)
		account_add_gap(a, text);
	else if (weight == SUSPICIOUS && failure_is_wanted())
		failure_warn_untested(text);
	else
		coverage_add_chance_gap(a->coverage, text);
}

/* Call before adding the gap of a stall, so that the report can show where it began. */
static void blame(struct account *a, const struct tally *stalled)
{
	if (!a->gaps.len)
		a->gap_line = stalled->failing_line;
}

static bool has_stalled(const struct tally *t)
{
	return t->failures >= STALL_FAILURES && t->failing_until_ns - t->failing_from_ns >= STALL_NS;
}

static bool works(const struct tally *t)
{
	return t->successes_after && t->failures < DOUBT_FAILURES && !has_stalled(t);
}

static const char *when(const struct account *a)
{
	return a->changes ? "after the last fault" : "at the end";
}

/* Returns how to make the end of the run conclusive. */
static const char *remedy(const struct account *a)
{
	if (a->changes && a->change[a->changes - 1].in_force)
		return "end the faults before the load ends, with --calm, or with net heal and node_restart in bats";
	return a->options->trial.strict ? "let the clients use each node after the last fault" : "use --strict, or FAULTLINE_STRICT=1 in bats";
}

/* --- Nodes --- */

typedef bool node_test(const struct account *, const struct account_node *);

static bool reads_stalled(const struct account *a, const struct account_node *n)
{
	(void)a;
	return has_stalled(&n->reads);
}

static bool writes_stalled(const struct account *a, const struct account_node *n)
{
	return has_stalled(&n->writes) && !reads_stalled(a, n);
}

/* A client that retries at another node hides the refusals.  The load's reads show how many writes it should have had. */
static bool only_reads(const struct account *a, const struct account_node *n)
{
	const uint64_t reads = n->reads.successes_after - least(n->reads.successes_after, n->final_reads);

	return !n->writes.successes_after && reads * a->writes > DOUBT_WRITES * a->reads && !writes_stalled(a, n);
}

/*
 * Under --hosts, an error that makes the client retry elsewhere looks like a follower's redirect or a part of a quorum.  It is
 * neither if two other nodes serve alone until the end.
 */
static bool is_bypassed(const struct account *a, const struct account_node *n)
{
	size_t readers = 0, writers = 0;

	for (const struct account_node *other = a->node; other < a->node + a->nodes; other++) {
		readers += other->reads.alone_ns && other->reads.alone_ns + STALL_NS >= n->reads.succeeded_ns;
		writers += other->writes.alone_ns && other->writes.alone_ns + STALL_NS >= n->writes.succeeded_ns;
	}
	return (readers > 1 && works(&n->reads) && !n->reads.alone_ns) || (writers > 1 && works(&n->writes) && !n->writes.alone_ns);
}

static bool is_unread(const struct account *a, const struct account_node *n)
{
	return !n->reads.successes && !reads_stalled(a, n);
}

static bool is_unconfirmed(const struct account *a, const struct account_node *n)
{
	return !works(&n->reads) && n->reads.successes && !reads_stalled(a, n);
}

/* Writes the names of the nodes that must serve and pass the test.  Returns the first such node, or nullptr. */
static const struct account_node *list(const struct account *a, node_test *test, struct buf *names)
{
	const struct account_node *first = nullptr;
	size_t count = 0;

	names->len = 0;
	for (const struct account_node *n = a->node; n < a->node + a->nodes; n++) {
		if (!n->must_serve || !test(a, n) || count++ >= NAMES_MAX)
			continue;
		buf_printf(names, "%s%s", first ? ", " : "", n->name);
		first = first ? first : n;
	}
	buf_printf(names, "%s%c", count > NAMES_MAX ? ", ..." : "", '\0');
	return first;
}

/* A standby may refuse writes, unless all nodes accepted them at the start, or several do so at the end. */
static bool may_have_standbys(const struct account *a)
{
	size_t members = 0, writers = 0;
	bool all_wrote = true;

	for (const struct account_node *n = a->node; n < a->node + a->nodes; n++) {
		members += n->must_serve;
		all_wrote &= !n->must_serve || n->writes.succeeded_before;
		writers += works(&n->writes) && !n->writes.failures;
	}
	return (!all_wrote || members < 2) && writers < 2;
}

/* If one node has served at a time, and the server has changed only with the faults, a refusal is all that a follower does. */
static void excuse_followers(struct account *a)
{
	if (a->server_changes > 2 * a->coverage->counts.faults + 1 || !works(&a->node[a->last_server].reads))
		return;
	for (struct account_node *n = a->node; n < a->node + a->nodes; n++) {
		if (n == &a->node[a->last_server] || !n->must_serve || !n->has_refused || works(&n->reads))
			continue;
		n->must_serve = false;
		a->coverage->counts.leader_only = 1;
	}
}

static void check_writers(struct account *a, struct buf *names)
{
	const struct account_node *stalled = list(a, writes_stalled, names);

	if (may_have_standbys(a))
		return;
	if (stalled) {
		blame(a, &stalled->writes);
		add(a, CERTAIN, "writes did not recover at %s, although other nodes accept them: look for the cause in the logs", names->at);
	}
	if (list(a, only_reads, names))
		add(a, SUSPICIOUS, "no write succeeded at %s %s, although reads did: %s", names->at, when(a), remedy(a));
}

static void check_writes(struct account *a, struct buf *names)
{
	const struct tally *stalled = nullptr;
	uint64_t attempts = 0, failures = 0;

	for (const struct account_node *n = a->node; n <= a->node + a->nodes; n++) {
		attempts += n->writes.attempts;
		failures += n->writes.failures;
		if (has_stalled(&n->writes))
			stalled = &n->writes;
	}
	/* Beside a node that has stalled, one whose last writes have failed too is no sign of a recovery. */
	for (const struct account_node *n = a->node; n <= a->node + a->nodes; n++)
		a->coverage->counts.writes_recovered |= works(&n->writes) && !(stalled && n->writes.failures);
	if (a->coverage->counts.writes_recovered) {
		check_writers(a, names);
	} else if (stalled) {
		blame(a, stalled);
		add(a, CERTAIN, "writes did not recover: all failed or timed out in the last %.1f s: look for the cause in the logs",
		    (double)(stalled->failing_until_ns - stalled->failing_from_ns) / 1e9);
	} else if (attempts) {
		add(a, failures > 1 ? SUSPICIOUS : CHANCE, "no write succeeded %s, so the recovery was not shown: %s", when(a), remedy(a));
	} else {
		add(a, CHANCE, "no client tried to write, so the run proves little: add writes to the load");
	}
}

static void check_reads(struct account *a, struct buf *names)
{
	const struct account_node *stalled;
	uint64_t attempts = 0;
	size_t missing = 0;

	for (const struct account_node *n = a->node; n <= a->node + a->nodes; n++) {
		attempts += n->reads.attempts;
		missing += n->must_serve && !works(&n->reads);
	}
	a->coverage->counts.nodes_recovered = !missing;
	if (!attempts) {
		add(a, CHANCE, "no client tried to read, so the writes were not checked: add reads to the load");
		return;
	}
	if (attempts == a->node[a->nodes].reads.attempts && !a->options->virtual_time.hosts) {
		add(a, CHANCE, "the history does not show which nodes served: add the field \"node\" to its lines");
		return;
	}
	stalled = list(a, reads_stalled, names);
	if (stalled) {
		blame(a, &stalled->reads);
		add(a, CERTAIN, "reads at %s kept failing until the end: look for the cause in the logs, "
		    "or name the nodes that must serve in --members", names->at);
	}
	if (list(a, is_unread, names))
		add(a, CHANCE, "no read succeeded at %s, so not every replica was checked: spread the clients over the nodes "
		    "(kvload --nodes), or name the nodes that must serve in --members", names->at);
	if (list(a, is_bypassed, names))
		add(a, SUSPICIOUS, "reads or writes at %s succeeded only with another node's reply %s, so the clients may have hidden "
		    "errors: do not retry at another node, or name the nodes that must serve in --members", names->at, when(a));
	/* If no write has succeeded either, that gap has the same cause.  But a search counts the seeds of each gap. */
	stalled = list(a, is_unconfirmed, names);
	if (stalled && (a->coverage->counts.writes_recovered || failure_is_wanted()))
		add(a, stalled->reads.failures >= STALL_FAILURES ? SUSPICIOUS : CHANCE,
		    "no read succeeded at %s %s, so not every replica was checked: %s", names->at, when(a), remedy(a));
}

/* Finds a kind of operation, or a key, that has stalled while its nodes served others. */
static void check_targets(struct account *a)
{
	for (const struct target *t = a->target; t < a->target + a->targets.count && !a->gaps.len; t++) {
		const uint64_t stalled_ns = t->tally.failing_until_ns - t->tally.failing_from_ns;

		if (t->weight < TARGET_WEIGHT_MAX)
			continue;
		if (stalled_ns >= (t->is_lock ? LOCK_STALL_NS : STALL_NS)) {
			blame(a, &t->tally);
			add(a, CERTAIN, "%s did not recover, although other operations did: look for the cause in the logs%s", t->name,
			    t->is_lock ? ", or wait for the lease with kvload --recovery" : "");
		} else if (!t->is_lock && works(t->node)) {
			add(a, SUSPICIOUS, "%s was still failing when the run ended: let the load continue for longer after the faults", t->name);
			return;
		}
	}
}

/* --- What the checker has to accept --- */

static void check_evidence(struct account *a)
{
	const struct element_losses losses = elements_losses(&a->elements);
	struct coverage_counts *c = &a->coverage->counts;

	c->unreturned = losses.unreturned;
	c->compacted = losses.compacted;
	if (losses.unreturned)
		add(a, CERTAIN, "acknowledged elements were never dequeued (%ju), and only dequeues of unknown outcome can explain that: "
		    "report a request that was not sent as fail, and remove an element only after it was returned",
		    (uintmax_t)losses.unreturned);
	if (losses.unexcused)
		add(a, CERTAIN, "acknowledged events were reported as compacted (%ju), although no operator action followed them: "
		    "they may be lost, so let the server retain all events, or compact them by an action", (uintmax_t)losses.unexcused);
	/* Under heavy faults, the share can be large for any system.  And a workload has no clients to correct. */
	if (100 * c->unknown > UNKNOWN_PERCENT * a->changing && !a->options->cluster.workload)
		add(a, CHANCE, "almost all writes have an unknown outcome (%ju of %ju), so the verdict proves little: "
		    "report a request that was not sent as fail, or raise the clients' timeout", (uintmax_t)c->unknown,
		    (uintmax_t)a->changing);
}

/* --- The whole run --- */

static bool plans_fault(const struct fault_options *o)
{
	for (const struct fault_order *order = o->orders; order < o->orders + o->order_count; order++)
		if (!order->permanent && (account_is_fault(order) || order->kind == FAULT_ORDER_RESTART))
			return true;
	return false;
}

void account_find_gaps(struct account *a)
{
	const struct net_options *o = a->options;
	struct coverage_counts *c = &a->coverage->counts;
	struct buf names = {};

	c->runs = 1;
	c->nodes = (uint32_t)a->nodes;
	for (size_t i = 0; i < least(a->nodes, COVERAGE_NODES_MAX); i++) {
		snprintf(c->node[i].name, sizeof(c->node[i].name), "%s", a->node[i].name);
		c->node[i].reads = a->node[i].reads.successes;
		c->node[i].writes = a->node[i].writes.successes;
	}
	if (!c->faults && o->faults.model.nemesis & ~(unsigned)FAULT_NEMESIS_STALL)
		add(a, CHANCE, GAP_IDLE_NEMESIS);
	if (!c->stalls && o->faults.model.nemesis & FAULT_NEMESIS_STALL)
		add(a, CHANCE, "the nemesis stalled no thread: make the run and its --calm longer");
	if (!c->faults && !c->stalls && plans_fault(&o->faults.model))
		add(a, CHANCE, "no fault of the plan started: schedule the faults before --calm and the end of the clients");
	if (!c->histories) {
		if (o->trial.strict && o->topology.clients > (o->virtual_time.ready ? 1 : 0))
			add(a, CHANCE, "the operations are unknown: let the clients write them to the file 'history'");
		return;
	}
	excuse_followers(a);
	check_writes(a, &names);
	check_reads(a, &names);
	check_targets(a);
	check_evidence(a);
	if (c->faults && !a->write_before_fault)
		add(a, CHANCE, GAP_NO_EARLIER_WRITE ": %s",
		    o->virtual_time.hosts ? "use --ready, or raise --calm" : "start the faults later, or make the run longer");
	recovery_warn(&a->recovery);
	buf_release(&names);
}
