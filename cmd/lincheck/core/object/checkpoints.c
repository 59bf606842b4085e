/*
 * checkpoints: a narrow search that gets stuck goes back, and is wider until it has passed that place.
 *
 * The first checkpoint is saved at every 16th return, the second at every 32nd, and so on.  So one of them always lies
 * about as far back as a retry needs, and the cost of a retry does not depend on the length of the history.
 */
#include "cmd/lincheck/core/object/inside.h"

enum {
	INTERVAL = 16,                  /* returns */
	RETRIES_MAX = 6,                /* at one place; each goes four times as far back, every second is wider */
	WIDER = 8,
};

bool object_checkpoint(struct object_search *s)
{
	struct search_frame *f = &s->frame;

	if (s->retries && f->returns > s->farthest + INTERVAL) {
		s->retries = 0;
		f->width = s->aim.width;
		s->guides = s->aim.guided;
		s->slack = 0;
	}
	if (s->retries && f->returns > s->farthest && s->model->missing)
		s->slack = 1;
	for (uint32_t i = 0; i < SEARCH_CHECKPOINTS && f->width && f->returns % ((uint32_t)INTERVAL << i) == 0; i++) {
		memcpy(s->saved_flights + i * s->flight_bytes, s->busy, s->flight_bytes);
		if (!search_save(f, &f->checkpoints[i]))
			return false;
	}
	return true;
}

/* The latest checkpoint that lies far enough back or at the start, or nullptr. */
static const struct search_checkpoint *choose(const struct object_search *s)
{
	const struct search_checkpoint *all = s->frame.checkpoints, *best = nullptr;
	uint32_t back = UINT32_C(1) << 2 * s->retries;

	for (const struct search_checkpoint *c = all; c < all + SEARCH_CHECKPOINTS; c++)
		if (c->set.count && (c->returns + back <= s->farthest || !c->returns) &&
		    (!best || c->returns > best->returns))
			best = c;
	return best;
}

enum object_verdict object_retry(struct object_search *s)
{
	struct search_frame *f = &s->frame;
	const struct search_checkpoint *to;

	if (!f->width || (!f->cut && !s->guided) || s->retries == RETRIES_MAX)
		return OBJECT_NO;
	if (!s->retries || f->returns > s->farthest)
		s->farthest = f->returns;
	to = choose(s);
	if (!to)
		return OBJECT_NO;
	f->width = s->aim.width;
	for (uint32_t i = s->model->missing ? 1 : 0; i <= s->retries; i += 2)
		f->width *= WIDER;
	s->guides = s->aim.guided && s->retries % 2;
	s->slack = 1 + s->retries / 2;
	s->retries++;
	search_go_back(f, to);
	search_set_clear(&f->now);
	for (uint32_t i = 0; i < to->set.count; i++)
		if (!object_configs_add(s, &f->now, search_set_at(&to->set, i)))
			return OBJECT_NO_MEMORY;
	memcpy(s->busy, s->saved_flights + (size_t)(to - f->checkpoints) * s->flight_bytes, s->flight_bytes);
	for (uint32_t i = 0; i < SEARCH_CHECKPOINTS; i++)
		if (f->checkpoints[i].returns > f->returns)
			search_set_clear(&f->checkpoints[i].set);
	return OBJECT_AGAIN;
}
