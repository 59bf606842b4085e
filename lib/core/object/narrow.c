/*
 * narrow: a search that keeps few configurations, which finds an order soon where there is one.
 *
 * Where many operations are under way, or of unknown outcome, nearly all configurations have used what need not be used yet.
 * So those that have spent and used least are kept.  An order that is found so is one.  If none is found nothing is known, and a
 * search that keeps more has to follow.
 */
#include "lib/core/object/inside.h"

enum {
	SPENT_WEIGHS = 8,               /* as much as so many used: what is used had to happen anyway */
	UNSEEN_WEIGHS = 4,              /* the same of what is under way and has not seen yet what it will have seen */
	SCORES = 256,                   /* what is worse by more than that is not told apart */
	ROOM = 2, MIDDLE_ROOM = 4,      /* how many times the width come of one return, and on the way to it */
	MIDDLE_MOST = 64,               /* and if nothing comes of it */
	MIDDLE_ALL = 1024,
};

/* Where a model tells what is missing, few go on, and the right one may come last: so nearly all are looked at. */
bool object_narrow_is_full(const struct object_search *s)
{
	uint64_t width = s->width;

	if (!width || s->then.live >= ROOM * width)
		return width;
	if (s->model->missing)
		return s->mid.live >= MIDDLE_ALL * width;
	return (s->then.live && s->mid.live >= MIDDLE_ROOM * width) || s->mid.live >= MIDDLE_MOST * width;
}

static uint64_t score(const struct object_search *s, const uint64_t *config)
{
	uint64_t used = (uint64_t)object_spent(config) * SPENT_WEIGHS;

	for (uint32_t w = 0; w < s->shape.words; w++) {
		for (uint64_t done = config[OBJECT_DONE + w] & ~s->shape.sees[w]; done; done &= done - 1)
			used++;
		for (uint64_t unseen = s->shape.sees[w] & ~config[OBJECT_DONE + w]; unseen; unseen &= unseen - 1)
			used += UNSEEN_WEIGHS;
	}
	return used;
}

static uint64_t least_score(const struct object_search *s)
{
	uint64_t least = UINT64_MAX;

	for (uint32_t i = 0; i < s->then.count; i++) {
		const uint64_t *config = object_config(&s->then, i);

		if (!object_gone(config) && score(s, config) < least)
			least = score(s, config);
	}
	return least;
}

/* How much worse than the best. */
static uint32_t grade(const struct object_search *s, const uint64_t *config, uint64_t least)
{
	uint64_t more = score(s, config) - least;

	return more < SCORES ? (uint32_t)more : SCORES - 1;
}

void object_narrow(struct object_search *s)
{
	uint32_t of_grade[SCORES] = { 0 }, left = s->width;
	uint64_t least;

	if (!left || s->then.live <= left)
		return;
	s->cut = true;
	least = least_score(s);
	for (uint32_t i = 0; i < s->then.count; i++)
		if (!object_gone(object_config(&s->then, i)))
			of_grade[grade(s, object_config(&s->then, i), least)]++;
	for (uint32_t g = 0; g < SCORES; g++) {
		of_grade[g] = of_grade[g] < left ? of_grade[g] : left;
		left -= of_grade[g];
	}
	for (uint32_t i = 0; i < s->then.count; i++) {
		uint64_t *config = object_config(&s->then, i);
		uint32_t g = object_gone(config) ? 0 : grade(s, config, least);

		if (object_gone(config))
			continue;
		if (of_grade[g]) {
			of_grade[g]--;
			continue;
		}
		config[OBJECT_END] |= OBJECT_GONE;
		s->then.live--;
	}
}
