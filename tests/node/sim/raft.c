/* raft: Raft's cores in the simulation; what must hold of them: raft_invariants.h. */
#include "tests/node/sim/digest.h"
#include "tests/node/sim/world.h"
#include "tests/node/unit/raft_shell.h"

static struct {
	struct shell shell[SIM_NODES_MAX + 1];
	struct packets freed[SIM_NODES_MAX + 1];
	struct raft_config initial;
	uint32_t plain;
	uint64_t incarnations;
} cluster;

static const enum raft_in_kind IN_TICK = RAFT_TICK, IN_READ = RAFT_READ, IN_INSTALL_FAILED = RAFT_INSTALL_FAILED;
#include "tests/node/sim/shells.h"

#include "tests/node/unit/raft_invariants.h"

static void on_step(struct shell *s, const struct raft_in *in, const struct raft_out *out)
{
	int n = s->number;
	raft_term term = raft_current_term(s->raft);
	struct effect e = {
		.tick = in->kind == RAFT_TICK, .leads = raft_role(s->raft) == RAFT_LEADER, .changed = out->config_changed,
		.dirty = out->hard_state || out->truncate_from || out->append || in->kind == RAFT_INSTALLED,
		.durable = s->disk.term == term && strcmp(s->disk.vote, s->name) == 0,
		.epoch = term, .commit = out->commit_index, .deadline_ns = out->deadline_ns, .read = out->read,
		.reads_confirmed = out->reads_confirmed, .read_index = out->read_index, .reads_lost = out->reads_lost,
	};

	if (sim_digests)
		digest_raft(&world.verdict->digest, out);
	check_step(s, in, out);
	s->applied = out->commit_index;
	world_stepped(n, &e);
	if (out->chunk)
		world_chunk(n, s->taking->from, s->taking->image, in->message->offset, in->message->data_bytes,
			    in->message->done);
}

static void on_send(struct packet *p)
{
	if (cluster.plain >> p->from & 1 && p->m.type == RAFT_APPEND_ENTRIES_OK)
		p->m.round = 0;
	check_send(p);
	world_send(p->from, p->to, p);
}

/* --- Nodes --- */

static void open(const struct sim_plan *plan)
{
	struct raft_options o = {
		.election_min_ns = 150 * MS, .election_max_ns = 300 * MS, .heartbeat_ns = 50 * MS,
		.window_bytes = plan->window_bytes, .window_messages = plan->window_messages, .message_bytes = plan->message_bytes,
		.pre_vote = plan->pre_vote, .check_quorum = plan->check_quorum, .lease_reads = plan->lease_reads, .seed = plan->seed,
	};

	memset(&cluster, 0, sizeof(cluster));
	shell_next_id = UINT64_C(1) << 40;      /* of entries that are no client's */
	cluster.plain = plan->plain;
	for (int n = 1; n <= plan->founders; n++) {
		shell_name(cluster.initial.member[cluster.initial.count].name, n);
		cluster.initial.member[cluster.initial.count++].voter = true;
	}
	for (int n = 1; n <= plan->nodes; n++) {
		o.election_max_ns = (plan->patient >> n & 1 ? 1500 : 300) * MS;
		o.initial = n <= plan->founders ? cluster.initial : (struct raft_config){ 0 };
		shell_init(&cluster.shell[n], n, &o);
		cluster.shell[n].chunk_bytes = 300;
		/* The others are of a version that knows no incarnations. */
		if (!cluster.plain)
			shell_wipe(&cluster.shell[n], ++cluster.incarnations);
	}
}

static void close(void)
{
	invariants_clear();
	shells_release();
}

static bool may_wipe(int n, int leader)
{
	return !cluster.plain && may_lose_disk(n, raft_config_committed(cluster.shell[leader].raft));
}

static void wipe(int n)
{
	note_wipe(n);
	shell_wipe(&cluster.shell[n], ++cluster.incarnations);
}

/* --- Requests --- */

static bool propose(int n, const uint64_t *ids, const uint32_t *bytes, uint32_t count)
{
	raft_index before = store_last(&cluster.shell[n].memory);

	propose_items(n, ids, bytes, count);
	return store_last(&cluster.shell[n].memory) > before;
}

static void ask(int n, enum sim_kind kind, int whom)
{
	static const enum raft_in_kind kinds[SIM_KINDS] = {
		[SIM_JOIN] = RAFT_JOIN, [SIM_LEAVE] = RAFT_LEAVE, [SIM_TRANSFER] = RAFT_TRANSFER, [SIM_HINT] = RAFT_PEER_DOWN,
	};

	shell_input(node(n), kinds[kind], whom ? world.node[whom].name : "");
}

/* --- What is so --- */

static bool leads(int n)
{
	return raft_role(cluster.shell[n].raft) == RAFT_LEADER;
}

static uint64_t epoch(int n)
{
	return raft_current_term(cluster.shell[n].raft);
}

static const char *leader(int n)
{
	return raft_leader(cluster.shell[n].raft);
}

/* A log that all its members have, nobody left a learner. */
static void check_rest(int leader)
{
	const struct raft *r = cluster.shell[leader].raft;
	const struct raft_config *config = raft_config_latest(r);

	for (uint32_t i = 0; i < config->count; i++) {
		const struct shell *s = &cluster.shell[shell_number(config->member[i].name)];

		holds(config->member[i].voter, "nobody stays a learner");
		holds(raft_last_index(s->raft) == raft_last_index(r), "all have the log at rest");
		holds(s->applied == raft_last_index(r), "all is applied at rest");
	}
}

static void tell(int n, char *line, size_t bytes)
{
	static const char *const role[] = { "follower", "candidate", "leader", "learner" };
	const struct raft *r = cluster.shell[n].raft;
	const struct raft_config *config = raft_config_latest(r);
	int at = snprintf(line, bytes, "%s, term %" PRIu64 ", leader '%s', commit %" PRIu64 ", log %" PRIu64 "..%" PRIu64
			  " (last term %" PRIu64 "), of", role[raft_role(r)], raft_current_term(r), raft_leader(r),
			  raft_commit_index(r), raft_first_index(r), raft_last_index(r), raft_term_at(r, raft_last_index(r)));

	for (uint32_t i = 0; i < config->count && at < (int)bytes; i++)
		at += snprintf(line + at, bytes - (size_t)at, " %s%s", config->member[i].name, config->member[i].voter ? "" : "?");
}

const struct protocol raft_protocol = {
	SHELL_FUNCTIONS, .name = "raft", .open = open, .close = close, .propose = propose, .ask = ask, .leads = leads, .epoch = epoch,
	.leader = leader, .check_rest = check_rest, .tell = tell,
	.may_wipe = may_wipe, .wipe = wipe, .may_leave = is_whole,
};
