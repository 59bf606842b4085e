/*
 * like_haproxy_rules: warns of rules that change the hashed value, or that select a server without the hash.
 *
 * HAProxy selects a server after the request rules of the frontend, of the backend and of their defaults have run.
 * A rule's ACL condition is not evaluated.  The actions are those of section 4.3 of HAProxy 3.4's configuration manual.
 */
#include "cmd/hashring/config/haproxy/like_haproxy.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"

enum {
	ARGUMENTS = HAPROXY_QUERY | HAPROXY_PARAMETER,
	PATH_AND_QUERY = HAPROXY_PATH | ARGUMENTS,
	LUA = HAPROXY_HTTP | HAPROXY_VARIABLE,
};

struct check {
	struct like *like;
	const struct haproxy_balance *balance;
	bool text_variable;             /* a rule sets the hashed variable to text */
	size_t other_variable;          /* the line of a rule that sets it to what may not be text; 0: none */
};

/* --- What a line changes: each function returns a set of enum haproxy_input --- */

/* Compares a header name with a pattern, by a method of `del-header -m`.  A regular expression may match any name. */
static bool header_matches(struct wire_text name, struct wire_text pattern, const struct wire_text *method)
{
	if (!name.len || (method && word_is(method, "reg")) || memchr(pattern.p, '$', pattern.len))
		return true;
	if (!method || word_is(method, "str"))
		return word_equal_nocase(name, pattern);
	for (size_t at = 0; at + pattern.len <= name.len; at++) {
		if ((word_is(method, "beg") && at) || (word_is(method, "end") && at + pattern.len < name.len))
			continue;
		if (word_equal_nocase((struct wire_text){ name.p + at, pattern.len }, pattern))
			return true;
	}
	return false;
}

static unsigned header_changes(const struct haproxy_balance *b, struct wire_text pattern, const struct wire_text *method)
{
	return b->inputs & HAPROXY_HEADER && header_matches(b->argument, pattern, method) ? HAPROXY_HEADER : 0;
}

static unsigned named_header_changes(const struct haproxy_balance *b, const char *name)
{
	return header_changes(b, (struct wire_text){ name, strlen(name) }, nullptr);
}

/* `w` starts at the action.  HAProxy keeps the Host header and the authority of an absolute URI equal. */
static unsigned rewrite_changes(const struct haproxy_balance *b, const struct wire_text *w, size_t n)
{
	const struct wire_text *value = word_starts(w, "replace-") && n > 2 ? &w[2] : &w[1];

	if (word_among(w, "set-path replace-path"))
		return word_has(value, "?") ? PATH_AND_QUERY : HAPROXY_PATH;
	if (word_among(w, "set-pathq replace-pathq"))
		return PATH_AND_QUERY;
	if (word_among(w, "set-uri replace-uri"))
		return PATH_AND_QUERY | (word_starts(value, "/") ? 0 : named_header_changes(b, "host"));
	if (word_is(w, "set-query"))
		return ARGUMENTS;
	if (word_is(w, "normalize-uri") && word_starts(value, "path-"))
		return HAPROXY_PATH;
	if (word_is(w, "normalize-uri"))
		return word_starts(value, "query-") ? HAPROXY_QUERY : PATH_AND_QUERY;
	if (word_is(w, "del-header"))
		return header_changes(b, w[1], n > 3 && word_is(&w[2], "-m") ? &w[3] : nullptr);
	if (word_among(w, "set-header add-header replace-header replace-value"))
		return header_changes(b, w[1], nullptr) | (word_equal_nocase(w[1], (struct wire_text){ "host", 4 }) ? HAPROXY_AUTHORITY : 0);
	if (word_among(w, "set-headers-bin add-headers-bin del-headers-bin"))
		return HAPROXY_HEADER;
	if (word_is(w, "set-method"))
		return HAPROXY_METHOD;
	if (word_is(w, "set-src"))
		return HAPROXY_SOURCE;
	return word_is(w, "set-dst") ? HAPROXY_DESTINATION : 0;
}

/* HAProxy hashes a variable in the binary form of its type, which only the rule that sets it reveals. */
static unsigned variable_changes(struct check *c, const struct wire_text *w, size_t n, size_t line)
{
	const struct wire_text action = word_before(w, '(');

	if (!(c->balance->inputs & HAPROXY_VARIABLE) || !wire_text_equal(haproxy_argument(w), c->balance->argument))
		return 0;
	if (word_is(&action, "set-var-fmt") || (word_is(&action, "set-var") && n > 1 && haproxy_is_text(&w[1])))
		c->text_variable = true;
	else if (!word_is(&action, "unset-var"))
		c->other_variable = line;
	return HAPROXY_VARIABLE;
}

