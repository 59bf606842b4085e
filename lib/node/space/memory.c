/*
 * memory: the room for the state within the node's budget.  lib/node/kit/budget.h divides the budget.
 *
 * This room joins that of the disk, so the same rules refuse writes, report to the peers and move the leadership.  As the
 * state grows, the node
 *
 *  1. shortens its history and its queues, which have borrowed the spare memory;
 *  2. becomes low at the state's limit;
 *  3. as a follower that the quorum does not need, stalls at the ceiling, which lies within the reserve.  Nodes with equal
 *     budgets never get there, because their leader is low first.
 *
 * On a host, connections and Redis commands borrow the budget that the state does not use yet (lib/base/os/headroom.h).  The
 * node claims its state and its reserve, and has less room while they are borrowing.
 *
 * With --volatile, the log and the snapshots are in memory too.  The room beside the state is then the node's disk.
 */
#include "lib/base/os/allocator.h"
#include "lib/base/os/headroom.h"
#include "lib/node/keys/changes.h"
#include "lib/node/keys/memory.h"
#include "lib/node/space/state.h"

#include <sys/param.h>

enum {
	MARGIN_BYTES = 4 << 20, MARGINS_PER_BUDGET = 64,
	COPIES_OF_A_VALUE = 12,         /* in the input, the log, the lanes, the history, a snapshot and a reply */
	COPIES_AT_A_SOLE_NODE = 4, COPIES_PER_TWO_PEERS = 3,    /* of one write, without those that an earlier write has left */
	LARGEST_STEP_BYTES = 1 << 20,   /* kv_memory rounds the largest record down to this */
	COPIES_OF_A_SESSION = 2,
	IMPORT_SESSION_BYTES = 8 << 20, /* those of `kv import` do not make a tiny budget low */
	SMALL_STATE_RESERVE_BYTES = 48 << 20,
	GROWTH_PER_LOGGED_BYTE = 12,    /* at most, by a transaction of tiny keys */
};

static const uint64_t COPIES_STAY_NS = 1000 * MS;      /* after their value is deleted */
static const uint64_t TRIM_PERIOD_NS = 250 * MS;

static bool has_budget(const struct space *s)
{
	return s->env->options->memory.bytes;
}

static int64_t reserve(const struct space *s)
{
	return (int64_t)budget_reserve(s->env->options);
}

static int64_t limit(const struct space *s)
{
	return (int64_t)budget_state_limit(s->env->options);
}

/* --- Measuring --- */

/* The copies of a large value count as state, as far as half of the reserve does not hold them. */
static int64_t peak_of_copies(const struct space *s, uint64_t len, int64_t copies)
{
	return MAX((int64_t)len * copies - reserve(s) / 2, 0);
}

/* The copies that one write makes.  They also cover the reads, the snapshots and the restarts of its value. */
static int64_t copies_of_a_write(const struct space *s)
{
	struct members members;
	int64_t peers;

	consensus_members(s->consensus, &members);
	peers = MAX((int64_t)members.count - 1, 0);
	return MIN(COPIES_AT_A_SOLE_NODE + peers * COPIES_PER_TWO_PEERS / 2, COPIES_OF_A_VALUE);
}

/* The history, the queues and a snapshot may still hold the copies of an earlier value. */
static int64_t peak_of_write(const struct space *s, uint64_t len)
{
	uint64_t earlier_len = MIN(len, s->memory.recent_largest + LARGEST_STEP_BYTES);
	int64_t copies;

	if (!peak_of_copies(s, len, COPIES_OF_A_VALUE))
		return 0;
	copies = copies_of_a_write(s);
	return MAX(peak_of_copies(s, len, copies), peak_of_copies(s, earlier_len, MIN(2 * copies, COPIES_OF_A_VALUE)));
}

static void measure_peak(struct space *s, uint64_t largest_record, uint64_t largest_register)
{
	struct memory_measurement *m = &s->memory;
	uint64_t largest = MAX(largest_record, largest_register);

	if (largest >= m->recent_largest || s->env->now_ns >= m->recent_until_ns) {
		m->recent_largest = largest;
		m->recent_until_ns = s->env->now_ns + COPIES_STAY_NS;
	}
	m->peak = peak_of_copies(s, largest_register, COPIES_OF_A_VALUE);
	if (largest_record)
		m->peak = MAX(m->peak, peak_of_copies(s, largest_record, copies_of_a_write(s)));
}

/* The same for a session, which is one line of a snapshot. */
static int64_t peak_of_session(const struct space *s, uint64_t len)
{
	return MAX((int64_t)len * COPIES_OF_A_SESSION - MAX(reserve(s) / 2, IMPORT_SESSION_BYTES), 0);
}

static void set_limits(const struct space *s, struct kv *keys, int64_t gaps)
{
	const struct node_options *options = s->env->options;
	uint64_t room = (uint64_t)MAX(s->memory.room - s->memory.expected_peak, 0), spare = room - MIN(room, (uint64_t)gaps);

	s->env->counters->memory.spare_bytes = spare;
	if (keys)
		kv_set_limits(keys, (struct kv_limits){
			.history = budget_share(options, BUDGET_HISTORY, spare, KV_CHANGES_BYTES_MAX),
			.copies = budget_share(options, BUDGET_COPIES, spare, ROOM_UNLIMITED),
			.gaps = budget_share(options, BUDGET_GAPS, room, ROOM_UNLIMITED),
		});
}

