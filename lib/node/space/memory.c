/* memory: see memory.h. */
#include "lib/node/space/memory.h"
#include "lib/node/keys/changes.h"
#include "lib/node/keys/demand.h"
#include "lib/node/keys/memory.h"

#include <inttypes.h>
#include <sys/param.h>

enum {
	MARGIN_BYTES = 4 << 20, MARGINS_PER_BUDGET = 64,
	COPIES_OF_A_VALUE = 12,         /* in the input, the log, the lanes, the history, a snapshot and a reply */
	COPIES_AT_A_SOLE_NODE = 4, COPIES_PER_TWO_PEERS = 3,    /* of one write, without those that an earlier write has left */
	LARGEST_STEP_BYTES = 1 << 20,   /* kv_memory rounds the largest record down to this */
	COPIES_OF_A_SESSION = 2,
	COPIES_OF_A_LINE = 3,           /* of a snapshot, beside its record: while it is read, or written again */
	WHOLE_LINE_BYTES = (2 << 20) + (64 << 10),      /* a peer may send this much without fragments */
	PROGRAM_BYTES = 7 << 20,        /* that a node has mapped, with the buffers that it keeps, whatever its state is */
	TRANSIT_BYTES_MIN = 3 << 20,    /* for the messages of the usual size */
	IMPORT_SESSION_BYTES = 8 << 20, /* those of `kv import` do not make a tiny budget low */
	SLACK_BYTES_MAX = PROGRAM_BYTES + IMPORT_SESSION_BYTES / COPIES_OF_A_SESSION * COPIES_OF_A_LINE,
	SAMPLE_BYTES = 64 << 10,
	GROWTH_PER_LOGGED_BYTE = 12,    /* at most, by a transaction of tiny keys */
};

static const uint64_t COPIES_STAY_NS = 1000 * MS;      /* after their value is deleted */

/* A tiny budget has no room for the program and the session of `kv import`.  They may use what the system grants beyond --memory. */
static int64_t find_slack(uint64_t budget, uint64_t granted)
{
	return (int64_t)MIN(granted - MIN(granted, budget), SLACK_BYTES_MAX);
}

/* The program's buffers do not shrink with the budget.  Under a small `ulimit`, the state has to leave room for them. */
static void fit_into_mappings(struct memory_account *m, int64_t granted)
{
	int64_t ceiling = MAX(granted - PROGRAM_BYTES, granted / 4);

	m->limit = MIN(m->limit, ceiling - MIN(2 * m->margin, ceiling / 8));
	m->above_limit = MIN(m->above_limit, ceiling - m->limit);
}

struct memory_account memory_account_of(struct space_context ctx)
{
	const struct node_options *options = ctx.env->options;
	struct memory_limit granted = options->memory;
	struct memory_account m = {
		.ctx = ctx, .limit = (int64_t)budget_state_limit(options), .reserve = (int64_t)budget_reserve(options),
		.above_limit = (int64_t)budget_reserve(options) / 3,
		.margin = (int64_t)MIN(MARGIN_BYTES, options->memory.bytes / MARGINS_PER_BUDGET),
	};

	if (granted.bytes && strcmp(granted.source, "--memory") == 0)
		granted = budget_granted(options);
	m.slack = find_slack(options->memory.bytes, granted.bytes);
	if (granted.counts_mappings)
		fit_into_mappings(&m, (int64_t)granted.bytes);
	return m;
}

void memory_start(struct memory_account *m)
{
	host_memory_start(&m->host, storage_last_index(m->ctx.storage));
}

static bool has_budget(const struct memory_account *m)
{
	return m->ctx.env->options->memory.bytes;
}

/* --- Measuring --- */

/* The copies of a large value count as state, as far as half of the budget reserve does not hold them. */
static int64_t bytes_for_copies(const struct memory_account *m, uint64_t len, int64_t copies)
{
	return MAX((int64_t)len * copies - m->reserve / 2, 0);
}

