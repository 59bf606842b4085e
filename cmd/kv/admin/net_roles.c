/* net_roles: faults that name a role instead of a node.  `leader` is replaced, and other roles get advice: see net.h */
#include "cmd/kv/admin/net.h"
#include "cmd/kv/admin/census.h"
#include "cmd/kv/keys/data.h"
#include "lib/format/plan/plan.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The characters between the names in an operand. */
#define SEPARATORS ",|<> "

static const uint64_t PAUSE_NS = 20 * MS_NS;

enum role { ROLE_NONE, ROLE_LEADER, ROLE_FOLLOWER, ROLE_FOLLOWERS, ROLE_ALL, ROLE_ANY };

static const struct { const char *word; enum role role; } roles[] = {
	{ "leader", ROLE_LEADER }, { "primary", ROLE_LEADER }, { "master", ROLE_LEADER },
	{ "follower", ROLE_FOLLOWER }, { "replica", ROLE_FOLLOWER }, { "secondary", ROLE_FOLLOWER },
	{ "followers", ROLE_FOLLOWERS }, { "replicas", ROLE_FOLLOWERS },
	{ "all", ROLE_ALL }, { "any", ROLE_ANY }, { "random", ROLE_ANY },
};

struct survey {
	struct census census;           /* the network's nodes; one that does not reply has no status */
	bool is_down[CENSUS_NODES_MAX];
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

/* True if an operand has a role, other than NET_LEADER, that is not also the name of one of these nodes. */
static bool has_role(const struct command *c, const struct census *all)
{
	for (size_t i = 1; i < c->operands; i++)
		for (const char *p = c->operand[i]; *p; p += word_at(p).len)
			if (role_of(word_at(p)) && !wire_text_is(word_at(p), NET_LEADER) && !is_node(all, word_at(p)))
				return true;
	return false;
}

/* --- The nodes --- */

/* Adds the network's nodes to an empty survey.  Returns false if the network refuses that or does not reply. */
static bool list_nodes(struct command *c, struct survey *s)
{
	struct request nodes = { .type = "nodes" };
	const struct wire_line *reply = client_ask(&c->client, &nodes, monotonic_ns() + c->timeout_ns);
	struct census *all = &s->census;
	struct wire_value name;
	struct wire_walk walk;

	if (!reply || !client_is_ok(reply, "nodes"))
		return false;
	all->alone = true;
	for (walk = data_array(c, reply, "nodes"); all->nodes < CENSUS_NODES_MAX && wire_walk_next(&walk, &name);)
		all->nodes += wire_string(&name, all->node[all->nodes].name, WIRE_NAME_BYTES_MAX);
	for (walk = data_array(c, reply, "down"); wire_walk_next(&walk, &name);)
		for (size_t i = 0; i < all->nodes; i++)
			s->is_down[i] |= wire_is(&name, all->node[i].name);
	return true;
}

/*
 * Requests the status of all nodes that are up, and returns the number of replies, including errors.  census_ask would see
 * only one of several clusters, and would exit on an error.
 */
static size_t ask_nodes(struct command *c, struct survey *s, uint64_t deadline_ns)
{
	struct census *all = &s->census;
	uint64_t msg_id[CENSUS_NODES_MAX] = {};
	size_t asked = 0, replies = 0;
	struct wire_line reply;

	for (size_t i = 0; i < all->nodes; i++) {
		struct request status = { .type = "status", .to = all->node[i].name };

		if (!s->is_down[i])
			msg_id[i] = client_send(&c->client, &status, 0, deadline_ns);
		asked += msg_id[i] != 0;
	}
	while (replies < asked && client_hear(&c->client, &reply, deadline_ns) == 1) {
		struct wire_value id = client_field(&reply, "id");

		for (size_t i = 0; i < all->nodes; i++) {
			if (!msg_id[i] || !client_is_reply(&reply, msg_id[i]))
				continue;
			msg_id[i] = 0;
			replies++;
			/* A shard router with --else passes on the status of another network's node. */
			if (wire_is(&id, all->node[i].name))
				census_take(all, &reply);
		}
	}
	return replies;
}

static void free_survey(struct survey *s)
{
	census_release(&s->census);
	free(s);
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

/* --- The leader --- */

/* A deposed leader may not have noticed its successor, so a majority of its voters must name the node. */
static bool is_confirmed_leader(const struct census *all, const struct census_node *n)
{
	const size_t voters = json_array_size(json_object_get(n->status, "voters"));
	size_t votes = 0;

	for (size_t i = 0; i < voters && census_member(n, i); i++) {
		const struct census_node *voter = census_find(all, census_member(n, i));
		const char *named = voter ? json_string_value(json_object_get(voter->status, "leader")) : nullptr;

		votes += named && !strcmp(named, n->name);
	}
	return census_leads(n) && 2 * votes > voters;
}

static bool share_member(const struct census_node *a, const struct census_node *b)
{
	for (size_t i = 0; census_member(a, i); i++)
		if (census_lists(b, census_member(a, i)))
			return true;
	return false;
}

/* Returns the leader, or nullptr.  Exits if the nodes form several clusters. */
static const struct census_node *find_leader(const struct command *c, const struct census *all)
{
	const struct census_node *leader = nullptr, *first = nullptr;

	for (const struct census_node *n = all->node; n < all->node + all->nodes; n++) {
		if (!census_lists(n, n->name))
			continue;
		if (!first)
			first = n;
		/* A removed node may list only former members, but it has the cluster's id. */
		if (!share_member(first, n) && (!census_number(n, "cluster_id") ||
						census_number(n, "cluster_id") != census_number(first, "cluster_id")))
			die(EXIT_USAGE, "cannot %s: '" NET_LEADER "' is ambiguous, because %s and %s are in different groups; "
			    "name a node from 'kv status'", c->operand[0], first->name, n->name);
		if (is_confirmed_leader(all, n) && (!leader || census_outranks(n, leader)))
			leader = n;
	}
	return leader;
}

static bool has_status(const struct census *all)
{
	for (size_t i = 0; i < all->nodes; i++)
		if (all->node[i].status)
			return true;
	return false;
}

/* A shard router with --else can have the same name as the remote node whose status it passes on. */
static bool is_router(struct command *c, const char *name)
{
	struct request shards = { .type = "shards", .to = name };
	const struct wire_line *reply = client_try(&c->client, &shards, monotonic_ns() + CENSUS_PATIENCE_NS);

	return reply && client_is_ok(reply, shards.type);
}

/* Waits for a leader until the timeout.  The wait for silent nodes doubles in each round, in case the links are slow. */
static void await_leader(struct command *c, char name[static WIRE_NAME_BYTES_MAX + 1])
{
	const uint64_t deadline_ns = monotonic_ns() + c->timeout_ns;
	uint64_t patience_ns = CENSUS_PATIENCE_NS / 4;

	for (*name = '\0'; !*name;) {
		const uint64_t until_ns = earlier(monotonic_ns() + patience_ns, deadline_ns);
		const struct census_node *leader;
		struct survey *s;
		bool all_replied;

		if (monotonic_ns() >= deadline_ns)
			die(EXIT_SYSTEM, "cannot %s: no leader within %s; name a node from 'kv net nodes'", c->operand[0],
			    c->timeout);
		s = must_calloc(1, sizeof(*s));
		all_replied = list_nodes(c, s) && ask_nodes(c, s, until_ns) == s->census.nodes;
		leader = find_leader(c, &s->census);
		if ((all_replied && !has_status(&s->census)) || (leader && is_router(c, leader->name)))
			die(EXIT_USAGE, "cannot %s: no node of this network can be a leader; behind a shard router, use -s with "
			    "the address of a group", c->operand[0]);
		if (leader)
			memcpy(name, leader->name, sizeof(leader->name));
		else if (monotonic_ns() >= until_ns)
			patience_ns *= 2;
		else
			link_sleep_until(monotonic_ns() + PAUSE_NS);
		free_survey(s);
	}
}

/* A crashed or paused node no longer leads.  So restart and resume take the only node with such a fault, if there is one. */
static bool find_stopped(struct command *c, enum fault_kind kind, char name[static WIRE_NAME_BYTES_MAX + 1])
{
	const char *state = kind == FAULT_ORDER_CRASH ? "crashed" : "paused";
	struct wire_walk faults = data_array(c, command_call(c, &(struct request){ .type = "faults" }), "faults");
	struct buf names = {};

	for (struct wire_value fault; wire_walk_next(&faults, &fault);) {
		struct plan_error error;
		struct fault_order o;

		if (!plan_parse(&o, fault.json.p, fault.json.len, true, &error) && o.kind == kind)
			buf_printf(&names, "%s%s", names.len ? "," : "", o.nodes);
		fault_order_release(&o);
	}
	if (!names.len)
		return false;
	if (memchr(names.at, ',', names.len))
		die(EXIT_USAGE, "cannot %s '" NET_LEADER "': several nodes are %s; name one of %.*s", c->operand[0], state,
		    (int)names.len, names.at);
	snprintf(name, WIRE_NAME_BYTES_MAX + 1, "%.*s", (int)names.len, names.at);
	buf_release(&names);
	return true;
}

static bool needs_leader(struct command *c, const char *nodes)
{
	struct survey *s;
	bool needs = false;

	for (const char *p = nodes; p && *p; p += word_at(p).len)
		needs |= wire_text_is(word_at(p), NET_LEADER);
	if (!needs)
		return false;
	s = must_calloc(1, sizeof(*s));
	needs = list_nodes(c, s) && !census_find(&s->census, NET_LEADER);
	free_survey(s);
	return needs;
}

bool net_name_leader(struct command *c, struct fault_order *o, char leader[static WIRE_NAME_BYTES_MAX + 1])
{
	struct buf nodes = {};
	bool is_found = false;

	if (!needs_leader(c, o->nodes))
		return false;
	if (o->kind == FAULT_ORDER_RESTART)
		is_found = find_stopped(c, FAULT_ORDER_CRASH, leader);
	else if (o->kind == FAULT_ORDER_RESUME)
		is_found = find_stopped(c, FAULT_ORDER_PAUSE, leader);
	if (!is_found)
		await_leader(c, leader);
	for (const char *p = o->nodes; *p; p += word_at(p).len) {
		if (wire_text_is(word_at(p), NET_LEADER))
			buf_puts(&nodes, leader);
		else
			buf_add(&nodes, p, word_at(p).len);
	}
	buf_putc(&nodes, '\0');
	free(o->nodes);
	o->nodes = nodes.at;
	return true;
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
	struct buf b = {};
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
	struct buf line = {};
	bool is_complete = true;

	command_put_invocation(&line, c->has_server_option ? c->servers : "");
	buf_printf(&line, " net %s", c->operand[0]);
	for (size_t i = 0; i < count; i++)
		is_complete &= name_roles(&named[i], s, c->operand[i + 1]);
	buf_put_shell_operands(&line, (const char *const *)named, count);
	if (is_complete)
		warn("a fault takes '" NET_LEADER "' or node names, which 'kv status' lists with their roles; run: %.*s",
		     (int)line.len, line.at);
	else
		warn("a fault takes '" NET_LEADER "' or node names, and 'kv status' shows no node with that role");
	for (size_t i = 0; i < count; i++)
		free(named[i]);
	free(named);
	buf_release(&line);
}

void net_advise_on_roles(struct command *c)
{
	struct survey *s = must_calloc(1, sizeof(*s));

	s->ends_fault = !strcmp(c->operand[0], "restart") || !strcmp(c->operand[0], "resume");
	if (c->addresses && has_role(c, &s->census) && list_nodes(c, s) && has_role(c, &s->census)) {
		ask_nodes(c, s, monotonic_ns() + earlier(c->timeout_ns, 2 * CENSUS_PATIENCE_NS));
		print_advice(c, s);
	}
	free_survey(s);
}
