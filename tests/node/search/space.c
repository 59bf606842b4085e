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
	return world.lacked_space || set.volume_kb || memory_may_lack();
}

/* The records that a node appends before it measures the free space again may not fit into the reserve. */
static bool is_surprised(const struct node *n)
{
	return world.now_ns < MAX(n->filled_ns, n->stalled_ns) + 20 * MS + 3000 * set.disk_us &&
	       n->report.log_bytes + world.register_bytes > n->safe_bytes;
}

/* A node needs some room to set up a new directory, to start, and to flush its last records when it is told to stop. */
bool space_excuses_exit(const struct node *n, const char *errors)
{
	if (!strstr(errors, "No space left") || n->bit & set.weak_volume)
		return false;
	/* The volume is measured by the directory's name, so a node whose directory has moved gets too little. */
	if (n->deleted && !strcmp(n->deleted, n->name))
		return true;
	/* The failure of a write is reported with a delay, in which the space may have returned. */
	if (!n->order.usable_bytes)
		return n->filled_ns && is_surprised(n);
	return !n->flushed || n->starts_full || n->may_end || is_surprised(n);
}

bool space_is_refusal(const json_t *reply)
{
	return code_of(reply) == UNAVAILABLE && has_reason(reply, "disk_full");
}

static size_t state_bytes(const struct state *state)
{
	size_t bytes = (size_t)state->leases * RECORD_BYTES;

	for (const struct cell *cell = state->cell; cell < state->cell + KEYS_MAX; cell++)
		bytes += cell->value ? json_dumpb(cell->value, nullptr, 0, JSON_ENCODE_ANY) + RECORD_BYTES : 0;
	return bytes;
}

/* Of the current cluster, and of the former ones as far as they were measured. */
static size_t largest_keys_bytes(void)
{
	static uint64_t began_ns, next = 1;
	static size_t most;

	if (began_ns != history->began_ns)
		next = 1;
	for (began_ns = history->began_ns; next <= history->top; next++)
		most = history->entry[next].state->changed ? MAX(most, state_bytes(history->entry[next].state)) : most;
	return most;
}

/* The requests of the large register are not counted. It needs four times its size, and its request twice. */
static bool may_be_in_register(const struct call *c)
{
	return field(c->request, "instance") && strcmp(string_of(field(c->request, "instance")), "large");
}

/*
 * An upper bound: the largest set of keys so far, plus all requests that may be in a session or register.
 * `with_unapplied` adds the requests that have no entry.
 */
static size_t largest_state_bytes(bool with_unapplied)
{
	size_t most = largest_keys_bytes();

	for (size_t i = 0; i < call_count; i++) {
		const struct call *c = calls[i];

		if ((with_unapplied && !c->entry) || may_be_in_register(c) || field(c->request, "session"))
			most += json_dumpb(c->request, nullptr, 0, 0) + RECORD_BYTES;
		if (field(c->request, "session"))
			most += c->entry ? json_dumpb(c->reply, nullptr, 0, 0) : plan_knob("KV_ANSWER_BYTES_MAX", 64 << 10);
	}
	return most + 2 * world.register_bytes;
}

/* The sizing rule: a volume needs three times the state plus a constant. */
static uint64_t volume_for(uint64_t state_bytes)
{
	return 3 * state_bytes + SEGMENTS * (set.segment_kb << 10) + MARGINS * plan_knob("DISK_MARGIN_BYTES", 4 << 20);
}

static bool has_always_had_room(void)
{
	static bool is_outgrown;

	if (world.lacked_space || !set.volume_kb)
		return !world.lacked_space;
	is_outgrown = is_outgrown || set.machine || volume_for(largest_state_bytes(true)) > set.volume_kb << 10;
	return !is_outgrown;
}

void space_limit_to_state(struct node *n)
{
	space_fill(n, NEVER, volume_for(largest_state_bytes(false)));
}

bool space_has_room(const struct node *n, uint64_t since_ns)
{
	if (n->full_ns > since_ns || memory_is_tight(n))
		return false;
	return !set.volume_kb || (!set.machine && volume_for(largest_state_bytes(false)) <= set.volume_kb << 10);
}

void space_judge_refusal(const struct call *c)
{
	bool reads = has_type(c->request, "read") || has_type(c->request, "list") || has_type(c->request, "keep");

	/* A node cannot compact its log while its disk is stalled, so the log may have taken the room for a snapshot. */
	if (has_type(c->request, "snapshot") && c->node->order.disk_stalled_ns > c->sent_ns)
		return;
	if (has_always_had_room())
		found("a request is refused on a volume that is large enough", "%s gets %s", shown(c->request), shown(c->reply));
	else if (reads && !c->writes)
		found("a full disk refuses a read or a renewal", "%s gets %s", shown(c->request), shown(c->reply));
}
