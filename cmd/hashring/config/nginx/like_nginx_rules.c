/*
 * like_nginx_rules: warns of directives that compute or change a variable of the hash key.
 *
 * nginx evaluates the key when it passes a request to the upstream, so after all rewrites and internal redirects.
 * Nothing changes $request_uri, and directives such as proxy_set_header change only the request that nginx sends.
 */
#include "cmd/hashring/config/nginx/like_nginx.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { VARIABLES_MAX = 32, NAME_BYTES_MAX = 100 };

/* The part of a request that a variable is derived from. */
enum source { OTHER, PATH, QUERY, PARAMETER, HEADER, ADDRESS };

struct variable {
	struct wire_text name;          /* without '$' */
	enum source source;
	struct wire_text part;          /* the name of the parameter, or of the header with '_' for '-' */
};

static struct variable variable_of(struct wire_text name)
{
	if (word_among(&name, "uri document_uri request_filename fastcgi_script_name fastcgi_path_info"))
		return (struct variable){ name, PATH, name };
	if (word_among(&name, "args query_string is_args"))
		return (struct variable){ name, QUERY, name };
	if (word_among(&name, "remote_addr binary_remote_addr remote_port"))
		return (struct variable){ name, ADDRESS, name };
	if (word_starts(&name, "arg_"))
		return (struct variable){ name, PARAMETER, word_from(&name, strlen("arg_")) };
	if (word_starts(&name, "http_"))
		return (struct variable){ name, HEADER, word_from(&name, strlen("http_")) };
	if (word_starts(&name, "cookie_"))
		return (struct variable){ name, HEADER, { "cookie", strlen("cookie") } };
	return (struct variable){ name, word_is(&name, "host") ? HEADER : OTHER, name };
}

/* Moves past the next $NAME or ${NAME}.  Returns false if there is none. */
static bool next_variable(struct wire_text *text, struct wire_text *name)
{
	const struct wire_text before = word_before(text, '$');

	if (before.len == text->len)
		return false;
	*text = word_from(text, before.len + 1);
	*text = word_from(text, word_starts(text, "{"));
	*name = (struct wire_text){ text->p, 0 };
	while (name->len < text->len && (isalnum((unsigned char)text->p[name->len]) || text->p[name->len] == '_'))
		name->len++;
	*text = word_from(text, name->len);
	return true;
}

static bool is_variable(const struct wire_text *w, const struct variable *v)
{
	return word_starts(w, "$") && word_equal_nocase(word_from(w, 1), v->name);
}

/* --- Rewrites and internal redirects --- */

static bool is_original_query(const struct wire_text *w)
{
	return word_among(w, "$args $query_string");
}

/* Returns true if a new URI changes the variable.  `appends`: nginx appends the old query, as it does in `rewrite`. */
static bool target_changes(const struct wire_text *target, bool appends, const struct variable *v)
{
	const char *is_args = memmem(target->p, target->len, "$is_args", strlen("$is_args"));
	const struct wire_text path = is_args ? (struct wire_text){ target->p, (size_t)(is_args - target->p) }
					      : word_before(target, '?');
	struct wire_text query = word_from(target, path.len + (is_args ? strlen("$is_args") : 1)), pair;

	if (v->source == PATH)
		return !word_is(&path, "$uri");
	if (appends && path.len == target->len)
		return false;
	if (v->source == QUERY)
		return appends || !is_original_query(&query);
	if (v->source != PARAMETER)
		return false;
	/* $arg_NAME is the first parameter with that name. */
	while (word_next_part(&query, '&', &pair)) {
		const struct wire_text name = word_before(&pair, '=');

		if (is_original_query(&pair))
			return false;
		if (word_equal_nocase(name, v->part) || word_has(&name, "$"))
			return true;
	}
	return !appends || target->p[target->len - 1] == '?';
}

/* The last argument of try_files and error_page.  A status code or a named location leaves the URI as it is. */
static bool fallback_changes(struct nginx_scopes *all, uint32_t scope, const struct wire_text *target,
			     const struct variable *v)
{
	if (word_starts(target, "=") || word_starts(target, "@") || nginx_is_external(target))
		return false;
	return target_changes(target, false, v) && nginx_redirect_leads(all, scope, *target);
}

