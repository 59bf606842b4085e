/* hub: see hub.h */
#include "cmd/netfault/realtime/ends/hub.h"
#include "cmd/netfault/kit/message.h"
#include "cmd/netfault/realtime/port/backpressure.h"
#include "cmd/netfault/realtime/port/bounds.h"

#include <assert.h>
#include <stdio.h>

enum {
	SILENT_MS = 100,                        /* before a newcomer's probe; most clients send a request sooner */
	RIVAL_MS = 2000, RIVAL_CHECK_MS = 50,   /* for the first node's reply; a closed connection shows before the first check */
	STALLED_MS = 1000,                      /* no client waits longer for a node that reads nothing */
};

struct hub_node {
	struct router_end end;
	struct client *connection;      /* nullptr: it is down */
	uint64_t connections;           /* so far */
	char name[WIRE_NAME_BYTES_MAX + 1];
};

/* The hub's part of a connection that is not a client. */
struct hub_link {
	const struct port_kind *client_kind;
	struct timer *timer;            /* for a newcomer's probe, a rival's checks, or a node's stall */
	char name[WIRE_NAME_BYTES_MAX + 1];     /* the src of its lines so far */
	bool is_store;                  /* a line has shown that it is raft-node or paxos-node */
	struct hub_node *node;          /* nullptr for a newcomer and a rival */
	uint64_t first_lines, first_connections;        /* of a rival: the first node's counts at the probe */
	uint64_t rival_until_ms;
};

static struct ends *ends_of(const struct client *c)
{
	return &c->all->cluster->router.ends;
}

/* Returns nullptr if no node has the name. */
static struct hub_node *find_node(const struct ends *ends, struct wire_text name)
{
	struct router_end *e = ends_find(ends, name);

	return e && e->role == ROUTER_PEER && end_owns(e, name) ? (struct hub_node *)e : nullptr;
}

/* Sends a line from `net` on this connection, whoever owns `dest`.  `text` may be nullptr. */
static void send_own(struct client *c, const char *dest, const char *fields, const char *text)
{
	struct buf line = {};

	wire_begin(&line, "net", strlen("net"), dest, strlen(dest));
	buf_puts(&line, fields);
	if (text)
		message_put_string(&line, ",\"text\":", text);
	wire_end(&line);
	(void)port_send(&c->port, nullptr, line.at, line.len);
	buf_release(&line);
}

static void send_probe(void *client)
{
	send_own(client, "*", "\"type\":\"status\",\"msg_id\":1", nullptr);
}

/* Closes the connection of a node.  Both the log and the node get the cause. */
static void dismiss(struct client *c, const char *why)
{
	warn("closing the connection of '%s': %s", c->hub->name, why);
	send_own(c, "*", "\"type\":\"error\",\"code\":22", why);
	port_flush(&c->port, false);
	bounds_dismiss(&c->port, CLOSED_NODE, nullptr);
}

static void free_link(struct client *c)
{
	timer_free(&c->hub->timer);
	free(c->hub);
	c->hub = nullptr;
}

/* --- Nodes --- */

static enum router_loss put_to_node(struct router_end *to, struct router_end *from, const char *lines, size_t len)
{
	enum router_loss why = port_send(&((struct hub_node *)to)->connection->port, from, lines, len);

	return why == LOSS_LEFT ? LOSS_DOWN : why;
}

/* Returns nullptr if there are too many nodes or names. */
static struct hub_node *add_node(struct ends *ends, const char *name)
{
	static const struct end_ops ops = { .put = put_to_node };
	struct hub_node *node = must_calloc(1, sizeof(*node));

	snprintf(node->name, sizeof(node->name), "%s", name);
	node->end = (struct router_end){ .ops = &ops, .role = ROUTER_PEER, .name = node->name };
	if (ends->nodes == NET_PEERS_MAX || !ends_add_peer(ends, &node->end)) {
		free(node);
		return nullptr;
	}
	ends_trace_change(ends, name, false);
	return node;
}

