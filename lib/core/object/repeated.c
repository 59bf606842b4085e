/*
 * repeated: the way through a history in which values are put again and again, and what it finds out: who took what.  The rules of a
 * queue and of a stack are in repeated_queue.c and repeated_stack.c.
 *
 * Few configurations are kept at first, those that need least of what has an unknown outcome.  A yes is said only by
 * distinct.h, which is asked with a value for each put; a no if nothing was left out.
 */
#include "lib/core/object/repeated_inside.h"

#include <string.h>

/* --- Sets of configurations --- */

bool repeated_set_init(struct repeated *s, struct repeated_set *set, uint32_t room)
{
	*set = (struct repeated_set){ .at = distinct_array(&s->memory, room, s->stride), .room = room, .slots = 64, .turn = 1 };
	while (set->slots < 2 * room)
		set->slots *= 2;
	set->slot = distinct_array(&s->memory, set->slots, sizeof(*set->slot));
	return set->at && set->slot;
}

static uint64_t hash(const struct repeated_config *c)
{
	uint64_t h = c->done * UINT64_C(0x9e3779b97f4a7c15);

	for (int i = 0; i < REPEATED_STATE; i++)
		h = (h ^ h >> 29 ^ c->state[i]) * UINT64_C(0xbf58476d1ce4e5b9);
	return h ^ h >> 32;
}

/* Did a need nothing of unknown outcome that b did not? */
static bool covers(const struct repeated *s, const struct repeated_config *a, const struct repeated_config *b)
{
	if (a->spent > b->spent)
		return false;
	for (uint32_t i = 0; i < (s->perhapses + 63) / 64; i++)
		if (a->used[i] & ~b->used[i])
			return false;
	return true;
}

struct repeated_config *repeated_draft(struct repeated *s, struct repeated_set *set, const struct repeated_config *c)
{
	s->cells_kept = s->cells_count;
	return memcpy(repeated_at(s, set, set->count), c, s->stride);
}

struct repeated_config *repeated_keep(struct repeated *s, struct repeated_set *set)
{
	struct repeated_config *c = repeated_at(s, set, set->count);
	uint32_t at = (uint32_t)hash(c) & (set->slots - 1);

	for (; set->slot[at] >> 32 == set->turn; at = (at + 1) & (set->slots - 1)) {
		struct repeated_config *other = repeated_at(s, set, (uint32_t)set->slot[at]);

		if (other->done == c->done && !memcmp(other->state, c->state, sizeof(c->state)) && covers(s, other, c)) {
			s->cells_count = s->cells_kept;
			return other;
		}
	}
	if (set->count + 1 == set->room) {
		s->cut = true;
		return NULL;
	}
	set->slot[at] = (uint64_t)set->turn << 32 | set->count++;
	return c;
}

/* `next` is `now`: of too many, those that need least of what may not have happened. */
static void turn_over(struct repeated *s)
{
	uint32_t kept = 0, cost = 0, room = s->width;
	struct repeated_set old = s->now;

	s->now = s->next;
	s->next = old;
	if (s->now.count <= s->width)
		return;
	s->cut = true;
	memset(s->costs, 0, (s->unsures + s->perhapses + (size_t)1) * sizeof(*s->costs));
	for (uint32_t i = 0; i < s->now.count; i++)
		s->costs[repeated_at(s, &s->now, i)->cost]++;
	for (; s->costs[cost] <= room; cost++)
		room -= s->costs[cost];
	for (uint32_t i = 0; i < s->now.count; i++) {
		const struct repeated_config *c = repeated_at(s, &s->now, i);

		if (c->cost > cost || (c->cost == cost && !room))
			continue;
		room -= c->cost == cost;
		memmove(repeated_at(s, &s->now, kept++), c, s->stride);
	}
	s->now.count = kept;
}

/* --- Changes of a configuration --- */

uint32_t repeated_cell(struct repeated *s, union repeated_cell cell)
{
	union repeated_cell **block = &s->cells[s->cells_count / REPEATED_BLOCK];

	if (s->cells_count < REPEATED_CELLS && !*block)
		*block = distinct_array(&s->memory, REPEATED_BLOCK, sizeof(**block));
	if (s->cells_count == REPEATED_CELLS || !*block) {
		s->cut = true;
		return 0;
	}
	(*block)[s->cells_count % REPEATED_BLOCK] = cell;
	return s->cells_count++;
}

