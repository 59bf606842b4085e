/* demand: see demand.h. */
#include "lib/node/space/demand.h"
#include "lib/base/err.h"
#include "lib/node/keys/demand.h"

#include <assert.h>
#include <sys/param.h>

enum {
	COPIES_OF_AN_ENTRY = 5,         /* at a follower: in the input, the log's buffer and cache, the state and the history */
	COPIES_OF_UNAPPLIED = 2,        /* those that an earlier entry will still have after it is applied */
	COPIES_OF_A_FORWARD = 5,        /* in the input, a queue, the batch, the output and the lane */
};

struct demand {
	struct space_context ctx;
	struct capacity *capacity;
	struct memory_account *memory;
	const struct reports *reports;
	int64_t older, newer;           /* the claims of the entries up to this index, and of the others */
	uint64_t older_index;
};

struct demand *demand_new(struct capacity *capacity, const struct reports *reports)
{
	struct demand *d = must_calloc(1, sizeof(*d));

	*d = (struct demand){ .ctx = capacity->ctx, .capacity = capacity, .memory = capacity->memory, .reports = reports };
	return d;
}

/* --- Peaks --- */

/* The array of operations grows in steps, and so maps up to twice what it uses. */
static int64_t peak_bytes(const struct demand *d, size_t len, uint64_t operation_bytes)
{
	if (d->ctx.env->options->memory.counts_mappings)
		operation_bytes *= 2;
	return (int64_t)(COPIES_OF_A_REQUEST * (uint64_t)len + operation_bytes);
}

int64_t demand_peak_of_message(const struct demand *d, struct wire_text body)
{
	if (body.len < LONG_MESSAGE_BYTES || !d->ctx.env->options->memory.bytes)
		return 0;
	return peak_bytes(d, body.len, kv_operation_bytes_max(body));
}

/* A sender with as little room has judged the entry itself.  Any other leader learns from the stall whether it needs this node. */
bool demand_follower_avoids_peak(const struct demand *d, struct entries_cost cost)
{
	const struct consensus_view *view = consensus_view(d->ctx.consensus);
	int64_t room = memory_for_transit(d->memory);

	if (!cost.peak)
		return false;
	if (cost.is_judged)
		return cost.len > d->ctx.env->counters->memory.longest_line_bytes;
	if (COPIES_OF_AN_ENTRY * (int64_t)cost.len > room)
		return true;
	room -= COPIES_OF_UNAPPLIED * capacity_in_flight(d->capacity, (struct space_batch){});
	return cost.peak > room && *view->leader && !view->leads && !d->reports->is_needed;
}

int64_t demand_peak_of_request(struct demand *d, struct wire_text body, int64_t room)
{
	const struct kv *keys = apply_keys(d->ctx.apply);
	int64_t peak = peak_bytes(d, body.len, kv_operation_bytes_max(body));

	if (peak > room)
		peak = peak_bytes(d, body.len, keys ? kv_demand(keys, body, 0).operation_bytes : 0);
	return peak;
}

bool demand_may_forward(struct demand *d, size_t len)
{
	int64_t peak = COPIES_OF_A_FORWARD * (int64_t)len;
	struct space_write write = { .peak = peak };
	bool leader_would_accept = reports_leader_lacks_memory(d->reports) && memory_fits_write(d->memory, write);

	if (peak > memory_for_transit(d->memory) && !leader_would_accept)
		return false;
	memory_expect_peak(d->memory, peak);
	return true;
}

/* --- Claims --- */

/* A write never waits for its own claim alone. */
bool demand_claim_must_wait(const struct demand *d, int64_t bytes)
{
	int64_t claimed = d->older + d->newer;

	return bytes && claimed && claimed + bytes > memory_for_claims(d->memory);
}

static void add_claim(struct demand *d, int64_t bytes)
{
	int64_t claimed = d->older + d->newer;

	assert(bytes >= 0);
	assert(!bytes || !claimed || claimed + bytes <= memory_for_claims(d->memory));
	d->newer += bytes;
}

enum space_verdict demand_claim(struct demand *d, struct space_batch batch, struct wire_text body, int64_t *wanted)
{
	int64_t unapplied, bytes;
	struct kv_demand demand;
	const struct kv *keys;

	/* The store itself limits the sum of the replies. */
	if (d->memory->below_limit > (int64_t)KV_ANSWERS_BYTES_MAX)
		return SPACE_ACCEPT;
	keys = apply_keys(d->ctx.apply);
	if (!keys)
		return SPACE_ACCEPT;
	unapplied = capacity_in_flight(d->capacity, batch);
	demand = kv_demand(keys, body, (uint64_t)unapplied);
	bytes = (int64_t)(demand.reply_bytes + demand.timer_bytes);
	if (demand.timer_bytes && memory_for_claims(d->memory) < 0)
		return SPACE_REFUSE;
	if (demand_claim_must_wait(d, bytes)) {
		*wanted = bytes;
		return SPACE_WAIT;
	}
	add_claim(d, bytes);
	return SPACE_ACCEPT;
}

/* The measurement has to include what the released claims have become. */
void demand_release_claims(struct demand *d)
{
	uint64_t applied = apply_index(d->ctx.apply), last = storage_last_index(d->ctx.storage);

	if ((!d->older && !d->newer) || applied < MIN(d->older_index, last))
		return;
	d->older = applied < last ? d->newer : 0;
	d->older_index = last;
	d->newer = 0;
	memory_measure(d->memory);
	memory_update_low(d->memory);
}
