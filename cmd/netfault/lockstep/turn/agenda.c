/* agenda: see agenda.h */
#include "cmd/netfault/lockstep/turn/agenda.h"

#include <assert.h>

enum { KEEP_BYTES = 1 << 20 };

/* Precedes each line in `arrived`. */
struct arrival {
	const struct process *to;
	uint64_t starts;
	uint32_t len, hops;
};

void agenda_open(struct agenda *a, const struct processes *all, const struct input *input)
{
	*a = (struct agenda){ .cluster = all->cluster, .input = input, .until_ns = all->run->options->until_ns };
	timetable_init(&a->timetable, all->count);
}

void agenda_close(struct agenda *a)
{
	buf_release(&a->arrived);
	timetable_release(&a->timetable);
}

void agenda_push_line(struct agenda *a, const struct process *to, const char *line, size_t len, uint32_t hops)
{
	const struct arrival head = { .to = to, .starts = to->starts, .len = (uint32_t)len, .hops = hops };

	buf_add(&a->arrived, &head, sizeof(head));
	buf_add(&a->arrived, line, len);
}

const struct process *agenda_pop_line(struct agenda *a, struct buf *line, uint32_t *hops)
{
	struct arrival head;

	assert(a->arrived.len > sizeof(head));
	memcpy(&head, a->arrived.at, sizeof(head));
	*hops = head.hops;
	buf_clear(line, KEEP_BYTES);
	buf_add(line, a->arrived.at + sizeof(head), head.len);
	buf_drop(&a->arrived, sizeof(head) + head.len);
	if (!a->arrived.len)
		buf_clear(&a->arrived, KEEP_BYTES);
	return head.to->starts == head.starts ? head.to : nullptr;
}

uint64_t agenda_horizon(const struct agenda *a)
{
	const struct cluster *c = a->cluster;
	uint64_t ns = c->run->now_ns;

	if (a->arrived.len)
		return ns;
	ns = earlier(ns + PROCESS_SLICE_NS, a->until_ns);
	ns = earlier(ns, agenda_next_input(a));
	ns = earlier(ns, traffic_next(c->network.traffic));
	ns = earlier(ns, faults_deadline(&c->faults));
	return earlier(ns, cluster_deadline(c));
}
