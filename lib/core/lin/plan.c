/*
 * plan: what the operations are to the ways to decide, sorted.
 *
 * One of unknown outcome whose value was seen, and was written by no other, must have happened, before it was seen.
 */
#include "lib/core/lin/inside.h"

#include <assert.h>

/* The stages, in the order in which they run. */
enum { NAME, JUDGE, CALLS, VALUES, RETURNS, DEMANDS, POOLS, MEMBERS, MADE };

/* --- What each is --- */

static bool sees(const struct lin_op *op)
{
	return op->outcome == LIN_OK && (op->kind == LIN_READ || (op->kind == LIN_CAS && op->from == op->value &&
								  (!op->create || op->from == LIN_MISSING)));
}

static enum lin_role role_of(const struct lin_op *op)
{
	if (op->outcome == LIN_UNKNOWN && op->kind == LIN_READ)
		return LIN_IDLE;
	if (sees(op) || op->outcome == LIN_NO_KEY)
		return LIN_SEES;
	if (op->outcome == LIN_OTHER_VALUE || op->outcome == LIN_NOT_FROM)
		return LIN_SEES_OTHER;
	switch (op->kind) {
	case LIN_WRITE:
		return LIN_WRITES;
	case LIN_CAS:
		return LIN_SWAPS;
	case LIN_DELETE:
		return LIN_DELETES;
	default:
		assert(!"a kind of operation");
		return LIN_IDLE;
	}
}

bool lin_offers(const struct lin_op *op, uint32_t *value)
{
	*value = op->kind == LIN_DELETE ? (uint32_t)LIN_MISSING : op->value;
	return op->kind != LIN_READ && (op->outcome == LIN_OK || op->outcome == LIN_UNKNOWN);
}

static bool add_name(struct lin_plan *p, uint32_t value)
{
	return value == LIN_MISSING || numbering_add(&p->names, &p->memory, value) != INDEX_NONE;
}

static uint32_t number_of(const struct lin_plan *p, uint32_t value)
{
	uint32_t number;

	if (value == LIN_MISSING)
		return 0;
	number = numbering_find(&p->names, value);
	return number == INDEX_NONE ? LIN_ANONYMOUS : LIN_VALUES_OWN + number;
}

/* The values that something sees have names. */
static bool name_seen(struct lin_plan *p)
{
	for (uint32_t i = 0; i < p->count; i++) {
		const struct lin_op *op = &p->ops[i];
		bool named = true;

		assert(op->called < op->returned);
		assert(op->returned != LIN_NEVER || op->outcome == LIN_UNKNOWN || p->outside);
		assert(op->kind == LIN_CAS || (op->outcome != LIN_OTHER_VALUE && op->outcome != LIN_NOT_FROM));
		assert(op->kind != LIN_WRITE || op->outcome != LIN_NO_KEY);
		if (p->outside && p->outside[i])
			continue;
		if (op->kind == LIN_CAS)
			named = add_name(p, op->from);
		else if (op->kind == LIN_READ && op->outcome == LIN_OK)
			named = add_name(p, op->value);
		if (!named)
			return false;
	}
	p->values = LIN_VALUES_OWN + p->names.count;
	return true;
}

static void judge(struct lin_plan *p, uint32_t i)
{
	const struct lin_op *op = &p->ops[i];
	struct lin_deed *d = &p->deeds[i];

	if (p->outside && p->outside[i]) {
		*d = (struct lin_deed){ .role = LIN_OFFERS, .returned = op->returned };
		lin_offers(op, &d->value);
		d->value = number_of(p, d->value);
		return;
	}
	*d = (struct lin_deed){ .role = (uint8_t)role_of(op), .maybe = op->outcome == LIN_UNKNOWN };
	d->returned = d->maybe ? LIN_NEVER : op->returned;
	/* A cas that creates cannot have found that there was nothing. */
	if (op->outcome == LIN_NO_KEY)
		d->value = op->kind == LIN_CAS && op->create ? LIN_NOWHERE : 0;
	else if (d->role != LIN_DELETES)
		d->value = number_of(p, op->value);
	if (op->kind == LIN_CAS)
		d->from = number_of(p, op->from);
	d->create = d->role == LIN_SWAPS && op->create && d->from != 0;
	d->or_missing = op->outcome == LIN_NOT_FROM && d->from != 0;
}

static bool judge_all(struct lin_plan *p)
{
	if (!MEMORY_NEW(&p->memory, p->deeds, p->count) || !MEMORY_NEW(&p->memory, p->calls, p->count) ||
	    !MEMORY_NEW(&p->memory, p->returns, p->count) || !MEMORY_NEW(&p->memory, p->spare, p->count))
		return false;
	for (uint32_t i = 0; i < p->count; i++)
		judge(p, i);
	return true;
}

