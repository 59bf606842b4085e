/*
 * saves: a narrow search that finds nothing goes back some returns, and is wider until it has passed the place.
 *
 * It is saved after each 16th return, in one place; after each 32nd in another, and so on: so there is always one that is about as
 * far back as is wanted.  What one place costs does not follow the length of the history.
 */
#include "lib/core/object/inside.h"

#include <string.h>

enum {
	EACH = 16,                      /* returns */
	SETBACKS_MAX = 6,               /* at one place: each goes back 4 times as far as the one before, and every other is wider */
	WIDER = 8,
};

void object_saves_release(struct object_search *s)
{
	for (int i = 0; i < OBJECT_SAVES; i++) {
		object_configs_release(&s->saves[i].set);
		object_drop(s->memory, s->saves[i].slots, s->saves[i].slots_room, sizeof(*s->saves[i].slots));
	}
}

uint32_t object_sets(struct object_search *s, struct object_configs *sets[OBJECT_SAVES + 1])
{
	uint32_t count = 1;

	sets[0] = &s->now;
	for (int i = 0; i < OBJECT_SAVES; i++)
		if (s->saves[i].there)
			sets[count++] = &s->saves[i].set;
	return count;
}

/* Slots and pools to or from the save. */
static void copy_slots(struct object_search *s, uint64_t *slots, bool save)
{
	size_t words = s->shape.words;
	uint64_t *called = slots + 2 * words + 32 * words;

	memcpy(save ? slots : s->busy, save ? s->busy : slots, words * sizeof(*slots));
	memcpy(save ? slots + words : s->shape.sees, save ? s->shape.sees : slots + words, words * sizeof(*slots));
	memcpy(save ? (void *)(slots + 2 * words) : s->op_in, save ? s->op_in : (void *)(slots + 2 * words),
	       64 * words * sizeof(*s->op_in));
	for (uint32_t k = 0; k < s->pools_count; k++) {
		if (save)
			called[k] = s->pools[k].called;
		else
			s->pools[k].called = (uint32_t)called[k];
	}
}

static bool save_in(struct object_search *s, struct object_save *save)
{
	struct object_configs *set = &save->set;

	if (!save->slots) {
		save->slots_room = 34 * (size_t)s->shape.words + s->pools_count;
		save->slots = object_zeros(s->memory, save->slots_room, sizeof(*save->slots));
		*set = (struct object_configs){ .shape = &s->shape, .memory = s->memory };
	}
	if (!save->slots)
		return false;
	set->count = 0;
	for (uint32_t i = 0; i < s->now.count; i++) {
		if (object_gone(object_config(&s->now, i)))
			continue;
		if (set->count == set->room &&
		    !object_more(s->memory, &set->at, &set->room, s->shape.stride * sizeof(*set->at)))
			return false;
		memcpy(object_config(set, set->count++), object_config(&s->now, i), s->shape.stride * sizeof(*set->at));
	}
	copy_slots(s, save->slots, true);
	save->returns = s->returns;
	save->call = s->call;
	save->there = true;
	return true;
}

bool object_save(struct object_search *s)
{
	if (s->setbacks && s->returns > s->farthest + EACH) {
		s->setbacks = 0;
		s->width = s->aim.width;
		s->guides = s->aim.guided;
		s->slack = 0;
	}
	if (s->setbacks && s->returns > s->farthest && s->model->missing)
		s->slack = 1;
	for (int i = 0; i < OBJECT_SAVES && s->width && s->returns % ((uint64_t)EACH << i) == 0; i++)
		if (!save_in(s, &s->saves[i]))
			return false;
	return true;
}

bool object_go_back(struct object_search *s)
{
	struct object_save *to = NULL;
	uint64_t back;

	if (!s->width || (!s->cut && !s->guided) || s->setbacks == SETBACKS_MAX)
		return false;
	if (!s->setbacks || s->returns > s->farthest)
		s->farthest = s->returns;
	back = UINT64_C(1) << 2 * s->setbacks;
	for (int i = 0; i < OBJECT_SAVES; i++)
		if (s->saves[i].there && (s->saves[i].returns + back <= s->farthest || !s->saves[i].returns) &&
		    (!to || s->saves[i].returns > to->returns))
			to = &s->saves[i];
	if (!to)
		return false;
	s->width = s->aim.width;
	for (uint32_t i = s->model->missing ? 1 : 0; i <= s->setbacks; i += 2)
		s->width *= WIDER;
	s->guides = s->aim.guided && s->setbacks % 2;
	s->slack = 1 + s->setbacks / 2;
	s->setbacks++;
	object_configs_clear(&s->now);
	object_configs_clear(&s->mid);
	object_configs_clear(&s->then);
	for (uint32_t i = 0; i < to->set.count; i++)
		if (object_configs_add(&s->now, object_config(&to->set, i)) == OBJECT_ADD_FAILED)
			return false;
	copy_slots(s, to->slots, false);
	s->returns = to->returns;
	s->call = to->call;
	s->stage = OBJECT_NEXT_EVENT;
	for (int i = 0; i < OBJECT_SAVES; i++)
		s->saves[i].there &= s->saves[i].returns <= s->returns;
	return true;
}
