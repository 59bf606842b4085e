/* like_nginx: reads an upstream from a whole nginx.conf, from the output of `nginx -T`, or from its lines alone. */
#include "cmd/hashring/config/nginx/like_nginx.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { INCLUDES_MAX = 16 };

/* The balancing methods of nginx, nginx Plus and common modules.  The last one in an upstream replaces the others. */
static const char methods[] =
	"hash ip_hash least_conn least_time random balancer_by_lua_block balancer_by_lua_file consistent_hash fair vnswrr";

static const char ignored[] =
	"check check_http_expect_alive check_http_send check_keepalive_requests keepalive keepalive_requests keepalive_time "
	"keepalive_timeout ntlm queue resolver resolver_timeout sticky_secret sticky_strict zone";

/* NO_HASH: round robin, or any method other than `hash`. */
enum hashing { NO_HASH, MODULO, CONSISTENT };

/* The settings of an upstream block.  Statements outside all blocks count as one more upstream. */
struct upstream {
	struct wire_text name, key;
	struct nginx_cursor body;
	bool block;                     /* it ends with '}' */
	enum hashing hashing;
	struct wire_text method;        /* its last method, and that method's line */
	size_t method_line;
	size_t replaced;                /* the line of a `hash` that a later method replaces; 0: none */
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
	if (u->hashing)
		u->replaced = u->method_line;
	u->method = s->word[0];
	u->method_line = s->line;
	u->hashing = NO_HASH;
	if (word_is(s->word, "hash") && (s->n == 2 || (s->n == 3 && word_is(&s->word[2], "consistent")))) {
		u->hashing = s->n == 2 ? MODULO : CONSISTENT;
		u->key = s->word[1];
	}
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
	if (word_is(&u->method, "hash"))
		return nodes_fail(f, "invalid arguments of 'hash': expected `hash KEY` or `hash KEY consistent`");
	if (u->replaced)
		return nodes_fail(f, "'%.*s' replaces the hash on line %zu, because nginx uses the last balancing "
				  "method of an upstream: remove one of the two", WORD_ARG(u->method), u->replaced);
	return nodes_fail(f, "this balancing method is not supported: hashring reads only `hash KEY [consistent]`");
}

/* The method that the name after --like stands for. */
static enum hashing named_hashing(const struct like *like)
{
	return strcmp(ring_algo_name(like->algo), "nginx") ? MODULO : CONSISTENT;
}

/* An upstream with the other kind of `hash` qualifies only if none has the kind that --like names. */
static int find_upstream(const struct like *like, struct nginx_cursor c, struct upstream *found, struct nodes_fault *f)
{
	static const char *const which[] = { " with `hash KEY [consistent]`", " with `hash KEY`", " with `hash KEY consistent`" };
	struct upstream bare = { .name = { "", 0 }, .key = { "", 0 }, .body = c }, replaced = {}, u;
	struct like_sections sum[CONSISTENT + 1] = {};
	enum hashing best = NO_HASH;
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
		if (u.hashing)
			like_section(&sum[u.hashing], &u.name);
		else if (u.replaced)
			replaced = u;
		else
			like_near(&sum[NO_HASH], &u.name, u.line);
		if (u.hashing && (!best || u.hashing == named_hashing(like))) {
			best = u.hashing;
			*found = u;
		}
	}
	if (!best && replaced.replaced)
		return fail_method(&replaced, f);
	if (best || !bare.servers || sum[NO_HASH].near_line || like->section)
		return like_sections_end(&sum[best], like, "upstream", which[best], f);
	*found = bare;
	return bare.method_line && !bare.hashing ? fail_method(&bare, f) : 0;
}

struct reader {
	struct like *like;
	struct nginx_cursor text;
	struct upstream upstream;       /* surveyed again, with the files that it includes */
	struct nginx_servers servers;
	size_t sticky;                  /* the line of a `sticky` after the last method; 0: none */
	size_t includes;
};

static int parse_statement(struct reader *r, const struct nginx_statement *s, struct nodes_fault *f)
{
	f->line = s->line;
	survey(&r->upstream, s);
	if (r->upstream.servers > LIKE_SERVERS_MAX)
		return nodes_fail(f, "the upstream has more than %d servers", LIKE_SERVERS_MAX);
	if (word_is(s->word, "server"))
		return nginx_parse_server(&r->servers, s, f);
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

static int parse_included_file(struct reader *r, struct nginx_cursor c, struct nodes_fault *f)
{
	struct nginx_statement s;

	for (nginx_next(&c, &s); s.ending == ';'; nginx_next(&c, &s))
		if (parse_statement(r, &s, f))
			return -1;
	return check_ending(&s, '\0', f);
}

/* Reads the matching files from the output of `nginx -T`.  A relative pattern starts at the first file's directory. */
static int parse_include(struct reader *r, const struct nginx_statement *s, struct nodes_fault *f)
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
		const char *slash = word_starts(given, "/") ? nullptr : memrchr(path.p, '/', path.len);

		if (!*pattern)
			snprintf(pattern, sizeof pattern, "%.*s%.*s", slash ? (int)(slash + 1 - path.p) : 0, path.p,
				 (int)given->len, given->p);
		snprintf(name, sizeof name, "%.*s", (int)path.len, path.p);
		if (fnmatch(pattern, name, FNM_PATHNAME))
			continue;
		found = true;
		if (parse_included_file(r, content, f))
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

static int parse_body(struct reader *r, const struct upstream *u, struct nodes_fault *f)
{
	struct nginx_cursor c = u->body;
	struct nginx_statement s;

	for (nginx_next(&c, &s); s.ending == ';'; nginx_next(&c, &s))
		if (s.n == 2 && word_is(s.word, "include") ? parse_include(r, &s, f) : parse_statement(r, &s, f))
			return -1;
	if (check_ending(&s, u->block ? '}' : '\0', f))
		return -1;
	if (r->upstream.method_line && !r->upstream.hashing)
		return fail_method(&r->upstream, f);
	if (r->upstream.hashing)
		r->servers.consistent = r->upstream.hashing == CONSISTENT;
	f->line = u->line;
	return nginx_place_servers(&r->servers, f);
}

static int parse_hash_key(struct like *like, const struct upstream *u, struct nodes_fault *f)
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
	struct reader r = {
		.like = like, .text = { text, text + len, 1 }, .upstream.key = { "", 0 }, .servers = { .like = like, .nodes = nodes },
	};
	struct upstream u = {};
	int rc;

	if (find_upstream(like, r.text, &u, f))
		return -1;
	f->line = u.line;
	if (u.servers > LIKE_SERVERS_MAX)
		return nodes_fail(f, "the upstream has more than %d servers", LIKE_SERVERS_MAX);
	r.servers.consistent = (u.hashing ? u.hashing : named_hashing(like)) == CONSISTENT;
	rc = parse_body(&r, &u, f);
	free(r.servers.peer);
	if (rc || parse_hash_key(like, &r.upstream, f))
		return -1;
	if (r.sticky)
		like_warn(like, r.sticky, "'sticky' sends a request to the server of its session: the owners hold only for "
			  "requests without a session");
	if (!u.block)
		return 0;
	nginx_check_rules(like, r.text, u.name, r.upstream.key);
	like_summarize(like, "upstream %.*s, hash %.*s%s", WORD_ARG(u.name), WORD_ARG(r.upstream.key),
		       r.servers.consistent ? " consistent" : " (modulo)");
	return 0;
}
