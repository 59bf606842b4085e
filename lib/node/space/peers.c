/*
 * peers: the room of the other nodes.
 *
 * A node with little room adds two fields to each message that it sends to another node:
 *
 *     {"type":"append_entries_ok",...,"state_room":0,"log_room":3145728}
 *
 * A message without them means plenty of room.  Older releases ignore the fields and never send them.  The reports are
 * advice: they decide whether a leader refuses a write, and never whether an entry is committed.
 *
 * A node whose room is limited by its memory adds `memory_budget`, for the text of refusals.
 *
 * A stalled node adds `snapshot_room`, the size of the largest snapshot that would help it (followers.c).  A leader adds
 * "dispensable":true to its messages to a node with little room, while a quorum without that node has room and commits.
 * Otherwise it adds `backlog`.  Such a node keeps its room for a snapshot, unless it is needed and the backlog fits.
 */
#include "lib/base/err.h"
#include "lib/node/space/state.h"

#include <sys/param.h>

/* More than a leader can have in flight. */
#define DISK_PLENTY_BYTES KNOB(DISK_PLENTY_BYTES, 256 << 20)

enum { REPORT_TIMEOUTS = 10 };          /* election timeouts for which a report counts */
enum { TRANSFER_ATTEMPTS = 3 };         /* after that many, a full leader assumes that it stays the leader */

static const struct room unlimited = { ROOM_UNLIMITED, ROOM_UNLIMITED };

/* --- Reports --- */

static struct space_peer *find(struct space *s, struct wire_text name)
{
	for (size_t i = 0; i < s->peers; i++)
		if (wire_text_is(name, s->peer[i].name))
			return &s->peer[i];
	return NULL;
}

/*
 * In a simulated run the messages stay reproducible until the disk is nearly full.  A small volume is the run's own.
 * The reserve of a budget holds what is in flight to a follower, so a report of memory can start late.
 */
static int64_t plenty_bytes(const struct space *s)
{
	if (s->env->counters->memory.is_scarcer)
		return (int64_t)MIN(DISK_PLENTY_BYTES, budget_reserve(s->env->options));
	if (s->env->options->lockstep && s->measured.disk.total >= DISK_PLENTY_BYTES)
		return s->measured.margin + 2 * (int64_t)s->dropped_bytes;
	return (int64_t)DISK_PLENTY_BYTES;
}

void space_put_room(struct space *s, const char *peer, struct buf *message)
{
	const struct space_peer *p = s->peers ? find(s, wire_text_of(peer)) : NULL;
	struct room room = space_own_room(s);

	if (room.state < plenty_bytes(s)) {
		buf_printf(message, ",\"state_room\":%jd,\"log_room\":%jd", (intmax_t)room.state,
			   (intmax_t)MIN(room.log, (int64_t)WIRE_NUMBER_MAX));
		if (s->env->counters->memory.is_scarcer)
			buf_printf(message, ",\"memory_budget\":%ju", (uintmax_t)s->env->options->memory.bytes);
	}
	if (!room.log && space_largest_snapshot(s) > 0)
		buf_printf(message, ",\"snapshot_room\":%jd", (intmax_t)space_largest_snapshot(s));
	if (p && p->dispensable)
		buf_puts(message, ",\"dispensable\":true");
	else if (p && p->backlog)
		buf_printf(message, ",\"backlog\":%ju", (uintmax_t)p->backlog);
}

/* The decision to catch up stands, because the backlog that the leader reports includes entries that have arrived since. */
static void note_demand(struct space *s, bool dispensable, const struct wire_value *backlog)
{
	uint64_t bytes = 0;

	wire_u64(backlog, &bytes);
	s->is_needed = !dispensable && (!bytes || s->is_needed || (space_log_fits(s, bytes) && space_memory_fits_backlog(s, bytes)));
	s->dispensable_epoch = s->is_needed ? 0 : consensus_view(s->consensus)->epoch;
	s->is_needed &= bytes > 0;
}