/* The copies that one write makes.  They also cover the reads, the snapshots and the restarts of its value. */
static int64_t copies_of_a_write(const struct memory_account *m)
{
	struct members members;
	int64_t peers;

	consensus_members(m->ctx.consensus, &members);
	peers = MAX((int64_t)members.count - 1, 0);
	return MIN(COPIES_AT_A_SOLE_NODE + peers * COPIES_PER_TWO_PEERS / 2, COPIES_OF_A_VALUE);
}

/* The history, the queues and a snapshot may still hold the copies of an earlier value. */
static int64_t bytes_for_write(const struct memory_account *m, uint64_t len)
{
	uint64_t earlier_len = MIN(len, m->recent_largest + LARGEST_STEP_BYTES);
	int64_t copies = m->write_copies;

	return MAX(bytes_for_copies(m, len, copies), bytes_for_copies(m, earlier_len, MIN(2 * copies, COPIES_OF_A_VALUE)));
}

static void measure_value_copies(struct memory_account *m, uint64_t largest_record, uint64_t largest_register)
{
	uint64_t largest = MAX(largest_record, largest_register);

	if (largest >= m->recent_largest || m->ctx.env->now_ns >= m->recent_until_ns) {
		m->recent_largest = largest;
		m->recent_until_ns = m->ctx.env->now_ns + COPIES_STAY_NS;
	}
	m->write_copies = copies_of_a_write(m);
	m->register_copies = bytes_for_copies(m, largest_register, COPIES_OF_A_VALUE);
	m->value_copies = MAX(m->register_copies, bytes_for_copies(m, largest_record, m->write_copies));
}

/* The same for a session, which is one line of a snapshot. */
static int64_t bytes_for_session(const struct memory_account *m, uint64_t len)
{
	return MAX((int64_t)len * COPIES_OF_A_SESSION - MAX(m->reserve / 2, IMPORT_SESSION_BYTES), 0);
}

static void set_limits(const struct memory_account *m, struct kv *keys, int64_t gaps)
{
	const struct node_options *options = m->ctx.env->options;
	uint64_t room = (uint64_t)MAX(m->below_limit - m->expected_peak, 0), spare = room - MIN(room, (uint64_t)gaps);

	m->ctx.env->counters->memory.spare_bytes = spare;
	if (keys)
		kv_set_limits(keys, (struct kv_limits){
			.history = budget_share(options, BUDGET_HISTORY, spare, KV_CHANGES_BYTES_MAX),
			.copies = budget_share(options, BUDGET_COPIES, spare, ROOM_UNLIMITED),
			.gaps = budget_share(options, BUDGET_GAPS, room, ROOM_UNLIMITED),
		});
}

/* The files in memory, if the limit counts them. */
static int64_t file_bytes(const struct memory_account *m)
{
	if (!memory_holds_files(m))
		return 0;
	return (int64_t)(store_memory_bytes(storage_store(m->ctx.storage)) + m->ctx.env->counters->memory.replaced_snapshot_bytes);
}

/* A line that is passed on has two copies, and leaves a little room for others. */
static uint64_t longest_line(const struct memory_account *m)
{
	int64_t bytes = memory_for_transit(m) / 5 * 2;

	return (uint64_t)MAX(bytes, WHOLE_LINE_BYTES);
}

/* Of any request within the documented limits.  It also covers all stored replies. */
static int64_t largest_peak(const struct memory_account *m)
{
	return (int64_t)(COPIES_OF_A_REQUEST * m->ctx.env->options->line_max + 2 * kv_operation_bytes(KV_TXN_OPS_MAX));
}

