/* listing: see listing.h */
#include "cmd/kv-redis/commands/listing.h"
#include "lib/base/err.h"
#include "lib/core/kit/digits.h"
#include "cmd/kv-redis/data/encoding.h"
#include "cmd/kv-redis/data/pages.h"
#include "cmd/kv-redis/protocol/allowance.h"

#include <stdlib.h>

enum { PAGE_KEYS_MAX = 1000, SCAN_COUNT = 10 };

struct listing {
	enum listing_kind { LISTING_KEYS, LISTING_SCAN, LISTING_DBSIZE, LISTING_FLUSHDB } kind;
	struct pages pages;
	size_t examined_max;            /* SCAN's COUNT */
	bool selects_type;              /* SCAN has a TYPE */
	enum redis_type type;
	bool flushes_all;               /* FLUSHALL is a FLUSHDB of each database in turn */
	bool has_checked_rights;        /* FLUSHALL: to all databases */
	size_t found;
	struct buf keys;                /* KEYS and SCAN: the reply's elements.  FLUSHDB: the page's keys as JSON. */
	size_t key_ends[PAGE_KEYS_MAX + 1];     /* FLUSHDB: key i is between the offsets i and i + 1 */
	bool has_deleted;
};

/* --- Arguments --- */

/* As Redis does, this accepts a sign and an empty cursor. */
bool listing_parse_cursor(struct wire_text cursor, uint64_t *number)
{
	const char *end = cursor.p + cursor.len;

	*number = 0;
	return !cursor.len || digits_read(cursor.p + (*cursor.p == '+' || *cursor.p == '-'), end, number) == end;
}

const char *listing_parse_options(const struct call *c, size_t first, struct scan_options *o)
{
	*o = (struct scan_options){ .pattern = wire_text_of("*"), .count = SCAN_COUNT };
	for (size_t i = first; i < c->argc; i += 2) {
		if (i + 1 == c->argc)
			return RESP_SYNTAX_ERROR;
		if (resp_is_word(c->argv[i], "match"))
			o->pattern = c->argv[i + 1];
		else if (resp_is_word(c->argv[i], "type"))
			o->type = c->argv[i + 1];
		else if (!resp_is_word(c->argv[i], "count"))
			return RESP_SYNTAX_ERROR;
		else if (!resp_parse_integer(c->argv[i + 1], &o->count))
			return RESP_NOT_INTEGER;
		if (o->count < 1)
			return RESP_SYNTAX_ERROR;
	}
	return nullptr;
}

/* No key has an unknown type. */
static void select_type(struct listing *l, struct wire_text name)
{
	l->selects_type = true;
	while (l->type < REDIS_TYPES && !resp_is_word(name, encoding_type_name(l->type)))
		l->type++;
	l->pages.ended = l->type == REDIS_TYPES;
}

static const char *begin_pages(struct listing *l, const struct call *c, struct wire_text pattern)
{
	if (pattern.len > REDIS_KEY_BYTES_MAX)
		return "ERR the pattern is longer than any key";
	pages_init(&l->pages, c->state->database, pattern);
	l->pages.deletes = l->kind == LISTING_FLUSHDB;
	return nullptr;
}

static const char *begin_scan(struct listing *l, const struct call *c, struct cursors *cursors)
{
	struct scan_options options;
	const char *error;
	uint64_t number;

	if (!listing_parse_cursor(c->argv[1], &number))
		return LISTING_INVALID_CURSOR;
	error = listing_parse_options(c, 2, &options);
	if (!error)
		error = begin_pages(l, c, options.pattern);
	if (error)
		return error;
	if (number && !cursors_find(cursors, number, &l->pages.after))
		return "ERR invalid cursor: it has expired, or belongs to another kv-redis process";
	l->examined_max = earlier((uint64_t)options.count, SIZE_MAX);
	if (options.type.p)
		select_type(l, options.type);
	return nullptr;
}

static const char *begin(struct listing *l, const struct call *c, struct cursors *cursors)
{
	const char *name = c->command->name;

	l->examined_max = SIZE_MAX;
	if (!strcmp(name, "scan")) {
		l->kind = LISTING_SCAN;
		return begin_scan(l, c, cursors);
	}
	if (!strcmp(name, "keys")) {
		l->kind = LISTING_KEYS;
		return begin_pages(l, c, c->argv[1]);
	}
	l->kind = strcmp(name, "dbsize") ? LISTING_FLUSHDB : LISTING_DBSIZE;
	l->flushes_all = !strcmp(name, "flushall");
	if (c->argc > 2 || (c->argc == 2 && !resp_is_word(c->argv[1], "sync") && !resp_is_word(c->argv[1], "async")))
		return RESP_SYNTAX_ERROR;
	return begin_pages(l, c, wire_text_of("*"));
}

struct listing *listing_new(struct call *c, struct cursors *cursors)
{
	struct listing *l = must_calloc(1, sizeof(*l));
	const char *error = begin(l, c, cursors);

	if (!error)
		return l;
	resp_put_error(c->out, "%s", error);
	listing_free(l);
	return nullptr;
}

void listing_free(struct listing *l)
{
	if (!l)
		return;
	pages_release(&l->pages);
	buf_release(&l->keys);
	free(l);
}

