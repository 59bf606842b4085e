/*
 * The bounds of the stage with unequal nodes: see unequal.h.
 *
 * Each change of the leader needs a reason, and a node that has given way returns only after its backoff. That bounds the
 * number of elections. Each reign of a weak node, and each requested transfer, may cause one *outage* of limited length.
 * Outside the outages, all probes are fast and all writes succeed.
 */
#include "lib/base/err.h"
#include "tests/node/search/unequal.h"

#include <inttypes.h>
#include <sys/param.h>

enum { BACKOFF_FACTOR = 3, REPLY_TIMEOUTS = 3, VALUES_PER_OUTAGE = 5 };
enum { FIRST_WINDOW_BYTES = 32 << 10 };                 /* see lib/node/outbox/link.c */

static const uint64_t PROBE_NS_MAX = SECOND, OUTAGE_NS_MAX = 15 * SECOND;
static const uint64_t FIRST_BACKOFF_NS = 9 * SECOND;    /* see "Preferred leader" in faultline-cluster(7) */

/* A period in which an outage may start. */
struct hazard {
	uint64_t from_ns, until_ns;
};

static struct hazard *hazards;
static size_t hazard_count, hazard_room;
static uint64_t slowdown_ns;            /* when the uplinks became slow under load, or 0 */
static uint64_t first_led_ns[NODES];    /* when each node first led under load since then, or 0 */

static struct backoff {
	uint64_t since_ns, length_ns;   /* 0: the node has not given way */
} backoffs[NODES];

/* The time in which a weak leader sends these bytes to each of its followers. */
static uint64_t uplink_time_ns(uint64_t bytes)
{
	uint64_t copies = set.uplink_shared ? set.first - 1 : 1;

	return bandwidth_time_ns(copies * bytes, set.weak_uplink ? set.uplink_kbit : 0);
}

uint64_t unequal_reply_limit_ns(void)
{
	return REPLY_TIMEOUTS * request_timeout_ns() + 2 * uplink_time_ns(set.load_bytes);
}

/* --- Elections --- */

/* A leader may act on what it has measured shortly before its weakness ended. Its followers may have measured later. */
static bool may_give_way(const struct node *n)
{
	bool has_only_slow_uplink = !(n->bit & (nodes_without_room() | set.weak_disk));
	bool all_are_slow = !healthy_nodes() && unequal_was_weak(n, world.now_ns);

	if (all_are_slow || (has_only_slow_uplink && !set.load_kbit))
		return false;
	return unequal_was_weak(n, world.now_ns - MIN(world.now_ns, request_timeout_ns()));
}

/*
 * Until a leader has measured a link, its first window can delay the heartbeats. If the link was fast until then, the window
 * may also hold an unfragmented value and up to a second of the load. A new leader measures nothing before the next value arrives,
 * and may know its links only from before the slowdown.
 */
bool unequal_has_unmeasured_links(const struct node *n)
{
	uint64_t since_ns = MAX(first_led_ns[n - world.node], slowdown_ns);
	uint64_t in_flight_bytes = FIRST_WINDOW_BYTES;

	if (slowdown_ns)
		in_flight_bytes += set.load_bytes + set.load_kbit * 1000 / 8;
	if (since_ns != slowdown_ns)
		since_ns += bandwidth_time_ns(set.load_bytes, set.load_kbit);
	return n->bit & set.weak_uplink && world.now_ns <= since_ns + uplink_time_ns(in_flight_bytes) + SECOND;
}

void unequal_note_slowdown(void)
{
	slowdown_ns = world.now_ns;
	memset(first_led_ns, 0, sizeof(first_led_ns));
}

/* A leader that has lost its office before it measured its links gets that time once more. */
static void note_early_loss(const struct node *n)
{
	static nodeset has_lost;

	if (!(has_lost & n->bit))
		first_led_ns[n - world.node] = 0;
	has_lost |= n->bit;
}

