/* fetch: see fetch.h */
#include "cmd/kv-redis/data/fetch.h"
#include "cmd/kv-redis/protocol/limits.h"
#include "cmd/kv-redis/protocol/allowance.h"

/* After a part with fewer bytes of values, the next has twice as many keys. */
enum { SMALL_PART_BYTES = 1 << 20 };

/* A fetch proceeds through the view's entries in order. */
struct fetch {
	struct backend *backend;
	struct view *view;
	size_t next, remaining;         /* the next entry to examine, and the number of wanted ones from there on */
	bool is_stale;
};

static struct view_entry *next_wanted(struct fetch *f)
{
	while (!f->view->entries[f->next].wanted)
		f->next++;
	f->remaining--;
	return &f->view->entries[f->next++];
}

/* ["get",KEY,INDEX], followed by the value if the key exists, and by the remaining time if it has a timer. */
bool fetch_parse_get(struct wire_walk *walk, struct stored_key *key)
{
	enum { INDEX = 2, VALUE, TTL, ELEMENTS };
	struct wire_value element[ELEMENTS];
	struct wire_text operation;
	size_t count = wire_walk_ended(walk) ? 0 : wire_walk_tuple(walk, &operation, element, ELEMENTS);

	*key = (struct stored_key){};
	if (count <= INDEX || !wire_u64(&element[INDEX], &key->index))
		return false;
	if (count > VALUE)
		key->value = element[VALUE];
	return count <= TTL || wire_u64(&element[TTL], &key->ttl_ms);
}

/* If any key needs no value, ends the operations, and leaves the array of their positions open in their place. */
static void put_outlined(struct request *r, struct fetch ahead, size_t count)
{
	const char *separator = "],\"outline\":[";

	for (size_t i = 0; i < count; i++) {
		if (!view_wants_outline(ahead.view, next_wanted(&ahead)))
			continue;
		buf_puts(&r->members, separator);
		buf_u64(&r->members, i);
		separator = ",";
	}
}

static bool is_next_outlined(struct fetch ahead)
{
	return view_wants_outline(ahead.view, next_wanted(&ahead));
}

static enum backend_outcome get_next_keys(struct fetch *f, size_t count)
{
	struct backend *b = f->backend;
	struct request *r = backend_begin(b, "txn");
	enum backend_outcome outcome;
	struct fetch ahead = *f;
	struct wire_walk walk;

	for (size_t i = 0; i < count; i++) {
		backend_put_operation(r, "get", view_key(f->view, next_wanted(&ahead)));
		buf_putc(&r->members, ']');
	}
	put_outlined(r, *f, count);
	outcome = backend_send_txn(b, f->is_stale ? TXN_STALE_QUERY : TXN_QUERY);
	if (outcome != BACKEND_OK)
		return outcome;
	if (!backend_walk_reply(b, WIRE_NAMES("txn"), &walk))
		return backend_malformed(b);
	for (size_t i = 0; i < count; i++) {
		struct stored_key key;

		if (!fetch_parse_get(&walk, &key))
			return backend_malformed(b);
		view_store(f->view, next_wanted(f), &key);
	}
	return BACKEND_OK;
}

static enum backend_outcome read_next_key(struct fetch *f)
{
	struct view_entry *e = next_wanted(f);
	struct stored_key key;
	enum backend_outcome outcome = backend_read(f->backend, view_key(f->view, e), &key);

	if (outcome == BACKEND_OK)
		view_store(f->view, e, &key);
	return outcome;
}

enum backend_outcome fetch_batch(struct backend *b, struct view *v)
{
	view_forget(v);
	return get_next_keys(&(struct fetch){ .backend = b, .view = v, .remaining = v->wanted }, v->wanted);
}

enum backend_outcome fetch_stale(struct backend *b, struct view *v)
{
	view_forget(v);
	return get_next_keys(&(struct fetch){ .backend = b, .view = v, .remaining = v->wanted, .is_stale = true }, v->wanted);
}

enum backend_outcome fetch_all(struct backend *b, struct turn *turn, struct view *v, bool may_divide, size_t *requests)
{
	struct fetch f = { .backend = b, .view = v, .remaining = v->wanted };
	size_t count = v->wanted;

	view_forget(v);
	*requests = 0;
	while (f.remaining) {
		size_t bytes_before = v->fetched.len;
		enum backend_outcome outcome;
		bool uses_get;

		count = earlier(count, f.remaining);
		turn_renew(turn, b);
		uses_get = count > 1 || is_next_outlined(f);
		outcome = uses_get ? get_next_keys(&f, count) : read_next_key(&f);
		if (outcome == BACKEND_REJECTED && count > 1 && may_divide) {
			count /= 2;
			continue;
		}
		if (outcome != BACKEND_OK)
			return outcome;
		if (v->fetched.len > REDIS_REPLY_BYTES_MAX)
			return backend_fail(b, BACKEND_REJECTED, "the command would read more than %d MiB",
					    REDIS_REPLY_BYTES_MAX >> 20);
		/* The next part, or the reply, needs as much again. */
		if (!allowance_take(v->fetched.len - bytes_before))
			return backend_exceeds_allowance(b);
		++*requests;
		if (v->fetched.len - bytes_before < SMALL_PART_BYTES)
			count *= 2;
	}
	return BACKEND_OK;
}
