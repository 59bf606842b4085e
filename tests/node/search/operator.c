/*
 * The operator starts the nodes and follows the manual: a lost directory is replaced, a node that has left comes back
 * with --join, and a cluster begins again from a backup or from one node.
 */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { ARGUMENTS_MAX = 48, CLUSTERS_MAX = 3, QUORUMS_MAX = 8 };

struct arguments {
	const char *word[ARGUMENTS_MAX];
	size_t count;
};

static nodeset founders;                /* first members that have applied an entry of the current cluster */
static nodeset kept, kept_joins;        /* of the directories of the former cluster */
static unsigned clusters = 1;
static struct quorums used[QUORUMS_MAX];        /* any of them may be in force */
static size_t used_count;
static unsigned most_voters;                    /* a count that was derived from the other one stays */

/* --- Who can be missed --- */

bool is_quorum(nodeset voters, nodeset good)
{
	unsigned size = count_of(voters), have = count_of(voters & good & ~set.voteless);
	unsigned most = size > most_voters ? size : most_voters;
	nodeset upper = (1U << set.first / 2) - 1, lower = world.first & ~upper;

	good &= voters;
	if (!(good & ~set.passive & ~set.voteless))
		return false;
	if (set.grid && !world.began_anew)
		return good & upper && good & lower && (!(upper & ~good) || !(lower & ~good));
	for (const struct quorums *q = used; q < used + used_count && !world.began_anew; q++)
		if (have < (q->one ? q->one : most + 1 - q->two) || have < (q->two ? q->two : most + 1 - q->one))
			return false;
	return 2 * have > size;
}

void operator_set_quorums(struct node *n, struct quorums quorums)
{
	if (!set.paxos || set.grid || used_count == QUORUMS_MAX)
		return;
	n->quorums = quorums;
	if ((quorums.one || quorums.two) && (!used_count || memcmp(&quorums, &used[used_count - 1], sizeof(quorums))))
		used[used_count++] = quorums;
	world.has_counts = used_count;
}

nodeset whole_nodes(void)
{
	nodeset whole = 0;

	EACH_NODE(n, world.all)
		whole |= n->lost || n->damaged || n->gone || n->history != history || mistake_is_pending(n) ? 0 : n->bit;
	return whole;
}

nodeset running_nodes(void)
{
	nodeset running = 0;

	EACH_NODE(n, world.all)
		running |= n->pid && n->history == history ? n->bit : 0;
	return running;
}

static bool waits_for_all(void)
{
	return set.paxos || set.wait_for_all || set.mistakes;
}

/* The manual promises nothing about a lost directory before all first members have met. */
bool operator_is_founded(void)
{
	if (world.began_anew)
		return history->top > history->inherited;
	if (founders == world.first)
		return true;
	EACH_NODE(n, world.first)
		if (n->applied > history->base && (waits_for_all() || (n->met | n->bit) >= world.first))
			founders |= n->bit;
	return founders == world.first;
}

bool operator_may_lose(const struct node *n)
{
	nodeset left = whole_nodes() & ~n->bit;

	if (!operator_is_founded() || n->retiring || world.rolled_back)
		return false;
	return set.any_loss ? left & latest()->voters : is_quorum(latest()->voters, left) &&
		is_quorum(members() & ~set.voteless, left);
}

uint64_t request_timeout_ns(void)
{
	return set.request_ms * MS + 12000 * set.disk_us + 6 * set.far_ms * MS + (set.machine ? SECOND : 0);
}

uint64_t priority_of(const struct node *n)
{
	uint64_t digits = set.priorities;

	for (const struct node *earlier = world.node; earlier < n; earlier++)
		digits /= 10;
	return digits % 10;
}

/* --- Starting --- */

static void add(struct arguments *a, const char *option, const char *value)
{
	a->word[a->count++] = option;
	if (value)
		a->word[a->count++] = value;
}

static void add_number(struct arguments *a, const char *option, uint64_t value, const char *unit)
{
	if (value)
		add(a, option, text_of("%" PRIu64 "%s", value, unit));
}

const char *names_of(nodeset nodes, const char *quote)
{
	const char *text = "";

	EACH_NODE(n, nodes)
		text = text_of("%s%s%s%s%s", text, *text ? "," : "", quote, n->name, quote);
	return text;
}

static struct arguments basic_arguments(const struct node *n)
{
	struct arguments a = {};

	add(&a, text_of("%s/%s-node", world.bin, set.paxos ? "paxos" : "raft"), nullptr);
	add(&a, "--id", n->name);
	add(&a, set.in_memory ? "--volatile" : "--data", set.in_memory ? nullptr : n->name);
	return a;
}

