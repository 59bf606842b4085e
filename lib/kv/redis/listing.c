/* listing: see listing.h */
#include "lib/kv/redis/listing.h"
#include "lib/base/err.h"
#include "lib/base/json/answer.h"
#include "lib/core/kit/digits.h"
#include "lib/kv/redis/encoding.h"
#include "lib/kv/redis/pages.h"

#include <stdlib.h>

/* A page includes values, and may extend into other databases.  So pages start small, and grow with the keys found. */
enum { FIRST_PAGE_KEYS = 16, PAGE_GROWTH = 3, PAGE_KEYS_MAX = REDIS_BATCH_OPERATIONS, SCAN_COUNT = 10 };

struct listing {
	enum listing_kind { LISTING_KEYS, LISTING_SCAN, LISTING_DBSIZE, LISTING_FLUSHDB } kind;
	struct pages pages;
	size_t examined_max;            /* SCAN's COUNT */
	bool omits_strings, omits_hashes;       /* SCAN's TYPE */
	size_t steps, found;
	struct buf keys;                /* KEYS and SCAN: the reply's elements.  FLUSHDB: the page's keys as JSON. */
	size_t key_ends[PAGE_KEYS_MAX + 1];     /* FLUSHDB: key i is between the offsets i and i + 1 */
	bool has_deleted;
};

/* --- Arguments --- */

static void select_type(struct listing *l, struct wire_text type)
{
	l->omits_strings = !resp_is_word(type, "string");
	l->omits_hashes = !resp_is_word(type, "hash");
}

/* Returns NULL, or the error. */
static const char *parse_scan_options(struct listing *l, const struct call *c, struct wire_text *pattern)
{
	int64_t count = SCAN_COUNT;

	for (size_t i = 2; i < c->argc; i += 2) {
		if (i + 1 == c->argc)
			return RESP_SYNTAX_ERROR;
		if (resp_is_word(c->argv[i], "match"))
			*pattern = c->argv[i + 1];
		else if (resp_is_word(c->argv[i], "type"))
			select_type(l, c->argv[i + 1]);
		else if (!resp_is_word(c->argv[i], "count"))
			return RESP_SYNTAX_ERROR;
		else if (!resp_parse_integer(c->argv[i + 1], &count))
			return RESP_NOT_INTEGER;
		if (count < 1)
			return RESP_SYNTAX_ERROR;
	}
	l->examined_max = earlier((uint64_t)count, SIZE_MAX);
	return NULL;
}

static const char *begin_pages(struct listing *l, const struct call *c, struct wire_text pattern)
{
	if (pattern.len > REDIS_KEY_BYTES_MAX)
		return "ERR the pattern is longer than any key";
	pages_init(&l->pages, c->state->database, pattern);
	l->pages.deletes = l->kind == LISTING_FLUSHDB;
	return NULL;
}

static const char *begin_scan(struct listing *l, const struct call *c, struct cursors *cursors)
{
	struct wire_text pattern = wire_text_of("*"), cursor = c->argv[1];
	const char *error;
	uint64_t number;

	if (digits_read(cursor.p, cursor.p + cursor.len, &number) != cursor.p + cursor.len)
		return "ERR invalid cursor";
	error = parse_scan_options(l, c, &pattern);
	if (!error)
		error = begin_pages(l, c, pattern);
	if (error)
		return error;
	if (number && !cursors_find(cursors, number, &l->pages.after))
		return "ERR invalid cursor: it has expired, or belongs to another kv-redis process";
	l->pages.ended = l->omits_strings && l->omits_hashes;
	return NULL;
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
	return NULL;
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
		if (outcome != BACKEND_OK && !(outcome == BACKEND_REJECTED && strstr(b->why, ANSWER_LOCK)))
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

	if ((l->omits_strings || l->omits_hashes) && encoding_is_hash(value) == l->omits_hashes)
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

enum backend_outcome listing_step(struct listing *l, struct backend *b)
{
	size_t limit = earlier(FIRST_PAGE_KEYS + PAGE_GROWTH * l->pages.examined + l->steps++, PAGE_KEYS_MAX);
	enum backend_outcome outcome;

	if (l->pages.ended)
		return BACKEND_OK;
	outcome = pages_next(&l->pages, b, earlier(limit, l->examined_max - l->pages.examined), collect, l);
	if (outcome == BACKEND_OK && l->kind == LISTING_FLUSHDB)
		outcome = delete_page(l, b);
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
