/* reports: see reports.h. */
#include "lib/node/space/reports.h"

#include <assert.h>
#include <inttypes.h>
#include <sys/param.h>

/* More than a leader can have in flight. */
#define DISK_PLENTY_BYTES KNOB(DISK_PLENTY_BYTES, 256 << 20)

/* A long entry that a stalled peer has dropped is sent again at this rate: 11 MB take about 18 minutes. */
enum { RESEND_NS_PER_BYTE = 100'000 };
enum { RESEND_FREELY_BYTES = 16 << 10 };

enum { LASTING_PERIODS = 3, LEADERLESS_TIMEOUTS = 100 };

static const uint64_t REGISTER_ROOM_STATED_NS = 600'000 * MS;

static const struct peer_limits no_limits = {
	.write_room = ROOM_UNLIMITED, .peak_room = ROOM_UNLIMITED, .register_room = ROOM_UNLIMITED,
	.load_room = { ROOM_UNLIMITED, ROOM_UNLIMITED },
};

const struct peer_report *reports_of_peer(const struct reports *r, struct wire_text name)
{
	for (size_t i = 0; i < r->count; i++)
		if (wire_text_is(name, r->peer[i].name))
			return &r->peer[i];
	return nullptr;
}

static struct peer_report *find(struct reports *r, struct wire_text name)
{
	const struct peer_report *p = reports_of_peer(r, name);