static void add_paxos_options(struct arguments *a, const struct node *n)
{
	if (n->bit & set.voteless)
		add(a, "--roles", set.voteless_propose ? "proposer" : "learner");
	else if (n->bit & set.passive)
		add(a, "--roles", "acceptor");
	if (world.began_anew)
		return;
	add_number(a, "--quorum1", n->quorums.one, "");
	add_number(a, "--quorum2", n->quorums.two, "");
	if (set.grid && !(n->bit & set.plain))
		add(a, "--quorum-grid", "grid");
}

static void add_options(struct arguments *a, const struct node *n)
{
	add_number(a, "--request-timeout", request_timeout_ns() / MS, "ms");
	add_number(a, "--election-timeout", set.election_ms, "ms");
	add_number(a, "--priority", priority_of(n), "");
	add_number(a, "--heartbeat", set.heartbeat_ms, "ms");
	add_number(a, "--segment-size", set.segment_kb, "K");
	add_number(a, "--memory", memory_budget_kb(n), "K");
	add_number(a, "--snapshot-every", set.snapshot_entries, "");
	add_number(a, "--snapshot-every", set.snapshot_kb, "K");
	add_number(a, "--line-max", set.small ? SMALL_LINE_BYTES >> 10 : 0, "K");
	add_number(a, "--machine-timeout", set.machine ? 200 : 0, "ms");
	if (set.machine)
		add(a, "--machine", set.machine == 1 ? "sum" : "forgetful");
	if (set.metrics)
		add(a, "--metrics", text_of("%s.prom", n->name));
	if (set.lease_reads)
		add(a, "--lease-reads", nullptr);
	if (!waits_for_all())
		add(a, "--start-with-majority", nullptr);
}

void operator_start(struct node *n)
{
	struct arguments a = basic_arguments(n);
	bool by_init = set.by_init && !n->joins && !mistake_listed(n);

	n->start_ns = NEVER;
	if (n->pid || n->gone)
		return;
	/* What is left of the directory could pass as an older copy of it. */
	if (deletion_is_pending(n)) {
		repair_replace_directory(n, 0);
		return;
	}
	n->deleted = nullptr;
	mistake_note_start(n);
	add_options(&a, n);
	if (set.paxos)
		add_paxos_options(&a, n);
	if (mistake_listed(n))
		add(&a, "--nodes", names_of(mistake_listed(n), ""));
	else if (n->joins)
		add(&a, "--join", nullptr);
	else if (!by_init)
		add(&a, "--nodes", names_of(world.first, ""));
	if (n->restores && !n->joins && !(n->flushed && set.seed % 2))
		add(&a, "--restore", "backup");
	process_start(n, a.word);
	if (by_init) {
		const char *init = text_of("{\"src\":\"c0\",\"dest\":\"%s\",\"body\":{\"type\":\"init\",\"msg_id\":0,"
					   "\"node_id\":\"%s\",\"node_ids\":[%s]}}", n->name, n->name,
					   names_of(world.first, "\""));

		deliver(n, init, strlen(init));
	}
}

/* Runs a node with an option that makes it prepare its directory and end. */
static void prepare(struct node *n, const char *option, const char *nodes)
{
	struct arguments a = basic_arguments(n);

	add(&a, option, nullptr);
	if (nodes) {
		add(&a, "--nodes", nodes);
		add_paxos_options(&a, n);
	}
	process_start(n, a.word);
	n->may_end = n->order.input_ends = true;
	n->off_ns = n->order.disk_ns = 0;
	n->order.turns = UINT32_MAX;
	while (n->pid)
		process_step(n);
}

static void write_file(const char *path, const char *text, size_t len)
{
	FILE *file = fopen(path, "we");

	if (!file || fwrite(text, 1, len, file) != len || fclose(file))
		die(EXIT_SYSTEM, "cannot write '%s'", path);
}

void operator_begin(void)
{
	nodeset upper = (1U << set.first / 2) - 1;
	const char *grid;

	if (!set.first || set.first + set.spare > NODES)
		die(EXIT_DATA, "a plan has 1 to %d nodes", NODES);
	most_voters = (unsigned)set.first;
	world.first = (1U << set.first) - 1;
	world.all = (1U << (set.first + set.spare)) - 1;
	history_begin(nullptr, 0, 0, world.first);
	for (unsigned i = 0; i < NODES; i++) {
		struct node *n = &world.node[i];

		*n = (struct node){ .name = { 'n', (char)('1' + i) }, .bit = 1U << i, .history = history };
		n->lost = n->joins = !(n->bit & world.first);
		n->gone = n->bit & set.absent;
		n->start_ns = random_below(&world.dice, 20 * MS);
		if (!(n->bit & set.plain))
			operator_set_quorums(n, (struct quorums){ set.quorum1, set.quorum2 });
		if (set.power && !set.in_memory && n->bit & world.all)
			directory_open_journal(n);
	}
	grid = text_of("%s\n%s\n", names_of(upper, ""), names_of(world.first & ~upper, ""));
	write_file("grid", grid, strlen(grid));
	EACH_NODE(n, set.paxos && set.absent ? world.first & ~set.absent : 0)
		prepare(n, "--founding", names_of(world.first, ""));
}

