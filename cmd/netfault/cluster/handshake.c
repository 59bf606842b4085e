/* handshake: see handshake.h */
#include "cmd/netfault/cluster/handshake.h"
#include "cmd/netfault/cluster/siblings.h"
#include "cmd/netfault/kit/message.h"
#include "cmd/netfault/maelstrom/maelstrom.h"
#include "cmd/netfault/router/any.h"

#include <assert.h>

enum { INIT_MSG_ID = 1, INIT_TIMEOUT_S = 10 };  /* the timeout is Maelstrom's */

void handshake_open(struct handshake *h, const struct members *members, struct advice *advice)
{
	const struct net_options *o = members->run->options;

	*h = (struct handshake){
		.run = members->run, .router = members->router, .members = members, .advice = advice,
		.src = o->cluster.maelstrom ? "c0" : "net", .all_ready = !o->topology.nodes, .held_bytes_max = o->queue_bytes_max,
	};
}

void handshake_close(struct handshake *h)
{
	buf_release(&h->held);
}

/* --- Held requests --- */

static void update_router(const struct handshake *h)
{
	assert(h->unready <= h->members->nodes);
	h->router->may_hold = h->unready > 0;
	h->router->aliases.has_held_requests = h->held.len > 0;
}

bool handshake_hold(struct handshake *h, const struct router_end *from, struct router_end *to, struct wire_text line)
{
	if (!h->unready)
		return false;
	to = any_serving(to);
	if (from->role != ROUTER_CLIENT || to->role != ROUTER_NODE || (h->all_ready && members_get(h->members, to)->ready))
		return false;
	if (h->held.len > h->held_bytes_max)
		h->router->losses.count[LOSS_QUEUE]++;
	else
		buf_add(&h->held, line.p, line.len + 1);
	update_router(h);
	return true;
}

/* Routes the held requests again. Those of clients that have left are dropped. */
static void release_held(struct handshake *h)
{
	struct buf held = h->held;

	h->held = (struct buf){};
	update_router(h);
	for (const char *p = held.at, *end = p + held.len, *newline; p < end; p = newline + 1) {
		size_t len = (size_t)((newline = memchr(p, '\n', (size_t)(end - p))) - p);
		struct router_end *from;
		struct wire_line line;

		if (wire_parse(&line, p, len))
			continue;
		from = ends_find(&h->router->ends, line.src);
		if (!from || from->role != ROUTER_CLIENT) {
			h->router->losses.count[LOSS_LEFT]++;
			continue;
		}
		from->lines--;          /* it was counted when it came */
		router_line(h->router, from, p, len);
	}
	buf_release(&held);
}

static void set_ready(struct handshake *h, struct member *m)
{
	if (!h->run->options->cluster.maelstrom || m->ready)
		return;
	m->ready = true;
	h->unready--;
	h->all_ready |= !h->unready;
	release_held(h);
}

/* --- Failures --- */

static void fail_workload(const struct member *m, const char *how)
{
	struct maelstrom *workload = m->run->options->cluster.workload;

	if (workload)
		maelstrom_failed(workload, m->run->now_ns, m->end->name, how);
}

static void fail_init(struct handshake *h, const struct member *m, const char *how)
{
	if (!h->run->options->cluster.maelstrom)
		return;
	fail_workload(m, how);
	for (size_t i = 0; i < h->members->nodes; i++)
		h->members->member[i].init_by_ns = FAULT_NEVER;
	run_fail(h->run, EXIT_NO);
	run_end(h->run);
}

void handshake_set_paused(struct member *m, bool is_paused)
{
	m->init_by_ns = is_paused ? FAULT_NEVER : m->run->now_ns + INIT_TIMEOUT_S * UINT64_C(1000000000);
}

uint64_t handshake_deadline(const struct handshake *h)
{
	uint64_t next_ns = FAULT_NEVER;

	for (size_t i = 0; h->unready && i < h->members->nodes; i++)
		if (!h->members->member[i].ready)
			next_ns = earlier(next_ns, h->members->member[i].init_by_ns);
	return next_ns;
}

void handshake_check_deadlines(struct handshake *h)
{
	for (size_t i = 0; h->unready && i < h->members->nodes; i++) {
		const struct member *m = &h->members->member[i];

		if (m->ready || m->init_by_ns > h->run->now_ns)
			continue;
		run_warn(h->run, "%s has not answered its init within %d s%s", m->end->label, INIT_TIMEOUT_S,
			 m->end->lines ? "" : ": does it flush its output after each line?");
		fail_init(h, m, "has not answered its init");
		return;
	}
}

/* --- init and its reply --- */

/* `restarted` means that the node accepted the same member list before. The members may have changed since. */
static void send_init(struct handshake *h, struct member *m)
{
	const struct net_options *o = h->run->options;
	const struct buf *node_ids = &m->end->in->members;
	const bool has_peers = h->router->ends.nodes > h->router->ends.here || o->topology.peers;
	struct buf *line = deliver_begin(&h->router->delivery, h->src, wire_text_of(m->end->name));

	buf_printf(line, "\"type\":\"init\",\"msg_id\":%d", INIT_MSG_ID);
	message_put_string(line, ",\"node_id\":", m->end->name);
	buf_printf(line, ",\"node_ids\":%.*s", (int)node_ids->len, node_ids->at);
	if (!o->cluster.maelstrom && m->initialized)
		buf_puts(line, ",\"restarted\":true");
	/* In real time, `siblings` reports the data of local nodes. */
	if (has_peers || (o->lockstep && siblings_include_outsider(m)))
		buf_puts(line, ",\"others\":true");
	siblings_start(h->members, m, line);
	deliver_notice(&h->router->delivery, h->src, m->end);
}

void handshake_start(struct handshake *h, struct member *m)
{
	send_init(h, m);
	m->ready = false;
	handshake_set_paused(m, false);
	h->unready += h->run->options->cluster.maelstrom;
	update_router(h);
}

void handshake_exit(struct handshake *h, struct member *m, bool is_fatal)
{
	if (is_fatal && !m->ready)
		fail_init(h, m, "ended before it answered its init");
	else if (is_fatal)
		fail_workload(m, "ended by itself");
	set_ready(h, m);
}

void handshake_receive(struct handshake *h, struct member *m, struct wire_text text)
{
	struct maelstrom *workload = h->run->options->cluster.workload;
	struct wire_line line;
	struct wire_value value;
	uint64_t msg_id;
	char why[256];

	if (message_parse(&line, text.p, text.len))
		return;
	siblings_receive(h->members, m, &line);
	if (wire_text_is(line.type, "init_ok")) {
		m->initialized = true;
		set_ready(h, m);
		if (workload)
			maelstrom_node_started(workload, h->run->now_ns, m->end->name);
	}
	if (!wire_text_is(line.type, "error") || !wire_u64(&line.in_reply_to, &msg_id) || msg_id != INIT_MSG_ID)
		return;
	wire_line_body(WIRE_NAMES("text"), &line, &value);
	run_warn(h->run, "%s replied to init with an error: %s", m->end->label,
		 wire_string(&value, why, sizeof(why) - 1) ? why : "no reason given");
	h->advice->is_settled = true;
	fail_init(h, m, "answered its init with an error");
}
