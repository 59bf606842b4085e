/* quorum: see quorum.h. */
#include "lib/node/space/quorum.h"
#include "lib/base/err.h"

#include <sys/param.h>

enum { TRANSFER_ATTEMPTS = 3 };         /* after that many, a full leader assumes that it stays the leader */

static const struct room unlimited = { ROOM_UNLIMITED, ROOM_UNLIMITED };

struct quorum {
	struct space_context ctx;
	const struct capacity *capacity;
	struct reports *reports;
	struct room room;
	uint64_t transfer_ns;           /* the earliest time for the next transfer of the leadership */
	uint64_t led_epoch, led_since_ns;       /* of this node's last leadership */
	unsigned transfers;             /* attempts in that leadership, without a long pause between them */
	uint64_t commit, commit_ns;     /* when the commit index last advanced, or had reached the end of the log */
};

struct quorum *quorum_new(const struct capacity *capacity, struct reports *reports)
{
	struct quorum *q = must_calloc(1, sizeof(*q));

	*q = (struct quorum){ .ctx = capacity->ctx, .capacity = capacity, .reports = reports, .room = unlimited };
	return q;
}

struct room quorum_room(const struct quorum *q)
{
	return q->room;
}

/* --- The members' room --- */

/* The room of all members.  Sets of members have one bit per position in the configuration. */
struct survey {
	struct standing standing;
	uint64_t voters, responsive, self;
	int64_t state[MEMBERS_MAX], log[MEMBERS_MAX];
};

static bool is_quorum(const struct quorum *q, const struct survey *v, uint64_t set)
{
	return consensus_is_quorum(q->ctx.consensus, set & v->voters, v->voters);
}

static void survey(const struct quorum *q, struct survey *v)
{
	const struct standing *standing = &v->standing;

	consensus_standing(q->ctx.consensus, &v->standing);
	v->voters = v->responsive = v->self = 0;
	for (uint32_t i = 0; i < standing->members.count; i++) {
		const struct member *m = &standing->members.member[i];
		struct room room = reports_peer_room(q->reports, m->name);
		uint64_t bit = UINT64_C(1) << i;

		v->state[i] = room.state;
		v->log[i] = room.log;
		v->voters |= m->voter ? bit : 0;
		if (env_is_self(q->ctx.env, m->name))
			v->self = bit;
		else if (standing->match[i] && q->ctx.env->now_ns < standing->heard_ns[i] + 2 * q->ctx.env->options->election_max_ns)
			v->responsive |= bit;
	}
}

/* The most that every member of some quorum within the set has; 0 if the set has no quorum. */
static int64_t best(const struct quorum *q, const struct survey *v, uint64_t set, const int64_t *room)
{
	int64_t most = 0;

	for (uint32_t i = 0; i < v->standing.members.count; i++) {
		uint64_t enough = 0;

		for (uint32_t j = 0; j < v->standing.members.count; j++)
			enough |= room[j] >= room[i] ? UINT64_C(1) << j : 0;
		if (room[i] > most && is_quorum(q, v, set & enough))
			most = room[i];
	}
	return most;
}

/* --- Transfers of the leadership --- */

/* Of the most up-to-date voters, returns the one with the most room.  A voter that lags may be slow or hung. */
static const char *best_successor(const struct quorum *q, const struct survey *v)
{
	uint64_t current = consensus_view(q->ctx.consensus)->commit, most_match = 0;
	const char *name = nullptr;
	int64_t most = 0;

	for (uint32_t i = 0; i < v->standing.members.count; i++) {
		uint64_t match = MIN(v->standing.match[i], current + 1);
		int64_t room = v->state[i] + v->log[i];

		if (!((v->responsive & v->voters) >> i & 1) || !room || match < most_match || (match == most_match && room <= most))
			continue;
		most_match = match;
		most = room;
		name = v->standing.members.member[i].name;
	}
	return name;
}

/* Equal disks fill at the same time.  The margin keeps the leadership from moving in circles then. */
static unsigned recent_transfers(const struct quorum *q)
{
	return q->ctx.env->now_ns < q->transfer_ns + REPORT_TIMEOUTS * q->ctx.env->options->election_max_ns ? q->transfers : 0;
}

static bool others_have_room(const struct quorum *q, const struct survey *v, uint64_t others, struct room needed)
{
	int64_t margin = q->capacity->disk->margin;

	return best(q, v, others, v->state) >= needed.state + margin ||
	       (capacity_room(q->capacity).log < needed.log && best(q, v, others, v->log) >= needed.log + margin / 4);
}

static void transfer_if_others_have_room(struct quorum *q, const struct survey *v, struct room needed)
{
	const char *to = best_successor(q, v);

	if (!others_have_room(q, v, v->responsive, needed))
		return;
	q->transfers = recent_transfers(q) + 1;
	q->transfer_ns = q->ctx.env->now_ns + REPORT_TIMEOUTS * q->ctx.env->options->election_max_ns / 2;
	/* A Paxos voter may lack the role to lead. */
	if (to && (consensus_transfer(q->ctx.consensus, to) || consensus_transfer(q->ctx.consensus, "")))
		warn("node '%s' is transferring leadership: %s", q->ctx.env->id, env_shortage(q->ctx.env));
}

static bool covers(struct room room, struct room needed)
{
	return room.state >= needed.state && room.log >= needed.log;
}

