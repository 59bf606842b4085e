/*
 * checkpoints: a narrow search that gets stuck goes back and retries with more configurations.
 *
 * The missing configuration was usually dropped shortly before.  So checkpoints are dense near the present and sparse
 * further back.  They come in pairs, of which a retry uses the older one.  Each retry goes back further and is wider.
 * Once the search has passed the place where it got stuck, it returns to its first width.
 */
#include "lib/core/lin/inside.h"

enum {
	NEAREST_BITS = 6,               /* the first retry goes back 64 to 128 returns */
	FURTHER_BITS = 2,               /* each further one, four times as far */
	WIDER_BITS = 2,
	PAST = 64,                      /* returns after which the search has passed the place */
};

bool lin_checkpoint(struct lin_search *s)
{
	struct search_frame *f = &s->frame;

	if (!s->aim.width || (s->retries && f->returns < s->stopped + PAST))
		return true;
	s->retries = 0;
	f->width = s->aim.width;
	for (size_t level = 0; level < SEARCH_CHECKPOINTS / 2; level++) {
		struct search_checkpoint *pair = &f->checkpoints[2 * level], oldest;

		if (f->returns - pair[1].returns < UINT32_C(1) << (NEAREST_BITS + FURTHER_BITS * level))
			return true;
		oldest = pair[0];
		pair[0] = pair[1];
		pair[1] = oldest;
		if (!search_save(f, &pair[1]))
			return false;
	}
	return true;
}

enum lin_state lin_retry(struct lin_search *s)
{
	struct search_frame *f = &s->frame;
	const struct search_checkpoint *to = &f->checkpoints[2 * (size_t)s->retries];

	if (!s->aim.width || !f->cut || s->retries == s->aim.retries)
		return LIN_NO;
	s->stopped = f->returns > s->stopped ? f->returns : s->stopped;
	s->retries++;
	f->width <<= WIDER_BITS;
	lin_returned(s, s->op);
	lin_go_back(s, to->calls, to->returns);
	search_go_back(f, to);
	if (!search_set_copy(&f->now, &to->set))
		return LIN_NO_MEMORY;
	/* The later checkpoints led to the dead end. */
	for (uint32_t i = 0; i < SEARCH_CHECKPOINTS; i++)
		if (f->checkpoints[i].returns > to->returns && !search_save(f, &f->checkpoints[i]))
			return LIN_NO_MEMORY;
	return LIN_AGAIN;
}
