/* intake: see intake.h */
#include "cmd/netfault/realtime/port/intake.h"
#include "cmd/netfault/realtime/port/ports.h"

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
static bool is_node_catching_up(const struct ports *all)
{
	const struct port *p;

	LINKED_EACH(p, &all->nodes, link) {
		if (is_long_backlog(&all->budget, p->account.charged[BUDGET_BACKLOG]) && !p->is_paused &&
		    uv_now(all->loop) - p->full_ms < WAIT_MS_MAX)
			return true;
	}
	return false;
}

static bool has_sender(const struct ports *all)
{
	return all->intake.sender && uv_now(all->loop) < all->intake.turn_ends_ms;
}

/* Returns false if the port must wait. */
static bool take_turn(struct ports *all, const struct port *p)
{
	if (has_sender(all) || is_node_catching_up(all))
		return false;
	all->intake.sender = p;
	all->intake.turn_ends_ms = uv_now(all->loop) + TURN_MS;
	return true;
}

static bool is_overdue(const struct port *p)
{
	return p->ticket.deadline_ms && uv_now(p->all->loop) >= p->ticket.deadline_ms;
}

static void start_waiting(struct port *p)
{
	watch_for(p->io.in, 0);
	if (!p->ticket.is_waiting)
		linked_queue_append(&p->all->intake.waiting, &p->ticket.link);
	p->ticket.is_waiting = true;
	if (!p->ticket.deadline_ms)
		p->ticket.deadline_ms = uv_now(p->all->loop) + WAIT_MS_MAX;
}

static void stop_waiting(struct port *p)
{
	if (!p->ticket.is_waiting)
		return;
	linked_queue_remove(&p->all->intake.waiting, &p->ticket.link);
	p->ticket.is_waiting = false;
	if (p->io.in)
		watch_for(p->io.in, UV_READABLE);
}

size_t intake_read_bytes(struct port *p)
{
	struct ports *all = p->all;

	if (!is_memory_short(&all->budget) || !is_accepted_client(&p->end) || is_overdue(p) ||
	    (all->intake.sender == p && has_sender(all)))
		return PORT_READ_BYTES;
	if (p->partial.len < SHORT_BYTES)
		return SHORT_BYTES;
	if (!all->intake.waiting.first && take_turn(all, p))
		return PORT_READ_BYTES;
	start_waiting(p);
	return 0;
}

void intake_end_line(struct port *p)
{
	stop_waiting(p);
	p->ticket.deadline_ms = 0;
	if (p->all->intake.sender == p)
		p->all->intake.sender = nullptr;
}

void intake_resume(struct ports *all)
{
	struct intake *in = &all->intake;

	while (in->waiting.first) {
		struct port *p = LINKED_FIRST(&in->waiting, struct port, ticket.link);

		if (is_memory_short(&all->budget) && !is_overdue(p) && !take_turn(all, p))
			break;
		stop_waiting(p);
	}
	/* The timer only causes another turn of the loop. */
	if (in->waiting.first && !in->timer)
		timer_set(&in->timer, all->loop, CHECK_MS, false, nullptr, nullptr);
}
