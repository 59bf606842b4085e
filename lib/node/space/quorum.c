/* quorum: see quorum.h. */
#include "lib/node/space/quorum.h"
#include "lib/base/err.h"

#include <sys/param.h>

enum { TRANSFER_ATTEMPTS = 3 };         /* after that many, a full leader assumes that it stays the leader */

enum { WAITING_TIMEOUTS = 10, ROOMY_FACTOR = 4, UNSTATED_BUDGET_LINES = 12 };

/* A node that has given way to another is unfit to lead for this long after the last write that it had no room for. */
static const uint64_t UNFIT_NS = 600'000 * MS;

static const struct room unlimited = { ROOM_UNLIMITED, ROOM_UNLIMITED };

struct quorum {
	struct space_context ctx;
	const struct capacity *capacity;
	struct reports *reports;
	struct room room;
	int64_t peak_room;
	uint64_t survey_due_ns;
	struct {
		struct space_write write;       /* for which this node has last handed over the leadership */
		uint64_t until_ns;
		bool is_repeated;       /* it had done so before, and then seemed to have room again */
	} unfit;
	struct {
		bool holds_writes, lacks_disk;
		uint64_t noted_ns;
		uint64_t excess_ns;     /* by which the time with waiting writes has recently exceeded the time without */
	} waiting;
	uint64_t transfer_ns;           /* the earliest time for the next transfer of the leadership */
	uint64_t led_epoch, led_since_ns;       /* of this node's last leadership */
	unsigned transfers;             /* attempts in that leadership, without a long pause between them */
	uint64_t commit, commit_ns;     /* when the commit index last advanced, or had reached the end of the log */
};

struct quorum *quorum_new(const struct capacity *capacity, struct reports *reports)
{
	struct quorum *q = must_calloc(1, sizeof(*q));

	*q = (struct quorum){
		.ctx = capacity->ctx, .capacity = capacity, .reports = reports, .room = unlimited, .peak_room = ROOM_UNLIMITED,
	};
	return q;
}

struct room quorum_room(const struct quorum *q)
{
	return q->room;
}

int64_t quorum_peak_room(const struct quorum *q)
{
	return q->peak_room;
}

/* --- The members' room --- */

/* The room of all members.  Sets of members have one bit per position in the configuration. */
struct survey {
	struct standing standing;
	uint64_t voters, responsive, self;
	int64_t state[MEMBERS_MAX], log[MEMBERS_MAX], peak[MEMBERS_MAX];
};

static bool is_quorum(const struct quorum *q, const struct survey *v, uint64_t set)
{
	return consensus_is_quorum(q->ctx.consensus, set & v->voters, v->voters);
}

static int64_t peak_room_of(const struct quorum *q, const char *name)
{
	struct peer_limits limits = reports_peer_limits(q->reports, wire_text_of(name));

	return reports_budget_is_smaller(q->reports, limits) ? limits.peak_room : ROOM_UNLIMITED;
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
		v->peak[i] = peak_room_of(q, m->name);
		v->voters |= m->voter ? bit : 0;
		if (env_is_self(q->ctx.env, m->name))
			v->self = bit;
		else if (standing->match[i] && q->ctx.env->now_ns < standing->heard_ns[i] + 2 * q->ctx.env->options->election_max_ns)
			v->responsive |= bit;
	}
}

/*
 * With flexible quorums, an election may need more voters than a commit.  The state must fit at those too, or no change of
 * voters could complete.  A voter whose report has expired counts as having room, and may stall when it returns.  The log need not
 * fit at them, so that deletes can always end such a shortage.
 */
static bool suffices(const struct quorum *q, const struct survey *v, uint64_t set, uint64_t with_room, bool is_log)
{
	return consensus_can_commit(q->ctx.consensus, set & with_room & v->voters, v->voters) && (is_log || is_quorum(q, v, with_room));
}

/* The most that every member of some quorum within the set has; 0 if the set has no quorum. */
static int64_t best(const struct quorum *q, const struct survey *v, uint64_t set, const int64_t *room)
{
	int64_t most = 0;

	for (uint32_t i = 0; i < v->standing.members.count; i++) {
		uint64_t enough = 0;

		for (uint32_t j = 0; j < v->standing.members.count; j++)
			enough |= room[j] >= room[i] ? UINT64_C(1) << j : 0;
		if (room[i] > most && suffices(q, v, set, enough, room == v->log))
			most = room[i];
	}
	return most;
}

/* --- Transfers of the leadership --- */

