/*
 * router: see router.h. Process events and faults, and the notices from `net` to nodes: init {node_id, node_ids} and
 * peer_down {node}. The router consumes the replies to init.
 */
#include "lib/netfault/evidence/blame.h"
#include "lib/netfault/kit/failure.h"
#include "lib/netfault/maelstrom/maelstrom.h"
#include "lib/netfault/router/router.h"
#include "lib/base/os/script.h"

#include <errno.h>
#include <signal.h>
#include <sys/wait.h>

enum { INIT_MSG_ID = 1 };

/* The delay of --restart doubles each time.  It is reset after a process has run for the longest delay. */
enum { RESTART_MS_MIN = 100, RESTART_MS_MAX = 10000 };

/* --- To nodes --- */

void router_send_direct(struct router_end *to, const char *src, struct wire_text dest)
{
	struct router *r = to->router;
	struct traffic_link *link = router_trace(r, wire_text_of(src), dest, r->line.at, r->line.len - 1);

	(void)router_put(r, link, to, NULL, r->line.at, r->line.len - 1);
}

/* `restarted` tells a node that it accepted the same member list before. Hosts may have been added or removed since. */
static void send_init(struct router_end *e)
{
	struct router *r = e->router;
	struct buf *line = router_blank(&r->line);
	const char *from = router_init_from(r);

	wire_begin(line, from, strlen(from), e->name, strlen(e->name));
	buf_printf(line, "\"type\":\"init\",\"msg_id\":%d,\"node_id\":", INIT_MSG_ID);
	wire_put_string(line, e->name, strlen(e->name));
	buf_printf(line, ",\"node_ids\":%.*s", (int)e->in->members.len, e->in->members.at);
	if (!r->options->cluster.maelstrom && e->initialized && (r->nodes > r->here || r->options->topology.peers))
		buf_puts(line, ",\"restarted\":true");
	router_siblings_start(e, line);
	wire_end(line);
	router_send_direct(e, from, wire_text_of(e->name));
}

void router_started(struct router_end *e)
{
	struct router *r = e->router;

	router_update_clock(r);
	e->started_ns = r->now_ns;
	e->hinted_ns = FAULT_NEVER;
	if (r->faults.trace)
		trace_start(traffic_trace(r->faults.traffic), r->now_ns, e->name);
	if (r->options->virtual_time.hosts)
		return;
	send_init(e);
	e->ready = false;
	router_hold_init(e, false);
	r->unready += r->options->cluster.maelstrom;
}

void router_exited(struct router_end *e, int status, bool requested)
{
	struct router *r = e->router;

	router_update_clock(r);
	if (!requested && !r->options->cluster.restart && !e->ready)
		router_no_init(e, "ended before it answered its init");
	else if (!requested && !r->options->cluster.restart && r->options->cluster.workload)
		maelstrom_failed(r->options->cluster.workload, r->now_ns, e->name, "ended by itself");
	router_is_ready(e);
	router_siblings_exit(e, status, requested);
	e->last_exit.has_happened = true;
	e->last_exit.was_requested = requested;
	e->last_exit.status = status;
	if (!requested || (WIFEXITED(status) && !is_expected_exit(status)))
		router_hint_exit(e, status);
	if (r->faults.trace)
		trace_death(traffic_trace(r->faults.traffic), r->now_ns, e->name, status, requested);
}

/* Clients and hosts get no init to reply to. */
static bool is_starting(const struct router_end *e)
{
	enum { START_NS = 100000000 };

	return e->kind == ROUTER_NODE && !e->router->options->virtual_time.hosts ? !e->initialized : e->router->now_ns < START_NS;
}

void router_log_exit(struct router_end *e, int status, bool fails, bool restarts)
{
	enum failure_source source = !fails ? FAILURE_WARNING : e->kind == ROUTER_NODE ? FAILURE_NODE : FAILURE_CLIENT;
	const char *fault = router_script_fault(e, status);
	char again[64] = "", suffix[SCRIPT_FAULT_BYTES + sizeof(again) + 2];

	if (restarts) {
		bool ran_long = (e->router->now_ns - e->started_ns) / 1000000 >= RESTART_MS_MAX;

		e->restart_ms = ran_long || !e->restart_ms ? RESTART_MS_MIN : least(2 * e->restart_ms, RESTART_MS_MAX);
		snprintf(again, sizeof(again), "; it is started again in %ju ms", (uintmax_t)e->restart_ms);
	}
	snprintf(suffix, sizeof(suffix), "%s%s%s", fault ? ": " : "", fault ? fault : "", again);
	blame_exit(status, failure_error(e->name), is_starting(e));
	if (!e->router->quiet)
		failure_warn_exit(source, e->name, e->label, status, suffix);
}

bool is_expected_exit(int status)
{
	if (WIFEXITED(status))
		return WEXITSTATUS(status) == 0 || WEXITSTATUS(status) == 128 + SIGTERM;
	return WTERMSIG(status) == SIGTERM || WTERMSIG(status) == SIGKILL;
}

enum exit_status router_cannot_start(const struct router_end *e, const char *program, int why)
{
	router_warn(e->router, "cannot start %s: '%s': %s", e->label, program,
		    script_strerror(program, e->directory, why));
	if (why != EAGAIN && why != ENOMEM && why != EMFILE && why != ENFILE)
		return EXIT_USAGE;
	failure_stop(FAILURE_SYSTEM);
	/* This error does not say which resource is missing. */
	if (why == EAGAIN)
		blame_output(strerror(why), strlen(strerror(why)));
	return EXIT_SYSTEM;
}