/* The files in memory, if the limit counts them. */
static int64_t file_bytes(const struct space *s)
{
	if (!space_files_use_memory(s))
		return 0;
	return (int64_t)(store_memory_bytes(storage_store(s->storage)) + s->env->counters->memory.replaced_snapshot_bytes);
}

/* A small state needs little of a large reserve, and other programs in the cgroup may use the rest. */
static int64_t claimed_reserve(const struct space *s)
{
	return MIN(reserve(s), MAX(SMALL_STATE_RESERVE_BYTES, s->memory.state / 2));
}

/* Until the stored state is restored, the claim of the previous process remains. */
static void claim_memory(struct space *s)
{
	struct memory_measurement *m = &s->memory;
	struct headroom_claim claim = {
		.needed_bytes = (uint64_t)(m->state + m->files + m->expected_peak / 2 * 3 + claimed_reserve(s)),
		.held_bytes = headroom_resident_bytes() + (uint64_t)m->files,
	};
	int64_t available;

	if (m->stored_index != UINT64_MAX && m->applied >= MIN(m->stored_index, storage_last_index(s->storage)))
		m->stored_index = 0;
	claim.needed_bytes = MIN(claim.needed_bytes, s->env->options->memory.bytes);
	if (m->stored_index)
		claim.needed_bytes = MAX(claim.needed_bytes, headroom_get_claim().needed_bytes);
	headroom_set_claim(claim);
	available = (int64_t)MAX(claim.needed_bytes, claim.held_bytes) + headroom_measure(HEADROOM_DATA);
	m->held = (int64_t)claim.held_bytes;
	/* The reserve does not cover the freed blocks that malloc keeps. */
	if (m->held > m->state + m->files + MAX(m->room, 0) + reserve(s) / 3 * 2 && s->env->now_ns >= m->trim_ns) {
		m->trim_ns = s->env->now_ns + TRIM_PERIOD_NS;
		allocator_trim();
	}
	m->shortfall = MAX((int64_t)s->env->options->memory.bytes - (reserve(s) - claimed_reserve(s)) - available, 0);
}

void space_measure_memory(struct space *s)
{
	struct memory_measurement *m = &s->memory;
	struct kv *keys = apply_keys(s->apply);
	struct registers_extent registers;
	struct kv_memory store = { 0 };

	m->room = ROOM_UNLIMITED;
	if (!has_budget(s))
		return;
	m->applied = apply_index(s->apply);
	if (s->env->now_ns >= m->expected_until_ns)
		m->expected_peak = 0;
	registers = consensus_registers(s->consensus);
	if (keys)
		store = kv_memory(keys);
	m->margin = (int64_t)MIN(MARGIN_BYTES, s->env->options->memory.bytes / MARGINS_PER_BUDGET);
	measure_peak(s, store.largest_record, MIN(registers.largest_bytes, registers.bytes));
	m->state = (int64_t)(store.state + registers.memory_bytes + s->env->counters->memory.watch_bytes) + m->peak;
	m->data = m->state - (int64_t)store.sessions;
	m->session_peak = peak_of_session(s, store.largest_session);
	m->state += m->session_peak;
	m->files = file_bytes(s);
	if (headroom_is_limited())
		claim_memory(s);
	m->room = limit(s) - m->state - m->files - m->shortfall;
	m->per_snapshot_byte = keys ? (double)store.state / (double)kv_snapshot_bytes(keys) : 0;
	set_limits(s, keys, (int64_t)store.gaps);
}

bool space_files_use_memory(const struct space *s)
{
	return s->env->options->is_volatile && has_budget(s) && !s->env->options->memory.counts_mappings;
}

void space_measure_memory_as_disk(const struct space *s, struct store_space *disk)
{
	disk->total = (uint64_t)limit(s);
	disk->free = (uint64_t)MAX(s->memory.room, 0);
}

/* The room for the state.  The files of --volatile shrink when a write needs their room. */
static int64_t state_room(const struct space *s)
{
	return s->memory.room + s->memory.files;
}

/* --- Being low --- */

/* Sessions come and go.  A little room that they return does not end a shortage, so that refusals are steady. */
void space_update_memory_low(struct space *s)
{
	struct memory_measurement *m = &s->memory;

	if (state_room(s) <= 0)
		m->low_data = m->data;
	m->is_low = state_room(s) <= 0 || (m->is_low && m->data >= m->low_data && state_room(s) < m->margin / 4);
}

int64_t space_memory_room(const struct space *s)
{
	return s->memory.is_low ? 0 : MAX(state_room(s), 0);
}

/* --- Writes --- */

/* A write may use up the margin, so that the node becomes low rather than refusing only the longer writes. */
int64_t space_memory_needed(const struct space *s, struct space_write w)
{
	int64_t peak = has_budget(s) ? MAX(peak_of_write(s, w.len) - s->memory.peak, 0) : 0;

	return MAX((int64_t)w.len + peak + (w.leaves ? w.leaves : -s->memory.margin), 1);
}

