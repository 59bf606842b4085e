/* like_nginx: reads an upstream from a whole nginx.conf, from the output of `nginx -T`, or from its lines alone. */
#include "lib/hashring/like_nginx.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/buf.h"

enum { INCLUDES_MAX = 16 };

/* The balancing methods of nginx, nginx Plus and common modules.  The last one in an upstream replaces the others. */
static const char methods[] =
	"hash ip_hash least_conn least_time random balancer_by_lua_block balancer_by_lua_file consistent_hash fair vnswrr";

static const char ignored[] =
	"check check_http_expect_alive check_http_send check_keepalive_requests keepalive keepalive_requests keepalive_time "
	"keepalive_timeout ntlm queue resolver resolver_timeout sticky_secret sticky_strict zone";

/* What the statements of an upstream, or those outside all blocks, say about it. */
struct upstream {
	struct wire_text name, key;
	struct nginx_cursor body;
	bool block;                     /* it ends with '}' */
	bool consistent;                /* its method is `hash KEY consistent` */
	struct wire_text method;        /* its last method, and that method's line */
	size_t method_line;
	size_t replaced;                /* the line of a `hash KEY consistent` that a later method replaces; 0: none */
	size_t line, servers;
};

static void survey(struct upstream *u, const struct nginx_statement *s)
{
	if (word_is(s->word, "server")) {
		u->servers += s->n > 1;
		return;
	}
	if (!word_among(s->word, methods))
		return;
	if (u->consistent)
		u->replaced = u->method_line;
	u->consistent = s->n == 3 && word_is(s->word, "hash") && word_is(&s->word[2], "consistent");
	u->method = s->word[0];
	u->method_line = s->line;
	if (u->consistent)
		u->key = s->word[1];
}

/* Advances past the end of the upstream that `header` opens. */
static struct upstream survey_block(struct nginx_cursor *c, const struct nginx_statement *header)
{
	struct upstream u = { .name = header->word[1], .body = *c, .block = true, .line = header->line };
	struct nginx_statement s;

	for (nginx_next(c, &s); s.ending == ';' || s.ending == '{'; nginx_next(c, &s)) {
		if (s.ending == '{')
			nginx_skip_block(c);
		else
			survey(&u, &s);
	}
	return u;
}

static int fail_method(const struct upstream *u, struct nodes_fault *f)
{
	f->line = u->method_line;
	if (u->replaced)
		return nodes_fail(f, "'%.*s' replaces the consistent hash on line %zu, because nginx uses the last balancing "
				  "method of an upstream: remove one of the two", WORD_ARG(u->method), u->replaced);
	return nodes_fail(f, "this balancing method is not supported: hashring reads only `hash KEY consistent`");
}

static int find_upstream(const struct like *like, struct nginx_cursor c, struct upstream *found, struct nodes_fault *f)
{
	struct upstream bare = { .name = { "", 0 }, .key = { "", 0 }, .body = c }, replaced = { 0 }, u;
	struct like_sections sum = { 0 };
	struct nginx_statement s;
	size_t depth = 0;

	for (nginx_next(&c, &s); s.ending; nginx_next(&c, &s)) {
		f->line = s.line;
		if (!depth && s.ending == ';')
			survey(&bare, &s);
		if (s.ending != '{' || s.n != 2 || !word_is(s.word, "upstream")) {
			depth += s.ending == '{';
			depth -= s.ending == '}' && depth;
			if (depth > NGINX_NESTING_MAX)
				return nodes_fail(f, "blocks are nested more than %d deep", NGINX_NESTING_MAX);
			continue;
		}
		u = survey_block(&c, &s);
		if (like->section && !word_is(&u.name, like->section))
			continue;
		if (u.consistent) {
			like_section(&sum, &u.name);
			*found = u;
		} else if (u.replaced) {
			replaced = u;
		} else {
			like_near(&sum, &u.name, u.line);
		}
	}
	if (!sum.n && replaced.replaced)
		return fail_method(&replaced, f);
	if (sum.n || !bare.servers || sum.near_line || like->section)
		return like_sections_end(&sum, like, "upstream", " with `hash KEY consistent`", f);
	*found = bare;
	return bare.method_line && !bare.consistent ? fail_method(&bare, f) : 0;
}

struct reader {
	struct like *like;
	struct nodes *nodes;
	struct nginx_cursor text;
	struct upstream upstream;       /* surveyed again, with the files that it includes */
	struct buf up;                  /* a flag for each node */
	size_t sticky;                  /* the line of a `sticky` after the last method; 0: none */
	size_t includes;
};

struct server {
	int64_t weight;
	bool down, backup, resolve, service;
};

