/* ports: see ports.h */
#include "cmd/netfault/realtime/port/ports.h"

#include <assert.h>

enum { HOLD_BYTES_MAX = 1 << 20 };

void ports_open(struct ports *all, struct router *router, uv_loop_t *loop)
{
	all->run = router->run;
	all->router = router;
	all->loop = loop;
	all->hold_bytes = least(all->run->options->queue_bytes_max / 2, HOLD_BYTES_MAX);
	budget_open(all);
	all->descriptors = net_raise_descriptor_limit();
	all->closer.loop = loop;
	negotiations_open(&all->negotiations, loop, &all->run->options->real_time.tls);
}

void ports_close(struct ports *all)
{
	assert(!all->clients.first);
	assert(!all->intake.waiting.first);
	for (enum budget_use use = 0; use < BUDGET_USES; use++)
		assert(!all->budget.used[use]);
	timer_free(&all->intake.timer);
	closer_finish(&all->closer);
	negotiations_close(&all->negotiations);
}

void port_set_kind(struct port *p, const struct port_kind *kind)
{
	p->kind = kind;
	p->end.ops = &kind->end;
}

void port_init(struct port *p, struct ports *all, const struct port_kind *kind, struct router_end end)
{
	p->end = end;
	p->all = all;
	port_set_kind(p, kind);
}

void port_touch(struct port *p)
{
	if (p->dirty)
		return;
	p->dirty = true;
	p->next_dirty = p->all->dirty;
	p->all->dirty = p;
}

void ports_touch_clients(struct ports *all)
{
	struct port *p;

	LINKED_EACH(p, &all->clients, link)
		port_touch(p);
}

void port_lose_queue(const struct port *p, enum router_loss why)
{
	for (size_t i = 0; i < p->queue.len; i++)
		p->all->router->losses.count[why] += p->queue.at[i] == '\n';
}
