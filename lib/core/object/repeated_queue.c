/*
 * repeated_queue: a queue into which the same values are put again and again.
 *
 * The history is gone through from one end of a take to the next.  A configuration knows which puts were taken so far; those that are
 * left have no order but that of their times, so that concurrent puts cost nothing.  A take can get a put when all that surely came
 * before it are gone.  The rest follows from what can be exchanged in any order that fits:
 *
 * - A take waits until it ends, or until another needs what it takes away.
 * - Of two puts of one value, both of which it could get, a take gets the one that ended first: the other can be put later.
 * - Takes of unknown outcome, which may get anything and come at any time, wait until something is in the way, and only those takes
 *   are asked to remove it that do not have to.
 * - Who found nothing did so when nothing had to be inside, as soon as that is so; or something was taken away before the next put
 *   ended, for that.
 *
 * What is left to choose is between puts within another one's time, and what did happen of what has an unknown outcome: few
 * configurations, those that need least of the latter first.  A yes is said only by distinct_queue.
 */
#include "lib/core/object/repeated_inside.h"

enum {
	WINDOW = REPEATED_STATE - 1,    /* words of puts that are looked at beyond the first that is left */
	WINDOW_BITS = 64 * WINDOW,
	OPTIONS = 32,
};

/* The first put that is left; and those that were taken, from there on. */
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

/* False: it is too far from the first. */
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

/* Everything that surely was put before that time is taken by others. */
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

/* How many are left that surely were put before that time; no more than so many are counted. */
static uint32_t left_before(const struct repeated *s, const struct repeated_config *c, uint64_t time, uint32_t enough)
{
	uint32_t n = 0;

	for (uint64_t i = c->state[WINDOW]; n < enough && i < s->puts && put_at(s, i)->called < time; i++)
		n += put_at(s, i)->returned < time && !is_taken(c, i);
	return n;
}

struct option { uint32_t put, left; uint64_t returned; bool perhaps; };

/* Is there one that needs no more to be cleared away, and ended no later? */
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

/* Those that found nothing may do so before something more is surely there; `must`: this one has to. */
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

/* It is surely there from then on. */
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
