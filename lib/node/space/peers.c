/*
 * space_peers: the disk space of the other nodes.
 *
 * A node with little room adds two fields to each message that it sends to another node:
 *
 *     {"type":"append_entries_ok",...,"state_room":0,"log_room":3145728}
 *
 * A message without them means plenty of room.  Older releases ignore the fields and never send them.  The reports are
 * advice: they decide whether a leader refuses a write, and never whether an entry is committed.
 */
#include "lib/base/err.h"
#include "lib/node/inside.h"

#include <stdio.h>
#include <sys/param.h>

/* More than a leader can have in flight. */
#define DISK_PLENTY_BYTES KNOB(DISK_PLENTY_BYTES, 256 << 20)

enum { REPORT_TIMEOUTS = 10 };          /* election timeouts for which a report counts */

static const struct room unlimited = { ROOM_UNLIMITED, ROOM_UNLIMITED };

/* --- Reports --- */

/* In a simulated run the messages stay reproducible until the disk is nearly full. */
void space_put_room(const struct node *n, struct buf *b)
{
	struct room room = space_room(n);

	if (room.state < (n->options->lockstep ? n->space.margin : (int64_t)DISK_PLENTY_BYTES))
		buf_printf(b, ",\"state_room\":%jd,\"log_room\":%jd", (intmax_t)room.state, (intmax_t)room.log);
}

static struct space_peer *find(struct space *s, struct wire_text name)
{
	for (size_t i = 0; i < s->peers; i++)
		if (wire_text_is(name, s->peer[i].name))
			return &s->peer[i];
	return NULL;
}

void space_read_room(struct node *n, const struct wire_line *line, const struct wire_value field[2])
{
	struct space *s = &n->space;
	struct space_peer *p = find(s, line->src);
	uint64_t state, log;

	if (!wire_u64(&field[0], &state) || !wire_u64(&field[1], &log)) {
		if (p)
			*p = s->peer[--s->peers];
		return;
	}
	if (!p && s->peers == MEMBERS_MAX)
		return;
	if (!p) {
		p = &s->peer[s->peers++];
		*p = (struct space_peer){ 0 };
		memcpy(p->name, line->src.p, line->src.len);
	}
	p->room = (struct room){ (int64_t)state, (int64_t)log };
	p->heard_ns = n->now_ns;
}

static struct room room_of(struct node *n, const char *name)
{
	const struct space_peer *p = find(&n->space, wire_text_of(name));

	return p ? p->room : unlimited;
}

static void forget_old_reports(struct node *n)
{
	struct space *s = &n->space;

	for (size_t i = s->peers; i-- > 0;)
		if (n->now_ns - s->peer[i].heard_ns > REPORT_TIMEOUTS * n->options->election_max_ns)
			s->peer[i] = s->peer[--s->peers];
}

/* --- Quorums --- */

/* Sets of members have one bit per position in the configuration. */
struct view {
	struct standing is;
	uint64_t voters, responsive, self;
	int64_t state[MEMBERS_MAX], log[MEMBERS_MAX];
};

static bool is_quorum(struct node *n, const struct view *v, uint64_t set)
{
	if (n->protocol->can_elect)
		return n->protocol->can_elect(n->p, set & v->voters);
	return 2 * __builtin_popcountll(set & v->voters) > __builtin_popcountll(v->voters);
}

static void look(struct node *n, struct view *v)
{
	driver_standing(n, &v->is);
	v->voters = v->responsive = v->self = 0;
	for (uint32_t i = 0; i < v->is.members.count; i++) {
		const struct member *m = &v->is.members.member[i];
		struct room room = room_of(n, m->name);
		uint64_t bit = UINT64_C(1) << i;

		v->state[i] = room.state;
		v->log[i] = room.log;
		v->voters |= m->voter ? bit : 0;
		if (!strcmp(m->name, n->id))
			v->self = bit;
		else if (v->is.match[i] && n->now_ns < v->is.heard_ns[i] + 2 * n->options->election_max_ns)
			v->responsive |= bit;
	}
}

