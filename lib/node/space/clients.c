/* clients: see clients.h. */
#include "lib/node/space/clients.h"
#include "lib/base/err.h"
#include "lib/node/keys/shares.h"
#include "lib/node/space/growers.h"
#include "lib/node/space/verdict.h"

#include <sys/param.h>

/* The growth is followed only while the room is below this multiple of the shared room. */
enum { NEAR_SHARED_ROOMS = 8 };

struct clients {
	struct space_context ctx;
	const struct capacity *capacity;
	const struct quorum *quorum;
	bool is_near_limit;             /* the growth is being followed */
	struct growers growers;
	int64_t data_bytes;             /* kv_data_bytes after the last command; 0: not known yet */
	struct space_write refused;     /* the named client's write that needs the most room, unless its length is 0 */
	uint64_t refusing_ns;           /* when that write last did not fit */
	int64_t refused_data_bytes;     /* data_bytes when it was refused */
};

struct clients *clients_new(const struct capacity *capacity, const struct quorum *quorum)
{
	struct clients *c = must_calloc(1, sizeof(*c));

	*c = (struct clients){ .ctx = capacity->ctx, .capacity = capacity, .quorum = quorum };
	return c;
}

static int64_t cluster_room(const struct clients *c)
{
	return MIN(capacity_room(c->capacity).state, quorum_room(c->quorum).state);
}

/* A peer's report that has waited for a flush arrives after newer ones.  So only deletes or time confirm a gain of room. */
static bool room_may_be_stale(const struct clients *c)
{
	return c->data_bytes >= c->refused_data_bytes && c->ctx.env->now_ns - c->refusing_ns < c->ctx.env->options->election_max_ns;
}

/* --- Growth --- */

void clients_update(struct clients *c)
{
	int64_t shared = capacity_shared_room(c->capacity), room = shared ? cluster_room(c) : 0;

	if (clients_are_refused(c))
		c->refusing_ns = c->ctx.env->now_ns;
	else if (shared && c->refused.len && room_may_be_stale(c))
		return;
	else
		c->refused.len = 0;
	if (room < NEAR_SHARED_ROOMS * shared)
		c->is_near_limit = true;
	else if (c->is_near_limit)
		*c = (struct clients){ .ctx = c->ctx, .capacity = c->capacity, .quorum = c->quorum };
}

bool clients_follow_growth(const struct clients *c)
{
	return c->is_near_limit;
}

void clients_note_growth(struct clients *c, uint64_t client, int64_t bytes)
{
	if (c->is_near_limit && bytes)
		growers_add(&c->growers, client, bytes, capacity_shared_room(c->capacity));
}

void clients_note_applied(struct clients *c, uint64_t client)
{
	const struct kv *keys = apply_keys(c->ctx.apply);
	int64_t before = c->data_bytes;

	if (!keys)
		return;
	c->data_bytes = (int64_t)kv_data_bytes(keys);
	if (before)
		clients_note_growth(c, client, c->data_bytes - before);
}

bool clients_have_added(const struct clients *c, uint64_t client)
{
	return client != CLIENT_UNNAMED && growers_bytes(&c->growers, client);
}

/* --- Writes --- */

struct space_write clients_write_of(const struct clients *c, uint64_t client, size_t len, bool grows)
{
	struct space_write write = { .len = len, .grows = grows, .client = client };

	if (grows && client != CLIENT_UNNAMED)
		write.leaves = MIN(growers_bytes(&c->growers, client) + (int64_t)len, capacity_shared_room(c->capacity));
	return write;
}

/*
 * All writes wait while replies are dropped.  The sessions of the other clients take the room that was left for them, so a
 * client that retries would start a round again and again.  Half of the droppable bytes therefore have to suffice.
 */
bool clients_drop_helps(const struct clients *c, struct space_write write, int64_t droppable)
{
	return write.leaves <= (int64_t)write.len || cluster_room(c) + droppable / 2 >= disk_needed_room(c->capacity->disk, write).state;
}

/* --- Refusals --- */

/* The refused write, with the room that its client has to leave now. */
static struct space_write refused_write(const struct clients *c)
{
	return clients_write_of(c, c->refused.client, c->refused.len, true);
}

/* A single long write can be refused while the store is far from full. */
static int64_t room_for(const struct clients *c, struct space_write write)
{
	return write.len ? MIN(disk_needed_room(c->capacity->disk, write).state, 2 * capacity_shared_room(c->capacity)) : 0;
}

void clients_note_verdict(struct clients *c, struct space_write write, enum space_verdict verdict)
{
	if (!write.leaves || room_for(c, write) < room_for(c, refused_write(c)))
		return;
	if (verdict == SPACE_ACCEPT) {
		c->refused.len = 0;
	} else if (verdict == SPACE_REFUSE && cluster_room(c) < room_for(c, write)) {
		c->refused = write;
		c->refusing_ns = c->ctx.env->now_ns;
		c->refused_data_bytes = c->data_bytes;
	}
}

/* The room on a disk includes a log that may be too short to be worth a snapshot. */
bool clients_are_refused(const struct clients *c)
{
	int64_t doubtful = c->ctx.env->counters->memory.is_scarcer ? 0 : capacity_shared_room(c->capacity);

	if (!c->refused.len || !capacity_shared_room(c->capacity) || !consensus_view(c->ctx.consensus)->leads)
		return false;
	return cluster_room(c) - doubtful < room_for(c, refused_write(c)) &&
	       verdict_of_write(c->capacity, c->quorum, (struct space_batch){}, refused_write(c)) != SPACE_ACCEPT;
}
