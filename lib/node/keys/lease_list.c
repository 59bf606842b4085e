/*
 * lease_list: the requests `locks` and `leases`, which list the locks and the other leases in pages, sorted by name.
 *
 * They are two requests because their rights differ.  A lock is a key, and needs the right to read it.  Any other lease is
 * private to its client.  netfault replaces the field `scope` with a private name of the client, as it does for any lease's
 * name, and only that client's leases are then listed.
 *
 * No index has the leases in order, so each page scans all of them.  Neither request is ever logged.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/keys/state.h"

#include <stdlib.h>

enum { NAMED_WAITERS_MAX = 100 };

/* One of the two lists.  `order` compares pointers to leases, for qsort. */
struct listing {
	const char *reply_type;
	bool (*selects)(const struct request *, const struct lease *);
	int (*order)(const void *, const void *);
	void (*put_item)(const struct kv *, const struct lease *, struct buf *answer);
};

static void put_holder(const struct kv *kv, const struct lease *holder, size_t waiters, struct buf *answer)
{
	answer_constant(answer, ",\"holder\":");
	wire_put_string(answer, holder->name, holder->name_len);
	buf_printf(answer, ",\"lease_id\":%ju,\"ttl_ms\":%ju,\"remaining_ms\":%ju,\"keys\":%ju,\"waiters\":%zu",
		   (uintmax_t)holder->index, (uintmax_t)holder->ttl_ms, (uintmax_t)lease_remaining_ms(kv, holder),
		   (uintmax_t)holder->bound_count, waiters);
}

/* --- Pages --- */

/* Returns how many leases it has stored in order: the first ones, and at least one more than the limit if there are more. */
static size_t select_first(const struct kv *kv, const struct request *q, const struct listing *listing, const struct lease **first)
{
	const struct lease *cutoff = nullptr;
	size_t count = 0, wanted = q->limit + 1;

	for (const struct lease *lease = kv->leases.oldest; lease; lease = lease->newer) {
		if (!listing->selects(q, lease) || (cutoff && listing->order(&lease, &cutoff) > 0))
			continue;
		first[count++] = lease;
		if (count < 2 * wanted)
			continue;
		qsort(first, count, sizeof(*first), listing->order);
		count = wanted;
		cutoff = first[count - 1];
	}
	qsort(first, count, sizeof(*first), listing->order);
	return count;
}

static void answer_page(const struct kv *kv, const struct request *q, const struct listing *listing, struct buf *answer)
{
	const struct lease **first = must_calloc(2 * (q->limit + 1), sizeof(*first));
	size_t count = select_first(kv, q, listing, first), start = answer->len, listed = 0;

	buf_printf(answer, "\"type\":\"%s\",\"items\":[", listing->reply_type);
	for (; listed < earlier(count, q->limit) && (!listed || answer->len - start < KV_LIST_BYTES_MAX); listed++) {
		buf_puts(answer, listed ? ",{\"name\":" : "{\"name\":");
		listing->put_item(kv, first[listed], answer);
		buf_putc(answer, '}');
	}
	buf_puts(answer, listed < count ? "],\"more\":true" : "],\"more\":false");
	free(first);
}

/* A session would put the request into the log, and no store version has such an entry. */
static const char *parse_page(struct request *q, const struct request_source *source)
{
	return q->seq ? "a list of locks or leases cannot be requested in a session" : list_parse(q, source);
}

/* --- Locks, each represented by the head of its queue --- */

static bool selects_lock(const struct request *q, const struct lease *lease)
{
	if (!lease->lock || lease->ahead || !wire_text_starts(record_key(lease->lock->record), q->prefix))
		return false;
	return !q->after.p || canon_order(record_key(lease->lock->record), q->after) > 0;
}

static int lock_order(const void *left, const void *right)
{
	const struct lease *const *a = left, *const *b = right;

	return canon_order(record_key((*a)->lock->record), record_key((*b)->lock->record));
}

/* The head of the queue delays its command while an earlier holder's hold lasts (cmd/kv/lock/min_hold.h). */
static const struct lease *effective_holder(const struct lease *head)
{
	for (const struct lease *lease = head; lease; lease = lease->behind)
		if (lease_is_hold(lease) && (lease == head || !lease_is_hold_of(lease, head)))
			return lease;
	return head;
}

