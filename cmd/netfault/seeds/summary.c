/* summary: see summary.h */
#include "cmd/netfault/seeds/summary.h"
#include "lib/base/err.h"

#include <string.h>

static void add_point(struct summary *s, struct numbering *set, uint64_t hash)
{
	if (numbering_add(set, &s->memory, hash) == INDEX_NONE)
		die_of_memory(set->count * sizeof(hash));
}

void summary_release(struct summary *s)
{
	memory_release(&s->memory);
}

void summary_add(struct summary *s, uint64_t run, const struct coverage *c)
{
	if (!c->measured)
		return;
	s->runs++;
	s->histories += c->has_history;
	s->faults += c->faults;
	s->actions += c->actions;
	s->actions_succeeded += c->actions_succeeded;
	s->disk_exits += c->disk_exits;
	for (int phase = 0; phase < COVERAGE_PHASES; phase++)
		s->succeeded[phase] += c->succeeded[phase];
	s->without_fault += c->has_plan && !c->faults;
	s->without_write += c->has_history && c->faults && !c->write_before_fault;
	s->without_crash += c->failed_flush_untested;
	for (uint32_t i = 0; i < c->points; i++) {
		add_point(s, &s->seen_points, c->point[i].hash);
		if (c->point[i].is_tested)
			add_point(s, &s->tested_points, c->point[i].hash);
	}
	if (!*c->silent_node)
		return;
	if (!s->with_silent_node || run < s->silent_run) {
		s->silent_run = run;
		memcpy(s->silent_node, c->silent_node, sizeof(s->silent_node));
	}
	s->with_silent_node++;
}

static const char *plural(uint64_t count)
{
	return count == 1 ? "" : "s";
}

static bool is_common(const struct summary *s, uint64_t runs)
{
	return 2 * runs >= s->runs;
}

static void print_counts(const struct summary *s)
{
	const uintmax_t before = s->succeeded[COVERAGE_BEFORE], during = s->succeeded[COVERAGE_DURING];
	const uintmax_t after = s->succeeded[COVERAGE_AFTER], all = before + during + after, faults = s->faults;

	if (s->histories)
		warn("%ju operation%s succeeded: %ju before, %ju during and %ju after %ju fault%s", all, plural(all),
		     before, during, after, faults, plural(faults));
	else
		warn("%ju fault%s; no operations to count, because no client wrote JSON lines to the file 'history'",
		     faults, plural(faults));
	if (s->actions)
		warn("%s%ju of %ju operator action%s succeeded", s->actions_succeeded ? "" : "warning: ", (uintmax_t)s->actions_succeeded,
		     (uintmax_t)s->actions, plural(s->actions));
	if (s->seen_points.count)
		warn("saw %u kind%s of crash point, and tested %u", s->seen_points.count, plural(s->seen_points.count), s->tested_points.count);
	if (s->disk_exits)
		warn("%ju server restart%s after a disk error", (uintmax_t)s->disk_exits, plural(s->disk_exits));
}

void summary_print(const struct summary *s)
{
	if (!s->runs)
		return;
	print_counts(s);
	if (is_common(s, s->without_fault))
		warn("warning: no fault of the plan started in %ju of %ju seed%s: "
		     "schedule the faults before --calm and the end of the clients",
		     (uintmax_t)s->without_fault, (uintmax_t)s->runs, plural(s->runs));
	if (is_common(s, s->without_write))
		warn("warning: no write was acknowledged before a fault in %ju of %ju seed%s: "
		     "use --ready, or raise --calm", (uintmax_t)s->without_write, (uintmax_t)s->runs, plural(s->runs));
	if (is_common(s, s->without_crash))
		warn("warning: no power failure followed an EIO in %ju of %ju seed%s, so lost data can stay hidden: "
		     "add crash-all to --nemesis, or a crash to the plan", (uintmax_t)s->without_crash, (uintmax_t)s->runs,
		     plural(s->runs));
	if (is_common(s, s->with_silent_node))
		warn("warning: a node, such as '%s', never exchanged data with another node in %ju of %ju seed%s: "
		     "check that the nodes form one cluster", s->silent_node, (uintmax_t)s->with_silent_node,
		     (uintmax_t)s->runs, plural(s->runs));
}