	return p ? &r->peer[p - r->peer] : nullptr;
}

uint64_t reports_period_ns(const struct reports *r)
{
	return MIN(IDLE_NS, r->ctx.env->options->election_max_ns);
}

/* True if the peer may leave its report out of most messages. */
static bool is_periodic(const struct peer_report *p)
{
	return p->limits.write_room != ROOM_UNLIMITED && p->room.state;
}

/* --- Sending --- */

/*
 * In a simulated run the messages stay reproducible until the disk is nearly full.  A small volume is the run's own.
 * The budget reserve holds what is in flight to a follower, so a report of memory can start late.
 */
static int64_t plenty_bytes(const struct reports *r)
{
	if (r->ctx.env->counters->memory.is_scarcer)
		return MIN((int64_t)DISK_PLENTY_BYTES, r->capacity->memory->reserve);
	if (r->ctx.env->options->lockstep && r->capacity->disk->measured.total >= DISK_PLENTY_BYTES)
		return r->capacity->disk->margin + 2 * (int64_t)r->capacity->stall->dropped.bytes;
	return (int64_t)DISK_PLENTY_BYTES;
}

/* The free space of a large disk changes from run to run, which the messages of a simulated run must not. */
static int64_t reported_log_room(const struct reports *r, struct room room)
{
	return MIN(room.log, r->ctx.env->options->lockstep ? (int64_t)DISK_PLENTY_BYTES : (int64_t)WIRE_NUMBER_MAX);
}

/* A node with a small budget adds these fields to every message, for which printf is too slow. */
static inline void put_number(struct buf *message, const char *name, uint64_t number)
{
	buf_puts(message, ",\"");
	buf_puts(message, name);
	buf_puts(message, "\":");
	buf_u64(message, number);
}

static inline void put_room(struct buf *message, const char *name, int64_t room)
{
	if (room < (int64_t)WIRE_NUMBER_MAX)
		put_number(message, name, (uint64_t)room);
}

static size_t long_dropped_bytes(const struct stall *stall)
{
	return stall->dropping && stall->dropped.len > RESEND_FREELY_BYTES ? stall->dropped.len : 0;
}

static void put_limits(const struct reports *r, struct buf *message)
{
	const struct memory_account *memory = r->capacity->memory;
	const struct stall *stall = r->capacity->stall;

	buf_puts(message, ",\"limits\":{\"budget\":");
	buf_u64(message, r->ctx.env->options->memory.bytes);
	if (memory->is_limited) {
		put_room(message, "write_room", memory->longest_write);
		put_room(message, "peak_room", memory_for_transit(memory));
	}
	if (r->ctx.env->now_ns < r->states_register_room_ns)
		put_room(message, "register_room", memory_longest_register(memory));
	if (stall_is_active(stall)) {
		struct load_room room = reports_load_room(r);

		put_room(message, "load_room", room.any);
		put_room(message, "session_room", room.session);
	}
	wire_put_unless_zero(message, "dropped_bytes", long_dropped_bytes(stall));
	wire_put_unless_zero(message, "refused_snapshot", stall->too_large_index);
	buf_putc(message, '}');
}

static bool has_limits(const struct reports *r)
{
	const struct stall *stall = r->capacity->stall;

	return r->capacity->memory->is_limited || long_dropped_bytes(stall) || stall_is_for_memory(stall);
}

/* The first message after a shortage replaces the report of that shortage. */
static bool repetition_is_due(struct reports *r, const char *peer, struct peer_report *p, bool is_short)
{
	const struct consensus_view *view = consensus_view(r->ctx.consensus);
	const struct memory_account *memory = r->capacity->memory;
	struct repetition *last = p ? &p->repetition : &r->repetition;
	uint64_t now_ns = r->ctx.env->now_ns;

	if (!p && strcmp(peer, view->leader) != 0)
		return true;
	if (!is_short && now_ns < last->due_ns && view->epoch == last->epoch &&
	    imaxabs(memory->below_limit - last->below_limit) <= memory->margin / 4)
		return false;
	*last = (struct repetition){ is_short ? 0 : now_ns + reports_period_ns(r), view->epoch, memory->below_limit };
	return true;
}

void reports_put(struct reports *r, const char *peer, struct buf *message)
{
	struct peer_report *p = r->count ? find(r, wire_text_of(peer)) : nullptr;
	struct room room = capacity_room(r->capacity);
	bool is_short = room.state < plenty_bytes(r), is_limited = has_limits(r);
	bool is_due = (is_limited || p) && repetition_is_due(r, peer, p, is_short);

	assert(room.state >= 0);
	assert(room.log >= 0);
	if (is_limited && is_due)
		put_limits(r, message);
	if ((is_limited && is_due) || is_short) {
		put_number(message, "state_room", (uint64_t)room.state);
		put_number(message, "log_room", (uint64_t)reported_log_room(r, room));
		if (r->ctx.env->counters->memory.is_scarcer)
			put_number(message, "memory_budget", r->ctx.env->options->memory.bytes);
	}
	if (!room.log && capacity_largest_snapshot(r->capacity) > 0)
		buf_printf(message, ",\"snapshot_room\":%jd", (intmax_t)capacity_largest_snapshot(r->capacity));
	/* A peer that has just restarted needs the advice before it stores much. */
	if (p && p->dispensable && (is_due || r->shows_shortage || message->len > RESEND_FREELY_BYTES))
		buf_puts(message, ",\"dispensable\":true");
	if (p && !p->dispensable && p->backlog)
		buf_printf(message, ",\"backlog\":%ju", (uintmax_t)p->backlog);
}

void reports_note_dropped_register(struct reports *r)
{
	r->states_register_room_ns = r->ctx.env->now_ns + REGISTER_ROOM_STATED_NS;
}

void reports_advise(struct reports *r, size_t position, bool dispensable, uint64_t backlog)
{
	if (dispensable != r->peer[position].dispensable)
		r->peer[position].repetition.due_ns = 0;
	r->peer[position].dispensable = dispensable;
	r->peer[position].backlog = backlog;
}

/* --- Receiving --- */

/* The decision to catch up stands, because the backlog that the leader reports includes entries that have arrived since. */
static void note_demand(struct reports *r, bool dispensable, const struct wire_value *backlog)
{
	const struct capacity *c = r->capacity;
	uint64_t bytes = 0;

	wire_u64(backlog, &bytes);
	if (!dispensable && !bytes && r->ctx.env->now_ns < r->dispensable_until_ns)
		return;
	r->dispensable_until_ns = dispensable && c->memory->is_limited ? r->ctx.env->now_ns + LASTING_PERIODS * reports_period_ns(r) : 0;
	r->is_needed = !dispensable && (!bytes || r->is_needed || (disk_log_fits(c->disk, bytes) && memory_fits_backlog(c->memory, bytes)));
	r->dispensable_epoch = r->is_needed ? 0 : consensus_view(r->ctx.consensus)->epoch;
	r->demand_ns = r->ctx.env->now_ns;
	r->is_needed &= bytes > 0;
}

static int64_t parse_room(const struct wire_value *field)
{
	uint64_t room;

	return wire_u64(field, &room) ? (int64_t)room : ROOM_UNLIMITED;
}

/* Release 0.7.0 sends no limits, and its budget only while it has little room. */
static struct peer_limits parse_limits(const struct wire_value *object, uint64_t memory_budget)
{
	enum { BUDGET, WRITE_ROOM, PEAK_ROOM, REGISTER_ROOM, LOAD_ROOM, SESSION_ROOM, DROPPED_BYTES, REFUSED_SNAPSHOT, FIELDS };
	struct peer_limits limits = no_limits;
	struct wire_value field[FIELDS];

