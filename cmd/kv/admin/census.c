/* census: see census.h */
#include "cmd/kv/admin/census.h"

#include <stdlib.h>
#include <string.h>

static const uint64_t PAUSE_NS = 100 * UINT64_C(1000000);

void census_init(struct census *c, struct command *command)
{
	*c = (struct census){ .command = command, .clients = command->addresses ? command->addresses : 1 };
	c->client = must_calloc(c->clients, sizeof(*c->client));
	for (size_t i = 0; i < c->clients; i++) {
		client_init(&c->client[i], command->client.to);
		if (command->addresses)
			link_init(&c->client[i].link, &command->address[i], 1);
		else
			c->client[i].link = command->client.link;
		c->client[i].link.while_waiting = command->client.link.while_waiting;
		c->client[i].link.owner = command->client.link.owner;
	}
	if (!command->addresses)
		link_init_given(&command->client.link, -1, -1); /* it moved */
}

static void forget(struct census *c)
{
	for (size_t i = 0; i < c->nodes; i++)
		json_decref(c->node[i].status);
	c->nodes = 0;
	c->why = NULL;
	c->is_router = false;
}

void census_release(struct census *c)
{
	forget(c);
	for (size_t i = 0; i < c->clients; i++)
		client_release(&c->client[i]);
	free(c->client);
}

const struct census_node *census_find(const struct census *c, const char *name)
{
	for (size_t i = 0; i < c->nodes; i++)
		if (!strcmp(c->node[i].name, name))
			return &c->node[i];
	return NULL;
}

json_int_t census_number(const struct census_node *n, const char *name)
{
	return json_integer_value(json_object_get(n->status, name));
}

bool census_leads(const struct census_node *n)
{
	const char *role = json_string_value(json_object_get(n->status, "role"));

	return role && !strcmp(role, "leader");
}

bool census_outranks(const struct census_node *a, const struct census_node *b)
{
	if (census_leads(a) != census_leads(b))
		return census_leads(a);
	return census_number(a, "commit_index") > census_number(b, "commit_index");
}

const char *census_member(const struct census_node *n, size_t i)
{
	const json_t *voters = json_object_get(n->status, "voters"), *learners = json_object_get(n->status, "learners");
	size_t count = json_array_size(voters);

	return json_string_value(i < count ? json_array_get(voters, i) : json_array_get(learners, i - count));
}

bool census_lists(const struct census_node *n, const char *name)
{
	for (size_t i = 0; census_member(n, i); i++)
		if (!strcmp(census_member(n, i), name))
			return true;
	return false;
}

static bool has_leader(const struct census *c)
{
	for (size_t i = 0; i < c->nodes; i++)
		if (census_leads(&c->node[i]))
			return true;
	return false;
}

bool census_is_member(const struct census *c, const char *name)
{
	for (size_t i = 0; i < c->nodes; i++)
		if (census_leads(&c->node[i]) && census_lists(&c->node[i], name))
			return true;
	return !has_leader(c);
}

/* The node of that name, new if need be; NULL if there is no room. */
static struct census_node *add(struct census *c, const char *name)
{
	const struct census_node *known = census_find(c, name);
	struct census_node *n;

	if (known)
		return &c->node[known - c->node];
	if (c->nodes == CENSUS_NODES_MAX || strlen(name) > WIRE_NAME_BYTES_MAX)
		return NULL;
	n = &c->node[c->nodes++];
	*n = (struct census_node){ 0 };
	memcpy(n->name, name, strlen(name) + 1);
	return n;
}

const struct census_node *census_take(struct census *c, const struct wire_line *answer)
{
	json_t *status;
	const char *id;
	struct census_node *n;

	if (!client_is(answer, "status_ok"))
		return NULL;
	status = json_loadb(answer->body.p, answer->body.len, JSON_REJECT_DUPLICATES, NULL);
	id = json_string_value(json_object_get(status, "id"));
	n = id ? add(c, id) : NULL;
	if (!n) {
		json_decref(status);
		return NULL;
	}
	json_object_del(status, "type");
	json_object_del(status, "in_reply_to");
	json_decref(n->status);
	n->status = status;
	n->heard_ns = monotonic_ns();
	for (size_t i = 0; !c->alone && census_member(n, i); i++)
		add(c, census_member(n, i));
	return n;
}