static int take_parameter(struct like *like, struct server *server, const struct wire_text *w, struct nodes_fault *f)
{
	const struct wire_text name = word_before(w, '='), value = word_from(w, name.len + 1);

	if (word_is(&name, "weight"))
		server->weight = word_number(&value, RING_WEIGHT_MAX);
	else if (word_among(w, "down drain"))
		server->down = true;
	else if (word_is(w, "backup"))
		server->backup = true;
	else if (word_is(&name, "resolve"))
		server->resolve = true;
	else if (word_is(&name, "service"))
		server->service = true;
	else if (word_is(w, "server"))
		return nodes_fail(f, "missing ';' before the next 'server'");
	else if (!word_among(&name, "max_conns max_fails fail_timeout slow_start route sid"))
		return like_unknown(like, "server parameter", &name, "weight down backup", f);
	if (server->weight <= 0)
		return nodes_fail(f, "the weight '%.*s' is not a whole number from 1 to %d", WORD_ARG(value), RING_WEIGHT_MAX);
	return 0;
}

/*
 * `down` excludes a server, and so does `backup`, which only applies when the others fail.  A server that is listed
 * twice gets the points of the greater weight, even if that line is `down`.
 */
static int take_server(struct reader *r, const struct nginx_statement *s, struct nodes_fault *f)
{
	const struct wire_text *name = &s->word[1];
	struct server server = { .weight = 1 };
	struct nodes *nodes = r->nodes;
	uint32_t at;

	if (s->n < 2)
		return nodes_fail(f, "'server' needs an address");
	if (s->n == LIKE_WORDS_MAX)
		return nodes_fail(f, "'server' has more than %d parameters", LIKE_WORDS_MAX - 3);
	for (size_t i = 2; i < s->n; i++)
		if (take_parameter(r->like, &server, &s->word[i], f))
			return -1;
	if (server.service)
		like_warn(r->like, s->line, "'service' takes the servers and weights of '%.*s' from DNS SRV records, which "
			  "hashring does not query: list those servers in a copy of the file", WORD_ARG(*name));
	else if (server.resolve)
		like_warn(r->like, s->line, "'resolve' takes the addresses of '%.*s' from DNS: the owner is this name, and nginx "
			  "uses round robin among its addresses", WORD_ARG(*name));
	at = r->up.len ? nodes_find(nodes, name->p, name->len) : RING_NONE;
	if (at == RING_NONE) {
		at = nodes->n;
		if (nodes_add(nodes, name->p, name->len, (uint64_t)server.weight, NULL, 0, f))
			return -1;
		nodes->at[at].weight = 0;
		buf_putc(&r->up, false);
	}
	if (!server.backup && nodes->at[at].weight < server.weight)
		nodes->at[at].weight = (uint32_t)server.weight;
	if (!server.down && !server.backup)
		r->up.at[at] = true;
	return 0;
}

static int take_statement(struct reader *r, const struct nginx_statement *s, struct nodes_fault *f)
{
	f->line = s->line;
	survey(&r->upstream, s);
	if (r->upstream.servers > LIKE_SERVERS_MAX)
		return nodes_fail(f, "the upstream has more than %d servers", LIKE_SERVERS_MAX);
	if (word_is(s->word, "server"))
		return take_server(r, s, f);
	if (word_among(s->word, methods))
		r->sticky = 0;
	else if (word_among(s->word, "sticky session_sticky"))
		r->sticky = s->line;
	else if (word_among(s->word, "state upsync"))
		like_warn(r->like, s->line, "'%.*s' loads the servers from elsewhere, and hashring does not follow it: pass a "
			  "file with the current server lines to -f", WORD_ARG(s->word[0]));
	else if (word_is(s->word, "include"))
		return nodes_fail(f, "an upstream's included file has another 'include', which hashring does not follow: "
				  "replace it with the lines of that file");
	else if (s->n && !word_among(s->word, ignored))
		return like_unknown(r->like, "directive", s->word, "server hash include", f);
	return 0;
}

static int check_ending(const struct nginx_statement *s, char expected, struct nodes_fault *f)
{
	f->line = s->line;
	if (s->n)
		return nodes_fail(f, "'%.*s' does not end with ';'", WORD_ARG(s->word[0]));
	if (s->ending == expected)
		return 0;
	return nodes_fail(f, s->ending ? "unexpected brace" : "the file ends before the upstream's '}'");
}

static int take_included_file(struct reader *r, struct nginx_cursor c, struct nodes_fault *f)
{
	struct nginx_statement s;

	for (nginx_next(&c, &s); s.ending == ';'; nginx_next(&c, &s))
		if (take_statement(r, &s, f))
			return -1;
	return check_ending(&s, '\0', f);
}

