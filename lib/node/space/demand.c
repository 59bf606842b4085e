/* demand: see demand.h. */
#include "lib/node/space/demand.h"
#include "lib/base/err.h"
#include "lib/node/keys/demand.h"

#include <assert.h>
#include <sys/param.h>

enum {
	LONG_REQUEST_BYTES = 64 << 10,
	LONG_MESSAGE_BYTES = 320 << 10, /* a longer message of a peer has a single entry */
	COPIES_OF_A_REQUEST = 6,        /* in the input, a queue, the log and the lanes */
	SMALL_PEAK_BYTES = 8 << 20,     /* this much always fits, so that the batches of kv and kv-redis delete at any budget */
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

static bool peak_fits(const struct demand *d, int64_t peak)
{
	return peak <= MAX(memory_for_peak(d->memory), SMALL_PEAK_BYTES);
}

int64_t demand_peak_of_message(const struct demand *d, struct wire_text body)
{
	if (body.len < LONG_MESSAGE_BYTES || !d->ctx.env->options->memory.bytes)
		return 0;
	return peak_bytes(d, body.len, kv_operation_bytes_max(body));
}

/* A leader with as little room has judged the entry itself.  Any other learns from the stall whether it needs this node. */
bool demand_follower_avoids_peak(const struct demand *d, int64_t peak)
{
	const struct consensus_view *view = consensus_view(d->ctx.consensus);

	return !peak_fits(d, peak) && *view->leader && !view->leads && !d->reports->is_needed && !reports_leader_lacks_memory(d->reports);
}

bool demand_request_fits(struct demand *d, struct wire_text body)
{
	const struct kv *keys;
	int64_t peak;

	if (body.len < LONG_REQUEST_BYTES || !d->ctx.env->options->memory.bytes)
		return true;
	keys = apply_keys(d->ctx.apply);
	peak = peak_bytes(d, body.len, kv_operation_bytes_max(body));
	capacity_measure_if_older(d->capacity, FRESH_NS);
	if (!peak_fits(d, peak))
		peak = peak_bytes(d, body.len, keys ? kv_demand(keys, body, 0).operation_bytes : 0);
	if (!peak_fits(d, peak))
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
