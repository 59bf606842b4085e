/* request: see request.h */
#include "cmd/netfault/cluster/request.h"
#include "lib/core/fault/kinds.h"
#include "lib/format/plan/plan.h"
#include "cmd/netfault/cluster/exits.h"
#include "cmd/netfault/kit/message.h"

#include <assert.h>
#include <errno.h>

struct deferred_reply {
	struct buf src, msg_id;         /* msg_id is empty if no reply is wanted */
	size_t left;                    /* nodes that are not yet down, or not yet up again */
	const char *type;               /* of the request */
	int why;                        /* errno of a node that could not be started */
	struct plan_warning warning;
};

/* --- Lists --- */

/* Appends the names of the nodes and of the servers of --tcp: all of them, or those that are down. */
static void put_names(struct buf *line, const struct requests *r, bool down)
{
	buf_puts(line, down ? ",\"down\":[" : ",\"nodes\":[");
	for (size_t i = 0; i < r->ends->nodes; i++)
		if (!down || !r->ends->listed[i]->up)
			message_put_name(line, r->ends->listed[i]->name);
	for (size_t i = 0; i < r->ends->proxies; i++)
		if (!down || r->ends->proxy[i]->refuses)
			message_put_name(line, r->ends->proxy[i]->end.name);
	buf_putc(line, ']');
}

static void put_faults(struct buf *line, const struct requests *r, bool links)
{
	struct fault_out out;

	run_update_clock(r->run);
	fault_net_list(r->network->traffic->net, r->run->now_ns, nullptr, nullptr, &out);
	buf_puts(line, ",\"faults\":[");
	for (size_t i = 0; i < out.count; i++) {
		struct fault_order o = out.orders[i];

		/* Of the options, links lists only the settings of all links, and without an id. */
		if (o.permanent && links) {
			if (o.id != FAULT_OPTIONS_ID)
				continue;
			o.id = 0;
		}
		buf_puts(line, line->at[line->len - 1] == '[' ? "" : ",");
		plan_print(line, &o, false);
	}
	buf_putc(line, ']');
}

/* A reply to proxy also has the address of the newest one. */
static void put_proxies(struct buf *line, const struct requests *r, bool added)
{
	if (added)
		message_put_string(line, ",\"listen\":", r->ends->proxy[r->ends->proxies - 1]->listen);
	buf_puts(line, ",\"proxies\":[");
	for (size_t i = 0; i < r->ends->proxies; i++) {
		message_put_string(line, i ? ",{\"node\":" : "{\"node\":", r->ends->proxy[i]->end.name);
		message_put_string(line, ",\"listen\":", r->ends->proxy[i]->listen);
		message_put_string(line, ",\"server\":", r->ends->proxy[i]->server);
		buf_putc(line, '}');
	}
	buf_putc(line, ']');
}

/* --- Replies --- */

static bool is_either(struct wire_text type, const char *a, const char *b)
{
	return wire_text_is(type, a) || wire_text_is(type, b);
}

/* Replies with TYPE_ok, and with the fault's id unless it is 0, and the warning unless it is nullptr. Some types have lists. */
static void reply_ok(struct requests *r, struct wire_text type, struct wire_text src, struct wire_text msg_id,
		     uint64_t id, const char *warning)
{
	struct buf *line;

	if (!msg_id.len)
		return;
	line = deliver_begin(r->delivery, "net", src);
	buf_printf(line, "\"type\":\"%.*s_ok\",\"in_reply_to\":", (int)type.len, type.p);
	buf_add(line, msg_id.p, msg_id.len);
	wire_put_unless_zero(line, "id", id);
	if (warning)
		message_put_string(line, ",\"warning\":", warning);
	if (wire_text_is(type, "nodes")) {
		/* The bats library reads the trace after this reply. */
		network_flush(r->network);
		put_names(line, r, false);
		put_names(line, r, true);
	} else if (wire_text_is(type, "exits")) {
		const struct router_end *client = ends_find(r->ends, src);

		exits_put(line, r->members, client && client->access != ACCESS_CLIENTS);
		stores_put_strangers(r->stores, line);
	} else if (is_either(type, "links", "faults")) {
		put_faults(line, r, wire_text_is(type, "links"));
	} else if (is_either(type, "proxies", "proxy")) {
		put_proxies(line, r, wire_text_is(type, "proxy"));
	}
	deliver_reply(r->delivery, src);
}

/* --- Faults --- */

struct deferred_reply *request_defer(struct requests *r)
{
	if (r->current)
		r->current->left++;
	return r->current;
}

void request_complete(struct requests *r, struct deferred_reply *a, int why)
{
	struct wire_text src, msg_id;

	if (!a)
		return;
	assert(a->left > 0);
	if (why)
		a->why = why;
	if (--a->left)
		return;
	src = (struct wire_text){ a->src.at, a->src.len };
	msg_id = (struct wire_text){ a->msg_id.at, a->msg_id.len };
	if (a->why)
		deliver_error(r->delivery, src, msg_id, WIRE_ABORT, strerror(a->why));
	else
		reply_ok(r, wire_text_of(a->type), src, msg_id, 0, a->warning.count ? a->warning.text : nullptr);
	buf_release(&a->src);
	buf_release(&a->msg_id);
	free(a);
}