void space_note_room(struct space *s, struct wire_text name, const struct wire_value field[SPACE_FIELDS])
{
	enum { STATE_ROOM, LOG_ROOM, MEMORY_BUDGET, SNAPSHOT_ROOM, BACKLOG, DISPENSABLE };
	const struct consensus_view *view = consensus_view(s->consensus);
	struct space_peer *p = find(s, name);
	uint64_t state, log, snapshot = 0;
	bool is_new = !p;

	if (wire_text_is(name, view->leader))
		note_demand(s, wire_true(&field[DISPENSABLE]), &field[BACKLOG]);
	if (!wire_u64(&field[STATE_ROOM], &state) || !wire_u64(&field[LOG_ROOM], &log)) {
		if (p)
			*p = s->peer[--s->peers];
		return;
	}
	if (is_new && s->peers == MEMBERS_MAX)
		return;
	if (is_new) {
		p = &s->peer[s->peers++];
		*p = (struct space_peer){ 0 };
		memcpy(p->name, name.p, name.len);
	}
	wire_u64(&field[SNAPSHOT_ROOM], &snapshot);
	p->memory_budget = 0;
	wire_u64(&field[MEMORY_BUDGET], &p->memory_budget);
	p->room = (struct room){ (int64_t)state, (int64_t)log };
	p->snapshot_room = (int64_t)snapshot;
	p->reported_ns = s->env->now_ns;
	/* The next entries for this peer may leave before the end of the turn. */
	if (is_new)
		space_update_quorum(s, (struct room){ 0 });
}

bool space_has_reports(const struct space *s)
{
	return s->peers > 0 || s->dispensable_epoch || s->is_needed;
}

bool space_is_dispensable(const struct space *s)
{
	const struct consensus_view *view = consensus_view(s->consensus);

	return s->dispensable_epoch && s->dispensable_epoch == view->epoch && *view->leader && !view->leads;
}

bool space_leader_lacks_memory(const struct space *s)
{
	for (const struct space_peer *p = s->peer; p < s->peer + s->peers; p++)
		if (!strcmp(p->name, consensus_view(s->consensus)->leader))
			return p->memory_budget && p->memory_budget <= s->env->options->memory.bytes;
	return false;
}

static struct room room_of(struct space *s, const char *name)
{
	const struct space_peer *p = find(s, wire_text_of(name));

	return p ? p->room : unlimited;
}

static void forget_old_reports(struct space *s)
{
	for (size_t i = s->peers; i-- > 0;)
		if (s->env->now_ns - s->peer[i].reported_ns > REPORT_TIMEOUTS * s->env->options->election_max_ns)
			s->peer[i] = s->peer[--s->peers];
}

/* --- Quorums --- */

/* The room of all members.  Sets of members have one bit per position in the configuration. */
struct survey {
	struct standing standing;
	uint64_t voters, responsive, self;
	int64_t state[MEMBERS_MAX], log[MEMBERS_MAX];
};

static bool is_quorum(const struct space *s, const struct survey *v, uint64_t set)
{
	return consensus_is_quorum(s->consensus, set & v->voters, v->voters);
}

static void survey(struct space *s, struct survey *v)
{
	const struct standing *standing = &v->standing;

	consensus_standing(s->consensus, &v->standing);
	v->voters = v->responsive = v->self = 0;
	for (uint32_t i = 0; i < standing->members.count; i++) {
		const struct member *m = &standing->members.member[i];
		struct room room = room_of(s, m->name);
		uint64_t bit = UINT64_C(1) << i;

		v->state[i] = room.state;
		v->log[i] = room.log;
		v->voters |= m->voter ? bit : 0;
		if (env_is_self(s->env, m->name))
			v->self = bit;
		else if (standing->match[i] && s->env->now_ns < standing->heard_ns[i] + 2 * s->env->options->election_max_ns)
			v->responsive |= bit;
	}
}