/* rewrite REGEX REPLACEMENT [FLAG] */
static bool rewrite_changes(struct nginx_scopes *all, uint32_t scope, const struct nginx_statement *s,
			    const struct variable *v)
{
	const struct wire_text *target = &s->word[2], flag = s->n > 3 ? s->word[3] : (struct wire_text){ "", 0 };

	if (s->n < 3 || nginx_is_external(target) || word_among(&flag, "redirect permanent") || !target_changes(target, true, v))
		return false;
	if (!scope)
		return true;    /* an included file, which may be in any location */
	if (all->at[scope].match != NGINX_SERVER && !word_is(&flag, "last") && all->at[scope].passes)
		return true;
	if (all->at[scope].match != NGINX_SERVER && word_is(&flag, "break"))
		return all->at[0].passes;
	return nginx_redirect_leads(all, scope, *target);
}

/* try_files sets $uri to the first file that exists. */
static bool try_files_changes(struct nginx_scopes *all, uint32_t scope, const struct nginx_statement *s,
			      const struct variable *v)
{
	for (size_t i = 1; i + 1 < s->n && v->source == PATH; i++)
		if ((!scope || all->at[scope].passes) && !word_among(&s->word[i], "$uri $uri/ $fastcgi_script_name"))
			return true;
	return fallback_changes(all, scope, &s->word[s->n - 1], v);
}

static bool index_changes(struct nginx_scopes *all, uint32_t scope, const struct nginx_statement *s)
{
	for (size_t i = 1; i < s->n; i++)
		if (word_starts(&s->word[i], "/") ? nginx_redirect_leads(all, scope, s->word[i])
						  : nginx_index_leads(all, scope, s->word[i]))
			return true;
	return false;
}

/* --- Other directives --- */

/* An argument of more_set_input_headers or more_clear_input_headers: NAME, "NAME: VALUE" or PREFIX*. */
static bool names_header(const struct wire_text *w, const struct variable *v)
{
	const struct wire_text name = word_before(w, ':'), fixed = word_before(&name, '*');
	size_t i = 0;

	while (i < fixed.len && i < v->part.len &&
	       (fixed.p[i] == '-' ? '_' : tolower((unsigned char)fixed.p[i])) == tolower((unsigned char)v->part.p[i]))
		i++;
	return i == fixed.len && (i == v->part.len || fixed.len < name.len);
}

static bool changes(struct nginx_scopes *all, uint32_t scope, const struct nginx_statement *s, const struct variable *v)
{
	const bool query = v->source == QUERY || v->source == PARAMETER;

	if (word_is(s->word, "rewrite"))
		return rewrite_changes(all, scope, s, v);
	if (word_is(s->word, "try_files"))
		return try_files_changes(all, scope, s, v);
	if (word_is(s->word, "error_page"))
		return fallback_changes(all, scope, &s->word[s->n - 1], v);
	if (word_is(s->word, "index"))
		return v->source == PATH && index_changes(all, scope, s);
	if (!nginx_scope_leads(all, scope))
		return false;
	if (word_is(s->word, "set_real_ip_from"))
		return v->source == ADDRESS;
	if (word_is(s->word, "set"))
		return query && word_is(&s->word[1], "$args");
	if (v->source == HEADER && word_among(s->word, "more_set_input_headers more_clear_input_headers"))
		for (size_t i = 1; i < s->n; i++)
			if (names_header(&s->word[i], v))
				return true;
	return false;
}

/* Returns true if a regular expression in the statement has the group (?<NAME>...) or (?P<NAME>...). */
static bool captures(const struct nginx_statement *s, const struct variable *v)
{
	char group[NAME_BYTES_MAX + 8], python_group[NAME_BYTES_MAX + 8];

	snprintf(group, sizeof group, "(?<%.*s>", WORD_ARG(v->name));
	snprintf(python_group, sizeof python_group, "(?P<%.*s>", WORD_ARG(v->name));
	for (size_t i = 1; i < s->n; i++)
		if (word_has(&s->word[i], group) || word_has(&s->word[i], python_group))
			return true;
	return false;
}