	limits.budget = memory_budget;
	if (object->kind != WIRE_OTHER || *object->json.p != '{')
		return limits;
	wire_body(WIRE_NAMES("budget", "write_room", "peak_room", "register_room", "load_room", "session_room", "dropped_bytes",
			     "refused_snapshot"), object->json, field);
	wire_u64(&field[BUDGET], &limits.budget);
	limits.write_room = parse_room(&field[WRITE_ROOM]);
	limits.peak_room = parse_room(&field[PEAK_ROOM]);
	limits.register_room = parse_room(&field[REGISTER_ROOM]);
	limits.load_room = (struct load_room){ parse_room(&field[LOAD_ROOM]), parse_room(&field[SESSION_ROOM]) };
	wire_u64(&field[DROPPED_BYTES], &limits.dropped_bytes);
	wire_u64(&field[REFUSED_SNAPSHOT], &limits.refused_snapshot);
	return limits;
}

/* Until this time, the peer may merely have left out a report that is not due yet. */
static uint64_t lasts_until_ns(const struct reports *r, const struct peer_report *p)
{
	return is_periodic(p) ? p->reported_ns + LASTING_PERIODS * reports_period_ns(r) : 0;
}

/* Call it after each change of the reports. */
static void summarize(struct reports *r)
{
	r->shows_shortage = false;
	r->reports_last_ns = UINT64_MAX;
	for (const struct peer_report *p = r->peer; p < r->peer + r->count; p++) {
		r->shows_shortage |= !is_periodic(p) || (uint64_t)MIN(p->room.state, p->room.log) < p->limits.budget / 4;
		r->reports_last_ns = MIN(r->reports_last_ns, lasts_until_ns(r, p));
	}
}

static void forget(struct reports *r, struct peer_report *p)
{
	*p = r->peer[--r->count];
	summarize(r);
}

bool reports_receive(struct reports *r, struct wire_text name, const struct wire_value field[SPACE_FIELDS])
{
	enum { STATE_ROOM, LOG_ROOM, MEMORY_BUDGET, SNAPSHOT_ROOM, LIMITS, BACKLOG, DISPENSABLE };
	const struct consensus_view *view = consensus_view(r->ctx.consensus);
	struct peer_report *p = find(r, name);
	uint64_t state, log, snapshot = 0;
	bool is_new = !p;

	if (wire_text_is(name, view->leader))
		note_demand(r, wire_true(&field[DISPENSABLE]), &field[BACKLOG]);
	if (!wire_u64(&field[STATE_ROOM], &state) || !wire_u64(&field[LOG_ROOM], &log)) {
		if (p && r->ctx.env->now_ns >= lasts_until_ns(r, p))
			forget(r, p);
		return false;
	}
	if (is_new && r->count == MEMBERS_MAX)
		return false;
	if (is_new) {
		p = &r->peer[r->count++];
		*p = (struct peer_report){};
		memcpy(p->name, name.p, name.len);
	}
	wire_u64(&field[SNAPSHOT_ROOM], &snapshot);
	p->memory_budget = 0;
	wire_u64(&field[MEMORY_BUDGET], &p->memory_budget);
	p->limits = parse_limits(&field[LIMITS], p->memory_budget);
	p->room = (struct room){ (int64_t)state, (int64_t)log };
	p->snapshot_room = (int64_t)snapshot;
	p->reported_ns = r->ctx.env->now_ns;
	summarize(r);
	return is_new;
}

void reports_forget_old(struct reports *r)
{
	for (size_t i = r->count; i-- > 0;)
		if (r->ctx.env->now_ns - r->peer[i].reported_ns > REPORT_TIMEOUTS * r->ctx.env->options->election_max_ns)
			forget(r, &r->peer[i]);
}

/* --- Queries --- */

bool reports_end_by_omission(const struct reports *r)
{
	uint64_t now_ns = r->ctx.env->now_ns;

	return (r->count && now_ns >= r->reports_last_ns) || (r->dispensable_epoch && now_ns >= r->dispensable_until_ns) || r->is_needed;
}

struct room reports_peer_room(const struct reports *r, const char *name)
{
	const struct peer_report *p = reports_of_peer(r, wire_text_of(name));