void memory_measure(struct memory_account *m)
{
	struct kv *keys = apply_keys(m->ctx.apply);
	struct registers_extent registers;
	struct kv_memory store = {};

	m->below_limit = ROOM_UNLIMITED;
	if (!has_budget(m))
		return;
	m->applied = apply_index(m->ctx.apply);
	if (m->ctx.env->now_ns >= m->expected_until_ns)
		m->expected_peak = 0;
	registers = consensus_registers(m->ctx.consensus);
	if (keys)
		store = kv_memory(keys);
	measure_value_copies(m, store.largest_record, MIN(registers.largest_bytes, registers.bytes));
	m->state = (int64_t)(store.state + registers.memory_bytes + m->ctx.env->counters->memory.watch_bytes) + m->value_copies;
	m->data = m->state - (int64_t)store.sessions;
	m->session_copies = bytes_for_session(m, store.largest_session);
	m->state += m->session_copies;
	m->files = file_bytes(m);
	host_memory_update(&m->host, &m->ctx, (struct budget_use){ m->state, m->files, m->expected_peak });
	m->below_limit = m->limit - m->state - m->files - m->host.taken;
	/* The memory of a small store consists of its empty tables. */
	m->per_snapshot_byte = keys && kv_snapshot_bytes(keys) >= SAMPLE_BYTES ? (double)store.state / (double)kv_snapshot_bytes(keys) : 0;
	m->ctx.env->counters->memory.longest_line_bytes = longest_line(m);
	m->ctx.env->counters->memory.limits_replies = keys && memory_for_transit(m) < largest_peak(m);
	set_limits(m, keys, (int64_t)store.gaps);
}

bool memory_holds_files(const struct memory_account *m)
{
	return m->ctx.env->options->is_volatile && has_budget(m) && !m->ctx.env->options->memory.counts_mappings;
}

/*
 * A node without free space ignores its peers, and can receive no snapshot.  So a follower lends the room for the copies of a value
 * to its files, and a leader lends a margin of it.
 */
void memory_measure_as_disk(const struct memory_account *m, struct store_space *disk)
{
	int64_t bytes = m->below_limit + m->value_copies;

	if (consensus_view(m->ctx.consensus)->leads)
		bytes = MIN(bytes, MAX(m->below_limit, m->margin));
	disk->total = (uint64_t)m->limit;
	disk->free = (uint64_t)MAX(bytes, 0);
}

/* The room for the state.  The files of --volatile shrink when a write needs their room. */
static int64_t state_room(const struct memory_account *m)
{
	return m->below_limit + m->files;
}

/* --- Being low --- */

static bool length_fits(const struct memory_account *m, int64_t len)
{
	return memory_fits_write(m, (struct space_write){ .len = (size_t)len, .grows = true });
}

static int64_t find_longest_write(const struct memory_account *m)
{
	int64_t fitting = 0, too_long = (int64_t)m->ctx.env->options->line_max;

	if (length_fits(m, too_long))
		return too_long;
	while (too_long - fitting > 1) {
		int64_t middle = (fitting + too_long) / 2;

		if (length_fits(m, middle))
			fitting = middle;
		else
			too_long = middle;
	}
	return fitting;
}

/* The search is expensive, so its result stands until the room has changed by a small part of the margin. */
static void update_longest_write(struct memory_account *m)
{
	struct write_basis old = m->basis, now = { memory_room(m), m->value_copies, m->write_copies, m->recent_largest };

	if (m->longest_write && imaxabs(now.room - old.room) <= m->margin / 16 && now.value_copies == old.value_copies &&
	    now.write_copies == old.write_copies && now.recent_largest == old.recent_largest)
		return;
	m->basis = now;
	m->longest_write = find_longest_write(m);
}

/* Sessions come and go.  A little room that they return does not end a shortage, so that refusals are steady. */
void memory_update_low(struct memory_account *m)
{
	if (state_room(m) <= 0)
		m->low_data = m->data;
	m->is_low = state_room(m) <= 0 || (m->is_low && m->data >= m->low_data && state_room(m) < m->margin / 4);
	update_longest_write(m);
	m->is_limited = m->longest_write < (int64_t)m->ctx.env->options->line_max || memory_for_transit(m) < largest_peak(m);
}

int64_t memory_room(const struct memory_account *m)
{
	return m->is_low ? 0 : MAX(state_room(m), 0);
}

/* --- Writes --- */

