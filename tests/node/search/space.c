/*
 * Full disks. A lack of space may delay or refuse a write, but it ends no running node and refuses no read. The other
 * checks cover the rest: a refused write has no effect, and all requests work again when there is room.
 */
#include "tests/node/search/judge.h"

#include <sys/param.h>

enum { RECORD_BYTES = 128 };                    /* that a snapshot adds to a value */
enum { SEGMENTS = 4, MARGINS = 3 };             /* the constant of the sizing rule */
enum { START_BYTES = 4 << 10 };                 /* that a start may add to the log */

static uint64_t reserve_bytes(const struct node *n)
{
	struct stat st;

	return stat(text_of("%s/disk-reserve", n->name), &st) ? 0 : (uint64_t)st.st_size;
}

void space_fill(struct node *n, uint64_t ns, uint64_t left_bytes)
{
	n->filled_ns = world.now_ns;
	n->safe_bytes = n->report.durable_bytes + reserve_bytes(n) / 2;
	n->full_ns = ns == NEVER ? NEVER : world.now_ns + ns;
	n->full_bytes = volume_used_bytes(AT_FDCWD, n->name) + left_bytes + 1;
	world.lacked_space = true;
}

uint64_t space_usable_bytes(const struct node *n)
{
	uint64_t usual = world.now_ns < world.quiet_ns ? 0 : set.volume_kb << 10;

	return n->full_ns > world.now_ns && (!usual || n->full_bytes < usual) ? n->full_bytes : usual;
}

void space_note_start(struct node *n)
{
	uint64_t usable = space_usable_bytes(n);

	n->starts_full = usable && volume_used_bytes(AT_FDCWD, n->name) - reserve_bytes(n) + START_BYTES > usable;
}

bool space_may_lack(void)
{
	return world.lacked_space || set.volume_kb;
}

/* The records that a node appends before it measures the free space again may not fit into the reserve. */
static bool is_surprised(const struct node *n)
{
	return world.now_ns < MAX(n->filled_ns, n->stalled_ns) + 20 * MS + 3000 * set.disk_us &&
	       n->report.log_bytes > n->safe_bytes;
}

/* A node needs some room to set up a new directory, to start, and to flush its last records when it is told to stop. */
bool space_excuses_exit(const struct node *n, const char *errors)
{
	if (!n->order.usable_bytes || !strstr(errors, "No space left"))
		return false;
	return !n->flushed || n->starts_full || n->may_end || is_surprised(n);
}

bool space_is_refusal(const json_t *reply)
{
	return code_of(reply) == UNAVAILABLE && strstr(string_of(field(reply, "text")), "disk full");
}

static size_t state_bytes(const struct state *state)
{
	size_t bytes = (size_t)state->leases * RECORD_BYTES;

	for (const struct cell *cell = state->cell; cell < state->cell + KEYS_MAX; cell++)
		bytes += cell->value ? json_dumpb(cell->value, NULL, 0, JSON_ENCODE_ANY) + RECORD_BYTES : 0;
	return bytes;
}

/* An upper bound: the largest set of keys so far, plus all requests that are open or may be in a session or register. */
static size_t largest_state_bytes(void)
{
	size_t most = 0;

	for (const struct history *h = history; h; h = h->former)
		for (uint64_t at = 1; at <= h->top; at++)
			most = h->entry[at].state->changed ? MAX(most, state_bytes(h->entry[at].state)) : most;
	for (size_t i = 0; i < call_count; i++) {
		const struct call *c = calls[i];

		if (!c->entry || field(c->request, "session"))
			most += json_dumpb(c->request, NULL, 0, 0) + RECORD_BYTES;
		if (field(c->request, "session"))
			most += c->entry ? json_dumpb(c->reply, NULL, 0, 0) : plan_knob("KV_ANSWER_BYTES_MAX", 64 << 10);
	}
	return most;
}

/* The sizing rule: a volume needs three times the state plus a constant. */
static bool has_always_had_room(void)
{
	uint64_t constant = SEGMENTS * (set.segment_kb << 10) + MARGINS * plan_knob("DISK_MARGIN_BYTES", 4 << 20);
	static bool is_outgrown;

	if (world.lacked_space || !set.volume_kb)
		return !world.lacked_space;
	is_outgrown = is_outgrown || set.machine || 3 * largest_state_bytes() + constant > set.volume_kb << 10;
	return !is_outgrown;
}

void space_judge_refusal(const struct call *c)
{
	bool reads = has_type(c->request, "read") || has_type(c->request, "list") || has_type(c->request, "keep");

	if (has_always_had_room())
		found("a request is refused on a volume that is large enough", "%s gets %s", shown(c->request), shown(c->reply));
	else if (reads && !c->writes)
		found("a full disk refuses a read or a renewal", "%s gets %s", shown(c->request), shown(c->reply));
}
