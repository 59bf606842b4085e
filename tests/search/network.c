/* Virtual time, and the lines on their way between nodes. */
#include "lib/base/err.h"
#include "tests/search/world.h"

#include <stdlib.h>

struct timer {
	uint64_t at_ns, number;
	timer_fn *fn;
	void *arg;
};

struct line {
	struct node *to;
	size_t len;
	char text[];
};

static struct link { uint64_t dice, cut_ns, held_ns; } links[NODES][NODES];
static struct timer *heap;
static size_t timers, timer_room;

/* --- Time --- */

static bool is_earlier(const struct timer *a, const struct timer *b)
{
	return a->at_ns != b->at_ns ? a->at_ns < b->at_ns : a->number < b->number;
}

void after(uint64_t delay_ns, timer_fn *fn, void *arg)
{
	static uint64_t number;
	struct timer timer = { world.now_ns + delay_ns, number++, fn, arg };
	size_t i = timers;

	heap = must_grow(heap, &timer_room, timers++, sizeof(*heap));
	for (; i && is_earlier(&timer, &heap[(i - 1) / 2]); i = (i - 1) / 2)
		heap[i] = heap[(i - 1) / 2];
	heap[i] = timer;
}

static void run_timer(void)
{
	struct timer first = heap[0], last = heap[--timers];
	size_t i = 0;

	for (size_t child = 1; child < timers; i = child, child = 2 * i + 1) {
		child += child + 1 < timers && is_earlier(&heap[child + 1], &heap[child]);
		if (!is_earlier(&heap[child], &last))
			break;
		heap[i] = heap[child];
	}
	heap[i] = last;
	first.fn(first.arg);
}

static uint64_t due_ns(const struct node *n)
{
	uint64_t due = n->report.wake_ns < n->input_ns ? n->report.wake_ns : n->input_ns;

	if (!n->pid)
		return n->start_ns;
	if (n->order.clogged && n->clogged_ns < due)
		due = n->clogged_ns;
	return due > n->paused_ns ? due : n->paused_ns;
}

void run_until(const uint64_t *end_ns)
{
	for (;;) {
		uint64_t next_ns = timers ? heap->at_ns : NEVER;
		struct node *next = NULL;

		EACH_NODE(n, world.all)
			if (due_ns(n) < next_ns) {
				next_ns = due_ns(n);
				next = n;
			}
		if (next_ns > *end_ns)
			break;
		if (next_ns > world.now_ns)
			world.now_ns = next_ns;
		if (!next)
			run_timer();
		else if (next->pid)
			process_step(next);
		else
			operator_start(next);
	}
	if (*end_ns > world.now_ns)
		world.now_ns = *end_ns;
}

void run_for(uint64_t ns)
{
	run_until(&(uint64_t){ world.now_ns + ns });
}

/* --- Lines --- */

void deliver(struct node *n, const char *line, size_t len)
{
	uint64_t batch_ns = set.batch_us * 1000;

	if (!n->pid || n->order.input_ends)
		return;
	buf_add(&n->input, line, len);
	buf_putc(&n->input, '\n');
	if (n->input_ns == NEVER)
		n->input_ns = batch_ns ? (world.now_ns / batch_ns + 1) * batch_ns : world.now_ns;
}

static void arrive(void *arg)
{
	struct line *line = arg;

	deliver(line->to, line->text, line->len);
	free(line);
}

static void post(struct node *to, const char *text, size_t len, uint64_t delay_ns)
{
	struct line *line = must_malloc(sizeof(*line) + len);

	line->to = to;
	line->len = len;
	memcpy(line->text, text, len);
	after(delay_ns, arrive, line);
}

static bool happens(struct link *link, uint64_t in_thousand)
{
	return random_below(&link->dice, 1000) < in_thousand && world.now_ns >= world.quiet_ns;
}

static uint64_t lateness_ns(struct link *link)
{
	return random_below(&link->dice, 2 * SECOND >> random_below(&link->dice, 10));
}

void network_send(struct node *from, struct node *to, const char *line, size_t len)
{
	struct link *link = &links[from - world.node][to - world.node];
	uint64_t leaves_ns = link->held_ns > from->clogged_ns ? link->held_ns : from->clogged_ns, delay_ns;

	if (!link->dice)
		link->dice = set.seed << 16 | from->bit << 8 | to->bit;
	delay_ns = set.delay_us * 500 + random_below(&link->dice, set.delay_us * 500);
	if ((from->bit | to->bit) & set.far)
		delay_ns += set.far_ms * MS;
	if (leaves_ns > world.now_ns)
		delay_ns += leaves_ns - world.now_ns;
	if (link->cut_ns > world.now_ns || happens(link, set.loss))
		return;
	if (happens(link, set.twice))
		post(to, line, len, delay_ns + lateness_ns(link));
	post(to, line, len, delay_ns + (happens(link, set.late) ? lateness_ns(link) : 0));
	run_aim(from, to, line, len);
}

void network_cut(nodeset from, nodeset to, uint64_t ns, bool holds)
{
	EACH_NODE(a, from)
		EACH_NODE(b, to) {
			struct link *link = &links[a - world.node][b - world.node];

			*(holds ? &link->held_ns : &link->cut_ns) = world.now_ns + ns;
		}
}

void quiet_for(uint64_t ns)
{
	if (world.quiet_ns == NEVER)
		return;
	world.quiet_ns = ns == NEVER ? NEVER : world.now_ns + ns;
	network_cut(world.all, world.all, 0, false);
	network_cut(world.all, world.all, 0, true);
	EACH_NODE(n, world.all) {
		if (n->gone)
			continue;
		n->paused_ns = n->clogged_ns = n->order.disk_stalled_ns = n->order.program_stalled_ns = 0;
		n->order.trip = UINT32_MAX;
		n->input_ns = world.now_ns;
	}
}
