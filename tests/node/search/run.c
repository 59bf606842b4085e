/* One run from its beginning to its end, and its findings. */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

struct world world;

static struct outcome *outcome;
static bool draws;
static uint64_t fault_ns, request_ns, mistake_ns, next_ns;

char *text_of(const char *format, ...)
{
	va_list args;
	char *text;

	va_start(args, format);
	if (vasprintf(&text, format, args) < 0)
		die(EXIT_SYSTEM, "out of memory");
	va_end(args);
	return text;
}

void tell(const char *format, ...)
{
	va_list args;

	if (!world.tells)
		return;
	printf("%" PRIu64 ".%06" PRIu64 " ", world.now_ns / SECOND, world.now_ns % SECOND / 1000);
	va_start(args, format);
	vprintf(format, args);
	va_end(args);
	putchar('\n');
}

void found(const char *kind, const char *detail, ...)
{
	char text[sizeof(outcome->finding->detail)];
	unsigned i = 0;
	va_list args;

	va_start(args, detail);
	vsnprintf(text, sizeof(text), detail, args);
	va_end(args);
	tell("FOUND %s: %s", kind, text);
	while (i < outcome->findings && strncmp(outcome->finding[i].kind, kind, KIND_BYTES - 1))
		i++;
	if (i < outcome->findings || i == FINDINGS_MAX)
		return;
	snprintf(outcome->finding[i].kind, KIND_BYTES, "%s", kind);
	memcpy(outcome->finding[i].detail, text, sizeof(text));
	outcome->findings++;
}

void run_end(void)
{
	EACH_NODE(n, world.all)
		process_kill(n);
	outcome->entries = history->top;
	outcome->steps = world.steps;
	outcome->joined = world.joined;
	outcome->expiries = world.expiries;
	fflush(stdout);
	_exit(0);
}

static void record(const char *text, size_t len)
{
	if (outcome->plan_bytes + len >= PLAN_BYTES_MAX)
		die(EXIT_SYSTEM, "the plan is too long");
	memcpy(outcome->plan + outcome->plan_bytes, text, len);
	outcome->plan_bytes += len;
	outcome->plan[outcome->plan_bytes] = '\0';
}

/* Plans count in microseconds. */
static uint64_t in_plan(uint64_t delay_ns)
{
	return delay_ns == NEVER ? NEVER : ((world.now_ns + delay_ns) / 1000 + 1) * 1000;
}

void run_aim(nodeset nodes, uint64_t type, bool rare)
{
	uint64_t at_ns = draws && !world.ending ? in_plan(draw_aim(nodes, type, rare)) : NEVER;

	if (at_ns < fault_ns)
		fault_ns = at_ns;
	if (at_ns < next_ns)
		next_ns = at_ns;
}

void run_event(const struct node *n, const char *name)
{
	run_aim(n->bit, hash_bytes(name, strlen(name)), true);
}

static void draw_action(void)
{
	struct buf line = {};
	size_t start;

	buf_printf(&line, "%" PRIu64 " ", world.now_ns / 1000);
	start = line.len;
	if (mistake_ns <= world.now_ns) {
		mistake_ns = in_plan(draw_mistake(&line));
	} else if (fault_ns <= world.now_ns) {
		uint64_t probe_ns;

		fault_ns = in_plan(draw_fault(&line));
		probe_ns = line.len > start ? in_plan(draw_probe(draw_last_victims())) : NEVER;
		request_ns = probe_ns < request_ns ? probe_ns : request_ns;
	} else {
		request_ns = in_plan(draw_request(&line));
	}
	if (line.len > start) {
		buf_putc(&line, '\n');
		record(line.at, line.len);
		line.at[line.len - 1] = '\0';
		act(line.at + start);
	}
	buf_release(&line);
}

static void storm(void)
{
	const uint64_t end_ns = set.length_ms * MS;

	fault_ns = !draws ? NEVER : with.early ? in_plan(draw_below(30 * MS)) : DRAW(1, 400, 400) * MS;
	request_ns = DRAW(1, 300) * MS;
	mistake_ns = set.mistakes ? 0 : NEVER;
	for (;;) {
		next_ns = draws ? MIN(MIN(fault_ns, request_ns), mistake_ns) : plan_next_ns();
		if (next_ns > end_ns)
			next_ns = end_ns;
		run_until(&next_ns);
		if (world.now_ns >= end_ns)
			return;
		if (draws)
			draw_action();
		else
			act(plan_take());
	}
}

void run(const char *plan, uint64_t seed, struct outcome *result)
{
	static struct buf drawn;

	outcome = result;
	draws = !plan;
	if (draws) {
		draw_settings(seed, &drawn);
		record(drawn.at, drawn.len);
	}
	plan_read(draws ? outcome->plan : plan);
	other_cluster_run();
	world.dice = set.seed;
	operator_begin();
	progress_begin();
	storm();
	if (world.rolled_back)
		rollback_end();
	outcome->live = ending();
	calls_settle();
	run_end();
}
