/*
 * A snapshot taken in: each line is checked as if anyone could have written it, so that what is loaded is a
 * state that commands could have led to.  A line that is refused changes nothing.
 */
#include "lib/node/keys/state.h"
#include "lib/base/json/scan.h"

enum { KEY, VALUE, INDEX, SESSION, LAST, LEASE, TTL, LOCK, TOKEN, VERSION, IDLE, COUNTED };        /* as in `all` */

static bool load_record(struct kv *kv, const struct wire_value *field, uint64_t *index)
{
	struct wire_text text = field[KEY].json, value = field[VALUE].json;
	struct lease *lease;
	struct key key;

	if (field[VALUE].kind == WIRE_ABSENT || !wire_u64(&field[INDEX], index) || !*index)
		return false;
	if (!canon_is(text) || request_key_fault(text) || request_value_fault(value))
		return false;
	key = key_make(&kv->records, text);
	if (field[LEASE].kind == WIRE_ABSENT)
		return records_load(&kv->records, &key, value, *index);
	lease = lease_named(kv, &field[LEASE]);
	if (!lease || lease->bound_count == KV_LEASE_KEYS_MAX || !records_load(&kv->records, &key, value, *index))
		return false;
	lease_bind(kv, lease, key.hash, records_find(&kv->records, &key));
	return true;
}

bool kv_snapshot_load(struct kv *kv, const char *line, size_t len)
{
	const struct wire_names *all = WIRE_NAMES("key", "value", "index", "session", "last", "lease", "ttl", "lock",
						  "token", "version", "idle", "counted");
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
		good = lease_load(kv, &(struct lease_line){
			.lease = field[LEASE], .ttl = field[TTL], .index = field[INDEX], .last = field[LAST],
			.lock = field[LOCK], .token = field[TOKEN], .idle = field[IDLE], .counted = field[COUNTED],
		}, &index);
	else
		good = (field[SESSION].kind != WIRE_ABSENT || kv->version >= 3) &&
		       session_load_line(&kv->sessions, text, &index);
	if (good && index > kv->applied)
		kv->applied = index;
	return good;
}

void kv_loaded(struct kv *kv, uint64_t index)
{
	if (index + kv->offset > kv->applied)
		kv->applied = index + kv->offset;
	kv_changes_begin(kv, index + kv->offset + 1);
}