/* --- In their orders --- */

static void sort_calls(struct lin_plan *p)
{
	for (uint32_t i = 0; i < p->count; i++)
		if (p->deeds[i].role != LIN_IDLE)
			p->calls[p->calls_count++] = i;
	sort_by_key(&p->ops->called, sizeof(*p->ops), p->calls, p->spare, p->calls_count);
}

/* --- Who writes and sees what --- */

static bool demands(const struct lin_deed *d, uint32_t *value)
{
	*value = d->role == LIN_SEES ? d->value : d->from;
	return !d->maybe && (d->role == LIN_SEES || (d->role == LIN_SWAPS && !d->create));
}

static bool supplies(const struct lin_deed *d, uint32_t *value)
{
	*value = d->role == LIN_DELETES ? 0 : d->value;
	return d->role == LIN_WRITES || d->role == LIN_SWAPS || d->role == LIN_DELETES;
}

static void note_offer(struct lin_plan *p, uint32_t op)
{
	const struct lin_deed *d = &p->deeds[op];
	struct lin_value *value = &p->value[d->role == LIN_DELETES ? 0 : d->value];
	uint64_t called = p->ops[op].called;
	uint32_t name;

	if (!lin_offers(&p->ops[op], &name))
		return;
	value->offerer = op;
	if (called < value->offered)
		value->offered = called;
	if (d->returned == LIN_NEVER && called < value->lasting)
		value->lasting = called;
}

static void note(struct lin_plan *p, uint32_t op)
{
	const struct lin_deed *d = &p->deeds[op];
	uint32_t value;

	note_offer(p, op);
	if (demands(d, &value) && d->returned < p->value[value].seen)
		p->value[value].seen = d->returned;
	if (d->role == LIN_SEES_OTHER)
		p->value[d->from].shunners++;
	if (d->role == LIN_SWAPS) {
		p->value[d->from].swapped = true;
		p->value[d->from].perhaps_swapped |= d->maybe || d->create;
	}
	if (!supplies(d, &value))
		return;
	p->value[value].writer = op;
	p->value[value].writers++;
	if (p->ops[op].called < p->value[value].written)
		p->value[value].written = p->ops[op].called;
}

/*
 * The only writer of what was seen must have happened before it was seen; and if it swaps, what it swaps was there before that:
 * then the next to look at is that.
 */
static bool draw_conclusion(struct lin_plan *p, uint32_t *v)
{
	struct lin_value *value = &p->value[*v];
	struct lin_deed *d = &p->deeds[value->writer];

	if (*v < LIN_VALUES_OWN || value->writers != 1 || value->seen >= d->returned || value->seen < value->written)
		return false;
	d->returned = value->seen;
	d->maybe = false;
	*v = d->from;
	if (d->role != LIN_SWAPS || d->create || p->value[*v].seen <= d->returned)
		return false;
	p->value[*v].seen = d->returned;
	return true;
}

static void draw_conclusions(struct lin_plan *p)
{
	for (uint32_t from = LIN_VALUES_OWN; from < p->values; from++) {
		uint32_t v = from;

		while (draw_conclusion(p, &v))
			;
	}
	for (uint32_t v = 0; v < p->values; v++)
		if (p->value[v].seen < p->value[v].written && p->value[v].seen < p->impossible)
			p->impossible = p->value[v].seen;
}

static bool note_values(struct lin_plan *p)
{
	if (!MEMORY_NEW(&p->memory, p->value, (size_t)p->values + 1))
		return false;
	for (uint32_t v = 0; v <= p->values; v++)
		p->value[v] = (struct lin_value){ .seen = LIN_NEVER, .written = LIN_NEVER, .offered = LIN_NEVER,
						    .lasting = LIN_NEVER, .swapping = LIN_NO_POOL, .leaving = LIN_NO_POOL };
	/* As if it had been deleted in the beginning. */
	p->value[0].written = p->value[0].offered = 0;
	for (uint32_t i = 0; i < p->calls_count; i++)
		note(p, p->calls[i]);
	p->impossible = LIN_NEVER;
	p->plain = p->creating = LIN_NO_POOL;
	if (!p->outside)
		draw_conclusions(p);
	return true;
}

