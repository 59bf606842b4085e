/* budget: see budget.h */
#include "lib/netfault/realtime/port/budget.h"
#include "lib/base/os/allocator.h"
#include "lib/base/os/memory_limit.h"
#include "lib/netfault/realtime/inside.h"
#include "lib/netfault/realtime/ends/restricted.h"

enum {
	MIB = 1 << 20,
	UNFINISHED_QUEUES = 4, UNFINISHED_BYTES_MIN = 64 * MIB, /* in multiples of --queue, and a minimum */
	UNREAD_QUEUES = 16,
	LINE_ROOM = WIRE_LINE_BYTES_MAX + 2 * NET_READ_BYTES,   /* suffices for any one line */
	CLIENTS_BYTES_MIN = 20 * MIB, BACKLOG_BYTES_MIN = 12 * MIB,
	BUFFERS_BYTES_MIN = 36 * MIB,
	PROCESS_BYTES = 6 * MIB,        /* besides the buffers */
	AMPLE_BYTES = 1 << 30,          /* with such buffers, the memory that malloc retains does not matter */
	DELAYED_OVERHEAD_BYTES = 128,   /* per line: its header, its rounding and its place in the queue */
	FIRST_ROOM = 256,
	STALLED_MS = 2000, WARN_EVERY_MS = 60000,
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

static void follow_memory(struct net *n, size_t buffers)
{
	struct budget *b = &n->budget;
	struct traffic_options *traffic = &n->cluster.network.traffic->options;

	b->limit[BUDGET_CLIENTS] = later(buffers / 2, CLIENTS_BYTES_MIN);
	b->limit[BUDGET_BACKLOG] = later(buffers / 5, BACKLOG_BYTES_MIN);
	b->limit[BUDGET_PEER_LINES] = later(buffers / 4, 2 * LINE_ROOM + 2 * MIB);
	b->in_flight_bytes = later(buffers / 4, LINE_ROOM);
	n->crowd_bytes = least(n->crowd_bytes, b->in_flight_bytes / 4);
	n->cluster.handshake.held_bytes_max = least(n->cluster.handshake.held_bytes_max, b->limit[BUDGET_BACKLOG] / 2);
	traffic->bytes_max = least(traffic->bytes_max, b->in_flight_bytes);
	traffic->overhead_bytes = DELAYED_OVERHEAD_BYTES;
	/* A large buffer then grows by remapping, so its old and new memory never exist together. */
	if (buffers < AMPLE_BYTES)
		allocator_stay_small(MIB);
}

void budget_open(struct net *n)
{
	const struct net_options *o = n->options;
	struct budget *b = &n->budget;
	uint64_t limit = memory_limit().bytes;

	for (enum budget_use use = 0; use < BUDGET_USES; use++)
		b->limit[use] = SIZE_MAX;
	b->limit[BUDGET_UNFINISHED] = later(UNFINISHED_QUEUES * o->queue_bytes_max, UNFINISHED_BYTES_MIN);
	b->limit[BUDGET_UNREAD] = UNREAD_QUEUES * o->queue_bytes_max;
	b->in_flight_bytes = SIZE_MAX;
	b->node_bytes = node_bytes(limit, o->topology.nodes);
	n->crowd_bytes = o->queue_bytes_max / 2;
	if (o->real_time.has_queue)
		return;
	follow_memory(n, buffers_bytes(limit, o->topology.nodes));
	send_buffers_open(&n->send_buffers, limit);
}

/* --- Counting --- */

static size_t capacity(const struct budget *b, const struct buf *buf)
{
	return buf == b->growing ? b->growing_room : buf->room;
}

static void charge(struct port *p, enum budget_use use, size_t bytes)
{
	p->net->budget.used[use] += bytes - p->account.charged[use];
	p->account.charged[use] = bytes;
}

void budget_update(struct port *p)
{
	const struct budget *b = &p->net->budget;
	size_t unfinished = p->end.access ? capacity(b, &p->partial) : 0;

	p->account.longest = least(p->account.longest, p->queue.len);
	charge(p, BUDGET_UNFINISHED, unfinished);
	if (p->listener)
		charge(p, BUDGET_UNREAD, p->queue.len);
	if (port_is_accepted_client(p)) {
		charge(p, BUDGET_CLIENTS, unfinished + capacity(b, &p->queue) + restricted_bytes(p));
	} else {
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
	const struct budget *b = &to->net->budget;
	size_t backlog = to->account.charged[BUDGET_BACKLOG], limit = b->limit[BUDGET_BACKLOG];

	if (backlog < NET_READ_BYTES)
		return true;
	return backlog / (from && from->access && from->access != ACCESS_PEERS ? 2 : 8) < limit - least(b->used[BUDGET_BACKLOG], limit);
}

/* --- Making room --- */

static void shrink(const struct budget *b, struct buf *buf)
{
	if (buf == b->growing)
		return;
	if (!buf->len)
		buf_release(buf);
	else if (buf->len < buf->room / 2)
		buf_resize(buf, buf->len);
}

/* Returns the connection after `p`, or the first for NULL.  The accepted ones come first, and then the peers. */
static struct port *next_connection(const struct net *n, const struct port *p, size_t *peer)
{
	struct port *next = p ? p->next : n->clients;

	if (next && !next->account.holder)      /* stdin */
		next = next->next;
	if (!next && *peer < n->peers)
		next = &n->peer[(*peer)++]->port;
	return next;
}

#define EACH_CONNECTION(p, n, peer) for ((peer) = 0, (p) = NULL; ((p) = next_connection(n, p, &(peer))); )

static uint64_t last_progress_ms(const struct port *p)
{
	return earlier(p->full ? p->full_ms : uv_now(&p->net->loop), p->partial.len ? p->pace_ms : UINT64_MAX);
}

/* Returns the connection's bytes, or 0 if it has made progress within `stalled_ms`. */
static size_t weight(const struct port *p, enum budget_use use, uint64_t stalled_ms)
{
	return p->dismissed || uv_now(&p->net->loop) - last_progress_ms(p) < stalled_ms ? 0 : p->account.charged[use];
}

static const struct budget_holder *largest_holder(const struct net *n, enum budget_use use, uint64_t stalled_ms)
{
	const struct budget_holder *largest = NULL;
	struct port *p;
	size_t peer;

	EACH_CONNECTION(p, n, peer)
		p->account.holder->bytes = p->account.holder->connections = 0;
	EACH_CONNECTION(p, n, peer) {
		struct budget_holder *h = p->account.holder;
		size_t bytes = weight(p, use, stalled_ms);

		h->bytes += bytes;
		h->connections += bytes > 0;
		if (h->bytes > (largest ? largest->bytes : 0))
			largest = h;
	}
	return largest;
}

/* Returns the largest holder's slowest connection, or NULL.  One with less than half its holder's average is not the cause. */
static struct port *choose_among(const struct net *n, enum budget_use use, uint64_t stalled_ms)
{
	const struct budget_holder *h = largest_holder(n, use, stalled_ms);
	struct port *p, *slowest = NULL;
	size_t peer;

	EACH_CONNECTION(p, n, peer)
		if (p->account.holder == h && weight(p, use, stalled_ms) > h->bytes / h->connections / 2 &&
		    (!slowest || last_progress_ms(p) < last_progress_ms(slowest)))
			slowest = p;
	return slowest;
}

/* One long line can make its client the largest holder.  Stalled connections must not block such lines for ever. */
static struct port *choose(const struct net *n, enum budget_use use)
{
	const struct buf *growing = n->budget.growing;
	struct port *p = choose_among(n, use, 0), *stalled = NULL;
	bool is_one_line = p && (growing == &p->partial || (growing == &p->queue && !p->queue.len));

	if (is_one_line && n->budget.growing_room > p->account.holder->bytes / 2)
		stalled = choose_among(n, use, STALLED_MS);
	return stalled ? stalled : p;
}

static void close_for_memory(struct port *p, enum budget_use use)
{
	struct budget_holder *h = p->account.holder;
	uint64_t now = uv_now(&p->net->loop);

	h->closed++;
	if (now >= h->warn_ms) {
		h->warn_ms = now + WARN_EVERY_MS;
		warn("%s: closed a connection (%ju so far): the buffers of %s have reached their memory limit of %zu MiB, and it "
		     "holds the most", p->end.label, (uintmax_t)h->closed, use == BUDGET_CLIENTS ? "clients" : "peers",
		     p->net->budget.limit[use] / MIB);
	}
	bounds_dismiss(p, CLOSED_MEMORY, NULL);
}

static void close_connection(struct port *p, enum budget_use use)
{
	port_lose_queue(p, LOSS_QUEUE);
	buf_release(&p->queue);
	if (p->net->budget.growing == &p->queue || p->net->budget.growing == &p->partial)
		p->net->budget.growing = NULL;
	if (use == BUDGET_UNFINISHED)
		bounds_dismiss(p, CLOSED_SLOW, "too many lines are incomplete, and it is the slowest sender");
	else if (use == BUDGET_UNREAD)
		bounds_dismiss(p, CLOSED_UNREAD, "the output queues are full, and it has not read for the longest time");
	else
		close_for_memory(p, use);
}

/* It frees more than necessary, because each call visits all connections. */
static void make_room(struct net *n, enum budget_use use)
{
	struct budget *b = &n->budget;
	size_t goal = b->limit[use] - b->limit[use] / 32, peer;
	struct port *p;

	EACH_CONNECTION(p, n, peer) {
		shrink(b, &p->partial);
		shrink(b, &p->queue);
		budget_update(p);
	}
	while (b->used[use] > goal && (p = choose(n, use)))
		close_connection(p, use);
}

void budget_enforce(struct port *p)
{
	const struct budget *b = &p->net->budget;

	budget_update(p);
	for (enum budget_use use = 0; use < BUDGET_USES; use++)
		if (b->used[use] > b->limit[use] && use != BUDGET_BACKLOG && p->account.charged[use])
			make_room(p->net, use);
}

/* Small buffers double.  A fifth of a large one stays free, or its bytes would be moved too often. */
static size_t next_room(const struct buf *buf, size_t need)
{
	size_t room = later(need + later(need / 4, least(need, MIB)), FIRST_ROOM);

	if (need < LINE_ROOM - NET_READ_BYTES / 2)
		room = least(room, LINE_ROOM);
	return later(room, buf->room);
}

bool budget_append(struct port *p, struct buf *buf, const char *bytes, size_t len)
{
	struct budget *b = &p->net->budget;
	bool must_grow = buf->room - buf->start - buf->len < len;

	if (must_grow) {
		b->growing = buf;
		b->growing_room = next_room(buf, buf->len + len);
		budget_enforce(p);
		b->growing = NULL;
	}
	if (p->dismissed) {
		budget_update(p);
		return false;
	}
	if (must_grow)
		buf_resize(buf, b->growing_room);
	buf_add(buf, bytes, len);
	if (buf == &p->queue)
		p->account.longest = later(p->account.longest, len);
	budget_update(p);
	if (b->used[BUDGET_UNREAD] > b->limit[BUDGET_UNREAD])
		make_room(p->net, BUDGET_UNREAD);
	return !p->dismissed;
}
