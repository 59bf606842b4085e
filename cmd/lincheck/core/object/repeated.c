/*
 * repeated: the search through a history with repeated values, which matches takes with puts.  The rules for a queue
 * and a stack are in repeated_queue.c and repeated_stack.c.
 *
 * The first runs keep only the few configurations that use the fewest operations of unknown outcome.  YES comes only
 * from distinct.h, which checks the matching with a unique value per put.  NO requires an exhaustive run.
 */
#include "cmd/lincheck/core/object/repeated_inside.h"

/* --- Sets of configurations --- */

bool repeated_set_init(struct repeated *s, struct search_set *set)
{
	enum { MORE = 8 };              /* a set holds so many times the width, including a draft */

	set->memory = &s->memory;
	set->stride = sizeof(struct repeated_config) / sizeof(uint64_t) + (s->perhapses + 63) / 64;
	set->limit = MORE * s->width - 1;
	search_set_clear(set);
	return search_set_reserve(set, set->limit + 1);
}

static inline uint64_t hash(const void *search, const uint64_t *config)
{
	const uint64_t *state = ((const struct repeated_config *)config)->state;
	uint64_t h = search_hash_state(config);

	(void)search;
	for (int i = 0; i < REPEATED_STATE; i++)
		h = (h + state[i]) * SPLITMIX_GAMMA;
	return search_hash_word(h, 0);
}

/* True if both have the same state, and a needed no operation of unknown outcome that b did not. */
static inline bool covers(const void *search, const uint64_t *first, const uint64_t *second)
{
	const struct repeated_config *a = (const void *)first, *b = (const void *)second;
	const struct repeated *s = search;

	if (a->spent > b->spent || memcmp(a->state, b->state, sizeof(a->state)) != 0)
		return false;
	for (uint32_t i = 0; i < (s->perhapses + 63) / 64; i++)
		if (a->used[i] & ~b->used[i])
			return false;
	return true;
}

struct repeated_config *repeated_draft(struct repeated *s, struct search_set *set, const struct repeated_config *c)
{
	s->cells_kept = s->cells_count;
	return memcpy(repeated_at(set, set->count), c, set->stride * sizeof(uint64_t));
}

struct repeated_config *repeated_keep(struct repeated *s, struct search_set *set)
{
	static const struct search_rule rule = { .hash = hash, .covers = covers, .never_drops = true };
	uint64_t *draft = search_set_at(set, set->count), *kept = search_set_add(set, &rule, s, draft, nullptr);

	if (!kept)
		s->cut = true;
	else if (kept != draft)
		s->cells_count = s->cells_kept;
	return (struct repeated_config *)kept;
}

static uint64_t cost(const void *unused, const uint64_t *config)
{
	(void)unused;
	return config_spent(config);
}

/* Swaps `now` and `next`. */
static void swap_sets(struct repeated *s)
{
	struct search_set old = s->now;

	s->now = s->next;
	s->next = old;
}

/*
 * Makes `next` the new `now`.  If it is too large, only the configurations that spent least are copied, without gaps.
 */
static void turn_over(struct repeated *s)
{
	if (!search_set_narrow(&s->next, s->width, cost, nullptr)) {
		swap_sets(s);
		return;
	}
	s->cut = true;
	if (!search_set_copy(&s->now, &s->next))
		search_set_clear(&s->now);
}

/* --- Changes of a configuration --- */