static void set_up(struct hub_node *node, struct client *c)
{
	node->connection = c;
	node->connections++;
	node->end.up = true;
	node->end.has_peers = node->end.echoes = false;
	c->hub->node = node;
	free(c->port.end.label);
	c->port.end.label = must_strdup(node->end.label);
	warn("%s has connected", node->end.label);
	stores_connected(&c->all->cluster->stores, &node->end, c->hub->is_store);
}

static void set_down(struct hub_node *node)
{
	struct client *c = node->connection;

	node->connection = nullptr;
	node->end.up = false;
	c->hub->node = nullptr;
	ends_keep_own_name(ends_of(c), &node->end);
	if (c->all->run->over)
		return;
	port_lose_queue(&c->port, LOSS_DOWN);
	warn("%s has disconnected", node->end.label);
	cluster_announce_down(c->all->cluster, &node->end);
}

static void claim_name(struct client *);

static void check_rival(void *client)
{
	struct client *c = client;
	struct hub_node *first = find_node(ends_of(c), wire_text_of(c->hub->name));

	if (!first || !first->end.up || first->connections != c->hub->first_connections) {
		claim_name(c);
	} else if (first->end.lines != c->hub->first_lines) {
		dismiss(c, "a node of that name is already connected, and still replies");
	} else if (uv_now(c->port.all->loop) < c->hub->rival_until_ms) {
		timer_set(&c->hub->timer, c->port.all->loop, RIVAL_CHECK_MS, false, check_rival, c);
	} else {
		dismiss(first->connection, "it has not replied for 2 s, and another node has connected under its name");
		set_down(first);
		claim_name(c);
	}
}

/* Makes the connection the node of its name, or a rival. */
static void claim_name(struct client *c)
{
	struct hub_link *link = c->hub;
	struct hub_node *node = find_node(ends_of(c), wire_text_of(link->name));

	if (!node)
		node = add_node(ends_of(c), link->name);
	if (!node) {
		dismiss(c, "the hub is full: remove former nodes with 'kv net forget'");
	} else if (!node->end.up) {
		set_up(node, c);
	} else {
		send_probe(node->connection);
		link->first_lines = node->end.lines;
		link->first_connections = node->connections;
		link->rival_until_ms = uv_now(c->port.all->loop) + RIVAL_MS;
		timer_set(&link->timer, c->port.all->loop, RIVAL_CHECK_MS, false, check_rival, c);
	}
}

/* The lines of a rival are dropped. */
static void receive_from_node(struct port *p, const char *lines, const char *end)
{
	struct hub_node *node = client_of(p)->hub->node;

	if (node)
		router_lines(p->all->router, &node->end, lines, end);
}

static void on_node_input_ended(struct port *p, int why)
{
	struct client *c = client_of(p);

	(void)why;
	if (c->hub->node)
		set_down(c->hub->node);
	client_close(c);
}

static void touch_port(void *port)
{
	port_touch(port);
}

/* A client may use several nodes, so it must not wait for one that has stopped. */
static void check_stall(struct port *p, struct hub_link *link)
{
	p->is_paused = p->full && uv_now(p->all->loop) - p->full_ms >= STALLED_MS;
	if (p->is_paused)
		backpressure_release(p);
	else if (p->full && !link->timer)
		timer_set(&link->timer, p->all->loop, STALLED_MS, false, touch_port, p);
}

static void end_turn(struct port *p)
{
	struct client *c = client_of(p);

	if (c->hub && (c->gone || p->broken)) {
		if (c->hub->node)
			set_down(c->hub->node);
		free_link(c);
	} else if (c->hub && c->hub->node) {
		check_stall(p, c->hub);
	}
	client_end_turn(p);
}

static const struct port_kind node_kind = {
	.end = CLIENT_END_OPS, .receive = receive_from_node, .input_ended = on_node_input_ended, .turn_ended = end_turn,
	.is_accepted = true, .throttles_senders = true,
};

/* --- Newcomers --- */

enum identity { UNDECIDED, CLIENT, NODE, TERMINAL };

static enum identity identify(const struct client *c, const struct wire_line *line)
{
	const bool has_other_name = *c->hub->name && !wire_text_is(line->src, c->hub->name);

