/* search/frame: see frame.h */
#include "lib/core/kit/search/frame.h"

bool search_start(struct search_frame *f, uint32_t stride, uint64_t state)
{
	struct search_set first = { .stride = stride, .count = 1, .live = 1 };

	f->now = f->mid = f->then = (struct search_set){ .memory = &f->memory, .stride = stride };
	for (uint32_t i = 0; i < SEARCH_CHECKPOINTS; i++)
		f->checkpoints[i].set = f->now;
	if (!MEMORY_NEW(&f->memory, f->scratch, 2 * (size_t)stride))
		return false;
	f->scratch[CONFIG_STATE] = state;
	first.configs = f->scratch;
	return search_set_copy(&f->now, &first);
}

void search_end_expansion(struct search_frame *f)
{
	uint64_t kept = (uint64_t)f->now.live + f->mid.live + f->then.live;

	f->configurations_max = kept > f->configurations_max ? kept : f->configurations_max;
	f->cut |= f->cursor < f->mid.count;
	f->stage = SEARCH_SWITCH;
}

void search_switch(struct search_frame *f, search_score *score, const void *context)
{
	struct search_set before = f->now;

	f->cut |= search_set_narrow(&f->then, f->width, score, context);
	f->now = f->then;
	f->then = before;
	search_set_clear(&f->then);
	search_set_clear(&f->mid);
	f->stage = SEARCH_NEXT_EVENT;
}

bool search_save(struct search_frame *f, struct search_checkpoint *c)
{
	c->calls = f->calls;
	c->returns = f->returns;
	return search_set_copy(&c->set, &f->now);
}

void search_go_back(struct search_frame *f, const struct search_checkpoint *c)
{
	search_set_clear(&f->mid);
	search_set_clear(&f->then);
	f->calls = c->calls;
	f->returns = c->returns;
	f->stage = SEARCH_NEXT_EVENT;
}