size_t listing_bytes(const struct listing *l)
{
	return l ? l->keys.len : 0;
}

/* --- FLUSHDB --- */

static enum backend_outcome delete_keys(struct listing *l, struct backend *b, size_t first, size_t count)
{
	struct request *r = backend_begin(b, "txn");

	for (const size_t *end = l->key_ends + first; end < l->key_ends + first + count; end++) {
		backend_put_operation(r, "d", (struct wire_text){ l->keys.at + end[0], end[1] - end[0] });
		buf_putc(&r->members, ']');
	}
	buf_putc(&r->members, ']');
	return backend_commit(b);
}

/* The key of a lock makes the store reject a whole transaction.  Smaller ones isolate that key, which stays. */
static enum backend_outcome delete_page(struct listing *l, struct backend *b)
{
	for (size_t first = 0, count = l->found; first < l->found; ) {
		enum backend_outcome outcome = delete_keys(l, b, first, count);

		if (outcome == BACKEND_REJECTED && count > 1) {
			count /= 2;
			continue;
		}
		if (outcome != BACKEND_OK && !(outcome == BACKEND_REJECTED && b->reason == REASON_KEY_IS_LOCK))
			return outcome;
		l->has_deleted |= outcome == BACKEND_OK;
		first += count;
		count = earlier(2 * count, l->found - first);
	}
	l->found = l->keys.len = 0;
	return BACKEND_OK;
}

/* --- Steps --- */

static void collect(void *visitor, struct wire_text key, struct wire_text json, const struct wire_value *value)
{
	struct listing *l = visitor;

	if (l->selects_type && redis_value_type(value->json) != l->type)
		return;
	if (l->kind == LISTING_FLUSHDB && l->found == PAGE_KEYS_MAX)
		return;
	l->found++;
	if (l->kind == LISTING_FLUSHDB) {
		buf_add(&l->keys, json.p, json.len);
		l->key_ends[l->found] = l->keys.len;
	} else if (l->kind != LISTING_DBSIZE) {
		resp_put_bulk(&l->keys, key);
	}
}

static void flush_database(struct listing *l, unsigned database)
{
	pages_release(&l->pages);
	pages_init(&l->pages, database, wire_text_of("*"));
	l->pages.deletes = true;
	l->found = l->keys.len = 0;
}

/* Lists one key of each database first, so that a client that lacks a right deletes nothing. */
static enum backend_outcome begin_flushall(struct listing *l, struct backend *b)
{
	enum backend_outcome outcome = BACKEND_OK;

	for (unsigned database = 0; database < REDIS_DATABASES && outcome == BACKEND_OK; database++) {
		flush_database(l, database);
		outcome = pages_next(&l->pages, b, 1, collect, l);
		if (!b->is_restricted)
			break;
	}
	flush_database(l, 0);
	l->has_checked_rights = true;
	return outcome;
}

enum backend_outcome listing_step(struct listing *l, struct backend *b)
{
	size_t limit = earlier(PAGE_KEYS_MAX, l->examined_max - l->pages.examined);
	enum backend_outcome outcome;

	if (l->pages.ended)
		return BACKEND_OK;
	if (l->flushes_all && !l->has_checked_rights)
		return begin_flushall(l, b);
	outcome = pages_next(&l->pages, b, limit, collect, l);
	if (outcome == BACKEND_OK && l->kind == LISTING_FLUSHDB)
		outcome = delete_page(l, b);
	if (l->flushes_all && l->pages.ended && l->pages.database + 1 < REDIS_DATABASES)
		flush_database(l, l->pages.database + 1);
	/* The reply will copy the keys. */
	if (outcome == BACKEND_OK && !allowance_take(l->keys.len))
		return backend_exceeds_allowance(b);
	if (outcome == BACKEND_OK && l->kind == LISTING_KEYS && l->keys.len > REDIS_REPLY_BYTES_MAX)
		return backend_fail(b, BACKEND_REJECTED, "the reply would be longer than %d MiB: use SCAN",
				    REDIS_REPLY_BYTES_MAX >> 20);
	return outcome != BACKEND_OK && l->has_deleted ? BACKEND_UNKNOWN : outcome;
}

bool listing_is_complete(const struct listing *l)
{
	if (l->kind == LISTING_SCAN && l->keys.len > REDIS_REPLY_BYTES_MAX / 2)
		return true;
	return l->pages.ended || l->pages.examined >= l->examined_max;
}

static void put_cursor(const struct listing *l, struct cursors *cursors, struct buf *out)
{
	struct wire_text after = { l->pages.after.at, l->pages.after.len };

	resp_put_decimal(out, l->pages.ended ? 0 : cursors_add(cursors, after));
}

void listing_put_reply(const struct listing *l, struct cursors *cursors, struct buf *out)
{
	if (l->kind == LISTING_FLUSHDB) {
		resp_put_status(out, "OK");
		return;
	}
	if (l->kind == LISTING_DBSIZE) {
		resp_put_integer(out, (int64_t)l->found);
		return;
	}
	if (l->kind == LISTING_SCAN) {
		resp_put_array(out, 2);
		put_cursor(l, cursors, out);
	}
	resp_put_array(out, l->found);
	buf_add(out, l->keys.at, l->keys.len);
}
