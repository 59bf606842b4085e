/* messages: drops a peer's message whose content cannot be stored, and exchanges the reports of room. */
#include "lib/node/space/instance.h"
#include "lib/node/space/verdict.h"

#include <assert.h>

/* --- Entries and snapshots --- */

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

/* An idle node's measurement is old.  If the disk has filled since, the reserve file holds only a short message. */
static bool has_plenty(struct space *s, size_t len)
{
	if ((int64_t)len > s->disk.margin / 8)
		capacity_measure_if_older(&s->capacity, FRESH_NS);
	return disk_headroom(&s->disk) > 16 * (s->disk.margin + (int64_t)len) &&
	       (int64_t)len < memory_plenty(&s->memory, capacity_shared_room(&s->capacity));
}

static void note_entries(struct space *s, struct entries_cost cost)
{
	stall_note_entries(&s->stall, storage_last_index(s->ctx.storage), consensus_view(s->ctx.consensus)->epoch, cost);
	quorum_note_entries(s->quorum, cost.len);
}

/* The shorter messages that follow a dropped one may pass, but they do not end the stall.  The leader would repeat that one. */
static bool must_drop_entries(struct space *s, struct entries_cost cost)
{
	size_t bytes = cost.bytes;
	bool was_stalled = s->stall.dropping, lacks_room, avoids_peak;

	note_entries(s, cost);
	if (disk_headroom(&s->disk) < verdict_entries_cost(&s->capacity, &s->reports, bytes) && !s->capacity.is_exhausted) {
		admit_wait_for_disk(s->admit, bytes);
		return true;
	}
	lacks_room = !verdict_entries_fit(&s->capacity, &s->reports, bytes);
	avoids_peak = demand_follower_avoids_peak(s->demand, cost);
	if (!was_stalled || s->stall.dropped.len == cost.len)
		stall_set_dropping(&s->stall, lacks_room, avoids_peak);
	if (lacks_room || avoids_peak)
		return true;
	/* Entries leave half of the floor for votes and restarts. */
	assert((int64_t)bytes <= disk_above_floor(&s->disk) + disk_floor(&s->disk) / 2);
	memory_expect_peak(&s->memory, cost.peak);
	return false;
}

static void note_dropped_register(struct space *s, size_t len)
{
	admit_note_dropped(s->admit, len);
	reports_note_dropped_register(&s->reports);
}

/* Only the driver knows what such a message will log: see space_admit_register.  A sender with as little room has judged its peak. */
static bool must_drop_registers(struct space *s, const struct wire_line *line, int64_t peak)
{
	if (peak && (int64_t)line->body.len > memory_longest_register(&s->memory) && !reports_peer_lacks_memory(&s->reports, line->src)) {
		note_dropped_register(s, line->body.len);
		return true;
	}
	memory_expect_peak(&s->memory, peak);
	return false;
}

bool space_must_drop(struct space *s, const struct wire_line *line)
{
	/* ACCEPTED is the list of a Paxos promise, whose values the winner of the election stores. */
	enum { ENTRIES, VALUES, ACCEPTED, INSTANCE, REGISTERS, DATA, SNAPSHOT_INDEX, FIELDS };
	struct wire_value field[FIELDS];
	int64_t peak = demand_peak_of_message(s->demand, line->body);
	uint64_t index = 0;
	size_t bytes;

	if (!peak && !s->stall.dropping && !s->stall.holds_entry && !snapshot_gate_awaits_retry(s->gate) &&
	    has_plenty(s, line->body.len))
		return false;
	capacity_measure_if_older(&s->capacity, peak ? 0 : FRESH_NS);
	/* Any message can append a vote, and the floor has room for only so many. */
	if (disk_above_floor(&s->disk) + disk_floor(&s->disk) < disk_floor(&s->disk) / 4)
		return true;
	wire_line_body(WIRE_NAMES("entries", "values", "accepted", "instance", "registers", "data", "last_included_index"), line, field);
	if (line->in_reply_to.kind != WIRE_ABSENT)
		return false;
	if (field[INSTANCE].kind != WIRE_ABSENT || field[REGISTERS].kind != WIRE_ABSENT)
		return must_drop_registers(s, line, peak);
	wire_u64(&field[SNAPSHOT_INDEX], &index);
	if (field[DATA].kind != WIRE_ABSENT)
		return !snapshot_gate_may_receive(s->gate, index);
	bytes = stored_bytes(&field[ENTRIES]) + stored_bytes(&field[VALUES]) + stored_bytes(&field[ACCEPTED]);
	return bytes && must_drop_entries(s, (struct entries_cost){
		.len = line->body.len, .bytes = bytes, .peak = peak, .is_judged = reports_peer_lacks_memory(&s->reports, line->src),
	});
}

void space_note_oversized(struct space *s, struct wire_text sender, size_t len, bool has_entries)
{
	if (!has_entries) {
		note_dropped_register(s, len);
		return;
	}
	note_entries(s, (struct entries_cost){
		.len = len, .bytes = len, .peak = COPIES_OF_A_REQUEST * (int64_t)len,
		.is_judged = reports_peer_lacks_memory(&s->reports, sender),
	});
	stall_set_dropping(&s->stall, false, true);
}

/* A node that has restarted with a smaller budget may hold a value that it has no memory to read.  The next entry would stall it. */
bool space_is_stalled(const struct space *s)
{
	if (stall_is_active(&s->stall))
		return true;
	return s->memory.is_low && !reports_leader_lacks_memory(&s->reports) && !memory_can_read_values(&s->memory);
}

/* --- Reports --- */

void space_put_room(struct space *s, const char *peer, struct buf *message)
{
	reports_put(&s->reports, peer, message);
}

void space_note_room(struct space *s, struct wire_text peer, const struct wire_value field[SPACE_FIELDS])
{
	/* The next entries for this peer may leave before the end of the turn. */
	if (reports_receive(&s->reports, peer, field))
		quorum_update(s->quorum);
}

bool space_has_reports(const struct space *s)
{
	return reports_end_by_omission(&s->reports);
}

bool space_may_send_entries(struct space *s, const char *peer)
{
	return reports_may_send_entries(&s->reports, peer);
}

bool space_may_fetch_entries(const struct space *s)
{
	return reports_may_fetch_entries(&s->reports);
}

bool space_may_send_snapshot(const struct space *s, const char *peer)
{
	return followers_may_send_snapshot(s->followers, peer);
}