bool repeated_pair(struct repeated *s, struct repeated_config *c, uint32_t take, uint32_t put)
{
	c->pairs = repeated_cell(s, (union repeated_cell){ .pair = { c->pairs, 0, take, put } });
	return c->pairs;
}

uint32_t repeated_taker(const struct repeated *s, const struct repeated_config *c, uint32_t value, uint32_t but)
{
	uint32_t best = DISTINCT_NONE;

	for (uint32_t i = 0; i < s->slots; i++) {
		uint32_t op = s->under_way[i];

		if (op != DISTINCT_NONE && op != but && !(c->done >> i & 1) && s->ops[op].kind == DISTINCT_TAKE &&
		    s->ops[op].value == value &&
		    (best == DISTINCT_NONE || s->ops[op].returned < s->ops[s->under_way[best]].returned))
			best = i;
	}
	return best;
}

bool repeated_clear_away(struct repeated *s, struct repeated_config *c, uint32_t put, uint32_t but)
{
	uint32_t slot = repeated_taker(s, c, s->ops[put].value, but);

	if (slot != DISTINCT_NONE) {
		c->done |= UINT64_C(1) << slot;
		return repeated_pair(s, c, s->under_way[slot], put);
	}
	if (c->spent == s->unsures)
		return false;
	c->cost++;
	return repeated_pair(s, c, s->unsure[c->spent++], put);
}

uint32_t repeated_perhaps(const struct repeated *s, const struct repeated_config *c, uint32_t value)
{
	for (uint32_t i = 0; i < s->perhapses && s->ops[s->perhaps[i]].called < s->time; i++)
		if (s->ops[s->perhaps[i]].value == value && !(c->used[i / 64] >> (i % 64) & 1))
			return i;
	return DISTINCT_NONE;
}

void repeated_use(struct repeated_config *c, uint32_t perhaps)
{
	c->used[perhaps / 64] |= UINT64_C(1) << (perhaps % 64);
	c->cost++;
}

/* --- Events --- */

/* Of a call that takes several, each begins when it ends: only what is done at the same time could need it sooner. */
static bool is_drained(const struct repeated *s, uint32_t op)
{
	return distinct_goes_on(s->ops, op) || (op + 1 < s->ops_count && distinct_goes_on(s->ops, op + 1));
}

static void begin_op(struct repeated *s, uint32_t op)
{
	uint32_t i = 0;

	while (i < REPEATED_SLOTS && s->under_way[i] != DISTINCT_NONE)
		i++;
	if (i == REPEATED_SLOTS) {
		s->cut = true;
		s->now.count = 0;
		return;
	}
	s->under_way[i] = op;
	s->slots = s->slots > i + 1 ? s->slots : i + 1;
	if (s->ops[op].kind == DISTINCT_EMPTY)
		s->empties |= UINT64_C(1) << i;
}

static void call_op(struct repeated *s, uint32_t op)
{
	if (s->ops[op].unknown) {
		if (s->ops[op].kind == DISTINCT_TAKE)
			s->unsure[s->unsures++] = op;
		return;
	}
	s->cut |= s->drains || (s->open && is_drained(s, op) && !distinct_goes_on(s->ops, op));
	s->open++;
	s->drains += is_drained(s, op);
	if ((s->ops[op].kind != DISTINCT_PUT || s->kind->puts_wait) && !is_drained(s, op))
		begin_op(s, op);
}

/* What could it have got?  Nobody got over it, and the configurations before it are in `next`. */
static void find_instead(struct repeated *s, uint32_t op, uint64_t bit)
{
	struct repeated_set none = s->now;

	s->now = s->next;
	s->next = none;
	for (uint32_t i = 0; i < s->values.count && s->could_count <= DISTINCT_COULD_MAX; i++) {
		repeated_clear(&s->next);
		s->kind->take(s, op, bit, s->values.value[i]);
		if (s->next.count && s->could_count++ < DISTINCT_COULD_MAX)
			s->could[s->could_count - 1] = s->values.value[i];
	}
	s->now.count = 0;
}

