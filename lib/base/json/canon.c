/*
 * The canonical form is written from left to right, with a stack of open containers in place of
 * recursion.  Where each member of the open objects begins is kept, so that an object is put in order when it
 * closes.
 *
 * Invariant: what is written of a closed container is its canonical form.
 */
#include "lib/base/json/canon.h"
#include "lib/base/json/scan.h"
#include "lib/base/json/text.h"

#include <assert.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

/* A member in the output. */
struct member {
	size_t at, len;
	size_t name_len;        /* of its beginning, quotes included */
};

struct canon {
	struct buf *out;
	struct buf members;     /* struct member: of all open objects, those of an inner one after those around it */
	struct buf scratch;
	size_t depth;
	struct {
		size_t first;   /* where its members begin, in bytes of `members` */
		bool object;
	} level[JSON_DEPTH_MAX];
};

/* --- Scalars --- */

static void add_string(struct canon *c, const char *p, size_t len)
{
	struct json_text text = { .p = p + 1, .end = p + len - 1, .escaped = true };
	int byte;

	if (!memchr(p, '\\', len)) {
		buf_add(c->out, p, len);
		return;
	}
	buf_clear(&c->scratch, len);
	while ((byte = json_text_next(&text)) >= 0)
		buf_putc(&c->scratch, (char)byte);
	wire_put_string(c->out, c->scratch.at, c->scratch.len);
}

static void add_real(struct canon *c, const char *p, size_t len)
{
	char digits[32];
	int precision = 15, n;
	double x;

	buf_clear(&c->scratch, len + 1);
	buf_add(&c->scratch, p, len);
	buf_putc(&c->scratch, '\0');
	x = strtod(c->scratch.at, NULL);
	if (!isfinite(x)) {
		buf_add(c->out, p, len);
		return;
	}
	if (x == 0)
		x = 0;          /* -0.0 equals it */
	do
		n = snprintf(digits, sizeof(digits), "%.*g", precision, x);
	while (precision++ < 17 && strtod(digits, NULL) != x);
	buf_add(c->out, digits, (size_t)n);
	if (!strpbrk(digits, ".e"))
		buf_puts(c->out, ".0");
}

static void add_number(struct canon *c, const char *p, size_t len)
{
	struct wire_text number = { .p = p, .len = len };

	if (canon_is_plain(number))
		buf_add(c->out, p, len);
	else if (len == 2 && p[0] == '-' && p[1] == '0')
		buf_putc(c->out, '0');
	else
		add_real(c, p, len);
}

/* --- Containers --- */

static struct member *newest_member(struct canon *c)
{
	return (struct member *)(void *)(c->members.at + c->members.len) - 1;
}

static void begin_member(struct canon *c, const char *name, size_t len)
{
	struct member member = { .at = c->out->len };

	add_string(c, name, len);
	member.name_len = c->out->len - member.at;
	buf_add(&c->members, &member, sizeof(member));
}

static void end_member(struct canon *c)
{
	struct member *member = newest_member(c);

	member->len = c->out->len - member->at;
}

static int member_order(const void *va, const void *vb, void *text)
{
	const struct member *a = va, *b = vb;
	const char *out = text;

	return canon_order((struct wire_text){ .p = out + a->at, .len = a->name_len },
			   (struct wire_text){ .p = out + b->at, .len = b->name_len });
}

static void sort_members(struct canon *c, struct member *member, size_t count)
{
	size_t at = member[0].at, i = 1;

	while (i < count && member_order(&member[i - 1], &member[i], c->out->at) < 0)
		i++;
	if (i == count)
		return;
	qsort_r(member, count, sizeof(*member), member_order, c->out->at);
	buf_clear(&c->scratch, c->out->len - at);
	for (i = 0; i < count; i++) {
		buf_add(&c->scratch, c->out->at + member[i].at, member[i].len);
		buf_putc(&c->scratch, ',');
	}
	assert(c->scratch.len - 1 == c->out->len - at);
	memcpy(c->out->at + at, c->scratch.at, c->scratch.len - 1);
}

static void open_container(struct canon *c, bool object)
{
	assert(c->depth < JSON_DEPTH_MAX);
	c->level[c->depth].object = object;
	c->level[c->depth].first = c->members.len;
	c->depth++;
}

