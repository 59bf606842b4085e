/*
 * Progress during faults, with `set progress 1`. Every voter keeps receiving small writes. While some quorum and the
 * links within it are healthy, one write must succeed at each of its members within TIMEOUTS_MAX election timeouts.
 * The nodes outside that quorum may do anything.
 */
#include "tests/node/search/judge.h"

#include <inttypes.h>
#include <sys/param.h>

enum {
	TIMEOUTS_MAX = 20,
	WRITES_PER_LIMIT = 10,
	DISK_US_MAX = 15000,            /* of a healthy disk */
};

static struct client {
	unsigned life;                  /* of the node at the last check */
	unsigned voting_life;           /* the last one in which the node was seen to vote */
	uint64_t served_ns;             /* when the latest write succeeded */
	const struct call *last_failure;
	uint64_t first_notice_ns, last_notice_ns;       /* of the node's latest series of `flushing` messages */
} clients[NODES];

static uint64_t healthy_since_ns[1 << NODES];   /* of each set of nodes */
static uint64_t checked_ns;
static uint64_t postponed_ns;                   /* when a node last had the right to postpone elections, or to stay the leader */

static uint64_t limit_ns(void)
{
	return TIMEOUTS_MAX * set.election_ms * MS;
}

static struct client *client_of(const struct node *n)
{
	return &clients[n - world.node];
}

/* --- Health since the last check --- */

/* An initial member that missed the first start has a log, but no vote until it is re-admitted. */
static bool votes(const struct node *n)
{
	struct client *client = client_of(n);

	if (client->voting_life != n->life && (n->admitted || directory_has(n, set.paxos ? "{\"votes\"" : "{\"votes\":true")))
		client->voting_life = n->life;
	return client->voting_life == n->life;
}

static bool is_slow(const struct node *n)
{
	return n->bit & set.far || set.disk_us / (n->bit & set.fast_disks ? 10 : 1) > DISK_US_MAX;
}

static bool is_healthy(const struct node *n)
{
	if (!(n->bit & whole_nodes() & running_nodes()) || n->life != client_of(n)->life)
		return false;
	if (n->may_end || n->may_fail || n->deleted || is_slow(n) || n->flushed <= history->inherited_index)
		return false;
	return MAX(n->stalled_ns, n->deaf_ns) <= checked_ns && space_has_room(n, checked_ns) && votes(n);
}

/* A `leave` without a definite result may still take effect. */
static nodeset leaving_nodes(void)
{
	static size_t seen;
	static nodeset leaving;

	for (; seen < call_count; seen++)
		EACH_NODE(n, has_type(calls[seen]->request, "leave") ? world.all : 0)
			if (!strcmp(string_of(field(calls[seen]->request, "node")), n->name))
				leaving |= n->bit;
	return leaving;
}

/* The nodes may still use any configuration that one of them has not flushed, and a learner may be promoted any time. */
static bool is_lasting_quorum(nodeset nodes)
{
	uint64_t oldest = history->top;

	EACH_NODE(n, nodes)
		oldest = MIN(oldest, entry_of(history, n->flushed));
	for (uint64_t at = MAX(oldest, history->base); at <= history->top; at++)
		if (!is_quorum(history->entry[at].voters, nodes))
			return false;
	EACH_NODE(learner, latest()->learners & ~set.voteless)
		if (!is_quorum(latest()->voters | learner->bit, nodes))
			return false;
	return true;
}

static bool are_connected(nodeset nodes)
{
	EACH_NODE(from, nodes)
		EACH_NODE(to, nodes & ~from->bit)
			if (!network_is_healthy(from, to, checked_ns))
				return false;
	return true;
}

/* A leader that loses only some types of messages can keep its followers and ignore their requests. */
static bool leader_is_deaf(void)
{
	EACH_NODE(n, running_nodes())
		if (n->report.leads && n->deaf_ns > checked_ns)
			return true;
	return false;
}

