/* refusal: explains a lack of room, in the error of a write and in the status. */
#include "lib/node/space/instance.h"

#include <inttypes.h>
#include <sys/param.h>

/* --- Errors --- */

static bool peer_lacks_room(const struct peer_report *p, struct space_write w)
{
	return MIN(p->room.state - w.leaves, p->room.log) < write_cost(w.len, true);
}

static bool self_lacks_room(const struct space *s, struct space_write w)
{
	return capacity_room(&s->capacity).state - w.leaves < write_cost(w.len, true) ||
	       memory_room(&s->memory) < memory_needed(&s->memory, w);
}

static bool self_lacks_memory(const struct space *s, struct space_write w)
{
	return capacity_memory_is_scarcer(&s->capacity) || (!s->capacity.is_low && memory_room(&s->memory) < memory_needed(&s->memory, w));
}

/* The nodes without room, and the first budget among them that is the cause; 0 if their disks are. */
struct culprits {
	struct buf names;
	uint64_t budget;
	const char *source;             /* of that budget, if it is this node's */
};

static struct culprits find_culprits(const struct space *s, struct space_write w)
{
	struct culprits c = {};

	for (const struct peer_report *p = s->reports.peer; p < s->reports.peer + s->reports.count; p++) {
		if (!peer_lacks_room(p, w))
			continue;
		buf_printf(&c.names, "%s'%s'", c.names.len ? ", " : "", p->name);
		c.budget = c.budget ? c.budget : p->memory_budget;
	}
	if (c.names.len && !self_lacks_room(s, w))
		return c;
	buf_printf(&c.names, "%s'%s'", c.names.len ? ", " : "", s->ctx.env->id);
	c.budget = self_lacks_memory(s, w) ? s->ctx.env->options->memory.bytes : 0;
	c.source = s->ctx.env->options->memory.source;
	return c;
}

enum wire_reason space_put_refusal(const struct space *s, struct space_write w, struct buf *text)
{
	struct culprits c = find_culprits(s, w);

	buf_printf(text, "%sno room for this write on %.*s", c.budget ? WIRE_MEMORY_FULL : WIRE_DISK_FULL, (int)c.names.len, c.names.at);
	if (w.leaves && clients_are_refused(s->clients))
		buf_puts(text, "; the rest is kept for other clients");
	if (c.budget)
		buf_printf(text, "; the budget is %" PRIu64 " MiB%s%s; %s", whole_mib(c.budget),
			   c.source ? ", set by " : "", c.source ? c.source : "", c.source ? memory_remedy(&s->memory) : MEMORY_REMEDY);
	else if (MIN(capacity_room(&s->capacity).log, quorum_room(s->quorum).log) > s->disk.margin / 16)
		buf_puts(text, "; delete keys or add space");
	else
		buf_puts(text, "; add space");
	buf_putc(text, '\0');
	buf_release(&c.names);
	return c.budget ? REASON_MEMORY_FULL : REASON_DISK_FULL;
}

static void put_peers_without_peak(const struct space *s, int64_t peak, struct buf *text)
{
	uint64_t budget = 0;

	for (const struct peer_report *p = s->reports.peer; p < s->reports.peer + s->reports.count; p++) {
		if (p->limits.peak_room >= peak)
			continue;
		buf_printf(text, "%s'%s'", budget ? ", " : "", p->name);
		budget = MAX(budget, p->limits.budget);
	}
	buf_printf(text, "; the budget is %" PRIu64 " MiB; split the request, " MEMORY_REMEDY, whole_mib(budget));
}

void space_put_request_refusal(const struct space *s, struct buf *text)
{
	const struct memory_limit *budget = &s->ctx.env->options->memory;

	buf_puts(text, WIRE_MEMORY_FULL "no room for a request of this size on ");
	if (admit_peak_beyond_peers(s->admit))
		put_peers_without_peak(s, admit_peak_beyond_peers(s->admit), text);
	else
		buf_printf(text, "'%s'; the budget is %" PRIu64 " MiB, set by %s; split the request, %s", s->ctx.env->id,
			   whole_mib(budget->bytes), budget->bytes ? budget->source : "no limit",
			   s->memory.host.taken ? "close idle connections, " MEMORY_REMEDY : MEMORY_REMEDY);
	buf_putc(text, '\0');
}

enum wire_reason space_snapshot_reason(const struct space *s)
{
	return memory_holds_files(&s->memory) ? REASON_MEMORY_FULL : REASON_DISK_FULL;
}

/* --- The status --- */

/* With this much free space, the volume holds three times the state, however that is divided between snapshot and log. */
static int64_t advised_bytes(const struct space *s)
{
	int64_t bytes = disk_least_free_bytes(&s->disk) + s->disk.margin - s->disk.freeable;

	if (!apply_snapshot_status(s->ctx.apply).unsupported)
		bytes += (int64_t)apply_state_bytes(s->ctx.apply);
	return MAX(bytes, 0);
}

/* With --volatile, the next snapshot counts as used, and the files that it would replace do not. */
static uint64_t used_memory_bytes(const struct space *s)
{
	const struct node_options *options = s->ctx.env->options;
	int64_t state = s->memory.state + s->memory.host.taken;

	if (memory_holds_files(&s->memory))
		state = MAX((int64_t)budget_state_limit(options) - (disk_headroom(&s->disk) - s->disk.margin + s->disk.freeable), state);
	return budget_used(options, (uint64_t)state);
}

static void put_memory_status(const struct space *s, json_t *status, bool is_low)
{
	uint64_t budget = s->ctx.env->options->memory.bytes;

	if (!budget)
		return;
	json_object_set_new(status, "memory_used_bytes", json_integer((json_int_t)used_memory_bytes(s)));
	json_object_set_new(status, "memory_budget_bytes", json_integer((json_int_t)budget));
	json_object_set_new(status, "memory_low", json_boolean(is_low));
}

void space_put_status(struct space *s, json_t *status)
{
	bool holds_files = memory_holds_files(&s->memory), refuses_for_disk, refuses_for_memory;
	struct space_write refused;

	capacity_measure_if_older(&s->capacity, FRESH_NS);
	refused = admit_recent_refusal(s->admit);
	refuses_for_disk = refused.len && disk_headroom(&s->disk) + s->disk.gain < disk_needed_headroom(&s->disk, refused);
	refuses_for_memory = refused.len && memory_room(&s->memory) < memory_needed(&s->memory, refused);
	if (clients_are_refused(s->clients))
		json_object_set_new(status, "clients_refused", json_true());
	put_memory_status(s, status, capacity_is_low_on_memory(&s->capacity) || refuses_for_memory || (refuses_for_disk && holds_files));
	/* Free space changes from run to run, which a simulated run must not. */
	if (!s->disk.measured.total || holds_files || (s->ctx.env->options->lockstep && !capacity_is_low_on_disk(&s->capacity)))
		return;
	json_object_set_new(status, "disk_free_bytes", json_integer(disk_shown_free_bytes(&s->disk)));
	json_object_set_new(status, "disk_needed_bytes", json_integer(disk_least_free_bytes(&s->disk)));
	json_object_set_new(status, "disk_advised_bytes", json_integer(advised_bytes(s)));
	json_object_set_new(status, "disk_low", json_boolean(capacity_is_low_on_disk(&s->capacity) || refuses_for_disk));
}