static bool leader_lacks(const struct quorum *q, struct room needed)
{
	if (!view_can_propose(consensus_view(q->ctx.consensus)) || q->ctx.env->now_ns < q->transfer_ns)
		return false;
	return !covers(capacity_room(q->capacity), needed);
}

static void note_leadership(struct quorum *q)
{
	const struct consensus_view *view = consensus_view(q->ctx.consensus);

	if (!view->leads || view->epoch == q->led_epoch)
		return;
	q->led_epoch = view->epoch;
	q->led_since_ns = q->ctx.env->now_ns;
	q->transfers = 0;
}

bool quorum_lack_is_of_minority(struct quorum *q, struct space_write w)
{
	uint64_t outage_ns = REPORT_TIMEOUTS * q->ctx.env->options->election_max_ns, others = 0;
	struct room needed = disk_needed_room(q->capacity->disk, w);
	struct survey v;

	note_leadership(q);
	survey(q, &v);
	for (uint32_t i = 0; i < v.standing.members.count; i++)
		if (q->ctx.env->now_ns < MAX(v.standing.match[i] ? v.standing.heard_ns[i] : 0, q->led_since_ns) + outage_ns)
			others |= UINT64_C(1) << i;
	others &= ~v.self;
	if (!covers(capacity_room(q->capacity), needed))
		return recent_transfers(q) < TRANSFER_ATTEMPTS && others_have_room(q, &v, others, needed);
	return !covers(q->room, needed) &&
	       covers((struct room){ best(q, &v, others | v.self, v.state), best(q, &v, others | v.self, v.log) }, needed);
}

/* --- Dispensable peers --- */

void quorum_note_commit(struct quorum *q)
{
	uint64_t commit = consensus_view(q->ctx.consensus)->commit;

	if (commit != q->commit || commit >= storage_last_index(q->ctx.storage))
		q->commit_ns = q->ctx.env->now_ns;
	q->commit = commit;
}

static uint64_t backlog_of(const struct survey *v, size_t i)
{
	uint64_t entries = v->standing.last - MIN(v->standing.last, v->standing.complete[i]);

	return MIN(MIN(v->standing.backlog[i], WIRE_NUMBER_MAX) + entries * RECORD_BYTES, WIRE_NUMBER_MAX);
}

/*
 * True if the next entry is still crossing the links to a quorum without this member.  A member without room for its backlog
 * may drop the entries, and receive them again and again.
 */
static bool others_are_receiving(const struct quorum *q, const struct survey *v, size_t member)
{
	uint64_t stored = v->self, receiving = 0;

	for (uint32_t i = 0; i < v->standing.members.count; i++) {
		uint64_t delivered_ns = outbox_delivered_ns(q->ctx.outbox, v->standing.members.member[i].name, LANE_ENTRIES);

		if (i == member)
			continue;
		if (v->standing.complete[i] > q->commit)
			stored |= UINT64_C(1) << i;
		else if (q->ctx.env->now_ns < delivered_ns + q->ctx.env->options->election_max_ns && (uint64_t)v->log[i] >= backlog_of(v, i))
			receiving |= UINT64_C(1) << i;
	}
	return receiving && is_quorum(q, v, stored | receiving);
}

/*
 * A peer that gives up its room for a snapshot may never return, so a short outage of another member is no reason for that,
 * unless the peer lacks only the entries that wait for a quorum.
 * A member whose disk hangs still replies, and reports room.  Only the commit index shows that it is of no help.
 */
static void find_dispensable(struct quorum *q, const struct survey *v)
{
	uint64_t now_ns = q->ctx.env->now_ns, outage_ns = REPORT_TIMEOUTS * q->ctx.env->options->election_max_ns, set = v->self;
	const struct consensus_view *view = consensus_view(q->ctx.consensus);
	bool is_low = q->capacity->is_low || q->capacity->memory->is_low;

	for (uint32_t i = 0; i < v->standing.members.count; i++)
		if (v->standing.match[i] && now_ns - v->standing.heard_ns[i] < outage_ns)
			set |= UINT64_C(1) << i;
	for (size_t position = 0; position < q->reports->count; position++) {
		const struct member *m = view->leads ? members_find(&v->standing.members, q->reports->peer[position].name) : nullptr;
		size_t i = m ? (size_t)(m - v->standing.members.member) : 0;
		bool is_level = m && v->standing.complete[i] >= view->commit;
		uint64_t waited_ns = now_ns - q->commit_ns;
		bool commits = waited_ns < q->ctx.env->options->election_max_ns ||
			       (waited_ns < outage_ns && (!is_level || others_are_receiving(q, v, i)));
		bool dispensable = m && !is_low && commits && best(q, v, set & ~(UINT64_C(1) << i), v->state) > 0;

		reports_advise(q->reports, position, dispensable, m ? backlog_of(v, i) : 0);
	}
}

void quorum_update(struct quorum *q, struct room needed)
{
	bool lacks = leader_lacks(q, needed);
	struct survey v;
	uint64_t set;

	note_leadership(q);
	reports_forget_old(q->reports);
	q->room = unlimited;
	if (!q->reports->count && !lacks)
		return;
	survey(q, &v);
	/* If silence alone breaks the quorum, the disks are not the cause. */
	set = is_quorum(q, &v, v.responsive | v.self) ? v.responsive | v.self : v.voters;
	if (is_quorum(q, &v, set))
		q->room = (struct room){ best(q, &v, set, v.state), best(q, &v, set, v.log) };
	find_dispensable(q, &v);
	if (lacks)
		transfer_if_others_have_room(q, &v, needed);
}
