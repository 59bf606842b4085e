/*
 * A snapshot taken in: each line is checked as if anyone could have written it, so that what is loaded is a
 * state that commands could have led to.  A line that is refused changes nothing.
 */
#include "lib/node/keys/state.h"
#include "lib/base/json/scan.h"

enum { KEY, VALUE, INDEX, SESSION, LEASE, TTL, SET, DEADLINE, VERSION, DELETED };       /* as in `all` */

/* The timer in a key's line. */
struct stored_timer {
	enum timer_state state;
	uint64_t deadline_us, ttl_ms, index;
};

static bool parse_timer(const struct kv *kv, const struct wire_value *field, uint64_t key_index, struct stored_timer *t)
{
	bool is_pending = field[TTL].kind != WIRE_ABSENT, is_running = field[DEADLINE].kind != WIRE_ABSENT;

	*t = (struct stored_timer){ .state = TIMER_NONE };
	if (!is_pending && !is_running)
		return true;
	if (!kv->rules.has_timers || (is_pending && is_running))
		return false;
	if (is_running) {
		t->state = TIMER_RUNNING;
		return wire_u64(&field[DEADLINE], &t->deadline_us);
	}
	t->state = TIMER_PENDING;
	return request_parse_ttl(&field[TTL], &t->ttl_ms) && wire_u64(&field[SET], &t->index) && t->index <= key_index;
}

static bool load_record(struct kv *kv, const struct wire_value *field, uint64_t *index)
{
	struct wire_text text = field[KEY].json, value = field[VALUE].json;
	struct stored_timer timer;
	struct lease *lease = NULL;
	struct record *r;
	struct key key;

	if (field[VALUE].kind == WIRE_ABSENT || !wire_u64(&field[INDEX], index) || !*index)
		return false;
	if (!canon_is(text) || request_key_fault(text) || request_value_fault(value) || !parse_timer(kv, field, *index, &timer))
		return false;
	if (field[LEASE].kind != WIRE_ABSENT) {
		lease = lease_named(kv, &field[LEASE]);
		if (!lease || lease->bound_count == KV_LEASE_KEYS_MAX)
			return false;
	}
	key = key_make(&kv->records, text);
	r = records_load(&kv->records, &key, value, *index);
	if (!r)
		return false;
	if (lease)
		lease_bind(kv, lease, key.hash, r);
	if (timer.state == TIMER_PENDING)
		timers_set_pending(&kv->expiry.timers, (struct pending_timer){ r, timer.ttl_ms, timer.index });
	else if (timer.state == TIMER_RUNNING)
		timers_set_running(&kv->expiry.timers, (struct running_timer){ r, timer.deadline_us });
	return true;
}

static bool load_lease_line(struct kv *kv, struct wire_text line, const struct wire_value *field, uint64_t *index)
{
	enum { LAST, LOCK, TOKEN, IDLE, COUNTED, FIELDS };
	struct wire_value own[FIELDS];

	wire_body(WIRE_NAMES("last", "lock", "token", "idle", "counted"), line, own);
	return lease_load(kv, &(struct lease_line){
		.lease = field[LEASE], .ttl = field[TTL], .index = field[INDEX], .last = own[LAST],
		.lock = own[LOCK], .token = own[TOKEN], .idle = own[IDLE], .counted = own[COUNTED],
	}, index);
}

bool kv_snapshot_load(struct kv *kv, const char *line, size_t len)
{
	const struct wire_names *all = WIRE_NAMES("key", "value", "index", "session", "lease", "ttl", "set", "deadline",
						  "version", "deleted");
	struct wire_text text = { .p = line, .len = len };
	struct wire_value field[WIRE_FIELDS_MAX];
	struct json_scan scan;
	uint64_t index;
	bool good;

	if (json_scan(&scan, line, len, NULL, 0, NULL))
		return false;
	wire_body(all, text, field);
	if (field[KEY].kind != WIRE_ABSENT)
		good = load_record(kv, field, &index);
	else if (field[VERSION].kind != WIRE_ABSENT)
		good = version_load(kv, text, &index);
	else if (field[LEASE].kind != WIRE_ABSENT)
		good = load_lease_line(kv, text, field, &index);
	else if (field[DELETED].kind != WIRE_ABSENT)
		good = kv->rules.records_deletions && deletions_load(&kv->deletions, &field[DELETED], &index);
	else
		good = (field[SESSION].kind != WIRE_ABSENT || kv->rules.has_offset) &&
		       session_load_line(&kv->sessions, text, &index);
	if (good && index > kv->applied)
		kv->applied = index;
	return good;
}

void kv_loaded(struct kv *kv, uint64_t index)
{
	if (index + kv->offset > kv->applied)
		kv->applied = index + kv->offset;
	kv->expiry.has_base = false;
	kv_changes_begin(kv, index + kv->offset + 1);
}
