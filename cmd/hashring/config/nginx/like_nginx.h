/* like_nginx: declarations shared by the files that read nginx.conf. */
#ifndef HASHRING_LIKE_NGINX_H
#define HASHRING_LIKE_NGINX_H

#include "cmd/hashring/config/like.h"

enum { NGINX_NESTING_MAX = 1000 };

/* --- like_nginx_syntax.c --- */

struct nginx_cursor {
	const char *at, *end;
	size_t line;
};

/* Words followed by ';' or by a block in braces.  The end of a block or of the text is a statement too. */
struct nginx_statement {
	struct wire_text word[LIKE_WORDS_MAX];  /* further words are dropped; word[0] is empty if n is 0 */
	size_t n, line;
	char ending;                    /* ; { } or 0 at the end of the text */
	struct wire_text lua;           /* the body of a *_by_lua_block, which counts as ending in ';' */
};

void nginx_next(struct nginx_cursor *, struct nginx_statement *);
/* Advances past the '}' of the block that the cursor is in. */
void nginx_skip_block(struct nginx_cursor *);

/* Iterates over the files in the output of `nginx -T`.  Start with a cursor over the whole text. */
bool nginx_next_file(struct nginx_cursor *, struct wire_text *path, struct nginx_cursor *content);

/* --- like_nginx_server.c --- */

/* The servers of an upstream.  Set `like`, `nodes` and `consistent`, and zero the rest.  The caller frees `peer`. */
struct nginx_servers {
	struct like *like;
	struct nodes *nodes;
	bool consistent;                /* the method is `hash KEY consistent`, and not `hash KEY` */
	struct nginx_peer { uint32_t node, weight; bool down; } *peer;  /* the lines without `backup`, in order */
	uint32_t n, room;
	struct wire_text host;          /* the first of them with a host name, and its line; 0: none */
	size_t host_line;
	bool limited;                   /* one of them has `max_conns` */
};

[[nodiscard]]
int nginx_parse_server(struct nginx_servers *, const struct nginx_statement *, struct nodes_fault *);
/* Sets the layout and the nodes' weights after the last server.  fault->line is the upstream's line. */
[[nodiscard]]
int nginx_place_servers(const struct nginx_servers *, struct nodes_fault *);

/* --- like_nginx_rules.c --- */

/* Warns of each directive that computes or changes a variable of the upstream's hash key. */
void nginx_check_rules(struct like *, struct nginx_cursor text, struct wire_text upstream, struct wire_text key);

/* --- like_nginx_scope.c: the server and location blocks whose requests can reach an upstream --- */

struct nginx_scope {
	enum nginx_match { NGINX_SERVER, NGINX_PREFIX, NGINX_EXACT, NGINX_REGEX, NGINX_NAMED } match;
	struct wire_text path;
	uint32_t parent;
	uint32_t server, end;           /* its server's position; for a server, the position after its last location */
	bool passes;                    /* it passes requests to the upstream */
	bool leads;                     /* it, or a location inside it, passes */
	bool redirects;                 /* it can hand a request to another location */
	bool catches;                   /* it has an error_page with a named location */
};

/* Scope 0 holds the statements outside all servers.  The locations among those have it as their server. */
struct nginx_scopes {
	struct nginx_scope *at;
	uint32_t n, room;
	bool loose;                     /* an included file passes to the upstream, so any server may do so */
	uint64_t steps;                 /* comparisons so far, which are limited to keep the time linear */
};

/* Iterates over the statements that end in ';' or '{', except those inside tables such as `map`. */
struct nginx_walk {
	struct nginx_cursor cursor;
	struct nginx_statement statement;
	uint32_t scope, scopes;         /* the statement's scope; the number of scopes so far, without scope 0 */
	uint32_t depth;
	uint32_t outer[NGINX_NESTING_MAX];      /* the scope around each open block */
};
bool nginx_walk(struct nginx_walk *);

/* Returns true if the target of a rewrite or error_page redirects the client. */
bool nginx_is_external(const struct wire_text *target);

void nginx_scopes_read(struct nginx_scopes *, struct nginx_cursor text, struct wire_text upstream);
/* Returns true if requests that go through the scope can reach the upstream, directly or by an internal redirect. */
bool nginx_scope_leads(const struct nginx_scopes *, uint32_t scope);
/* Returns true if an internal redirect from the scope to `target`, a URI with variables, can reach the upstream. */
bool nginx_redirect_leads(struct nginx_scopes *, uint32_t scope, struct wire_text target);
/* Returns true if a regular expression location for the index file's extension passes to the upstream. */
bool nginx_index_leads(struct nginx_scopes *, uint32_t scope, struct wire_text file);

#endif
