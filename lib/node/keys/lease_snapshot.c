/*
 * Leases in a snapshot.  All are written when the snapshot starts, in order of creation:
 *
 *     {"version":2,"last":SINCE}
 *     {"lease":"a","ttl":10000,"index":5,"last":5}
 *     {"lease":"b","ttl":10000,"index":7,"last":9,"idle":2500,"counted":400}
 *
 * A state of version 1 has none of these lines.  A bound key
 * names its lease in its own line.  Locks have no key line, and follow all keys so that those load in order:
 *
 *     {"lock":"job","lease":"a","token":5}
 *     {"lock":"job","lease":"b"}
 *
 * The names of the locks can be most of the state.  A snapshot therefore copies a name only if its lock ends before its
 * lines are written.  That copy counts as state, so it takes the place of the lock's key.
 */
#include "lib/base/err.h"
#include "lib/node/keys/state.h"

#include <assert.h>

struct lock_line {
	struct lock *lock;              /* nullptr: it has ended */
	struct lock_line *previous;     /* of the same lock */
	struct wire_text name;          /* of a lock that has ended */
	char *copy;                     /* that name's memory, in the lock's last line */
};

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

static void prepare_lock_line(struct lock_lines *all, const struct lease *lease)
{
	struct lock_line *line = &all->at[all->count++];

	*line = (struct lock_line){ .lock = lease->lock, .previous = lease->lock->line };
	lease->lock->line = line;
	buf_putc(&all->endings, ',');
	put_name(&all->endings, lease);
	if (lease->lock->holder == lease)
		lease_answer_token(lease, &all->endings);
	answer_constant(&all->endings, "}\n");
}

void leases_write(struct kv *kv, struct buf *lines)
{
	if (!kv->rules.has_leases)
		return;
	kv->snapshot.locks.at = must_calloc(kv->leases.count, sizeof(struct lock_line));
	answer_constant(lines, "{\"version\":2,\"last\":");
	buf_u64(lines, kv->leases.since);
	answer_constant(lines, "}\n");
	for (const struct lease *lease = kv->leases.oldest; lease; lease = lease->newer) {
		put_lease(lines, lease);
		if (lease->lock)
			prepare_lock_line(&kv->snapshot.locks, lease);
	}
}

/* --- Locks --- */

void locks_before_end(struct lock_lines *all, const struct lock *lock)
{
	struct wire_text name = record_key(lock->record);

	if (!lock->line)
		return;
	lock->line->copy = must_malloc(name.len);
	name.p = memcpy(lock->line->copy, name.p, name.len);
	all->copied_bytes += name.len;
	for (struct lock_line *line = lock->line; line; line = line->previous) {
		line->lock = nullptr;
		line->name = name;
	}
}

static void finish_lock_line(struct lock_lines *all)
{
	struct lock_line *line = &all->at[all->written++];

	if (line->lock && line->lock->line == line)
		line->lock->line = nullptr;
	if (line->copy)
		all->copied_bytes -= line->name.len;
	free(line->copy);
}

void locks_write(struct lock_lines *all, size_t end, struct buf *lines)
{
	while (all->written < all->count && lines->len < end) {
		const struct lock_line *line = &all->at[all->written];
		const char *newline = memchr(all->endings.at, '\n', all->endings.len);
		size_t len = (size_t)(newline + 1 - all->endings.at);

		answer_constant(lines, "{\"lock\":");
		answer_text(lines, line->lock ? record_key(line->lock->record) : line->name);
		buf_add(lines, all->endings.at, len);
		buf_drop(&all->endings, len);
		finish_lock_line(all);
	}
}

void lock_lines_release(struct lock_lines *all)
{
	while (all->written < all->count)
		finish_lock_line(all);
	free(all->at);
	buf_release(&all->endings);
}

/* --- Loading --- */

/* The holder's line creates the key.  The lines of waiting leases look it up. */
static bool load_lock(struct kv *kv, const struct lease_line *line, struct lease *lease, uint64_t *token)
{
	struct wire_text text = line->lock.json;
	struct buf value = {};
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

	if (idle && (!kv->rules.counts_idle_time || !wire_u64(&line->idle, &idle_ms) || !wire_u64(&line->counted, &counted_ms)))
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

	if (!kv->rules.has_leases || !wire_string(&line->lease, text, KV_LEASE_BYTES_MAX) || !*text)
		return false;
	name = (struct wire_text){ .p = text, .len = strlen(text) };
	if (line->lock.kind != WIRE_ABSENT)
		return load_lock(kv, line, lease_find(kv, name), newest);
	return load_lease(kv, line, name, newest);
}
