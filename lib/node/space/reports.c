/* reports: see reports.h. */
#include "lib/node/space/reports.h"

#include <assert.h>
#include <sys/param.h>

/* More than a leader can have in flight. */
#define DISK_PLENTY_BYTES KNOB(DISK_PLENTY_BYTES, 256 << 20)

static struct peer_report *find(struct reports *r, struct wire_text name)
{
	for (size_t i = 0; i < r->count; i++)
		if (wire_text_is(name, r->peer[i].name))
			return &r->peer[i];
	return nullptr;
}

/* --- Sending --- */

/*
 * In a simulated run the messages stay reproducible until the disk is nearly full.  A small volume is the run's own.
 * The budget reserve holds what is in flight to a follower, so a report of memory can start late.
 */
static int64_t plenty_bytes(const struct reports *r)
{
	if (r->ctx.env->counters->memory.is_scarcer)
		return (int64_t)MIN(DISK_PLENTY_BYTES, budget_reserve(r->ctx.env->options));
	if (r->ctx.env->options->lockstep && r->capacity->disk->measured.total >= DISK_PLENTY_BYTES)
		return r->capacity->disk->margin + 2 * (int64_t)r->capacity->stall->dropped_bytes;
	return (int64_t)DISK_PLENTY_BYTES;
}

void reports_put(struct reports *r, const char *peer, struct buf *message)
{
	const struct peer_report *p = r->count ? find(r, wire_text_of(peer)) : nullptr;
	struct room room = capacity_room(r->capacity);

	assert(room.state >= 0);
	assert(room.log >= 0);
	if (room.state < plenty_bytes(r)) {
		buf_printf(message, ",\"state_room\":%jd,\"log_room\":%jd", (intmax_t)room.state,
			   (intmax_t)MIN(room.log, (int64_t)WIRE_NUMBER_MAX));
		if (r->ctx.env->counters->memory.is_scarcer)
			buf_printf(message, ",\"memory_budget\":%ju", (uintmax_t)r->ctx.env->options->memory.bytes);
	}
	if (!room.log && capacity_largest_snapshot(r->capacity) > 0)
		buf_printf(message, ",\"snapshot_room\":%jd", (intmax_t)capacity_largest_snapshot(r->capacity));
	if (p && p->dispensable)
		buf_puts(message, ",\"dispensable\":true");
	else if (p && p->backlog)
		buf_printf(message, ",\"backlog\":%ju", (uintmax_t)p->backlog);
}

void reports_advise(struct reports *r, size_t position, bool dispensable, uint64_t backlog)
{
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
	r->is_needed = !dispensable && (!bytes || r->is_needed || (disk_log_fits(c->disk, bytes) && memory_fits_backlog(c->memory, bytes)));
	r->dispensable_epoch = r->is_needed ? 0 : consensus_view(r->ctx.consensus)->epoch;
	r->is_needed &= bytes > 0;
}

bool reports_receive(struct reports *r, struct wire_text name, const struct wire_value field[SPACE_FIELDS])
{
	enum { STATE_ROOM, LOG_ROOM, MEMORY_BUDGET, SNAPSHOT_ROOM, BACKLOG, DISPENSABLE };
	const struct consensus_view *view = consensus_view(r->ctx.consensus);
	struct peer_report *p = find(r, name);
	uint64_t state, log, snapshot = 0;
	bool is_new = !p;

	if (wire_text_is(name, view->leader))
		note_demand(r, wire_true(&field[DISPENSABLE]), &field[BACKLOG]);
	if (!wire_u64(&field[STATE_ROOM], &state) || !wire_u64(&field[LOG_ROOM], &log)) {
		if (p)
			*p = r->peer[--r->count];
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
	p->room = (struct room){ (int64_t)state, (int64_t)log };
	p->snapshot_room = (int64_t)snapshot;
	p->reported_ns = r->ctx.env->now_ns;
	return is_new;
}

void reports_forget_old(struct reports *r)
{
	for (size_t i = r->count; i-- > 0;)
		if (r->ctx.env->now_ns - r->peer[i].reported_ns > REPORT_TIMEOUTS * r->ctx.env->options->election_max_ns)
			r->peer[i] = r->peer[--r->count];
}

/* --- Queries --- */

struct room reports_peer_room(struct reports *r, const char *name)
{
	const struct peer_report *p = find(r, wire_text_of(name));

	return p ? p->room : (struct room){ ROOM_UNLIMITED, ROOM_UNLIMITED };
}

int64_t reports_peer_snapshot_room(struct reports *r, const char *name)
{
	const struct peer_report *p = find(r, wire_text_of(name));

	return p ? p->snapshot_room : 0;
}

/* The peer may still have room for a short entry, such as a new leader's first.  So it gets one message per timeout. */
bool reports_may_send_entries(struct reports *r, const char *peer)
{
	struct peer_report *p = r->count ? find(r, wire_text_of(peer)) : nullptr;

	if (!p || p->room.log)
		return true;
	if (r->ctx.env->now_ns < p->probe_ns)
		return false;
	p->probe_ns = r->ctx.env->now_ns + r->ctx.env->options->election_max_ns;
	return true;
}

bool reports_self_is_dispensable(const struct reports *r)
{
	const struct consensus_view *view = consensus_view(r->ctx.consensus);

	return r->dispensable_epoch && r->dispensable_epoch == view->epoch && *view->leader && !view->leads;
}

bool reports_leader_lacks_memory(const struct reports *r)
{
	for (const struct peer_report *p = r->peer; p < r->peer + r->count; p++)
		if (!strcmp(p->name, consensus_view(r->ctx.consensus)->leader))
			return p->memory_budget && p->memory_budget <= r->ctx.env->options->memory.bytes;
	return false;
}
