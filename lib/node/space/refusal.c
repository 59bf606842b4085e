/* refusal: explains a lack of room: in the error of a write, in the log, and in the status. */
#include "lib/base/err.h"
#include "lib/node/space/state.h"

#include <inttypes.h>
#include <sys/param.h>

#define REFUSAL_SHOWN_NS (30000 * MS)
#define MEMORY_REMEDY "delete keys or raise the limit"

static uint64_t whole_mib(uint64_t bytes)
{
	return (bytes + (1 << 19)) >> 20;
}

static const char *memory_remedy(const struct space *s)
{
	if (s->memory.shortfall)
		return "the host's connections and other processes use a part of it; close idle connections, " MEMORY_REMEDY;
	return MEMORY_REMEDY;
}

/* --- Errors --- */

static bool peer_lacks_room(const struct space_peer *p, struct space_write w)
{
	return MIN(p->room.state - w.leaves, p->room.log) < space_cost(w.len, true);
}

static bool self_lacks_room(const struct space *s, struct space_write w)
{
	return space_own_room(s).state - w.leaves < space_cost(w.len, true) || space_memory_room(s) < space_memory_needed(s, w);
}

static bool self_lacks_memory(const struct space *s, struct space_write w)
{
	return space_memory_is_scarcer(s) || (!s->low && space_memory_room(s) < space_memory_needed(s, w));
}

/* The nodes without room, and the first budget among them that is the cause; 0 if their disks are. */
struct culprits {
	struct buf names;
	uint64_t budget;
	const char *source;             /* of that budget, if it is this node's */
};

static struct culprits find_culprits(const struct space *s, struct space_write w)
{
	struct culprits c = { 0 };

	for (const struct space_peer *p = s->peer; p < s->peer + s->peers; p++) {
		if (!peer_lacks_room(p, w))
			continue;
		buf_printf(&c.names, "%s'%s'", c.names.len ? ", " : "", p->name);
		c.budget = c.budget ? c.budget : p->memory_budget;
	}
	if (c.names.len && !self_lacks_room(s, w))
		return c;
	buf_printf(&c.names, "%s'%s'", c.names.len ? ", " : "", s->env->id);
	c.budget = self_lacks_memory(s, w) ? s->env->options->memory.bytes : 0;
	c.source = s->env->options->memory.source;
	return c;
}

enum wire_reason space_put_refusal(const struct space *s, struct space_write w, struct buf *text)
{
	struct culprits c = find_culprits(s, w);

	buf_printf(text, "%sno room for this write on %.*s", c.budget ? WIRE_MEMORY_FULL : WIRE_DISK_FULL, (int)c.names.len, c.names.at);
	if (w.leaves && space_refuses_clients(s))
		buf_puts(text, "; the rest is kept for other clients");
	if (c.budget)
		buf_printf(text, "; the budget is %" PRIu64 " MiB%s%s; %s", whole_mib(c.budget),
			   c.source ? ", set by " : "", c.source ? c.source : "", c.source ? memory_remedy(s) : MEMORY_REMEDY);
	else if (MIN(space_own_room(s).log, s->quorum.log) > s->measured.margin / 16)
		buf_puts(text, "; delete keys or add space");
	else
		buf_puts(text, "; add space");
	buf_putc(text, '\0');
	buf_release(&c.names);
	return c.budget ? REASON_MEMORY_FULL : REASON_DISK_FULL;
}

void space_put_request_refusal(const struct space *s, struct buf *text)
{
	const struct memory_limit *budget = &s->env->options->memory;

	buf_printf(text, WIRE_MEMORY_FULL "no room for a request of this size on '%s'; the budget is %" PRIu64
		   " MiB, set by %s; split the request, %s", s->env->id, whole_mib(budget->bytes), budget->source,
		   s->memory.shortfall ? "close idle connections, " MEMORY_REMEDY : MEMORY_REMEDY);
	buf_putc(text, '\0');
}

/* --- The log --- */

static int64_t shown_free_bytes(const struct space *s)
{
	int64_t bytes = space_free_bytes(s);

	return MAX(bytes, 0);
}

static int64_t shown_needed_bytes(const struct space *s)
{
	return s->measured.needed + s->measured.rewrite + s->measured.margin;
}

/* With this much free space, the volume holds three times the state, however that is divided between snapshot and log. */
static int64_t advised_bytes(const struct space *s)
{
	int64_t bytes = shown_needed_bytes(s) + s->measured.margin - s->measured.freeable;

	if (!apply_snapshot_status(s->apply).unsupported)
		bytes += (int64_t)apply_state_bytes(s->apply);
	return MAX(bytes, 0);
}

static bool is_low_on_memory(const struct space *s)
{
	return s->memory.is_low || (s->low && space_memory_is_scarcer(s));
}

static bool is_low_on_disk(const struct space *s)
{
	return s->low && !space_memory_is_scarcer(s);
}

/* A store whose clients write as soon as a key is deleted is low again and again.  It logs that once. */
void space_log_shortage(struct space *s)
{
	const struct memory_limit *budget = &s->env->options->memory;

	if (is_low_on_disk(s) && !s->warned.of_disk)
		warn("node '%s' is low on disk space: %" PRId64 " bytes are free, and it needs %" PRId64
		     "; delete keys or add space", s->env->id, shown_free_bytes(s), shown_needed_bytes(s));
	else if (!is_low_on_disk(s) && s->warned.of_disk)
		warn("node '%s' has enough disk space again", s->env->id);
	s->warned.of_disk = is_low_on_disk(s);
	if (is_low_on_memory(s) && !s->warned.of_memory) {
		warn("node '%s' is low on memory: its budget is %" PRIu64 " MiB, set by %s; %s", s->env->id,
		     whole_mib(budget->bytes), budget->source, memory_remedy(s));
		s->warned.of_memory = true;
	} else if (!is_low_on_memory(s) && s->warned.of_memory && space_own_room(s).state > s->memory.margin) {
		warn("node '%s' has enough memory again", s->env->id);
		s->warned.of_memory = false;
	}
}

/* --- The status --- */

/* A write that is longer than the margin, or that of one client, can be refused while others still fit. */
static bool has_refused_recently(const struct space *s)
{
	return s->refused.len && (s->env->now_ns - s->refused_ns < REFUSAL_SHOWN_NS || space_refuses_clients(s));
}

void space_put_status(struct space *s, json_t *status)
{
	bool refuses_for_disk, refuses_for_memory;

	space_measure_if_older(s, FRESH_NS);
	refuses_for_disk = has_refused_recently(s) && space_headroom(s) + s->measured.gain < space_needed_headroom(s, s->refused);
	refuses_for_memory = has_refused_recently(s) && space_memory_room(s) < space_memory_needed(s, s->refused);
	if (space_refuses_clients(s))
		json_object_set_new(status, "clients_refused", json_true());
	space_put_memory_status(s, status, is_low_on_memory(s) || refuses_for_memory || (refuses_for_disk && space_files_use_memory(s)));
	/* Free space changes from run to run, which a simulated run must not. */
	if (!s->measured.disk.total || space_files_use_memory(s) || (s->env->options->lockstep && !is_low_on_disk(s)))
		return;
	json_object_set_new(status, "disk_free_bytes", json_integer(shown_free_bytes(s)));
	json_object_set_new(status, "disk_needed_bytes", json_integer(shown_needed_bytes(s)));
	json_object_set_new(status, "disk_advised_bytes", json_integer(advised_bytes(s)));
	json_object_set_new(status, "disk_low", json_boolean(is_low_on_disk(s) || refuses_for_disk));
}
