/* paxos: Paxos's cores in the simulation; what must hold of them: paxos_invariants.h. */
#include "tests/node/sim/digest.h"
#include "tests/node/sim/world.h"
#include "tests/node/unit/paxos_shell.h"

static struct {
	struct shell shell[SIM_NODES_MAX + 1];
	struct packets freed[SIM_NODES_MAX + 1];
	uint64_t incarnations, heard_ns;        /* heard_ns: of who lost its disk last */
} cluster;

static const enum paxos_in_kind IN_TICK = PAXOS_TICK, IN_READ = PAXOS_READ, IN_INSTALL_FAILED = PAXOS_INSTALL_FAILED;
#include "tests/node/sim/shells.h"

#include "tests/node/unit/paxos_invariants.h"

static uint32_t shell_life(int n)
{
	return (uint32_t)world.node[n].life;
}

/* A ballot as a number: rounds are few, nodes too. */
static uint64_t epoch_of(struct paxos_ballot b)
{
	return b.round * (SIM_NODES_MAX + 1) + (uint64_t)world_number(b.node);
}

static void on_step(struct shell *s, const struct paxos_in *in, const struct paxos_out *out)
{
	int n = s->number;
	struct effect e = {
		.tick = in->kind == PAXOS_TICK, .leads = paxos_role(s->paxos) == PAXOS_IS_LEADER, .changed = out->config_changed,
		.dirty = out->record || in->kind == PAXOS_INSTALLED || out->chosen_upto > s->applied,
		.durable = s->disk.reserved >= paxos_ballot(s->paxos).round,
		.epoch = epoch_of(paxos_ballot(s->paxos)), .commit = out->chosen_upto, .deadline_ns = out->deadline_ns,
		.read = out->read, .reads_confirmed = out->reads_confirmed, .read_index = out->read_slot,
		.reads_lost = out->reads_lost,
	};

	/* What it said before may come late. */
	if (in->kind == PAXOS_RECV && s->taking->from == known.last_wiped)
		cluster.heard_ns = world.now_ns;
	if (sim_digests)
		digest_paxos(&world.verdict->digest, out);
	check_step(s, in, out);
	s->applied = out->chosen_upto;
	world_stepped(n, &e);
	if (out->chunk)
		world_chunk(n, s->taking->from, s->taking->image, in->message->offset, in->message->data_bytes,
			    in->message->done);
}

static void on_send(struct packet *p)
{
	check_send(p);
	world_send(p->from, p->to, p);
}

/* --- Registers --- */

static void on_answer(struct shell *s, const struct request *r, bool ok, long value)
{
	check_answer(s, r, value);
	world_register_answer(s->number, r->tag, ok, value);
}

/* --- Nodes --- */

/* Of five 4 and 2, and the like; or a grid of rows of so many. */
static void open_quorums(const struct sim_plan *plan)
{
	struct paxos_quorums *q = &known.quorums;

	memset(q, 0, sizeof(*q));
	q->count1 = plan->count1;
	q->count2 = plan->count2;
	if (!plan->columns)
		return;
	q->columns = plan->columns;
	q->rows = ((uint32_t)plan->founders + plan->columns - 1) / plan->columns;
	for (int n = 1; n <= plan->founders; n++)
		shell_name(q->grid[n - 1], n);
}

static void open(const struct sim_plan *plan)
{
	struct paxos_options o = {
		.election_min_ns = 150 * MS, .election_max_ns = 300 * MS, .heartbeat_ns = 50 * MS,
		.window_bytes = plan->window_bytes, .window_messages = plan->window_messages, .message_bytes = plan->message_bytes,
		.lease_reads = plan->lease_reads, .seed = plan->seed, .roles = PAXOS_ALL_ROLES,
	};

	memset(&cluster, 0, sizeof(cluster));
	shell_next_id = UINT64_C(1) << 40;      /* of entries that are no client's */
	cluster.incarnations = SIM_NODES_MAX;
	open_quorums(plan);
	known.initial.count = 0;
	for (int n = 1; n <= plan->founders; n++) {
		shell_name(known.initial.member[known.initial.count].name, n);
		known.initial.member[known.initial.count++].voter = true;
	}
	o.quorums = known.quorums;
	for (int n = 1; n <= plan->nodes; n++) {
		o.election_max_ns = (plan->patient >> n & 1 ? 1500 : 300) * MS;
		o.initial = n <= plan->founders ? known.initial : (struct paxos_config){ 0 };
		o.roles = PAXOS_ALL_ROLES;
		if (plan->proposers >> n & 1)
			o.roles = PAXOS_PROPOSER | PAXOS_LEARNER;
		if (plan->learners >> n & 1)
			o.roles = PAXOS_LEARNER;
		shell_init(&cluster.shell[n], n, &o);
		cluster.shell[n].chunk_bytes = 300;
	}
}

