/*
 * edn: see edn.h.  Forms are read in one pass, with a stack of the open forms.
 *
 * Invariant: json ends after the last form.  A separator is written when the next form starts.
 */
#include "cmd/lincheck/history/edn.h"
#include "lib/base/cli/date.h"
#include "lib/base/err.h"
#include "lib/base/json/canon.h"
#include "lib/base/json/cursor.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <time.h>

#define DIGITS "0123456789"

enum { DEPTH_MAX = 1000, KEY_BYTES_MAX = 1 << 20, KEEP_BYTES = 1 << 16 };

enum { ENDS = 1, BLANK = 2, SPACE = ENDS | BLANK };

/* Outside a string, ENDS characters end a word, and BLANK characters are skipped between forms. */
static const unsigned char class[256] = {
	['\t'] = SPACE, ['\n'] = SPACE, ['\v'] = SPACE, ['\f'] = SPACE, ['\r'] = SPACE, [' '] = SPACE, [','] = SPACE,
	[';'] = SPACE, ['"'] = ENDS, ['('] = ENDS, [')'] = ENDS, ['['] = ENDS, [']'] = ENDS, ['{'] = ENDS, ['}'] = ENDS,
};

/* The types that become JSON strings. */
enum type { STRING, KEYWORD, SYMBOL, CHARACTER, NUMBER, REGEX, INSTANT, UUID, KEY, TAG, TYPES };

/* A TAGGED or DISCARDED form has no bracket: it ends with the one form that follows its prefix. */
enum form { SEQUENCE, SET, MAP, TAGGED, DISCARDED };

/* An open form. */
struct level {
	enum form form;
	char close;
	bool nested, compared;          /* it is inside a collection; its next form is part of a compared value */
	bool wrapped;                   /* its JSON is {"#tag":form} */
	struct wire_text tag;           /* with the #; a collection has the tag that precedes it */
	size_t count;                   /* forms in it; of a map, keys and values */
	size_t begin, last;             /* offsets in json: of itself, and of its last form */
};

struct reader {
	struct edn *edn;
	const char *start, *p, *end;
	bool whole;
	struct level *top;
	struct level level[DEPTH_MAX + 1];
};

enum step { DONE, MORE, WRONG };

void edn_release(struct edn *e)
{
	buf_release(&e->json);
	buf_release(&e->scratch);
	buf_release(&e->types);
	memory_release(&e->memory);
}

static enum step wrong(struct reader *r, const char *what, const char *at)
{
	r->edn->error = what;
	r->edn->error_at = (size_t)(at - r->start);
	return WRONG;
}

/* --- Equality --- */

/* Moves the JSON from `at` on to the scratch buffer, in canonical form.  Invalid JSON stays invalid. */
static struct wire_text cut(struct edn *e, size_t at)
{
	struct wire_text text = { e->json.at + at, e->json.len - at };
	struct json_scan why;

	buf_clear(&e->scratch, KEEP_BYTES);
	if (!canon_is_plain(text) && wire_alone(text.p, text.len, &why).kind)
		canon_add(&e->scratch, text);
	else
		buf_add(&e->scratch, text.p, text.len);
	buf_putc(&e->scratch, '\0');
	e->json.len = at;
	return (struct wire_text){ e->scratch.at, e->scratch.len - 1 };
}

/* Keeps :a and "a" apart.  The first type that uses the JSON string at `at` keeps it, and others get a suffix. */
static enum step distinguish(struct reader *r, size_t at, enum type type)
{
	static const char *const name[] = { "string", "keyword", "symbol", "character", "number", "regex", "inst",
					    "uuid", "key", "tag" };
	struct edn *e = r->edn;
	struct wire_text text;

	if (!r->top->compared)
		return DONE;
	if (!e->names.memory)
		texts_init(&e->names, &e->memory);
	text = cut(e, at);
	buf_add(&e->json, text.p, text.len);
	for (unsigned char owner = type;; owner += TYPES) {
		uint32_t n = texts_number(&e->names, (struct wire_text){ e->json.at + at, e->json.len - at });

		if (!n)
			return wrong(r, nullptr, r->p);
		if (n > e->types.len)
			buf_putc(&e->types, (char)owner);
		if (e->types.at[n - 1] == (char)owner)
			return DONE;
		e->json.len--;
		buf_printf(&e->json, " (%s)\"", name[type]);
	}
}