uint32_t repeated_cell(struct repeated *s, union repeated_cell cell)
{
	union repeated_cell **block = &s->cells[s->cells_count / REPEATED_BLOCK];

	if (s->cells_count < REPEATED_CELLS && !*block)
		*block = memory_array(&s->memory, REPEATED_BLOCK, sizeof(**block));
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

uint32_t repeated_pending(const struct repeated *s, const struct repeated_config *c, enum distinct_kind kind,
			  uint32_t value, uint32_t but)
{
	uint32_t best = DISTINCT_NONE;

	for (uint32_t i = 0; i < s->slots; i++) {
		uint32_t op = s->under_way[i];

		if (op != DISTINCT_NONE && op != but && !(c->done >> i & 1) && s->ops[op].kind == kind &&
		    s->ops[op].value == value &&
		    (best == DISTINCT_NONE || s->ops[op].returned < s->ops[s->under_way[best]].returned))
			best = i;
	}
	return best;
}

bool repeated_clear_away(struct repeated *s, struct repeated_config *c, uint32_t put, uint32_t but)
{
	uint32_t slot = repeated_pending(s, c, DISTINCT_TAKE, s->ops[put].value, but);

	if (slot != DISTINCT_NONE) {
		c->done |= UINT64_C(1) << slot;
		return repeated_pair(s, c, s->under_way[slot], put);
	}
	if (c->spent == s->unsures)
		return false;
	c->header += CONFIG_SPENT_ONE;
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
	c->header += CONFIG_SPENT_ONE;
}

/* --- Events --- */

/* True for an operation of a drain.  It starts only at its return; just a concurrent one could need it sooner. */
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
		search_set_clear(&s->now);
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

/* Finds the values that a failed take could have returned.  The configurations before it are in `next`. */
static void find_instead(struct repeated *s, uint32_t op, uint64_t bit)
{
	swap_sets(s);
	for (uint32_t i = 0; i < s->values.count && s->could_count <= DISTINCT_COULD_MAX; i++) {
		search_set_clear(&s->next);
		s->kind->take(s, op, bit, (uint32_t)s->values.keys[i]);
		if (s->next.count && s->could_count++ < DISTINCT_COULD_MAX)
			s->could[s->could_count - 1] = (uint32_t)s->values.keys[i];
	}
	search_set_clear(&s->now);
}

static void end_take(struct repeated *s, uint32_t op, uint64_t bit)
{
	for (uint32_t i = 0; i < s->now.count; i++) {
		const struct repeated_config *c = repeated_at(&s->now, i);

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
	search_set_clear(&s->next);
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
		repeated_at(&s->now, i)->done &= ~bit;
	if (bit)
		s->under_way[__builtin_ctzll(bit)] = DISTINCT_NONE;
	s->empties &= ~bit;
}

/* --- One run --- */

/* False: no memory. */
static bool begin(struct repeated *s, uint32_t width)
{
	s->width = width;
	s->cut = false;
	s->cells_count = 1;
	s->open = s->drains = s->unsures = 0;
	s->empties = 0;
	memset(s->under_way, 0xff, sizeof(s->under_way));
	if (!repeated_set_init(s, &s->now) || !repeated_set_init(s, &s->next) || (s->kind->begin && !s->kind->begin(s)))
		return false;
	memset(s->now.configs, 0, s->now.stride * sizeof(uint64_t));
	s->now.count = s->now.live = 1;
	return true;
}

/* Returns the operation that no configuration survives, or DISTINCT_NONE. */
static uint32_t run(struct repeated *s)
{
	enum { EVENTS = 64 };           /* between two calls of `stop` */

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

/* False: no memory. */
static bool sort_out(struct repeated *s)
{
	for (uint32_t i = 0; i < s->ops_count; i++) {
		const struct distinct_op *op = &s->ops[i];

		if (op->kind == DISTINCT_PUT) {
			if (numbering_add(&s->values, &s->memory, op->value) == INDEX_NONE)
				return false;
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
	return true;
}

/* False: no memory. */
static bool prepare(struct repeated *s)
{
	struct memory *m = &s->memory;
	size_t count = s->ops_count;

	if (!MEMORY_NEW(m, s->put, count) || !MEMORY_NEW(m, s->perhaps, count) || !MEMORY_NEW(m, s->unsure, count) ||
	    !MEMORY_NEW(m, s->event, 2 * count) || !MEMORY_NEW(m, s->order, 2 * count) ||
	    !MEMORY_NEW(m, s->cells, REPEATED_CELLS / REPEATED_BLOCK) || !sort_out(s))
		return false;
	return distinct_sort(m, &s->ops->called, sizeof(*s->ops), s->put, s->puts) &&
	       distinct_sort(m, &s->ops->called, sizeof(*s->ops), s->perhaps, s->perhapses) &&
	       distinct_sort(m, &s->event->place, sizeof(*s->event), s->order, s->events);
}

/* Gives each put a unique value, and each take the value of its matched put. */
static bool tell_apart(struct repeated *s, struct distinct_op *ops)
{
	uint32_t *left = memory_array(&s->memory, s->ops_count + (size_t)1, sizeof(*left)), count = 1;
	uint64_t end = s->events ? s->event[s->order[s->events - 1]].place : 0;

	if (!left)
		return false;
	memcpy(ops, s->ops, s->ops_count * sizeof(*ops));
	for (uint32_t i = 0; i < s->ops_count; i++)
		ops[i].value = i;
	for (left[0] = repeated_at(&s->now, 0)->pairs; count;) {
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
	/* Matched takes of unknown outcome become certain, and return after the end of the history. */
	for (uint32_t i = 0; i < s->ops_count; i++)
		if (ops[i].kind == DISTINCT_TAKE && ops[i].unknown && ops[i].value != i) {
			ops[i].unknown = false;
			ops[i].returned = ++end;
		}
	return true;
}

static enum distinct_verdict confirm(struct repeated *s, const struct distinct_options *o, struct distinct_result *r)
{
	struct distinct_op *ops = memory_array(&s->memory, s->ops_count, sizeof(*ops));
	struct distinct_options rest = *o;
	enum distinct_verdict verdict;

	if (s->kind->finish && !s->kind->finish(s, repeated_at(&s->now, 0)))
		return DISTINCT_NOT;
	if (!ops || !tell_apart(s, ops))
		return DISTINCT_NO_MEMORY;
	if (o->memory_max)
		rest.memory_max = o->memory_max - s->memory.used + (o->memory_max == s->memory.used);
	verdict = s->kind->confirm(ops, s->ops_count, &rest, r);
	r->bytes_max += s->memory.used;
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

	*r = (struct distinct_result){};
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
	return distinct_finish(verdict, ops, count, nullptr, &s.memory, r);
}