/* Of the most up-to-date voters in the set, returns the one with the most room.  A voter that lags may be hung, and slow links rank next. */
static const char *best_successor(const struct quorum *q, const struct survey *v, uint64_t set)
{
	uint64_t current = consensus_view(q->ctx.consensus)->commit, most_match = 0;
	const char *name = nullptr;
	int64_t most = 0;

	for (uint32_t i = 0; i < v->standing.members.count; i++) {
		uint64_t match = 2 * MIN(v->standing.match[i], current + 1) + !consensus_is_slow(q->ctx.consensus, v->standing.members.member[i].name);
		int64_t room = v->state[i] + v->log[i];

		if (!((set & v->voters) >> i & 1) || !room || match < most_match || (match == most_match && room <= most))
			continue;
		most_match = match;
		most = room;
		name = v->standing.members.member[i].name;
	}
	return name;
}

static unsigned recent_transfers(const struct quorum *q)
{
	return q->ctx.env->now_ns < q->transfer_ns + REPORT_TIMEOUTS * q->ctx.env->options->election_max_ns ? q->transfers : 0;
}

static bool covers(struct room room, struct room needed)
{
	return room.state >= needed.state && room.log >= needed.log;
}

static bool lacks_room(const struct quorum *q, struct space_write w)
{
	return !covers(capacity_room(q->capacity), disk_needed_room(q->capacity->disk, w)) ||
	       (w.len && !memory_fits_write(q->capacity->memory, w));
}

/* Replicas have the same state, so a peer with the same budget that reports more room has merely applied less. */
static bool has_more_memory(const struct quorum *q, struct peer_limits limits)
{
	int64_t budget = (int64_t)q->ctx.env->options->memory.bytes - q->capacity->memory->host.taken;

	return !limits.budget || (int64_t)limits.budget > budget + q->capacity->memory->margin;
}

/* For a write that this node lacks the room for.  Equal disks fill together, so the margin keeps the leadership from moving in circles. */
static bool peer_has_room(const struct quorum *q, const char *name, struct space_write w)
{
	struct room room = reports_peer_room(q->reports, name), needed = disk_needed_room(q->capacity->disk, w);
	struct peer_limits limits = reports_peer_limits(q->reports, wire_text_of(name));
	struct room own = capacity_room(q->capacity);
	int64_t margin = q->capacity->disk->margin;

	if ((w.grows && (int64_t)w.len > limits.write_room) || w.peak > limits.peak_room)
		return false;
	if (!memory_fits_write(q->capacity->memory, w) && has_more_memory(q, limits) && covers(room, needed))
		return true;
	if (covers(own, needed))
		return false;
	return room.state >= needed.state + margin || (own.log < needed.log && room.log >= needed.log + margin / 4);
}

/* Returns the members of the set that have room, or none if they are not a quorum. */
static uint64_t quorum_with_room(const struct quorum *q, const struct survey *v, uint64_t set, struct space_write w)
{
	for (uint32_t i = 0; i < v->standing.members.count; i++)
		if (!peer_has_room(q, v->standing.members.member[i].name, w))
			set &= ~(UINT64_C(1) << i);
	return is_quorum(q, v, set) ? set : 0;
}

static void note_leadership(struct quorum *q)
{
	const struct consensus_view *view = consensus_view(q->ctx.consensus);

	if (!view->leads || view->epoch == q->led_epoch)
		return;
	q->led_epoch = view->epoch;
	q->led_since_ns = q->ctx.env->now_ns;
	q->transfers = 0;
	q->survey_due_ns = 0;
}

static void note_giving_way(struct quorum *q, struct space_write w)
{
	uint64_t now_ns = q->ctx.env->now_ns;

	/* A low node is unfit in any case, and a further attempt belongs to the same leadership. */
	if (!w.len)
		return;
	if (q->transfers == 1)
		q->unfit.is_repeated = now_ns < q->unfit.until_ns;
	q->unfit.write = w;
	q->unfit.until_ns = now_ns + UNFIT_NS;
}

void quorum_hand_over(struct quorum *q, struct space_write w)
{
	const struct node_env *env = q->ctx.env;
	uint64_t with_room;
	struct survey v;
	const char *to;

	if (!view_can_propose(consensus_view(q->ctx.consensus)) || env->now_ns < q->transfer_ns || !lacks_room(q, w))
		return;
	note_leadership(q);
	survey(q, &v);
	with_room = quorum_with_room(q, &v, v.responsive, w);
	if (!with_room)
		return;
	to = best_successor(q, &v, with_room);
	q->transfers = recent_transfers(q) + 1;
	q->transfer_ns = env->now_ns + REPORT_TIMEOUTS * env->options->election_max_ns / 2;
	/* A Paxos voter may lack the role to lead. */
	if (!to || !(consensus_transfer(q->ctx.consensus, to) || consensus_transfer(q->ctx.consensus, "")))
		return;
	note_giving_way(q, w);
	warn("node '%s' is transferring leadership: %s", env->id,
	     memory_fits_write(q->capacity->memory, w) ? env_shortage(env) : "its memory is full");
}