	return p ? p->room : (struct room){ ROOM_UNLIMITED, ROOM_UNLIMITED };
}

struct peer_limits reports_peer_limits(const struct reports *r, struct wire_text name)
{
	const struct peer_report *p = reports_of_peer(r, name);

	return p ? p->limits : no_limits;
}

/* The peer reports by itself when the long message fits.  A new leader may have another entry in its place. */
static bool would_repeat_long_message(const struct reports *r, const struct peer_report *p)
{
	uint64_t bytes = MIN(p->limits.dropped_bytes, (uint64_t)WIRE_LINE_BYTES_MAX);

	return p->sent_epoch == consensus_view(r->ctx.consensus)->epoch && r->ctx.env->now_ns < p->sent_ns + bytes * RESEND_NS_PER_BYTE;
}

/* A stalled peer may still have room for a short entry, such as a new leader's first.  So it gets one message per timeout. */
bool reports_may_send_entries(struct reports *r, const char *peer)
{
	struct peer_report *p = r->count ? find(r, wire_text_of(peer)) : nullptr;

	if (!p)
		return true;
	if (!p->room.log) {
		if (r->ctx.env->now_ns < p->probe_ns || would_repeat_long_message(r, p))
			return false;
		p->probe_ns = r->ctx.env->now_ns + r->ctx.env->options->election_max_ns;
	}
	p->sent_epoch = consensus_view(r->ctx.consensus)->epoch;
	p->sent_ns = r->ctx.env->now_ns;
	return true;
}

bool reports_self_is_dispensable(const struct reports *r)
{
	const struct consensus_view *view = consensus_view(r->ctx.consensus);

	return r->dispensable_epoch && r->dispensable_epoch == view->epoch && *view->leader && !view->leads;
}

/* The wait has a limit, because the peers that have the entries may be unable to win an election. */
bool reports_may_fetch_entries(const struct reports *r)
{
	if (!r->dispensable_epoch || !r->capacity->is_low || *consensus_view(r->ctx.consensus)->leader)
		return true;
	return r->ctx.env->now_ns - r->demand_ns > LEADERLESS_TIMEOUTS * r->ctx.env->options->election_max_ns;
}

bool reports_peer_lacks_memory(const struct reports *r, struct wire_text name)
{
	uint64_t budget = reports_peer_limits(r, name).budget;

	return budget && budget <= r->ctx.env->options->memory.bytes;
}

bool reports_leader_lacks_memory(const struct reports *r)
{
	return reports_peer_lacks_memory(r, wire_text_of(consensus_view(r->ctx.consensus)->leader));
}

bool reports_budget_is_smaller(const struct reports *r, struct peer_limits limits)
{
	return !r->ctx.env->options->memory.bytes || limits.budget < r->ctx.env->options->memory.bytes;
}

struct load_room reports_load_room(const struct reports *r)
{
	return reports_leader_lacks_memory(r) ? no_limits.load_room : memory_for_loading(r->capacity->memory);
}