static bool list_demands(struct lin_plan *p)
{
	uint32_t value, first = 0;

	if (!MEMORY_NEW(&p->memory, p->demands, p->count))
		return false;
	for (uint32_t i = 0; i < p->calls_count; i++)
		if (demands(&p->deeds[p->calls[i]], &value))
			p->value[value].demands++;
	for (uint32_t v = 0; v <= p->values; v++) {
		uint32_t here = p->value[v].demands;

		p->value[v].demands = first;
		first += here;
	}
	for (uint32_t i = 0; i < p->calls_count; i++)
		if (demands(&p->deeds[p->calls[i]], &value))
			p->demands[p->value[value].demands++] = p->calls[i];
	for (uint32_t v = p->values; v > 0; v--)
		p->value[v].demands = p->value[v - 1].demands;
	p->value[0].demands = 0;
	return true;
}

/* --- By their returns --- */

static void sort_returns(struct lin_plan *p)
{
	for (uint32_t i = 0; i < p->calls_count; i++)
		if (p->deeds[p->calls[i]].returned != LIN_NEVER)
			p->returns[p->returns_count++] = p->calls[i];
	sort_by_key(&p->deeds->returned, sizeof(*p->deeds), p->returns, p->spare, p->returns_count);
}

/* --- Pools --- */

/* Equal for interchangeable writes, swaps or deletes.  Values are below 2^31 + LIN_VALUES_OWN, so the key fits. */
static uint64_t pool_key(const struct lin_plan *p, const struct lin_deed *d)
{
	uint64_t source = d->role == LIN_SWAPS ? d->from + 2 : d->role == LIN_WRITES;

	return (source * p->values + d->value) * 2 + d->create;
}

uint32_t lin_plan_pool(const struct lin_plan *p, const struct lin_deed *d)
{
	uint32_t value;

	return p->pools_count && supplies(d, &value) ? numbering_find(&p->pooled.keys, pool_key(p, d)) : LIN_NO_POOL;
}

static void link_pool(struct lin_plan *p, uint32_t k)
{
	struct lin_pool *pool = &p->pools[k];
	uint32_t *first = pool->role == LIN_SWAPS ? &p->value[pool->from].swapping : &p->plain;
	uint32_t *leaving = &p->value[pool->role == LIN_DELETES ? 0 : pool->value].leaving;

	pool->next = *first;
	*first = k;
	pool->next_leaving = *leaving;
	*leaving = k;
	pool->next_creating = LIN_NO_POOL;
	if (!pool->create)
		return;
	pool->next_creating = p->creating;
	p->creating = k;
}

static bool pool_all(struct lin_plan *p)
{
	for (uint32_t i = 0; i < p->calls_count; i++) {
		struct lin_deed *d = &p->deeds[p->calls[i]];

		if (!d->maybe)
			continue;
		d->place = search_pools_add(&p->pooled, &p->memory, pool_key(p, d), p->calls[i]);
		if (d->place == INDEX_NONE || !MEMORY_RESERVE(&p->memory, p->pools, p->pools_room, d->place + 1))
			return false;
		if (d->place < p->pools_count)
			continue;
		p->pools[d->place] = (struct lin_pool){ .value = d->value, .from = d->from, .role = d->role,
							.create = d->create };
		link_pool(p, p->pools_count++);
	}
	return true;
}

uint32_t lin_plan_name(const struct lin_plan *p, uint32_t value)
{
	for (uint32_t i = 0; i < p->count && value != 0; i++) {
		const struct lin_deed *d = &p->deeds[i];

		if (p->ops[i].kind == LIN_CAS && d->from == value)
			return p->ops[i].from;
		if (d->role != LIN_DELETES && d->value == value)
			return p->ops[i].value;
	}
	return LIN_MISSING;
}

/* --- */

static bool pass(struct lin_plan *p)
{
	switch (p->stage) {
	case NAME:
		return name_seen(p);
	case JUDGE:
		return judge_all(p);
	case CALLS:
		sort_calls(p);
		return true;
	case VALUES:
		return note_values(p);
	case RETURNS:
		sort_returns(p);
		return true;
	case DEMANDS:
		/* Nothing is sorted from here on, nor a value looked up. */
		numbering_release(&p->names, &p->memory);
		memory_free(&p->memory, p->spare);
		return list_demands(p);
	case POOLS:
		return p->returns_count == p->calls_count || pool_all(p);
	case MEMBERS:
		return search_pools_lay_out(&p->pooled, &p->memory);
	default:
		return true;
	}
}

enum lin_state lin_plan_go(struct lin_plan *p, uint64_t *steps)
{
	uint64_t cost = p->count / 8 + 1;

	if (!pass(p))
		return LIN_NO_MEMORY;
	search_spend(steps, cost);
	return ++p->stage < MADE ? LIN_AGAIN : LIN_YES;
}