/* Reads the matching files from the output of `nginx -T`.  A relative pattern starts at the first file's directory. */
static int take_include(struct reader *r, const struct nginx_statement *s, struct nodes_fault *f)
{
	struct nginx_cursor all = r->text, content;
	const struct wire_text *given = &s->word[1];
	struct wire_text path;
	char pattern[PATH_MAX] = "", name[PATH_MAX];
	bool found = false;

	f->line = s->line;
	if (++r->includes > INCLUDES_MAX)
		return nodes_fail(f, "the upstream has more than %d 'include' directives", INCLUDES_MAX);
	while (nginx_next_file(&all, &path, &content)) {
		const char *slash = word_starts(given, "/") ? NULL : memrchr(path.p, '/', path.len);

		if (!*pattern)
			snprintf(pattern, sizeof pattern, "%.*s%.*s", slash ? (int)(slash + 1 - path.p) : 0, path.p,
				 (int)given->len, given->p);
		snprintf(name, sizeof name, "%.*s", (int)path.len, path.p);
		if (fnmatch(pattern, name, FNM_PATHNAME))
			continue;
		found = true;
		if (take_included_file(r, content, f))
			return -1;
	}
	if (found)
		return 0;
	if (strpbrk(pattern, "*?[")) {
		like_warn(r->like, s->line, "'include %.*s' matches no file in this output of `nginx -T`: check that the output "
			  "is complete", WORD_ARG(*given));
		return 0;
	}
	return nodes_fail(f, "'include %.*s' can add servers, and hashring does not open included files: pass the output "
			  "of `nginx -T` to -f", WORD_ARG(*given));
}

static int take_body(struct reader *r, const struct upstream *u, struct nodes_fault *f)
{
	struct nginx_cursor c = u->body;
	struct nginx_statement s;

	for (nginx_next(&c, &s); s.ending == ';'; nginx_next(&c, &s))
		if (s.n == 2 && word_is(s.word, "include") ? take_include(r, &s, f) : take_statement(r, &s, f))
			return -1;
	if (check_ending(&s, u->block ? '}' : '\0', f))
		return -1;
	return r->upstream.method_line && !r->upstream.consistent ? fail_method(&r->upstream, f) : 0;
}

/* nginx tries 21 points and then uses round robin, which affects 1 key in 10,000 once 65 % of the points are down. */
static void drain_down_servers(struct reader *r, size_t line)
{
	const uint64_t all = nodes_weight(r->nodes);
	uint64_t down = 0;

	for (uint32_t i = 0; i < r->up.len; i++) {
		if (r->up.at[i])
			continue;
		down += r->nodes->at[i].weight;
		r->nodes->at[i].weight = 0;
		r->like->out++;
	}
	if (r->nodes->n - r->like->out > 1 && down * 100 >= all * 65)
		like_warn(r->like, line, "servers marked 'down' have %u%% of the weight, so nginx uses round robin for some of "
			  "their keys: remove those servers to give every key an owner", (unsigned)(down * 100 / all));
}

static int take_key(struct like *like, const struct upstream *u, struct nodes_fault *f)
{
	if (!word_has(&u->key, "binary_remote_addr"))
		return 0;
	f->line = u->method_line;
	if (!word_among(&u->key, "$binary_remote_addr ${binary_remote_addr}"))
		return nodes_fail(f, "the hash key '%.*s' mixes binary data with text: hashring supports $binary_remote_addr "
				  "only as the whole key", WORD_ARG(u->key));
	like->addresses = true;
	like->set.part = like_address_part;
	return 0;
}

int like_nginx(struct like *like, struct nodes *nodes, const char *text, size_t len, struct nodes_fault *f)
{
	struct reader r = { .like = like, .nodes = nodes, .text = { text, text + len, 1 }, .upstream.key = { "", 0 } };
	struct upstream u = { 0 };
	int rc;

	if (find_upstream(like, r.text, &u, f))
		return -1;
	f->line = u.line;
	if (u.servers > LIKE_SERVERS_MAX)
		return nodes_fail(f, "the upstream has more than %d servers", LIKE_SERVERS_MAX);
	rc = take_body(&r, &u, f);
	if (!rc)
		drain_down_servers(&r, u.line);
	buf_release(&r.up);
	if (rc || take_key(like, &r.upstream, f))
		return -1;
	if (r.sticky)
		like_warn(like, r.sticky, "'sticky' sends a request to the server of its session: the owners hold only for "
			  "requests without a session");
	if (!u.block)
		return 0;
	nginx_check_rules(like, r.text, u.name, r.upstream.key);
	like_say(like, "upstream %.*s, hash %.*s consistent", WORD_ARG(u.name), WORD_ARG(r.upstream.key));
	return 0;
}