void router_down(struct router_end *gone, bool everywhere)
{
	struct router *r = gone->router;

	for (size_t i = 0; i < r->nodes && !r->options->cluster.no_hints && gone->in; i++) {
		struct router_end *e = r->listed[i];

		if (!e->up || e == gone || e->in != gone->in || (e->kind == ROUTER_PEER && !everywhere))
			continue;
		wire_begin(router_blank(&r->line), "net", strlen("net"), e->name, strlen(e->name));
		buf_puts(&r->line, "\"type\":\"peer_down\",\"node\":");
		wire_put_string(&r->line, gone->name, strlen(gone->name));
		wire_end(&r->line);
		router_send_direct(e, "net", wire_text_of(e->name));
		if (e->hinted_ns == FAULT_NEVER)
			e->hinted_ns = r->now_ns;
	}
}

/* --- Faults --- */

/* The apply_fault callback must not issue another order, which would invalidate `out`. */
static void apply_orders(struct router *r, const struct fault_out *out)
{
	for (size_t i = 0; r->faults.trace && i < out->count; i++)
		trace_fault(traffic_trace(r->faults.traffic), r->now_ns, &out->orders[i]);
	for (size_t i = 0; i < out->count; i++) {
		const struct fault_order *o = &out->orders[i];
		const char *name = o->nodes;
		size_t len;

		r->faulted |= o->kind != FAULT_ORDER_CALM;
		if (o->kind == FAULT_ORDER_CALM && r->options->cluster.workload)
			maelstrom_recovered(r->options->cluster.workload);
		if (o->kind < FAULT_ORDER_CRASH || o->kind == FAULT_ORDER_CALM || !name)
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
	if (r->calls->faults_applied)
		r->calls->faults_applied(r, out);
}

static bool is_real_time(const struct router *r)
{
	return r->calls->update_clock;
}

/* Returns the fault model's next deadline on the run's clock. */
static uint64_t next_deadline(const struct router *r)
{
	const uint64_t deadline_ns = fault_net_deadline(r->faults.traffic->net);

	if (r->faults.traffic->faults_held || deadline_ns == FAULT_NEVER)
		return FAULT_NEVER;
	return r->fault_origin_ns + deadline_ns;
}

/*
 * Applies the faults that are due, and returns the time that it has reached. Real time takes one deadline per step, so
 * that a brief reset of a proxy does not start and end in one step. It takes one step even if the turn has none left.
 */
static uint64_t advance(struct router *r)
{
	struct fault_net *net = r->faults.traffic->net;
	struct fault_out out;
	uint64_t until_ns;

	do {
		until_ns = is_real_time(r) ? least(next_deadline(r), r->now_ns) : r->now_ns;
		fault_net_advance(net, until_ns - r->fault_origin_ns, &out);
		apply_orders(r, &out);
		r->fault_steps -= r->fault_steps > 0;
	} while (until_ns < r->now_ns && r->fault_steps);
	return next_deadline(r) <= r->now_ns ? until_ns : r->now_ns;
}

/* An order takes effect immediately, ahead of the overdue faults for which this turn has no steps left. */
const char *router_order(struct router *r, const struct fault_order *o, uint64_t *id)
{
	struct fault_net *net = r->faults.traffic->net;
	struct fault_out out;
	uint64_t at_ns;
	const char *why;

	*id = 0;
	router_update_clock(r);
	at_ns = is_real_time(r) && next_deadline(r) <= r->now_ns ? advance(r) : r->now_ns;
	why = fault_net_order(net, at_ns - r->fault_origin_ns, o, &out);
	if (why)
		return why;
	for (size_t i = 0; i < out.count; i++)
		if (!out.orders[i].ends && out.orders[i].kind == o->kind)
			*id = out.orders[i].id;
	apply_orders(r, &out);
	return NULL;
}

static uint64_t next_step(const struct router *r)
{
	return r->faults.chain && !fault_net_calm(r->faults.traffic->net) ? chain_due(r->faults.chain) : FAULT_NEVER;
}

/* As in Maelstrom, faults start only after all nodes are ready. */
uint64_t router_faults_due(const struct router *r)
{
	if (r->options->cluster.maelstrom && !r->all_ready)
		return FAULT_NEVER;
	return least(next_deadline(r), next_step(r));
}

void router_hold_faults(struct router *r)
{
	r->faults.traffic->faults_held = true;
}

void router_release_faults(struct router *r)
{
	r->faults.traffic->faults_held = false;
	r->fault_origin_ns = r->now_ns;
	if (r->faults.trace)
		trace_ready(traffic_trace(r->faults.traffic), r->now_ns);
}

void router_faults(struct router *r)
{
	(void)advance(r);
	if (next_step(r) <= r->now_ns && chain_step(r->faults.chain, r) && r->options->cluster.workload)
		maelstrom_recovered(r->options->cluster.workload);
}

/* --- From nodes --- */

void router_handle_init_reply(struct router_end *node, const char *text, size_t len)
{
	struct router *r = node->router;
	struct wire_line line;
	struct wire_value value;
	uint64_t msg_id;
	char why[256];

	if (router_parse(&line, text, len))
		return;
	router_siblings_receive(node, &line);
	if (wire_text_is(line.type, "init_ok")) {
		node->initialized = true;
		router_is_ready(node);
		if (r->options->cluster.workload)
			maelstrom_node_started(r->options->cluster.workload, r->now_ns, node->name);
	}
	if (!wire_text_is(line.type, "error") || !wire_u64(&line.in_reply_to, &msg_id) || msg_id != INIT_MSG_ID)
		return;
	wire_line_body(WIRE_NAMES("text"), &line, &value);
	router_warn(r, "%s replied to init with an error: %s", node->label,
		    wire_string(&value, why, sizeof(why) - 1) ? why : "no reason given");
	r->hinted_maelstrom = true;     /* the hint would add nothing */
	router_no_init(node, "answered its init with an error");
}
