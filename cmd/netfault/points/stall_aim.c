/* stall_aim: see stall_aim.h. */
#include "cmd/netfault/points/stall_aim.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/path.h"

#include <math.h>
#include <stdlib.h>

enum { CHANCE, MOMENT, LENGTH };        /* the random numbers of a call */
enum { FOCUS = 1, LOAD, LONGEST };      /* those of a style */

enum {
	THREADS = 256,                  /* further threads share a place with earlier ones */
	DIRECTORIES = 4096,             /* likewise */
	STALLS_PER_RUN = 4000,          /* at most about that many, if the end of the run is known */
	CHANGES = 1 << FAULT_CALL_WRITE | 1 << FAULT_CALL_CREATE | 1 << FAULT_CALL_RENAME | 1 << FAULT_CALL_UNLINK |
		  1 << FAULT_CALL_TRUNCATE | 1 << FAULT_CALL_LOCK,
};

static const double CHANCE_MAX = 0.5;
static const uint64_t MS = 1000000, GRAIN_NS = 100000, SPACING_NS_MIN = 5000000, FIRST_NS_MAX = 100000000;

struct stall_aim {
	const struct fault_order *lasting;
	struct fault_stream style, draws;
	uint64_t focus;                 /* one in so many types of call and files is chosen */
	uint64_t longest_ns;
	double spacing_ns;              /* the mean time between two stalls */
	uint64_t calls, stalled_ns;     /* so far */
	struct point_kinds kinds;
	const struct point_kind *previous[THREADS];
	bool has_changed[DIRECTORIES];
};

struct stall_aim *stall_aim_new(const struct fault_order *lasting, uint64_t seed, uint64_t end_ns)
{
	static const uint64_t longest_ms[] = { 2, 5, 10, 20, 50, 100, 250, 1000 };
	struct stall_aim *a = must_calloc(1, sizeof(*a));

	a->lasting = lasting;
	a->style = fault_stream(seed, "stall", "", 0, "", 0);
	a->draws = (struct fault_stream){ fault_bits(fault_stream(seed, "stalls", "", 0, "", 0), lasting->line) };
	a->focus = lasting->trigger.call == FAULT_CALL_ANY && !*lasting->trigger.file ? 1U << fault_below(a->style, FOCUS, 4) : 1;
	a->longest_ns = lasting->stall_ns ? lasting->stall_ns : longest_ms[fault_below(a->style, LONGEST, 8)] * MS;
	a->spacing_ns = (double)later(a->longest_ns, SPACING_NS_MIN) * (double)(1U << fault_below(a->style, LOAD, 3));
	if (end_ns != FAULT_NEVER)
		a->spacing_ns = fmax(a->spacing_ns, (double)end_ns / STALLS_PER_RUN);
	return a;
}

void stall_aim_free(struct stall_aim *a)
{
	if (a)
		kinds_release(&a->kinds);
	free(a);
}

/* An interpreter reads hundreds of files as it starts.  So a file outside the run's directory needs a change beside it. */
static bool can_race(struct stall_aim *a, const struct file_call *c)
{
	bool *has_changed;

	if (!strcmp(c->caller->thread_name, "kvload") || !strcmp(c->path, CALL_REPORT_MISSING))
		return false;
	if (*c->path != '/')
		return true;
	has_changed = &a->has_changed[fault_stream(0, "", c->path, (size_t)(path_name(c->path) - c->path), "", 0).key % DIRECTORIES];
	*has_changed |= CHANGES >> c->type & 1;
	return *has_changed;
}

static double chance_of(const struct stall_aim *a, const struct point_kind *kind, uint64_t elapsed_ns)
{
	const double kinds = fmax(1, (double)a->kinds.hashes.count / (double)a->focus), count = (double)kind->count;
	const double early = 2 / kinds / (count * count), steady = (double)elapsed_ns / count / a->spacing_ns / kinds;

	return fmin(CHANCE_MAX, early + steady);
}

/* A script may allow its servers only a moment to start, so the first stalls are short. */
static uint64_t choose_length(const struct stall_aim *a, const struct file_call *c, struct fault_stream s)
{
	const uint64_t longest_ns = earlier(a->longest_ns, FIRST_NS_MAX + c->at_ns / 4);

	return a->lasting->stall_ns ? a->lasting->stall_ns : (longest_ns - fault_below(s, LENGTH, longest_ns * 3 / 4)) / GRAIN_NS * GRAIN_NS;
}

bool stall_aim_choose(struct stall_aim *a, const struct file_call *c, struct fault_order *o)
{
	const struct fault_trigger *wanted = &a->lasting->trigger;
	const struct point_kind **previous = &a->previous[(size_t)c->caller->thread % THREADS], *kind;
	const uint64_t elapsed_ns = c->at_ns - a->lasting->at_ns;
	struct fault_stream s;

	if (!can_race(a, c))
		return false;
	s = (struct fault_stream){ fault_bits(a->draws, a->calls++) };
	kind = *previous = kinds_count(&a->kinds, c, *previous);
	if (fault_below(a->style, kind->call_hash, a->focus) || fault_unit(s, CHANCE) >= chance_of(a, kind, elapsed_ns))
		return false;
	*o = (struct fault_order){ .kind = FAULT_ORDER_STALL, .at_ns = c->at_ns, .stall_ns = choose_length(a, c, s) };
	if (a->stalled_ns > elapsed_ns / 2 + o->stall_ns)
		return false;
	a->stalled_ns += o->stall_ns;
	o->trigger.call = c->type;
	o->trigger.moment = wanted->moment;
	if (wanted->call == FAULT_CALL_ANY && fault_below(s, MOMENT, 2))
		o->trigger.moment = FAULT_AFTER;
	kinds_pattern(o->trigger.file, c->path);
	return true;
}