enum space_verdict space_memory_verdict(const struct space *s, int64_t in_flight, struct space_write w)
{
	int64_t room = space_memory_room(s), needed = space_memory_needed(s, w);

	if (room < needed)
		return SPACE_REFUSE;
	return room + s->memory.margin - GROWTH_PER_LOGGED_BYTE * in_flight < needed ? SPACE_WAIT : SPACE_ACCEPT;
}

int64_t space_memory_plenty(const struct space *s)
{
	return (space_memory_room(s) - space_shared_room(s)) / (GROWTH_PER_LOGGED_BYTE + COPIES_OF_A_VALUE);
}

/* --- Peaks and claims --- */

/*
 * On a host, the resident memory shows what other requests have taken.  The history can return half of the spare memory.
 * A third stays free for the copies that a lagging follower causes later.
 */
int64_t space_memory_for_peak(const struct space *s)
{
	const struct memory_measurement *m = &s->memory;
	int64_t planned = MAX(m->room, 0) + m->peak + reserve(s) / 3 * 2;
	int64_t unused = (int64_t)(s->env->options->memory.bytes + s->env->counters->memory.spare_bytes / 2) - m->shortfall - m->held;

	return m->held ? MIN(planned, unused / 3 * 2) : planned;
}

void space_memory_expect_peak(struct space *s, int64_t bytes)
{
	struct memory_measurement *m = &s->memory;
	int64_t borrowed = has_budget(s) ? bytes - reserve(s) / 3 - m->peak : 0;
	bool is_higher = borrowed > m->expected_peak;

	if (borrowed <= m->expected_peak / 2)
		return;
	m->expected_until_ns = s->env->now_ns + s->env->options->request_timeout_ns;
	m->expected_peak = MAX(m->expected_peak, borrowed);
	if (is_higher)
		space_measure_memory(s);
}

/* Half of the way to the ceiling, so that claims stall no follower with an equal budget. */
int64_t space_memory_for_claims(const struct space *s)
{
	return state_room(s) + reserve(s) / 6;
}

/* --- Followers --- */

/* The peak of a session makes a leader drop replies.  A follower that stalled for it would miss that entry. */
static int64_t follower_room(const struct space *s)
{
	return state_room(s) + s->memory.session_peak;
}

int64_t space_memory_below_ceiling(const struct space *s)
{
	return has_budget(s) ? follower_room(s) + reserve(s) / 3 : ROOM_UNLIMITED;
}

/* A state that is above the budget still needs the deletes that its leader sends. */
bool space_memory_fits_backlog(const struct space *s, uint64_t bytes)
{
	return !has_budget(s) || (int64_t)bytes <= MAX(space_memory_below_ceiling(s), reserve(s) / 4);
}

/* The old state is freed before the new one is loaded. */
bool space_memory_fits_snapshot(struct space *s, uint64_t bytes, uint64_t lines)
{
	int64_t needed = (int64_t)kv_memory_of_snapshot(bytes, lines);
	const struct kv *keys = apply_keys(s->apply);

	if (!has_budget(s) || !keys || needed <= (int64_t)kv_memory(keys).state + MAX(space_memory_below_ceiling(s), 0))
		return true;
	s->memory.per_offered_byte = (double)needed / (double)bytes;
	return false;
}

int64_t space_memory_largest_snapshot(const struct space *s)
{
	const struct memory_measurement *m = &s->memory;
	const struct kv *keys = apply_keys(s->apply);
	double per_byte = m->per_offered_byte ? m->per_offered_byte : m->per_snapshot_byte;

	if (!has_budget(s) || !keys)
		return ROOM_UNLIMITED;
	return (int64_t)((double)((int64_t)kv_memory(keys).state + follower_room(s)) / MAX(per_byte, 1));
}

/* --- Registers, backups and the status --- */

bool space_register_may_be_added(const struct space *s)
{
	return space_memory_below_ceiling(s) > 0;
}

uint64_t space_memory_for_backups(const struct space *s)
{
	return has_budget(s) ? (uint64_t)MAX(s->memory.room + reserve(s) / 3, 0) : UINT64_MAX;
}

/* With --volatile, the next snapshot counts as used, and the files that it would replace do not. */
static uint64_t used_bytes(const struct space *s)
{
	int64_t state = s->memory.state + s->memory.shortfall;

	if (space_files_use_memory(s))
		state = MAX(limit(s) - (space_headroom(s) - s->measured.margin + s->measured.freeable), state);
	return budget_used(s->env->options, (uint64_t)state);
}

void space_put_memory_status(const struct space *s, json_t *status, bool is_low)
{
	if (!has_budget(s))
		return;
	json_object_set_new(status, "memory_used_bytes", json_integer((json_int_t)used_bytes(s)));
	json_object_set_new(status, "memory_budget_bytes", json_integer((json_int_t)s->env->options->memory.bytes));
	json_object_set_new(status, "memory_low", json_boolean(is_low));
}
