/* like_nginx_server: reads the `server` lines of an nginx upstream, and turns them into the nodes of its layout. */
#include "cmd/hashring/config/nginx/like_nginx.h"

#include <stdlib.h>
#include <strings.h>

#include "lib/base/err.h"

struct server {
	int64_t weight;
	bool down, backup, resolve, service, limited;
};

static int parse_parameter(struct like *like, struct server *server, const struct wire_text *w, struct nodes_fault *f)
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
	else if (word_is(&name, "max_conns"))
		server->limited = !word_is(&value, "0");
	else if (word_is(w, "server"))
		return nodes_fail(f, "missing ';' before the next 'server'");
	else if (!word_among(&name, "max_fails fail_timeout slow_start route sid"))
		return like_unknown(like, "server parameter", &name, "weight down backup", f);
	if (server->weight <= 0)
		return nodes_fail(f, "the weight '%.*s' is not a whole number from 1 to %d", WORD_ARG(value), RING_WEIGHT_MAX);
	return 0;
}

static bool is_host_name(const struct wire_text *name)
{
	const struct wire_text host = word_before(name, ':');
	uint8_t address[16];

	if (word_starts(name, "[") || (host.len == 4 && name->len > 4 && !strncasecmp(host.p, "unix", 4)))
		return false;
	return !like_address(host.p, host.len, address);
}

static void check_server(struct nginx_servers *all, const struct nginx_statement *s, const struct server *server)
{
	const struct wire_text *name = &s->word[1];

	if (server->service)
		like_warn(all->like, s->line, "'service' takes the servers and weights of '%.*s' from DNS SRV records, which "
			  "hashring does not query: list those servers in a copy of the file", WORD_ARG(*name));
	else if (server->resolve && all->consistent)
		like_warn(all->like, s->line, "'resolve' takes the addresses of '%.*s' from DNS: the owner is this name, and "
			  "nginx uses round robin among its addresses", WORD_ARG(*name));
	if (server->backup)
		return;
	if (all->consistent && (word_has(name, "$") || word_has(name, "%") || word_has(name, "<")))
		like_warn(all->like, s->line, "the server '%.*s' looks like a template's placeholder, and the owners depend on "
			  "each server's exact name: use the file that nginx loads", WORD_ARG(*name));
	if (!all->host_line && is_host_name(name)) {
		all->host = *name;
		all->host_line = s->line;
	}
	if (server->limited && !server->down && !all->limited) {
		like_warn(all->like, s->line, "'max_conns' sends a request to another server when its owner is saturated: the "
			  "owners hold only below the servers' connection limits");
		all->limited = true;
	}
}

int nginx_parse_server(struct nginx_servers *all, const struct nginx_statement *s, struct nodes_fault *f)
{
	const struct wire_text *name = &s->word[1];
	struct server server = { .weight = 1 };
	struct nodes *nodes = all->nodes;
	uint32_t node;

	if (s->n < 2)
		return nodes_fail(f, "'server' needs an address");
	if (s->n == LIKE_WORDS_MAX)
		return nodes_fail(f, "'server' has more than %d parameters", LIKE_WORDS_MAX - 3);
	for (size_t i = 2; i < s->n; i++)
		if (parse_parameter(all->like, &server, &s->word[i], f))
			return -1;
	check_server(all, s, &server);
	node = nodes->n ? nodes_find(nodes, name->p, name->len) : RING_NONE;
	if (node == RING_NONE) {
		node = nodes->n;
		if (nodes_add(nodes, name->p, name->len, (uint64_t)server.weight, nullptr, 0, f))
			return -1;
		nodes->at[node].weight = 0;
	}
	if (server.backup)
		return 0;
	MUST_RESERVE(all->peer, all->room, all->n + 1);
	all->peer[all->n++] = (struct nginx_peer){ node, (uint32_t)server.weight, server.down };
	return 0;
}

/*
 * A server that is listed twice gets the points of the greater weight, even if that line is `down`.  Returns the weight
 * on nginx's ring, which includes the servers that are down.
 */
static uint64_t weigh_points(const struct nginx_servers *all)
{
	struct ring_node *node = all->nodes->at;
	bool *up = must_calloc(all->nodes->n + 1, sizeof *up);
	uint64_t total;

	for (uint32_t i = 0; i < all->n; i++) {
		const struct nginx_peer *p = &all->peer[i];

		if (node[p->node].weight < p->weight)
			node[p->node].weight = p->weight;
		up[p->node] |= !p->down;
	}
	total = nodes_weight(all->nodes);
	for (uint32_t i = 0; i < all->nodes->n; i++)
		if (!up[i])
			node[i].weight = 0;
	free(up);
	return total;
}

/* Each line has as many entries as its weight, even if it is `down` or repeats a server. */
static int fill_table(const struct nginx_servers *all, struct nodes_fault *f)
{
	struct like *like = all->like;
	uint64_t total = 0;

	for (uint32_t i = 0; i < all->n; i++) {
		const struct nginx_peer *p = &all->peer[i];
		struct ring_node *node = &all->nodes->at[p->node];

		total += p->weight;
		node->weight += p->down ? 0 : p->weight;
		if (node->weight > RING_WEIGHT_MAX)
			return nodes_fail(f, "the weights of the server '%.*s' add up to more than %d", (int)node->name_len,
					  node->name, RING_WEIGHT_MAX);
	}
	if (total > RING_SLOTS_MAX)
		return nodes_fail(f, "the upstream's weights add up to more than %d", RING_SLOTS_MAX);
	like->set.entry = like->slot = must_calloc(total + 1, sizeof *like->slot);
	for (uint32_t i = 0; i < all->n; i++)
		for (uint32_t left = all->peer[i].weight; left; left--)
			like->slot[like->set.entries++] = all->peer[i].down ? RING_NONE : all->peer[i].node;
	if (all->host_line)
		like_warn(like, all->host_line, "'%.*s' is a host name, and nginx counts each of its addresses as a server: the "
			  "owners hold only if every name has one address; otherwise list the addresses in a copy of the file",
			  WORD_ARG(all->host));
	return 0;
}

/* nginx tries 21 times and then uses round robin, which affects 1 key in 10,000 once 65 % of the weight is down. */
int nginx_place_servers(const struct nginx_servers *all, struct nodes_fault *f)
{
	struct like *like = all->like;
	const struct nodes *nodes = all->nodes;
	uint64_t total, down;

	if (!all->consistent && fill_table(all, f))
		return -1;
	total = all->consistent ? weigh_points(all) : like->set.entries;
	down = total - nodes_weight(nodes);
	for (uint32_t i = 0; i < nodes->n; i++)
		like->out += !nodes->at[i].weight;
	if (nodes->n - like->out > 1 && down * 100 >= total * 65)
		like_warn(like, f->line, "servers marked 'down' have %u%% of the weight, so nginx uses round robin for some of "
			  "their keys: remove those servers to give every key an owner", (unsigned)(down * 100 / total));
	like->algo = ring_algo_find(all->consistent ? "nginx" : "nginx-modula");
	return 0;
}
