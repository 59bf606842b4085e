/* transaction: see transaction.h */
#include "lib/kv/redis/transaction.h"
#include "lib/base/value.h"
#include "lib/kv/redis/encoding.h"
#include "lib/kv/redis/limits.h"
#include "lib/kv/redis/watch_set.h"

#include <assert.h>

enum {
	ENVELOPE_BYTES = 1024,          /* more than a request needs besides its operations */
	/* While other clients keep creating the missing keys, a read must still finish.  It then takes null for missing. */
	BATCHES_MAX = 5,
};

/* --- Requests --- */

void transaction_put_operation(struct request *r, const char *name, struct wire_text key)
{
	buf_puts(&r->members, r->members.len ? ",[\"" : "\"txn\":[[\"");
	buf_puts(&r->members, name);
	buf_puts(&r->members, "\",");
	buf_add(&r->members, key.p, key.len);
}

void transaction_put_read(struct request *r, struct wire_text key)
{
	transaction_put_operation(r, "r", key);
	buf_puts(&r->members, ",null]");
}

static void put_missing(struct request *r, struct wire_text key)
{
	transaction_put_operation(r, "missing", key);
	buf_putc(&r->members, ']');
}

/* The index 0 stands for a missing key. */
static void put_unchanged(struct request *r, struct wire_text key, uint64_t index)
{
	if (!index) {
		put_missing(r, key);
		return;
	}
	transaction_put_operation(r, "unchanged", key);
	buf_putc(&r->members, ',');
	buf_u64(&r->members, index);
	buf_putc(&r->members, ']');
}

static enum backend_outcome send_txn(struct backend *b, bool has_changes)
{
	buf_putc(&b->request.members, ']');
	if (b->request.members.len > REDIS_COMMIT_BYTES_MAX - ENVELOPE_BYTES)
		return backend_fail(b, BACKEND_REJECTED, "the command is too large: a transaction has at most %d MiB as JSON",
				    REDIS_COMMIT_BYTES_MAX >> 20);
	return has_changes ? backend_commit(b) : backend_query(b);
}

static enum backend_outcome too_many_keys(struct backend *b)
{
	return backend_fail(b, BACKEND_REJECTED, "too many keys: a transaction has at most %d operations, one for each key "
			    "that it watches, reads or changes", REDIS_OPERATIONS_MAX);
}

/* Returns the failure of a run that exceeded a limit, or BACKEND_OK. */
static enum backend_outcome check_run(const struct transaction *t)
{
	if (t->view->too_many_keys || t->view->wanted > REDIS_OPERATIONS_MAX)
		return too_many_keys(t->backend);
	if (t->view->reply_too_long)
		return backend_fail(t->backend, BACKEND_REJECTED, "the reply would be longer than %d MiB",
				    REDIS_REPLY_BYTES_MAX >> 20);
	return BACKEND_OK;
}

/* --- Fetching --- */

static bool found_null(const struct backend *b)
{
	struct wire_value found = client_field(b->reply, "found");

	return found.kind && wire_null(&found);
}

/* The round then shrinks until it can fetch key by key, so no client gets this error. */
static enum backend_outcome reject_batch(struct backend *b)
{
	return backend_fail(b, BACKEND_REJECTED, "a batched fetch cannot read these keys exactly");
}

static enum backend_outcome fetch_key_by_key(struct transaction *t)
{
	struct backend *b = t->backend;
	struct view *v = t->view;

	view_forget(v);
	for (struct view_entry *e = v->entries; e < v->entries + v->count; e++) {
		enum backend_outcome outcome;
		struct wire_value value;
		uint64_t index;

		if (!e->wanted)
			continue;
		turn_renew(t->turn, b);
		outcome = backend_read(b, view_key(v, e), &value, &index);
		if (outcome != BACKEND_OK)
			return outcome;
		if (v->fetched.len + value.json.len > REDIS_REPLY_BYTES_MAX)
			return backend_fail(b, BACKEND_REJECTED, "the command would read more than %d MiB",
					    REDIS_REPLY_BYTES_MAX >> 20);
		view_store(v, e, value, index);
	}
	return BACKEND_OK;
}

static enum backend_outcome store_batch(struct backend *b, struct view *v)
{
	struct wire_value operation, part[3];
	struct wire_walk walk;

	view_forget(v);
	if (!wire_walk_init(&walk, client_field(b->reply, "txn").json))
		return backend_malformed(b);
	for (struct view_entry *e = v->entries; e < v->entries + v->count; e++) {
		bool has_value, is_null;

		if (!e->wanted)
			continue;
		if (!wire_walk_next(&walk, &operation))
			return backend_malformed(b);
		has_value = value_elements(operation, part, 3) == 3;
		is_null = has_value && wire_null(&part[2]);
		view_store(v, e, has_value && !is_null ? part[2] : (struct wire_value){ .kind = WIRE_ABSENT }, 0);
		e->may_be_null = is_null;
	}
	return BACKEND_OK;
}