/* As faults_order. During a replay the trace has applied the fault already. */
static const char *order_fault(struct requests *r, const struct fault_order *o, uint64_t *id)
{
	if (!r->engine->find_replayed || !r->network->replay)
		return faults_order(r->faults, o, id);
	return r->engine->find_replayed(r->engine->owner, o->kind, id) ? nullptr : "the replayed trace has no such fault at this time";
}

/* The reply follows when all the nodes are down, or up again. Returns nullptr, or why the order failed. */
static const char *kill_nodes(struct requests *r, const struct wire_line *line, const struct fault_order *o,
			      const struct plan_warning *warning)
{
	struct deferred_reply *a = must_calloc(1, sizeof(*a));
	const char *why;
	uint64_t id = 0;

	a->type = plan_type_of(o);
	a->warning = *warning;
	a->left = 1;                    /* delays the reply until all nodes have the order */
	buf_add(&a->src, line->src.p, line->src.len);
	buf_add(&a->msg_id, line->msg_id.json.p, line->msg_id.json.len);
	r->current = a;
	why = order_fault(r, o, &id);
	r->current = nullptr;
	if (why)
		buf_release(&a->msg_id);        /* the caller replies with the error instead */
	request_complete(r, a, 0);
	return why;
}

/* Returns why a crash or restart of a single node is refused, or nullptr. */
static const char *refused(const struct requests *r, const struct fault_order *o)
{
	struct router_end *e = ends_find(r->ends, wire_text_of(o->nodes));

	return e && e->role == ROUTER_NODE ? e->ops->refuse(e, o->kind) : nullptr;
}

static const char *without_effect(const struct requests *r, const struct fault_order *o)
{
	const char **names, *why;

	if (!net_cuts_only_nodes(r->run->options))
		return nullptr;
	names = must_calloc(r->ends->nodes + 1, sizeof(*names));
	for (size_t i = 0; i < r->ends->nodes; i++)
		names[i] = r->ends->listed[i]->name;
	why = plan_without_effect(o, names, r->ends->nodes);
	free(names);
	return why;
}

static void order(struct requests *r, const struct wire_line *line)
{
	struct wire_text src = line->src, msg_id = line->msg_id.json;
	struct fault_order o;
	struct plan_error error;
	const char *why;
	uint64_t id = 0;
	bool kills;

	if (plan_parse(&o, line->body.p, line->body.len, true, &error)) {
		deliver_error(r->delivery, src, msg_id, WIRE_MALFORMED, error.why);
		return;
	}
	kills = o.kind == FAULT_ORDER_CRASH || o.kind == FAULT_ORDER_RESTART;
	if (r->run->options->topology.is_hub && fault_is_of_node(o.kind)) {
		deliver_error(r->delivery, src, msg_id, WIRE_NOT_SUPPORTED, NET_NEEDS_PROCESS);
	} else if (kills && (why = refused(r, &o))) {
		deliver_error(r->delivery, src, msg_id, WIRE_PRECONDITION, why);
	} else if ((why = kills ? kill_nodes(r, line, &o, &error.warning) : order_fault(r, &o, &id))) {
		/* A well-formed heal can fail only because its fault has ended or never existed. */
		deliver_error(r->delivery, src, msg_id, o.kind == FAULT_ORDER_HEAL ? WIRE_PRECONDITION : WIRE_MALFORMED, why);
	} else if (!kills) {
		reply_ok(r, line->type, src, msg_id, id,
			 error.warning.count ? error.warning.text : without_effect(r, &o));
	}
	fault_order_release(&o);
}

/* --- Adding and removing nodes, peers and proxies --- */

enum { NODE, LISTEN, SERVER, ADDRESS, GROUP, FIELDS };

/* Returns nullptr, or why the request is refused. */
static const char *set_peer(struct requests *r, const struct net_peer *is, enum wire_code *code)
{
	static const char *const taken[] = {
		[ROUTER_NODE] = "that node runs here", [ROUTER_GROUP] = "that group runs here",
		[ROUTER_SERVICE] = "that service is here", [ROUTER_TCP] = "that is the name of a proxy",
	};
	const struct router_end *was = ends_find(r->ends, wire_text_of(is->name));
	const char *why;

	*code = WIRE_PRECONDITION;
	if (was && taken[was->role])
		return taken[was->role];
	if (was && was->role == ROUTER_CLIENT)
		was = nullptr;          /* it sent lines before it was added as a peer */
	why = r->engine->set_peer(r->engine->owner, is);
	if (!why && !was != !is->address)
		ends_trace_change(r->ends, is->name, !is->address);
	return why;
}

static const char *read_peer(struct requests *r, const struct wire_line *line, const struct wire_value *value,
			     enum wire_code *code)
{
	bool forget = wire_text_is(line->type, "forget");
	char name[WIRE_NAME_BYTES_MAX + 1], text[ADDRESS_LIST_BYTES_MAX + 1];
	struct net_peer is = { .name = name };
	struct address address;
	const char *why;