/* A write may use up the margin, so that the node becomes low rather than refusing only the longer writes. */
int64_t memory_needed(const struct memory_account *m, struct space_write w)
{
	int64_t copies = has_budget(m) ? MAX(bytes_for_write(m, w.len) - m->value_copies, 0) : 0;

	return MAX((int64_t)w.len + copies + (w.leaves ? w.leaves : -m->margin), 1);
}

enum space_verdict memory_verdict(const struct memory_account *m, int64_t in_flight, struct space_write w)
{
	int64_t room = memory_room(m), needed = memory_needed(m, w);

	if (room < needed)
		return SPACE_REFUSE;
	return room + m->margin - GROWTH_PER_LOGGED_BYTE * in_flight < needed ? SPACE_WAIT : SPACE_ACCEPT;
}

int64_t memory_plenty(const struct memory_account *m, int64_t leaves)
{
	return (memory_room(m) - leaves) / (GROWTH_PER_LOGGED_BYTE + COPIES_OF_A_VALUE);
}

const char *memory_remedy(const struct memory_account *m)
{
	if (m->host.taken)
		return "the host's connections and other processes use a part of it; close idle connections, " MEMORY_REMEDY;
	return MEMORY_REMEDY;
}

/* --- Peaks, claims and backups --- */

/*
 * On a host, the resident memory shows what other requests have taken.  The history can return half of the spare memory.
 * A third stays free for the copies that a lagging follower causes later.
 */
static int64_t room_for_peak(const struct memory_account *m, int64_t unused_by_state)
{
	const struct node_env *env = m->ctx.env;
	int64_t planned = unused_by_state + m->reserve / 3 * 2;
	int64_t unused = (int64_t)(env->options->memory.bytes + env->counters->memory.spare_bytes / 2) - m->host.taken - m->host.held;

	return m->host.held ? MIN(planned, unused / 3 * 2) : planned;
}

int64_t memory_for_peak(const struct memory_account *m)
{
	return room_for_peak(m, MAX(m->below_limit, 0) + m->value_copies);
}

/* The last third of a tiny budget reserve does not hold the program. */
static int64_t program_excess(const struct memory_account *m)
{
	return MAX(PROGRAM_BYTES - m->reserve / 3 - m->slack, 0);
}

/* A follower may hold a value whose copies exceed its budget, and then lacks that room. */
int64_t memory_for_transit(const struct memory_account *m)
{
	int64_t room;

	if (!has_budget(m))
		return ROOM_UNLIMITED;
	room = room_for_peak(m, MAX(m->below_limit + m->value_copies, 0)) - program_excess(m);
	return MAX(room, TRANSIT_BYTES_MIN);
}

/* The state has room for the copies of its largest register. */
int64_t memory_longest_register(const struct memory_account *m)
{
	int64_t stored = (int64_t)consensus_registers(m->ctx.consensus).largest_bytes, added = memory_for_transit(m) / COPIES_OF_A_REGISTER;

	return MAX(stored + LONG_MESSAGE_BYTES, added);
}

bool memory_fits_write(const struct memory_account *m, struct space_write w)
{
	if (!has_budget(m))
		return true;
	return (w.peak <= SMALL_PEAK_BYTES || w.peak <= memory_for_peak(m)) && (!w.grows || memory_needed(m, w) <= memory_room(m));
}

void memory_expect_peak(struct memory_account *m, int64_t bytes)
{
	int64_t borrowed = has_budget(m) ? bytes - m->reserve / 3 - m->value_copies : 0;
	bool is_higher = borrowed > m->expected_peak;

	if (borrowed <= m->expected_peak / 2)
		return;
	m->expected_until_ns = m->ctx.env->now_ns + m->ctx.env->options->request_timeout_ns;
	m->expected_peak = MAX(m->expected_peak, borrowed);
	if (is_higher)
		memory_measure(m);
}

/* Half of the way to the ceiling, so that claims stall no follower with an equal budget. */
int64_t memory_for_claims(const struct memory_account *m)
{
	return state_room(m) + m->reserve / 6;
}