static void sort_set(struct edn *e, const struct level *l)
{
	struct wire_text *element = must_calloc(l->count, sizeof(*element));
	struct wire_value value;
	struct wire_walk walk;
	size_t n = 0;

	wire_walk_init(&walk, cut(e, l->begin));
	while (n < l->count && wire_walk_next(&walk, &value))
		element[n++] = value.json;
	qsort(element, n, sizeof(*element), texts_compare);
	for (size_t i = 0; i < n; i++) {
		buf_putc(&e->json, i ? ',' : '[');
		buf_add(&e->json, element[i].p, element[i].len);
	}
	buf_putc(&e->json, ']');
	free(element);
}

/* --- Forms --- */

static void begin_form(struct reader *r)
{
	if (r->top->count)
		buf_putc(&r->edn->json, r->top->form == MAP && r->top->count % 2 ? ':' : ',');
	r->top->last = r->edn->json.len;
}

/* No verdict depends on such a map, so it becomes {} and its content cannot cause an error. */
static bool is_ignored(const struct level *l)
{
	return l->form == MAP && l->nested && !l->compared;
}

/* A key that is not a string becomes the string of its JSON, whose escapes double with each key around it. */
static enum step end_key(struct reader *r, struct level *l)
{
	struct wire_text key = { r->edn->json.at + l->last, r->edn->json.len - l->last };

	if (!l->nested && !r->edn->compared)
		l->compared = wire_text_is(key, "\"value\"") || wire_text_is(key, "\"key\"") ||
			      wire_text_is(key, "\"found\"");
	if (*key.p == '"' || is_ignored(l))
		return DONE;
	if (key.len > KEY_BYTES_MAX)
		return wrong(r, "a map key is longer than 1048576 bytes as JSON", r->p);
	key = cut(r->edn, l->last);
	wire_put_string(&r->edn->json, key.p, key.len);
	return distinguish(r, l->last, KEY);
}

static enum step end_form(struct reader *r)
{
	for (; r->top->form == TAGGED; r->top--)
		buf_puts(&r->edn->json, r->top->wrapped ? "}" : "");
	if (r->top->form == DISCARDED) {
		r->edn->json.len = r->top->begin;
		r->top--;
		return DONE;
	}
	if (r->top->count++ % 2 == 0 && r->top->form == MAP)
		return end_key(r, r->top);
	r->top->compared &= r->top->nested || r->edn->compared;
	return DONE;
}

/* Ends a form whose JSON is a string. */
static enum step end_text(struct reader *r, enum type type)
{
	return distinguish(r, r->top->last, type) == DONE ? end_form(r) : WRONG;
}

/* Opens a form and skips its prefix of `len` bytes. */
static enum step push(struct reader *r, enum form form, size_t len)
{
	const struct level *l = r->top;

	if (l == r->level + DEPTH_MAX)
		return wrong(r, "forms are nested more than 1000 deep", r->p);
	if (form != DISCARDED)
		begin_form(r);
	*++r->top = (struct level){ .form = form, .nested = l->nested || l->close, .begin = r->edn->json.len,
				    .compared = l->compared && form != DISCARDED,
				    .tag = l->form == TAGGED ? l->tag : (struct wire_text){ "", 0 } };
	r->p += len;
	return DONE;
}

static bool is_namespace(struct wire_text tag)
{
	return tag.len > 2 && tag.p[1] == ':';
}

static enum step open_tag(struct reader *r, struct wire_text tag, size_t len)
{
	bool plain = wire_text_is(tag, "#set") ? r->edn->arrays : r->edn->plain;
	enum step step = push(r, TAGGED, len);

