/* recording: see recording.h. */
#include "cmd/netfault/crashtest/recording.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/os/memory_limit.h"
#include "lib/base/walk.h"
#include "cmd/netfault/evidence/blame.h"
#include "cmd/netfault/crashtest/states.h"
#include "cmd/netfault/sandbox/scratch.h"

enum {
	IMAGES_BYTES_MAX = 512 << 20,
	ROOM_PER_IMAGE_BYTE = 4,        /* the rest is for the program, the states and the checks */
	TIME_PER_COPYING = 10,
	STAT_BLOCK_BYTES = 512,
	FILE_BYTES = 1024,              /* beyond its blocks */
};

/* The scratch directory is usually in memory. */
static uint64_t images_limit(void)
{
	const uint64_t room = earlier(blame_free_bytes(scratch_root()), memory_limit_with_children().bytes);

	return earlier(room / ROOM_PER_IMAGE_BYTE, IMAGES_BYTES_MAX);
}

/* Returns the size of the image. */
static uint64_t save_image(const struct workspace *w, const struct program_point *point)
{
	const char *image = states_image(point);
	uint64_t bytes = 0;
	struct walk tree;

	workspace_copy(w->live, image, IMAGE_JOURNAL);
	walk_init(&tree, image, WALK_ONE_DEVICE);
	tree.unlocks = true;
	for (const struct walk_entry *e; (e = walk_next(&tree));)
		if (e->visit != WALK_LEAVE && !e->error)
			bytes += (uint64_t)e->stat.st_blocks * STAT_BLOCK_BYTES + FILE_BYTES;
	walk_release(&tree);
	return bytes;
}

/* Spreads the plan's fraction evenly. */
static bool is_planned(struct recording_plan plan, const struct program_point *point)
{
	const double passed = (double)(point->number - plan.first);

	if (point->number < plan.first || point->number > plan.last)
		return false;
	return point->is_rare || (uint64_t)((passed + 1) * plan.fraction) > (uint64_t)(passed * plan.fraction);
}

struct recording recording_make(const struct workspace *w, struct recording_plan plan)
{
	struct recording r = { .program = execution_start(w) };
	const struct program_point *point = &r.program->point;
	const uint64_t limit = images_limit();
	uint64_t bytes = 0, copying_ns = 0;

	while (execution_advance(r.program)) {
		const uint64_t start_ns = monotonic_ns();

		if (r.next || !is_planned(plan, point))
			continue;
		if (r.points && (bytes > limit || copying_ns > w->options.time_ns / TIME_PER_COPYING)) {
			r.next = point->number;
			continue;
		}
		bytes += save_image(w, point);
		copying_ns += monotonic_ns() - start_ns;
		MUST_RESERVE(r.point, r.room, r.points + 1);
		r.point[r.points++] = *point;
	}
	save_image(w, point);
	r.gaps = unsynced_gaps(scratch_text("%s/" IMAGE_JOURNAL, w->live));
	unsynced_read_refusals(scratch_text("%s/" IMAGE_JOURNAL, w->live), &r.refusals);
	workspace_empty_live();
	return r;
}

void recording_release(struct recording *r)
{
	execution_free(r->program);
	buf_release(&r->refusals);
	free(r->point);
}
