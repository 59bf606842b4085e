/* net_roles: the advice for a fault that names a role instead of a node, as `kv net crash leader` does: see net.h */
#include "cmd/kv/admin/net.h"
#include "cmd/kv/admin/census.h"

#include <stdlib.h>
#include <string.h>

/* The characters between the names in an operand. */
#define SEPARATORS ",|<> "

enum role { ROLE_NONE, ROLE_LEADER, ROLE_FOLLOWER, ROLE_FOLLOWERS, ROLE_ALL, ROLE_ANY };

static const struct { const char *word; enum role role; } roles[] = {
	{ "leader", ROLE_LEADER }, { "primary", ROLE_LEADER }, { "master", ROLE_LEADER },
	{ "follower", ROLE_FOLLOWER }, { "replica", ROLE_FOLLOWER }, { "secondary", ROLE_FOLLOWER },
	{ "followers", ROLE_FOLLOWERS }, { "replicas", ROLE_FOLLOWERS },
	{ "all", ROLE_ALL }, { "any", ROLE_ANY }, { "random", ROLE_ANY },
};

struct survey {
	struct census census;           /* the network's nodes; one that does not reply has no status */
	bool is_used[CENSUS_NODES_MAX];
	bool ends_fault;                /* the command is restart or resume */
};

static enum role role_of(struct wire_text word)
{
	for (size_t i = 0; i < sizeof(roles) / sizeof(*roles); i++)
		if (strlen(roles[i].word) == word.len && !strncasecmp(word.p, roles[i].word, word.len))
			return roles[i].role;
	return ROLE_NONE;
}

/* Returns the name that starts at `p`, or the single separator there. */
static struct wire_text word_at(const char *p)
{
	size_t len = strcspn(p, SEPARATORS);

	return (struct wire_text){ p, len ? len : 1 };
}

static bool is_node(const struct census *all, struct wire_text word)
{
	for (size_t i = 0; i < all->nodes; i++)
		if (wire_text_is(word, all->node[i].name))
			return true;
	return false;
}

/* True if an operand has a role that is not also the name of one of these nodes. */
static bool has_role(const struct command *c, const struct census *all)
{
	for (size_t i = 1; i < c->operands; i++)
		for (const char *p = c->operand[i]; *p; p += word_at(p).len)
			if (role_of(word_at(p)) && !is_node(all, word_at(p)))
				return true;
	return false;
}

/* --- The nodes --- */

static const struct wire_line *ask(struct command *c, const char *to, const char *type)
{
	return client_try(&c->client, &(struct request){ .type = type, .to = to }, monotonic_ns() + CENSUS_PATIENCE_NS);
}

static void list_nodes(struct command *c, struct census *all)
{
	const struct wire_line *reply = ask(c, "net", "nodes");
	struct wire_value names, name;
	struct wire_walk walk;

	if (!reply)
		return;
	names = client_field(reply, "nodes");
	if (names.kind != WIRE_OTHER || !wire_walk_init(&walk, names.json))
		return;
	while (all->nodes < CENSUS_NODES_MAX && wire_walk_next(&walk, &name))
		all->nodes += wire_string(&name, all->node[all->nodes].name, WIRE_NAME_BYTES_MAX);
}

/* census_ask would exit on an error reply, and so replace the exit status of the refused fault. */
static void ask_nodes(struct command *c, struct census *all)
{
	const uint64_t deadline_ns = monotonic_ns() + c->timeout_ns;

	for (size_t i = 0; i < all->nodes && monotonic_ns() < deadline_ns; i++) {
		const struct wire_line *reply = ask(c, all->node[i].name, "status");

		if (reply)
			census_take(all, reply);
	}
}

static bool is_follower(const struct census_node *n)
{
	const char *role = json_string_value(json_object_get(n->status, "role"));

	return role && !strcmp(role, "follower");
}

/* Returns the index of an unused node with the role, or the number of nodes. */
static size_t find_node(const struct survey *s, enum role role)
{
	const struct census *all = &s->census;
	size_t best = all->nodes;

	for (size_t i = 0; i < all->nodes; i++) {
		const struct census_node *n = &all->node[i];

		if (s->is_used[i])
			continue;
		/* The user means the node that had the role when it was crashed or paused. */
		if (s->ends_fault && !n->status)
			return i;
		if (role == ROLE_LEADER ? !census_leads(n) : !is_follower(n))
			continue;
		if (best == all->nodes || census_outranks(n, &all->node[best]))
			best = i;
	}
	return best;
}

/* --- The corrected command --- */

/* Appends the nodes for a role.  Returns false if there is none. */
static bool put_role(struct buf *b, struct survey *s, enum role role)
{
	size_t count = 0, i;

	if (role == ROLE_ALL || role == ROLE_ANY) {
		buf_putc(b, role == ROLE_ALL ? '*' : '?');
		return true;
	}
	while ((!count || role == ROLE_FOLLOWERS) && (i = find_node(s, role)) < s->census.nodes) {
		buf_printf(b, "%s%s", count++ ? "," : "", s->census.node[i].name);
		s->is_used[i] = true;
	}
	return count;
}

/* Sets *named, which the caller frees, to the operand with names for its roles.  Returns false if a role has no node. */
static bool name_roles(char **named, struct survey *s, const char *operand)
{
	const bool is_link = strchr(operand, '>');
	struct buf b = { 0 };
	bool is_complete = true;

	for (const char *p = operand; *p; p += word_at(p).len) {
		enum role role = is_node(&s->census, word_at(p)) ? ROLE_NONE : role_of(word_at(p));

		/* An end of a link is a pattern, not a list. */
		if (is_link && role == ROLE_FOLLOWERS)
			role = ROLE_ALL;
		if (role)
			is_complete &= put_role(&b, s, role);
		else
			buf_add(&b, p, word_at(p).len);
	}
	buf_putc(&b, '\0');
	*named = b.at;
	return is_complete;
}

static void print_advice(const struct command *c, struct survey *s)
{
	const size_t count = c->operands - 1;
	char **named = must_calloc(count, sizeof(*named));
	struct buf line = { 0 };
	bool is_complete = true;

	command_put_invocation(&line, c->has_server_option ? c->servers : "");
	buf_printf(&line, " net %s", c->operand[0]);
	for (size_t i = 0; i < count; i++)
		is_complete &= name_roles(&named[i], s, c->operand[i + 1]);
	buf_put_shell_operands(&line, (const char *const *)named, count);
	if (is_complete)
		warn("a fault takes node names, which 'kv status' lists with their roles; run: %.*s", (int)line.len, line.at);
	else
		warn("a fault takes node names, and 'kv status' shows no node with that role");
	for (size_t i = 0; i < count; i++)
		free(named[i]);
	free(named);
	buf_release(&line);
}

void net_advise_on_roles(struct command *c)
{
	struct survey *s = must_calloc(1, sizeof(*s));

	s->census.alone = true;
	s->ends_fault = !strcmp(c->operand[0], "restart") || !strcmp(c->operand[0], "resume");
	if (c->addresses && has_role(c, &s->census))
		list_nodes(c, &s->census);
	if (s->census.nodes && has_role(c, &s->census)) {
		ask_nodes(c, &s->census);
		print_advice(c, s);
	}
	census_release(&s->census);
	free(s);
}