	r->top->tag = tag;
	if (step != DONE || !r->top->compared || plain || is_namespace(tag) || wire_text_is(tag, "#inst") ||
	    wire_text_is(tag, "#uuid"))
		return step;
	r->top->wrapped = true;
	buf_putc(&r->edn->json, '{');
	wire_put_string(&r->edn->json, tag.p, tag.len);
	step = distinguish(r, r->top->begin + 1, TAG);
	buf_putc(&r->edn->json, ':');
	return step;
}

static enum step open_form(struct reader *r, enum form form, char close)
{
	if (push(r, form, 1) != DONE)
		return WRONG;
	r->top->close = close;
	buf_putc(&r->edn->json, form == MAP ? '{' : '[');
	return DONE;
}

static enum step close_form(struct reader *r)
{
	const struct level *l = r->top;

	if (!l->close || *r->p != l->close)
		return wrong(r, l->form == TAGGED || l->form == DISCARDED ? "no form follows a tag, #_ or ^" : "unmatched bracket",
			     r->p);
	if (is_ignored(l))
		r->edn->json.len = l->begin + 1;
	else if (l->form == MAP && l->count % 2)
		return wrong(r, "a map has a key without a value", r->p);
	buf_putc(&r->edn->json, l->form == MAP ? '}' : ']');
	if (l->form == SET && l->count > 1)
		sort_set(r->edn, l);
	r->p++;
	r->top--;
	return end_form(r);
}

/* --- Strings --- */

/* Converts the escape at p, which is one of JSON's or Java's, and returns its end. */
static const char *put_escape(struct buf *json, const char *p, const char *end)
{
	const char *digit = p + 1;
	unsigned byte = 0;

	for (; digit != end && digit < p + 4 && *digit >= '0' && *digit <= '7'; digit++)
		byte = byte * 8 + (unsigned)(*digit - '0');
	if (digit > p + 1) {
		buf_printf(json, "\\u%04x", byte & 0xff);
		return digit;
	}
	buf_add(json, p + (p[1] == '\''), p[1] == '\'' ? 1 : 2);
	return p + 2;
}

/* Rewrites an RFC 3339 time in UTC, as Clojure prints a Date.  Other text stays. */
static void normalize_instant(struct edn *e, size_t at)
{
	struct wire_text text = cut(e, at);
	struct date date;
	struct tm time;
	const char *end = date_parse(text.p + 1, &date);
	int digits;

	if (!end || *end != '"' || !date.zoned) {
		buf_add(&e->json, text.p, text.len);
		return;
	}
	for (digits = date.digits; digits > 3 && date.fraction[digits - 1] == '0';)
		digits--;
	e->json.len += strftime(buf_room(&e->json, 32), 32, "\"%FT%T.", gmtime_r(&date.seconds, &time));
	buf_printf(&e->json, "%.*s%.*s-00:00\"", digits, date.fraction, digits < 3 ? 3 - digits : 0, "000");
}

/* In a regular expression a backslash is an ordinary character, except that it keeps a quote from ending it. */
static enum step read_string(struct reader *r, bool regex)
{
	struct buf *json = &r->edn->json;
	const char *first = r->p + 1 + regex, *end = first;
	enum type type = regex ? REGEX : STRING;

	while (end != r->end && *end != '"')
		end += 1 + (*end == '\\' && end + 1 != r->end);
	if (end == r->end)
		return r->whole ? wrong(r, "unterminated string", r->p) : MORE;
	begin_form(r);
	buf_putc(json, '"');
	for (const char *p = first; p != end;)
		if ((unsigned char)*p < ' ' || (regex && (*p == '\\' || *p == '"')))
			buf_printf(json, "\\u%04x", (unsigned char)*p++);
		else if (*p == '\\')
			p = put_escape(json, p, end);
		else
			buf_putc(json, *p++);
	buf_putc(json, '"');
	r->p = end + 1;
	if (wire_text_is(r->top->tag, "#inst")) {
		normalize_instant(r->edn, r->top->last);
		type = INSTANT;
	} else if (wire_text_is(r->top->tag, "#uuid")) {
		for (char *p = json->at + r->top->last; p != json->at + json->len; p++)
			*p = (char)tolower((unsigned char)*p);
		type = UUID;
	}
	return end_text(r, type);
}

