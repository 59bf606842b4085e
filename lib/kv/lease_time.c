/*
 * The time of leases, which only a leader counts, and which is no part of the state.
 *
 * Keeping a lease sets its time and nothing else.  All are looked at only when the soonest that was found the last time
 * could be over, and that search stops at each that is, to go on from there.
 *
 * Commands know no clock.  Leases that they began have no time yet: they are the newest, so they are found from that end.
 */
#include "lib/kv/lease_idle.h"
#include "lib/kv/state.h"

enum { MS = 1000 * 1000, AGAIN_NS = 1000 * MS, REPORT_NS = 100 * MS };

/* The full time, less what earlier leaders have counted. */
static void give_time(struct leases *leases, struct lease *lease, uint64_t now_ns)
{
	lease->due_ns = now_ns + (uint64_t)(lease->ttl_ms - lease->idle_ms) * MS;
	lease->over = false;
	if (lease->due_ns < leases->soonest_ns)
		leases->soonest_ns = lease->due_ns;
}

static void give_new_time(struct leases *leases, uint64_t now_ns)
{
	for (struct lease *lease = leases->newest; lease && !lease->due_ns; lease = lease->older)
		give_time(leases, lease, now_ns);
}

void kv_leases_begin(struct kv *kv, uint64_t now_ns)
{
	struct leases *leases = &kv->leases;

	leases->search = NULL;
	leases->soonest_ns = UINT64_MAX;
	leases->begun_ns = now_ns;
	leases->begun_since = leases->since;
	leases->report_ns = now_ns + REPORT_NS;
	for (struct lease *lease = leases->oldest; lease; lease = lease->newer)
		give_time(leases, lease, now_ns);
}

/* --- Keep --- */

/* The leases of a keep, one after the other. */
struct keep {
	bool many, has_ids;
	struct wire_walk names, ids;
	struct wire_value name, id;             /* the current ones */
};

static bool keep_next(struct keep *k)
{
	return wire_walk_next(&k->names, &k->name) && (!k->has_ids || wire_walk_next(&k->ids, &k->id));
}

static const char *ids_fault(struct keep k, struct wire_text ids)
{
	static const char unequal[] = "'lease_ids' must be an array with one id for each of 'leases'";

	if (!wire_walk_init(&k.ids, ids))
		return unequal;
	while (wire_walk_next(&k.names, &k.name)) {
		if (!wire_walk_next(&k.ids, &k.id))
			return unequal;
		if (lease_id_fault(&k.id))
			return lease_id_fault(&k.id);
	}
	return wire_walk_next(&k.ids, &k.id) ? unequal : NULL;
}

/* NULL, or why the keep is malformed. */
static const char *keep_read(struct keep *k, struct wire_text body)
{
	static const char *const all[] = { "lease", "lease_id", "lease_ids", NULL };
	static struct wire_names *names;        /* made once, by the one thread that has state machines */
	char name[KV_LEASE_BYTES_MAX + 1];
	struct wire_value field[3];
	const char *fault;

	*k = (struct keep){ 0 };
	fault = request_keep(body, name, &k->names);
	if (fault)
		return fault;
	if (!names)
		names = wire_names_new(all);
	wire_body(names, body, field);
	k->many = !*name;
	if (!k->many) {
		k->name = field[0];
		k->id = field[1];
		return lease_id_fault(&k->id);
	}
	if (field[2].kind == WIRE_ABSENT)
		return NULL;
	k->has_ids = wire_walk_init(&k->ids, field[2].json);
	return ids_fault(*k, field[2].json);
}

/* The current lease of the keep, or NULL if it has ended. */
static struct lease *keep_find(const struct kv *kv, const struct keep *k)
{
	struct lease *lease = lease_named(kv, &k->name);

	return lease_has_id(lease, &k->id) ? lease : NULL;
}

static void prepare(struct kv *kv, const struct keep *k, struct buf *names)
{
	struct lease *lease = keep_find(kv, k);

	if (!lease || !lease->idle || lease->renewing || lease->over)
		return;
	lease->renewing = true;
	buf_puts(names, names->len ? "," : "");
	answer_text(names, k->name.json);
}

