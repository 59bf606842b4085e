/* space: see space.h. */
#include "lib/base/err.h"
#include "lib/node/inside.h"

#include <inttypes.h>
#include <sys/param.h>

#define DISK_MARGIN_BYTES KNOB(DISK_MARGIN_BYTES, 4 << 20)

enum {
	MARGINS_PER_DISK = 32,          /* a small disk has a smaller margin */
	RECORD_BYTES = 128,             /* that the log adds to a command, at most */
	FLOOR_BYTES = 16 << 10,         /* half of it for entries, half for votes and restarts */
	NEW_SEGMENT_BYTES = 128 << 10,  /* more than a new segment preallocates */
};
static const uint64_t MS = 1000000;
#define FRESH_NS (10 * MS)              /* a measurement is good for this long */
#define IDLE_NS (250 * MS)              /* between measurements without writes */
#define RETRY_LEAST_NS (1000 * MS)
#define REFUSAL_SHOWN_NS (30000 * MS)
#define RETRY_MOST_NS (30000 * MS)

/* --- Quantities --- */

static int64_t floor_bytes(const struct space *s)
{
	return MIN(FLOOR_BYTES, s->margin / 4);
}

/* Negative if the log has outgrown its files since the measurement. */
static int64_t preallocated(const struct node *n)
{
	return (int64_t)(n->space.disk.allocated - store_appended(n->store));
}

/* A quota can deny space that the file system reports as free. */
static int64_t free_bytes(const struct node *n)
{
	const struct store_space *disk = &n->space.disk;

	if (!disk->total)
		return ROOM_UNLIMITED;
	return (disk->denied ? 0 : (int64_t)MIN(disk->free, ROOM_UNLIMITED)) + MIN(preallocated(n), 0);
}

static int64_t headroom(const struct node *n)
{
	return free_bytes(n) - n->space.needed;
}

/* The log can grow by this much before it reaches the floor. */
static int64_t log_room(const struct node *n)
{
	const struct space *s = &n->space;

	return free_bytes(n) + MAX(preallocated(n), 0) + (int64_t)s->disk.reserve - floor_bytes(s);
}

/* A snapshot may use half of the reserve.  The log keeps the other half. */
static int64_t snapshot_room(const struct node *n)
{
	const struct space *s = &n->space;

	return free_bytes(n) + MIN((int64_t)s->disk.reserve - s->margin / 2, s->margin / 2);
}

/* The state of a program is unknown, and is assumed to grow as its log does. */
uint64_t space_state_bytes(const struct node *n)
{
	if (n->machine->store)
		return kv_snapshot_bytes(n->machine->store(n->m));
	return n->snapshot_bytes + (store_appended(n->store) - n->snapshot_appended);
}

static void measure(struct node *n)
{
	struct space *s = &n->space;
	struct store_pos kept = n->protocol->keep_from ? n->protocol->keep_from(n->p) : (struct store_pos){ 0 };
	int64_t state = (int64_t)space_state_bytes(n) + s->excess;
	uint64_t estimate, written;

	s->taking = node_snapshot_progress(n, &estimate, &written);
	store_measure(n->store, &s->disk);
	s->measured_ns = n->now_ns;
	s->margin = (int64_t)MIN(DISK_MARGIN_BYTES, s->disk.total / MARGINS_PER_DISK);
	s->needed = n->no_snapshots ? 0 : MAX(MAX(state, (int64_t)estimate) - (int64_t)written, 0);
	s->gain = (int64_t)store_bytes_before(n->store, kept);
	if (n->no_snapshots)
		s->gain = 0;
	else if (n->machine->store)
		s->gain += (int64_t)n->snapshot_bytes - state;
	/* A snapshot of small keys is larger than the log that it replaces.  The one after it has to fit too. */
	s->needed -= MIN(s->gain, 0);
	s->gain = MAX(s->gain, 0);
	s->plenty = (headroom(n) - s->margin) / 8;
	/* Entries have no byte offsets here.  So in_flight counts from a mark, which advances once its entry is applied. */
	if (n->applied >= n->log.last)
		s->mark_bytes = store_appended(n->store);
	if (n->applied >= MIN(s->mark_index, n->log.last)) {
		s->applied_bytes = s->mark_bytes;
		s->mark_bytes = store_appended(n->store);
		s->mark_index = n->log.last;
	}
}

static void measure_if_older(struct node *n, uint64_t ns)
{
	if (!n->space.measured_ns || n->now_ns - n->space.measured_ns >= ns)
		measure(n);
}

