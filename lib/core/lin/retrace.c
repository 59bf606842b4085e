/*
 * retrace: a narrow search that finds no way on goes back some way, and comes again with more configurations.
 *
 * What is missing then was left out not long ago.  So the configurations are noted every now and then, close by often and far back
 * seldom.  The first time the search goes back a little way, then further, each time wider; once it is past the place where it
 * had stopped it is as narrow as before.
 */
#include "lib/core/lin/inside.h"

#include <string.h>

enum {
	CLOSE_BITS = 6, FURTHER_BITS = 2,       /* it goes back 64 returns or up to twice as many, then four times that, and so on */
	WIDER_BITS = 2,
	PAST = 64,                      /* returns after which it is past what stopped it */
};

static bool copy(struct lin_configs *to, const struct lin_configs *from)
{
	size_t each = from->shape->stride * sizeof(*from->at);

	if (to->room < from->live) {
		uint64_t *at = lin_memory_array(to->memory, to->at, to->room, from->live, each);

		if (!at)
			return false;
		to->at = at;
		to->room = from->live;
	}
	to->count = to->live = 0;
	for (uint32_t i = 0; i < from->count; i++)
		if (lin_state_of(lin_config(from, i)) != LIN_GONE)
			memcpy(lin_config(to, to->count++), lin_config(from, i), each);
	to->live = to->count;
	return true;
}

static bool note(const struct lin_search *s, struct lin_camp *c)
{
	c->call = s->call;
	c->ret = s->ret;
	return copy(&c->set, &s->now);
}

bool lin_retrace_init(struct lin_search *s)
{
	for (uint32_t i = 0; i < LIN_CAMPS; i++) {
		lin_configs_init(&s->camp[i].set, &s->shape, s->memory);
		if (s->aim.width && !note(s, &s->camp[i]))
			return false;
	}
	return true;
}

void lin_retrace_release(struct lin_search *s)
{
	for (uint32_t i = 0; i < LIN_CAMPS; i++)
		lin_configs_release(&s->camp[i].set);
}

bool lin_retrace_note(struct lin_search *s)
{
	if (!s->aim.width || (s->returned && s->ret < s->stopped + PAST))
		return true;
	s->returned = 0;
	s->width = s->aim.width;
	for (uint32_t i = 0; i < LIN_CAMPS; i += 2) {
		struct lin_camp older = s->camp[i];

		if (s->ret - s->camp[i + 1].ret < UINT32_C(1) << (CLOSE_BITS + FURTHER_BITS * (i / 2)))
			return true;
		s->camp[i] = s->camp[i + 1];
		s->camp[i + 1] = older;
		if (!note(s, &s->camp[i + 1]))
			return false;
	}
	return true;
}

enum lin_state lin_retrace(struct lin_search *s)
{
	const struct lin_camp *to = &s->camp[2 * (size_t)s->returned];

	if (!s->aim.width || !s->cut || s->returned == s->aim.returns)
		return LIN_NO;
	s->stopped = s->ret > s->stopped ? s->ret : s->stopped;
	s->returned++;
	s->width <<= WIDER_BITS;
	lin_returned(s, s->op);
	lin_go_back(s, to->call, to->ret);
	lin_configs_clear(&s->mid);
	lin_configs_clear(&s->then);
	if (!copy(&s->now, &to->set))
		return LIN_NO_MEMORY;
	/* What was noted since led to where it stopped. */
	for (uint32_t i = 0; i < LIN_CAMPS; i++)
		if (s->camp[i].ret > to->ret && !note(s, &s->camp[i]))
			return LIN_NO_MEMORY;
	s->stage = LIN_NEXT_EVENT;
	return LIN_AGAIN;
}