/* The most that every member of some quorum within the set has; 0 if the set has no quorum. */
static int64_t best(struct node *n, const struct view *v, uint64_t set, const int64_t *room)
{
	int64_t most = 0;

	for (uint32_t i = 0; i < v->is.members.count; i++) {
		uint64_t enough = 0;

		for (uint32_t j = 0; j < v->is.members.count; j++)
			enough |= room[j] >= room[i] ? UINT64_C(1) << j : 0;
		if (room[i] > most && is_quorum(n, v, set & enough))
			most = room[i];
	}
	return most;
}

/* Equal disks fill at the same time.  The margin keeps the leadership from moving in circles then. */
static void hand_over(struct node *n, const struct view *v, struct room needed)
{
	struct space *s = &n->space;
	int64_t most = 0;
	const char *to = NULL;

	if (best(n, v, v->responsive, v->state) < needed.state + s->margin &&
	    (space_room(n).log >= needed.log || best(n, v, v->responsive, v->log) < needed.log + s->margin / 4))
		return;
	s->hand_over_ns = n->now_ns + REPORT_TIMEOUTS * n->options->election_max_ns / 2;
	for (uint32_t i = 0; i < v->is.members.count; i++)
		if ((v->responsive & v->voters) >> i & 1 && v->state[i] + v->log[i] > most) {
			most = v->state[i] + v->log[i];
			to = v->is.members.member[i].name;
		}
	/* A Paxos voter may lack the role to lead. */
	if (to && (!driver_event(n, &(struct event){ .kind = EVENT_TRANSFER, .name = to })->refused ||
		   !driver_event(n, &(struct event){ .kind = EVENT_TRANSFER, .name = "" })->refused))
		warn("node '%s' is transferring leadership: its disk is full", n->id);
}

void space_peers_turn(struct node *n, struct room needed)
{
	struct space *s = &n->space;
	struct room own = space_room(n);
	bool lacks = driver_leads(n) && n->now_ns >= s->hand_over_ns && (own.state < needed.state || own.log < needed.log);
	struct view v;
	uint64_t set;

	forget_old_reports(n);
	s->quorum = unlimited;
	if (!s->peers && !lacks)
		return;
	look(n, &v);
	/* If silence alone breaks the quorum, the disks are not the cause. */
	set = is_quorum(n, &v, v.responsive | v.self) ? v.responsive | v.self : v.voters;
	if (is_quorum(n, &v, set))
		s->quorum = (struct room){ best(n, &v, set, v.state), best(n, &v, set, v.log) };
	if (lacks)
		hand_over(n, &v, needed);
}

bool space_peer_is_stalled(struct node *n, const char *name)
{
	return !room_of(n, name).log;
}

/* The peer may still have room for a short entry, such as a new leader's first.  So it gets one message per timeout. */
bool node_may_send_entries(struct node *n, const char *peer)
{
	struct space_peer *p = n->space.peers ? find(&n->space, wire_text_of(peer)) : NULL;

	if (!p || p->room.log)
		return true;
	if (n->now_ns < p->probe_ns)
		return false;
	p->probe_ns = n->now_ns + n->options->election_max_ns;
	return true;
}

/* --- Refusals --- */

void space_refuse(struct node *n, const struct origin *o, size_t len)
{
	const struct space *s = &n->space;
	struct buf text = { 0 };
	const char *separator = "";

	buf_puts(&text, WIRE_DISK_FULL "no room for this write on ");
	for (size_t i = 0; i < s->peers; i++)
		if (MIN(s->peer[i].room.state, s->peer[i].room.log) < 2 * (int64_t)len) {
			buf_printf(&text, "%s'%s'", separator, s->peer[i].name);
			separator = ", ";
		}
	if (!*separator || space_room(n).state < 2 * (int64_t)len)
		buf_printf(&text, "%s'%s'", separator, n->id);
	buf_puts(&text, MIN(space_room(n).log, s->quorum.log) > s->margin / 16 ? "; delete keys or add space" : "; add space");
	buf_putc(&text, '\0');
	answer_error(n, o, WIRE_UNAVAILABLE, text.at);
	buf_release(&text);
}