/* Bytes that are proposed, or about to be, and that may yet grow the state. */
static int64_t in_flight(const struct node *n)
{
	return (int64_t)(store_appended(n->store) - n->space.applied_bytes + n->batch_bytes +
			 n->batch_count * RECORD_BYTES);
}

struct room space_room(const struct node *n)
{
	const struct space *s = &n->space;
	int64_t state = headroom(n) - s->margin + (s->exhausted ? 0 : s->gain);

	if (space_stalled(n))
		return (struct room){ 0 };
	return (struct room){ .state = s->low ? 0 : MAX(state, 1), .log = MAX(log_room(n), 0) };
}

/* --- Writes --- */

/* A write that grows the state needs its length twice: in the log and in the next snapshot. */
static int64_t cost(size_t len, bool grows)
{
	return (int64_t)(len + RECORD_BYTES) * (grows ? 2 : 1);
}

/* A write may use up the margin, so that the node becomes low rather than refusing only the longer writes. */
static struct room needed_room(const struct space *s, size_t len, bool grows)
{
	return (struct room){ .state = grows ? MAX(cost(len, true) - s->margin, 1) : 0, .log = cost(len, false) };
}

static enum space_verdict own_verdict(const struct node *n, size_t len, bool grows)
{
	const struct space *s = &n->space;
	int64_t batch = (int64_t)(n->batch_bytes + n->batch_count * RECORD_BYTES);
	int64_t least = grows ? MAX(s->margin, cost(len, true)) : s->margin / 4 + cost(len, false);

	if (grows && s->low)
		return SPACE_REFUSE;
	if (headroom(n) - batch < least && !s->exhausted)
		return SPACE_WAIT;
	if (log_room(n) - batch < cost(len, false) || (grows && headroom(n) < least))
		return SPACE_REFUSE;
	return grows && headroom(n) - batch - in_flight(n) < least ? SPACE_WAIT : SPACE_ACCEPT;
}

/* A report may or may not include the entries in flight, so a write waits for those rather than being refused. */
static enum space_verdict quorum_verdict(const struct node *n, size_t len, bool grows)
{
	const struct space *s = &n->space;
	struct room needed = needed_room(s, len, grows);

	if (s->quorum.state < needed.state || s->quorum.log < needed.log)
		return SPACE_REFUSE;
	if ((grows && s->quorum.state - 2 * in_flight(n) < needed.state) || s->quorum.log - in_flight(n) < needed.log)
		return n->batch_count || n->applied < n->log.last ? SPACE_WAIT : SPACE_ACCEPT;
	return SPACE_ACCEPT;
}

static enum space_verdict verdict(const struct node *n, size_t len, bool grows)
{
	enum space_verdict own = own_verdict(n, len, grows), quorum = quorum_verdict(n, len, grows);

	return own > quorum ? own : quorum;
}

bool space_is_scarce(struct node *n, size_t len)
{
	measure_if_older(n, FRESH_NS);
	if (!n->space.peers && !n->space.low && in_flight(n) + (int64_t)len + RECORD_BYTES < n->space.plenty)
		return false;
	return verdict(n, len, true) != SPACE_ACCEPT || own_verdict(n, len, false) != SPACE_ACCEPT;
}

enum space_verdict space_admit(struct node *n, size_t len, bool grows)
{
	struct space *s = &n->space;
	enum space_verdict v;

	measure(n);
	v = verdict(n, len, grows);
	if (v == SPACE_REFUSE && own_verdict(n, len, grows) == SPACE_REFUSE) {
		s->refused_bytes = len;
		s->refused_ns = n->now_ns;
		space_peers_turn(n, needed_room(s, len, grows));
		v = n->transferring ? SPACE_WAIT : v;
	} else if (v == SPACE_WAIT) {
		s->wanted = len;
		s->wanted_grows = grows;
	}
	return v;
}

bool space_waits(const struct node *n)
{
	return n->space.wanted;
}

bool space_log_fits(const struct node *n, size_t bytes)
{
	return log_room(n) + floor_bytes(&n->space) / 2 >= (int64_t)bytes;
}

/* --- Messages --- */

/* ACCEPTED is the list of a Paxos promise, whose values the winner of the election stores. */
enum { ENTRIES, VALUES, ACCEPTED, REGISTERS, INSTANCE, DATA, FIELDS };

/* A retry waits for the space that was lacking, but not for ever: the next snapshot may be smaller. */
static bool may_retry(const struct node *n)
{
	const struct space *s = &n->space;

	return n->now_ns >= s->retry_ns &&
	       (snapshot_room(n) >= (int64_t)s->retry_free || n->now_ns >= s->retry_ns + RETRY_MOST_NS);
}