static size_t answered(const struct census *c)
{
	size_t n = 0;

	for (size_t i = 0; i < c->nodes; i++)
		n += c->node[i].status != NULL;
	return n;
}

/* The nodes of a netfault's own group are named GROUP.1 and so on.  Only those can be a request's dest. */
struct request census_request(const struct command *c, const char *member)
{
	struct request r = { .type = "status", .to = member };

	if (member && c->group && (strstr(member, c->group) != member || member[strlen(c->group)] != '.')) {
		r.to = c->group;
		request_string(&r, "member", member);
	}
	return r;
}

void census_detect_group(struct command *c, struct client *by, const char *node)
{
	struct request status = { .type = "status", .to = node };
	const struct wire_line *reply;

	if (!c->to || c->group || !strcmp(c->to, "*") || !strcmp(c->to, node))
		return;
	reply = client_ask(by, &status, monotonic_ns() + c->timeout_ns);
	if (reply && client_is(reply, "error"))
		c->group = c->to;
}

static void add_group_members(struct census *c, struct client *by, const struct census_node *n)
{
	c->detects_group = false;
	census_detect_group(c->command, by, n->name);
	if (!c->command->group)
		return;
	c->alone = false;
	for (size_t i = 0; census_member(n, i); i++)
		add(c, census_member(n, i));
}

static bool ask_member(const struct census *c, struct client *by, const char *name, uint64_t deadline_ns)
{
	struct request r = census_request(c->command, name);
	bool is_sent = client_send(by, &r, 0, deadline_ns);

	buf_release(&r.members);
	return is_sent;
}

static bool is_wanted(const struct census *c, const struct census_node *n)
{
	return n->is_addressed || census_is_member(c, n->name) || (c->also && !strcmp(n->name, c->also));
}

/* True if a wanted node has not replied yet. */
static bool awaits_reply(const struct census *c)
{
	for (size_t i = 0; i < c->nodes; i++)
		if (!c->node[i].status && is_wanted(c, &c->node[i]))
			return true;
	return false;
}

/* Sends a request to each node that is known by name alone.  Moves the deadline if there is one. */
static bool ask_new_nodes(struct census *c, struct client *by, uint64_t *deadline_ns, uint64_t *also_id)
{
	for (struct census_node *n = c->node; n < c->node + c->nodes; n++) {
		if (n->status || n->is_asked)
			continue;
		n->is_asked = true;
		*deadline_ns = monotonic_ns() + CENSUS_PATIENCE_NS;
		if (!ask_member(c, by, n->name, *deadline_ns))
			return false;
		if (c->also && !strcmp(n->name, c->also))
			*also_id = by->msg_id;
	}
	return true;
}

/* Asks the listed nodes, and those that they list in turn, by way of a client that has reached a node. */
static void ask_others(struct census *c, struct client *by)
{
	uint64_t deadline_ns = 0, first_id = by->msg_id + 1, also_id = 0, id;
	struct wire_line answer;

	while (ask_new_nodes(c, by, &deadline_ns, &also_id) && awaits_reply(c) && client_hear(by, &answer, deadline_ns) == 1) {
		if (!wire_u64(&answer.in_reply_to, &id) || id < first_id)
			continue;
		if (id == also_id)
			command_need_node(c->command, &answer);
		census_take(c, &answer);
	}
}

/* On a broadcast network the first reply may be from a node that waits to join, and names no member. */
static void await_member(struct census *c, struct client *by)
{
	uint64_t deadline_ns = monotonic_ns() + CENSUS_PATIENCE_NS / 4;
	const struct census_node *n = NULL;
	struct wire_line reply;

	while ((!n || !census_member(n, 0)) && client_hear(by, &reply, deadline_ns) == 1)
		n = census_take(c, &reply);
}

static int by_name(const void *a, const void *b)
{
	return strverscmp(((const struct census_node *)a)->name, ((const struct census_node *)b)->name);
}

