/* transaction: see transaction.h */
#include "cmd/kv-redis/data/transaction.h"
#include "cmd/kv-redis/data/encoding.h"
#include "cmd/kv-redis/data/fetch.h"
#include "cmd/kv-redis/protocol/limits.h"
#include "cmd/kv-redis/data/watch_set.h"
#include "cmd/kv-redis/protocol/allowance.h"

#include <assert.h>

/* --- Requests --- */

static void put_missing(struct request *r, struct wire_text key)
{
	backend_put_operation(r, "missing", key);
	buf_putc(&r->members, ']');
}

static void put_with_number(struct request *r, const char *name, struct wire_text key, uint64_t number)
{
	backend_put_operation(r, name, key);
	buf_putc(&r->members, ',');
	buf_u64(&r->members, number);
	buf_putc(&r->members, ']');
}

static enum backend_outcome too_many_keys(struct backend *b)
{
	return backend_fail(b, BACKEND_REJECTED, "too many keys: a transaction has at most %d operations, one for each key "
			    "that it watches, reads or changes, and one for each timer", REDIS_OPERATIONS_MAX);
}

/* Returns the failure of a run that exceeded a limit, or BACKEND_OK. */
static enum backend_outcome check_run(const struct transaction *t)
{
	if (t->view->too_many_keys || t->view->wanted > REDIS_OPERATIONS_MAX)
		return too_many_keys(t->backend);
	if (allowance_is_exceeded())
		return backend_exceeds_allowance(t->backend);
	if (t->view->reply_too_long)
		return backend_fail(t->backend, BACKEND_REJECTED, "the reply would be longer than %d MiB",
				    REDIS_REPLY_BYTES_MAX >> 20);
	return BACKEND_OK;
}

/* --- Fetching --- */

/* True if the last run needs no transaction, because it has only read, and all at one instant. */
static bool is_snapshot(const struct transaction *t)
{
	return !t->view->changes && !t->view->guard_count && t->is_fetch_linearizable;
}

enum backend_outcome transaction_fetch(struct transaction *t, bool may_divide)
{
	enum backend_outcome outcome = check_run(t);
	size_t requests;

	if (outcome != BACKEND_OK)
		return outcome;
	t->is_fetch_linearizable = t->is_fetch_stale = false;
	if (t->expects_changes && leader_name(&t->backend->leader)) {
		outcome = fetch_stale(t->backend, t->view);
		/* Large values need the usual fetch. */
		t->expects_changes = t->is_fetch_stale = outcome == BACKEND_OK;
		if (outcome == BACKEND_OK || outcome == BACKEND_UNAVAILABLE)
			return outcome;
	}
	outcome = fetch_all(t->backend, t->turn, t->view, may_divide, &requests);
	t->is_fetch_linearizable = requests <= 1;
	return outcome;
}

/* --- Committing --- */

/* `w` and `d` remove the timer, so only a change of the timer alone needs a `ttl` for that. */
static bool needs_ttl_operation(const struct view_entry *e)
{
	return e->changed && (e->ttl_ms || !e->value_changed);
}

static size_t count_operations(const struct view *v)
{
	size_t count = v->messages.len > 0;

	for (size_t i = 0; i < v->guard_count; i++)
		count += v->guards[i]->count;
	for (size_t i = 0; i < v->count; i++) {
		const struct view_entry *e = &v->entries[i];

		count += (size_t)e->read + e->value_changed + needs_ttl_operation(e);
	}
	return count;
}

static void put_guard(struct request *r, const struct watch_set *set)
{
	for (size_t i = 0; i < set->count; i++) {
		const struct watched_key *key = &set->keys[i];

		if (key->index)
			put_with_number(r, key->existed ? "unchanged" : "absent", watch_set_key(set, i), key->index);
		else
			put_missing(r, watch_set_key(set, i));
	}
}

static void put_conditions(struct request *r, const struct view *v)
{
	for (size_t i = 0; i < v->guard_count; i++)
		put_guard(r, v->guards[i]);
	for (size_t i = 0; i < v->count; i++) {
		const struct view_entry *e = &v->entries[i];

		if (!e->read)
			continue;
		if (e->stored.value.kind)
			put_with_number(r, "unchanged", view_key(v, e), e->stored.index);
		else
			put_missing(r, view_key(v, e));
	}
}

static void put_value(struct request *r, struct wire_text key, const struct view_entry *e)
{
	backend_put_operation(r, e->value.p ? "w" : "d", key);
	if (e->value.p)
		buf_putc(&r->members, ',');
	if (e->type != REDIS_STRING)
		encoding_put_fields(&r->members, e->type, e->fields);
	else if (e->value.p)
		encoding_put_value(&r->members, e->value);
	buf_putc(&r->members, ']');
}