static const char *why_leader_should_stay(const struct node *n)
{
	if (!healthy_nodes())
		return "all links are equally slow";
	if (n->bit & set.weak_uplink && !set.load_kbit)
		return "there is only one large write";
	return "it is healthy";
}

static void judge_return(const struct node *previous, const struct node *leader)
{
	const struct backoff *backoff = &backoffs[leader - world.node];
	uint64_t away_ns = world.now_ns - backoff->since_ns;

	if (!backoff->length_ns)
		return;
	if (priority_of(leader) <= priority_of(previous))
		found("unequal nodes: a leader that gave way is elected again", "%s after %" PRIu64 " ms, at %" PRIu64 " ms",
		      leader->name, away_ns / MS, world.now_ns / MS);
	else if (away_ns < backoff->length_ns)
		found("unequal nodes: a preferred node does not back off", "%s after %" PRIu64 " of %" PRIu64 " ms, at %" PRIu64 " ms",
		      leader->name, away_ns / MS, backoff->length_ns / MS, world.now_ns / MS);
}

/* A leader whose slow uplink can carry the load loses its office only to late heartbeats, or for another weakness. */
static bool has_sent_late_heartbeats(const struct node *previous, const struct node *leader)
{
	bool has_other_weakness = previous->bit & (nodes_without_room() | set.weak_disk);

	if (has_other_weakness && (leader != previous || !(previous->bit & set.weak_uplink)))
		return false;
	return uplink_time_ns(set.load_kbit * 1000 / 8) < SECOND;
}

/* A leader cannot know that a preferred node has only just become weak, and may lose the election that it is asked to start. */
static bool has_newly_weak_successor(const struct node *leader)
{
	EACH_NODE(n, set.weak_uplink | set.weak_disk)
		if (priority_of(n) > priority_of(leader) && slowdown_ns && world.now_ns - slowdown_ns < 2 * SECOND)
			return true;
	return false;
}

void unequal_judge_election(const struct node *previous, const struct node *leader, bool is_requested)
{
	struct backoff *backoff = &backoffs[previous - world.node];

	if (unequal_has_unmeasured_links(previous)) {
		note_early_loss(previous);
		return;
	}
	if (is_requested || (leader == previous && has_newly_weak_successor(previous)))
		return;
	if (priority_of(leader) > priority_of(previous))
		tell("%s IS PREFERRED", leader->name);
	else if (may_give_way(previous) && has_sent_late_heartbeats(previous, leader))
		tell("%s HAS SENT LATE HEARTBEATS", previous->name);
	else if (may_give_way(previous))
		*backoff = (struct backoff){ world.now_ns, MAX(FIRST_BACKOFF_NS, BACKOFF_FACTOR * backoff->length_ns) };
	else
		found(text_of("unequal nodes: the leader changes although %s", why_leader_should_stay(previous)),
		      "from %s to %s at %" PRIu64 " ms", previous->name, leader->name, world.now_ns / MS);
	judge_return(previous, leader);
}

/* --- Outages --- */

static size_t add_hazard(void)
{
	MUST_RESERVE(hazards, hazard_room, hazard_count + 1);
	hazards[hazard_count] = (struct hazard){ world.now_ns, world.now_ns };
	return hazard_count++;
}

void unequal_note_leader(const struct node *leader)
{
	static const struct node *weak_leader;
	static size_t reign;
	bool is_weak = unequal_was_weak(leader, world.now_ns);

	if (!first_led_ns[leader - world.node])
		first_led_ns[leader - world.node] = world.now_ns;
	if (is_weak && leader != weak_leader)
		reign = add_hazard();
	if (is_weak)
		hazards[reign].until_ns = world.now_ns;
	weak_leader = is_weak ? leader : nullptr;
}

void unequal_note_transfer(void)
{
	add_hazard();
}

static uint64_t finished_ns(const struct client_write *w)
{
	return w->attempt->reply ? w->attempt->replied_ns : world.now_ns;
}

