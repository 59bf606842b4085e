/*
 * Lease timers.  Only the leader runs them, and they are not part of the replicated state.
 *
 * A renewal only sets the lease's expiry time.  All leases are scanned only when the earliest expiry of the previous
 * scan is due.  The scan pauses at each expired lease and resumes from there.
 *
 * Commands have no clock, so a new lease has no expiry time yet.  Such leases are found at the newest end of the list.
 *
 * A hold is a lease whose name ends in ".hold" (cmd/kv/lock/min_hold.h).  Nobody renews a hold, and the next leader must not
 * restart its time.  The log counts only the time of idle leases, so the leader logs a takeover of its own when it
 * finds a new hold, at most once per second.  Its timers stay valid, because it has missed no renewal.
 */
#include "lib/base/clock.h"
#include "lib/node/keys/state.h"

enum { MS = 1000 * 1000, AGAIN_NS = 1000 * MS, REPORT_NS = 100 * MS };
static const uint64_t REPORT_MAX_NS = 10000 * (uint64_t)MS;

static const char HOLD_SUFFIX[] = ".hold";

bool lease_is_hold(const struct lease *lease)
{
	size_t len = strlen(HOLD_SUFFIX);

	return lease->name_len >= len && !memcmp(lease->name + lease->name_len - len, HOLD_SUFFIX, len);
}

/* Under rights, a hash replaces the start of a long name.  So only the ends are compared, which kv chooses at random. */
bool lease_is_hold_of(const struct lease *hold, const struct lease *holder)
{
	enum { COMPARED_BYTES = 16 };
	size_t stem_len = hold->name_len - strlen(HOLD_SUFFIX), len = earlier(COMPARED_BYTES, holder->name_len);

	return stem_len >= len && !memcmp(hold->name + stem_len - len, holder->name + holder->name_len - len, len);
}

uint64_t lease_remaining_ms(const struct kv *kv, const struct lease *lease)
{
	uint64_t now_ns = kv->expiry.now_us * 1000;

	if (!kv->leases.is_timing || !lease->due_ns)
		return lease->ttl_ms - lease->idle_ms;
	return lease->over ? 0 : (later(lease->due_ns, now_ns) - now_ns) / MS;
}

/* Starts the timer with the TTL, less the idle time that leaders have counted. */
static void give_time(struct leases *leases, struct lease *lease, uint64_t now_ns)
{
	lease->due_ns = now_ns + (uint64_t)(lease->ttl_ms - lease->idle_ms) * MS;
	lease->over = false;
	leases->soonest_ns = earlier(leases->soonest_ns, lease->due_ns);
	if (!lease->idle && lease_is_hold(lease)) {
		leases->uncounted = true;
		/* A takeover discards the time since the last report. */
		leases->report_ns = earlier(leases->report_ns, leases->takeover_ns);
	}
}

static void give_new_time(struct leases *leases, uint64_t now_ns)
{
	for (struct lease *lease = leases->newest; lease && !lease->due_ns; lease = lease->older)
		give_time(leases, lease, now_ns);
}

void kv_leases_begin(struct kv *kv, uint64_t now_ns)
{
	struct leases *leases = &kv->leases;

	leases->is_timing = true;
	leases->search = nullptr;
	leases->soonest_ns = UINT64_MAX;
	leases->begun_ns = now_ns;
	leases->begun_since = leases->since;
	leases->report_ns = now_ns + MS;
	for (struct lease *lease = leases->oldest; lease; lease = lease->newer)
		give_time(leases, lease, now_ns);
}

void kv_leases_end(struct kv *kv)
{
	kv->leases.is_timing = false;
}

/* --- Keep --- */

struct keep {
	const char *fault;                      /* nullptr, or why it is malformed */
	bool many, has_ids, started;
	struct wire_text needs;
	struct wire_walk names, ids;            /* used if `many` */
	struct wire_value name, id;             /* of the current lease */
	struct lease *lease;                    /* nullptr: it has ended */
};

static struct keep keep_read(struct wire_text body)
{
	char name[KV_LEASE_BYTES_MAX + 1];
	struct wire_value field[4];
	struct keep k = {};

	wire_body(WIRE_NAMES("lease", "lease_id", "lease_ids", "needs"), body, field);
	k.fault = request_keep(body, name, &k.names);
	k.many = !k.fault && !*name;
	k.name = field[0];
	k.id = field[1];
	k.needs = field[3].kind == WIRE_ABSENT ? (struct wire_text){} : field[3].json;
	k.has_ids = k.many && field[2].kind != WIRE_ABSENT;
	if (k.has_ids && !wire_walk_init(&k.ids, field[2].json))
		k.fault = "'lease_ids' must be an array";
	return k;
}

/* Moves to the next lease that the keep names.  False after the last. */
static bool keep_next(const struct kv *kv, struct keep *k)
{
	if (k->fault || (k->many ? !wire_walk_next(&k->names, &k->name) : k->started))
		return false;
	k->started = true;
	k->lease = lease_named(kv, &k->name);
	if ((k->has_ids && !wire_walk_next(&k->ids, &k->id)) || !lease_has_id(k->lease, &k->id))
		k->lease = nullptr;
	return true;
}

static bool keep_next_idle(const struct kv *kv, struct keep *k)
{
	while (kv->leases.idle && keep_next(kv, k))
		if (k->lease && k->lease->idle && !k->lease->over)
			return true;
	return false;
}

void kv_keep_prepare(const struct kv *kv, struct wire_text keep, struct buf *command)
{
	size_t count = 0;

	for (struct keep k = keep_read(keep); keep_next_idle(kv, &k); count++) {
		buf_puts(command, count ? "," : "{\"type\":\"expire\",\"renewed\":[");
		answer_text(command, k.name.json);
	}
	if (count)
		answer_constant(command, "]}");
}

