/*
 * search/trail: see frame.h.  A sweep frees the nodes that no configuration uses, and moves those that all use to the
 * prefix.  So the memory beyond the order itself is proportional to the number of configurations.
 */
#include "lib/core/kit/search/frame.h"

enum { SWEEP_MIN = 1024 };
/* During a sweep, a node's note is first one of these, and then its new end.  Between sweeps it is UNUSED. */
enum { UNUSED, ONE_CHILD, FORK_OR_END };

static uint32_t end_of(const uint64_t *config)
{
	return (uint32_t)config[CONFIG_HEADER];
}

static void set_end(uint64_t *config, uint32_t end)
{
	config[CONFIG_HEADER] += (uint64_t)end - end_of(config);
}

static uint32_t *note_of(struct search_trail *t, uint32_t end)
{
	return end ? &t->nodes[end - 1].note : &t->root_note;
}

bool search_trail_add(struct search_frame *f, uint64_t *config, struct search_mark mark)
{
	struct search_trail *t = &f->trail;

	if (!MEMORY_RESERVE(&f->memory, t->nodes, t->room, t->count + (size_t)1))
		return false;
	t->nodes[t->count++] = (struct search_node){ mark, end_of(config), UNUSED };
	set_end(config, t->count);
	return true;
}

static void note_used(struct search_frame *f)
{
	struct search_trail *t = &f->trail;
	const uint64_t *config;

	for (uint32_t k = 0; k <= SEARCH_CHECKPOINTS; k++)
		for (uint32_t i = 0; (config = search_set_next(search_kept(f, k), &i)); )
			*note_of(t, end_of(config)) = FORK_OR_END;
	for (uint32_t i = t->count; i-- > 0; ) {
		uint32_t *above = note_of(t, t->nodes[i].parent);

		if (t->nodes[i].note != UNUSED)
			*above = *above == UNUSED ? ONE_CHILD : FORK_OR_END;
	}
}

/* A node moves without its note: its children and the configurations look up the note at the old place. */
static bool compact(struct search_trail *t, struct memory *memory)
{
	bool common = t->root_note == ONE_CHILD;
	uint32_t kept = 0;

	t->root_note = 0;
	for (uint32_t i = 0; i < t->count; i++) {
		struct search_node n = t->nodes[i];

		if (n.note == UNUSED)
			continue;
		if (common) {
			if (!MEMORY_RESERVE(memory, t->prefix, t->prefix_room, t->prefix_count + (size_t)1))
				return false;
			t->prefix[t->prefix_count++] = n.mark;
			common = n.note == ONE_CHILD;
		} else {
			t->nodes[kept].mark = n.mark;
			t->nodes[kept++].parent = *note_of(t, n.parent);
		}
		t->nodes[i].note = kept;
	}
	t->count = kept;
	return true;
}

bool search_trail_sweep(struct search_frame *f, uint64_t *steps)
{
	struct search_trail *t = &f->trail;
	uint64_t *config;

	if (t->count < SWEEP_MIN || t->count < t->sweep_at)
		return true;
	if (steps)
		search_spend(steps, t->count / 4);
	note_used(f);
	if (!compact(t, &f->memory))
		return false;
	for (uint32_t k = 0; k <= SEARCH_CHECKPOINTS; k++)
		for (uint32_t i = 0; (config = search_set_next(search_kept(f, k), &i)); )
			set_end(config, *note_of(t, end_of(config)));
	for (uint32_t i = 0; i < t->count; i++)
		t->nodes[i].note = UNUSED;
	t->sweep_at = 2 * t->count;
	return true;
}

bool search_trail_finish(struct search_frame *f)
{
	struct search_trail *t = &f->trail;
	uint32_t first = 0, last = end_of(search_set_next(&f->now, &first)), count = t->prefix_count;

	for (uint32_t end = last; end; end = t->nodes[end - 1].parent)
		count++;
	/* An empty order also gets an array. */
	if (!MEMORY_RESERVE(&f->memory, t->prefix, t->prefix_room, count + !count))
		return false;
	t->prefix_count = count;
	for (uint32_t end = last; end; end = t->nodes[end - 1].parent)
		t->prefix[--count] = t->nodes[end - 1].mark;
	return true;
}

const uint32_t *search_trail_ops(struct search_frame *f)
{
	uint32_t *ops = (uint32_t *)f->trail.prefix;

	for (uint32_t i = 0; i < f->trail.prefix_count; i++)
		ops[i] = f->trail.prefix[i].op;
	return ops;
}