static void close_container(struct canon *c)
{
	size_t first = c->level[--c->depth].first;

	if (first == c->members.len)
		return;
	end_member(c);
	sort_members(c, (struct member *)(void *)(c->members.at + first),
		     (c->members.len - first) / sizeof(struct member));
	c->members.len = first;
}

/* *name: it is a member's name if it is a string. */
static void add_scalar(struct canon *c, const struct wire_value *scalar, bool *name)
{
	if (scalar->kind == WIRE_NUMBER)
		add_number(c, scalar->json.p, scalar->json.len);
	else if (scalar->kind != WIRE_STRING)
		buf_add(c->out, scalar->json.p, scalar->json.len);
	else if (*name)
		begin_member(c, scalar->json.p, scalar->json.len);
	else
		add_string(c, scalar->json.p, scalar->json.len);
	*name = false;
}

static void add_mark(struct canon *c, char mark, bool *name)
{
	bool in_object = c->depth && c->level[c->depth - 1].object;

	switch (mark) {
	case '{':
	case '[':
		open_container(c, mark == '{');
		*name = mark == '{';
		break;
	case '}':
	case ']':
		close_container(c);
		*name = false;
		break;
	case ',':
		if (in_object)
			end_member(c);
		*name = in_object;
		break;
	}
	buf_putc(c->out, mark);
}

void canon_add(struct buf *out, struct wire_text json)
{
	struct canon c;
	struct wire_walk w = { json.p, json.p + json.len };
	struct wire_value scalar;
	bool name = false;

	c.out = out;
	c.members = c.scratch = (struct buf){ 0 };
	c.depth = 0;
	while (!wire_walk_ended(&w)) {
		if ((unsigned char)*w.p <= ' ') {
			w.p++;
		} else if (strchr("{}[],:", *w.p)) {
			add_mark(&c, *w.p++, &name);
		} else {
			bool taken = wire_take_scalar(&w, &scalar);

			assert(taken);
			add_scalar(&c, &scalar, &name);
		}
	}
	assert(!c.depth);
	buf_release(&c.members);
	buf_release(&c.scratch);
}

/* --- Questions --- */

bool canon_is(struct wire_text json)
{
	struct buf scratch = { 0 };
	bool same = wire_text_equal(canon(json, &scratch), json);

	buf_release(&scratch);
	return same;
}

/*
 * True if every spelling of the value is longer than `limit` bytes.  Each spelling has the same brackets, commas, colons
 * and quotes, and at least one byte for each character of a string.  So this counts only those, and stops at the limit.
 */
static bool is_surely_longer(struct wire_text json, size_t limit)
{
	bool in_string = false;
	size_t least = 0;

	if (json.len <= limit)
		return false;
	for (const char *p = json.p; p < json.p + json.len && least <= limit; p++) {
		least += in_string || *p == '"' || *p == ',' || *p == ':' || *p == '[' || *p == ']' || *p == '{' || *p == '}';
		if (*p == '"')
			in_string = !in_string;
		else if (*p == '\\')
			p += p[1] == 'u' ? 5 : 1;
	}
	return least > limit;
}

bool canon_equal(struct wire_text a, struct wire_text b)
{
	struct buf a_canon = { 0 }, b_canon = { 0 };
	bool equal;

	if (wire_text_equal(a, b))
		return true;
	if (is_surely_longer(a, b.len) || is_surely_longer(b, a.len))
		return false;
	if (canon_is_plain(a) && canon_is_plain(b))
		return false;
	equal = wire_text_equal(canon(a, &a_canon), canon(b, &b_canon));
	buf_release(&a_canon);
	buf_release(&b_canon);
	return equal;
}

bool canon_stem(const struct wire_value *prefix, struct wire_text *stem, struct buf *scratch)
{
	struct wire_value text;

	*stem = wire_text_of("");
	if (prefix->kind == WIRE_STRING && prefix->json.len > 2) {
		*stem = canon(prefix->json, scratch);
		stem->len--;
	}
	if (prefix->kind == WIRE_STRING || prefix->kind == WIRE_ABSENT)
		return true;
	if (*prefix->json.p != '{')
		return false;
	wire_fields((const char *const[]){ "json", NULL }, prefix->json, &text);
	if (text.kind != WIRE_STRING)
		return false;
	scratch->len = wire_decode(&text, buf_room(scratch, text.json.len));
	buf_putc(scratch, '"');
	*stem = (struct wire_text){ scratch->at, scratch->len - 1 };
	return true;
}