bool kv_keep_succeeds(const struct kv *kv, struct wire_text keep)
{
	struct keep k = keep_read(keep);

	while (keep_next(kv, &k))
		if (!k.lease || k.lease->over || k.lease->idle)
			return false;
	return !k.fault;
}

/* Renews each named lease.  The reply lists those that have ended or are expiring. */
static void keep_many(struct kv *kv, struct keep *k, uint64_t now_ns, struct buf *answer)
{
	const char *comma = "";

	answer_constant(answer, "\"type\":\"keep_ok\",\"ended\":[");
	while (keep_next(kv, k)) {
		if (k->lease && !k->lease->over) {
			give_time(&kv->leases, k->lease, now_ns);
			continue;
		}
		buf_puts(answer, comma);
		answer_text(answer, k->name.json);
		comma = ",";
	}
	buf_putc(answer, ']');
}

void kv_keep(struct kv *kv, const char *body, size_t len, uint64_t now_ns, struct buf *answer)
{
	struct keep k = keep_read((struct wire_text){ .p = body, .len = len }), ahead = k;

	give_new_time(&kv->leases, now_ns);
	if (!k.fault && !has_needs(kv, &(struct request){ .needs = k.needs }, answer))
		return;
	if (k.fault) {
		answer_error(answer, WIRE_MALFORMED, k.fault);
	} else if (keep_next_idle(kv, &ahead)) {
		answer_error(answer, WIRE_UNAVAILABLE, "the renewal is not in the log yet");
	} else if (k.many) {
		keep_many(kv, &k, now_ns, answer);
	} else if (!keep_next(kv, &k) || !k.lease) {
		answer_error(answer, WIRE_NO_KEY, ANSWER_NO_LEASE);
	} else if (k.lease->over) {
		answer_error(answer, WIRE_UNAVAILABLE, "the lease has expired");
	} else {
		give_time(&kv->leases, k.lease, now_ns);
		answer_constant(answer, "\"type\":\"keep_ok\"");
		lease_answer_token(k.lease, answer);
	}
}

/* --- Commands of the leader --- */

/* Intervals double from 1 ms, so that brief leaders count.  Later each is a quarter of the time so far, up to 10 s. */
static bool report_elapsed(struct leases *leases, uint64_t now_ns, struct buf *command)
{
	uint64_t elapsed_ns = now_ns - leases->begun_ns, doubling_ns = elapsed_ns < MS ? MS : elapsed_ns;

	if (!leases->idle || now_ns < leases->report_ns)
		return false;
	leases->report_ns = now_ns + (elapsed_ns / 4 > REPORT_NS ? earlier(elapsed_ns / 4, REPORT_MAX_NS) :
								   earlier(doubling_ns, REPORT_NS));
	buf_printf(command, "{\"type\":\"expire\",\"since\":%ju,\"elapsed\":%ju}", (uintmax_t)leases->since,
		   (uintmax_t)(elapsed_ns / MS));
	return true;
}

static void put_command(const struct kv *kv, const struct lease *lease, struct buf *command)
{
	answer_constant(command, "{\"type\":\"expire\",\"lease\":");
	wire_put_string(command, lease->name, lease->name_len);
	answer_constant(command, ",\"index\":");
	buf_u64(command, lease->last);
	answer_constant(command, ",\"since\":");
	buf_u64(command, kv->leases.since);
	buf_putc(command, '}');
}

bool kv_lease_over(struct kv *kv, uint64_t now_ns, struct buf *command, uint64_t *next_ns)
{
	struct leases *leases = &kv->leases;
	struct lease *lease;

	*next_ns = now_ns;
	/* Elapsed time counts only from a moment at which the last takeover was applied here. */
	if (leases->idle && leases->begun_since != leases->since) {
		leases->begun_ns = now_ns;
		leases->begun_since = leases->since;
		leases->report_ns = now_ns + REPORT_NS;
		/* The takeover voids the expiries in flight.  Their leases stay `over`, so no keep renews them. */
		for (lease = leases->search = leases->oldest; lease; lease = lease->newer)
			if (lease->over)
				lease->due_ns = now_ns;
		leases->soonest_ns = UINT64_MAX;
	}
	give_new_time(leases, now_ns);
	if (!leases->search && now_ns >= leases->soonest_ns) {
		leases->search = leases->oldest;
		leases->soonest_ns = UINT64_MAX;
	}
	while ((lease = leases->search)) {
		bool over = lease->due_ns && lease->due_ns <= now_ns;

		leases->search = lease->newer;
		if (!lease->due_ns)             /* a `lease` command renewed it */
			give_time(leases, lease, now_ns);
		if (over)
			lease->due_ns = now_ns + AGAIN_NS;
		leases->soonest_ns = earlier(leases->soonest_ns, lease->due_ns);
		if (!over)
			continue;
		lease->over = true;
		put_command(kv, lease, command);
		return true;
	}
	if (report_elapsed(leases, now_ns, command))
		return true;
	*next_ns = leases->idle && leases->report_ns < leases->soonest_ns ? leases->report_ns : leases->soonest_ns;
	if (!leases->uncounted || !kv->rules.counts_idle_time)
		return false;
	if (now_ns < leases->takeover_ns) {
		*next_ns = earlier(*next_ns, leases->takeover_ns);
		return false;
	}
	leases->takeover_ns = now_ns + AGAIN_NS;
	answer_constant(command, "{\"type\":\"expire\"}");
	return true;
}