/* A leader resigns only if the round trip is too long.  Its throttled links may be quick enough, and still carry too few writes. */
static bool leader_is_overloaded(void)
{
	/* Flow control ignores the headers, so tiny fragments make long queues. */
	const uint64_t most_ns = plan_knob("LINK_FRAGMENT_BYTES", 64) < 64 ? NEVER : 2 * set.election_ms * MS;

	EACH_NODE(leader, running_nodes()) {
		nodeset connected = leader->bit, throttled = 0;

		EACH_NODE(n, leader->report.leads ? running_nodes() : 0) {
			if (are_connected(leader->bit | n->bit))
				connected |= n->bit;
			else if (!bandwidth_is_free(leader, n, checked_ns) || !bandwidth_is_free(n, leader, checked_ns))
				throttled |= bandwidth_delay_ns(leader, n) + bandwidth_delay_ns(n, leader) <= most_ns ? n->bit : 0;
		}
		if (!is_quorum(latest()->voters, connected) && is_quorum(latest()->voters, connected | throttled))
			return true;
	}
	return false;
}

static nodeset healthy_voters(void)
{
	nodeset nodes = 0;

	EACH_NODE(n, world.has_rival || leader_is_deaf() ? 0 : latest()->voters & ~leaving_nodes())
		nodes |= is_healthy(n) ? n->bit : 0;
	return nodes;
}

/* --- The check --- */

/* A leader that still commits with other nodes is not replaced. A write that succeeds elsewhere counts for these nodes. */
static nodeset cut_off_from_leader(void)
{
	nodeset nodes = 0;

	EACH_NODE(leader, running_nodes())
		EACH_NODE(n, leader->report.leads ? world.all : 0)
			nodes |= are_connected(leader->bit | n->bit) ? 0 : n->bit;
	return nodes;
}

void progress_note_reply(const struct call *c)
{
	if (!c->measures_progress)
		return;
	if (code_of(c->reply) != NO_ERROR) {
		client_of(c->node)->last_failure = c;
		return;
	}
	EACH_NODE(n, c->node->bit | cut_off_from_leader())
		client_of(n)->served_ns = world.now_ns;
}

/* Elections wait for a vote on a slow disk, until that disk counts as hung: see lib/node/storage/flush.c. */
void progress_note_flushing(const struct node *n)
{
	struct client *client = client_of(n);

	if (world.now_ns > client->last_notice_ns + set.election_ms * MS)
		client->first_notice_ns = world.now_ns;
	client->last_notice_ns = world.now_ns;
	if (world.now_ns <= client->first_notice_ns + MAX(10 * SECOND, limit_ns()))
		postponed_ns = world.now_ns;
}

static void judge_quorum(nodeset quorum)
{
	EACH_NODE(n, quorum) {
		const struct client *client = client_of(n);
		const struct call *failure = client->last_failure;
		uint64_t since_ns = MAX(MAX(healthy_since_ns[quorum], postponed_ns), client->served_ns);

		if (world.now_ns <= since_ns + limit_ns())
			continue;
		found("no write succeeds at a healthy quorum", "at %s of %s since %" PRIu64 " ms; the last error is %s", n->name,
		      names_of(quorum, ""), since_ns / MS, failure && failure->replied_ns > since_ns ? shown(failure->reply) : "none");
		run_end();
	}
}

static void send_write(struct node *n)
{
	struct call *c = call_own(n, set.machine ? "apply" : "write", ",\"command\":0,\"key\":\"load\",\"value\":1");

	if (c)
		c->measures_progress = true;
}

static void check(void *unused)
{
	nodeset healthy;

	if (world.ending || world.rolled_back)
		return;
	if (leader_is_overloaded())
		postponed_ns = world.now_ns;
	healthy = healthy_voters();
	for (nodeset nodes = 1; nodes <= world.all; nodes++) {
		if (nodes & ~healthy || !are_connected(nodes) || !is_lasting_quorum(nodes))
			healthy_since_ns[nodes] = world.now_ns;
		else
			judge_quorum(nodes);
	}
	EACH_NODE(n, healthy)
		send_write(n);
	EACH_NODE(n, world.all)
		client_of(n)->life = n->life;
	checked_ns = world.now_ns;
	after(limit_ns() / WRITES_PER_LIMIT, check, unused);
}

void progress_begin(void)
{
	if (set.progress)
		check(nullptr);
}
