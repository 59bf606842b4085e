/* like: see like.h */
#include "cmd/hashring/config/like.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/base/err.h"
#include "lib/base/json/scan.h"
#include "lib/core/kit/digits.h"
#include "cmd/hashring/config/markup.h"

void like_summarize(struct like *like, const char *fmt, ...)
{
	size_t len = strlen(like->summary);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(like->summary + len, sizeof like->summary - len, fmt, ap);
	va_end(ap);
}

void like_warn(struct like *like, size_t line, const char *fmt, ...)
{
	char text[600];
	va_list ap;

	if (!like->path || ++like->warnings > LIKE_WARNINGS_MAX + 1)
		return;
	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	if (like->warnings > LIKE_WARNINGS_MAX)
		warn("%s: more than %d warnings; the rest are omitted", like->path, LIKE_WARNINGS_MAX);
	else if (line)
		warn("%s:%zu: %s", like->path, line, text);
	else
		warn("%s: %s", like->path, text);
}

/* Returns true if the words differ at most in case and in one inserted, replaced or transposed character. */
static bool is_misspelling(struct wire_text a, struct wire_text b)
{
	while (a.len && b.len && !strncasecmp(a.p, b.p, 1)) {
		a = word_from(&a, 1);
		b = word_from(&b, 1);
	}
	while (a.len && b.len && !strncasecmp(a.p + a.len - 1, b.p + b.len - 1, 1)) {
		a.len--;
		b.len--;
	}
	if (a.len == 2 && b.len == 2)
		return a.p[0] == b.p[1] && a.p[1] == b.p[0];
	return a.len <= 1 && b.len <= 1;
}

int like_unknown(struct like *like, const char *kind, const struct wire_text *w, const char *relevant,
		 struct nodes_fault *f)
{
	struct wire_text list = { relevant, strlen(relevant) }, known;

	while (word_next(&list, &known))
		if (is_misspelling(*w, known))
			return nodes_fail(f, "unknown %s '%.*s': did you mean '%.*s'?", kind, WORD_ARG(*w), WORD_ARG(known));
	like_warn(like, f->line, "ignored the unknown %s '%.*s': check that it does not affect the choice of a server", kind,
		  WORD_ARG(*w));
	return 0;
}

static bool is_space(char c)
{
	return c == ' ' || c == '\t' || c == '\r';
}

/* Returns the end of the quoted text, the escaped character or the plain character at p.  An unmatched quote is plain. */
static const char *skip_unit(const char *p, const char *end)
{
	const char *close = p + 1;

	if (*p == '\\' && close < end)
		return p + 2;
	if (*p != '"' && *p != '\'')
		return p + 1;
	while (close < end && *close != *p)
		close += *p == '"' && *close == '\\' && close + 1 < end ? 2 : 1;
	return close < end ? close + 1 : p + 1;
}

size_t like_words(const char *at, const char *end, char comment, struct wire_text word[LIKE_WORDS_MAX])
{
	size_t n = 0;

	for (;; n++) {
		const char *start, *first_end;

		while (at < end && is_space(*at))
			at++;
		if (at == end || (comment && *at == comment) || n == LIKE_WORDS_MAX)
			return n;
		start = at;
		first_end = at = skip_unit(at, end);
		while (at < end && !is_space(*at) && (!comment || *at != comment))
			at = skip_unit(at, end);
		word[n] = (struct wire_text){ start, (size_t)(at - start) };
		if (at == first_end && word[n].len > 1 && *start != '\\')
			word[n] = (struct wire_text){ start + 1, word[n].len - 2 };
	}
}

bool word_is(const struct wire_text *w, const char *text)
{
	return wire_text_is(*w, text);
}

bool word_equal_nocase(struct wire_text a, struct wire_text b)
{
	return a.len == b.len && !strncasecmp(a.p, b.p, a.len);
}

bool word_starts(const struct wire_text *w, const char *prefix)
{
	return w->len >= strlen(prefix) && !memcmp(w->p, prefix, strlen(prefix));
}

bool word_has(const struct wire_text *w, const char *part)
{
	return memmem(w->p, w->len, part, strlen(part)) != nullptr;
}

struct wire_text word_from(const struct wire_text *w, size_t offset)
{
	if (offset > w->len)
		offset = w->len;
	return (struct wire_text){ w->p + offset, w->len - offset };
}

bool word_next(struct wire_text *rest, struct wire_text *out)
{
	while (rest->len && is_space(*rest->p))
		*rest = word_from(rest, 1);
	*out = (struct wire_text){ rest->p, 0 };
	while (out->len < rest->len && !is_space(rest->p[out->len]))
		out->len++;
	*rest = word_from(rest, out->len);
	return out->len > 0;
}

bool word_next_part(struct wire_text *rest, char separator, struct wire_text *out)
{
	if (!rest->len)
		return false;
	*out = word_before(rest, separator);
	*rest = word_from(rest, out->len + 1);
	return true;
}

struct wire_text word_before(const struct wire_text *w, char c)
{
	const char *found = memchr(w->p, c, w->len);

	return (struct wire_text){ w->p, found ? (size_t)(found - w->p) : w->len };
}

bool word_among(const struct wire_text *w, const char *list)
{
	if (!w->len)
		return false;
	for (const char *at = strchr(list, *w->p); at && *at; at = strchr(at + 1, *w->p))
		if ((at == list || at[-1] == ' ') && strcspn(at, " ") == w->len && !memcmp(at, w->p, w->len))
			return true;
	return false;
}

