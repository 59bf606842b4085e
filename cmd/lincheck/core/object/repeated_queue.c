/*
 * repeated_queue: the search rules for a queue with repeated values.
 *
 * The search goes from the return of one take to the next.  A configuration records which puts have been taken.  The
 * remaining puts are ordered only by their intervals, so concurrent puts cost nothing.  A take can get a put once all
 * puts that certainly preceded it are gone.  The other rules follow from exchanges that keep any valid order valid:
 *
 * - A take is delayed until it returns, or until another take needs its value removed.
 * - Of two available puts of one value, a take gets the one that returned first, as the other can happen later.
 * - Takes of unknown outcome can get any value at any time.  They are delayed until a value is in the way, and are used
 *   only if no certain take can remove it.
 * - An operation that found nothing takes effect as soon as the queue can be empty.  Alternatively, values are removed
 *   for it before the next put returns.
 *
 * The remaining choices are between nested puts, and between operations of unknown outcome.  They need few
 * configurations, and those with the fewest unknown outcomes come first.  YES comes only from distinct_queue.
 */
#include "cmd/lincheck/core/object/repeated_inside.h"

enum {
	WINDOW = REPEATED_STATE - 1,    /* words of the bitmap of puts after the first remaining one */
	WINDOW_BITS = 64 * WINDOW,
	OPTIONS = 32,
};

/* The state is the index of the first remaining put, and a bitmap of the taken puts from there on. */
static uint64_t *base(struct repeated_config *c)
{
	return &c->state[WINDOW];
}

static const struct distinct_op *put_at(const struct repeated *s, uint64_t i)
{
	return &s->ops[s->put[i]];
}

static bool is_taken(const struct repeated_config *c, uint64_t put)
{
	uint64_t first = c->state[WINDOW], i = put - first;

	return put < first || (i < WINDOW_BITS && c->state[i / 64] >> (i % 64) & 1);
}

/* Marks a put as taken.  Returns false if it is beyond the window. */
static bool remove_put(struct repeated *s, struct repeated_config *c, uint64_t put)
{
	uint64_t i = put - *base(c);

	if (i >= WINDOW_BITS) {
		s->cut = true;
		return false;
	}
	c->state[i / 64] |= UINT64_C(1) << (i % 64);
	while (c->state[0] & 1) {
		int gone = ~c->state[0] ? __builtin_ctzll(~c->state[0]) : 63;

		for (int w = 0; w < WINDOW; w++)
			c->state[w] = c->state[w] >> gone | (w + 1 < WINDOW ? c->state[w + 1] << (64 - gone) : 0);
		*base(c) += (uint64_t)gone;
	}
	return true;
}

/* Lets other takes remove all values that were certainly put before `time`.  False: they cannot. */
static bool clear_before(struct repeated *s, struct repeated_config *c, uint64_t time, uint32_t but)
{
	for (uint64_t i = c->state[WINDOW]; i < s->puts && put_at(s, i)->called < time; i++) {
		if (put_at(s, i)->returned >= time || is_taken(c, i))
			continue;
		if (!repeated_clear_away(s, c, s->put[i], but) || !remove_put(s, c, i))
			return false;
	}
	return true;
}

/* Counts the remaining values that were certainly put before `time`, up to `enough`. */
static uint32_t left_before(const struct repeated *s, const struct repeated_config *c, uint64_t time, uint32_t enough)
{
	uint32_t n = 0;

	for (uint64_t i = c->state[WINDOW]; n < enough && i < s->puts && put_at(s, i)->called < time; i++)
		n += put_at(s, i)->returned < time && !is_taken(c, i);
	return n;
}

struct option { uint32_t put, left; uint64_t returned; bool perhaps; };

