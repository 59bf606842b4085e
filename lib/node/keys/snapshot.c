/*
 * A snapshot handed out (snapshot.h); load.c takes it in.  Its lines (faultline-log(5)):
 *
 *     {"session":"c1","last":17,"seq":3,"stamp":1798231132000000,"answers":[{"type":"write_ok"},...]}
 *     {"key":"x","value":[1,2],"index":18}
 *     {"key":"y","value":1,"index":19,"lease":"a"}
 *     {"key":"running","value":1,"index":20,"deadline":61750018}
 *     {"key":"pending","value":1,"index":23,"ttl":500,"set":22}
 *
 * A session's answers are those to its last requests, at most KV_ANSWERS_KEPT, the oldest first; `last` is
 * the index of the command that last used it.  A key is in canonical form, its value as it came, `index`
 * that of the command that last changed it, `lease` what it goes with.  Each session and each key has one line; their order
 * says nothing.  Leases come before them, locks behind them (lease_snapshot.c).
 */
#include "lib/node/keys/state.h"
#include "lib/core/kit/splitmix.h"

#include <assert.h>

enum { PASSED_BYTES = 64 };     /* what passing a key costs that is no part of the snapshot, as if it were written */
/* A command that overwrites values with others of the same size copies less than this. */
#define COMMAND_COPY_BYTES KNOB(SNAPSHOT_COPY_BYTES, 16 << 20)

/* --- Lines --- */

static void put_record(const struct kv *kv, struct buf *lines, const struct record *r)
{
	answer_constant(lines, "{\"key\":");
	answer_text(lines, record_key(r));
	answer_constant(lines, ",\"value\":");
	answer_text(lines, record_value(r));
	answer_constant(lines, ",\"index\":");
	buf_u64(lines, r->index);
	if (r->timer)
		expiry_write_timer(&kv->expiry, r, lines);
	if (r->bound) {
		answer_constant(lines, ",\"lease\":");
		wire_put_string(lines, lease_of(kv, r)->name, lease_of(kv, r)->name_len);
	}
	answer_constant(lines, "}\n");
}

/* --- What changes while the snapshot is on --- */

static struct wire_text cursor(const struct snapshot *snapshot)
{
	return (struct wire_text){ .p = snapshot->key.at, .len = snapshot->key.len };
}

static bool same_address(const void *item, const void *key)
{
	return item == key;
}

static uint64_t address_hash(const struct record *r)
{
	return splitmix_mix((uintptr_t)r);
}

/* True for a key that the snapshot needs in its present state.  A record that reuses an address has a newer index. */
static bool is_as_at_start(const struct snapshot *snapshot, const struct record *r)
{
	if (r->index > snapshot->index || r->lock)
		return false;
	return !r->timer || !snapshot->started.directory || !table_find(&snapshot->started, address_hash(r), same_address, r);
}

static bool is_unwritten(const struct snapshot *snapshot, const struct record *r)
{
	if (snapshot->keys_done || !is_as_at_start(snapshot, r))
		return false;
	return !snapshot->key.len || canon_order(record_key(r), cursor(snapshot)) > 0;
}

/* Commands wait above the limit, so only a single one that deletes many keys can overflow. */
void snapshot_before_record(struct kv *kv, const struct record *r)
{
	struct snapshot *snapshot = &kv->snapshot;

	if (!is_unwritten(snapshot, r))
		return;
	if (kv->limits.copies && snapshot->early.len > kv->limits.copies + COMMAND_COPY_BYTES)
		snapshot->has_overflowed = true;
	else
		put_record(kv, &snapshot->early, r);
}

/* The start of a timer does not change the key's index, so the snapshot must remember that it has the key. */
void snapshot_before_timer_start(struct kv *kv, struct record *r)
{
	struct snapshot *snapshot = &kv->snapshot;

	if (!is_unwritten(snapshot, r))
		return;
	put_record(kv, &snapshot->early, r);
	if (!snapshot->started.directory)
		table_init(&snapshot->started);
	table_add(&snapshot->started, address_hash(r), r);
}

