/*
 * shrink: minimizes a failing run while it still fails in the same way.
 *
 * The faults in the run's trace become a plan, which replaces --nemesis. Delta debugging (Zeller, Hildebrandt:
 * "Simplifying and Isolating Failure-Inducing Input", 2002) removes the faults and link options that are not needed:
 * first all, then halves, quarters, and single items. Bisection reduces the duration before that step, and the number
 * of requests after it.
 *
 * A judge or client may fail only because a run is too short. So a shorter run counts only if an equally short control
 * run, which normally passes, still passes. A node's death or a workload's violation needs no control.
 */
#include "lib/base/duration.h"
#include "lib/netfault/maelstrom/maelstrom.h"
#include "lib/format/plan/plan.h"
#include "lib/netfault/seeds/inside.h"
#include "lib/format/trace/trace.h"
#include "lib/netfault/net.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { NUMBER_BYTES = 32, CONTROLS_MAX = 3 };

static const uint64_t MS = 1000000;

/* A candidate for removal: a fault (a line of a plan) or an option. */
struct item { char *text; bool option, off; };

struct shrinker {
	struct pool *pool;
	struct recipe base;             /* without the items */
	struct item *item;
	size_t items, room;
	const struct verdict *verdict;  /* of the original run */

	/* The current pass: pieces of `size` remaining items, starting from the end. */
	size_t *live, lives, size, skipped;

	/* The size of the original run, and the control run. */
	uint64_t requests, until_ns;
	struct recipe control;
	bool needs_control, controlled;
};

/* --- Runs --- */

static bool is_same(void *what, uint64_t i, const struct verdict *v)
{
	const struct shrinker *s = what;

	(void)i;
	return verdict_same(v, s->verdict);
}

/* A run that must fail and a run that must pass, executed in parallel. Either may be NULL. */
struct claim { struct shrinker *s; const struct recipe *fails, *passes; };

static const struct recipe *of_claim(const struct claim *c, uint64_t i)
{
	return !i && c->fails ? c->fails : c->passes;
}

static void copy(void *what, uint64_t i, struct recipe *r)
{
	recipe_copy(r, of_claim(what, i));
}

static bool refutes(void *what, uint64_t i, const struct verdict *v)
{
	const struct claim *c = what;

	return of_claim(c, i) == c->fails ? !is_same(c->s, i, v) : v->status != EXIT_DONE;
}

static bool over(const struct shrinker *s)
{
	return monotonic_ns() >= s->pool->until_ns;
}

static bool holds(struct shrinker *s, const struct recipe *fails, const struct recipe *passes)
{
	struct claim c = { s, fails, passes };
	uint64_t runs = (fails != NULL) + (passes != NULL);
	struct verdict v;
	bool held = pool_first(s->pool, runs, copy, refutes, &c, &v) == runs;

	verdict_release(&v);
	return held && !over(s);        /* a cancelled run proves nothing */
}

/* --- Reading the original run --- */

static void add_item(struct shrinker *s, char *text, bool option)
{
	MUST_RESERVE(s->item, s->room, s->items + 1);
	s->item[s->items++] = (struct item){ .text = text, .option = option };
}

static void add_fault(struct shrinker *s, const struct trace_event *e)
{
	struct fault_order order;
	struct plan_error error;
	struct buf b = { 0 };

	if (plan_parse(&order, e->fault.p, e->fault.len, true, &error))
		return;
	order.at_ns = e->at;
	order.id = 0;
	if (order.kind != FAULT_ORDER_CALM) {
		plan_print(&b, &order, true);
		buf_puts(&b, "\n");
		buf_putc(&b, '\0');
		add_item(s, b.at, false);
	}
	fault_order_release(&order);
}

/* Lists the node names, with a NUL before and after each. */
static void list_nodes(const struct trace_event *header, struct buf *nodes)
{
	char name[WIRE_NAME_BYTES_MAX + 1];

	buf_putc(nodes, '\0');
	for (size_t i = 0; trace_header_string(header, "nodes", i, name, sizeof(name)); i++)
		buf_add(nodes, name, strlen(name) + 1);
}

static bool is_request(const struct trace_event *e, const struct buf *nodes)
{
	char name[WIRE_NAME_BYTES_MAX + 2] = "";

	if (!e->message.p || !memmem(e->message.p, e->message.len, "\"msg_id\"", 8) || e->src.len > WIRE_NAME_BYTES_MAX)
		return false;
	memcpy(name + 1, e->src.p, e->src.len);
	return strcmp(name + 1, "net") != 0 && nodes->len && !memmem(nodes->at, nodes->len, name, e->src.len + 2);
}