/* For a key that the previous batch did not find, this one requires that it is missing. */
static enum backend_outcome fetch_batch(struct backend *b, struct view *v)
{
	struct request *r = backend_begin(b, "txn");
	enum backend_outcome outcome;

	for (const struct view_entry *e = v->entries; e < v->entries + v->count; e++) {
		if (!e->wanted)
			continue;
		if (e->fetched && !e->stored.kind) {
			put_missing(r, view_key(v, e));
			continue;
		}
		transaction_put_read(r, view_key(v, e));
	}
	outcome = send_txn(b, false);
	if (outcome != BACKEND_CONFLICT)
		return outcome == BACKEND_OK ? store_batch(b, v) : outcome;
	view_forget(v);
	return found_null(b) ? reject_batch(b) : BACKEND_OK;
}

static bool is_batched(const struct transaction *t)
{
	return !t->key_by_key && t->view->wanted > 1;
}

/* True if the last run needs no transaction, because it has only read, and all at one instant. */
static bool is_snapshot(const struct transaction *t)
{
	const struct view *v = t->view;

	return !v->changes && !v->guard_count && (is_batched(t) || v->wanted <= 1);
}

bool transaction_needs_fetch(const struct transaction *t)
{
	const struct view *v = t->view;

	if (v->misses || !is_snapshot(t) || t->batches >= BATCHES_MAX)
		return v->misses;
	for (const struct view_entry *e = v->entries; e < v->entries + v->count; e++)
		if (e->read && e->may_be_null)
			return true;
	return false;
}

enum backend_outcome transaction_fetch(struct transaction *t)
{
	enum backend_outcome outcome = check_run(t);

	if (outcome != BACKEND_OK)
		return outcome;
	if (!is_batched(t))
		return fetch_key_by_key(t);
	outcome = fetch_batch(t->backend, t->view);
	t->batches = outcome == BACKEND_OK ? t->batches + 1 : 0;
	return outcome;
}

/* --- Committing --- */

static size_t count_operations(const struct view *v)
{
	size_t count = v->changes;

	for (size_t i = 0; i < v->guard_count; i++)
		count += v->guards[i]->count;
	for (const struct view_entry *e = v->entries; e < v->entries + v->count; e++)
		count += e->read;
	return count;
}

static void put_conditions(struct request *r, const struct view *v)
{
	for (size_t i = 0; i < v->guard_count; i++)
		for (size_t k = 0; k < v->guards[i]->count; k++)
			put_unchanged(r, watch_set_key(v->guards[i], k), v->guards[i]->keys[k].index);
	for (const struct view_entry *e = v->entries; e < v->entries + v->count; e++) {
		struct wire_value stored = view_stored(v, e);

		if (!e->read)
			continue;
		if (!stored.kind || e->index) {
			put_unchanged(r, view_key(v, e), e->index);
			continue;
		}
		transaction_put_operation(r, "is", view_key(v, e));
		buf_putc(&r->members, ',');
		buf_add(&r->members, stored.json.p, stored.json.len);
		buf_putc(&r->members, ']');
	}
}

static void put_changes(struct request *r, const struct view *v)
{
	for (const struct view_entry *e = v->entries; e < v->entries + v->count; e++) {
		if (!e->changed || r->members.len > REDIS_COMMIT_BYTES_MAX)
			continue;
		transaction_put_operation(r, e->value.p ? "w" : "d", view_key(v, e));
		if (e->value.p) {
			buf_putc(&r->members, ',');
			encoding_put_value(&r->members, e->value);
		}
		buf_putc(&r->members, ']');
	}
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
	t->conflict = CONFLICT_READ;
	return is_batched(t) && found_null(t->backend) ? reject_batch(t->backend) : BACKEND_CONFLICT;
}

bool transaction_omits_turn(const struct transaction *t)
{
	const struct view *v = t->view;

	return v->changes && !t->turn->held && count_operations(v) == REDIS_OPERATIONS_MAX;
}

enum backend_outcome transaction_commit(struct transaction *t)
{
	const struct view *v = t->view;
	size_t operations = count_operations(v);
	bool requires_free_turn = v->changes && !t->turn->held && operations < REDIS_OPERATIONS_MAX;
	enum backend_outcome outcome = check_run(t);
	struct request *r;

	assert(!v->misses);
	t->batches = 0;
	if (outcome != BACKEND_OK || !operations || is_snapshot(t))
		return outcome;
	if (operations > REDIS_OPERATIONS_MAX)
		return too_many_keys(t->backend);
	r = backend_begin(t->backend, "txn");
	if (requires_free_turn)
		put_missing(r, wire_text_of(TURN_KEY));
	put_conditions(r, v);
	put_changes(r, v);
	outcome = send_txn(t->backend, v->changes);
	return outcome == BACKEND_CONFLICT ? identify_conflict(t, requires_free_turn) : outcome;
}