/* --- Words --- */

/* \newline, \u0041, \a */
static void put_character(struct buf *json, const char *s, size_t len)
{
	static const char *const name[] = { "newline", "space", "tab", "return", "backspace", "formfeed" };

	for (size_t i = 0; i < sizeof(name) / sizeof(*name); i++)
		if (wire_text_is((struct wire_text){ s, len }, name[i])) {
			wire_put_string(json, &"\n \t\r\b\f"[i], 1);
			return;
		}
	if (len == 5 && *s == 'u')
		buf_printf(json, "\"\\%.5s\"", s);
	else
		wire_put_string(json, s, len);
}

/* 1.50M and 0.15E+1M both become "15e-1M".  A JSON number would be rounded to a double.  Overwrites s. */
static void put_decimal(struct buf *json, char *s)
{
	char *first = s + (*s == '-'), *to = first, *p = first;
	long long exponent = 0;

	for (bool fraction = false; *p == '.' || isdigit((unsigned char)*p); fraction |= *p++ == '.') {
		exponent -= fraction;
		if (*p != '.' && (*p != '0' || to != first))
			*to++ = *p;
	}
	for (exponent += *p == 'M' ? 0 : (int)strtol(p + 1, nullptr, 10); to != first && to[-1] == '0'; to--)
		exponent++;
	buf_printf(json, to == first ? "\"0M\"" : "\"%.*se%lldM\"", (int)(to - s), s, exponent);
}

static enum step read_hex(struct reader *r, const char *s, const char *at)
{
	const char *first = s + (*s == '-');
	unsigned long long n;
	char *end;

	errno = 0;
	n = strtoull(first, &end, 16);
	if (errno || (*end && strcmp(end, "N") != 0))
		return wrong(r, errno ? "a hexadecimal number has more than 64 bits" : "invalid number", at);
	/* #object[class 0x1b2c "text"]: equal objects can have different addresses. */
	buf_printf(&r->edn->json, "%.*s%llu", (int)(first - s), s, wire_text_is(r->top->tag, "#object") ? 0 : n);
	return end_form(r);
}

static enum step read_number(struct reader *r, struct wire_text word)
{
	struct edn *e = r->edn;
	char *s, *first, *point, *fraction, *p;

	buf_clear(&e->scratch, KEEP_BYTES);
	buf_add(&e->scratch, word.p, word.len);
	buf_putc(&e->scratch, '\0');
	s = e->scratch.at + (*word.p == '+');
	first = s + (*s == '-');
	if (*first == '0' && (first[1] == 'x' || first[1] == 'X'))
		return read_hex(r, s, word.p);
	point = first + strspn(first, DIGITS);
	p = fraction = *point == '.' || *point == '/' ? point + 1 + strspn(point + 1, DIGITS) : point;
	if (*point == '/' && p > point + 1 && p == e->scratch.at + word.len) {
		wire_put_string(&e->json, s, strlen(s));
		return end_text(r, NUMBER);
	}
	if ((*p == 'e' || *p == 'E') && isdigit((unsigned char)p[1 + (p[1] == '+' || p[1] == '-')]))
		p += 2 + strspn(p + 2, DIGITS);
	if (*point == '/' || (*first == '0' && point > first + 1) ||
	    p + (*p == 'N' || *p == 'M') != e->scratch.at + word.len)
		return wrong(r, "invalid number", word.p);
	if (*p == 'M' && r->top->compared && !e->plain) {
		put_decimal(&e->json, s);
		return end_text(r, NUMBER);
	}
	buf_add(&e->json, s, (size_t)(fraction - s));
	buf_puts(&e->json, fraction == point + 1 ? "0" : "");
	buf_add(&e->json, fraction, (size_t)(p - fraction));
	return end_form(r);
}

