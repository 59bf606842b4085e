/* budget: see budget.h */
#include "cmd/netfault/realtime/port/budget.h"
#include "lib/base/os/allocator.h"
#include "lib/base/os/headroom.h"
#include "lib/base/os/memory_limit.h"
#include "cmd/netfault/realtime/port/ports.h"

enum {
	MIB = 1 << 20,
	UNFINISHED_QUEUES = 4, UNFINISHED_BYTES_MIN = 64 * MIB, /* in multiples of --queue, and a minimum */
	UNREAD_QUEUES = 16,
	CLIENTS_BYTES_MIN = 20 * MIB, BACKLOG_BYTES_MIN = 12 * MIB,
	SHORT_CLIENTS_BYTES = 6 * MIB,  /* without headroom; a value of kv-redis still fits */
	BUFFERS_BYTES_MIN = 36 * MIB,
	PROCESS_BYTES = 6 * MIB,        /* besides the buffers */
	AMPLE_BYTES = 1 << 30,          /* with such buffers, the memory that malloc retains does not matter */
	DELAYED_OVERHEAD_BYTES = 128,   /* per line: its header, its rounding and its place in the queue */
};

/* --- The limits --- */

/* Without nodes, the rest is for the copies of a long line while it is routed. */
static size_t buffers_bytes(uint64_t limit, size_t nodes)
{
	return later(nodes ? limit / 8 : limit / 8 * 3, BUFFERS_BYTES_MIN);
}

static uint64_t node_bytes(uint64_t limit, size_t nodes)
{
	uint64_t shared = memory_limit_with_children().bytes, own = earlier(buffers_bytes(limit, nodes) + PROCESS_BYTES, shared / 2);

	return later((shared - own) / later(nodes, 1), 1);
}

static void follow_memory(struct ports *all, size_t buffers)
{
	struct budget *b = &all->budget;
	struct traffic_options *traffic = &all->router->traffic->options;

	b->limit[BUDGET_CLIENTS] = b->clients_bytes_max = later(buffers / 2, CLIENTS_BYTES_MIN);
	b->limit[BUDGET_BACKLOG] = later(buffers / 5, BACKLOG_BYTES_MIN);
	b->limit[BUDGET_PEER_LINES] = later(buffers / 4, 2 * BUDGET_LINE_ROOM + 2 * MIB);
	b->in_flight_bytes = later(buffers / 4, BUDGET_LINE_ROOM);
	b->crowd_bytes = least(b->crowd_bytes, b->in_flight_bytes / 4);
	traffic->bytes_max = least(traffic->bytes_max, b->in_flight_bytes);
	traffic->overhead_bytes = DELAYED_OVERHEAD_BYTES;
	/* A large buffer then grows by remapping, so its old and new memory never exist together. */
	if (buffers < AMPLE_BYTES)
		allocator_stay_small(MIB);
}

void budget_open(struct ports *all)
{
	const struct net_options *o = all->run->options;
	struct budget *b = &all->budget;
	uint64_t limit = memory_limit().bytes;

	for (enum budget_use use = 0; use < BUDGET_USES; use++)
		b->limit[use] = SIZE_MAX;
	b->limit[BUDGET_UNFINISHED] = later(UNFINISHED_QUEUES * o->queue_bytes_max, UNFINISHED_BYTES_MIN);
	b->limit[BUDGET_UNREAD] = UNREAD_QUEUES * o->queue_bytes_max;
	b->in_flight_bytes = b->clients_bytes_max = SIZE_MAX;
	b->node_bytes = node_bytes(limit, o->topology.nodes);
	b->crowd_bytes = o->queue_bytes_max / 2;
	if (o->real_time.supervise && o->topology.nodes == 1)
		headroom_create(b->node_bytes);
	if (o->real_time.has_queue)
		return;
	follow_memory(all, buffers_bytes(limit, o->topology.nodes));
	send_buffers_open(&all->send_buffers, limit);
}

void budget_follow_headroom(struct budget *b, enum access access, size_t growth)
{
	b->limit[BUDGET_CLIENTS] = b->clients_bytes_max;
	if (access == ACCESS_CLIENTS && !headroom_admits(HEADROOM_DATA, growth))
		b->limit[BUDGET_CLIENTS] = later(b->used[BUDGET_CLIENTS], headroom_assured(SHORT_CLIENTS_BYTES));
}

/* --- Counting --- */

static size_t capacity(const struct budget *b, const struct buf *buf)
{
	return buf == b->growing ? b->growing_room : buf->room;
}

static void charge(struct port *p, enum budget_use use, size_t bytes)
{
	p->all->budget.used[use] += bytes - p->account.charged[use];
	p->account.charged[use] = bytes;
}

void budget_update(struct port *p)
{
	const struct budget *b = &p->all->budget;
	size_t unfinished = p->end.access ? capacity(b, &p->partial) : 0;
	size_t extra = p->io.out && !p->dismissed ? p->account.extra_bytes : 0;

	p->account.longest = least(p->account.longest, p->queue.len);
	charge(p, BUDGET_UNFINISHED, unfinished);
	if (p->kind->is_accepted)
		charge(p, BUDGET_UNREAD, p->queue.len);
	if (is_accepted_client(&p->end)) {
		charge(p, BUDGET_CLIENTS, unfinished + capacity(b, &p->queue) + extra);
	} else {
		charge(p, BUDGET_CLIENTS, 0);   /* the node of a hub starts as a client */
		charge(p, BUDGET_PEER_LINES, unfinished);
		charge(p, BUDGET_BACKLOG, p->queue.len - p->account.longest);
	}
}

/*
 * Dynamic thresholds (Choudhury and Hahne, 1998): a queue may hold a multiple of the free memory.  So queues that are
 * not read always leave room for the others.  The lines of clients are dropped before those of the cluster.
 */
bool budget_admits(const struct port *to, const struct router_end *from)
{
	const struct budget *b = &to->all->budget;
	size_t backlog = to->account.charged[BUDGET_BACKLOG], limit = b->limit[BUDGET_BACKLOG];

	if (backlog < PORT_READ_BYTES)
		return true;
	return backlog / (from && is_accepted_client(from) ? 2 : 8) < limit - least(b->used[BUDGET_BACKLOG], limit);
}