static void read_trace(struct shrinker *s, const char *path)
{
	struct trace_reader *r = trace_reader_open(path);
	struct buf nodes = { 0 };
	struct trace_event e;

	while (r && trace_next(r, &e) > 0) {
		if (e.kind == TRACE_HEADER)
			list_nodes(&e, &nodes);
		if (e.kind == TRACE_FAULT && !e.ends)
			add_fault(s, &e);
		s->requests += e.kind == TRACE_SEND && is_request(&e, &nodes);
		s->until_ns = (e.at / MS + 1) * MS;
	}
	trace_reader_free(r);
	buf_release(&nodes);
}

/* Repeats the run and reads its trace. Returns true if it fails in the same way. */
static bool record(struct shrinker *s, const struct recipe *r)
{
	int fd = nameless_new();
	struct recipe traced;
	char path[NAMELESS_PATH_BYTES];
	bool again;

	recipe_copy(&traced, r);
	recipe_add(&traced, "trace", nameless_path(path, fd));
	again = holds(s, &traced, NULL);
	if (again)
		read_trace(s, path);
	recipe_release(&traced);
	close(fd);
	return again;
}

/* Turns the options that only cause faults into items. */
static void take_options(struct shrinker *s)
{
	static const char *const faults[] = { "loss", "duplicate", "reorder", "corrupt", "truncate", "rate" };

	for (size_t i = 0; i < sizeof(faults) / sizeof(*faults); i++) {
		const char *argument = recipe_find(&s->base, faults[i]);
		struct buf b = { 0 };

		if (!argument)
			continue;
		buf_printf(&b, "%s=%s", faults[i], argument);
		buf_putc(&b, '\0');
		recipe_remove(&s->base, faults[i]);
		add_item(s, b.at, true);
	}
}

/* --- Removing faults --- */

static void put_items(const struct shrinker *s, struct recipe *r)
{
	for (size_t i = 0; i < s->items; i++) {
		if (s->item[i].off)
			continue;
		if (s->item[i].option)
			recipe_add(r, s->item[i].text, NULL);
		else
			buf_puts(&r->plan, s->item[i].text);
	}
}

static void whole(const struct shrinker *s, struct recipe *r)
{
	recipe_copy(r, &s->base);
	put_items(s, r);
}

static void set_piece(struct shrinker *s, uint64_t number, bool off)
{
	size_t end = s->lives - number * s->size, from = end > s->size ? end - s->size : 0;

	for (size_t i = from; i < end; i++)
		s->item[s->live[i]].off = off;
}

static void without_piece(void *what, uint64_t i, struct recipe *r)
{
	struct shrinker *s = what;

	set_piece(s, s->skipped + i, true);
	whole(s, r);
	set_piece(s, s->skipped + i, false);
}

static void list_live(struct shrinker *s)
{
	s->lives = 0;
	for (size_t i = 0; i < s->items; i++)
		if (!s->item[i].off)
			s->live[s->lives++] = i;
}

/* Tries to remove each piece of this size. Returns true if any was removed. */
static bool drop_pieces(struct shrinker *s, size_t size)
{
	bool any = false;

	list_live(s);
	s->size = size;
	for (s->skipped = 0; s->skipped * size < s->lives && !over(s); s->skipped++) {
		uint64_t left = (s->lives + size - 1) / size - s->skipped, found;
		struct verdict v;

		found = pool_first(s->pool, left, without_piece, is_same, s, &v);
		verdict_release(&v);
		s->skipped += found;
		if (found == left)
			break;
		set_piece(s, s->skipped, true);
		any = true;
	}
	return any;
}

static void drop_items(struct shrinker *s)
{
	s->live = must_calloc(s->items + 1, sizeof(*s->live));
	list_live(s);
	for (size_t size = s->lives; size > 1; size = (size + 1) / 2)
		drop_pieces(s, size);
	while (drop_pieces(s, 1))
		;
	free(s->live);
}

/* --- Reducing duration and requests --- */

/* The settings that determine the size of a workload. */
static const char load_time[] = "time", load_ops[] = "ops";

static void set_number(struct recipe *r, const char *option, uint64_t number, bool time)
{
	char text[DURATION_BYTES + NUMBER_BYTES];

	if (time)
		duration_write(text, number);
	else
		snprintf(text, sizeof(text), "%ju", (uintmax_t)number);
	if (option == load_time || option == load_ops) {
		recipe_set(r, "workload", option, text);
		return;
	}
	recipe_remove(r, option);
	recipe_add(r, option, text);
}

