/*
 * like_nginx: reads the servers of an upstream from a whole nginx.conf, or from the upstream's lines alone.
 *
 * A configuration is a sequence of statements: words followed by ';' or by a block in braces.
 */
#include "lib/hashring/like.h"

#include <string.h>

#include "lib/base/buf.h"

struct statement {
	struct wire_text word[LIKE_WORDS_MAX];
	size_t n, line;
	char ending;                    /* ; { } or 0 at the end of the text */
};

struct cursor {
	const char *at, *end;
	size_t line;
};

static void skip_space(struct cursor *c)
{
	while (c->at < c->end && strchr(" \t\r\n#", *c->at) && *c->at) {
		if (*c->at == '#')
			while (c->at < c->end && *c->at != '\n')
				c->at++;
		else
			c->line += *c->at++ == '\n';
	}
}

/* Only white space, ';' and '{' end an unquoted word, and the brace of a ${variable} does not. */
static struct wire_text take_word(struct cursor *c)
{
	struct wire_text w = { c->at, 0 };
	char quote = *c->at;

	if (quote == '"' || quote == '\'')
		w.p = ++c->at;
	else
		quote = '\0';
	for (; c->at < c->end; c->at++) {
		if (quote ? *c->at == quote : strchr(" \t\r\n;{", *c->at) != NULL)
			break;
		if (c->at + 1 < c->end && (*c->at == '\\' || (*c->at == '$' && c->at[1] == '{')))
			c->at++;        /* the next character does not end the word */
		c->line += *c->at == '\n';
	}
	w.len = (size_t)(c->at - w.p);
	c->at += quote && c->at < c->end;
	return w;
}

static void take_statement(struct cursor *c, struct statement *s)
{
	s->n = 0;
	skip_space(c);
	s->line = c->line;
	for (; c->at < c->end; skip_space(c)) {
		struct wire_text w;

		if (*c->at == ';' || *c->at == '{' || *c->at == '}') {
			s->ending = *c->at++;
			return;
		}
		w = take_word(c);
		if (s->n < LIKE_WORDS_MAX)
			s->word[s->n++] = w;
	}
	s->ending = '\0';
}

/*
 * `down` excludes a server, and so does `backup`, which only applies when the others fail.  A server that is listed
 * twice gets the points of the greater weight, even if that line is `down`.
 */
static int take_server(struct nodes *nodes, struct buf *up, const struct statement *s, struct nodes_fault *f)
{
	int64_t weight = 1;
	uint32_t i;
	bool down = false, backup = false;

	if (s->n == LIKE_WORDS_MAX)
		return nodes_fail(f, "more than %d words", LIKE_WORDS_MAX - 1);
	for (i = 2; i < s->n; i++) {
		const struct wire_text *w = &s->word[i];
		struct wire_text name = word_before(w, '=');

		if (name.len < w->len && word_is(&name, "weight"))
			weight = word_number(&(struct wire_text){ w->p + name.len + 1, w->len - name.len - 1 },
					     RING_WEIGHT_MAX);
		else if (word_among(w, "down drain"))
			down = true;
		else if (word_is(w, "backup"))
			backup = true;
		else if (!word_among(&name, "max_conns max_fails fail_timeout slow_start route service resolve"))
			return nodes_fail(f, "'%.*s' is not understood", (int)w->len, w->p);
	}
	if (s->n < 2 || weight <= 0)
		return nodes_fail(f, s->n < 2 ? "a server without address" : "a weight is a whole number from 1 on");
	i = up->len ? nodes_find(nodes, s->word[1].p, s->word[1].len) : RING_NONE;
	if (i == RING_NONE) {
		i = nodes->n;
		if (nodes_add(nodes, s->word[1].p, s->word[1].len, (uint64_t)weight, NULL, 0, f))
			return -1;
		nodes->at[i].weight = 0;
		buf_putc(up, false);
	}
	if (!backup && nodes->at[i].weight < weight)
		nodes->at[i].weight = (uint32_t)weight;
	if (!down && !backup)
		up->at[i] = true;
	return 0;
}

