/* Virtual time, and the lines on their way between nodes. */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <stdlib.h>
#include <sys/param.h>

struct timer {
	uint64_t at_ns, number;
	timer_fn *fn;
	void *arg;
};

struct line {
	struct node *to;
	const struct history *history;  /* of its sender, as are the next two */
	uint64_t heard[NODES];
	bool paxos;
	size_t len;
	char text[];
};

enum { LINES_MAX = 20000 };             /* in flight */
enum { TYPES = 128, RARE = 30 };        /* a type is rare if fewer than one in RARE lines have it */

static struct link {
	uint64_t dice, cut_ns, held_ns;
	uint64_t arrives_ns;            /* the last line that the bandwidth has delayed */
	struct echo { struct line *line; uint64_t seen; } echo[TYPES];  /* a random one of the lines of each type */
} links[NODES][NODES];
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

	timers++;
	MUST_RESERVE(heap, timer_room, timers);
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
		struct node *next = nullptr;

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

const char *type_in(const char *text)
{
	return text + strlen("{\"src\":\"n1\",\"dest\":\"n2\",\"body\":{\"type\":\"");
}

static void receive(const struct line *line)
{
	struct node *to = line->to;

	for (size_t i = 0; i < NODES; i++)
		if (line->heard[i] > to->heard[i])
			to->heard[i] = line->heard[i];
	world.greeted_late |= line->history != history && to->history == history && to->pid &&
			      history->top <= history->inherited && !strncmp(type_in(line->text), "hello", 5);
	deliver(to, line->text, line->len);
}

/* After a restore into Paxos, a line of Raft would rightly be called bad. */
static void arrive(void *arg)
{
	struct line *line = arg;

	if (line->paxos == set.paxos)
		receive(line);
	free(line);
}

static struct line *new_line(const struct node *from, struct node *to, const char *text, size_t len)
{
	struct line *line = must_malloc(sizeof(*line) + len);

	*line = (struct line){ .to = to, .history = from->history, .paxos = set.paxos, .len = len };
	memcpy(line->heard, from->heard, sizeof(line->heard));
	memcpy(line->text, text, len);
	return line;
}

static struct line *copy_of(const struct line *line)
{
	return memcpy(must_malloc(sizeof(*line) + line->len), line, sizeof(*line) + line->len);
}

static void post_again(const struct line *line, uint64_t delay_ns)
{
	tell("again: %.*s", line->len < 300 ? (int)line->len : 300, line->text);
	after(delay_ns, arrive, copy_of(line));
}

static bool happens(struct link *link, uint64_t in_thousand)
{
	return random_below(&link->dice, 1000) < in_thousand && world.now_ns >= world.quiet_ns;
}

static uint64_t lateness_ns(struct link *link)
{
	return random_below(&link->dice, 2 * SECOND >> random_below(&link->dice, 10));
}

static uint64_t hash_of_type(const char *text)
{
	return hash_bytes(type_in(text), strcspn(type_in(text), "\"")) >> 8;
}

static bool is_rare(uint64_t type)
{
	static uint64_t seen[TYPES], all;

	return ++seen[type % TYPES] * RARE <= ++all;
}

/* Random loss hardly ever takes every line of one type and lets the rest pass. */
static bool is_deaf(const struct node *n, uint64_t type)
{
	uint64_t dice = type ^ n->deaf_dice;

	return n->deaf_ns > world.now_ns && !random_below(&dice, 4);
}

/* A line may be repeated at any later time. It does most harm just when its receiver expects one of that type. */
static void echo_line(struct link *link, struct echo *echo, const struct line *line, bool rare, uint64_t delay_ns)
{
	if (echo->line && happens(link, set.echoes * (rare ? 10 : 1)))
		post_again(echo->line, delay_ns / 2);
	if (random_below(&link->dice, ++echo->seen))
		return;
	free(echo->line);
	echo->line = copy_of(line);
}

