/*
 * edn: see edn.h.  Forms are read one after the other, with a stack of those that are open.
 *
 * Invariant: json ends behind the last form; what stands between two is written when the second begins.
 */
#include "lib/lincheck/history/edn.h"
#include "lib/base/err.h"
#include "lib/base/json/cursor.h"
#include "lib/base/json/text.h"
#include "lib/lincheck/history/texts.h"

#include <stdlib.h>

enum { DEPTH_MAX = 1000, KEEP_BYTES = 1 << 16 };

enum { BLANK = 1, ENDS = 2 };

/* What a character does outside of a string: a token goes on until one that is blank or ends it. */
static const unsigned char class[256] = {
	['\t'] = BLANK | ENDS, ['\n'] = BLANK | ENDS, ['\v'] = BLANK | ENDS, ['\f'] = BLANK | ENDS, ['\r'] = BLANK | ENDS,
	[' '] = BLANK | ENDS, [','] = BLANK | ENDS, [';'] = ENDS, ['"'] = ENDS, ['('] = ENDS, [')'] = ENDS, ['['] = ENDS, [']'] = ENDS,
	['{'] = ENDS, ['}'] = ENDS,
};

/* An open form. */
struct level {
	char close;
	bool map, set;
	unsigned skip;                  /* forms that a #_ takes out */
	size_t count;                   /* forms in it; of a map, keys and values */
	size_t start;                   /* of the last of them in json, with what stands before it */
	size_t begin;                   /* of itself */
};

struct reader {
	struct edn *edn;
	const char *start, *p, *end;
	bool whole;
	int depth;
	struct level level[DEPTH_MAX + 1];
};

enum step { DONE, MORE, WRONG };

void edn_release(struct edn *e)
{
	buf_release(&e->json);
}

static enum step wrong(struct reader *r, const char *what, const char *at)
{
	r->edn->error = what;
	r->edn->error_at = (size_t)(at - r->start);
	return WRONG;
}

size_t edn_blank(const char *text, size_t len, bool whole)
{
	const char *p = text, *end = text + len;

	while (p != end && (class[(unsigned char)*p] & BLANK || *p == ';')) {
		const char *newline = *p == ';' ? memchr(p, '\n', (size_t)(end - p)) : p;

		if (!newline)
			return whole ? len : (size_t)(p - text);
		p = newline + 1;
	}
	return (size_t)(p - text);
}

/* --- Between forms --- */

static void begin_form(struct reader *r)
{
	struct level *l = &r->level[r->depth];

	l->start = r->edn->json.len;
	if (l->count)
		buf_putc(&r->edn->json, l->map && l->count % 2 ? ':' : ',');
}

/* A map's key that is no string becomes the string of its text. */
static void make_name(struct buf *json, size_t at)
{
	size_t len = json->len - at;
	char *copy;

	if (json->at[at] == '"')
		return;
	copy = must_realloc(NULL, len);
	memcpy(copy, json->at + at, len);
	json->len = at;
	json->len += json_escape(copy, len, buf_room(json, 6 * len + 2));
	free(copy);
}

static void end_form(struct reader *r)
{
	struct level *l = &r->level[r->depth];

	if (l->skip) {
		l->skip--;
		r->edn->json.len = l->start;
		return;
	}
	if (l->map && l->count % 2 == 0)
		make_name(&r->edn->json, l->start + (l->count > 0));
	l->count++;
}

/* --- Forms that have forms --- */

static void sort_set(struct buf *json, const struct level *l)
{
	size_t len = json->len - l->begin, n = 0;
	struct wire_text *element;
	struct wire_value value;
	struct wire_walk walk;
	char *copy;

	if (l->count < 2)
		return;
	copy = must_realloc(NULL, len);
	element = must_realloc(NULL, l->count * sizeof(*element));
	memcpy(copy, json->at + l->begin, len);
	for (bool more = wire_walk_init(&walk, (struct wire_text){ copy, len }); more && n < l->count && wire_walk_next(&walk, &value);)
		element[n++] = value.json;
	qsort(element, n, sizeof(*element), texts_compare);
	json->len = l->begin + 1;
	for (size_t i = 0; i < n; i++) {
		if (i)
			buf_putc(json, ',');
		buf_add(json, element[i].p, element[i].len);
	}
	buf_putc(json, ']');
	free(element);
	free(copy);
}

