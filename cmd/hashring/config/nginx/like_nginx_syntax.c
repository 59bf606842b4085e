/* like_nginx_syntax: splits nginx.conf into statements, and the output of `nginx -T` into files. */
#include "cmd/hashring/config/nginx/like_nginx.h"

#include <string.h>

static bool is_space(char c)
{
	return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static void advance(struct nginx_cursor *c, const char *to)
{
	for (; c->at < to; c->at++)
		c->line += *c->at == '\n';
}

/* Advances past the next occurrence of the text, or to the end. */
static void skip_past(struct nginx_cursor *c, const char *text)
{
	const char *found = memmem(c->at, (size_t)(c->end - c->at), text, strlen(text));

	advance(c, found ? found + strlen(text) : c->end);
}

static void skip_space(struct nginx_cursor *c)
{
	while (c->at < c->end && (is_space(*c->at) || *c->at == '#')) {
		if (*c->at == '#')
			skip_past(c, "\n");
		else
			advance(c, c->at + 1);
	}
}

/* Only white space, ';' and '{' end an unquoted word, and the brace of a ${variable} does not. */
static struct wire_text scan_word(struct nginx_cursor *c)
{
	struct wire_text w = { c->at, 0 };
	char quote = *c->at;

	if (quote == '"' || quote == '\'')
		w.p = ++c->at;
	else
		quote = '\0';
	for (; c->at < c->end; c->at++) {
		if (quote ? *c->at == quote : is_space(*c->at) || *c->at == ';' || *c->at == '{')
			break;
		if (c->at + 1 < c->end && (*c->at == '\\' || (*c->at == '$' && c->at[1] == '{')))
			c->at++;        /* the next character does not end the word */
		c->line += *c->at == '\n';
	}
	w.len = (size_t)(c->at - w.p);
	c->at += quote && c->at < c->end;
	return w;
}

/* Returns the length of the Lua long bracket at p, such as [[ or ]==], or 0. */
static size_t long_bracket(const char *p, const char *end, char bracket)
{
	const char *last = p + 1;

	if (p == end || *p != bracket)
		return 0;
	while (last < end && *last == '=')
		last++;
	return last < end && *last == bracket ? (size_t)(last + 1 - p) : 0;
}

/* Skips a Lua string or comment.  Returns false if none starts at the cursor. */
static bool skip_lua_text(struct nginx_cursor *c)
{
	const bool comment = c->end - c->at > 1 && !memcmp(c->at, "--", 2);
	const char *p = comment ? c->at + 2 : c->at;
	const size_t level = long_bracket(p, c->end, '[');

	if (level) {
		while (p < c->end && long_bracket(p, c->end, ']') != level)
			p++;
		advance(c, p < c->end ? p + level : p);
		return true;
	}
	if (comment) {
		skip_past(c, "\n");
		return true;
	}
	if (*p != '"' && *p != '\'')
		return false;
	for (p++; p < c->end && *p != *c->at && *p != '\n'; p++)
		p += *p == '\\' && p + 1 < c->end;
	advance(c, p < c->end ? p + 1 : p);
	return true;
}

/* The body of a *_by_lua_block follows Lua's rules for quotes and comments, and not those of nginx. */
static struct wire_text scan_lua_block(struct nginx_cursor *c)
{
	const char *body = c->at;

	for (size_t depth = 1; depth && c->at < c->end; ) {
		if (skip_lua_text(c))
			continue;
		depth += *c->at == '{';
		depth -= *c->at == '}';
		advance(c, c->at + 1);
	}
	return (struct wire_text){ body, (size_t)(c->at - body) };
}

void nginx_next(struct nginx_cursor *c, struct nginx_statement *s)
{
	s->n = 0;
	s->word[0] = s->lua = (struct wire_text){ "", 0 };
	s->ending = '\0';
	skip_space(c);
	s->line = c->line;
	for (; c->at < c->end; skip_space(c)) {
		struct wire_text w;

		if (*c->at == ';' || *c->at == '{' || *c->at == '}') {
			s->ending = *c->at++;
			break;
		}
		w = scan_word(c);
		if (s->n < LIKE_WORDS_MAX)
			s->word[s->n++] = w;
	}
	if (s->ending == '{' && word_has(s->word, "_by_lua_block")) {
		s->lua = scan_lua_block(c);
		s->ending = ';';
	}
}

void nginx_skip_block(struct nginx_cursor *c)
{
	struct nginx_statement s;
	size_t depth = 1;

	do {
		nginx_next(c, &s);
		depth += s.ending == '{';
		depth -= s.ending == '}';
	} while (depth && s.ending);
}

/* Returns the start of the next line of the form "# configuration file PATH:", or the end of the text. */
static const char *find_file(const struct nginx_cursor *c, struct wire_text *path)
{
	static const char heading[] = "# configuration file ";
	struct wire_text rest = { c->at, (size_t)(c->end - c->at) }, line;

	while (word_next_part(&rest, '\n', &line)) {
		const char *colon = word_starts(&line, heading) ? memrchr(line.p, ':', line.len) : nullptr;

		if (colon) {
			path->p = line.p + strlen(heading);
			path->len = (size_t)(colon - path->p);
			return line.p;
		}
	}
	return c->end;
}

bool nginx_next_file(struct nginx_cursor *c, struct wire_text *path, struct nginx_cursor *content)
{
	struct wire_text next;

	advance(c, find_file(c, path));
	if (c->at == c->end)
		return false;
	skip_past(c, "\n");
	*content = (struct nginx_cursor){ c->at, find_file(c, &next), c->line };
	return true;
}
