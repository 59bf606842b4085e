/*
 * router: see router.h. Clients' requests to `net`, and its replies. A request without msg_id gets no reply.
 *
 *     nodes -> nodes_ok {nodes, down}
 *     exits -> exits_ok {exits, unreachable, mute, log}       why local nodes and peers do not reply
 *     links -> links_ok {faults}                      the active faults
 *     faults -> faults_ok {faults}                    the same with those of --link, and each with its id
 *     proxy {node, listen, server} -> proxy_ok        adds a TCP proxy; unproxy {node} removes it; proxies lists them
 *     peer {node, address} -> peer_ok                 adds a remote node at that address
 *     forget {node} -> forget_ok                      removes a remote node, and frees its name
 *     crash {node} -> crash_ok                        SIGKILL; the reply follows when the node is down
 *     restart {node} -> restart_ok                    starts a new process, after killing a running one
 *     partition, heal, pause, ... -> partition_ok {id}  other faults (lib/format/plan); a lasting one has an id
 */
#include "lib/format/plan/plan.h"
#include "lib/netfault/options.h"
#include "lib/netfault/router/router.h"

#include <stdlib.h>

/* A client that asked for a crash or a restart of one or more nodes. */
struct router_requester {
	struct buf src, msg_id;         /* msg_id is empty if no reply is wanted */
	size_t left;                    /* nodes that are not yet down, or not yet up again */
	const char *type;               /* of the request */
	int why;                        /* errno of a node that could not be started */
	struct plan_warning warning;
};

/* --- Lists --- */

static void put_field(struct buf *line, const char *before, const char *text)
{
	buf_puts(line, before);
	wire_put_string(line, text, strlen(text));
}

void router_put_name(struct buf *array, const char *name)
{
	put_field(array, array->at[array->len - 1] == '[' ? "" : ",", name);
}

/* Appends the names of the nodes and of the servers of --tcp: all of them, or those that are down. */
static void put_names(struct router *r, bool down)
{
	buf_puts(&r->line, down ? ",\"down\":[" : ",\"nodes\":[");
	for (size_t i = 0; i < r->nodes; i++)
		if (!down || !r->listed[i]->up)
			router_put_name(&r->line, r->listed[i]->name);
	for (size_t i = 0; i < r->proxies; i++)
		if (!down || r->proxy[i]->end.refuses)
			router_put_name(&r->line, r->proxy[i]->end.name);
	buf_putc(&r->line, ']');
}

static void put_faults(struct router *r, bool links)
{
	struct fault_out out;

	router_update_clock(r);
	fault_net_list(r->faults.traffic->net, r->now_ns, NULL, NULL, &out);
	buf_puts(&r->line, ",\"faults\":[");
	for (size_t i = 0; i < out.count; i++) {
		struct fault_order o = out.orders[i];

		/* Of the options, links lists only the settings of all links, and without an id. */
		if (o.permanent && links) {
			if (o.id != FAULT_OPTIONS_ID)
				continue;
			o.id = 0;
		}
		buf_puts(&r->line, r->line.at[r->line.len - 1] == '[' ? "" : ",");
		plan_print(&r->line, &o, false);
	}
	buf_putc(&r->line, ']');
}

/* A reply to proxy also has the address of the newest one. */
static void put_proxies(struct router *r, bool added)
{
	if (added)
		put_field(&r->line, ",\"listen\":", r->proxy[r->proxies - 1]->listen);
	buf_puts(&r->line, ",\"proxies\":[");
	for (size_t i = 0; i < r->proxies; i++) {
		put_field(&r->line, i ? ",{\"node\":" : "{\"node\":", r->proxy[i]->end.name);
		put_field(&r->line, ",\"listen\":", r->proxy[i]->listen);
		put_field(&r->line, ",\"server\":", r->proxy[i]->server);
		buf_putc(&r->line, '}');
	}
	buf_putc(&r->line, ']');
}

/* --- Replies --- */

