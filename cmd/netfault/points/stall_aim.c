/* stall_aim: see stall_aim.h. */
#include "cmd/netfault/points/stall_aim.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/path.h"

#include <math.h>
#include <stdlib.h>

#define CHOOSE(array, stream, n) ((array)[fault_below(stream, n, sizeof(array) / sizeof(*(array)))])

enum { CHANCE, MOMENT, LENGTH };        /* the random numbers of a call */
enum { FOCUS, FIRST_KIND, LOAD, LONGEST };      /* those of a style */

enum {
	DIRECTORIES = 4096,             /* further directories share a place with earlier ones */
	STALLS_PER_RUN = 4000,          /* at most about that many, if the end of the run is known */
	REPEATS = 8,                    /* a kind with fewer calls probably belongs to the program's start */
	UNCHOSEN_CALLS_MAX = 20,
	CHANGES = 1 << FAULT_CALL_WRITE | 1 << FAULT_CALL_CREATE | 1 << FAULT_CALL_RENAME | 1 << FAULT_CALL_UNLINK |
		  1 << FAULT_CALL_TRUNCATE | 1 << FAULT_CALL_LOCK,
};

static const double CHANCE_MAX = 0.5, SPACING_NS_MIN = 5e6;
static const uint64_t MS = 1000000, GRAIN_NS = 100000, FIRST_NS_MAX = 100000000, UNCHOSEN_NS_MAX = 200000000;

struct stall_aim {
	const struct fault_order *lasting;
	struct fault_stream draws;

	/* The style */
	uint64_t focus, first_kind;     /* every focus-th kind is chosen, in the order of their first calls */
	uint64_t longest_ns;
	double spacing_ns;              /* the mean time from one stall to the next */

	/* So far */
	uint64_t calls;
	uint64_t repeated_kinds;
	uint64_t chosen_call, chosen_ns;        /* the number and the time of the last call of a chosen kind */
	uint64_t stalled_ns, stalled_until_ns;  /* the time in which any thread has stalled, and its end */
	struct point_kinds kinds;
	bool has_changed[DIRECTORIES];
};

static bool names_calls(const struct fault_order *o)
{
	return o->trigger.call != FAULT_CALL_ANY || *o->trigger.file;
}

struct stall_aim *stall_aim_new(const struct fault_order *lasting, uint64_t seed, uint64_t end_ns)
{
	static const uint64_t focuses[] = { 1, 2, 3, 5 }, longest_ms[] = { 1, 3, 5, 10, 10, 20, 20, 30, 50, 100, 300, 1000 };
	static const double loads[] = { 0.5, 1, 2, 2 };
	const struct fault_stream style = fault_stream(seed, "stall", "", 0, "", 0);
	struct stall_aim *a = must_calloc(1, sizeof(*a));

	a->lasting = lasting;
	a->draws = (struct fault_stream){ fault_bits(fault_stream(seed, "stalls", "", 0, "", 0), lasting->line) };
	a->focus = names_calls(lasting) ? 1 : CHOOSE(focuses, style, FOCUS);
	a->first_kind = fault_below(style, FIRST_KIND, a->focus);
	a->longest_ns = lasting->stall_ns ? lasting->stall_ns : CHOOSE(longest_ms, style, LONGEST) * MS;
	a->spacing_ns = fmax(SPACING_NS_MIN, (double)a->longest_ns / CHOOSE(loads, style, LOAD));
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

	if (!strcmp(c->caller->thread_name, "kvload"))
		return false;
	if (*c->path != '/' || names_calls(a->lasting))
		return true;
	has_changed = &a->has_changed[fault_stream(0, "", c->path, (size_t)(path_name(c->path) - c->path), "", 0).key % DIRECTORIES];
	*has_changed |= CHANGES >> c->type & 1;
	return *has_changed;
}

/* A program with few kinds may make the chosen ones only as it starts.  All kinds are chosen from then on. */
static bool is_chosen(struct stall_aim *a, const struct point_kind *kind, uint64_t elapsed_ns)
{
	if (a->calls > a->chosen_call + UNCHOSEN_CALLS_MAX && elapsed_ns > a->chosen_ns + UNCHOSEN_NS_MAX)
		a->focus = 1;
	if ((uint64_t)(kind - a->kinds.kind) % a->focus != a->first_kind % a->focus)
		return false;
	a->chosen_call = a->calls;
	a->chosen_ns = elapsed_ns;
	return true;
}

/* Counts the call, and returns its chance. */
static double count_call(struct stall_aim *a, const struct file_call *c, uint64_t elapsed_ns)
{
	const struct point_kind *kind = kinds_count(&a->kinds, c, nullptr);
	const double count = (double)kind->count;
	double early, steady;

	a->repeated_kinds += kind->count == REPEATS;
	if (!is_chosen(a, kind, elapsed_ns))
		return 0;
	early = 2 / fmax(1, (double)a->kinds.hashes.count / (double)a->focus) / (count * count);
	steady = (double)elapsed_ns / count / a->spacing_ns / fmax(1, (double)a->repeated_kinds / (double)a->focus);
	return fmin(CHANCE_MAX, early + steady);
}

/* A script may allow its servers only a moment to start, so the first stalls are short. */
static uint64_t choose_length(const struct stall_aim *a, const struct file_call *c, struct fault_stream s)
{
	const uint64_t longest_ns = earlier(a->longest_ns, FIRST_NS_MAX + c->at_ns / 4);

	if (a->lasting->stall_ns)
		return a->lasting->stall_ns;
	return (longest_ns - fault_below(s, LENGTH, longest_ns * 3 / 4)) / GRAIN_NS * GRAIN_NS;
}

/* Returns false if the threads have stalled for too long. */
static bool spend(struct stall_aim *a, const struct fault_order *o, uint64_t elapsed_ns)
{
	const uint64_t from_ns = later(o->at_ns, a->stalled_until_ns), until_ns = later(o->at_ns + o->stall_ns, from_ns);

	if (a->stalled_ns > elapsed_ns / 2 + o->stall_ns)
		return false;
	a->stalled_ns += until_ns - from_ns;
	a->stalled_until_ns = until_ns;
	return true;
}

bool stall_aim_choose(struct stall_aim *a, const struct file_call *c, struct fault_order *o)
{
	const struct fault_trigger *wanted = &a->lasting->trigger;
	const uint64_t elapsed_ns = c->at_ns - a->lasting->at_ns;
	struct fault_stream s;

	if (!can_race(a, c))
		return false;
	s = (struct fault_stream){ fault_bits(a->draws, a->calls++) };
	if (fault_unit(s, CHANCE) >= count_call(a, c, elapsed_ns))
		return false;
	*o = (struct fault_order){ .kind = FAULT_ORDER_STALL, .at_ns = c->at_ns, .stall_ns = choose_length(a, c, s) };
	o->trigger.call = c->type;
	o->trigger.moment = wanted->moment;
	if (wanted->call == FAULT_CALL_ANY && fault_below(s, MOMENT, 2))
		o->trigger.moment = FAULT_AFTER;
	kinds_pattern(o->trigger.file, c->path);
	return spend(a, o, elapsed_ns);
}