/* The most that every member of some quorum within the set has; 0 if the set has no quorum. */
static int64_t best(const struct space *s, const struct survey *v, uint64_t set, const int64_t *room)
{
	int64_t most = 0;

	for (uint32_t i = 0; i < v->standing.members.count; i++) {
		uint64_t enough = 0;

		for (uint32_t j = 0; j < v->standing.members.count; j++)
			enough |= room[j] >= room[i] ? UINT64_C(1) << j : 0;
		if (room[i] > most && is_quorum(s, v, set & enough))
			most = room[i];
	}
	return most;
}

/* Of the most up-to-date voters, returns the one with the most room.  A voter that lags may be slow or hung. */
static const char *best_successor(const struct space *s, const struct survey *v)
{
	uint64_t current = consensus_view(s->consensus)->commit, most_match = 0;
	const char *name = NULL;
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
static unsigned recent_transfers(const struct space *s)
{
	return s->env->now_ns < s->transfer_ns + REPORT_TIMEOUTS * s->env->options->election_max_ns ? s->transfers : 0;
}

static bool others_have_room(const struct space *s, const struct survey *v, uint64_t others, struct room needed)
{
	int64_t margin = s->measured.margin;

	return best(s, v, others, v->state) >= needed.state + margin ||
	       (space_log_room(s) < needed.log && best(s, v, others, v->log) >= needed.log + margin / 4);
}

static void transfer_if_others_have_room(struct space *s, const struct survey *v, struct room needed)
{
	const char *to = best_successor(s, v);

	if (!others_have_room(s, v, v->responsive, needed))
		return;
	s->transfers = recent_transfers(s) + 1;
	s->transfer_ns = s->env->now_ns + REPORT_TIMEOUTS * s->env->options->election_max_ns / 2;
	/* A Paxos voter may lack the role to lead. */
	if (to && (consensus_transfer(s->consensus, to) || consensus_transfer(s->consensus, "")))
		warn("node '%s' is transferring leadership: %s", s->env->id, env_shortage(s->env));
}

static bool covers(struct room room, struct room needed)
{
	return room.state >= needed.state && room.log >= needed.log;
}

static bool leader_lacks(const struct space *s, struct room needed)
{
	if (!view_can_propose(consensus_view(s->consensus)) || s->env->now_ns < s->transfer_ns)
		return false;
	return !covers(space_own_room(s), needed);
}

static void note_leadership(struct space *s)
{
	const struct consensus_view *view = consensus_view(s->consensus);

	if (!view->leads || view->epoch == s->led_epoch)
		return;
	s->led_epoch = view->epoch;
	s->led_since_ns = s->env->now_ns;
	s->transfers = 0;
}

bool space_lack_is_of_minority(struct space *s, struct space_write w)
{
	uint64_t outage_ns = REPORT_TIMEOUTS * s->env->options->election_max_ns, others = 0;
	struct room needed = space_needed_room(s, w);
	struct survey v;

	note_leadership(s);
	survey(s, &v);
	for (uint32_t i = 0; i < v.standing.members.count; i++)
		if (s->env->now_ns < MAX(v.standing.match[i] ? v.standing.heard_ns[i] : 0, s->led_since_ns) + outage_ns)
			others |= UINT64_C(1) << i;
	others &= ~v.self;
	if (!covers(space_own_room(s), needed))
		return recent_transfers(s) < TRANSFER_ATTEMPTS && others_have_room(s, &v, others, needed);
	return !covers(s->quorum, needed) &&
	       covers((struct room){ best(s, &v, others | v.self, v.state), best(s, &v, others | v.self, v.log) }, needed);
}

void space_note_commit(struct space *s)
{
	uint64_t commit = consensus_view(s->consensus)->commit;

	if (commit != s->commit || commit >= storage_last_index(s->storage))
		s->commit_ns = s->env->now_ns;
	s->commit = commit;
}

static uint64_t backlog_of(const struct survey *v, size_t i)
{
	uint64_t entries = v->standing.last - MIN(v->standing.last, v->standing.complete[i]);

	return MIN(MIN(v->standing.backlog[i], WIRE_NUMBER_MAX) + entries * RECORD_BYTES, WIRE_NUMBER_MAX);
}

/* True if the next entry is still crossing the links to a quorum without this member. */
static bool others_are_receiving(const struct space *s, const struct survey *v, size_t member)
{
	uint64_t stored = v->self, receiving = 0;

	for (uint32_t i = 0; i < v->standing.members.count; i++) {
		uint64_t delivered_ns = outbox_delivered_ns(s->outbox, v->standing.members.member[i].name, LANE_ENTRIES);

		if (i == member)
			continue;
		if (v->standing.complete[i] > s->commit)
			stored |= UINT64_C(1) << i;
		else if (s->env->now_ns < delivered_ns + s->env->options->election_max_ns)
			receiving |= UINT64_C(1) << i;
	}
	return receiving && is_quorum(s, v, stored | receiving);
}

/*
 * A peer that gives up its room for a snapshot may never return, so a short outage of another member is no reason for that,
 * unless the peer lacks only the entries that wait for a quorum.
 * A member whose disk hangs still replies, and reports room.  Only the commit index shows that it is of no help.
 */
static void find_dispensable(struct space *s, const struct survey *v)
{
	uint64_t now_ns = s->env->now_ns, outage_ns = REPORT_TIMEOUTS * s->env->options->election_max_ns, set = v->self;
	const struct consensus_view *view = consensus_view(s->consensus);

	for (uint32_t i = 0; i < v->standing.members.count; i++)
		if (v->standing.match[i] && now_ns - v->standing.heard_ns[i] < outage_ns)
			set |= UINT64_C(1) << i;
	for (struct space_peer *p = s->peer; p < s->peer + s->peers; p++) {
		const struct member *m = view->leads ? members_find(&v->standing.members, p->name) : NULL;
		size_t i = m ? (size_t)(m - v->standing.members.member) : 0;
		bool is_level = m && v->standing.complete[i] >= view->commit;
		uint64_t waited_ns = now_ns - s->commit_ns;
		bool commits = waited_ns < s->env->options->election_max_ns ||
			       (waited_ns < outage_ns && (!is_level || others_are_receiving(s, v, i)));

		p->dispensable = m && !s->low && !s->memory.is_low && commits && best(s, v, set & ~(UINT64_C(1) << i), v->state) > 0;
		p->backlog = m ? backlog_of(v, i) : 0;
	}
}

void space_update_quorum(struct space *s, struct room needed)
{
	bool lacks = leader_lacks(s, needed);
	struct survey v;
	uint64_t set;

	note_leadership(s);
	forget_old_reports(s);
	s->quorum = unlimited;
	if (!s->peers && !lacks)
		return;
	survey(s, &v);
	/* If silence alone breaks the quorum, the disks are not the cause. */
	set = is_quorum(s, &v, v.responsive | v.self) ? v.responsive | v.self : v.voters;
	if (is_quorum(s, &v, set))
		s->quorum = (struct room){ best(s, &v, set, v.state), best(s, &v, set, v.log) };
	find_dispensable(s, &v);
	if (lacks)
		transfer_if_others_have_room(s, &v, needed);
}

bool space_peer_is_stalled(struct space *s, const char *name)
{
	return !room_of(s, name).log;
}

int64_t space_peer_snapshot_room(struct space *s, const char *name)
{
	const struct space_peer *p = find(s, wire_text_of(name));

	return p ? p->snapshot_room : 0;
}

/* The peer may still have room for a short entry, such as a new leader's first.  So it gets one message per timeout. */
bool space_may_send_entries(struct space *s, const char *peer)
{
	struct space_peer *p = s->peers ? find(s, wire_text_of(peer)) : NULL;

	if (!p || p->room.log)
		return true;
	if (s->env->now_ns < p->probe_ns)
		return false;
	p->probe_ns = s->env->now_ns + s->env->options->election_max_ns;
	return true;
}