/* Finds a control that passes: the run without its faults or, if it has none or still fails, another seed. */
static void find_control(struct shrinker *s)
{
	struct recipe full;

	whole(s, &full);
	for (uint64_t i = 0; i < CONTROLS_MAX && !s->controlled && !over(s); i++) {
		recipe_release(&s->control);
		recipe_copy(&s->control, &s->base);
		if (i || (!full.plan.len && full.words.len == s->base.words.len))
			set_number(&s->control, "seed", s->base.seed + i + 1, false);
		s->controlled = holds(s, NULL, &s->control);
	}
	recipe_release(&full);
}

static bool enough(struct shrinker *s, const char *option, uint64_t number, bool time)
{
	struct recipe r, control;
	bool is_enough;

	whole(s, &r);
	set_number(&r, option, number, time);
	recipe_copy(&control, &s->control);
	set_number(&control, option, number, time);
	is_enough = holds(s, &r, s->needs_control ? &control : NULL);
	recipe_release(&r);
	recipe_release(&control);
	return is_enough;
}

/* Bisects for the smallest value that still fails, to within an eighth. */
static uint64_t find_least(struct shrinker *s, const char *option, uint64_t most, uint64_t unit, bool time)
{
	uint64_t found = most, too_few = 0;

	while (found - too_few > found / 8 + unit && !over(s)) {
		uint64_t middle = (too_few + found) / 2 / unit * unit;

		if (enough(s, option, middle, time))
			found = middle;
		else
			too_few = middle;
	}
	if (found < most) {
		set_number(&s->base, option, found, time);
		set_number(&s->control, option, found, time);
	}
	return found;
}

/* --- The whole search --- */

static size_t faults(const struct shrinker *s)
{
	size_t count = 0;

	for (size_t i = 0; i < s->items; i++)
		count += !s->item[i].option && !s->item[i].off;
	return count;
}

static void plan_it(struct shrinker *s, struct shrunk *told)
{
	static const char *const drawn[] = { "nemesis", "every", "heal-after", "plan" };
	struct recipe planned;

	for (size_t i = 0; i < sizeof(drawn) / sizeof(*drawn); i++)
		recipe_remove(&s->base, drawn[i]);
	buf_release(&s->base.plan);
	take_options(s);
	whole(s, &planned);
	told->planned = holds(s, &planned, NULL);
	recipe_release(&planned);
}

/* A workload is shortened through its load phase, so its settings give the initial size. */
static void measure_workload(struct shrinker *s, const char *workload)
{
	struct opt_state o = { .given = "--workload", .argument = workload };
	struct maelstrom_options w;

	maelstrom_read(&w, &o);
	s->until_ns = least(s->until_ns, w.time_ns);
	s->requests = w.rate / 1000 * (w.time_ns / MS) / MS + 1;
	s->requests = w.ops ? least(w.ops, s->requests) : s->requests;
}

void shrink(struct pool *pool, const struct seeds_options *o, struct recipe *r, const struct verdict *v, struct shrunk *told)
{
	struct shrinker s = { .pool = pool, .verdict = v };
	const char *workload = recipe_find(r, "workload");
	uint64_t runs = pool->runs;

	*told = (struct shrunk){ .runs = 0 };
	if (!o->shrink_ns)
		return;
	pool->until_ns = monotonic_ns() + o->shrink_ns;
	recipe_copy(&s.base, r);
	told->again = record(&s, r);
	if (workload)
		measure_workload(&s, workload);
	told->faults_before = faults(&s);
	told->until_ns = told->until_before_ns = s.until_ns;
	told->requests = told->requests_before = s.requests;
	if (told->again)
		plan_it(&s, told);
	if (told->planned) {
		/* Shorten the run first, which makes all later attempts faster. */
		s.needs_control = v->failure.source != FAILURE_NODE && v->failure.source != FAILURE_WORKLOAD;
		if (s.needs_control)
			find_control(&s);
		if (s.controlled || !s.needs_control)
			told->until_ns = find_least(&s, workload ? load_time : "until", s.until_ns, MS, true);
		drop_items(&s);
		if ((s.controlled || !s.needs_control) && s.requests)
			told->requests = find_least(&s, workload ? load_ops : "requests", s.requests, 1, false);
		recipe_release(r);
		whole(&s, r);
	}
	told->late = !told->planned && over(&s);
	told->faults = faults(&s);
	told->runs = pool->runs - runs;
	pool->until_ns = 0;
	for (size_t i = 0; i < s.items; i++)
		free(s.item[i].text);
	free(s.item);
	recipe_release(&s.base);
	recipe_release(&s.control);
}