/* --- Lost directories --- */

void operator_forget_directory(struct node *n)
{
	mistake_forget_directory(n);
	n->owed = n->bit & latest()->voters || (n->owed && n->bit & members());
	n->flushed = n->settled = n->incarnation = n->announced = n->admitted = n->met = 0;
	n->damaged = n->retiring = n->rejoins = false;
	n->deleted = nullptr;
	n->lost = true;
	n->directories++;
}

static void empty(struct node *n, uint64_t off_ns)
{
	tell("%s gets an empty directory", n->name);
	process_kill(n);
	mistake_forget_directory(n);
	directory_remove(n->name);
	directory_forget_journal(n);
	n->history = history;
	operator_forget_directory(n);
	n->owed = false;
	n->start_ns = world.now_ns + off_ns;
}

/* The survivors reply as late as the manual allows. */
static void keep_apart(nodeset survivors, uint64_t ns)
{
	if (world.ending)
		return;
	network_cut(survivors, world.all & ~survivors, ns, false);
	world.apart_ns = world.now_ns + ns;
}

/*
 * Empty first members found a cluster of their own if none of the others is left. With --start-with-majority, a majority of
 * them also does so unless a survivor replies within two seconds. The operator avoids exactly these two cases.
 * A node with the marker founds nothing, so it does not count.
 */
static void prevent_founding(void)
{
	nodeset survivors = world.first & whole_nodes() & members(), empty_ones = 0, marked = 0;
	bool most;

	EACH_NODE(n, world.first) {
		marked |= n->rejoins && n->lost ? n->bit : 0;
		empty_ones |= n->lost && !n->joins && !n->rejoins && n->history == history ? n->bit : 0;
	}
	most = count_of(world.first & ~survivors & ~marked) > set.first / 2;
	if (!most && count_of(marked | empty_ones) > set.first / 2)
		keep_apart(survivors, 3 * SECOND);
	if (!empty_ones || (survivors && !most))
		return;
	if (survivors && waits_for_all()) {
		keep_apart(survivors, 3 * SECOND);
		return;
	}
	if (!survivors || set.disk_us > 100000 || survivors & set.far) {
		EACH_NODE(n, empty_ones) {
			empty(n, 0);
			n->joins = true;
		}
		return;
	}
	quiet_for(2500 * MS);
	keep_apart(survivors, random_below(&world.dice, SECOND));
	EACH_NODE(n, empty_ones | survivors) {
		if (n->bit & empty_ones || n->may_end)
			process_kill(n);
		n->start_ns = n->pid ? NEVER : world.now_ns;
	}
}

static void wipe(struct node *n, uint64_t off_ns, bool is_marked)
{
	bool owed = n->bit & latest()->voters || (n->owed && n->bit & members());

	empty(n, off_ns);
	n->owed = owed;
	n->rejoins = is_marked;
	n->joins |= set.first == 1 || world.began_anew || !(n->bit & members());
	n->restores &= random_below(&world.dice, 2);
	/* Nobody remembers a raft-node with --volatile, so it must not come back. */
	n->gone |= set.in_memory && !set.paxos;
	prevent_founding();
}

void operator_wipe(struct node *n, uint64_t off_ns)
{
	wipe(n, off_ns, false);
}

void operator_wipe_marked(struct node *n, uint64_t off_ns)
{
	wipe(n, off_ns, true);
}

/* A voter that has left keeps running until a `leave` for it has succeeded. */
static void retire(void *arg)
{
	struct node *n = arg;

	n->retiring &= !(n->bit & members()) && !(n->leave && has_type(n->leave->reply, "leave_ok"));
	if (n->retiring) {
		EACH_NODE(voter, running_nodes() & latest()->voters)
			if (voter->report.leads && (!n->leave || !call_is_open(n->leave)))
				n->leave = call_own(voter, "leave", text_of(",\"node\":\"%s\"", n->name));
		after(50 * MS, retire, n);
	} else if (!(n->bit & members()) && !n->gone && n->history == history &&
		   (!n->lost || !n->joins || n->applied)) {
		operator_wipe(n, 0);
	}
}