static enum step open_form(struct reader *r, bool set)
{
	static const char closing[] = { ['('] = ')', ['['] = ']', ['{'] = '}' };
	char c = *r->p;

	if (r->depth == DEPTH_MAX)
		return wrong(r, "too many forms in each other", r->p);
	begin_form(r);
	r->depth++;
	r->level[r->depth] = (struct level){ .close = closing[(unsigned char)c], .map = c == '{' && !set, .set = set,
					     .begin = r->edn->json.len };
	buf_putc(&r->edn->json, r->level[r->depth].map ? '{' : '[');
	r->p++;
	return DONE;
}

static enum step close_form(struct reader *r)
{
	const struct level *l = &r->level[r->depth];

	if (!r->depth || *r->p != l->close)
		return wrong(r, "a bracket that closes nothing", r->p);
	if (l->skip)
		return wrong(r, "nothing after a #_", r->p);
	if (l->map && l->count % 2)
		return wrong(r, "a map with a key that has no value", r->p);
	buf_putc(&r->edn->json, l->map ? '}' : ']');
	if (l->set)
		sort_set(&r->edn->json, l);
	r->p++;
	r->depth--;
	end_form(r);
	return DONE;
}

/* --- Strings --- */

/* Beyond the escape at p, which is as in JSON, or octal as Java has it. */
static const char *put_escape(struct buf *json, const char *p, const char *end)
{
	unsigned byte = 0;
	int digits = 0;

	if (!strchr("01234567'", p[1])) {
		buf_add(json, p, 2);
		return p + 2;
	}
	if (p[1] == '\'') {
		buf_putc(json, '\'');
		return p + 2;
	}
	for (p++; p != end && digits < 3 && *p >= '0' && *p <= '7'; p++, digits++)
		byte = byte * 8 + (unsigned)(*p - '0');
	buf_printf(json, "\\u%04x", byte & 0xff);
	return p;
}

static enum step read_string(struct reader *r)
{
	struct buf *json = &r->edn->json;
	const char *p = r->p + 1, *plain = p;

	begin_form(r);
	buf_putc(json, '"');
	for (; p != r->end && *p != '"'; plain = p) {
		while (p != r->end && *p != '"' && *p != '\\' && (unsigned char)*p >= ' ')
			p++;
		buf_add(json, plain, (size_t)(p - plain));
		if (p == r->end || *p == '"')
			break;
		if (*p != '\\') {
			buf_printf(json, "\\u%04x", (unsigned char)*p++);
			continue;
		}
		if (r->end - p < 5 && !r->whole)
			return MORE;
		if (r->end - p < 2)
			break;
		p = put_escape(json, p, r->end);
	}
	if (p == r->end)
		return r->whole ? wrong(r, "a string that does not end", r->p) : MORE;
	buf_putc(json, '"');
	r->p = p + 1;
	end_form(r);
	return DONE;
}

/* --- Words --- */

static void put_string(struct buf *json, const char *s, size_t len)
{
	char *to = buf_room(json, 6 * len + 2);
	size_t i = 0;

	/* Most are words that need no escapes. */
	*to = '"';
	while (i < len && (unsigned char)s[i] > ' ' && s[i] != '\\' && s[i] != '"') {
		to[i + 1] = s[i];
		i++;
	}
	if (i == len)
		to[i + 1] = '"';
	json->len += i == len ? len + 2 : json_escape(s, len, to);
}

/* \newline, \u0041, \a */
static void put_character(struct buf *json, const char *s, size_t len)
{
	static const struct { const char *name, *json; } names[] = {
		{ "newline", "\\n" }, { "space", " " }, { "tab", "\\t" }, { "return", "\\r" }, { "backspace", "\\b" }, { "formfeed", "\\f" },
	};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (wire_text_is((struct wire_text){ s, len }, names[i].name)) {
			buf_printf(json, "\"%s\"", names[i].json);
			return;
		}
	if (len == 5 && *s == 'u')
		buf_printf(json, "\"\\%.5s\"", s);
	else
		put_string(json, s, len);
}

static bool is_digit(char c)
{
	return c >= '0' && c <= '9';
}

static const char *digits_end(const char *p, const char *end)
{
	while (p != end && is_digit(*p))
		p++;
	return p;
}

