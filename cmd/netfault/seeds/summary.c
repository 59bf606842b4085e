/* summary: see summary.h */
#include "cmd/netfault/seeds/summary.h"
#include "cmd/netfault/account/number.h"

void summary_release(struct summary *s)
{
	memory_release(&s->memory);
}

void summary_add(struct summary *s, const struct coverage *c)
{
	coverage_add(&s->counts, &c->counts);
	for (uint32_t i = 0; i < c->points; i++) {
		must_number(&s->seen_points, &s->memory, c->point[i].hash);
		if (c->point[i].is_tested)
			must_number(&s->tested_points, &s->memory, c->point[i].hash);
	}
}

static const char *plural(uint64_t count)
{
	return count == 1 ? "" : "s";
}

void summary_print(const struct summary *s, bool has_gaps)
{
	const struct coverage_counts *c = &s->counts;
	struct buf line = {};

	coverage_put(&line, c, has_gaps);
	if (c->histories || c->faults || c->stalls)
		warn("%.*s", (int)line.len, line.at);
	buf_release(&line);
	if (c->actions)
		warn("%s%ju of %ju operator action%s succeeded", c->actions_succeeded ? "" : "warning: ", (uintmax_t)c->actions_succeeded,
		     (uintmax_t)c->actions, plural(c->actions));
	if (s->seen_points.count)
		warn("saw %u kind%s of crash point, and tested %u", s->seen_points.count, plural(s->seen_points.count), s->tested_points.count);
	if (c->disk_exits)
		warn("%ju server restart%s after a disk error", (uintmax_t)c->disk_exits, plural(c->disk_exits));
}