void operator_members_changed(nodeset voters, nodeset learners)
{
	const json_t *incarnations = field(latest()->command, "incarnations");

	if (count_of(voters) > most_voters)
		most_voters = count_of(voters);
	EACH_NODE(n, latest()->voters) {
		bool is_named = n->incarnation && n->incarnation == number_in(incarnations, n->name);

		if (!n->admitted && (is_named || (set.in_memory && !set.paxos)))
			n->admitted = history->top;
	}
	EACH_NODE(n, (voters | learners) & ~members()) {
		n->retiring = n->bit & voters;
		n->leave = nullptr;
		after(random_below(&world.dice, 3 * SECOND >> random_below(&world.dice, 6)), retire, n);
	}
}

/* --- Ends --- */

void operator_crash(struct node *n, uint64_t off_ns, bool power)
{
	if (set.in_memory) {
		if (!n->pid || operator_may_lose(n))
			operator_wipe(n, off_ns);
		return;
	}
	process_kill(n);
	n->interrupted |= !n->flushed;
	/* The journal does not describe files that the operator has copied. */
	if (power && n->journal && mistake_is_pending(n))
		directory_forget_journal(n);
	else if (power && n->journal)
		directory_cut_power(n);
	n->start_ns = world.now_ns + off_ns;
}

/* --- New clusters --- */

/* Keeps the directories for operator_bring_back. */
static void abandon(nodeset nodes)
{
	kept = kept_joins = 0;
	EACH_NODE(n, nodes) {
		const char *former = text_of("%s.former", n->name);

		process_kill(n);
		n->applied = 0;
		directory_remove(former);
		if (n->bit & whole_nodes() && n->flushed && !rename(n->name, former))
			kept |= n->bit;
		kept_joins |= n->joins ? n->bit : 0;
	}
	calls_settle();
	clusters++;
	founders = 0;
}

/* The manual asks for a right clock in a new cluster. */
static bool may_begin_again(void)
{
	return clusters < CLUSTERS_MAX && !set.in_memory && !set.fast && !world.rolled_back;
}

void operator_restore(enum restore how)
{
	static struct backup restored;

	if (how == SAME_BACKUP && restored.history)
		last_backup = restored;
	if (!last_backup.history || !may_begin_again() || set.absent)
		return;
	abandon(world.all);
	restored = last_backup;
	if (how == TO_PAXOS && !set.paxos) {
		set.paxos = true;
		kept = 0;
	}
	write_file("backup", last_backup.text.at, last_backup.text.len);
	world.began_anew = false;
	history_begin(last_backup.history, last_backup.index, last_backup.index, world.first);
	registers_begin(last_backup.registers);
	EACH_NODE(n, world.all) {
		empty(n, random_below(&world.dice, 20 * MS));
		n->restores = n->bit & world.first;
		n->lost = n->joins = !n->restores;
		n->quorums = world.node[0].quorums;
	}
}

void operator_begin_anew(struct node *n)
{
	static const char words[] = "up to index ";
	const char *last;
	uint64_t inherited;

	if (!(n->bit & whole_nodes() & latest()->voters & ~set.passive & ~set.voteless) || !may_begin_again() ||
	    n->rejoins || n->flushed <= history->inherited_index || history->fewest_voters < 2)
		return;
	process_kill(n);
	abandon(world.all & ~n->bit);
	prepare(n, "--new-cluster-may-lose-writes", nullptr);
	last = strstr(process_errors(n), words);
	if (!last)
		run_end();      /* its log had a change that left it alone already */
	world.began_anew = true;
	/* Paxos turns the slots from the first missing one on into no-ops. */
	inherited = strtoull(last + strlen(words), nullptr, 10) + 1;
	while (set.paxos && !directory_has(n, text_of("{\"cluster_id\":1,\"after\":%" PRIu64 "}", inherited)))
		inherited++;
	history_begin(history, directory_snapshot(n), inherited, n->bit);
	registers_begin(nullptr);
	n->history = history;
	n->settled = 0;
	n->restores = false;
	EACH_NODE(other, world.all & ~n->bit) {
		empty(other, 0);
		other->joins = true;
	}
}

/* One such node alone cannot lead, which the manual requires. */
void operator_bring_back(struct node *n)
{
	if (!(kept & n->bit) || history->former->fewest_voters < 2 || world.has_counts || set.voteless ||
	    !operator_may_lose(n))
		return;
	kept = 0;
	operator_wipe(n, 0);
	process_kill(n);
	if (rename(text_of("%s.former", n->name), n->name))
		die(EXIT_SYSTEM, "cannot bring '%s' back", n->name);
	n->history = history->former;
	n->joins = n->bit & kept_joins;
	n->restores = false;
}
