/* cluster: see cluster.h */
#include "cmd/netfault/cluster/cluster.h"
#include "cmd/netfault/cluster/exits.h"
#include "cmd/netfault/cluster/siblings.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/kit/message.h"

#include <sys/wait.h>

enum { IN_FLIGHT_QUEUES = 16 };         /* the limit on bytes in flight, in multiples of --queue */
enum { KEPT_COPY_BYTES = 1 << 20 };

/* --- The router's hooks --- */

static bool intercept(void *owner, struct router_end *from, struct wire_text src, struct wire_text dest, struct wire_text line)
{
	struct cluster *c = owner;
	struct member *node = from->role == ROUTER_NODE ? members_get(&c->members, from) : nullptr;
	const bool replies_to_init = node && !node->ready && wire_text_is(dest, c->handshake.src);

	if (!replies_to_init && !wire_text_is(dest, "net"))
		return false;
	if (stores_receive(&c->stores, from, line))
		return true;
	deliver_trace(&c->router.delivery, src, dest, line.p, line.len);
	if (node)
		handshake_receive(&c->handshake, node, line);
	else
		request_handle(&c->requests, from, line);
	return true;
}

static bool hold(void *owner, struct router_end *from, struct router_end *to, struct wire_text line)
{
	struct cluster *c = owner;

	c->builtins.server_messages += from->role != ROUTER_CLIENT && to->role != ROUTER_CLIENT && c->handshake.all_ready;
	return handshake_hold(&c->handshake, from, to, line);
}

/* --- Opening and closing --- */

static void open_router(struct cluster *c)
{
	struct router *r = &c->router;

	router_open(r, c->run, &c->network, (struct router_hooks){ .intercept = intercept, .owner = c });
	if (!c->run->options->cluster.maelstrom)
		return;
	r->hooks.hold = hold;
	r->delivery.stamp = stamp_lines;
	r->delivery.owner = &c->stamp;
	r->quotes_malformed = true;
}

void cluster_open(struct cluster *c, struct run *run, struct engine engine)
{
	const struct net_options *o = run->options;

	c->run = run;
	c->engine = engine;
	c->advice = (struct advice){ .members = &c->members };
	c->stamp = (struct stamp){};
	c->faults = (struct faults){
		.run = run, .network = &c->network, .members = &c->members, .handshake = &c->handshake, .engine = &c->engine,
	};
	c->requests = (struct requests){
		.run = run, .network = &c->network, .ends = &c->router.ends, .delivery = &c->router.delivery,
		.members = &c->members, .faults = &c->faults, .stores = &c->stores, .engine = &c->engine,
	};
	failure_clock(&run->now_ns);
	/* A filter applies backpressure instead of dropping lines, so it needs no limit. */
	network_open(&c->network, o, net_is_wire(o) ? 0 : IN_FLIGHT_QUEUES * o->queue_bytes_max);
	open_router(c);
	members_open(&c->members, &c->router);
	handshake_open(&c->handshake, &c->members, &c->advice);
	stores_open(&c->stores, &c->members);
	builtins_open(&c->builtins, &c->router, &c->faults, &c->handshake);
}

void cluster_trim(struct cluster *c)
{
	if (c->stamp.lines.room > KEPT_COPY_BYTES)
		buf_release(&c->stamp.lines);
	router_trim(&c->router);
}

/* A hub cannot check the nodes of its faults at the start.  The bats library looks for these texts. */
static void warn_of_absent_nodes(const struct cluster *c)
{
	size_t skipped = fault_net_skipped(c->network.traffic->net);

	if (skipped && c->run->options->topology.is_hub)
		warn("planned faults skipped: %zu, because too few nodes had connected: plan them later, or name the nodes", skipped);
	for (size_t i = 0; i < c->network.awaited; i++) {
		const struct wire_text name = wire_text_of(c->network.names[i]);
		const struct router_end *e = ends_find(&c->router.ends, name);

		if (!(e && end_owns(e, name)) && fault_net_node(c->network.traffic->net, name.p, name.len) >= 0)
			warn("a fault names '%s', but no such node has connected", name.p);
	}
}

