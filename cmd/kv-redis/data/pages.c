/* pages: see pages.h */
#include "cmd/kv-redis/data/pages.h"
#include "lib/base/json/canon.h"
#include "lib/base/json/text.h"
#include "lib/base/cli/value.h"
#include "cmd/kv-redis/data/encoding.h"
#include "cmd/kv-redis/protocol/limits.h"
#include "cmd/kv-redis/protocol/pattern.h"

/* A page ends early after this many steps of matching, so that other commands can run. */
enum { PAGE_STEPS = 1 << 22 };

static const char LAST_CHARACTER[] = "\xf4\x8f\xbf\xbf";

static struct wire_text text_of(const struct buf *b)
{
	return (struct wire_text){ b->at, b->len };
}

/* --- Ranges.  An older node can only list the keys after a given key, so each range needs a key just before it. --- */

/* The comma after a database's number sorts before the digits, and the bracket after them: 1, 10 to 15, 2, 3. */
static void put_key_before_database(struct buf *out, unsigned database)
{
	if (database % 10)
		buf_printf(out, "[\"db\",%u]", database - 1);
	else if (database)
		buf_printf(out, "[\"db\",%u,{}]", database / 10);
}

/* True if the prefix is UTF-8, also with its last byte decremented, and JSON escapes neither of these bytes. */
static bool has_predecessor(char *prefix, size_t len)
{
	char *last = &prefix[len - 1];
	bool is_valid;

	if ((unsigned char)*last <= '"' + 1 || *last == '\\' || *last == '\\' + 1 || !json_utf8(prefix, len))
		return false;
	--*last;
	is_valid = json_utf8(prefix, len);
	++*last;
	return is_valid;
}

static void init_string_range(struct key_range *range, unsigned database, struct wire_text pattern)
{
	struct buf literal = {};

	pattern_put_text_prefix(&literal, pattern);
	encoding_put_database(&range->prefix, database);
	wire_put_string(&range->prefix, literal.at, literal.len);
	range->prefix.len--;            /* the closing quote */
	while (literal.len && !has_predecessor(literal.at, literal.len))
		literal.len--;
	if (literal.len) {
		literal.at[literal.len - 1]--;
		buf_puts(&literal, LAST_CHARACTER);
		encoding_put_key(&range->before, database, text_of(&literal));
	} else {
		put_key_before_database(&range->before, database);
	}
	buf_release(&literal);
}

static void init_base64_range(struct key_range *range, unsigned database)
{
	encoding_put_database(&range->prefix, database);
	buf_puts(&range->prefix, "{\"base64\":\"");
	encoding_put_database(&range->before, database);
	buf_puts(&range->before, database ? "{\"base63\":0}]" : "{\"base63\":0}");
}

/* Returns a number below 0 for a key before the range, 0 for one within, and above 0 for one after it. */
static int compare_with_range(struct wire_text key, const struct key_range *range)
{
	int order;

	if (!key.len || (range->before.len && canon_order(key, text_of(&range->before)) <= 0))
		return -1;
	order = memcmp(key.p, range->prefix.at, earlier(key.len, range->prefix.len));
	return order ? order : -(key.len < range->prefix.len);
}

/* Returns the first range that does not end before this key, or nullptr. */
static const struct key_range *range_from(const struct pages *p, struct wire_text key)
{
	for (size_t i = 0; i < PAGES_RANGES; i++)
		if (compare_with_range(key, &p->ranges[i]) <= 0)
			return &p->ranges[i];
	return nullptr;
}

/* --- Pages --- */

void pages_init(struct pages *p, unsigned database, struct wire_text pattern)
{
	*p = (struct pages){ .database = database };
	(void)buf_room(&p->pattern, 1);
	(void)buf_room(&p->key, 1);
	buf_add(&p->pattern, pattern.p, pattern.len);
	init_string_range(&p->ranges[0], database, pattern);
	init_base64_range(&p->ranges[1], database);
}

void pages_release(struct pages *p)
{
	for (size_t i = 0; i < PAGES_RANGES; i++) {
		buf_release(&p->ranges[i].prefix);
		buf_release(&p->ranges[i].before);
	}
	buf_release(&p->pattern);
	buf_release(&p->after);
	buf_release(&p->key);
}

static enum backend_outcome request_page(const struct pages *p, struct backend *b, const struct key_range *range,
					 size_t limit)
{
	struct wire_text after = text_of(&p->after), before = text_of(&range->before);
	struct request *r = backend_begin(b, "list");

	if (!after.len || (before.len && canon_order(after, before) < 0))
		after = before;
	if (after.len)
		request_json(r, "after", after);
	request_number(r, "limit", limit);
	if (p->omits_prefix)
		return backend_query(b);
	buf_puts(request_field(r, "prefix"), "{\"json\":");
	wire_put_string(&r->members, range->prefix.at, range->prefix.len);
	buf_putc(&r->members, '}');
	/* The right to a prefix covers no binary keys. */
	request_flag(r, "if_allowed", range != p->ranges);
	request_flag(r, "outline", true);
	request_flag(r, "deletes", p->deletes);
	return backend_query(b);
}

/* Adds the steps of the match to *steps.  Returns false if the pattern is too costly for this key. */
static bool examine(struct pages *p, const struct wire_value item[2], int64_t *steps, pages_visit *visit, void *visitor)
{
	const struct key_range *range = range_from(p, item[0].json);
	int64_t steps_left = REDIS_KEY_MATCH_STEPS_MAX;
	enum pattern_result result;

	p->ended = !range;
	if (!range || compare_with_range(item[0].json, range))
		return true;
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

/* After its last page, a listing with a prefix continues in the next range. */
static void advance(struct pages *p, const struct key_range *range, struct wire_text last_key, bool was_last_page)
{
	if (was_last_page && !p->omits_prefix && range == p->ranges)
		last_key = text_of(&range[1].before);
	else
		p->ended |= was_last_page;
	p->after.len = 0;
	buf_add(&p->after, last_key.p, last_key.len);
}

enum backend_outcome pages_next(struct pages *p, struct backend *b, size_t limit, pages_visit *visit, void *visitor)
{
	const struct key_range *range = range_from(p, text_of(&p->after));
	struct wire_value item, more, key = { .kind = WIRE_ABSENT };
	enum backend_outcome outcome;
	struct wire_walk walk;
	int64_t steps = 0;

	p->ended = !range;
	if (p->ended)
		return BACKEND_OK;
	outcome = request_page(p, b, range, limit);
	if (outcome == BACKEND_REJECTED && !p->omits_prefix) {
		p->omits_prefix = true;
		outcome = request_page(p, b, range, limit);
	}
	if (outcome != BACKEND_OK)
		return outcome;
	if (!wire_walk_init(&walk, client_field(b->reply, "items").json))
		return backend_malformed(b);
	while (!p->ended && steps < PAGE_STEPS && wire_walk_next(&walk, &item)) {
		struct wire_value part[2];

		if (value_elements(item, part, 2) != 2)
			return backend_malformed(b);
		key = part[0];
		if (!examine(p, part, &steps, visit, visitor))
			return backend_fail(b, BACKEND_REJECTED, PATTERN_TOO_COSTLY_TEXT);
	}
	more = client_field(b->reply, "more");
	advance(p, range, key.json, (!wire_true(&more) && steps < PAGE_STEPS) || !key.kind);
	return BACKEND_OK;
}