static unsigned action_changes(struct check *c, const struct wire_text *w, size_t n, size_t line)
{
	const struct wire_text action = word_before(w, '(');

	if (word_starts(w, "lua."))
		return LUA;
	if (word_among(&action, "set-var set-var-fmt unset-var do-resolve"))
		return variable_changes(c, w, n, line);
	return n > 1 ? rewrite_changes(c->balance, w, n) : 0;
}

static bool is_name_char(char c)
{
	return isalnum((unsigned char)c) || c == '-';
}

/* `w` starts at the option's name. */
static unsigned option_changes(const struct haproxy_balance *b, const struct wire_text *w, size_t n)
{
	if (word_is(w, "forwarded"))
		return named_header_changes(b, "forwarded");
	if (word_is(w, "http-restrict-req-hdr-names") && n > 1 && word_is(&w[1], "delete"))
		for (size_t i = 0; i < b->argument.len; i++)
			if (!is_name_char(b->argument.p[i]))
				return HAPROXY_HEADER;
	if (!word_among(w, "forwardfor originalto"))
		return 0;
	for (size_t i = 1; i + 1 < n; i++)
		if (word_is(&w[i], "header"))
			return header_changes(b, w[i + 1], nullptr);
	return named_header_changes(b, word_is(w, "forwardfor") ? "x-forwarded-for" : "x-original-to");
}

/* Before version 2.1, reqrep and reqdel match any line of the request.  "^NAME:" limits them to one header. */
static unsigned regex_changes(const struct haproxy_balance *b, const struct wire_text *w)
{
	const bool anchored = word_starts(&w[1], "^"), adds = word_is(w, "reqadd");
	const struct wire_text text = word_from(&w[1], anchored);
	struct wire_text name = { text.p, 0 };

	while (name.len < text.len && is_name_char(text.p[name.len]))
		name.len++;
	if ((anchored || adds) && name.len < text.len && text.p[name.len] == ':')
		return header_changes(b, name, nullptr);
	if (!word_among(w, "reqrep reqirep"))
		return HAPROXY_HEADER;
	/* The usual idiom for the request line excludes the colon that follows a header's name. */
	return word_starts(&w[1], "^([^\\") || word_has(&w[1], "GET") ? PATH_AND_QUERY | HAPROXY_METHOD : HAPROXY_HTTP;
}

/* Sets *words to the number of words that name the directive. */
static unsigned line_changes(struct check *c, const struct haproxy_line *l, size_t *words)
{
	const struct wire_text *w = l->word;

	*words = 2;
	if (word_is(w, "http-request"))
		return action_changes(c, w + 1, l->n - 1, l->number);
	if (word_is(w, "option"))
		return option_changes(c->balance, w + 1, l->n - 1);
	if (word_is(w, "filter"))
		return word_starts(&w[1], "lua.") ? LUA : 0;
	if (word_is(w, "unique-id-header"))
		return header_changes(c->balance, w[1], nullptr);
	*words = 3;
	if (word_is(w, "tcp-request") && l->n > 2)
		return action_changes(c, w + 2, l->n - 2, l->number);
	*words = 1;
	return word_among(w, "reqrep reqirep reqadd reqdel reqidel") ? regex_changes(c->balance, w) : 0;
}

/* --- Warnings --- */

static void check_rewrite(struct check *c, const struct haproxy_line *l)
{
	size_t words;
	const unsigned changes = line_changes(c, l, &words), hashed = changes & c->balance->inputs;
	const struct wire_text *last = &l->word[words - 1];
	const struct wire_text directive = { l->word->p, (size_t)(last->p + last->len - l->word->p) };

	if (!hashed)
		return;
	if (changes == LUA)
		like_warn(c->like, l->number, "'%.*s' runs Lua code, which can change the value that 'balance %.*s' hashes: "
			  "if it does, pass the changed values as keys", WORD_ARG(directive), WORD_ARG(c->balance->name));
	else if (hashed == HAPROXY_AUTHORITY)
		like_warn(c->like, l->number, "'%.*s' changes the host in absolute URIs, as in HTTP/2, before 'balance %.*s' "
			  "hashes them: pass such keys with the new host", WORD_ARG(directive), WORD_ARG(c->balance->name));
	else
		like_warn(c->like, l->number, "'%.*s' changes the value that 'balance %.*s' hashes, and hashring does not "
			  "apply it: pass the changed values as keys", WORD_ARG(directive), WORD_ARG(c->balance->name));
}

