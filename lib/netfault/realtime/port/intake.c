/* intake: see intake.h */
#include "lib/netfault/realtime/port/intake.h"
#include "lib/netfault/realtime/inside.h"

enum {
	SHORT_BYTES = 16 << 10,
	TURN_MS = 100, WAIT_MS_MAX = 1500, CHECK_MS = 10,
};

static bool is_long_backlog(const struct budget *b, size_t bytes)
{
	return bytes > b->limit[BUDGET_BACKLOG] / 4;
}

static bool is_memory_short(const struct budget *b)
{
	return b->used[BUDGET_CLIENTS] > b->limit[BUDGET_CLIENTS] / 4 || is_long_backlog(b, b->used[BUDGET_BACKLOG]);
}

/* Nobody waits for a node that has stopped reading. */
static bool is_node_catching_up(const struct net *n)
{
	for (size_t i = 0; i < n->children; i++) {
		const struct port *p = &n->child[i].port;

		if (is_long_backlog(&n->budget, p->account.charged[BUDGET_BACKLOG]) && !n->child[i].paused &&
		    uv_now(&n->loop) - p->full_ms < WAIT_MS_MAX)
			return true;
	}
	return false;
}

static bool has_sender(const struct net *n)
{
	return n->intake.sender && uv_now(&n->loop) < n->intake.turn_ends_ms;
}

/* Returns false if the port must wait. */
static bool take_turn(struct net *n, const struct port *p)
{
	if (has_sender(n) || is_node_catching_up(n))
		return false;
	n->intake.sender = p;
	n->intake.turn_ends_ms = uv_now(&n->loop) + TURN_MS;
	return true;
}

static bool is_overdue(const struct port *p)
{
	return p->ticket.deadline_ms && uv_now(&p->net->loop) >= p->ticket.deadline_ms;
}

static void start_waiting(struct port *p)
{
	watch_for(p->in, 0);
	if (!p->ticket.is_waiting)
		linked_queue_append(&p->net->intake.waiting, &p->ticket.link);
	p->ticket.is_waiting = true;
	if (!p->ticket.deadline_ms)
		p->ticket.deadline_ms = uv_now(&p->net->loop) + WAIT_MS_MAX;
}

static void stop_waiting(struct port *p)
{
	if (!p->ticket.is_waiting)
		return;
	linked_queue_remove(&p->net->intake.waiting, &p->ticket.link);
	p->ticket.is_waiting = false;
	if (p->in)
		watch_for(p->in, UV_READABLE);
}

size_t intake_read_bytes(struct port *p)
{
	struct net *n = p->net;

	if (!is_memory_short(&n->budget) || !port_is_accepted_client(p) || is_overdue(p) || (n->intake.sender == p && has_sender(n)))
		return NET_READ_BYTES;
	if (p->partial.len < SHORT_BYTES)
		return SHORT_BYTES;
	if (!n->intake.waiting.first && take_turn(n, p))
		return NET_READ_BYTES;
	start_waiting(p);
	return 0;
}

void intake_end_line(struct port *p)
{
	stop_waiting(p);
	p->ticket.deadline_ms = 0;
	if (p->net->intake.sender == p)
		p->net->intake.sender = NULL;
}

void intake_resume(struct net *n)
{
	struct intake *in = &n->intake;

	while (in->waiting.first) {
		struct port *p = LINKED_FIRST(&in->waiting, struct port, ticket.link);

		if (is_memory_short(&n->budget) && !is_overdue(p) && !take_turn(n, p))
			break;
		stop_waiting(p);
	}
	/* The timer only causes another turn of the loop. */
	if (in->waiting.first && !in->timer)
		timer_set(&in->timer, &n->loop, CHECK_MS, false, NULL, NULL);
}
