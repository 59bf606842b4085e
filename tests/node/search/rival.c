/*
 * A second cluster beside the first one. Most initial members lose their directories and found it, which the manual
 * allows in Raft with --start-with-majority, and in Paxos with a wrong --founding. The survivors must keep their log, and
 * the two clusters must not get one id. Nothing else is promised, so the run ends after that.
 */
#include "tests/node/search/judge.h"

static const uint64_t RIVALRY_NS = 4 * SECOND;

static struct history rival;
static nodeset rivals;
static uint64_t parted_ns, contact_ns;

static void found_directory(struct node *n)
{
	const char *names = "n1";

	EACH_NODE(other, world.first & ~1U)
		names = text_of("%s,%s", names, other->name);
	process_start(n, (const char *[]){ text_of("%s/paxos-node", world.bin), "--id", n->name, "--data", n->name,
					   "--founding", "--nodes", names, nullptr });
	n->may_end = n->order.input_ends = true;
	n->off_ns = n->order.disk_ns = 0;
	n->order.turns = UINT32_MAX;
	while (n->pid)
		process_step(n);
}

static void cut_off(uint64_t ns)
{
	network_cut(rivals, world.all & ~rivals, ns, false);
	network_cut(world.all & ~rivals, rivals, ns, false);
}

/* The two sides reach each other for a moment now and then, so that exchanges break off at every step. */
static void flap(void *unused)
{
	uint64_t gap_ns = random_below(&world.dice, 500 * MS);

	cut_off(gap_ns);
	if (world.now_ns < parted_ns + RIVALRY_NS * 2 / 3)
		after(gap_ns + contact_ns, flap, unused);
}

static void finish_run(void *unused)
{
	(void)unused;
	calls_settle();
	run_end();
}

static bool may_begin(const struct node *survivor)
{
	/* A directory from --founding trusts every line of a first start, also a late one with the first cluster's id. */
	if (set.paxos && (set.absent || set.echoes || set.late || set.twice))
		return false;
	return !rivals && set.first >= 3 && survivor->bit & world.first && survivor->flushed > history->inherited_index + 2 &&
	       !(world.first & ~(whole_nodes() & latest()->voters)) && operator_may_lose(survivor) &&
	       !set.in_memory && !set.grid && !world.has_counts && !world.began_anew;
}

void rival_begin(const struct node *survivor, uint64_t moment_ns)
{
	if (!may_begin(survivor))
		return;
	rivals = world.first & ~survivor->bit;
	world.has_rival = true;
	EACH_NODE(n, rivals) {
		n->joins = true;        /* or the operator would prevent what follows */
		operator_wipe(n, 0);
		n->joins = n->restores = false;
		n->history = &rival;
		if (set.paxos)
			found_directory(n);
	}
	parted_ns = world.now_ns;
	contact_ns = moment_ns;
	flap(nullptr);
	after(RIVALRY_NS, finish_run, nullptr);
	world.apart_ns = world.now_ns + 2 * RIVALRY_NS;
}

void rival_note(struct node *n, const struct report *report)
{
	if (world.has_rival && (n->lost || n->bit & rivals))
		n->history = report->id == history->id ? history : &rival;
}