/* A client of a weak follower cannot expect its large writes to succeed. */
static bool is_disturbed(const struct client_write *w)
{
	if (!w->is_probe && set.load_entrance == AT_WEAK_NODE)
		return false;
	return !has_type(w->attempt->reply, "write_ok") || (w->is_probe && finished_ns(w) - w->began_ns >= PROBE_NS_MAX);
}

/* A leader needs three values to tell a load from single writes, and must deliver up to two more to its successor. */
static uint64_t outage_limit_ns(void)
{
	return MAX(OUTAGE_NS_MAX, VALUES_PER_OUTAGE * uplink_time_ns(set.load_kbit ? set.load_bytes : 0));
}

/* The outage starts with the first write that the hazard disturbs. */
static uint64_t outage_end_ns(const struct hazard *hazard)
{
	size_t count;
	const struct client_write *writes = clients_writes(&count);

	for (const struct client_write *w = writes; w < writes + count && w->began_ns < hazard->until_ns; w++)
		if (is_disturbed(w) && finished_ns(w) >= hazard->from_ns)
			return MAX(w->began_ns, hazard->from_ns) + outage_limit_ns();
	return hazard->until_ns + outage_limit_ns();
}

static bool is_in_outage(const struct client_write *w)
{
	for (const struct hazard *hazard = hazards; hazard < hazards + hazard_count; hazard++)
		if (finished_ns(w) >= hazard->from_ns && w->began_ns <= outage_end_ns(hazard))
			return true;
	return false;
}

/* --- Writes --- */

static void report_write(const struct client_write *w, const char *kind)
{
	found(text_of("unequal nodes: %s", kind), "a write at %s, first sent at %" PRIu64 " ms, has %s after %" PRIu64 " ms",
	      w->attempt->node->name, w->began_ns / MS, shown(w->attempt->reply), (finished_ns(w) - w->began_ns) / MS);
}

/* The writes that a follower forwards over a slow uplink may wait for as long as that link makes progress. */
static void judge_reply(const struct client_write *w)
{
	const struct call *c = w->attempt;
	uint64_t waited_ns = finished_ns(w) - c->sent_ns;
	bool may_queue = set.load_entrance == AT_WEAK_NODE && c->node->bit & set.weak_uplink;

	if (waited_ns > unequal_reply_limit_ns() && !may_queue)
		report_write(w, "a write gets no reply in time");
	if (code_of(c->reply) == UNAVAILABLE && !field(c->reply, "reason") && waited_ns < request_timeout_ns())
		report_write(w, "a write is refused without a reason");
}

/* True if the write has the only judged value of the load. */
static bool is_single_write(const struct client_write *w)
{
	return !w->is_probe && w->retries && set.load_entrance != AT_WEAK_NODE;
}

/* If all links are slow, the leader may refuse most writes, but not all of them. */
static void judge_throughput(const struct client_write *writes, size_t count)
{
	uint64_t served_ns = writes->began_ns;

	for (const struct client_write *w = writes; w < writes + count; w++) {
		if (w->is_probe || !w->attempt->reply)
			continue;
		if (has_type(w->attempt->reply, "write_ok"))
			served_ns = w->began_ns;
		else if (w->began_ns > served_ns + unequal_reply_limit_ns())
			report_write(w, "equally slow links carry no writes");
	}
}

void unequal_judge_writes(void)
{
	uint64_t single_limit_ns = OUTAGE_NS_MAX + uplink_time_ns(set.load_bytes);
	size_t count;
	const struct client_write *writes = clients_writes(&count);

	for (const struct client_write *w = writes; w < writes + count; w++) {
		judge_reply(w);
		if (is_single_write(w) && (is_disturbed(w) || finished_ns(w) - w->began_ns > single_limit_ns))
			report_write(w, "one large write does not succeed");
		else if (healthy_nodes() && is_disturbed(w) && !is_in_outage(w))
			report_write(w, w->is_probe ? "small writes stay slow" : "writes that a majority could serve fail");
	}
	if (!healthy_nodes())
		judge_throughput(writes, count);
}