static bool is_either(struct wire_text type, const char *a, const char *b)
{
	return wire_text_is(type, a) || wire_text_is(type, b);
}

/* Sends r->line to the client that used this name last. */
static void reply(struct router *r, struct wire_text src)
{
	struct router_end *to = names_find(&r->names, src.p, src.len);

	if (!to || to->kind != ROUTER_CLIENT)
		return;
	to->replies++;
	router_send_direct(to, "net", src);
}

static void reply_error(struct router *r, struct wire_text src, struct wire_text msg_id, enum wire_code code,
			const char *text)
{
	if (!msg_id.len)
		return;
	wire_error(router_blank(&r->line), "net", src, msg_id, code, text);
	reply(r, src);
}

void router_unserved(struct router *r, const char *group, const char *text, size_t len)
{
	char why[WIRE_NAME_BYTES_MAX + sizeof("no node of '' can be reached")];
	struct wire_line line;

	if (router_parse(&line, text, len) || line.in_reply_to.kind != WIRE_ABSENT)
		return;
	snprintf(why, sizeof(why), "no node of '%s' can be reached", group);
	reply_error(r, line.src, line.msg_id.json, WIRE_UNAVAILABLE, why);
}

/* Replies with TYPE_ok, and with the fault's id unless it is 0, and the warning unless it is NULL. Some types have lists. */
static void reply_ok(struct router *r, struct wire_text type, struct wire_text src, struct wire_text msg_id,
		     uint64_t id, const char *warning)
{
	if (!msg_id.len)
		return;
	wire_begin(router_blank(&r->line), "net", strlen("net"), src.p, src.len);
	buf_printf(&r->line, "\"type\":\"%.*s_ok\",\"in_reply_to\":", (int)type.len, type.p);
	buf_add(&r->line, msg_id.p, msg_id.len);
	wire_put_unless_zero(&r->line, "id", id);
	if (warning)
		put_field(&r->line, ",\"warning\":", warning);
	if (wire_text_is(type, "nodes")) {
		put_names(r, false);
		put_names(r, true);
	} else if (wire_text_is(type, "exits")) {
		const struct router_end *client = names_find(&r->names, src.p, src.len);

		router_put_exits(r, client && client->access != ACCESS_CLIENTS);
	} else if (is_either(type, "links", "faults")) {
		put_faults(r, wire_text_is(type, "links"));
	} else if (is_either(type, "proxies", "proxy")) {
		put_proxies(r, wire_text_is(type, "proxy"));
	}
	wire_end(&r->line);
	reply(r, src);
}

/* --- Faults --- */

struct router_requester *router_wait(struct router *r)
{
	if (r->requester)
		r->requester->left++;
	return r->requester;
}

void router_waited(struct router *r, struct router_requester *a, int why)
{
	struct wire_text src, msg_id;

	if (!a)
		return;
	if (why)
		a->why = why;
	if (--a->left)
		return;
	src = (struct wire_text){ a->src.at, a->src.len };
	msg_id = (struct wire_text){ a->msg_id.at, a->msg_id.len };
	if (a->why)
		reply_error(r, src, msg_id, WIRE_ABORT, strerror(a->why));
	else
		reply_ok(r, wire_text_of(a->type), src, msg_id, 0, a->warning.count ? a->warning.text : NULL);
	buf_release(&a->src);
	buf_release(&a->msg_id);
	free(a);
}

/* As router_order. During a replay the trace has applied the fault already. */
static const char *order_fault(struct router *r, const struct fault_order *o, uint64_t *id)
{
	if (!r->calls->replayed || !r->faults.replay)
		return router_order(r, o, id);
	return r->calls->replayed(r, o->kind, id) ? NULL : "the replayed trace has no such fault at this time";
}