static void put_lock(const struct kv *kv, const struct lease *head, struct buf *answer)
{
	const struct lease *holder = effective_holder(head);
	size_t waiters = 0;

	answer_text(answer, record_key(head->lock->record));
	answer_constant(answer, ",\"queue\":[");
	for (const struct lease *lease = head; lease; lease = lease->behind) {
		if (lease == holder || lease_is_hold(lease) || ++waiters > NAMED_WAITERS_MAX)
			continue;
		if (waiters > 1)
			buf_putc(answer, ',');
		wire_put_string(answer, lease->name, lease->name_len);
	}
	buf_putc(answer, ']');
	put_holder(kv, holder, waiters, answer);
}

static void answer_locks(const struct kv *kv, const struct request *q, struct buf *answer)
{
	answer_page(kv, q, &(struct listing){ "locks_ok", selects_lock, lock_order, put_lock }, answer);
}

const struct request_handler locks_handler = { .parse = parse_page, .read = answer_locks, .reads_at_leader = true };

/* --- Leases without a lock --- */

/* list_parse has treated the field as a key, but the name of a lease is not JSON. */
static void decode_name(struct wire_text *text, const struct wire_value *field, struct buf *scratch)
{
	if (field->kind == WIRE_ABSENT)
		return;
	text->len = wire_decode(field, buf_room(scratch, field->json.len));
	text->p = scratch->at + scratch->len;
}

static const char *parse_leases(struct request *q, const struct request_source *source)
{
	enum { SCOPE, PREFIX, AFTER, FIELDS };
	const char *fault = parse_page(q, source);
	struct wire_value field[FIELDS];

	if (fault)
		return fault;
	request_find_fields(source, WIRE_NAMES("scope", "prefix", "after"), field);
	if (!wire_string(&field[SCOPE], q->lease, KV_LEASE_BYTES_MAX) || !*q->lease)
		return "'scope' must be a string of 1 to 64 bytes";
	if (field[PREFIX].kind == WIRE_OTHER || (field[AFTER].kind != WIRE_ABSENT && field[AFTER].kind != WIRE_STRING))
		return "'prefix' and 'after' must be strings";
	decode_name(&q->prefix, &field[PREFIX], &q->scratch[0]);
	decode_name(&q->after, &field[AFTER], &q->scratch[1]);
	return nullptr;
}

static int name_order(struct wire_text a, struct wire_text b)
{
	int order = memcmp(a.p, b.p, earlier(a.len, b.len));

	return order ? order : (a.len > b.len) - (a.len < b.len);
}

static struct wire_text without_client(struct wire_text name)
{
	size_t skipped = client_prefix(name).len;

	return (struct wire_text){ name.p + skipped, name.len - skipped };
}

/*
 * Each netfault with rights on the request's path has added one "@CLIENT/" to the scope.  The client may omit those from the
 * prefix, as it does from a lease's name.
 */
static bool selects_lease(const struct request *q, const struct lease *lease)
{
	struct wire_text name = lease_name(lease), rest = name;

	if (lease->lock || (q->after.p && name_order(name, q->after) <= 0))
		return false;
	for (struct wire_text scope = wire_text_of(q->lease); has_client_prefix(scope); scope = without_client(scope)) {
		if (client_id_of(rest) != client_id_of(scope))
			return false;
		rest = without_client(rest);
	}
	return wire_text_starts(name, q->prefix) || wire_text_starts(rest, q->prefix);
}

static int lease_order(const void *left, const void *right)
{
	const struct lease *const *a = left, *const *b = right;

	return name_order(lease_name(*a), lease_name(*b));
}

static void put_lease(const struct kv *kv, const struct lease *lease, struct buf *answer)
{
	wire_put_string(answer, lease->name, lease->name_len);
	put_holder(kv, lease, 0, answer);
}

static void answer_leases(const struct kv *kv, const struct request *q, struct buf *answer)
{
	answer_page(kv, q, &(struct listing){ "leases_ok", selects_lease, lease_order, put_lease }, answer);
}

const struct request_handler leases_handler = { .parse = parse_leases, .read = answer_leases, .reads_at_leader = true };
