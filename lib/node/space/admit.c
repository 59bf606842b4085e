/* admit: decides whether a client's write, or the content of a peer's message, fits on the disks and in memory. */
#include "lib/node/space/state.h"

#include <sys/param.h>

/* --- Writes --- */

/* A write that grows the state needs its length twice: in the log and in the next snapshot. */
int64_t space_cost(size_t len, bool grows)
{
	return (int64_t)(len + RECORD_BYTES) * (grows ? 2 : 1);
}

/* A write may use up the margin, so that the node becomes low rather than refusing only the longer writes. */
struct room space_needed_room(const struct space *s, struct space_write w)
{
	int64_t state = space_cost(w.len, true) + (w.leaves ? w.leaves : -s->measured.margin);

	return (struct room){ .state = w.grows ? MAX(state, 1) : 0, .log = space_cost(w.len, false) };
}

int64_t space_needed_headroom(const struct space *s, struct space_write w)
{
	int64_t cost = space_cost(w.len, true), margin = s->measured.margin;

	return w.leaves ? margin + w.leaves + cost : MAX(margin, cost);
}

static int64_t batch_bytes(struct space_batch batch)
{
	return (int64_t)(batch.bytes + batch.count * RECORD_BYTES);
}

int64_t space_in_flight(const struct space *s, struct space_batch batch)
{
	return (int64_t)(space_logged_bytes(s) - s->measured.applied_bytes) + batch_bytes(batch);
}

/* The entries in flight may be those of the same client, which then has to leave that much more. */
static int64_t in_flight_before(const struct space *s, struct space_batch batch, struct space_write w)
{
	return space_in_flight(s, batch) * (w.leaves ? 2 : 1);
}

static enum space_verdict disk_verdict(const struct space *s, struct space_batch batch, struct space_write w)
{
	int64_t margin = s->measured.margin, headroom = space_headroom(s), batched = batch_bytes(batch);
	int64_t least = w.grows ? space_needed_headroom(s, w) : margin / 4 + space_cost(w.len, false);

	if (w.grows && s->low)
		return SPACE_REFUSE;
	if (headroom - batched < least && !s->exhausted)
		return SPACE_WAIT;
	if (space_above_floor(s) - batched < space_cost(w.len, false) || (w.grows && headroom < least))
		return SPACE_REFUSE;
	return w.grows && headroom - batched - in_flight_before(s, batch, w) < least ? SPACE_WAIT : SPACE_ACCEPT;
}

static enum space_verdict own_verdict(const struct space *s, struct space_batch batch, struct space_write w)
{
	enum space_verdict disk = disk_verdict(s, batch, w);
	enum space_verdict memory = w.grows ? space_memory_verdict(s, in_flight_before(s, batch, w), w) : SPACE_ACCEPT;

	return MAX(disk, memory);
}

/* A report may or may not include the entries in flight, so a write waits for those rather than being refused. */
static enum space_verdict quorum_verdict(const struct space *s, struct space_batch batch, struct space_write w)
{
	struct room needed = space_needed_room(s, w);
	int64_t unapplied = in_flight_before(s, batch, w);

	if (s->quorum.state < needed.state || s->quorum.log < needed.log)
		return SPACE_REFUSE;
	if ((w.grows && s->quorum.state - 2 * unapplied < needed.state) || s->quorum.log - unapplied < needed.log)
		return batch.count || apply_index(s->apply) < storage_last_index(s->storage) ? SPACE_WAIT : SPACE_ACCEPT;
	return SPACE_ACCEPT;
}

enum space_verdict space_verdict(const struct space *s, struct space_batch batch, struct space_write w)
{
	enum space_verdict own = own_verdict(s, batch, w), quorum = quorum_verdict(s, batch, w);

	return MAX(own, quorum);
}

bool space_is_scarce(struct space *s, struct space_batch batch, size_t len)
{
	space_measure_if_older(s, FRESH_NS);
	if (!s->peers && !s->low && space_in_flight(s, batch) + space_cost(len, false) < s->measured.plenty)
		return false;
	return space_verdict(s, batch, (struct space_write){ .len = len, .grows = true, .leaves = space_shared_room(s) }) != SPACE_ACCEPT ||
	       own_verdict(s, batch, (struct space_write){ .len = len }) != SPACE_ACCEPT;
}

enum space_verdict space_admit(struct space *s, struct space_batch batch, struct space_write w)
{
	enum space_verdict verdict;