/* Records can be several times as long as the values of a message. */
static size_t stored_bytes(const struct wire_value *list)
{
	struct wire_value item;
	struct wire_walk walk;
	size_t bytes = 0;

	if (list->kind == WIRE_OTHER && wire_walk_init(&walk, list->json))
		while (wire_walk_next(&walk, &item))
			bytes += item.json.len + RECORD_BYTES;
	return bytes;
}

bool space_drops(struct node *n, const struct wire_line *line)
{
	struct space *s = &n->space;
	struct wire_value field[FIELDS];
	size_t bytes;

	if (!s->dropping && !s->retry_ns && headroom(n) > 16 * (s->margin + (int64_t)line->body.len))
		return false;
	measure_if_older(n, FRESH_NS);
	/* Any message can append a vote, and the floor has room for only so many. */
	if (log_room(n) + floor_bytes(s) < floor_bytes(s) / 4)
		return true;
	wire_line_body(WIRE_NAMES("entries", "values", "accepted", "registers", "instance", "data"), line, field);
	if (line->in_reply_to.kind != WIRE_ABSENT)
		return false;
	if (field[DATA].kind != WIRE_ABSENT)
		return !may_retry(n);
	bytes = field[INSTANCE].kind != WIRE_ABSENT ? line->body.len + RECORD_BYTES :
		stored_bytes(&field[ENTRIES]) + stored_bytes(&field[VALUES]) + stored_bytes(&field[ACCEPTED]) +
		stored_bytes(&field[REGISTERS]);
	if (!bytes)
		return false;
	s->dropped_bytes = bytes;
	if (headroom(n) < 2 * (int64_t)bytes && !s->exhausted) {
		s->wanted = bytes;
		s->wanted_grows = true;
		return true;
	}
	s->dropping = !space_log_fits(n, bytes);
	return s->dropping;
}

bool space_stalled(const struct node *n)
{
	return n->space.dropping || n->space.lacks_snapshot;
}

/* --- Snapshots --- */

bool space_snapshot_fits(const struct node *n)
{
	const struct space *s = &n->space;

	/* The estimate for a program is an upper bound, so the attempt is worthwhile with less. */
	return snapshot_room(n) >= (n->machine->store ? s->needed : (int64_t)n->snapshot_bytes) && may_retry(n);
}

bool space_snapshot_blocked(const struct node *n)
{
	uint64_t estimate, written;

	return !node_snapshot_progress(n, &estimate, &written) && !n->checking && !space_snapshot_fits(n) &&
	       (n->space.exhausted || !may_retry(n));
}

bool space_snapshot_may_write(struct node *n, size_t bytes)
{
	int64_t lacking;

	measure(n);
	/* With the reserve spent, snapshot_room is less than the free space.  Half a margin then suffices for the log. */
	if (snapshot_room(n) < (int64_t)bytes && free_bytes(n) < (int64_t)bytes + n->space.margin / 2)
		return false;
	lacking = (int64_t)bytes + floor_bytes(&n->space) - free_bytes(n);
	if (lacking > 0)
		store_reserve_release(n->store, (uint64_t)lacking);
	return true;
}

void space_snapshot_ended(struct node *n, uint64_t estimate, uint64_t bytes, bool complete)
{
	struct space *s = &n->space;

	if (estimate && n->machine->store && (complete || bytes > estimate))
		s->excess = MAX((int64_t)(bytes - estimate), 0);
	s->retry_ns = complete ? 0 : n->now_ns + RETRY_LEAST_NS;
	s->retry_free = complete ? 0 : bytes + (uint64_t)s->margin / 4;
	s->lacks_snapshot = !complete && !estimate;
	s->lacks_since = n->applied;
	s->measured_ns = 0;
}

/* --- A turn --- */

static bool end_segment(struct node *n)
{
	store_end_segment(n->store);
	n->rotated = true;
	n->space.ending = true;
	n->space.ending_records = 0;
	return true;
}

/* The first records of the new segment are appended after this turn.  It has begun once they are durable. */
static void watch_ending(struct node *n)
{
	struct space *s = &n->space;

	if (!s->ending)
		return;
	if (!s->ending_records) {
		s->ending_records = n->records;
		s->moved_bytes = store_appended(n->store);
	}
	s->ending = n->records_durable < s->ending_records;
}

/*
 * Paxos registers keep the segments that hold their records, and move only when a segment ends.  So this one ends now,
 * provided that more than the moved records was appended since the last time.
 */
static bool move_registers(struct node *n)
{
	struct space *s = &n->space;

	if (!n->protocol->keep_from || !n->protocol->keep_from(n->p).segment || n->no_snapshots || headroom(n) < 0 ||
	    (int64_t)(store_appended(n->store) - s->moved_bytes) < s->margin)
		return false;
	return end_segment(n);
}