	/* Another netfault refuses the probe under its own name `net`. */
	if (wire_text_is(line->src, "net"))
		return wire_text_is(line->type, "status") ? TERMINAL : CLIENT;
	if (has_other_name)
		return CLIENT;
	if (line->in_reply_to.kind || wire_text_is(line->type, "hello") || find_node(ends_of(c), line->src) ||
	    (!line->msg_id.kind && access_type(line->type) == ACCESS_BETWEEN))
		return NODE;
	return access_type(line->type) == ACCESS_STATUS ? UNDECIDED : CLIENT;
}

static void become_client(struct client *c)
{
	port_set_kind(&c->port, c->hub->client_kind);
	free_link(c);
}

static void become_node(struct client *c)
{
	const struct router_end *owner = ends_find(ends_of(c), wire_text_of(c->hub->name));
	const char *why = owner && owner->role == ROUTER_SERVICE ? "a service has that name" : wire_name_wrong(c->hub->name);
	struct port *p = &c->port;

	alias_forget(&c->all->cluster->router.aliases, &p->end);
	backpressure_forget(p);
	send_buffers_lift(p);
	/* Its buffers count as those of a peer from now on. */
	p->end.access = ACCESS_PEERS;
	port_set_kind(p, &node_kind);
	if (why)
		dismiss(c, why);
	else
		claim_name(c);
}

static void examine_line(struct client *c, const char *text, size_t len)
{
	struct wire_line line;
	enum identity identity;

	/* A login script may print text before the node starts. */
	if (message_parse(&line, text, len))
		return;
	identity = identify(c, &line);
	c->hub->is_store |= stores_is_sign(&line);
	timer_free(&c->hub->timer);
	snprintf(c->hub->name, sizeof(c->hub->name), "%.*s", (int)line.src.len, line.src.p);
	if (identity == CLIENT) {
		become_client(c);
	} else if (identity == NODE) {
		become_node(c);
	} else if (identity == TERMINAL) {
		snprintf(c->hub->name, sizeof(c->hub->name), "?");
		dismiss(c, "it " END_ECHO_ADVICE);
	}
}

static void receive_from_newcomer(struct port *p, const char *lines, const char *end)
{
	for (const char *next; lines < end && !p->dismissed; lines = next) {
		next = (const char *)memchr(lines, '\n', (size_t)(end - lines)) + 1;
		if (p->kind->receive == receive_from_newcomer)
			examine_line(client_of(p), lines, (size_t)(next - 1 - lines));
		if (p->kind != &node_kind && !p->dismissed)
			router_lines(p->all->router, &p->end, lines, next);
		else
			receive_from_node(p, lines, next);
	}
}

static void on_newcomer_input_ended(struct port *p, int why)
{
	become_client(client_of(p));
	p->kind->input_ended(p, why);
}

static const struct port_kind newcomer_kind = {
	.end = CLIENT_END_OPS, .before_read = backpressure_may_read, .receive = receive_from_newcomer,
	.input_ended = on_newcomer_input_ended, .turn_ended = end_turn, .is_accepted = true,
};

void hub_admit(struct client *c)
{
	c->hub = must_calloc(1, sizeof(*c->hub));
	c->hub->client_kind = c->port.kind;
	port_set_kind(&c->port, &newcomer_kind);
	timer_set(&c->hub->timer, c->port.all->loop, SILENT_MS, false, send_probe, c);
}

/* --- Removal --- */

const char *hub_forget(struct clients *all, const struct net_peer *is)
{
	struct ends *ends = &all->cluster->router.ends;
	struct hub_node *node = find_node(ends, wire_text_of(is->name));
	struct port *p;

	if (is->address)
		return "a hub has no peers: its nodes connect to it";
	if (!node)
		return nullptr;
	if (node->end.up)
		return "that node is connected: stop it first";
	LINKED_EACH(p, &all->ports->clients, link)
		if (p->end.preferred == &node->end)
			p->end.preferred = nullptr;
	stores_forget(&all->cluster->stores, &node->end);
	ends_remove_peer(ends, &node->end);
	free(node->end.label);
	free(node);
	return nullptr;
}

void hub_free(struct ends *ends)
{
	for (size_t i = 0; i < ends->nodes; i++) {
		assert(!ends->node[i]->up);
		free(ends->node[i]);
	}
}
