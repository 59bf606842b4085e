/*
 * lease_idle: the time that leases have gone without renewal, in the replicated state from version 3 on.
 * lib/node/requests/lease.c explains why no lease ends early.
 *
 *     {"type":"expire"}                            a leader takes over: all leases are idle from here on
 *     {"type":"expire","since":9,"elapsed":500}    at least so many milliseconds have passed since the takeover at 9
 *     {"type":"expire","renewed":["a","b"]}        these leases are no longer idle
 *
 * Invariant: counted_ms <= idle_ms <= ttl_ms, and both are 0 unless the lease is idle.
 */
#include "lib/node/keys/state.h"

void lease_set_idle(struct leases *leases, struct lease *lease, bool idle)
{
	leases->idle = leases->idle - lease->idle + idle;
	lease->idle = idle;
	lease->counted_ms = 0;
	if (!idle)
		lease->idle_ms = 0;
}

void leases_take_over(struct kv *kv, uint64_t index)
{
	/* The former cluster may have acknowledged renewals that this state has lost. */
	bool restored = kv->jumped > kv->leases.since;

	kv->leases.since = index;
	kv->leases.uncounted = false;
	for (struct lease *lease = kv->leases.oldest; lease && kv->rules.counts_idle_time; lease = lease->newer) {
		if (restored)
			lease_set_idle(&kv->leases, lease, false);
		lease_set_idle(&kv->leases, lease, true);
	}
}

/* The time is a total since the takeover, so an entry that is lost, late or repeated never counts any time twice. */
static void count_elapsed(struct leases *leases, uint64_t elapsed_ms)
{
	for (struct lease *lease = leases->oldest; lease; lease = lease->newer) {
		uint32_t more = lease->ttl_ms - lease->idle_ms;

		if (!lease->idle || elapsed_ms <= lease->counted_ms)
			continue;
		if (elapsed_ms - lease->counted_ms < more)
			more = (uint32_t)(elapsed_ms - lease->counted_ms);
		lease->idle_ms += more;
		lease->counted_ms += more;
	}
}

static void renew(struct kv *kv, struct wire_text list)
{
	struct wire_value name;
	struct wire_walk walk;

	for (bool more = wire_walk_init(&walk, list); more && wire_walk_next(&walk, &name);) {
		struct lease *lease = lease_named(kv, &name);

		if (lease)
			lease_set_idle(&kv->leases, lease, false);
	}
}

bool leases_idle_apply(struct kv *kv, struct wire_text command)
{
	struct wire_value field[3];
	uint64_t since, elapsed_ms;

	if (!kv->rules.counts_idle_time)
		return false;
	wire_body(WIRE_NAMES("since", "elapsed", "renewed"), command, field);
	if (wire_u64(&field[0], &since) && since == kv->leases.since && wire_u64(&field[1], &elapsed_ms))
		count_elapsed(&kv->leases, elapsed_ms);
	if (field[2].kind != WIRE_ABSENT)
		renew(kv, field[2].json);
	return field[1].kind != WIRE_ABSENT || field[2].kind != WIRE_ABSENT;
}