/* A segment that ends early returns its preallocated blocks.  The next one may have such blocks too. */
static bool release_preallocated(struct node *n)
{
	const struct space *s = &n->space;
	int64_t unused = preallocated(n) - NEW_SEGMENT_BYTES;

	return snapshot_room(n) < s->needed && snapshot_room(n) + unused >= s->needed && end_segment(n);
}

/* True while something is in progress that will free space.  A snapshot has to free enough to be worth its cost. */
static bool make_room(struct node *n)
{
	struct space *s = &n->space;
	int64_t least = headroom(n) < s->margin / 2 || s->wanted ? s->margin / 4 : s->margin / 2;
	bool trimming = node_snapshot_trim(n);

	if (headroom(n) >= s->margin / 2)
		least = MAX(least, s->needed / 16);
	measure(n);
	if (trimming || s->disk.deleting || s->taking || n->receiving || s->ending)
		return true;
	if (s->gain >= least && (space_snapshot_fits(n) ? node_snapshot_hurry(n) : release_preallocated(n)))
		return true;
	return move_registers(n);
}

static void set_low(struct node *n, bool low)
{
	struct space *s = &n->space;

	if (low && !s->low)
		warn("node '%s' is low on disk space: %" PRId64 " bytes are free, and it needs %" PRId64
		     "; delete keys or add space", n->id, MAX(free_bytes(n), 0), s->needed + s->margin);
	else if (!low && s->low)
		warn("node '%s' has enough disk space again", n->id);
	s->low = low;
}

/* A simulated run makes many directories, and needs no reserve in them. */
static void refill_reserve(struct node *n)
{
	struct space *s = &n->space;
	int64_t size = n->options->lockstep ? 0 : s->margin, missing = size - (int64_t)s->disk.reserve;
	int64_t spare = (int64_t)MIN(s->disk.free, ROOM_UNLIMITED) + MIN(preallocated(n), 0) - s->needed;

	if (n->now_ns < s->refill_ns || (missing <= 0 && !s->disk.denied) || spare < missing || n->taking)
		return;
	s->refill_ns = n->now_ns + IDLE_NS;
	store_reserve_grow(n->store, (uint64_t)size);
	measure(n);
}

void space_open(struct node *n)
{
	n->space.quorum = (struct room){ ROOM_UNLIMITED, ROOM_UNLIMITED };
	measure(n);
}

void space_turn(struct node *n)
{
	struct space *s = &n->space;
	bool waited = s->wanted, tight;

	measure_if_older(n, s->wanted ? 0 : store_pending(n->store) ? FRESH_NS : IDLE_NS);
	watch_ending(n);
	refill_reserve(n);
	store_allow_spare(n->store, headroom(n) > 2 * s->margin + 4 * (int64_t)store_segment_bytes(n->store));
	/* A dropped message comes again in a later turn, and must then find the node exhausted still. */
	tight = headroom(n) < MAX(2 * s->margin + s->gain / 2, 2 * (int64_t)s->dropped_bytes);
	s->exhausted = (s->wanted || tight) && !make_room(n);
	s->lacks_snapshot &= n->applied == s->lacks_since && !n->leads;
	s->dropping &= !space_log_fits(n, s->dropped_bytes);
	set_low(n, space_stalled(n) || (headroom(n) < s->margin && (s->low || s->exhausted)));
	space_peers_turn(n, needed_room(s, 0, true));
	if (waited && verdict(n, s->wanted, s->wanted_grows) != SPACE_WAIT) {
		s->wanted = 0;
		n->again = true;
	}
}

/* A write that is longer than the margin can be refused while short ones still fit. */
static bool has_refused(const struct node *n)
{
	const struct space *s = &n->space;

	return s->refused_bytes && n->now_ns - s->refused_ns < REFUSAL_SHOWN_NS &&
	       headroom(n) + s->gain < cost(s->refused_bytes, true);
}

void space_status(struct node *n, json_t *status)
{
	struct space *s = &n->space;

	measure_if_older(n, FRESH_NS);
	/* Free space changes from run to run, which a simulated run must not. */
	if (!s->disk.total || (n->options->lockstep && !s->low))
		return;
	json_object_set_new(status, "disk_free_bytes", json_integer(MAX(free_bytes(n), 0)));
	json_object_set_new(status, "disk_needed_bytes", json_integer(s->needed + s->margin));
	json_object_set_new(status, "disk_low", json_boolean(s->low || has_refused(n)));
}
