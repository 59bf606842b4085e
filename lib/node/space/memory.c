/* memory: see memory.h. */
#include "lib/node/space/memory.h"
#include "lib/node/keys/changes.h"
#include "lib/node/keys/memory.h"

#include <sys/param.h>

enum {
	MARGIN_BYTES = 4 << 20, MARGINS_PER_BUDGET = 64,
	COPIES_OF_A_VALUE = 12,         /* in the input, the log, the lanes, the history, a snapshot and a reply */
	COPIES_AT_A_SOLE_NODE = 4, COPIES_PER_TWO_PEERS = 3,    /* of one write, without those that an earlier write has left */
	LARGEST_STEP_BYTES = 1 << 20,   /* kv_memory rounds the largest record down to this */
	COPIES_OF_A_SESSION = 2,
	IMPORT_SESSION_BYTES = 8 << 20, /* those of `kv import` do not make a tiny budget low */
	GROWTH_PER_LOGGED_BYTE = 12,    /* at most, by a transaction of tiny keys */
};

static const uint64_t COPIES_STAY_NS = 1000 * MS;      /* after their value is deleted */

void memory_start(struct memory_account *m)
{
	host_memory_start(&m->host, storage_last_index(m->ctx.storage));
}

static bool has_budget(const struct memory_account *m)
{
	return m->ctx.env->options->memory.bytes;
}

static int64_t reserve_bytes(const struct memory_account *m)
{
	return (int64_t)budget_reserve(m->ctx.env->options);
}

static int64_t limit(const struct memory_account *m)
{
	return (int64_t)budget_state_limit(m->ctx.env->options);
}

/* --- Measuring --- */

/* The copies of a large value count as state, as far as half of the budget reserve does not hold them. */
static int64_t bytes_for_copies(const struct memory_account *m, uint64_t len, int64_t copies)
{
	return MAX((int64_t)len * copies - reserve_bytes(m) / 2, 0);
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
	int64_t copies;

	if (!bytes_for_copies(m, len, COPIES_OF_A_VALUE))
		return 0;
	copies = copies_of_a_write(m);
	return MAX(bytes_for_copies(m, len, copies), bytes_for_copies(m, earlier_len, MIN(2 * copies, COPIES_OF_A_VALUE)));
}

static void measure_value_copies(struct memory_account *m, uint64_t largest_record, uint64_t largest_register)
{
	uint64_t largest = MAX(largest_record, largest_register);

	if (largest >= m->recent_largest || m->ctx.env->now_ns >= m->recent_until_ns) {
		m->recent_largest = largest;
		m->recent_until_ns = m->ctx.env->now_ns + COPIES_STAY_NS;
	}
	m->value_copies = bytes_for_copies(m, largest_register, COPIES_OF_A_VALUE);
	if (largest_record)
		m->value_copies = MAX(m->value_copies, bytes_for_copies(m, largest_record, copies_of_a_write(m)));
}

/* The same for a session, which is one line of a snapshot. */
static int64_t bytes_for_session(const struct memory_account *m, uint64_t len)
{
	return MAX((int64_t)len * COPIES_OF_A_SESSION - MAX(reserve_bytes(m) / 2, IMPORT_SESSION_BYTES), 0);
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
	m->margin = (int64_t)MIN(MARGIN_BYTES, m->ctx.env->options->memory.bytes / MARGINS_PER_BUDGET);
	measure_value_copies(m, store.largest_record, MIN(registers.largest_bytes, registers.bytes));
	m->state = (int64_t)(store.state + registers.memory_bytes + m->ctx.env->counters->memory.watch_bytes) + m->value_copies;
	m->data = m->state - (int64_t)store.sessions;
	m->session_copies = bytes_for_session(m, store.largest_session);
	m->state += m->session_copies;
	m->files = file_bytes(m);
	host_memory_update(&m->host, &m->ctx, (struct budget_use){ m->state, m->files, m->expected_peak });
	m->below_limit = limit(m) - m->state - m->files - m->host.taken;
	m->per_snapshot_byte = keys ? (double)store.state / (double)kv_snapshot_bytes(keys) : 0;
	set_limits(m, keys, (int64_t)store.gaps);
}

bool memory_holds_files(const struct memory_account *m)
{
	return m->ctx.env->options->is_volatile && has_budget(m) && !m->ctx.env->options->memory.counts_mappings;
}

void memory_measure_as_disk(const struct memory_account *m, struct store_space *disk)
{
	disk->total = (uint64_t)limit(m);
	disk->free = (uint64_t)MAX(m->below_limit, 0);
}

/* The room for the state.  The files of --volatile shrink when a write needs their room. */
static int64_t state_room(const struct memory_account *m)
{
	return m->below_limit + m->files;
}

/* --- Being low --- */

/* Sessions come and go.  A little room that they return does not end a shortage, so that refusals are steady. */
void memory_update_low(struct memory_account *m)
{
	if (state_room(m) <= 0)
		m->low_data = m->data;
	m->is_low = state_room(m) <= 0 || (m->is_low && m->data >= m->low_data && state_room(m) < m->margin / 4);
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
int64_t memory_for_peak(const struct memory_account *m)
{
	const struct node_env *env = m->ctx.env;
	int64_t planned = MAX(m->below_limit, 0) + m->value_copies + reserve_bytes(m) / 3 * 2;
	int64_t unused = (int64_t)(env->options->memory.bytes + env->counters->memory.spare_bytes / 2) - m->host.taken - m->host.held;

	return m->host.held ? MIN(planned, unused / 3 * 2) : planned;
}

void memory_expect_peak(struct memory_account *m, int64_t bytes)
{
	int64_t borrowed = has_budget(m) ? bytes - reserve_bytes(m) / 3 - m->value_copies : 0;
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
	return state_room(m) + reserve_bytes(m) / 6;
}

uint64_t memory_for_backups(const struct memory_account *m)
{
	return has_budget(m) ? (uint64_t)MAX(m->below_limit + reserve_bytes(m) / 3, 0) : UINT64_MAX;
}

/* --- Followers --- */

/* The room for the copies of a session makes a leader drop replies.  A follower that stalled for it would miss that entry. */
static int64_t follower_room(const struct memory_account *m)
{
	return state_room(m) + m->session_copies;
}

int64_t memory_below_ceiling(const struct memory_account *m)
{
	return has_budget(m) ? follower_room(m) + reserve_bytes(m) / 3 : ROOM_UNLIMITED;
}

/* A state that is above the budget still needs the deletes that its leader sends. */
bool memory_fits_backlog(const struct memory_account *m, uint64_t bytes)
{
	return !has_budget(m) || (int64_t)bytes <= MAX(memory_below_ceiling(m), reserve_bytes(m) / 4);
}

/* The old state is freed before the new one is loaded. */
bool memory_fits_snapshot(struct memory_account *m, uint64_t bytes, uint64_t lines)
{
	int64_t needed = (int64_t)kv_memory_of_snapshot(bytes, lines);
	const struct kv *keys = apply_keys(m->ctx.apply);

	if (!has_budget(m) || !keys || needed <= (int64_t)kv_memory(keys).state + MAX(memory_below_ceiling(m), 0))
		return true;
	m->per_offered_byte = (double)needed / (double)bytes;
	return false;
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
	return (int64_t)((double)((int64_t)kv_memory(keys).state + follower_room(m)) / MAX(per_byte, 1));
}
