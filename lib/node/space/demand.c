/*
 * demand: limits the memory that requests need beyond their growth of the state, which admit.c judges by their length.
 *
 * A long request has a *peak*: its copies, and the operations of a transaction.  The first node refuses a request whose peak
 * does not fit, even a read or a delete, because its client can split it.  A follower stalls at such an entry, unless the
 * quorum needs it.  A node that accepts a peak first takes back the spare memory that it has lent.
 *
 * Stored replies and timers grow a state that is full.  A leader *claims* their memory from the proposal until the entry is
 * applied, and writes wait while the claims exceed the room.  requests/reply_drop.c then has time to drop replies.
 */
#include "lib/node/keys/demand.h"
#include "lib/node/space/state.h"

#include <sys/param.h>

enum {
	LONG_REQUEST_BYTES = 64 << 10,
	LONG_MESSAGE_BYTES = 320 << 10, /* a longer message of a peer has a single entry */
	COPIES_OF_A_REQUEST = 6,        /* in the input, a queue, the log and the lanes */
	PEAK_FLOOR_BYTES = 8 << 20,     /* this much always fits, so that the batches of kv and kv-redis delete at any budget */
};

/* --- Peaks --- */

/* The array of operations grows in steps, and so maps up to twice what it uses. */
static int64_t peak_bytes(const struct space *s, size_t len, uint64_t operation_bytes)
{
	if (s->env->options->memory.counts_mappings)
		operation_bytes *= 2;
	return (int64_t)(COPIES_OF_A_REQUEST * (uint64_t)len + operation_bytes);
}

static bool peak_fits(const struct space *s, int64_t peak)
{
	return peak <= MAX(space_memory_for_peak(s), PEAK_FLOOR_BYTES);
}

int64_t space_peak_of_message(const struct space *s, struct wire_text body)
{
	if (body.len < LONG_MESSAGE_BYTES || !s->env->options->memory.bytes)
		return 0;
	return peak_bytes(s, body.len, kv_operation_bytes_max(body));
}

/* A leader with as little room has judged the entry itself.  Any other learns from the stall whether it needs this node. */
bool space_follower_avoids_peak(const struct space *s, int64_t peak)
{
	const struct consensus_view *view = consensus_view(s->consensus);

	return !peak_fits(s, peak) && *view->leader && !view->leads && !s->is_needed && !space_leader_lacks_memory(s);
}

bool space_request_fits(struct space *s, struct wire_text body)
{
	const struct kv *keys;
	int64_t peak;

	if (body.len < LONG_REQUEST_BYTES || !s->env->options->memory.bytes)
		return true;
	keys = apply_keys(s->apply);
	peak = peak_bytes(s, body.len, kv_operation_bytes_max(body));
	space_measure_if_older(s, FRESH_NS);
	if (!peak_fits(s, peak))
		peak = peak_bytes(s, body.len, keys ? kv_demand(keys, body, 0).operation_bytes : 0);
	if (!peak_fits(s, peak))
		return false;
	space_memory_expect_peak(s, peak);
	return true;
}

/* --- Claims --- */

/* A write never waits for its own claim alone. */
bool space_claim_must_wait(const struct space *s, int64_t bytes)
{
	int64_t claimed = s->claims.older + s->claims.newer;

	return bytes && claimed && claimed + bytes > space_memory_for_claims(s);
}

enum space_verdict space_claim(struct space *s, struct space_batch batch, struct wire_text body)
{
	int64_t unapplied, bytes;
	struct kv_demand demand;
	const struct kv *keys;

	/* The store itself limits the sum of the replies. */
	if (s->memory.room > (int64_t)KV_ANSWERS_BYTES_MAX)
		return SPACE_ACCEPT;
	keys = apply_keys(s->apply);
	if (!keys)
		return SPACE_ACCEPT;
	unapplied = space_in_flight(s, batch);
	demand = kv_demand(keys, body, (uint64_t)unapplied);
	bytes = (int64_t)(demand.reply_bytes + demand.timer_bytes);
	if (demand.timer_bytes && space_memory_for_claims(s) < 0)
		return SPACE_REFUSE;
	if (space_claim_must_wait(s, bytes)) {
		space_want(s, (struct space_write){ .len = body.len });
		s->wants_no_disk = true;
		s->claims.wanted = bytes;
		return SPACE_WAIT;
	}
	s->claims.newer += bytes;
	return SPACE_ACCEPT;
}

/* The measurement has to include what the released claims have become. */
void space_release_claims(struct space *s)
{
	struct claims *c = &s->claims;
	uint64_t applied = apply_index(s->apply), last = storage_last_index(s->storage);

	if ((!c->older && !c->newer) || applied < MIN(c->older_index, last))
		return;
	c->older = applied < last ? c->newer : 0;
	c->older_index = last;
	c->newer = 0;
	space_measure_memory(s);
	space_update_memory_low(s);
}
