/*
 * clients: keeps a client that fills the store from using up the last of the room, if the rights name several writers.
 *
 * A growing write of a named client has to leave as much room as that client has recently added (growers.h), up to the
 * *shared room*.  So the client that fills the store is refused first, and each further one leaves about half of the rest.
 * The usual rules then judge the write as if the room were smaller by that amount.
 *
 * Only the leader sees who sent a write.  The next leader starts without that knowledge, and gives each client half of the
 * room that is left.
 */
#include "lib/node/keys/shares.h"
#include "lib/node/space/state.h"

#include <sys/param.h>

/* The growth is followed only while the room is below this multiple of the shared room. */
enum { NEAR_SHARED_ROOMS = 8 };

/* On a disk, the others also need room for enough log to make a snapshot worth its cost. */
int64_t space_shared_room(const struct space *s)
{
	if (s->env->counters->rights_writers < 2)
		return 0;
	if (s->env->counters->memory.is_scarcer)
		return s->memory.margin;
	return s->measured.margin + (int64_t)apply_state_bytes(s->apply) / STATE_PER_USEFUL_GAIN;
}

static int64_t cluster_room(const struct space *s)
{
	return MIN(space_own_room(s).state, s->quorum.state);
}

/* A peer's report that has waited for a flush arrives after newer ones.  So only deletes or time confirm a gain of room. */
static bool room_may_be_stale(const struct space *s)
{
	const struct client_room *c = &s->clients;

	return c->data_bytes >= c->refused_data_bytes && s->env->now_ns - c->refusing_ns < s->env->options->election_max_ns;
}

/* --- Growth --- */

void space_update_clients(struct space *s)
{
	struct client_room *c = &s->clients;
	int64_t shared = space_shared_room(s), room = shared ? cluster_room(s) : 0;

	if (space_refuses_clients(s))
		c->refusing_ns = s->env->now_ns;
	else if (shared && c->refused.len && room_may_be_stale(s))
		return;
	else
		c->refused.len = 0;
	if (room < NEAR_SHARED_ROOMS * shared)
		c->is_near_limit = true;
	else if (c->is_near_limit)
		*c = (struct client_room){ 0 };
}

bool space_follows_growth(const struct space *s)
{
	return s->clients.is_near_limit;
}

void space_note_growth(struct space *s, uint64_t client, int64_t bytes)
{
	if (s->clients.is_near_limit && bytes)
		growers_add(&s->clients.growers, client, bytes, space_shared_room(s));
}

void space_note_applied(struct space *s, uint64_t client)
{
	struct client_room *c = &s->clients;
	const struct kv *keys = apply_keys(s->apply);
	int64_t before = c->data_bytes;

	if (!keys)
		return;
	c->data_bytes = (int64_t)kv_data_bytes(keys);
	if (before)
		space_note_growth(s, client, c->data_bytes - before);
}

bool space_has_added(const struct space *s, uint64_t client)
{
	return client != CLIENT_UNNAMED && growers_bytes(&s->clients.growers, client);
}

/* --- Writes --- */

struct space_write space_write_of(const struct space *s, uint64_t client, size_t len, bool grows)
{
	struct space_write write = { .len = len, .grows = grows, .client = client };

	if (grows && client != CLIENT_UNNAMED)
		write.leaves = MIN(growers_bytes(&s->clients.growers, client) + (int64_t)len, space_shared_room(s));
	return write;
}

/*
 * All writes wait while replies are dropped.  The sessions of the other clients take the room that was left for them, so a
 * client that retries would start a round again and again.  Half of the droppable bytes therefore have to suffice.
 */
bool space_drop_helps_client(const struct space *s, struct space_write write, int64_t droppable)
{
	return write.leaves <= (int64_t)write.len || cluster_room(s) + droppable / 2 >= space_needed_room(s, write).state;
}

/* --- Refusals --- */

/* The refused write, with the room that its client has to leave now. */
static struct space_write refused_write(const struct space *s)
{
	return space_write_of(s, s->clients.refused.client, s->clients.refused.len, true);
}

/* A single long write can be refused while the store is far from full. */
static int64_t room_for(const struct space *s, struct space_write write)
{
	return write.len ? MIN(space_needed_room(s, write).state, 2 * space_shared_room(s)) : 0;
}

void space_note_verdict(struct space *s, struct space_write write, enum space_verdict verdict)
{
	struct client_room *c = &s->clients;

	if (!write.leaves || room_for(s, write) < room_for(s, refused_write(s)))
		return;
	if (verdict == SPACE_ACCEPT) {
		c->refused.len = 0;
	} else if (verdict == SPACE_REFUSE && cluster_room(s) < room_for(s, write)) {
		c->refused = write;
		c->refusing_ns = s->env->now_ns;
		c->refused_data_bytes = c->data_bytes;
	}
}

/* The room on a disk includes a log that may be too short to be worth a snapshot. */
bool space_refuses_clients(const struct space *s)
{
	int64_t doubtful = s->env->counters->memory.is_scarcer ? 0 : space_shared_room(s);

	if (!s->clients.refused.len || !space_shared_room(s) || !consensus_view(s->consensus)->leads)
		return false;
	return cluster_room(s) - doubtful < room_for(s, refused_write(s)) &&
	       space_verdict(s, (struct space_batch){ 0 }, refused_write(s)) != SPACE_ACCEPT;
}