void network_greet(struct node *n)
{
	EACH_NODE(from, set.echoes ? world.all : 0) {
		struct link *link = &links[from - world.node][n - world.node];

		for (const struct echo *echo = link->echo; echo < link->echo + TYPES; echo++)
			if (echo->line && happens(link, set.echoes * 10))
				post_again(echo->line, random_below(&link->dice, 2000 * set.delay_us));
	}
}

/* Returns NEVER if the link drops the line. A link with a bandwidth keeps the order of its lines. */
static uint64_t travel_ns(struct link *link, const struct node *from, const struct node *to, size_t bytes)
{
	uint64_t leaves_ns = MAX(world.now_ns, MAX(link->held_ns, from->clogged_ns));
	uint64_t delay_ns = set.delay_us * 500 + random_below(&link->dice, set.delay_us * 500);

	if ((from->bit | to->bit) & set.far)
		delay_ns += set.far_ms * MS;
	if (link->cut_ns > world.now_ns)
		return NEVER;
	if (!bandwidth_is_limited(from, to))
		return leaves_ns + delay_ns - world.now_ns;
	leaves_ns = bandwidth_enqueue(from, to, bytes, leaves_ns);
	if (leaves_ns == NEVER)
		return NEVER;
	link->arrives_ns = MAX(link->arrives_ns, leaves_ns + delay_ns);
	return link->arrives_ns - world.now_ns;
}

void network_send(struct node *from, struct node *to, const char *text, size_t len)
{
	struct link *link = &links[from - world.node][to - world.node];
	uint64_t type = hash_of_type(text);
	bool rare = is_rare(type);
	struct line *line;
	uint64_t delay_ns;

	if (timers > LINES_MAX) {
		found("a storm of messages", "%.300s", text);
		run_end();
	}
	if (!link->dice)
		link->dice = set.seed << 16 | from->bit << 8 | to->bit;
	bulk_note_line(to, len + 1);
	delay_ns = travel_ns(link, from, to, len + 1);
	if (delay_ns == NEVER || is_deaf(to, type) || happens(link, set.loss))
		return;
	line = new_line(from, to, text, len);
	if (set.echoes)
		echo_line(link, &link->echo[type % TYPES], line, rare, delay_ns);
	if (happens(link, set.twice))
		post_again(line, delay_ns + lateness_ns(link));
	after(delay_ns + (happens(link, set.late) ? lateness_ns(link) : 0), arrive, line);
	run_aim(from->bit | to->bit, type, rare);
}

void network_aim(const struct node *from, const struct node *to, const char *head)
{
	uint64_t type = hash_of_type(head);

	run_aim(from->bit | to->bit, type, is_rare(type));
}

void network_cut(nodeset from, nodeset to, uint64_t ns, bool holds)
{
	EACH_NODE(a, from)
		EACH_NODE(b, to) {
			struct link *link = &links[a - world.node][b - world.node];

			*(holds ? &link->held_ns : &link->cut_ns) = world.now_ns + ns;
		}
}

bool network_is_healthy(const struct node *from, const struct node *to, uint64_t since_ns)
{
	const struct link *link = &links[from - world.node][to - world.node];

	return !set.loss && !set.late && MAX(link->cut_ns, link->held_ns) <= since_ns && bandwidth_is_free(from, to, since_ns);
}

void quiet_for(uint64_t ns)
{
	if (world.quiet_ns == NEVER)
		return;
	world.quiet_ns = ns == NEVER ? NEVER : world.now_ns + ns;
	network_cut(world.all, world.all, 0, false);
	network_cut(world.all, world.all, 0, true);
	bandwidth_reset();
	EACH_NODE(n, world.all) {
		EACH_NODE(to, world.all)
			links[n - world.node][to - world.node].arrives_ns = 0;
		n->deaf_ns = 0;
		if (n->gone)
			continue;
		n->full_ns = 0;
		n->paused_ns = n->clogged_ns = n->order.disk_stalled_ns = n->order.program_stalled_ns = 0;
		n->order.trip = UINT32_MAX;
		n->input_ns = world.now_ns;
	}
}
