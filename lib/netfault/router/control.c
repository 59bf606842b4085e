/*
 * router: see router.h. Process events and faults, notices from `net` to nodes, and clients' requests to `net`
 * (net_message.h).
 */
#include "lib/base/err.h"
#include "lib/netfault/failure.h"
#include "lib/netfault/maelstrom/maelstrom.h"
#include "lib/base/address.h"
#include "lib/netfault/router/net_message.h"
#include "lib/netfault/router/router.h"
#include "lib/format/plan/plan.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

/* The delay of --restart doubles each time.  It is reset after a process has run for the longest delay. */
enum { RESTART_MS_MIN = 100, RESTART_MS_MAX = 10000 };

/* A client that asked for a crash or a restart of one or more nodes. */
struct router_asker {
	struct buf src, msg_id;         /* msg_id is empty if no reply is wanted */
	size_t left;                    /* nodes that are not yet down, or not yet up again */
	const char *type;               /* of the request */
	int why;                        /* errno of a node that could not be started */
};

/* --- To nodes --- */

/* Sends r->line. */
static void say(struct router_end *to, const char *src, struct wire_text dest)
{
	struct router *r = to->router;
	struct traffic_link *link = router_trace(r, wire_text_of(src), dest, r->line.at, r->line.len - 1);

	(void)router_put(r, link, to, NULL, r->line.at, r->line.len - 1);
}

void router_started(struct router_end *e)
{
	struct router *r = e->router;

	router_look(r);
	e->started_ns = r->now_ns;
	e->hinted_ns = FAULT_NEVER;
	if (r->faults.trace)
		trace_start(traffic_trace(r->faults.traffic), r->now_ns, e->name);
	if (r->options->hosts)
		return;
	net_message_init(&r->line, router_init_from(r), e, !r->options->maelstrom && e->begun && (r->nodes > r->here || r->options->peers));
	say(e, router_init_from(r), wire_text_of(e->name));
	if (r->options->maelstrom)
		router_await_init(e);
}

void router_ended(struct router_end *e, int status, bool asked)
{
	struct router *r = e->router;

	router_look(r);
	if (!asked && !r->options->restart && !e->ready)
		router_no_init(e, "ended before it answered its init");
	else if (!asked && !r->options->restart && r->options->workload)
		maelstrom_failed(r->options->workload, r->now_ns, e->name, "ended by itself");
	router_is_ready(e);
	if (!asked || (WIFEXITED(status) && !router_obeyed(status)))
		router_ended_itself(e, status);
	if (r->faults.trace)
		trace_death(traffic_trace(r->faults.traffic), r->now_ns, e->name, status, asked);
}

void router_log_exit(struct router_end *e, int status, bool fails, bool restarts)
{
	enum failure_source source = !fails ? FAILURE_WARNING : e->kind == ROUTER_NODE ? FAILURE_NODE : FAILURE_CLIENT;
	char again[64] = "";

	if (restarts) {
		bool ran_long = (e->router->now_ns - e->started_ns) / 1000000 >= RESTART_MS_MAX;

		e->restart_ms = ran_long || !e->restart_ms ? RESTART_MS_MIN : least(2 * e->restart_ms, RESTART_MS_MAX);
		snprintf(again, sizeof(again), "; it is started again in %ju ms", (uintmax_t)e->restart_ms);
	}
	if (!e->router->quiet)
		failure_warn_exit(source, e->name, e->label, status, again);
}

bool router_obeyed(int status)
{
	if (WIFEXITED(status))
		return WEXITSTATUS(status) == 0 || WEXITSTATUS(status) == 128 + SIGTERM;
	return WTERMSIG(status) == SIGTERM || WTERMSIG(status) == SIGKILL;
}

enum exit_status router_cannot_start(const struct router_end *e, const char *program, int why)
{
	router_warn(e->router, "cannot start %s: '%s': %s", e->label, program, strerror(why));
	return why == EAGAIN || why == ENOMEM || why == EMFILE || why == ENFILE ? EXIT_SYSTEM : EXIT_USAGE;
}