/* The reply follows when all the nodes are down, or up again. Returns NULL, or why the order failed. */
static const char *kill_nodes(struct router *r, const struct wire_line *line, const struct fault_order *o,
			      const struct plan_warning *warning)
{
	struct router_requester *a = must_calloc(1, sizeof(*a));
	const char *why;
	uint64_t id = 0;

	a->type = plan_type_of(o);
	a->warning = *warning;
	a->left = 1;                    /* delays the reply until all nodes have the order */
	buf_add(&a->src, line->src.p, line->src.len);
	buf_add(&a->msg_id, line->msg_id.json.p, line->msg_id.json.len);
	r->requester = a;
	why = order_fault(r, o, &id);
	r->requester = NULL;
	if (why)
		buf_release(&a->msg_id);        /* the caller replies with the error instead */
	router_waited(r, a, 0);
	return why;
}

/* Returns why a crash or restart of a single node is refused, or NULL. */
static const char *refused(const struct router *r, const struct fault_order *o)
{
	const struct router_end *e = names_find(&r->names, o->nodes, strlen(o->nodes));

	return e && e->kind == ROUTER_NODE ? r->calls->refuse(e, o->kind) : NULL;
}

static const char *without_effect(const struct router *r, const struct fault_order *o)
{
	const char **names, *why;

	if (!net_cuts_only_nodes(r->options))
		return NULL;
	names = must_calloc(r->nodes + 1, sizeof(*names));
	for (size_t i = 0; i < r->nodes; i++)
		names[i] = r->listed[i]->name;
	why = plan_without_effect(o, names, r->nodes);
	free(names);
	return why;
}

static void order(struct router *r, const struct wire_line *line)
{
	struct wire_text src = line->src, msg_id = line->msg_id.json;
	struct fault_order o;
	struct plan_error error;
	const char *why;
	uint64_t id = 0;
	bool kills;

	if (plan_parse(&o, line->body.p, line->body.len, true, &error)) {
		reply_error(r, src, msg_id, WIRE_MALFORMED, error.why);
		return;
	}
	kills = o.kind == FAULT_ORDER_CRASH || o.kind == FAULT_ORDER_RESTART;
	if (kills && (why = refused(r, &o))) {
		reply_error(r, src, msg_id, WIRE_PRECONDITION, why);
	} else if ((why = kills ? kill_nodes(r, line, &o, &error.warning) : order_fault(r, &o, &id))) {
		/* A well-formed heal can fail only because its fault has ended or never existed. */
		reply_error(r, src, msg_id, o.kind == FAULT_ORDER_HEAL ? WIRE_PRECONDITION : WIRE_MALFORMED, why);
	} else if (!kills) {
		reply_ok(r, line->type, src, msg_id, id,
			 error.warning.count ? error.warning.text : without_effect(r, &o));
	}
	fault_order_release(&o);
}

/* --- Adding and removing peers and proxies --- */

enum { NODE, LISTEN, SERVER, ADDRESS, GROUP, FIELDS };

/* Returns NULL, or why the request is refused. */
static const char *set_peer(struct router *r, const struct net_peer *is, enum wire_code *code)
{
	static const char *const taken[] = {
		[ROUTER_NODE] = "that node runs here", [ROUTER_GROUP] = "that group runs here",
		[ROUTER_SERVICE] = "that service is here", [ROUTER_TCP] = "that is the name of a proxy",
	};
	const struct router_end *was = names_find(&r->names, is->name, strlen(is->name));
	const char *why;

	*code = WIRE_PRECONDITION;
	if (was && taken[was->kind])
		return taken[was->kind];
	if (was && was->kind == ROUTER_CLIENT)
		was = NULL;             /* it sent lines before it was added as a peer */
	why = r->calls->peer(r, is);
	if (why || !r->faults.trace || !was == !is->address)
		return why;
	router_update_clock(r);
	trace_peer(traffic_trace(r->faults.traffic), r->now_ns, is->name, !is->address);
	return NULL;
}