/* Adds an option, unless another needs no more values removed and returned no later. */
static void add_option(struct option *o, uint32_t *count, struct option new)
{
	for (uint32_t i = 0; i < *count; i++)
		if (o[i].left <= new.left && o[i].returned <= new.returned)
			return;
	for (uint32_t i = 0; i < *count; i++)
		if (new.left <= o[i].left && new.returned <= o[i].returned)
			o[i--] = o[--*count];
	o[(*count)++] = new;
}

static uint32_t find_options(struct repeated *s, const struct repeated_config *c, uint32_t value, struct option o[OPTIONS])
{
	uint32_t count = 0, enough = s->unsures - c->spent + REPEATED_SLOTS, perhaps = repeated_perhaps(s, c, value);
	uint64_t soonest = DISTINCT_NEVER;

	if (perhaps != DISTINCT_NONE)
		o[count++] = (struct option){ perhaps, left_before(s, c, s->ops[s->perhaps[perhaps]].called, enough), DISTINCT_NEVER, true };
	for (uint64_t i = c->state[WINDOW]; i < s->puts && put_at(s, i)->called < s->time && put_at(s, i)->called < soonest; i++) {
		const struct distinct_op *put = put_at(s, i);
		uint32_t left;

		if (put->value != value || put->returned > soonest || is_taken(c, i))
			continue;
		left = left_before(s, c, put->called, enough);
		if (left == enough)
			break;
		if (count == OPTIONS) {
			s->cut = true;
			break;
		}
		soonest = put->returned;
		add_option(o, &count, (struct option){ (uint32_t)i, left, put->returned, false });
	}
	return count;
}

static void take_from(struct repeated *s, const struct repeated_config *c, uint32_t op, uint32_t value)
{
	struct option o[OPTIONS];
	uint32_t count = find_options(s, c, value, o);

	for (uint32_t i = 0; i < count; i++) {
		struct repeated_config *next = repeated_draft(s, &s->next, c);
		uint32_t put = o[i].perhaps ? s->perhaps[o[i].put] : s->put[o[i].put];

		if (!clear_before(s, next, s->ops[put].called, op) || !repeated_pair(s, next, op, put))
			continue;
		if (o[i].perhaps)
			repeated_use(next, o[i].put);
		else if (!remove_put(s, next, o[i].put))
			continue;
		repeated_keep(s, &s->next);
	}
}

static void take(struct repeated *s, uint32_t op, uint64_t bit, uint32_t value)
{
	for (uint32_t i = 0; i < s->now.count; i++)
		if (!(repeated_at(&s->now, i)->done & bit))
			take_from(s, repeated_at(&s->now, i), op, value);
}

/* Lets pending operations find the queue empty before it gains a value.  The one in `must` has to do so. */
static void find_nothing(struct repeated *s, uint64_t must)
{
	uint32_t enough = s->unsures + REPEATED_SLOTS;

	for (uint32_t i = 0; i < s->now.count; i++) {
		const struct repeated_config *c = repeated_at(&s->now, i);
		bool open = s->empties & ~c->done, needed = must & ~c->done;
		uint32_t left = open ? left_before(s, c, s->time, enough) : 0;

		if (open && left < enough) {
			struct repeated_config *next = repeated_draft(s, &s->next, c);

			if (clear_before(s, next, s->time, DISTINCT_NONE)) {
				next->done |= s->empties;
				repeated_keep(s, &s->next);
			}
		}
		if (!needed && (!open || left)) {
			repeated_draft(s, &s->next, c);
			repeated_keep(s, &s->next);
		}
	}
}

/* A put's return is the last chance to find the queue empty. */
static void put(struct repeated *s, uint32_t op, uint64_t bit)
{
	(void)op;
	(void)bit;
	find_nothing(s, 0);
}

enum distinct_verdict repeated_queue(const struct distinct_op *ops, uint32_t count, const struct distinct_options *o,
				     struct distinct_result *r)
{
	static const struct repeated_kind queue = { .put = put, .take = take, .empty = find_nothing, .confirm = distinct_queue };

	return repeated_decide(&queue, ops, count, o, r);
}