void router_down(struct router_end *gone, bool everywhere)
{
	struct router *r = gone->router;

	for (size_t i = 0; i < r->nodes && !r->options->no_hints && gone->in; i++) {
		struct router_end *e = r->listed[i];

		if (!e->up || e == gone || e->in != gone->in || (e->kind == ROUTER_PEER && !everywhere))
			continue;
		net_message_peer_down(&r->line, e->name, gone->name);
		say(e, "net", wire_text_of(e->name));
		if (e->hinted_ns == FAULT_NEVER)
			e->hinted_ns = r->now_ns;
	}
}

/* --- Faults --- */

/* The apply_fault callback must not issue another order, which would invalidate `out`. */
static void carry_out(struct router *r, const struct fault_out *out)
{
	for (size_t i = 0; r->faults.trace && i < out->count; i++)
		trace_fault(traffic_trace(r->faults.traffic), r->now_ns, &out->orders[i]);
	for (size_t i = 0; i < out->count; i++) {
		const struct fault_order *o = &out->orders[i];
		const char *name = o->nodes;
		size_t len;

		if (o->kind == FAULT_ORDER_CALM && r->options->workload)
			maelstrom_recovered(r->options->workload);
		if (o->kind < FAULT_ORDER_CRASH || o->kind > FAULT_ORDER_SKEW || !name)
			continue;               /* a network fault, already applied */
		for (; *name; name += len + (name[len] != '\0')) {
			struct router_end *e = names_find(&r->names, name, len = strcspn(name, ",|"));

			if (!e || (e->kind != ROUTER_NODE && e->kind != ROUTER_TCP))
				continue;
			if (o->kind == FAULT_ORDER_PAUSE || o->kind == FAULT_ORDER_RESUME)
				router_hold_init(e, o->kind == FAULT_ORDER_PAUSE);
			r->calls->apply_fault(e, o);
		}
	}
	if (r->calls->faults_changed)
		r->calls->faults_changed(r);
}

/* Applies a client's fault. Returns NULL and sets *id, to 0 if the fault has none, or returns why it failed. */
static const char *order_fault(struct router *r, const struct fault_order *o, uint64_t *id)
{
	struct fault_out out;
	const char *why;

	*id = 0;
	if (r->calls->replayed && r->faults.replay)
		return r->calls->replayed(r, o->kind, id) ? NULL : "the replayed trace has no such fault at this time";
	router_look(r);
	if (r->proxies && router_faults_due(r) <= r->now_ns)
		router_faults(r);
	why = fault_net_order(r->faults.traffic->net, r->now_ns, o, &out);
	if (why)
		return why;
	for (size_t i = 0; i < out.count; i++)
		if (!out.orders[i].ends && out.orders[i].kind == o->kind)
			*id = out.orders[i].id;
	carry_out(r, &out);
	return NULL;
}

void router_order(struct router *r, const struct fault_order *o)
{
	struct fault_out out;

	router_look(r);
	if (!fault_net_order(r->faults.traffic->net, r->now_ns, o, &out))
		carry_out(r, &out);
}

static uint64_t apply_for_chain(void *router, const struct fault_order *o)
{
	uint64_t id;

	(void)order_fault(router, o, &id);      /* a brief crash has already ended, and few nodes allow few partitions */
	return id;
}

static uint64_t next_step(const struct router *r)
{
	return r->faults.chain && !fault_net_calm(r->faults.traffic->net) ? chain_due(r->faults.chain) : FAULT_NEVER;
}

/* As in Maelstrom, faults start only after all nodes are ready. */
uint64_t router_faults_due(const struct router *r)
{
	return r->options->maelstrom && !r->all_ready ? FAULT_NEVER : least(fault_net_deadline(r->faults.traffic->net), next_step(r));
}