static void put_timer(struct request *r, struct wire_text key, const struct view_entry *e)
{
	if (e->ttl_ms && e->ttl_changed) {
		put_with_number(r, "ttl", key, e->ttl_ms);
		return;
	}
	backend_put_operation(r, "ttl", key);
	buf_puts(&r->members, e->ttl_ms ? ",\"keep\"]" : ",null]");
}

static void put_changes(struct request *r, const struct view *v)
{
	for (size_t i = 0; i < v->count && r->members.len <= REDIS_COMMIT_BYTES_MAX; i++) {
		const struct view_entry *e = &v->entries[i];

		if (e->value_changed && allowance_take(e->type == REDIS_STRING ? e->value.len : e->fields->size))
			put_value(r, view_key(v, e), e);
		if (needs_ttl_operation(e))
			put_timer(r, view_key(v, e), e);
	}
	if (!v->messages.len)
		return;
	backend_put_operation(r, "w", wire_text_of(WIRE_MESSAGES_KEY));
	buf_putc(&r->members, ',');
	buf_add(&r->members, v->messages.at, v->messages.len);
	buf_puts(&r->members, "]]");
}

/* True if the key at this position among those read had a timer, and is now missing. */
static bool may_have_expired(const struct transaction *t, uint64_t position)
{
	const struct view *v = t->view;

	for (size_t i = 0; i < v->count; i++)
		if (v->entries[i].read && position-- == 0)
			return v->entries[i].stored.ttl_ms && !client_field(t->backend->reply, "found").kind;
	return false;
}

static enum backend_outcome identify_conflict(struct transaction *t, bool requires_free_turn)
{
	const struct view *v = t->view;
	uint64_t position;

	if (!client_number(t->backend->reply, "operation", &position))
		return backend_malformed(t->backend);
	t->conflict = CONFLICT_TURN;
	if (requires_free_turn && position-- == 0)
		return BACKEND_CONFLICT;
	t->conflict = CONFLICT_WATCH;
	for (size_t i = 0; i < v->guard_count; position -= v->guards[i++]->count) {
		if (position < v->guards[i]->count) {
			v->guards[i]->broken = true;
			return BACKEND_CONFLICT;
		}
	}
	t->conflict = may_have_expired(t, position) ? CONFLICT_EXPIRY : CONFLICT_READ;
	return BACKEND_CONFLICT;
}

bool transaction_omits_turn(const struct transaction *t)
{
	const struct view *v = t->view;

	return v->changes && !t->turn->held && count_operations(v) == REDIS_OPERATIONS_MAX;
}

/* A command such as SETNX needs the right to write even if it changes nothing. */
static bool is_unused_write(const struct view_entry *e)
{
	return e->needs_write_right && !e->changed;
}

static bool has_unused_writes(const struct view *v)
{
	for (size_t i = 0; i < v->count; i++)
		if (is_unused_write(&v->entries[i]))
			return true;
	return false;
}

/* Ends the operations, and leaves the array `writes` open in their place. */
static void put_unused_writes(struct request *r, const struct view *v)
{
	const char *separator = "],\"writes\":[";

	for (const struct view_entry *e = v->entries; e < v->entries + v->count; e++) {
		if (!is_unused_write(e))
			continue;
		buf_puts(&r->members, separator);
		buf_add(&r->members, view_key(v, e).p, e->key_len);
		separator = ",";
	}
}

enum backend_outcome transaction_commit(struct transaction *t)
{
	const struct view *v = t->view;
	size_t operations = count_operations(v);
	bool requires_free_turn = v->changes && !t->turn->held && operations < REDIS_OPERATIONS_MAX;
	bool checks_rights = t->backend->is_restricted && has_unused_writes(v);
	enum backend_outcome outcome = check_run(t);
	struct request *r;

	assert(!v->misses);
	if (outcome != BACKEND_OK || !operations || (is_snapshot(t) && !checks_rights))
		return outcome;
	if (operations > REDIS_OPERATIONS_MAX)
		return too_many_keys(t->backend);
	r = backend_begin(t->backend, "txn");
	if (requires_free_turn)
		put_missing(r, wire_text_of(TURN_KEY));
	put_conditions(r, v);
	put_changes(r, v);
	if (checks_rights)
		put_unused_writes(r, v);
	/* The client copies the request into a line. */
	if (!allowance_take(r->members.len))
		return backend_exceeds_allowance(t->backend);
	outcome = backend_send_txn(t->backend, v->changes ? TXN_COMMIT : TXN_QUERY);
	t->expects_changes = false;
	return outcome == BACKEND_CONFLICT ? identify_conflict(t, requires_free_turn) : outcome;
}