/* The sessions after it in the order of last use, as far as they are part of the snapshot and not written yet. */
static struct session *next_session(const struct kv *kv, struct session *s)
{
	do
		s = s->newer;
	while (s && s->last <= kv->snapshot.index && s->written == kv->snapshots);
	return s && s->last <= kv->snapshot.index ? s : NULL;
}

void snapshot_before_session(void *ctx, struct session *s)
{
	struct kv *kv = ctx;
	struct snapshot *snapshot = &kv->snapshot;

	if (!snapshot->session || s->last > snapshot->index || session_order(s, snapshot->session) < 0)
		return;
	/* A session that only loses an answer keeps its place in the order. */
	if (s->written == kv->snapshots)
		return;
	s->written = kv->snapshots;
	if (s == snapshot->session)
		snapshot->session = next_session(kv, s);
	session_write(&kv->sessions, s, &snapshot->early);
}

/* --- Slices --- */

void kv_snapshot_begin(struct kv *kv)
{
	struct snapshot *snapshot = &kv->snapshot;

	assert(!snapshot->on);
	kv->snapshots++;
	kv->sessions.abbreviates = kv->rules.drops_replies;
	sessions_sort(&kv->sessions);
	*snapshot = (struct snapshot){ .on = true, .index = kv->applied, .session = kv->sessions.oldest };
	version_write(kv, &snapshot->early);
	leases_write(kv, &snapshot->early);
	deletions_write(&kv->deletions, &snapshot->early);
}

void snapshot_release(struct snapshot *snapshot)
{
	buf_release(&snapshot->key);
	buf_release(&snapshot->early);
	lock_lines_release(&snapshot->locks);
	if (snapshot->started.directory)
		table_release(&snapshot->started);
	*snapshot = (struct snapshot){ .on = false };
}

void kv_snapshot_abandon(struct kv *kv)
{
	snapshot_release(&kv->snapshot);
}

/* Whole lines of them. */
static void give_early(struct snapshot *snapshot, size_t bytes, struct buf *lines)
{
	struct buf *early = &snapshot->early;
	const char *newline;
	size_t n = early->len;

	if (!n)
		return;
	if (n > bytes) {
		newline = memchr(early->at + bytes, '\n', n - bytes);
		n = (size_t)(newline + 1 - early->at);
	}
	buf_add(lines, early->at, n);
	buf_drop(early, n);
}

static void give_sessions(struct kv *kv, size_t end, struct buf *lines)
{
	struct snapshot *snapshot = &kv->snapshot;

	while (snapshot->session && lines->len < end) {
		session_write(&kv->sessions, snapshot->session, lines);
		snapshot->session = next_session(kv, snapshot->session);
	}
}

static void give_keys(struct kv *kv, size_t end, struct buf *lines)
{
	struct snapshot *snapshot = &kv->snapshot;
	const struct record *r = NULL, *last = NULL;
	struct tree_walk walk;
	size_t passed = 0;

	if (snapshot->keys_done || lines->len >= end)
		return;
	tree_seek(&walk, &kv->records.tree, cursor(snapshot), true);
	while (lines->len + passed < end && (r = tree_next(&walk))) {
		last = r;
		if (is_as_at_start(snapshot, r))
			put_record(kv, lines, r);
		else
			passed += PASSED_BYTES;
	}
	snapshot->keys_done = !r;
	if (!last)
		return;
	buf_clear(&snapshot->key, KV_KEY_BYTES_MAX);
	buf_add(&snapshot->key, last->text, last->key_len);
}

bool kv_snapshot_next(struct kv *kv, size_t bytes, struct buf *lines)
{
	struct snapshot *snapshot = &kv->snapshot;
	size_t start = lines->len, end = start + (bytes ? bytes : 1);

	assert(snapshot->on);
	assert(!snapshot->has_overflowed);
	if (!snapshot->early.len && !snapshot->session && snapshot->keys_done && !snapshot->locks.endings.len) {
		snapshot_release(snapshot);
		return false;
	}
	give_early(snapshot, end - start, lines);
	give_sessions(kv, end, lines);
	give_keys(kv, end, lines);
	if (snapshot->keys_done)
		locks_write(&snapshot->locks, end, lines);
	return true;
}