static void end_take(struct repeated *s, uint32_t op, uint64_t bit)
{
	for (uint32_t i = 0; i < s->now.count; i++) {
		const struct repeated_config *c = repeated_at(s, &s->now, i);

		if (!(c->done & bit))
			continue;
		repeated_draft(s, &s->next, c);
		repeated_keep(s, &s->next);
	}
	s->kind->take(s, op, bit, s->ops[op].value);
}

static void end_op(struct repeated *s, uint32_t op)
{
	uint64_t bit = 0;

	if (s->ops[op].kind == DISTINCT_PUT && !s->kind->puts_wait && !s->empties)
		return;
	if (is_drained(s, op))
		begin_op(s, op);
	for (uint32_t i = 0; i < s->slots; i++)
		if (s->under_way[i] == op)
			bit = UINT64_C(1) << i;
	repeated_clear(&s->next);
	if (s->ops[op].kind == DISTINCT_PUT)
		s->kind->put(s, op, bit);
	else if (s->ops[op].kind == DISTINCT_TAKE)
		end_take(s, op, bit);
	else
		s->kind->empty(s, bit);
	turn_over(s);
	if (!s->now.count && !s->cut && s->ops[op].kind == DISTINCT_TAKE)
		find_instead(s, op, bit);
	for (uint32_t i = 0; i < s->now.count; i++)
		repeated_at(s, &s->now, i)->done &= ~bit;
	if (bit)
		s->under_way[__builtin_ctzll(bit)] = DISTINCT_NONE;
	s->empties &= ~bit;
}

/* --- One run --- */

/* False: no memory. */
static bool begin(struct repeated *s, uint32_t width)
{
	enum { MORE = 8 };              /* than go on */

	s->width = width;
	s->cut = false;
	s->cells_count = 1;
	s->open = s->drains = s->unsures = 0;
	s->empties = 0;
	memset(s->under_way, 0xff, sizeof(s->under_way));
	if (!repeated_set_init(s, &s->now, MORE * width) || !repeated_set_init(s, &s->next, MORE * width) ||
	    (s->kind->begin && !s->kind->begin(s)))
		return false;
	s->now.count = 1;
	return true;
}

/* The operation that no configuration gets over; DISTINCT_NONE. */
static uint32_t run(struct repeated *s)
{
	enum { EVENTS = 64 };           /* between two questions whether to stop */

	for (uint32_t i = 0; i < s->events; i++) {
		const struct repeated_event *e = &s->event[s->order[i]];

		s->time = e->place;
		if (i % EVENTS == 0 && s->stop && s->stop(s->stop_self)) {
			s->cut = true;
			return e->op;
		}
		if (e->ends) {
			end_op(s, e->op);
			s->open--;
			s->drains -= is_drained(s, e->op);
		} else {
			call_op(s, e->op);
		}
		if (!s->now.count)
			return e->op;
	}
	return DISTINCT_NONE;
}

/* --- The verdict --- */

static void sort_out(struct repeated *s)
{
	for (uint32_t i = 0; i < s->ops_count; i++) {
		const struct distinct_op *op = &s->ops[i];

		if (op->kind == DISTINCT_PUT) {
			distinct_names_add(&s->values, op->value);
			if (op->unknown)
				s->perhaps[s->perhapses++] = i;
			else
				s->put[s->puts++] = i;
		}
		s->event[s->events++] = (struct repeated_event){ op->called, i, false };
		if (!op->unknown)
			s->event[s->events++] = (struct repeated_event){ op->returned, i, true };
	}
	for (uint32_t i = 0; i < s->events; i++)
		s->order[i] = i;
	s->stride = sizeof(struct repeated_config) + (s->perhapses + 63) / 64 * sizeof(uint64_t);
}

/* False: no memory. */
static bool prepare(struct repeated *s)
{
	struct distinct_memory *m = &s->memory;
	size_t count = s->ops_count;

	s->put = distinct_array(m, count, sizeof(*s->put));
	s->perhaps = distinct_array(m, count, sizeof(*s->perhaps));
	s->unsure = distinct_array(m, count, sizeof(*s->unsure));
	s->costs = distinct_array(m, count + 2, sizeof(*s->costs));
	s->event = distinct_array(m, 2 * count, sizeof(*s->event));
	s->order = distinct_array(m, 2 * count, sizeof(*s->order));
	s->cells = distinct_array(m, REPEATED_CELLS / REPEATED_BLOCK, sizeof(*s->cells));
	if (!s->put || !s->perhaps || !s->unsure || !s->costs || !s->event || !s->order || !s->cells ||
	    !distinct_names_init(&s->values, m, s->ops_count))
		return false;
	sort_out(s);
	return distinct_sort(m, &s->ops->called, sizeof(*s->ops), s->put, s->puts) &&
	       distinct_sort(m, &s->ops->called, sizeof(*s->ops), s->perhaps, s->perhapses) &&
	       distinct_sort(m, &s->event->place, sizeof(*s->event), s->order, s->events);
}

