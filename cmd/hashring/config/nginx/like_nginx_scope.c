/*
 * like_nginx_scope: finds the server and location blocks whose requests can reach an upstream.
 *
 * Regular expressions and variables are not evaluated, so in doubt a block counts as reaching it.
 */
#include "cmd/hashring/config/nginx/like_nginx.h"

#include <string.h>
#include <strings.h>

#include "lib/base/err.h"

enum { SCOPES_MAX = 1 << 20, STEPS_MAX = 1 << 24 };

/* Blocks whose statements are data or servers, and not directives for a request. */
static const char tables[] = "map geo split_clients types charset_map upstream match";

static bool opens_scope(const struct nginx_walk *w)
{
	return w->statement.ending == '{' && word_among(w->statement.word, "server location") && w->scopes < SCOPES_MAX;
}

bool nginx_walk(struct nginx_walk *w)
{
	struct nginx_statement *s = &w->statement;

	/* The block that the previous statement opened starts here. */
	if (s->ending == '{' && (word_among(s->word, tables) || w->depth == NGINX_NESTING_MAX)) {
		nginx_skip_block(&w->cursor);
	} else if (s->ending == '{') {
		w->outer[w->depth++] = w->scope;
		if (opens_scope(w))
			w->scope = ++w->scopes;
	}
	for (nginx_next(&w->cursor, s); s->ending == '}'; nginx_next(&w->cursor, s))
		if (w->depth)
			w->scope = w->outer[--w->depth];
	return s->ending != '\0';
}

/* location [MODIFIER] PATH, where the modifier may also be attached to the path */
static void parse_location(struct nginx_scope *scope, const struct nginx_statement *s)
{
	scope->path = s->word[s->n - 1];
	scope->match = NGINX_PREFIX;
	if (s->n < 2)
		return;
	if (word_starts(&s->word[1], "~"))
		scope->match = NGINX_REGEX;
	if (word_starts(&s->word[1], "@"))
		scope->match = NGINX_NAMED;
	if (word_starts(&s->word[1], "=")) {
		scope->match = NGINX_EXACT;
		scope->path = word_from(&scope->path, s->n == 2);
	}
}

static void add_scope(struct nginx_scopes *all, const struct nginx_walk *w)
{
	struct nginx_scope scope = { .parent = w->scope, .server = all->n };

	if (word_is(w->statement.word, "location")) {
		parse_location(&scope, &w->statement);
		scope.server = all->at[w->scope].server;
	}
	MUST_RESERVE(all->at, all->room, all->n + 1);
	all->at[all->n++] = scope;
	all->at[scope.server].end = all->at[0].end = all->n;
}

/* `target` is [SCHEME://]NAME[/URI].  With a variable in it, the name may be any that starts like it. */
static bool may_name(struct wire_text target, struct wire_text upstream)
{
	const char *scheme_end = memmem(target.p, target.len, "://", 3);
	const struct wire_text rest = word_from(&target, scheme_end ? (size_t)(scheme_end + 3 - target.p) : 0);
	const struct wire_text host = word_before(&rest, '/'), fixed = word_before(&host, '$');

	if (fixed.len > upstream.len || (fixed.len == host.len && fixed.len < upstream.len))
		return false;
	return !strncasecmp(fixed.p, upstream.p, fixed.len);
}

static void mark_passing(struct nginx_scopes *all, uint32_t scope)
{
	all->at[scope].passes = true;
	all->loose |= !all->at[scope].server;
	for (; !all->at[scope].leads; scope = all->at[scope].parent)
		all->at[scope].leads = true;
}

bool nginx_is_external(const struct wire_text *target)
{
	return word_starts(target, "http://") || word_starts(target, "https://") || word_starts(target, "$scheme");
}

/* The last word of rewrite, try_files and error_page is a flag, a status code or the target. */
static void mark_redirect(struct nginx_scope *scope, const struct nginx_statement *s)
{
	const struct wire_text *last = &s->word[s->n - 1];

	scope->redirects |= !word_among(last, "break redirect permanent") && !word_starts(last, "=") && !nginx_is_external(last);
	scope->catches |= word_is(s->word, "error_page") && word_starts(last, "@");
}