static const char *read_peer(struct router *r, const struct wire_line *line, const struct wire_value *value,
			     enum wire_code *code)
{
	bool forget = wire_text_is(line->type, "forget");
	char name[WIRE_NAME_BYTES_MAX + 1], text[ADDRESS_LIST_BYTES_MAX + 1];
	struct net_peer is = { .name = name };
	struct address address;
	const char *why;

	*code = r->calls->peer ? WIRE_MALFORMED : WIRE_NOT_SUPPORTED;
	if (!r->calls->peer)
		return "in virtual time the network stays as it began";
	if (!wire_string(&value[NODE], name, WIRE_NAME_BYTES_MAX))
		return "node has to be a name";
	why = wire_name_wrong(name);
	if (why)
		return why;
	if (forget)
		return set_peer(r, &is, code);
	is.group = wire_true(&value[GROUP]);
	if (!wire_string(&value[ADDRESS], text, is.group ? ADDRESS_LIST_BYTES_MAX : ADDRESS_BYTES_MAX))
		return "address has to be unix:PATH or tcp:HOST:PORT";
	is.address = text;
	why = is.group ? address_list_wrong(text) : address_parse(&address, text, &why) ? why : NULL;
	return why ? why : set_peer(r, &is, code);
}

/* A malformed line may be part of another protocol, in which a stranger can place a request. */
static const char *read_proxy(struct router_end *from, const struct wire_line *line, const struct wire_value *value,
			      enum wire_code *code)
{
	struct router *r = from->router;
	bool adds = wire_text_is(line->type, "proxy");
	char text[SERVER + 1][ADDRESS_BYTES_MAX + 1];

	*code = WIRE_NOT_SUPPORTED;
	if (!net_is_for_proxies(r->options))
		return "proxies can change only with --proxies or --tcp, and without nodes, peers or services";
	if (!from->manages)
		return "only a Unix or loopback address of --listen-control or --listen accepts this request";
	if (from->malformed)
		return "this connection has sent a malformed line";
	*code = WIRE_MALFORMED;
	for (int i = NODE; i <= (adds ? SERVER : NODE); i++)
		if (!wire_string(&value[i], text[i], ADDRESS_BYTES_MAX))
			return i == NODE ? "node must be a name" : "listen and server must be addresses";
	return r->calls->proxy(r, &(struct net_tcp){ text[NODE], text[LISTEN], adds ? text[SERVER] : NULL }, code);
}

/* --- Any request --- */

static const char *reload_rights(struct router *r, enum wire_code *code)
{
	if (!r->options->real_time.rights)
		return "this netfault runs without --rights";
	*code = WIRE_MALFORMED;
	return r->calls->reload_rights(r);
}

void router_request(struct router_end *from, const char *text, size_t len)
{
	struct wire_value value[FIELDS];
	struct wire_line line;
	enum wire_code code = WIRE_NOT_SUPPORTED;
	bool malformed = wire_parse(&line, text, len);
	const char *why = NULL;

	if (!line.src.p)
		return;
	from->requests += line.msg_id.json.len > 0;
	if (malformed) {
		reply_error(from->router, line.src, line.msg_id.json, WIRE_MALFORMED, line.error);
		return;
	}
	if (plan_type(line.type.p, line.type.len)) {
		order(from->router, &line);
		return;
	}
	wire_line_body(WIRE_NAMES("node", "listen", "server", "address", "group"), &line, value);
	if (is_either(line.type, "peer", "forget"))
		why = read_peer(from->router, &line, value, &code);
	else if (is_either(line.type, "proxy", "unproxy"))
		why = read_proxy(from, &line, value, &code);
	else if (wire_text_is(line.type, "rights"))
		why = reload_rights(from->router, &code);
	else if (!is_either(line.type, "nodes", "proxies") && !is_either(line.type, "links", "faults") &&
		 !wire_text_is(line.type, "exits"))
		why = wire_code_text(code);
	if (why)
		reply_error(from->router, line.src, line.msg_id.json, code, why);
	else
		reply_ok(from->router, line.type, line.src, line.msg_id.json, 0, NULL);
}
