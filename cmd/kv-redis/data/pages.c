/* pages: see pages.h */
#include "cmd/kv-redis/data/pages.h"
#include "lib/base/cli/value.h"
#include "cmd/kv-redis/data/encoding.h"
#include "cmd/kv-redis/protocol/limits.h"
#include "cmd/kv-redis/protocol/pattern.h"

/* A page ends early after this many steps of matching, so that other commands can run. */
enum { PAGE_STEPS = 1 << 22 };

static struct wire_text text_of(const struct buf *b)
{
	return (struct wire_text){ b->at, b->len };
}

/* --- Ranges --- */

static void put_strings_prefix(struct buf *out, unsigned database, struct wire_text pattern)
{
	struct buf literal = {};

	pattern_put_text_prefix(&literal, pattern);
	encoding_put_database(out, database);
	wire_put_string(out, literal.at, literal.len);
	out->len--;                     /* the closing quote */
	buf_release(&literal);
}

static void put_base64_prefix(struct buf *out, unsigned database)
{
	encoding_put_database(out, database);
	buf_puts(out, "{\"base64\":\"");
}

/* Appends a key that sorts after the database's strings, and before its base64 objects. */
static void put_key_between_ranges(struct buf *out, unsigned database)
{
	encoding_put_database(out, database);
	buf_puts(out, database ? "{\"base63\":0}]" : "{\"base63\":0}");
}

/* Returns the prefix of the first range that does not end before the last key examined, or nullptr. */
static const struct buf *current_prefix(const struct pages *p)
{
	if (!p->after.len)
		return p->prefixes;
	for (const struct buf *prefix = p->prefixes; prefix < p->prefixes + PAGES_RANGES; prefix++)
		if (memcmp(p->after.at, prefix->at, earlier(p->after.len, prefix->len)) <= 0)
			return prefix;
	return nullptr;
}

/* --- Pages --- */

void pages_init(struct pages *p, unsigned database, struct wire_text pattern)
{
	*p = (struct pages){ .database = database };
	(void)buf_room(&p->pattern, 1);
	(void)buf_room(&p->key, 1);
	buf_add(&p->pattern, pattern.p, pattern.len);
	put_strings_prefix(&p->prefixes[0], database, pattern);
	put_base64_prefix(&p->prefixes[1], database);
}

void pages_release(struct pages *p)
{
	for (size_t i = 0; i < PAGES_RANGES; i++)
		buf_release(&p->prefixes[i]);
	buf_release(&p->pattern);
	buf_release(&p->after);
	buf_release(&p->key);
}

static enum backend_outcome request_page(const struct pages *p, struct backend *b, const struct buf *prefix, size_t limit)
{
	struct request *r = backend_begin(b, "list");

	if (p->after.len)
		request_json(r, "after", text_of(&p->after));
	request_number(r, "limit", limit);
	buf_puts(request_field(r, "prefix"), "{\"json\":");
	wire_put_string(&r->members, prefix->at, prefix->len);
	buf_putc(&r->members, '}');
	/* The right to a prefix covers no binary keys. */
	request_flag(r, "if_allowed", prefix != p->prefixes);
	request_flag(r, "outline", true);
	request_flag(r, "deletes", p->deletes);
	return backend_query(b);
}

/* Adds the steps of the match to *steps.  Returns false if the pattern is too costly for this key. */
static bool examine(struct pages *p, const struct wire_value item[2], int64_t *steps, pages_visit *visit, void *visitor)
{
	int64_t steps_left = REDIS_KEY_MATCH_STEPS_MAX;
	enum pattern_result result;

	p->examined++;
	p->key.len = 0;
	if (!encoding_decode_key(&p->key, p->database, item[0]))
		return true;
	result = pattern_match(text_of(&p->pattern), text_of(&p->key), &steps_left);
	*steps += REDIS_KEY_MATCH_STEPS_MAX - steps_left;
	if (result == PATTERN_MATCHES)
		visit(visitor, text_of(&p->key), item[0].json, &item[1]);
	return result != PATTERN_TOO_COSTLY;
}

/* After the last page of the strings, the listing continues with the base64 objects. */
static void advance(struct pages *p, const struct buf *prefix, struct wire_text last_key, bool was_last_page)
{
	p->after.len = 0;
	if (!was_last_page)
		buf_add(&p->after, last_key.p, last_key.len);
	else if (prefix == p->prefixes)
		put_key_between_ranges(&p->after, p->database);
	else
		p->ended = true;
}

enum backend_outcome pages_next(struct pages *p, struct backend *b, size_t limit, pages_visit *visit, void *visitor)
{
	const struct buf *prefix = current_prefix(p);
	struct wire_value item, more, key = { .kind = WIRE_ABSENT };
	enum backend_outcome outcome;
	struct wire_walk walk;
	int64_t steps = 0;

	p->ended = !prefix;
	if (p->ended)
		return BACKEND_OK;
	outcome = request_page(p, b, prefix, limit);
	if (outcome != BACKEND_OK)
		return outcome;
	if (!wire_walk_init(&walk, client_field(b->reply, "items").json))
		return backend_malformed(b);
	while (steps < PAGE_STEPS && wire_walk_next(&walk, &item)) {
		struct wire_value part[2];

		if (value_elements(item, part, 2) != 2)
			return backend_malformed(b);
		key = part[0];
		if (!examine(p, part, &steps, visit, visitor))
			return backend_fail(b, BACKEND_REJECTED, PATTERN_TOO_COSTLY_TEXT);
	}
	more = client_field(b->reply, "more");
	advance(p, prefix, key.json, (!wire_true(&more) && steps < PAGE_STEPS) || !key.kind);
	return BACKEND_OK;
}