static void close(void)
{
	invariants_clear();
	shells_release();
}

static bool may_wipe(int n, int leader)
{
	return may_lose_disk(n, paxos_config_chosen(cluster.shell[leader].paxos));
}

static void wipe(int n)
{
	shell_wipe(&cluster.shell[n], ++cluster.incarnations);
	note_wipe(n);
	cluster.heard_ns = world.now_ns;
}

/* Who lost its disk is away for so long that leaders know: to refuse what would end the cluster is up to them. */
static bool may_leave(void)
{
	return is_whole() || (!shell_runs(known.last_wiped) && world.now_ns >= cluster.heard_ns + 300 * MS);
}

/* --- Requests --- */

static bool propose(int n, const uint64_t *ids, const uint32_t *bytes, uint32_t count)
{
	cluster.shell[n].refused = PAXOS_TAKEN;
	propose_items(n, ids, bytes, count);
	return cluster.shell[n].refused == PAXOS_TAKEN;
}

static void ask(int n, enum sim_kind kind, int whom)
{
	static const enum paxos_in_kind kinds[SIM_KINDS] = {
		[SIM_JOIN] = PAXOS_JOIN, [SIM_LEAVE] = PAXOS_LEAVE, [SIM_TRANSFER] = PAXOS_TRANSFER, [SIM_HINT] = PAXOS_PEER_DOWN,
	};

	shell_input(node(n), kinds[kind], whom ? world.node[whom].name : "");
}

static bool ask_register(int n, uint64_t tag, enum sim_f f, int key, long from, long to)
{
	struct shell *s = node(n);
	char instance[3] = { f == SIM_PROPOSE ? 'p' : 'c', (char)('0' + key), '\0' };
	struct request *r = &s->request[(s->requests + 1) % SHELL_REQUESTS_MAX];

	if (r->number)
		return false;
	note_request(s, instance, from, to);
	s->tag = tag;
	return shell_register(s, instance, f != SIM_PROPOSE, from, to) != 0;
}

/* --- What is so --- */

static bool leads(int n)
{
	return paxos_role(cluster.shell[n].paxos) == PAXOS_IS_LEADER;
}

static uint64_t epoch(int n)
{
	return epoch_of(paxos_ballot(cluster.shell[n].paxos));
}

static const char *leader(int n)
{
	return paxos_leader(cluster.shell[n].paxos);
}

/* A log that all its members have, nobody left a learner who need not be. */
static void check_rest(int leader)
{
	const struct paxos *c = cluster.shell[leader].paxos;
	const struct paxos_config *config = paxos_config_latest(c);

	for (uint32_t i = 0; i < config->count; i++) {
		const struct shell *s = &cluster.shell[shell_number(config->member[i].name)];

		holds(config->member[i].voter || !(s->options.roles & PAXOS_ACCEPTOR) || known.quorums.rows || known.quorums.count1, "nobody stays a learner");
		/* What a leader that was replaced left behind may be there still, and harms nobody. */
		holds(paxos_last_slot(s->paxos) >= paxos_last_slot(c), "all have the log at rest");
		holds(s->applied == paxos_last_slot(c), "all is applied at rest");
	}
}

static void tell(int n, char *line, size_t bytes)
{
	static const char *const role[] = { "follower", "candidate", "leader", "learner" };
	const struct paxos *c = cluster.shell[n].paxos;
	const struct paxos_config *config = paxos_config_latest(c);
	struct paxos_ballot ballot = paxos_ballot(c), promised = paxos_promised(c);
	int at = snprintf(line, bytes, "%s, ballot %" PRIu64 ",%s, promised %" PRIu64 ",%s, leader '%s', chosen %" PRIu64
			  ", log %" PRIu64 "..%" PRIu64 ", %s, epoch %" PRIu64 " synced %" PRIu64 ", of", role[paxos_role(c)],
			  ballot.round, ballot.node, promised.round, promised.node, paxos_leader(c), paxos_chosen_upto(c),
			  paxos_first_slot(c), paxos_last_slot(c), paxos_votes(c) ? "votes" : "does not vote", config->epoch,
			  paxos_synced_epoch(c));

	for (uint32_t i = 0; i < config->count && at < (int)bytes; i++)
		at += snprintf(line + at, bytes - (size_t)at, " %s%s", config->member[i].name, config->member[i].voter ? "" : "?");
}

const struct protocol paxos_protocol = {
	SHELL_FUNCTIONS, .name = "paxos", .open = open, .close = close, .propose = propose, .ask = ask, .leads = leads, .epoch = epoch,
	.leader = leader, .check_rest = check_rest, .tell = tell,
	.may_wipe = may_wipe, .wipe = wipe, .may_leave = may_leave, .ask_register = ask_register,
};