/* A keyword or a symbol.  In #:a{:b 1, :_/c 2} the keys are :a/b and :c. */
static enum step read_name(struct reader *r, struct wire_text name, enum type type)
{
	const struct level *l = r->top;
	struct buf *full = &r->edn->scratch;

	if (is_namespace(l->tag) && l->count % 2 == 0) {
		size_t bare = name.len > 2 && !memcmp(name.p, "_/", 2) ? 2 : 0;

		buf_clear(full, KEEP_BYTES);
		if (!memchr(name.p, '/', name.len))
			buf_printf(full, "%.*s/", (int)l->tag.len - 2, l->tag.p + 2);
		buf_add(full, name.p + bare, name.len - bare);
		name = (struct wire_text){ full->at, full->len };
	}
	wire_put_string(&r->edn->json, name.p, name.len);
	return end_text(r, type);
}

static enum step read_word(struct reader *r)
{
	const char *s = r->p, *p = s + 1;
	struct wire_text word;

	/* The character after a backslash may be one that ends other words. */
	p += *s == '\\' && p != r->end;
	while (p != r->end && !(class[(unsigned char)*p] & ENDS))
		p++;
	if (p == r->end && !r->whole)
		return MORE;
	word = (struct wire_text){ s, (size_t)(p - s) };
	if (word.len == 1 && (*s == ':' || *s == '\\' || *s == '#'))
		return wrong(r, "a colon, backslash or # stands alone", s);
	if (*s == '#' && s[1] != '#' && s[1] != '\'')
		return open_tag(r, word, word.len);
	begin_form(r);
	r->p = p;
	if (*s == ':')
		return read_name(r, (struct wire_text){ s + 1, word.len - 1 }, KEYWORD);
	if (*s == '\\') {
		put_character(&r->edn->json, s + 1, word.len - 1);
		return end_text(r, CHARACTER);
	}
	if (*s == '#' && s[1] == '#')           /* ##Inf */
		return read_name(r, (struct wire_text){ s + 2, word.len - 2 }, NUMBER);
	if (isdigit((unsigned char)s[(*s == '-' || *s == '+') && word.len > 1]))
		return read_number(r, word);
	if (!wire_text_is(word, "nil") && !wire_text_is(word, "true") && !wire_text_is(word, "false"))
		return read_name(r, word, SYMBOL);
	buf_add(&r->edn->json, *s == 'n' ? "null" : s, *s == 'n' ? 4 : word.len);
	return end_form(r);
}

static enum step read_next(struct reader *r)
{
	for (bool comment = false; r->p != r->end && (comment || class[(unsigned char)*r->p] & BLANK); r->p++)
		comment = *r->p == ';' || (comment && *r->p != '\n');
	if (r->p == r->end)
		return r->whole ? wrong(r, "the input ends inside a form", r->end) : MORE;
	switch (*r->p) {
	case '(': return open_form(r, SEQUENCE, ')');
	case '[': return open_form(r, SEQUENCE, ']');
	case '{': return open_form(r, MAP, '}');
	case ')': case ']': case '}': return close_form(r);
	case '"': return read_string(r, false);
	case '^': return push(r, DISCARDED, 1);         /* metadata does not affect equality */
	default: break;
	}
	switch (*r->p == '#' && r->p + 1 != r->end ? r->p[1] : 0) {
	case '{': return open_tag(r, (struct wire_text){ "#set", 4 }, 1) == DONE ? open_form(r, SET, '}') : WRONG;
	case '"': return read_string(r, true);
	case '_': return push(r, DISCARDED, 2);
	default: return read_word(r);
	}
}

long edn_read(struct edn *e, const char *text, size_t len, bool whole)
{
	struct reader r;
	enum step step;

	r.edn = e;
	r.start = r.p = text;
	r.end = text + len;
	r.whole = whole;
	r.top = r.level;
	*r.top = (struct level){ .compared = e->compared, .tag = { "", 0 } };
	buf_clear(&e->json, KEEP_BYTES);
	do
		step = read_next(&r);
	while (step == DONE && r.top != r.level);
	return step == DONE ? r.p - text : step == MORE ? 0 : -1;
}
