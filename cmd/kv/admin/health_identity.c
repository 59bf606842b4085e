/* health_identity: see health_identity.h */
#include "cmd/kv/admin/health_identity.h"

#include <string.h>

/* The probes use lower numbers on the same connection. */
enum msg_id { NODES = 100, EXITS, ANY_STATUS, FIRST_NAMED_STATUS };

/* The search at one address. */
struct search {
	struct identity_check *check;
	const struct command *command;
	struct client *client;
	uint64_t deadline_ns;
	json_t *reached;                /* the set of the nodes that have replied to a request for any node */
	json_t *list;                   /* the reply to `nodes`, or nullptr */
	size_t awaited;                 /* the replies that are still missing */
	bool has_new_node;              /* the current connection leads to a node that was not in `reached` */
};

/* An empty node has no id yet. */
static void compare_id(struct identity_check *check, const char *name, json_int_t id)
{
	json_int_t expected = census_number(check->view, "cluster_id");

	if (!id || !expected || id == expected)
		return;
	if (!check->strangers)
		check->strangers = json_object();
	json_object_set_new(check->strangers, name, json_integer(id));
}

void health_identity_compare(struct identity_check *check, const struct census *known, const struct census_node *view)
{
	*check = (struct identity_check){ .view = view };
	for (const struct census_node *n = known->node; view && n < known->node + known->nodes; n++) {
		compare_id(check, n->name, census_number(n, "cluster_id"));
		check->has_rights |= census_number(n, "rights_checksum") != 0;
	}
}

/* --- The search --- */

/* The nodes of a netfault's own group are named GROUP.1 and so on.  Returns 0 for any other name. */
static size_t group_length(const char *name)
{
	const char *dot = strrchr(name, '.');

	return dot && dot[1] && !dot[1 + strspn(dot + 1, "0123456789")] ? (size_t)(dot - name) : 0;
}

static bool are_in_same_group(const char *one, const char *other)
{
	return group_length(one) == group_length(other) && !strncmp(one, other, group_length(one));
}

static bool post(struct search *s, uint64_t id, const char *type, const char *to)
{
	return client_send(s->client, &(struct request){ .type = type, .to = to }, id, s->deadline_ns);
}

static bool has_name(const json_t *names, const char *name)
{
	for (size_t i = 0; i < json_array_size(names); i++)
		if (json_is_string(json_array_get(names, i)) && !strcmp(json_string_value(json_array_get(names, i)), name))
			return true;
	return false;
}

/* The probes have already asked the members. */
static void ask_listed_nodes(struct search *s)
{
	const json_t *nodes = json_object_get(s->list, "nodes");

	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const char *name = json_string_value(json_array_get(nodes, i));

		if (name && client_names_node(name) && !has_name(json_object_get(s->list, "down"), name) &&
		    !census_lists(s->check->view, name) && are_in_same_group(name, s->check->view->name))
			s->awaited += post(s, FIRST_NAMED_STATUS + i, "status", name);
	}
}

static void take_status(struct search *s, const json_t *status, uint64_t msg_id)
{
	const json_t *id = json_object_get(status, "id");
	const char *name = json_string_value(id);

	/* A remote group is listed under its own name, and one of its nodes replies. */
	if (!name || (msg_id != ANY_STATUS && !json_equal(id, json_array_get(json_object_get(s->list, "nodes"), msg_id - FIRST_NAMED_STATUS))))
		return;
	compare_id(s->check, name, json_integer_value(json_object_get(status, "cluster_id")));
	if (msg_id != ANY_STATUS || json_object_get(s->reached, name))
		return;
	json_object_set_new(s->reached, name, json_true());
	s->has_new_node = true;
}

static void take_barred_nodes(struct search *s, json_t *ids)
{
	const char *name;
	json_t *id;

	json_object_foreach(ids, name, id)
		if (are_in_same_group(name, s->check->view->name))
			compare_id(s->check, name, json_integer_value(id));
}

static void take(struct search *s, const struct wire_line *reply)
{
	uint64_t msg_id;
	json_t *body;

	if (!wire_u64(&reply->in_reply_to, &msg_id) || msg_id < NODES)
		return;
	body = json_loadb(reply->body.p, reply->body.len, 0, nullptr);
	if (msg_id == EXITS) {
		take_barred_nodes(s, json_object_get(body, "other_clusters"));
	} else if (msg_id != NODES) {
		s->awaited--;
		take_status(s, body, msg_id);
	} else if (client_is(reply, "nodes_ok") && !s->list) {
		s->list = json_incref(body);
		ask_listed_nodes(s);
	}
	json_decref(body);
}

/* A router replies before any node replies, and another server never does.  With --to, the other nodes do not matter. */
static void ask_connection(struct search *s)
{
	struct wire_line reply;

	s->has_new_node = false;
	if (!s->command->to && !s->check->has_rights && (!post(s, NODES, "nodes", "net") || !post(s, EXITS, "exits", "net")))
		return;
	s->awaited = post(s, ANY_STATUS, "status", nullptr);
	while (s->awaited && client_hear(s->client, &reply, s->deadline_ns) == 1)
		take(s, &reply);
}

/* Starts with the client's open connection, if it has one.  That connection stays open. */
static void search_address(struct search *s, size_t address)
{
	struct client further;

	client_init(&further, s->command->client.to);
	link_init(&further.link, &s->command->address[address], 1);
	if (!s->client)
		s->client = &further;
	s->reached = json_object();
	ask_connection(s);
	s->client = &further;
	while (s->has_new_node && !s->list && !s->command->to && monotonic_ns() < s->deadline_ns) {
		link_close(&further.link);
		ask_connection(s);
	}
	s->client = nullptr;
	json_decref(s->reached);
	json_decref(s->list);
	client_release(&further);
}

/* Each address gets its share of the time that is left, so that a frozen one hides no other. */
void health_identity_search(struct identity_check *check, const struct command *c, struct client *connected)
{
	uint64_t end_ns = monotonic_ns() + earlier(CENSUS_PATIENCE_NS, c->timeout_ns);
	size_t first = connected->link.at;

	if (!census_number(check->view, "cluster_id") || check->strangers)
		return;
	for (size_t i = 0; i < c->addresses; i++) {
		uint64_t now_ns = earlier(monotonic_ns(), end_ns);
		struct search s = {
			.check = check, .command = c, .client = i ? nullptr : connected,
			.deadline_ns = now_ns + (end_ns - now_ns) / (c->addresses - i),
		};

		search_address(&s, (first + i) % c->addresses);
	}
}

/* --- The result --- */

bool health_identity_find_defect(const struct identity_check *check, struct buf *line)
{
	const char *name;
	json_t *id;

	if (!check->strangers)
		return false;
	buf_printf(line, "nodes belong to different clusters: %s has the cluster id %" JSON_INTEGER_FORMAT, check->view->name,
		   census_number(check->view, "cluster_id"));
	json_object_foreach(check->strangers, name, id)
		buf_printf(line, ", %s has %" JSON_INTEGER_FORMAT, name, json_integer_value(id));
	return true;
}

void health_identity_report(const struct identity_check *check, json_t *object)
{
	if (check->strangers)
		json_object_set(object, "other_clusters", check->strangers);
}

void health_identity_release(struct identity_check *check)
{
	json_decref(check->strangers);
}