uint64_t memory_for_backups(const struct memory_account *m)
{
	return has_budget(m) ? (uint64_t)MAX(m->below_limit + m->reserve / 3, 0) : UINT64_MAX;
}

/* --- Followers --- */

/* The room for the copies of a session makes a leader drop replies.  A follower that stalled for it would miss that entry. */
static int64_t follower_room(const struct memory_account *m)
{
	return state_room(m) + m->session_copies;
}

int64_t memory_below_ceiling(const struct memory_account *m)
{
	return has_budget(m) ? follower_room(m) + m->above_limit : ROOM_UNLIMITED;
}

/* A state that is above the budget still needs the deletes that its leader sends. */
bool memory_fits_backlog(const struct memory_account *m, uint64_t bytes)
{
	return !has_budget(m) || (int64_t)bytes <= MAX(memory_below_ceiling(m), m->reserve / 4);
}

/* The old state is freed before the new one is loaded, and no longer needs the room for its copies. */
static int64_t room_without_keys(const struct memory_account *m)
{
	const struct kv *keys = apply_keys(m->ctx.apply);

	return follower_room(m) + m->value_copies - m->register_copies + (keys ? (int64_t)kv_memory(keys).state : 0);
}

bool memory_fits_snapshot(struct memory_account *m, uint64_t bytes, uint64_t lines)
{
	int64_t needed = (int64_t)kv_memory_of_snapshot(bytes, lines);
	const struct kv *keys = apply_keys(m->ctx.apply);

	if (!has_budget(m) || !keys || needed <= (int64_t)kv_memory(keys).state || needed <= room_without_keys(m) + m->above_limit)
		return true;
	m->per_offered_byte = (double)needed / (double)bytes;
	return false;
}

struct load_room memory_for_loading(const struct memory_account *m)
{
	int64_t room = ROOM_UNLIMITED, unused_slack = MAX(m->slack - MAX(PROGRAM_BYTES - m->reserve / 3, 0), 0);

	if (has_budget(m))
		room = MAX(room_without_keys(m) + m->reserve / 3 * 2 - program_excess(m), 0);
	return (struct load_room){ room, room + unused_slack };
}

static bool line_fits(uint64_t state_bytes, uint64_t len, int64_t room)
{
	return len < LONG_MESSAGE_BYTES || (int64_t)(state_bytes + COPIES_OF_A_LINE * len) <= room;
}

/* The state of a --machine is in another process, and has no sessions. */
bool memory_lines_fit(const struct memory_account *m, uint64_t state_bytes, struct longest_lines longest, struct load_room room)
{
	if (!apply_keys(m->ctx.apply))
		return line_fits(0, MAX(longest.of_other, longest.of_session), room.any);
	return line_fits(state_bytes, longest.of_other, room.any) && line_fits(state_bytes, longest.of_session, room.session);
}

bool memory_can_read_values(const struct memory_account *m)
{
	const struct kv *keys = apply_keys(m->ctx.apply);
	struct kv_memory store = keys ? kv_memory(keys) : (struct kv_memory){};

	return line_fits(store.state, store.largest_record, memory_for_loading(m).session);
}

bool memory_values_fit(const struct memory_account *m, struct load_room room)
{
	const struct kv *keys = apply_keys(m->ctx.apply);
	int64_t largest = keys ? (int64_t)kv_memory(keys).largest_record : 0;

	return !largest || (int64_t)kv_snapshot_bytes(keys) + copies_of_a_write(m) * largest <= room.any;
}

void memory_forget_offered_snapshot(struct memory_account *m)
{
	m->per_offered_byte = 0;
}

int64_t memory_largest_snapshot(const struct memory_account *m)
{
	const struct kv *keys = apply_keys(m->ctx.apply);
	double per_byte = m->per_offered_byte ? m->per_offered_byte : m->per_snapshot_byte;

	if (!has_budget(m) || !keys)
		return ROOM_UNLIMITED;
	return (int64_t)((double)room_without_keys(m) / MAX(per_byte, 1));
}