	space_measure(s);
	/* A peer may have reported more room in this turn. */
	if (quorum_verdict(s, batch, w) == SPACE_REFUSE)
		space_update_quorum(s, (struct room){ 0 });
	verdict = space_verdict(s, batch, w);
	space_note_verdict(s, w, verdict);
	if (verdict == SPACE_REFUSE && own_verdict(s, batch, w) == SPACE_REFUSE) {
		s->refused = w;
		s->refused_ns = s->env->now_ns;
		space_update_quorum(s, space_needed_room(s, w));
		if (consensus_view(s->consensus)->transferring)
			return SPACE_WAIT;
	} else if (verdict == SPACE_WAIT) {
		space_want(s, w);
		s->wants_no_disk = disk_verdict(s, batch, w) == SPACE_ACCEPT;
	}
	return verdict;
}

void space_want(struct space *s, struct space_write w)
{
	s->wanted = w;
	s->wants_no_disk = false;
	s->claims.wanted = 0;
}

bool space_could_admit(const struct space *s, struct space_write w, int64_t freed)
{
	/* The freed bytes are in the present snapshot, and in the room that is kept for the next one. */
	if (space_log_room(s) + 2 * freed < 2 * (int64_t)w.len || !space_drop_helps_client(s, w, freed))
		return false;
	return !w.grows || space_memory_needed(s, w) <= space_memory_room(s) + 2 * freed;
}

bool space_is_freeing(const struct space *s)
{
	return s->wanted.len;
}

/* --- Messages --- */

/* ACCEPTED is the list of a Paxos promise, whose values the winner of the election stores. */
enum { ENTRIES, VALUES, ACCEPTED, INSTANCE, DATA, SNAPSHOT_INDEX, FIELDS };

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

/* The space that entries need beyond the next snapshot.  A follower that the quorum needs takes the risk of those in flight. */
static int64_t entries_cost(const struct space *s, size_t bytes)
{
	return 2 * (int64_t)bytes + (space_is_dispensable(s) ? space_in_flight(s, (struct space_batch){ 0 }) : 0);
}

/* Once the log has filled the disk, no snapshot can arrive to replace it.  So a follower stops earlier if it may. */
bool space_entries_fit(const struct space *s, size_t bytes)
{
	if (bytes && space_is_dispensable(s) &&
	    (space_snapshot_room(s) - entries_cost(s, bytes) < s->measured.needed || space_memory_below_ceiling(s) < entries_cost(s, bytes)))
		return false;
	return space_log_fits(s, bytes);
}

/* The messages after a dropped one may be smaller, but the log advances only with that one. */
static void note_size(struct space *s, size_t bytes, int64_t peak)
{
	uint64_t last = storage_last_index(s->storage);

	s->dropped_bytes = last == s->dropped_index ? MAX(s->dropped_bytes, bytes) : bytes;
	s->dropped_peak = last == s->dropped_index ? MAX(s->dropped_peak, peak) : peak;
	s->dropped_index = last;
}

/* An idle node's measurement is old.  If the disk has filled since, the reserve holds only a short message. */
static bool has_plenty(struct space *s, size_t len)
{
	if ((int64_t)len > s->measured.margin / 8)
		space_measure_if_older(s, FRESH_NS);
	return space_headroom(s) > 16 * (s->measured.margin + (int64_t)len) && (int64_t)len < space_memory_plenty(s);
}

bool space_must_drop(struct space *s, const struct wire_line *line)
{
	struct wire_value field[FIELDS];
	int64_t peak = space_peak_of_message(s, line->body);
	uint64_t index = 0;
	size_t bytes;

	if (!peak && !s->dropping && !s->receive.earliest_ns && has_plenty(s, line->body.len))
		return false;
	space_measure_if_older(s, FRESH_NS);
	/* Any message can append a vote, and the floor has room for only so many. */
	if (space_above_floor(s) + space_floor(s) < space_floor(s) / 4)
		return true;
	wire_line_body(WIRE_NAMES("entries", "values", "accepted", "instance", "data", "last_included_index"), line, field);
	/* Only the driver knows what a message about a register will log: see space_admit_register. */
	if (field[INSTANCE].kind != WIRE_ABSENT)
		space_memory_expect_peak(s, peak);
	if (line->in_reply_to.kind != WIRE_ABSENT || field[INSTANCE].kind != WIRE_ABSENT)
		return false;
	wire_u64(&field[SNAPSHOT_INDEX], &index);
	if (field[DATA].kind != WIRE_ABSENT)
		return !space_may_receive(s, index);
	bytes = stored_bytes(&field[ENTRIES]) + stored_bytes(&field[VALUES]) + stored_bytes(&field[ACCEPTED]);
	if (!bytes)
		return false;
	note_size(s, bytes, peak);
	if (space_headroom(s) < entries_cost(s, bytes) && !s->exhausted) {
		space_want(s, (struct space_write){ .len = bytes, .grows = true });
		return true;
	}
	s->dropping = !space_entries_fit(s, bytes) || space_follower_avoids_peak(s, peak);
	if (!s->dropping)
		space_memory_expect_peak(s, peak);
	return s->dropping;
}