static bool is_consistent(const struct statement *s)
{
	return s->n == 3 && word_is(s->word, "hash") && word_is(&s->word[2], "consistent");
}

/* Reads the servers of an upstream, up to its '}' or the end of the text. */
static int take_servers(struct nodes *nodes, struct cursor at, bool block, uint32_t *out, struct nodes_fault *f)
{
	struct statement s;
	struct buf up = { 0 };          /* a flag for each node */
	int rc = 0;

	for (take_statement(&at, &s); !rc && s.ending == ';'; take_statement(&at, &s)) {
		f->line = s.line;
		if (!s.n || is_consistent(&s) ||
		    word_among(s.word, "zone keepalive keepalive_requests keepalive_time keepalive_timeout resolver resolver_timeout "
			       "state queue ntlm"))
			continue;
		rc = word_is(s.word, "server") ? take_server(nodes, &up, &s, f)
			: nodes_fail(f, "'%.*s' in an upstream is not understood", (int)s.word->len, s.word->p);
	}
	for (uint32_t i = 0; i < up.len && !rc; i++) {
		if (up.at[i])
			continue;
		nodes->at[i].weight = 0;
		++*out;
	}
	buf_release(&up);
	if (rc)
		return rc;
	f->line = s.line;
	return s.n || s.ending != (block ? '}' : '\0') ? nodes_fail(f, "a statement without its ';'") : 0;
}

/* Advances to the end of an upstream.  Returns true if it has `hash KEY consistent`. */
static bool take_upstream(struct cursor *c, struct wire_text *key)
{
	struct statement s;
	bool consistent = false;

	for (take_statement(c, &s); s.ending == ';'; take_statement(c, &s)) {
		if (!is_consistent(&s))
			continue;
		*key = s.word[1];
		consistent = true;
	}
	return consistent;
}

int like_nginx(struct like *like, struct nodes *nodes, const char *text, size_t len, struct nodes_fault *f)
{
	struct cursor c = { text, text + len, 1 }, from = c;
	struct like_sections found = { 0 };
	struct wire_text name = { "", 0 }, key = { "", 0 };
	struct statement s;
	bool bare = false;
	int depth = 0;

	for (take_statement(&c, &s); s.ending; take_statement(&c, &s)) {
		struct cursor begin = c;
		struct wire_text by;

		bare |= !depth && s.ending == ';' && s.n > 1 && word_is(s.word, "server");
		depth += (s.ending == '{') - (s.ending == '}');
		if (s.ending != '{' || s.n != 2 || !word_is(s.word, "upstream"))
			continue;
		depth--;
		if (!take_upstream(&c, &by)) {
			if (!like->section || word_is(&s.word[1], like->section))
				like_near(&found, &s.word[1], s.line);
			continue;
		}
		if (like->section && !word_is(&s.word[1], like->section))
			continue;
		like_section(&found, &s.word[1]);
		name = s.word[1];
		key = by;
		from = begin;
	}
	if ((found.n || !bare || like->section) && like_sections_end(&found, like, "upstream", " with `hash KEY consistent`", f))
		return -1;
	if (memmem(key.p, key.len, "binary_remote_addr", 18)) {
		if (!word_among(&key, "$binary_remote_addr ${binary_remote_addr}"))
			return nodes_fail(f, "hash '%.*s' is no text: $binary_remote_addr has to be alone", (int)key.len, key.p);
		like->addresses = true;
		like->set.part = like_address_part;
	}
	if (take_servers(nodes, from, found.n, &like->out, f))
		return -1;
	if (found.n)
		like_say(like, "upstream %.*s, hash %.*s consistent", (int)name.len, name.p, (int)key.len, key.p);
	return 0;
}