void nginx_scopes_read(struct nginx_scopes *all, struct nginx_cursor text, struct wire_text upstream)
{
	struct nginx_walk w = { .cursor = text };
	const struct nginx_statement *s = &w.statement;

	*all = (struct nginx_scopes){};
	MUST_RESERVE(all->at, all->room, 1);
	all->at[all->n++] = (struct nginx_scope){ .end = 1 };
	while (nginx_walk(&w)) {
		if (opens_scope(&w) && w.depth < NGINX_NESTING_MAX)
			add_scope(all, &w);
		else if (word_among(s->word, "rewrite try_files error_page"))
			mark_redirect(&all->at[w.scope], s);
		else if (s->n > 1 && word_among(s->word, "proxy_pass fastcgi_pass grpc_pass memcached_pass scgi_pass uwsgi_pass") &&
			 may_name(s->word[1], upstream))
			mark_passing(all, w.scope);
	}
}

bool nginx_scope_leads(const struct nginx_scopes *all, uint32_t scope)
{
	const struct nginx_scope *s = &all->at[scope];

	if (!scope || s->leads || all->at[0].passes)
		return true;
	if (s->match == NGINX_SERVER)
		return all->loose;
	return (s->redirects || all->at[s->server].catches) && (all->at[s->server].leads || all->loose);
}

/* Counts the work of a search through a server's locations.  Returns false if it exceeds the limit. */
static bool may_search(struct nginx_scopes *all, uint32_t server)
{
	all->steps += all->at[server].end - server;
	return all->steps < STEPS_MAX;
}

static bool is_prefix(struct wire_text prefix, struct wire_text text)
{
	return prefix.len <= text.len && !memcmp(prefix.p, text.p, prefix.len);
}

/* An exact location wins, then a regular expression, then the longest prefix. */
bool nginx_redirect_leads(struct nginx_scopes *all, uint32_t scope, struct wire_text target)
{
	const struct wire_text path = word_before(&target, '?'), fixed = word_before(&path, '$');
	const uint32_t server = all->loose ? 0 : all->at[scope].server;
	const bool open = fixed.len < path.len;
	bool maybe = false, exact = false, longest_leads = false;
	size_t longest = 0;

	if (all->at[0].passes || !may_search(all, server))
		return nginx_scope_leads(all, scope);
	for (uint32_t i = server + 1; i < all->at[server].end; i++) {
		const struct nginx_scope *s = &all->at[i];
		const bool leads = s->passes || s->redirects || all->at[s->server].catches;

		if (s->match == NGINX_SERVER || s->match == NGINX_NAMED || !all->at[s->server].leads)
			continue;
		all->steps += s->path.len / 64;
		if (s->match == NGINX_EXACT && !open && wire_text_equal(s->path, path)) {
			if (leads)
				return true;
			exact = true;
		}
		if (s->match == NGINX_REGEX || (open && is_prefix(fixed, s->path)))
			maybe |= leads;
		if (s->match != NGINX_PREFIX || !is_prefix(s->path, fixed) || s->path.len < longest)
			continue;
		longest_leads = leads || (longest_leads && s->path.len == longest);
		longest = s->path.len;
	}
	return !exact && (maybe || longest_leads);
}

bool nginx_index_leads(struct nginx_scopes *all, uint32_t scope, struct wire_text file)
{
	const char *dot = memrchr(file.p, '.', file.len);
	const struct wire_text extension = word_from(&file, dot ? (size_t)(dot + 1 - file.p) : 0);
	const uint32_t server = all->loose ? 0 : all->at[scope].server;

	if (!may_search(all, server))
		return nginx_scope_leads(all, scope);
	for (uint32_t i = server + 1; i < all->at[server].end; i++) {
		const struct nginx_scope *s = &all->at[i];

		if (!s->passes || (s->match != NGINX_REGEX && s->match != NGINX_EXACT))
			continue;
		all->steps += s->path.len;
		if (memmem(s->path.p, s->path.len, extension.p, extension.len))
			return true;
	}
	return false;
}