/* Proxies get each state in turn, so that a brief reset does not start and end within one late turn. */
void router_faults(struct router *r)
{
	struct fault_out out;
	uint64_t until_ns;

	do {
		until_ns = r->proxies ? least(fault_net_deadline(r->faults.traffic->net), r->now_ns) : r->now_ns;
		fault_net_advance(r->faults.traffic->net, until_ns, &out);
		carry_out(r, &out);
	} while (until_ns < r->now_ns);
	if (next_step(r) <= r->now_ns && chain_step(r->faults.chain, r->now_ns, apply_for_chain, r) && r->options->workload)
		maelstrom_recovered(r->options->workload);
}

/* --- To clients --- */

/* Sends r->line to the client that used this name last. */
static void answer(struct router *r, struct wire_text src)
{
	struct router_end *to = names_find(&r->names, src.p, src.len);

	if (!to || to->kind != ROUTER_CLIENT)
		return;
	to->answered++;
	say(to, "net", src);
}

static void answer_error(struct router *r, struct wire_text src, struct wire_text msg_id, enum wire_code code, const char *text)
{
	if (!msg_id.len)
		return;
	net_message_error(&r->line, src, msg_id, code, text);
	answer(r, src);
}

void router_unserved(struct router *r, const char *group, const char *text, size_t len)
{
	char why[WIRE_NAME_BYTES_MAX + sizeof("no node of '' can be reached")];
	struct wire_line line;

	if (router_parse(&line, text, len) || line.in_reply_to.kind != WIRE_ABSENT)
		return;
	snprintf(why, sizeof(why), "no node of '%s' can be reached", group);
	answer_error(r, line.src, line.msg_id.json, WIRE_UNAVAILABLE, why);
}

/* Builds the reply to a request for a list. Returns false for any other request. */
static bool list(struct router *r, const struct wire_line *line)
{
	struct fault_out out;

	if (wire_text_is(line->type, "nodes")) {
		net_message_nodes(&r->line, line, r);
	} else if (wire_text_is(line->type, "proxies") || wire_text_is(line->type, "proxy")) {
		net_message_proxies(&r->line, line, r);
	} else if (wire_text_is(line->type, "links") || wire_text_is(line->type, "faults")) {
		router_look(r);
		fault_net_list(r->faults.traffic->net, r->now_ns, NULL, NULL, &out);
		net_message_links(&r->line, line, &out);
	} else {
		return false;
	}
	return true;
}

/* --- Crash and restart --- */

struct router_asker *router_wait(struct router *r)
{
	if (r->asker)
		r->asker->left++;
	return r->asker;
}

void router_waited(struct router *r, struct router_asker *a, int why)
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
	if (a->why) {
		answer_error(r, src, msg_id, WIRE_ABORT, strerror(a->why));
	} else if (msg_id.len) {
		net_message_ok(&r->line, wire_text_of(a->type), src, msg_id, 0);
		answer(r, src);
	}
	buf_release(&a->src);
	buf_release(&a->msg_id);
	free(a);
}

/* The reply follows when all the nodes are down, or up again. Returns NULL, or why the order failed. */
static const char *kill_nodes(struct router *r, const struct wire_line *line, const struct fault_order *o)
{
	struct router_asker *a = must_calloc(1, sizeof(*a));
	const char *why;
	uint64_t id;

	a->type = plan_type_of(o);
	a->left = 1;                    /* delays the reply until all nodes have the order */
	buf_add(&a->src, line->src.p, line->src.len);
	buf_add(&a->msg_id, line->msg_id.json.p, line->msg_id.json.len);
	r->asker = a;
	why = order_fault(r, o, &id);
	r->asker = NULL;
	if (why)
		buf_release(&a->msg_id);        /* the caller replies with the error instead */
	router_waited(r, a, 0);
	return why;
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
	router_look(r);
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
	if (from->wrong)
		return "this connection has sent a malformed line";
	*code = WIRE_MALFORMED;
	for (int i = NODE; i <= (adds ? SERVER : NODE); i++)
		if (!wire_string(&value[i], text[i], ADDRESS_BYTES_MAX))
			return i == NODE ? "node must be a name" : "listen and server must be addresses";
	return r->calls->proxy(r, &(struct net_tcp){ text[NODE], text[LISTEN], adds ? text[SERVER] : NULL }, code);
}