	*code = r->engine->set_peer ? WIRE_MALFORMED : WIRE_NOT_SUPPORTED;
	if (!r->engine->set_peer)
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
	why = is.group ? address_list_wrong(text) : address_parse_tls(&address, text, &why) ? why : nullptr;
	return why ? why : set_peer(r, &is, code);
}

/* Returns why this run can start no node, or nullptr. */
static const char *obstacle_to_growth(const struct net_options *o)
{
	if (o->topology.is_hub)
		return "a hub starts no nodes: connect one that has --id and --join";
	if (o->lockstep)
		return "in virtual time the network stays as it began";
	if (!o->topology.argv)
		return "this netfault has no common command for its nodes, as in -n COUNT -- COMMAND";
	return net_can_grow(o) ? nullptr : "no node can be added beside --tcp or the nodes of --group";
}

static const char *start_node(struct requests *r, const struct wire_value *value, enum wire_code *code)
{
	const char *why = obstacle_to_growth(r->run->options);
	char name[WIRE_NAME_BYTES_MAX + 1];
	const struct router_end *owner;
	int error;

	if (why)
		return why;
	*code = WIRE_MALFORMED;
	if (!wire_string(&value[NODE], name, WIRE_NAME_BYTES_MAX))
		return "node has to be a name";
	why = net_id_wrong(name);
	if (why)
		return why;
	*code = WIRE_PRECONDITION;
	owner = ends_find(r->ends, wire_text_of(name));
	if (owner && end_owns(owner, wire_text_of(name)))
		return owner->role == ROUTER_NODE ? "that node exists: to start it again, use restart" : "that name is in use";
	if (r->ends->here == NET_NODES_MAX || r->ends->names.owned >= NAMES_MAX)
		return "there are too many nodes or names";
	*code = WIRE_ABORT;
	error = r->run->over ? ECANCELED : r->engine->start_node(r->engine->owner, name);
	return error ? strerror(error) : nullptr;
}

/* A malformed line may be part of another protocol, in which a stranger can place a request. */
static const char *read_proxy(struct requests *r, const struct router_end *from, const struct wire_line *line,
			      const struct wire_value *value, enum wire_code *code)
{
	bool adds = wire_text_is(line->type, "proxy");
	char text[SERVER + 1][ADDRESS_BYTES_MAX + 1];

	*code = WIRE_NOT_SUPPORTED;
	if (!net_is_for_proxies(r->run->options))
		return "proxies can change only with --proxies or --tcp, and without nodes, peers or services";
	if (!from->manages)
		return "only a Unix or loopback address of --listen-control or --listen accepts this request";
	if (from->malformed)
		return "this connection has sent a malformed line";
	*code = WIRE_MALFORMED;
	for (int i = NODE; i <= (adds ? SERVER : NODE); i++)
		if (!wire_string(&value[i], text[i], ADDRESS_BYTES_MAX))
			return i == NODE ? "node must be a name" : "listen and server must be addresses";
	return r->engine->set_proxy(r->engine->owner, &(struct net_tcp){ text[NODE], text[LISTEN], adds ? text[SERVER] : nullptr }, code);
}

/* --- Any request --- */

static const char *reload_rights(struct requests *r, enum wire_code *code)
{
	if (!r->run->options->real_time.rights && !r->run->options->real_time.tls.path[NET_TLS_CERTIFICATE])
		return "this netfault runs without --rights";
	*code = WIRE_MALFORMED;
	return r->engine->reload_rights(r->engine->owner);
}

void request_handle(struct requests *r, struct router_end *from, struct wire_text text)
{
	struct wire_value value[FIELDS];
	struct wire_line line;
	enum wire_code code = WIRE_NOT_SUPPORTED;
	bool malformed = wire_parse(&line, text.p, text.len);
	const char *why = nullptr;

	if (!line.src.p)
		return;
	from->requests += line.msg_id.json.len > 0;
	if (malformed) {
		deliver_error(r->delivery, line.src, line.msg_id.json, WIRE_MALFORMED, line.error);
		return;
	}
	if (plan_type(line.type.p, line.type.len)) {
		order(r, &line);
		return;
	}
	wire_line_body(WIRE_NAMES("node", "listen", "server", "address", "group"), &line, value);
	if (is_either(line.type, "peer", "forget"))
		why = read_peer(r, &line, value, &code);
	else if (wire_text_is(line.type, "start"))
		why = start_node(r, value, &code);
	else if (is_either(line.type, "proxy", "unproxy"))
		why = read_proxy(r, from, &line, value, &code);
	else if (wire_text_is(line.type, "rights"))
		why = reload_rights(r, &code);
	else if (!is_either(line.type, "nodes", "proxies") && !is_either(line.type, "links", "faults") &&
		 !wire_text_is(line.type, "exits"))
		why = wire_code_text(code);
	if (why)
		deliver_error(r->delivery, line.src, line.msg_id.json, code, why);
	else
		reply_ok(r, line.type, line.src, line.msg_id.json, 0, nullptr);
}