static void check_override(struct like *like, const struct haproxy_line *l)
{
	const struct wire_text *w = l->word;

	if (word_is(w, "stick") && word_among(&w[1], "on match"))
		like_warn(like, l->number, "'stick %.*s' sends a request to the server stored in a stick table: the owners hold "
			  "only for requests without an entry, which `show table` lists", WORD_ARG(w[1]));
	else if (word_is(w, "use-server"))
		like_warn(like, l->number, "'use-server %.*s' bypasses the hash: the owners hold only for requests that do not "
			  "match its condition", WORD_ARG(w[1]));
	else if (word_among(w, "persist appsession"))
		like_warn(like, l->number, "'%.*s %.*s' sends a request to the server of its session: the owners hold only for "
			  "requests without that cookie", WORD_ARG(w[0]), WORD_ARG(w[1]));
}

/* --- The sections that a request passes through --- */

enum { AS_FRONTEND = 1, AS_BACKEND = 2, BY_DEFAULT = 4 };

/* A name with a sample expression or an environment variable may be any name that starts like it. */
static bool may_name(const struct wire_text *format, const struct wire_text *name)
{
	const struct wire_text before_sample = word_before(format, '%'), fixed = word_before(&before_sample, '$');

	if (fixed.len == format->len)
		return wire_text_equal(fixed, *name);
	return fixed.len <= name->len && !memcmp(fixed.p, name->p, fixed.len);
}

/* Returns true if the section can send requests to the backend.  Updates BY_DEFAULT in the role that it inherits. */
static bool routes_to(const struct haproxy_file *file, const struct haproxy_section *s, const struct wire_text *backend,
		      uint8_t *role)
{
	struct haproxy_line l;
	bool by_rule = false;

	for (haproxy_lines(&l, file, s); haproxy_next(&l); ) {
		if (l.n < 2 || !word_among(l.word, "use_backend default_backend"))
			continue;
		if (word_is(l.word, "use_backend"))
			by_rule |= may_name(&l.word[1], backend);
		else if (may_name(&l.word[1], backend))
			*role |= BY_DEFAULT;
		else if (!l.condition)
			*role &= (uint8_t)~BY_DEFAULT;
	}
	return by_rule || *role & BY_DEFAULT;
}

/* Returns the role of each section.  The caller frees the array. */
static uint8_t *find_roles(const struct haproxy_file *file, const struct haproxy_section *backend)
{
	uint8_t *role = must_calloc(file->sections, sizeof *role);

	for (uint32_t i = 0; i < file->sections; i++) {
		const struct haproxy_section *s = &file->section[i];

		if (s->kind == HAPROXY_OTHER || s->kind == HAPROXY_BACKEND)
			continue;
		if (s->defaults != RING_NONE)
			role[i] = role[s->defaults] & BY_DEFAULT;
		if (routes_to(file, s, &backend->name, &role[i]) && s->kind != HAPROXY_DEFAULTS)
			role[i] |= AS_FRONTEND;
	}
	role[backend - file->section] |= AS_BACKEND;
	for (uint32_t i = file->sections; i--; )
		if (file->section[i].defaults != RING_NONE)
			role[file->section[i].defaults] |= role[i] & (AS_FRONTEND | AS_BACKEND);
	return role;
}

int haproxy_check_rules(struct like *like, const struct haproxy_file *file, const struct haproxy_section *backend,
			const struct haproxy_balance *balance, struct nodes_fault *f)
{
	struct check c = { .like = like, .balance = balance };
	uint8_t *role = find_roles(file, backend);
	struct haproxy_line l;

	for (uint32_t i = 0; i < file->sections; i++) {
		if (!(role[i] & (AS_FRONTEND | AS_BACKEND)))
			continue;
		for (haproxy_lines(&l, file, &file->section[i]); haproxy_next(&l); ) {
			if (l.n > 1)
				check_rewrite(&c, &l);
			if (l.n > 1 && role[i] & AS_BACKEND)
				check_override(like, &l);
		}
	}
	free(role);
	if (!(balance->inputs & HAPROXY_VARIABLE) || (c.text_variable && !c.other_variable))
		return 0;
	f->line = c.other_variable ? c.other_variable : backend->line;
	return nodes_fail(f, "cannot determine that the hashed variable '%.*s' holds text, and HAProxy hashes numbers and "
			  "addresses in binary: hashring needs a set-var-fmt rule, or set-var with a text expression",
			  WORD_ARG(balance->argument));
}