/* Returns true if the statement assigns the variable.  A table such as `map` applies wherever the variable is used. */
static bool computes(const struct nginx_scopes *all, uint32_t scope, const struct nginx_statement *s,
		     const struct variable *v)
{
	if (word_among(s->word, "map geo split_clients keyval"))
		return is_variable(&s->word[s->n - 1], v) || (s->n > 2 && is_variable(&s->word[2], v));
	if (v->source == OTHER && word_among(s->word, "location server_name if rewrite"))
		return captures(s, v) && nginx_scope_leads(all, scope);
	if (word_among(s->word, "js_set js_var perl_set"))
		return is_variable(&s->word[1], v);
	return (word_among(s->word, "set auth_request_set") || word_starts(s->word, "set_")) &&
	       is_variable(&s->word[1], v) && nginx_scope_leads(all, scope);
}

/* Inline code counts only if it uses an API that changes the variable, or loads other code. */
static bool lua_may_change(const struct nginx_statement *s, const struct variable *v)
{
	const struct wire_text *code = s->lua.len ? &s->lua : &s->word[s->n - 1];
	char field[NAME_BYTES_MAX + 16];

	if (!word_has(s->word, "rewrite_by_lua") && !word_starts(s->word, "access_by_lua") &&
	    !word_starts(s->word, "preread_by_lua"))
		return false;
	if (v->source == ADDRESS || word_among(&v->name, "request_uri request scheme server_name server_addr server_port"))
		return false;
	if (word_has(s->word, "_file") || word_has(code, "require") || word_has(code, "dofile"))
		return true;
	if (v->source == HEADER)
		return word_has(code, "req.set_header") || word_has(code, "req.clear_header");
	if (v->source != OTHER)
		return word_has(code, "req.set_uri") || word_has(code, "ngx.exec") || word_has(code, "var.args =");
	snprintf(field, sizeof field, "var.%.*s", WORD_ARG(v->name));
	return word_has(code, field);
}

/* Returns true if it printed a warning. */
static bool check(struct like *like, struct nginx_scopes *all, const struct nginx_walk *w, const struct variable *v)
{
	const struct nginx_statement *s = &w->statement;
	const bool opens = word_is(s->word, "location") && w->scopes + 1 < all->n;

	if (s->n > 1 && computes(all, opens ? w->scopes + 1 : w->scope, s, v))
		like_warn(like, s->line, "'%.*s' computes $%.*s, which is in the hash key, and hashring does not apply it: use "
			  "the computed values in the keys", WORD_ARG(s->word[0]), WORD_ARG(v->name));
	else if (s->n > 1 && changes(all, w->scope, s, v))
		like_warn(like, s->line, "'%.*s' changes $%.*s before nginx hashes it, and hashring does not apply it: use the "
			  "changed values in the keys", WORD_ARG(s->word[0]), WORD_ARG(v->name));
	else if (s->n && lua_may_change(s, v) && nginx_scope_leads(all, w->scope))
		like_warn(like, s->line, "'%.*s' runs Lua code, which can change $%.*s before nginx hashes it: if it does, use "
			  "the changed values in the keys", WORD_ARG(s->word[0]), WORD_ARG(v->name));
	else
		return false;
	return true;
}

void nginx_check_rules(struct like *like, struct nginx_cursor text, struct wire_text upstream, struct wire_text key)
{
	struct variable variable[VARIABLES_MAX];
	struct nginx_walk w = { .cursor = text };
	struct nginx_scopes all;
	struct wire_text name;
	size_t n = 0;
	uint32_t trusting = RING_NONE;  /* the scope of the last set_real_ip_from, of which there are often many */

	while (n < VARIABLES_MAX && next_variable(&key, &name))
		variable[n++] = variable_of(name);
	nginx_scopes_read(&all, text, upstream);
	while (nginx_walk(&w)) {
		if (word_is(w.statement.word, "set_real_ip_from")) {
			if (trusting == w.scope)
				continue;
			trusting = w.scope;
		}
		for (size_t i = 0; i < n; i++)
			if (check(like, &all, &w, &variable[i]))
				break;
	}
	free(all.at);
}