void cluster_close(struct cluster *c)
{
	warn_of_absent_nodes(c);
	losses_report(&c->router.losses);
	run_update_clock(c->run);
	c->run->status = network_close(&c->network, c->run->now_ns, c->run->status);
	builtins_close(&c->builtins);
	stores_close(&c->stores);
	handshake_close(&c->handshake);
	members_close(&c->members);
	router_close(&c->router);
	buf_release(&c->stamp.lines);
	failure_clock(nullptr);
}

/* --- Nodes --- */

void cluster_node_started(struct cluster *c, struct member *m)
{
	run_update_clock(c->run);
	m->started_ns = c->run->now_ns;
	m->peer_down_ns = FAULT_NEVER;
	if (c->network.trace)
		trace_start(network_trace(&c->network), c->run->now_ns, m->end->name);
	stores_started(&c->stores, m->end);
	if (!c->run->options->virtual_time.hosts)
		handshake_start(&c->handshake, m);
}

void cluster_node_exited(struct cluster *c, struct member *m, int status, bool requested)
{
	run_update_clock(c->run);
	handshake_exit(&c->handshake, m, !requested && !c->run->options->cluster.restart);
	siblings_exit(&c->members, m, status, requested);
	m->last_exit.has_happened = true;
	m->last_exit.was_requested = requested;
	m->last_exit.status = status;
	if (!requested || (WIFEXITED(status) && !exit_is_expected(status)))
		advice_on_exit(&c->advice, m, status);
	if (c->network.trace)
		trace_death(network_trace(&c->network), c->run->now_ns, m->end->name, status, requested);
}

static void send_peer_down(struct cluster *c, struct router_end *to, const char *name)
{
	struct buf *line = deliver_begin(&c->router.delivery, "net", wire_text_of(to->name));

	message_put_string(line, "\"type\":\"peer_down\",\"node\":", name);
	deliver_notice(&c->router.delivery, "net", to);
	if (to->role == ROUTER_NODE) {
		struct member *m = members_get(&c->members, to);

		m->peer_down_ns = earlier(m->peer_down_ns, c->run->now_ns);
	}
}

void cluster_announce_down(struct cluster *c, const struct router_end *gone)
{
	const struct ends *ends = &c->router.ends;
	const bool notifies_peers = gone->role == ROUTER_NODE || c->run->options->topology.is_hub;

	stores_down(&c->stores, gone);
	if (c->run->options->cluster.no_hints || !gone->in)
		return;
	for (size_t i = 0; i < ends->nodes; i++) {
		struct router_end *e = ends->listed[i];

		if (e->up && e != gone && e->in == gone->in && (e->role == ROUTER_NODE || notifies_peers))
			send_peer_down(c, e, gone->name);
	}
}

struct router_end *cluster_announce_to_last(struct cluster *c, const struct router_group *g)
{
	struct router_end *last = nullptr;
	size_t up = 0;

	for (size_t i = 0; i < g->count; i++) {
		up += g->node[i]->up;
		last = g->node[i]->up ? g->node[i] : last;
	}
	if (up != 1 || c->run->options->cluster.no_hints || members_get(&c->members, last)->command != COMMAND_STORE)
		return nullptr;
	for (size_t i = 0; i < g->count; i++)
		if (g->node[i] != last)
			send_peer_down(c, last, g->node[i]->name);
	return last;
}

/* --- Turns --- */

uint64_t cluster_deadline(const struct cluster *c)
{
	if (!c->builtins.count && !c->handshake.unready)
		return c->stores.due_ns;
	return earlier(c->stores.due_ns, earlier(builtins_deadline(&c->builtins), handshake_deadline(&c->handshake)));
}

void cluster_turn(struct cluster *c)
{
	builtins_turn(&c->builtins);
	handshake_check_deadlines(&c->handshake);
	stores_turn(&c->stores);
}