void kv_keep_prepare(struct kv *kv, struct wire_text keep, struct buf *names)
{
	struct keep k;

	if (!kv->leases.idle || keep_read(&k, keep))
		return;
	if (!k.many)
		prepare(kv, &k, names);
	while (k.many && keep_next(&k))
		prepare(kv, &k, names);
}

/* False: the log still calls the lease idle, so the next leader would end it too early. */
static bool renew(struct kv *kv, struct lease *lease, uint64_t now_ns)
{
	lease->renewing = false;
	if (lease->idle)
		return false;
	give_time(&kv->leases, lease, now_ns);
	return true;
}

static const char not_logged[] = "the renewal is not in the log yet";

/* Tells those that were not there to be kept. */
static void keep_many(struct kv *kv, struct keep *k, uint64_t now_ns, struct buf *answer)
{
	const char *comma = "";
	size_t start = answer->len;
	bool all = true;

	answer_constant(answer, "\"type\":\"keep_ok\",\"ended\":[");
	while (keep_next(k)) {
		struct lease *lease = keep_find(kv, k);

		if (lease && !lease->over) {
			all &= renew(kv, lease, now_ns);
			continue;
		}
		buf_puts(answer, comma);
		answer_text(answer, k->name.json);
		comma = ",";
	}
	buf_putc(answer, ']');
	if (all)
		return;
	answer->len = start;
	answer_error(answer, WIRE_UNAVAILABLE, not_logged);
}

void kv_keep(struct kv *kv, const char *body, size_t len, uint64_t now_ns, struct buf *answer)
{
	struct keep k;
	const char *fault = keep_read(&k, (struct wire_text){ .p = body, .len = len });
	struct lease *lease = fault || k.many ? NULL : keep_find(kv, &k);

	give_new_time(&kv->leases, now_ns);
	if (fault) {
		answer_error(answer, WIRE_MALFORMED, fault);
	} else if (k.many) {
		keep_many(kv, &k, now_ns, answer);
	} else if (!lease) {
		answer_error(answer, WIRE_NO_KEY, ANSWER_NO_LEASE);
	} else if (lease->over) {
		answer_error(answer, WIRE_UNAVAILABLE, "the time of the lease is over");
	} else if (!renew(kv, lease, now_ns)) {
		answer_error(answer, WIRE_UNAVAILABLE, not_logged);
	} else {
		answer_constant(answer, "\"type\":\"keep_ok\"");
		lease_answer_token(lease, answer);
	}
}

/* --- Commands of the leader --- */

/* Each interval is a quarter of the time so far: at most a fifth is lost with the leader, and a day takes 60 entries. */
static bool report_elapsed(struct leases *leases, uint64_t now_ns, struct buf *command)
{
	uint64_t elapsed_ns = now_ns - leases->begun_ns;

	if (!leases->idle || now_ns < leases->report_ns)
		return false;
	leases->report_ns = now_ns + (elapsed_ns / 4 > REPORT_NS ? elapsed_ns / 4 : REPORT_NS);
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

	/* Elapsed time counts only from a moment at which the last takeover was applied here. */
	if (leases->idle && leases->begun_since != leases->since)
		kv_leases_begin(kv, now_ns);
	give_new_time(leases, now_ns);
	if (!leases->search && now_ns >= leases->soonest_ns) {
		leases->search = leases->oldest;
		leases->soonest_ns = UINT64_MAX;
	}
	while ((lease = leases->search)) {
		bool over = lease->due_ns && lease->due_ns <= now_ns;

		leases->search = lease->newer;
		if (!lease->due_ns)             /* it was asked for again */
			give_time(leases, lease, now_ns);
		if (over)
			lease->due_ns = now_ns + AGAIN_NS;
		if (lease->due_ns < leases->soonest_ns)
			leases->soonest_ns = lease->due_ns;
		if (!over)
			continue;
		lease->over = true;
		put_command(kv, lease, command);
		return true;
	}
	if (report_elapsed(leases, now_ns, command))
		return true;
	*next_ns = leases->idle && leases->report_ns < leases->soonest_ns ? leases->report_ns : leases->soonest_ns;
	return false;
}
