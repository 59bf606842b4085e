/* reclaim: see reclaim.h */
#include "cmd/netfault/realtime/port/reclaim.h"
#include "lib/base/os/headroom.h"
#include "cmd/netfault/realtime/port/bounds.h"

enum { MIB = 1 << 20, FIRST_ROOM = 256, STALLED_MS = 2000, WARN_EVERY_MS = 60000 };

static void shrink(const struct budget *b, struct buf *buf)
{
	if (buf == b->growing)
		return;
	if (!buf->len)
		buf_release(buf);
	else if (buf->len < buf->room / 2)
		buf_resize(buf, buf->len);
}

/* Returns the connection after `p`, or the first for nullptr.  The accepted ones come first, and then the peers. */
static struct port *next_connection(const struct ports *all, struct port *p)
{
	struct port *next = p ? LINKED_NEXT(p, link) : LINKED_FIRST(&all->clients, struct port, link);

	if (next && !next->account.holder)      /* stdin */
		next = LINKED_NEXT(next, link);
	if (!next && (!p || p->kind->is_accepted))
		next = LINKED_FIRST(&all->peers, struct port, link);
	return next;
}

#define EACH_CONNECTION(p, all) for ((p) = nullptr; ((p) = next_connection(all, p)); )

static uint64_t last_progress_ms(const struct port *p)
{
	return earlier(p->full ? p->full_ms : uv_now(p->all->loop), p->partial.len ? p->pace_ms : UINT64_MAX);
}

/* Returns the connection's bytes, or 0 if it has made progress within `stalled_ms`. */
static size_t weight(const struct port *p, enum budget_use use, uint64_t stalled_ms)
{
	return p->dismissed || uv_now(p->all->loop) - last_progress_ms(p) < stalled_ms ? 0 : p->account.charged[use];
}

static const struct budget_holder *largest_holder(const struct ports *all, enum budget_use use, uint64_t stalled_ms)
{
	const struct budget_holder *largest = nullptr;
	struct port *p;

	EACH_CONNECTION(p, all)
		p->account.holder->bytes = p->account.holder->connections = 0;
	EACH_CONNECTION(p, all) {
		struct budget_holder *h = p->account.holder;
		size_t bytes = weight(p, use, stalled_ms);

		h->bytes += bytes;
		h->connections += bytes > 0;
		if (h->bytes > (largest ? largest->bytes : 0))
			largest = h;
	}
	return largest;
}

/* Returns the largest holder's slowest connection, or nullptr.  One with less than half its holder's average is not the cause. */
static struct port *choose_among(const struct ports *all, enum budget_use use, uint64_t stalled_ms)
{
	const struct budget_holder *h = largest_holder(all, use, stalled_ms);
	struct port *p, *slowest = nullptr;

	EACH_CONNECTION(p, all)
		if (p->account.holder == h && weight(p, use, stalled_ms) > h->bytes / h->connections / 2 &&
		    (!slowest || last_progress_ms(p) < last_progress_ms(slowest)))
			slowest = p;
	return slowest;
}

/* One long line can make its client the largest holder.  Stalled connections must not block such lines for ever. */
static struct port *choose(const struct ports *all, enum budget_use use)
{
	const struct buf *growing = all->budget.growing;
	struct port *p = choose_among(all, use, 0), *stalled = nullptr;
	bool is_one_line = p && (growing == &p->partial || (growing == &p->queue && !p->queue.len));

	if (is_one_line && all->budget.growing_room > p->account.holder->bytes / 2)
		stalled = choose_among(all, use, STALLED_MS);
	return stalled ? stalled : p;
}

static void close_for_memory(struct port *p, enum budget_use use)
{
	struct budget_holder *h = p->account.holder;
	uint64_t now = uv_now(p->all->loop);

	h->closed++;
	if (now >= h->warn_ms) {
		h->warn_ms = now + WARN_EVERY_MS;
		warn("%s: closed a connection (%ju so far): the buffers of %s have reached their memory limit of %zu MiB, and it "
		     "holds the most", p->end.label, (uintmax_t)h->closed, use == BUDGET_CLIENTS ? "clients" : "peers",
		     p->all->budget.limit[use] / MIB);
	}
	bounds_dismiss(p, CLOSED_MEMORY, nullptr);
}

static void close_connection(struct port *p, enum budget_use use)
{
	port_lose_queue(p, LOSS_QUEUE);
	buf_release(&p->queue);
	if (p->all->budget.growing == &p->queue || p->all->budget.growing == &p->partial)
		p->all->budget.growing = nullptr;
	if (use == BUDGET_UNFINISHED)
		bounds_dismiss(p, CLOSED_SLOW, "too many lines are incomplete, and it is the slowest sender");
	else if (use == BUDGET_UNREAD)
		bounds_dismiss(p, CLOSED_UNREAD, "the output queues are full, and it has not read for the longest time");
	else
		close_for_memory(p, use);
}

/* It frees more than necessary, because each call visits all connections. */
static void make_room(struct ports *all, enum budget_use use)
{
	struct budget *b = &all->budget;
	size_t goal = b->limit[use] - b->limit[use] / 32, before = b->used[use];
	struct port *p;

	EACH_CONNECTION(p, all) {
		shrink(b, &p->partial);
		shrink(b, &p->queue);
		budget_update(p);
	}
	while (b->used[use] > goal && (p = choose(all, use)))
		close_connection(p, use);
	headroom_note_freed(before - least(b->used[use], before));
}

void reclaim_enforce(struct port *p)
{
	const struct budget *b = &p->all->budget;

	budget_update(p);
	for (enum budget_use use = 0; use < BUDGET_USES; use++)
		if (b->used[use] > b->limit[use] && use != BUDGET_BACKLOG && p->account.charged[use])
			make_room(p->all, use);
}

/* Small buffers double.  A fifth of a large one stays free, or its bytes would be moved too often. */
static size_t next_room(const struct buf *buf, size_t need)
{
	size_t room = later(need + later(need / 4, least(need, MIB)), FIRST_ROOM);

	if (need < BUDGET_LINE_ROOM - PORT_READ_BYTES / 2)
		room = least(room, BUDGET_LINE_ROOM);
	return later(room, buf->room);
}

bool reclaim_append(struct port *p, struct buf *buf, const char *bytes, size_t len)
{
	struct budget *b = &p->all->budget;
	bool must_grow = buf->room - buf->start - buf->len < len;

	if (must_grow) {
		b->growing = buf;
		b->growing_room = next_room(buf, buf->len + len);
		if (is_accepted_client(&p->end))
			budget_follow_headroom(b, p->end.access, b->growing_room - buf->room);
		reclaim_enforce(p);
		b->growing = nullptr;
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
		make_room(p->all, BUDGET_UNREAD);
	return !p->dismissed;
}