/* Each put gets a value of its own, and each take that of its put. */
static bool tell_apart(struct repeated *s, struct distinct_op *ops)
{
	uint32_t *left = distinct_array(&s->memory, s->ops_count + (size_t)1, sizeof(*left)), count = 1;
	uint64_t end = s->events ? s->event[s->order[s->events - 1]].place : 0;

	if (!left)
		return false;
	memcpy(ops, s->ops, s->ops_count * sizeof(*ops));
	for (uint32_t i = 0; i < s->ops_count; i++)
		ops[i].value = i;
	for (left[0] = repeated_at(s, &s->now, 0)->pairs; count;) {
		uint32_t cell = left[--count];

		while (cell) {
			const union repeated_cell *c = repeated_cell_at(s, cell);

			if (c->pair.take != DISTINCT_NONE)
				ops[c->pair.take].value = c->pair.put;
			if (c->pair.inner)
				left[count++] = c->pair.inner;
			cell = c->pair.before;
		}
	}
	/* Those of unknown outcome that happened did so by the end. */
	for (uint32_t i = 0; i < s->ops_count; i++)
		if (ops[i].kind == DISTINCT_TAKE && ops[i].unknown && ops[i].value != i) {
			ops[i].unknown = false;
			ops[i].returned = ++end;
		}
	return true;
}

static enum distinct_verdict confirm(struct repeated *s, const struct distinct_options *o, struct distinct_result *r)
{
	struct distinct_op *ops = distinct_array(&s->memory, s->ops_count, sizeof(*ops));
	struct distinct_options rest = *o;
	enum distinct_verdict verdict;

	if (s->kind->finish && !s->kind->finish(s, repeated_at(s, &s->now, 0)))
		return DISTINCT_NOT;
	if (!ops || !tell_apart(s, ops))
		return DISTINCT_NO_MEMORY;
	if (o->memory_max)
		rest.memory_max = o->memory_max - s->memory.now + (o->memory_max == s->memory.now);
	verdict = s->kind->confirm(ops, s->ops_count, &rest, r);
	if (verdict != DISTINCT_NO)
		return verdict;
	distinct_release(r);
	return DISTINCT_NOT;
}

static enum distinct_verdict blame(struct repeated *s, uint32_t stuck, struct distinct_result *r)
{
	if (!distinct_result_new(r, &s->memory, 1))
		return DISTINCT_NO_MEMORY;
	r->at[r->count++] = stuck;
	r->instead = true;
	r->could_count = s->could_count;
	memcpy(r->could, s->could, sizeof(r->could));
	return DISTINCT_NO;
}

enum distinct_verdict repeated_decide(const struct repeated_kind *kind, const struct distinct_op *ops, uint32_t count,
				      const struct distinct_options *o, struct distinct_result *r)
{
	static const uint32_t widths[] = { 64, 256, 1024, 16384 };
	struct repeated s = { .kind = kind, .ops = ops, .ops_count = count, .memory.max = o->memory_max,
			      .stop = o->stop, .stop_self = o->stop_self };
	enum distinct_verdict verdict = DISTINCT_NOT;

	*r = (struct distinct_result){ 0 };
	if (!prepare(&s))
		verdict = DISTINCT_NO_MEMORY;
	for (size_t i = 0; i < sizeof(widths) / sizeof(*widths) && verdict == DISTINCT_NOT && begin(&s, widths[i]); i++) {
		uint32_t stuck;

		s.last = i + 1 == sizeof(widths) / sizeof(*widths);
		stuck = run(&s);

		if (stuck == DISTINCT_NONE) {
			verdict = confirm(&s, o, r);
			break;
		}
		if (!s.cut)
			verdict = blame(&s, stuck, r);
	}
	r->bytes_max += s.memory.now;
	distinct_memory_release(&s.memory);
	return verdict;
}
