/* backpressure: see backpressure.h */
#include "cmd/netfault/realtime/port/backpressure.h"

#include <assert.h>

static bool has_short_queue(const struct port *p)
{
	return p->queue.len <= p->all->hold_bytes / 2;
}

static void resume(struct port *client)
{
	if (client->io.in)
		watch_for(client->io.in, UV_READABLE);
}

void backpressure_forget(struct port *client)
{
	if (client->held_by)
		linked_list_remove(&client->held_link);
	client->held_by = nullptr;
}

void backpressure_hold(struct port *client, struct port *receiver)
{
	assert(client->end.role == ROUTER_CLIENT);
	backpressure_forget(client);
	client->held_by = receiver;
	linked_list_prepend(&receiver->held, &client->held_link);
}

bool backpressure_may_read(struct port *client)
{
	struct ports *all = client->all;

	if (client->queue.len > all->hold_bytes)
		backpressure_hold(client, client);
	if (all->router->traffic->bytes > all->budget.crowd_bytes)
		all->crowded = true;
	if (client->held_by && has_short_queue(client->held_by)) {
		backpressure_forget(client);
		return true;
	}
	if (client->held_by)
		client->held_by->holds = true;
	else if (!all->crowded)
		return true;
	watch_for(client->io.in, 0);
	return false;
}

void backpressure_relax(struct port *p)
{
	struct port *client;

	if (!p->holds || !has_short_queue(p))
		return;
	p->holds = false;
	LINKED_EACH(client, &p->held, held_link)
		resume(client);
}

void backpressure_release(struct port *p)
{
	p->holds = false;
	for (struct port *client; (client = LINKED_FIRST(&p->held, struct port, held_link));) {
		backpressure_forget(client);
		resume(client);
	}
}

void backpressure_relax_crowd(struct ports *all)
{
	struct port *client;

	if (!all->crowded || all->router->traffic->bytes > all->budget.crowd_bytes / 2)
		return;
	all->crowded = false;
	LINKED_EACH(client, &all->clients, link)
		resume(client);
}