/* A peer that states no budget has room for the copies of the longest request. */
static bool is_roomy(const struct quorum *q, const struct survey *v, uint32_t i, bool lacks_disk)
{
	const struct node_options *options = q->ctx.env->options;
	uint64_t budget = reports_peer_limits(q->reports, wire_text_of(v->standing.members.member[i].name)).budget;

	if (lacks_disk)
		return MIN(v->state[i], v->log[i]) / ROOMY_FACTOR > q->capacity->disk->margin + MAX(capacity_room(q->capacity).log, 0);
	if (!budget)
		budget = UNSTATED_BUDGET_LINES * options->line_max;
	return options->memory.bytes && budget / ROOMY_FACTOR >= options->memory.bytes && v->state[i] > capacity_room(q->capacity).state;
}

[[gnu::cold]] static void hand_over_to_roomy_quorum(struct quorum *q, bool lacks_disk)
{
	const struct node_env *env = q->ctx.env;
	uint64_t roomy = 0;
	struct survey v;

	if (!view_can_propose(consensus_view(q->ctx.consensus)))
		return;
	survey(q, &v);
	for (uint32_t i = 0; i < v.standing.members.count; i++)
		roomy |= (uint64_t)is_roomy(q, &v, i, lacks_disk) << i;
	roomy &= v.responsive;
	if (!is_quorum(q, &v, roomy) || !consensus_transfer(q->ctx.consensus, best_successor(q, &v, roomy)))
		return;
	q->unfit.is_repeated = true;
	q->unfit.until_ns = env->now_ns + UNFIT_NS;
	warn("node '%s' is transferring leadership: writes keep waiting for its %s", env->id, lacks_disk ? "disk space" : "memory");
}

/* Each wait may be short, if a slow disk frees a small volume again and again, or a small budget allows few writes in flight. */
void quorum_note_waiting(struct quorum *q, bool holds_writes, bool lacks_disk)
{
	const struct node_env *env = q->ctx.env;
	uint64_t elapsed_ns = env->now_ns - q->waiting.noted_ns;

	if (!holds_writes && !q->waiting.holds_writes && !q->waiting.excess_ns)
		return;
	if (q->waiting.holds_writes)
		q->waiting.excess_ns += MIN(elapsed_ns, env->options->election_max_ns);
	else
		q->waiting.excess_ns -= MIN(q->waiting.excess_ns, elapsed_ns);
	q->waiting.holds_writes = holds_writes;
	if (holds_writes)
		q->waiting.lacks_disk = lacks_disk;
	q->waiting.noted_ns = env->now_ns;
	if (q->waiting.excess_ns < WAITING_TIMEOUTS * env->options->election_max_ns)
		return;
	q->waiting.excess_ns = 0;
	hand_over_to_roomy_quorum(q, q->waiting.lacks_disk);
}

void quorum_note_entries(struct quorum *q, size_t len)
{
	uint64_t now_ns = q->ctx.env->now_ns;

	if (now_ns < q->unfit.until_ns && len >= LONG_MESSAGE_BYTES && lacks_room(q, (struct space_write){ .len = len, .grows = true }))
		q->unfit.until_ns = now_ns + UNFIT_NS;
}

bool quorum_has_better_leader(const struct quorum *q)
{
	struct space_write w = q->unfit.write;

	if (q->ctx.env->now_ns >= q->unfit.until_ns)
		return false;
	return q->unfit.is_repeated || (lacks_room(q, w) && peer_has_room(q, consensus_view(q->ctx.consensus)->leader, w));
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
	if (lacks_room(q, w))
		return recent_transfers(q) < TRANSFER_ATTEMPTS && quorum_with_room(q, &v, others, w);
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

/* A leader that needs a peer keeps that peer's backlog current. */
static uint64_t survey_period_ns(const struct quorum *q)
{
	for (size_t i = 0; i < q->reports->count; i++)
		if (consensus_view(q->ctx.consensus)->leads && !q->reports->peer[i].dispensable)
			return FRESH_NS;
	return reports_period_ns(q->reports);
}

void quorum_update(struct quorum *q)
{
	struct survey v;
	uint64_t set;

	note_leadership(q);
	reports_forget_old(q->reports);
	q->room = unlimited;
	q->peak_room = ROOM_UNLIMITED;
	q->survey_due_ns = UINT64_MAX;
	if (!q->reports->count)
		return;
	survey(q, &v);
	/* If silence alone breaks the quorum, the disks are not the cause. */
	set = is_quorum(q, &v, v.responsive | v.self) ? v.responsive | v.self : v.voters;
	if (is_quorum(q, &v, set)) {
		q->room = (struct room){ best(q, &v, set, v.state), best(q, &v, set, v.log) };
		q->peak_room = best(q, &v, set, v.peak);
	}
	find_dispensable(q, &v);
	q->survey_due_ns = q->reports->shows_shortage ? 0 : q->ctx.env->now_ns + survey_period_ns(q);
}

void quorum_update_if_due(struct quorum *q)
{
	note_leadership(q);
	if (q->reports->shows_shortage || q->ctx.env->now_ns >= q->survey_due_ns)
		quorum_update(q);
}