static void change_network(struct router_end *from, const struct wire_line *line, bool of_peer)
{
	struct router *r = from->router;
	struct wire_value value[FIELDS];
	enum wire_code code;
	const char *why;

	wire_line_body(WIRE_NAMES("node", "listen", "server", "address", "group"), line, value);
	why = of_peer ? read_peer(r, line, value, &code) : read_proxy(from, line, value, &code);
	if (why) {
		answer_error(r, line->src, line->msg_id.json, code, why);
	} else if (line->msg_id.json.len) {
		if (!list(r, line))
			net_message_ok(&r->line, line->type, line->src, line->msg_id.json, 0);
		answer(r, line->src);
	}
}

/* --- Clients' requests --- */

static bool kills(const struct fault_order *o)
{
	return o->kind == FAULT_ORDER_CRASH || o->kind == FAULT_ORDER_RESTART;
}

/* Returns why a crash or restart of a single node is refused, or NULL. */
static const char *refused(const struct router *r, const struct fault_order *o)
{
	const struct router_end *e = names_find(&r->names, o->nodes, strlen(o->nodes));

	return e && e->kind == ROUTER_NODE ? r->calls->refuse(e, o->kind) : NULL;
}

static void order(struct router *r, const struct wire_line *line)
{
	struct wire_text src = line->src, msg_id = line->msg_id.json;
	struct fault_order o;
	struct plan_error error;
	const char *why;
	uint64_t id;

	if (plan_parse(&o, line->body.p, line->body.len, true, &error)) {
		answer_error(r, src, msg_id, WIRE_MALFORMED, error.why);
		return;
	}
	if (kills(&o) && (why = refused(r, &o))) {
		answer_error(r, src, msg_id, WIRE_PRECONDITION, why);
	} else if ((why = kills(&o) ? kill_nodes(r, line, &o) : order_fault(r, &o, &id))) {
		/* A well-formed heal can fail only because its fault has ended or never existed. */
		answer_error(r, src, msg_id, o.kind == FAULT_ORDER_HEAL ? WIRE_PRECONDITION : WIRE_MALFORMED, why);
	} else if (!kills(&o) && msg_id.len) {
		net_message_ok(&r->line, line->type, src, msg_id, id);
		answer(r, src);
	}
	fault_order_release(&o);
}

static void from_client(struct router_end *from, const struct wire_line *line)
{
	struct router *r = from->router;
	bool wants = line->msg_id.json.len;

	from->asked += wants;
	if (plan_type(line->type.p, line->type.len))
		order(r, line);
	else if (wire_text_is(line->type, "peer") || wire_text_is(line->type, "forget"))
		change_network(from, line, true);
	else if (wire_text_is(line->type, "proxy") || wire_text_is(line->type, "unproxy"))
		change_network(from, line, false);
	else if (wants && list(r, line))
		answer(r, line->src);
	else
		answer_error(r, line->src, line->msg_id.json, WIRE_NOT_SUPPORTED, wire_code_text(WIRE_NOT_SUPPORTED));
}

static void from_node(struct router_end *from, const struct wire_line *line)
{
	char text[256];
	const char *why = net_message_init_error(line, text, sizeof(text));

	if (wire_text_is(line->type, "init_ok")) {
		from->begun = true;
		router_is_ready(from);
		if (from->router->options->workload)
			maelstrom_begun(from->router->options->workload, from->router->now_ns, from->name);
	}
	if (!why)
		return;
	router_warn(from->router, "%s answers init with an error: %s", from->label, why);
	from->router->told_maelstrom = true;    /* the hint would add nothing */
	router_no_init(from, "answered its init with an error");
}

void router_obey(struct router_end *from, const char *text, size_t len)
{
	struct wire_line line;

	if (from->kind == ROUTER_NODE) {
		if (!router_parse(&line, text, len))
			from_node(from, &line);
	} else if (!wire_parse(&line, text, len)) {
		from_client(from, &line);
	} else if (line.src.p) {
		from->asked += line.msg_id.json.len > 0;
		answer_error(from->router, line.src, line.msg_id.json, WIRE_MALFORMED, line.error);
	}
}
