/* verdict: see verdict.h. */
#include "lib/node/space/verdict.h"

#include <assert.h>
#include <sys/param.h>

enum { USUAL_WRITE_BYTES = 256 << 10 };

/* --- Writes --- */

/* The entries in flight may be those of the same client, which then has to leave that much more. */
static int64_t in_flight_before(const struct capacity *c, struct space_batch batch, struct space_write w)
{
	return capacity_in_flight(c, batch) * (w.leaves ? 2 : 1);
}

enum space_verdict verdict_of_disk(const struct capacity *c, struct space_batch batch, struct space_write w)
{
	int64_t margin = c->disk->margin, headroom = disk_headroom(c->disk), batched = batch_cost(batch);
	int64_t least = w.grows ? disk_needed_headroom(c->disk, w) : margin / 4 + write_cost(w.len, false);

	if (w.grows && c->is_low)
		return SPACE_REFUSE;
	if (headroom - batched < least && !c->is_exhausted)
		return SPACE_WAIT;
	if (disk_above_floor(c->disk) - batched < write_cost(w.len, false) || (w.grows && headroom < least))
		return SPACE_REFUSE;
	return w.grows && headroom - batched - in_flight_before(c, batch, w) < least ? SPACE_WAIT : SPACE_ACCEPT;
}

enum space_verdict verdict_of_node(const struct capacity *c, struct space_batch batch, struct space_write w)
{
	enum space_verdict disk = verdict_of_disk(c, batch, w);
	enum space_verdict memory = w.grows ? memory_verdict(c->memory, in_flight_before(c, batch, w), w) : SPACE_ACCEPT;

	return MAX(disk, memory);
}

static enum space_verdict wait_for_entries_in_flight(const struct capacity *c, struct space_batch batch)
{
	return batch.count || apply_index(c->ctx.apply) < storage_last_index(c->ctx.storage) ? SPACE_WAIT : SPACE_ACCEPT;
}

/* A report may or may not include the entries in flight, so a write waits for those rather than being refused. */
enum space_verdict verdict_of_quorum(const struct capacity *c, const struct quorum *q, struct space_batch batch, struct space_write w)
{
	struct room room = quorum_room(q), needed = disk_needed_room(c->disk, w);
	int64_t unapplied = in_flight_before(c, batch, w);

	if (room.state < needed.state || room.log < needed.log)
		return SPACE_REFUSE;
	if ((w.grows && room.state - 2 * unapplied < needed.state) || room.log - unapplied < needed.log)
		return wait_for_entries_in_flight(c, batch);
	return SPACE_ACCEPT;
}

/* An entry that no quorum can store would block the log.  Every follower stores a message of the usual size. */
enum space_verdict verdict_of_peers_memory(const struct capacity *c, const struct quorum *q, struct space_batch batch, struct space_write w)
{
	int64_t room = quorum_peak_room(q);

	if (!w.peak || (w.len <= USUAL_WRITE_BYTES && w.peak <= SMALL_PEAK_BYTES))
		return SPACE_ACCEPT;
	if (w.peak > room)
		return SPACE_REFUSE;
	return w.peak > room - capacity_in_flight(c, batch) ? wait_for_entries_in_flight(c, batch) : SPACE_ACCEPT;
}

/* These conditions use the same measurement as the verdict, so no change of the disk or of the memory can falsify them. */
static void assert_write_fits(const struct capacity *c, const struct quorum *q, struct space_batch batch, struct space_write w)
{
	assert(batch_cost(batch) + write_cost(w.len, false) <= disk_above_floor(c->disk));
	assert(write_cost(w.len, false) <= quorum_room(q).log);
	if (!w.grows)
		return;
	assert(write_cost(w.len, true) <= disk_headroom(c->disk));
	assert((int64_t)w.len <= memory_room(c->memory) + c->memory->margin);
	assert(!c->is_low);
	assert(!c->memory->is_low);
}

enum space_verdict verdict_of_write(const struct capacity *c, const struct quorum *q, struct space_batch batch, struct space_write w)
{
	enum space_verdict node = verdict_of_node(c, batch, w), quorum = verdict_of_quorum(c, q, batch, w);
	enum space_verdict verdict = MAX(node, quorum);

	if (verdict == SPACE_ACCEPT)
		assert_write_fits(c, q, batch, w);
	return verdict;
}

/* --- Entries --- */

/* A follower that the quorum needs takes the risk of the entries in flight. */
int64_t verdict_entries_cost(const struct capacity *c, const struct reports *reports, size_t bytes)
{
	return 2 * (int64_t)bytes + (reports_self_is_dispensable(reports) ? capacity_in_flight(c, (struct space_batch){}) : 0);
}

/* Once the log has filled the disk, no snapshot can arrive to replace it.  So a follower stops earlier if it may. */
bool verdict_entries_fit(const struct capacity *c, const struct reports *reports, size_t bytes)
{
	if (bytes && reports_self_is_dispensable(reports)) {
		int64_t cost = verdict_entries_cost(c, reports, bytes);

		if (c->stall->holds_entry || disk_snapshot_room(c->disk) - cost < c->disk->needed || memory_below_ceiling(c->memory) < cost)
			return false;
	}
	return disk_log_fits(c->disk, bytes);
}
