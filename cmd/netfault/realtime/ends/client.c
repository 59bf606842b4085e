/* client: see client.h */
#include "cmd/netfault/realtime/ends/client.h"
#include "cmd/netfault/realtime/port/backpressure.h"

#include <assert.h>
#include <sys/ioctl.h>

enum { DRAIN_CHECK_MS = 5 };

struct client *client_of(struct port *p)
{
	assert(p->end.ops->throttle == port_throttle);
	return (struct client *)p;
}

struct client *client_new(struct clients *all, const struct port_kind *kind, char *label)
{
	struct client *c = must_calloc(1, sizeof(*c));

	port_init(&c->port, all->ports, kind, (struct router_end){ .role = ROUTER_CLIENT, .label = label, .up = true });
	c->all = all;
	linked_list_prepend(&all->ports->clients, &c->port.link);
	return c;
}

static bool is_stdio(const struct client *c)
{
	return &c->port == c->all->ports->stdio;
}

/* --- Closing --- */

static void explain_missing_replies(const struct clients *all)
{
	struct port *node;

	LINKED_EACH(node, &all->ports->nodes, link)
		if (node->partial.len)
			losses_warn_partial_line(&all->cluster->router.losses, &node->end);
	advice_on_silence(&all->cluster->advice);
}

void clients_before_shutdown(const struct clients *all)
{
	const struct port *p;

	LINKED_EACH(p, &all->ports->clients, link)
		if (p->end.requests > p->end.replies)
			advice_on_end(&all->cluster->advice);
}

void client_close(struct client *c)
{
	struct clients *all = c->all;
	struct port *p = &c->port;

	if (c->gone)
		return;
	c->gone = true;
	if (!p->broken && p->end.requests > p->end.replies)
		explain_missing_replies(all);
	timer_free(&c->drain);
	alias_forget(&all->cluster->router.aliases, &p->end);
	port_close(p);
	port_touch(p);
	slot_release(all->slots, &c->slot);
	listeners_resume(all->listeners);
	if (!is_stdio(c))
		return;
	all->ports->stdio = NULL;
	all->cluster->router.losses.closing = all->run->over;
	if (!all->listeners->count)
		run_end(all->run);
}

static void client_free(struct client *c)
{
	assert(!c->port.io.in);
	assert(!c->port.io.out);
	backpressure_forget(&c->port);
	linked_list_remove(&c->port.link);
	restricted_free(c->restricted);
	free(c->port.end.label);
	free(c);
}

void clients_close(struct clients *all)
{
	struct port *p;

	/* A filter that is stopped before the end of its input waits for no reader. */
	if (all->ports->stdio)
		port_flush(all->ports->stdio, !all->run->signal && !all->cluster->router.filter.end);
	LINKED_EACH(p, &all->ports->clients, link)
		client_close(client_of(p));
	listeners_close_all(all->listeners);
}

/* --- Draining --- */

/* True if a node or a peer has not read all its lines. */
static bool has_unread_lines(const struct ports *ports)
{
	const struct port *p;

	LINKED_EACH(p, &ports->peers, link)
		if (p->queue.len)
			return true;
	LINKED_EACH(p, &ports->nodes, link) {
		int in_pipe = 0;

		if (!p->end.up || !p->io.out || p->is_paused)
			continue;
		if (p->queue.len || (!ioctl(p->io.out->fd, FIONREAD, &in_pipe) && in_pipe))
			return true;
	}
	return false;
}

static bool can_anybody_reply(const struct clients *all)
{
	const struct ends *ends = &all->cluster->router.ends;

	return all->children->up || ends->nodes > ends->here || all->run->options->cluster.restart;
}

static bool is_drained(const struct client *c)
{
	const struct cluster *cluster = c->all->cluster;
	const struct traffic *traffic = cluster->network.traffic;

	if (c->port.queue.len || traffic_clients_under_way(traffic) || cluster->handshake.held.len)
		return false;
	if (cluster->router.filter.end)
		return !traffic->queue.count;
	if (!can_anybody_reply(c->all))
		return true;
	return c->port.end.replies >= c->port.end.requests && !(is_stdio(c) && has_unread_lines(c->all->ports));
}

/* Like any filter, netfault waits for stdout without a limit.  Without nodes, it also waits for the lines in flight. */
static bool drains_without_limit(const struct client *c)
{
	return c->all->cluster->router.filter.end || (is_stdio(c) && c->port.queue.len);
}

static void on_drain_check(void *client)
{
	struct client *c = client;
	const struct router_end *end = &c->port.end;
	const uint64_t now_ms = uv_now(c->all->ports->loop), drain_ms = c->all->run->options->drain_ms;
	const bool in_time = now_ms < c->drain_ends_ms || !c->drain_late;

	/* The time counts only once the nodes have received the held requests. */
	if (c->all->cluster->handshake.held.len) {
		c->drain_ends_ms = now_ms + drain_ms;
		return;
	}
	/* If netfault itself was stalled, replies may have arrived in time.  They are read before the next check. */
	c->drain_late = now_ms >= c->drain_ends_ms;
	if (!is_drained(c) && (in_time || drains_without_limit(c)))
		return;
	/* Another client may have retried with success, under a new msg_id or on a new connection. */
	if (is_stdio(c) && end->requests > end->replies)
		warn("stdin: %ju of %ju requests have no answer after %ju ms", (uintmax_t)(end->requests - end->replies),
		     (uintmax_t)end->requests, (uintmax_t)drain_ms);
	client_close(c);
}

void client_drain(struct client *c)
{
	uv_loop_t *loop = c->all->ports->loop;

	watch_free(&c->port.io.in);
	if (is_drained(c)) {
		client_close(c);
		return;
	}
	timer_set(&c->drain, loop, DRAIN_CHECK_MS, true, on_drain_check, c);
	c->drain_ends_ms = uv_now(loop) + c->all->run->options->drain_ms;
}

void client_end_turn(struct port *p)
{
	struct client *c = client_of(p);

	if (!c->gone && (p->broken || (!p->io.in && is_drained(c))))
		client_close(c);
	if (c->gone && !p->dirty)
		client_free(c);
}