/* False: it is no number. */
static bool put_number(struct buf *json, const char *s, size_t len)
{
	const char *end = s + len, *first = s + (*s == '+' || *s == '-'), *p = digits_end(first, end), *mark;

	if (p == first || (*first == '0' && p > first + 1))
		return false;
	if (p != end && *p == '/') {
		mark = digits_end(p + 1, end);
		if (mark != end || mark == p + 1)
			return false;
		put_string(json, s, len);
		return true;
	}
	s += *s == '+';
	if (p != end && *p == '.') {
		mark = digits_end(p + 1, end);
		buf_add(json, s, (size_t)((mark == p + 1 ? p : mark) - s));
		buf_puts(json, mark == p + 1 ? ".0" : "");
		p = s = mark;
	}
	if (p != end && (*p == 'e' || *p == 'E')) {
		mark = p + 1 + (p + 1 != end && (p[1] == '+' || p[1] == '-'));
		p = digits_end(mark, end);
		if (p == mark)
			return false;
	}
	buf_add(json, s, (size_t)(p - s));
	return p == end || ((*p == 'N' || *p == 'M') && p + 1 == end);
}

static enum step read_word(struct reader *r)
{
	struct buf *json = &r->edn->json;
	const char *s = r->p, *p = s + (*s == '\\');
	struct wire_text word;

	/* A character may be one that else ends a word. */
	p += p != r->end;
	while (p != r->end && !(class[(unsigned char)*p] & ENDS))
		p++;
	if (p == r->end && !r->whole)
		return MORE;
	word = (struct wire_text){ s, (size_t)(p - s) };
	begin_form(r);
	if (*s == ':' || *s == '\\') {
		if (word.len == 1)
			return wrong(r, "a colon or backslash alone", s);
		if (*s == ':')
			put_string(json, s + 1, word.len - 1);
		else
			put_character(json, s + 1, word.len - 1);
	} else if (is_digit(*s) || ((*s == '-' || *s == '+') && word.len > 1 && is_digit(s[1]))) {
		if (!put_number(json, s, word.len))
			return wrong(r, "no number that EDN has", s);
	} else if (wire_text_is(word, "nil")) {
		buf_puts(json, "null");
	} else if (wire_text_is(word, "true") || wire_text_is(word, "false")) {
		buf_add(json, s, word.len);
	} else {
		put_string(json, s, word.len);
	}
	r->p = p;
	end_form(r);
	return DONE;
}

/* #{set}, #_skipped, ##Inf, and a tag, which goes. */
static enum step read_dispatch(struct reader *r)
{
	if (r->end - r->p < 2)
		return r->whole ? wrong(r, "a # alone", r->p) : MORE;
	r->p++;
	if (*r->p == '{')
		return open_form(r, true);
	if (*r->p == '_') {
		r->level[r->depth].skip++;
		r->p++;
		return DONE;
	}
	if (*r->p == '#') {
		r->p++;
		return r->p == r->end ? MORE : read_word(r);
	}
	if (class[(unsigned char)*r->p] & ENDS)
		return wrong(r, "a # before what has none", r->p);
	while (r->p != r->end && !(class[(unsigned char)*r->p] & ENDS))
		r->p++;
	return r->p == r->end && !r->whole ? MORE : DONE;
}

/* --- */

static enum step read_next(struct reader *r)
{
	while (r->p != r->end && class[(unsigned char)*r->p] & BLANK)
		r->p++;
	if (r->p != r->end && *r->p == ';')
		r->p += edn_blank(r->p, (size_t)(r->end - r->p), r->whole);
	if (r->p == r->end || *r->p == ';')
		return r->whole ? wrong(r, "it ends before what it opened does", r->end) : MORE;
	switch (*r->p) {
	case '(':
	case '[':
	case '{':
		return open_form(r, false);
	case ')':
	case ']':
	case '}':
		return close_form(r);
	case '"':
		return read_string(r);
	case '#':
		return read_dispatch(r);
	default:
		return read_word(r);
	}
}

long edn_read(struct edn *e, const char *text, size_t len, bool whole)
{
	struct reader r;
	enum step step = DONE;

	r.edn = e;
	r.start = r.p = text;
	r.end = text + len;
	r.whole = whole;
	r.depth = 0;
	r.level[0] = (struct level){ .count = 0 };
	buf_clear(&e->json, KEEP_BYTES);
	while (step == DONE && !r.level[0].count)
		step = read_next(&r);
	return step == DONE ? r.p - text : step == MORE ? 0 : -1;
}
