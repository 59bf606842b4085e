/*
 * Leases in a snapshot.  All are written when the snapshot starts, in order of creation:
 *
 *     {"version":2,"last":SINCE}
 *     {"lease":"a","ttl":10000,"index":5,"last":5}
 *     {"lease":"b","ttl":10000,"index":7,"last":9,"idle":2500,"counted":400}
 *
 * The first line makes release 0.1.0 refuse the snapshot; a state of version 1 has none of these lines.  A bound key
 * names its lease in its own line.  Locks have no key line, and follow all keys so that those load in order:
 *
 *     {"lock":"job","lease":"a","token":5}
 *     {"lock":"job","lease":"b"}
 */
#include "lib/node/keys/state.h"

#include <assert.h>

static void put_name(struct buf *lines, const struct lease *lease)
{
	answer_constant(lines, "\"lease\":");
	wire_put_string(lines, lease->name, lease->name_len);
}

static void put_lease(struct buf *lines, const struct lease *lease)
{
	buf_putc(lines, '{');
	put_name(lines, lease);
	answer_constant(lines, ",\"ttl\":");
	buf_u64(lines, lease->ttl_ms);
	answer_constant(lines, ",\"index\":");
	buf_u64(lines, lease->index);
	answer_constant(lines, ",\"last\":");
	buf_u64(lines, lease->last);
	if (lease->idle)
		buf_printf(lines, ",\"idle\":%u,\"counted\":%u", lease->idle_ms, lease->counted_ms);
	answer_constant(lines, "}\n");
}

static void put_lock(struct buf *lines, const struct lease *lease)
{
	answer_constant(lines, "{\"lock\":");
	answer_text(lines, record_key(lease->lock->record));
	buf_putc(lines, ',');
	put_name(lines, lease);
	if (lease->lock->holder == lease)
		lease_answer_token(lease, lines);
	answer_constant(lines, "}\n");
}

void leases_write(const struct kv *kv, struct buf *lines, struct buf *last)
{
	if (kv->version == 1)
		return;
	answer_constant(lines, "{\"version\":2,\"last\":");
	buf_u64(lines, kv->leases.since);
	answer_constant(lines, "}\n");
	for (const struct lease *lease = kv->leases.oldest; lease; lease = lease->newer) {
		put_lease(lines, lease);
		if (lease->lock)
			put_lock(last, lease);
	}
}

/* --- Loading --- */

/* The holder's line creates the key.  The lines of waiting leases look it up. */
static bool load_lock(struct kv *kv, const struct lease_line *line, struct lease *lease, uint64_t *token)
{
	struct wire_text text = line->lock.json;
	struct buf value = { 0 };
	struct record *r;
	struct key key;
	bool good;

	if (!lease || lease->lock || !canon_is(text) || request_key_fault(text))
		return false;
	key = key_make(&kv->records, text);
	r = records_find(&kv->records, &key);
	*token = 0;
	if (line->token.kind == WIRE_ABSENT)
		return r && r->lock && lease_join(kv, lease, key.hash, r);
	if (r || !wire_u64(&line->token, token) || *token < lease->index)
		return false;
	wire_put_string(&value, lease->name, lease->name_len);
	good = records_load(&kv->records, &key, (struct wire_text){ .p = value.at, .len = value.len }, *token) &&
	       lease_join(kv, lease, key.hash, records_find(&kv->records, &key));
	assert(good);
	buf_release(&value);
	return true;
}

static bool load_lease(struct kv *kv, const struct lease_line *line, struct wire_text name, uint64_t *last)
{
	uint64_t ttl, index, idle_ms = 0, counted_ms = 0;
	bool idle = line->idle.kind != WIRE_ABSENT;
	struct lease *lease;

	if (idle && (kv->version < 3 || !wire_u64(&line->idle, &idle_ms) || !wire_u64(&line->counted, &counted_ms)))
		return false;
	if (!wire_u64(&line->ttl, &ttl) || !request_ttl_is_good(ttl) || !wire_u64(&line->index, &index) ||
	    !wire_u64(&line->last, last) || *last < index || idle_ms > ttl || counted_ms > idle_ms)
		return false;
	if (index <= (kv->leases.newest ? kv->leases.newest->index : 0) || kv->leases.count == leases_capacity(kv) ||
	    lease_find(kv, name))
		return false;
	lease = lease_new(kv, name, ttl, index);
	lease->last = *last;
	lease_set_idle(&kv->leases, lease, idle);
	lease->idle_ms = (uint32_t)idle_ms;
	lease->counted_ms = (uint32_t)counted_ms;
	return true;
}

bool lease_load(struct kv *kv, const struct lease_line *line, uint64_t *newest)
{
	char text[KV_LEASE_BYTES_MAX + 1];
	struct wire_text name;

	if (kv->version == 1 || !wire_string(&line->lease, text, KV_LEASE_BYTES_MAX) || !*text)
		return false;
	name = (struct wire_text){ .p = text, .len = strlen(text) };
	if (line->lock.kind != WIRE_ABSENT)
		return load_lock(kv, line, lease_find(kv, name), newest);
	return load_lease(kv, line, name, newest);
}