/* Returns the node that this client reaches without a name, or NULL. */
static struct census_node *ask_address(struct census *c, struct client *to)
{
	struct request status = { .type = "status" };
	const struct wire_line *answer = client_try(to, &status, monotonic_ns() + CENSUS_PATIENCE_NS);
	const struct census_node *n;

	if (!answer) {
		c->why = to->why;
		link_close(&to->link);  /* the next time it may lead to another node */
		return NULL;
	}
	c->is_router = c->allows_router && client_is_error(answer, WIRE_NOT_SUPPORTED) && !answered(c);
	if (client_is(answer, "error") && !answered(c) && !c->is_router)
		command_require(c->command, answer, status.type);
	n = census_take(c, answer);
	if (!n)
		return NULL;
	if (c->detects_group)
		add_group_members(c, to, n);
	if (!census_member(n, 0) && !c->command->to && c->clients == 1)
		await_member(c, to);
	return &c->node[n - c->node];
}

static bool is_any_reply(const struct wire_line *reply)
{
	(void)reply;
	return true;
}

/* A router chooses another node for a client that gets error 11, as from a non-member, and for a new connection. */
static void leave_node(struct client *via, const struct census_node *n)
{
	struct request read = { .type = "read", .is_final = is_any_reply };
	const struct wire_line *reply = NULL;

	request_string(&read, "key", "");
	request_flag(&read, "probe", true);
	if (!census_lists(n, n->name))
		reply = client_try(via, &read, monotonic_ns() + CENSUS_PATIENCE_NS / 4);
	if (!reply || !client_is_error(reply, WIRE_UNAVAILABLE))
		link_close(&via->link);
	buf_release(&read.members);
}

/* True if the node is not a member, or may not be one: it has no leader, and none of the nodes that it lists has replied. */
static bool is_dead_end(const struct census *c, const struct census_node *n, size_t tried)
{
	if (c->alone || (c->command->to && !strcmp(c->command->to, n->name)))
		return false;
	if (has_leader(c))
		return !census_is_member(c, n->name);
	return !census_lists(n, n->name) || answered(c) <= tried;
}

/* Tries the other nodes at the same address until one is a member, or until one replies for the second time. */
static void find_member(struct census *c, struct client *via, struct census_node *n)
{
	bool is_tried[CENSUS_NODES_MAX] = { false };
	size_t tried = 0;

	while (!is_tried[n - c->node] && is_dead_end(c, n, ++tried)) {
		struct census_node *next;

		is_tried[n - c->node] = true;
		leave_node(via, n);
		next = ask_address(c, via);
		if (!next)
			break;
		n = next;
		ask_others(c, via);
	}
	n->is_addressed = true;
}

static void drop_unwanted(struct census *c)
{
	for (size_t i = c->nodes; i-- > 0;) {
		if (census_leads(&c->node[i]) || is_wanted(c, &c->node[i]))
			continue;
		json_decref(c->node[i].status);
		c->node[i] = c->node[--c->nodes];
	}
}

size_t census_ask(struct census *c)
{
	struct census_node **reached = must_calloc(c->clients, sizeof(struct census_node *));
	struct client *by = NULL;       /* one that led to a node */

	forget(c);
	if (c->also)
		add(c, c->also);
	for (size_t i = 0; i < c->clients && !c->is_router; i++) {
		reached[i] = ask_address(c, &c->client[i]);
		if (reached[i] && !by)
			by = &c->client[i];
	}
	if (by)
		ask_others(c, by);
	for (size_t i = 0; i < c->clients; i++)
		if (reached[i])
			find_member(c, &c->client[i], reached[i]);
	free(reached);
	drop_unwanted(c);
	qsort(c->node, c->nodes, sizeof(c->node[0]), by_name);
	return answered(c);
}

void census_ask_until(struct census *c, uint64_t deadline_ns)
{
	while (!census_ask(c) && !c->is_router) {
		if (monotonic_ns() >= deadline_ns)
			command_give_up(c->command, c->why, REASON_NONE);
		link_sleep_until(monotonic_ns() + PAUSE_NS);
	}
}