int64_t word_number(const struct wire_text *w, int64_t most)
{
	const char *end = w->p + w->len;
	uint64_t n;

	return digits_read(w->p, end, &n) == end && n <= (uint64_t)most ? (int64_t)n : -1;
}

struct ring_key like_address_part(const struct ring_settings *set, struct ring_key key, uint8_t room[16])
{
	(void)set;
	return (struct ring_key){ room, like_address(key.p, key.len, room) };
}

void like_section(struct like_sections *s, const struct wire_text *name)
{
	size_t len = strlen(s->names);

	s->n++;
	if (len < sizeof s->names - 1)
		snprintf(s->names + len, sizeof s->names - len, "%s%.*s", len ? ", " : "", (int)name->len, name->p);
}

void like_near(struct like_sections *s, const struct wire_text *name, size_t line)
{
	s->near = *name;
	s->near_line = line;
}

int like_sections_end(const struct like_sections *s, const struct like *like, const char *what, const char *which,
		      struct nodes_fault *f)
{
	f->line = 0;
	if (s->n == 1)
		return 0;
	if (!s->n && s->near_line) {
		f->line = s->near_line;
		return nodes_fail(f, "%s '%.*s' is not supported: hashring reads only %ss%s", what, WORD_ARG(s->near), what,
				  which);
	}
	if (like->section)
		return nodes_fail(f, "%s %s '%s'%s", s->n ? "more than one" : "no", what, like->section, which);
	if (!s->n)
		return nodes_fail(f, "no %s%s", what, which);
	return nodes_fail(f, "more than one %s%s (%s): choose one with --section NAME", what, which, s->names);
}

/* A JSON document of several lines fails as a list of nodes, but its syntax is not the cause. */
static int read_list(const struct like *like, struct nodes *nodes, const char *text, size_t len, struct nodes_fault *f)
{
	struct json_scan scan;
	size_t lines = 0;

	if (!nodes_parse_file(nodes, text, len, f))
		return 0;
	for (struct wire_text rest = { text, len }, line, first; word_next_part(&rest, '\n', &line); )
		lines += word_next(&line, &first);
	if (lines < 2 || json_scan(&scan, text, len, nullptr, 0, nullptr))
		return -1;
	nodes->doubts = 0;
	f->line = 0;
	return nodes_fail(f, "the file is a JSON document, but --like %s reads only a list of servers, one per line",
			  ring_algo_name(like->algo));
}

static int read_text(struct like *like, struct nodes *nodes, const char *text, size_t len, struct nodes_fault *f)
{
	static const struct {
		const char *program;
		int (*read)(struct like *, struct nodes *, const char *, size_t, struct nodes_fault *);
	} readers[] = {
		{ "nginx", like_nginx }, { "nginx-modula", like_nginx },
		{ "haproxy", like_haproxy }, { "haproxy-avalanche", like_haproxy },
		{ "twemproxy", like_twemproxy }, { "twemproxy-modula", like_twemproxy }, { "cassandra", like_cassandra },
		{ "redis", like_redis }, { "envoy-ring", like_envoy }, { "envoy-maglev", like_envoy },
	};
	const char *nul = memchr(text, '\0', len);

	if (nul) {
		f->line = 1;
		for (const char *p = text; p < nul; p++)
			f->line += *p == '\n';
		return nodes_fail(f, "the line contains a NUL byte: the configuration must be a text file");
	}
	for (size_t i = 0; i < sizeof readers / sizeof *readers; i++)
		if (!strcmp(readers[i].program, ring_algo_name(like->algo)))
			return readers[i].read(like, nodes, nodes_keep(nodes, text, len), len, f);
	return read_list(like, nodes, text, len, f);
}

/* True if the text is accepted, or has another fault than `fault`.  `like` and `nodes` are copies from before any read. */
static bool reads_differently(struct like like, struct nodes nodes, const char *text, size_t len,
			      const struct nodes_fault *fault)
{
	struct nodes_fault other = {};
	bool differs;

	like.path = nullptr;
	differs = !read_text(&like, &nodes, text, len, &other) || other.line != fault->line || strcmp(other.why, fault->why) != 0;
	like_release(&like);
	nodes_release(&nodes);
	return differs;
}

/* Markup causes errors that seem unrelated.  It is the cause of an error that disappears with it. */
int like_read(struct like *like, struct nodes *nodes, const char *text, size_t len, struct nodes_fault *f)
{
	static const struct { size_t (*blank)(char *, size_t); const char *error; } kinds[] = {
		{ markup_blank_fences, "the line is a Markdown fence: remove the fences and the text outside them" },
		{ markup_blank_comments, "the line has a comment with // or /*, which this format does not allow: remove such comments" },
	};
	const struct like unread = *like;
	const struct nodes empty = *nodes;
	char *copy;

	if (!read_text(like, nodes, text, len, f))
		return 0;
	if (f->too_many)
		return -1;
	copy = must_malloc(len);
	for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
		const size_t line = kinds[i].blank(memcpy(copy, text, len), len);

		if (line && reads_differently(unread, empty, copy, len, f)) {
			f->line = line;
			nodes->doubts = 0;
			nodes_fail(f, "%s", kinds[i].error);
			break;
		}
	}
	free(copy);
	return -1;
}

void like_release(struct like *like)
{
	free(like->seed);
	free(like->named);
	free(like->token);
	free(like->region);
	free(like->region_of);
	free(like->slot);
	free(like->member);
}
