/*
 * contradict: the least operations that contradict.
 *
 * If some contradict, then so do more.  So the candidates are looked through for the least number of them, from the first on,
 * that contradict together with those found already; the last of these is in the contradiction, and so on with those before it.
 * What is found in the end is such that none can be left out.  What is near the culprit comes first, so that what is probed is
 * short even if the history is not.
 *
 * First this is done with the parts of the object, where it has any: all that is about other parts is left out.  Then with the
 * operations that are left: those that are not probed have lost their answers.
 *
 * Most contradictions are about one part or two.  So the culprit's is tried alone, and with each other; that also tells of a
 * contradiction before a search has proved that there is one.
 */
#include "lib/core/object/inside.h"

#include <string.h>

enum {
	PROBE_STEPS = 1 << 20,          /* then it counts as if it did not contradict */
	PAIRS_STEPS = 64,               /* for each operation, of all pairs */
};

/* --- To begin with --- */

static uint32_t part_of(const struct object_contradict *c, uint32_t op)
{
	return c->ops[op].part == OBJECT_WHOLE ? c->parts : c->ops[op].part;
}

static bool sort_by_part(struct object_contradict *c)
{
	for (uint32_t i = 0; i < c->all && c->model->focus; i++)
		if (c->ops[i].part != OBJECT_WHOLE && c->ops[i].part >= c->parts)
			c->parts = c->ops[i].part + 1;
	c->first = object_zeros(c->memory, c->parts + (size_t)3, sizeof(*c->first));
	c->by_part = object_zeros(c->memory, c->count, sizeof(*c->by_part));
	if (!c->first || !c->by_part)
		return false;
	for (uint32_t i = 0; i < c->count; i++)
		c->first[part_of(c, i) + 2]++;
	for (uint32_t part = 0; part <= c->parts; part++)
		c->first[part + 2] += c->first[part + 1];
	for (uint32_t i = 0; i < c->count; i++)
		c->by_part[c->first[part_of(c, i) + 1]++] = i;
	return true;
}

static bool add_candidate(struct object_contradict *c, uint32_t item)
{
	if (!OBJECT_ROOM(c->memory, c->candidates, c->candidates_count, c->candidates_room))
		return false;
	c->candidates[c->candidates_count++] = item;
	return true;
}

/* Parts as they come, from the culprit back in time; then those that come only after it, which may have been seen too early. */
static bool find_parts(struct object_contradict *c)
{
	uint64_t *seen = object_zeros(c->memory, c->parts / 64 + 1, sizeof(*seen));
	bool added = seen;

	for (uint32_t n = 0; n <= c->all && added; n++) {
		uint32_t part = part_of(c, !n ? c->culprit : n <= c->count ? c->count - n : n - 1);

		if (part == c->parts || object_bit(seen, part))
			continue;
		object_bit_add(seen, part);
		added = add_candidate(c, part);
	}
	object_drop(c->memory, seen, c->parts / 64 + 1, sizeof(*seen));
	return added;
}

static void begin_level(struct object_contradict *c, enum object_level level)
{
	c->level = level;
	c->fixed_count = 0;
	c->low = 0;
	c->high = c->candidates_count;
	c->stride = 1;
}

/* All that is looked at, from the culprit back in time. */
static bool begin_members(struct object_contradict *c)
{
	c->candidates_count = 0;
	for (uint32_t n = 0; n <= c->count; n++) {
		uint32_t op = n ? c->count - n : c->culprit;

		if (object_bit(c->in, op) && !c->ops[op].inferred && (!n || op != c->culprit) && !add_candidate(c, op))
			return false;
	}
	begin_level(c, OBJECT_MEMBERS);
	return true;
}

bool object_contradict_init(struct object_contradict *c, const struct object_op *ops, uint32_t count, uint32_t culprit,
			    const struct object_model *model, struct object_memory *memory, bool known)
{
	*c = (struct object_contradict){ .ops = ops, .culprit = culprit, .model = model, .memory = memory, .known = known,
					  .all = count };
	while (c->count < count && ops[c->count].called < ops[culprit].returned)
		c->count++;
	c->in = object_zeros(memory, c->count / 64 + 1, sizeof(*c->in));
	c->member = object_zeros(memory, c->count / 64 + 1, sizeof(*c->member));
	c->set = object_zeros(memory, c->count, sizeof(*c->set));
	if (!c->in || !c->member || !c->set || !sort_by_part(c))
		return false;
	for (uint32_t i = 0; i < c->count; i++)
		c->set[c->set_count++] = i;
	c->patience = (uint64_t)PAIRS_STEPS * c->count + PROBE_STEPS;
	if (c->parts && find_parts(c)) {
		begin_level(c, OBJECT_PAIRS);
		return true;
	}
	memset(c->in, 0xff, (c->count / 64 + 1) * sizeof(*c->in));
	return !c->parts && begin_members(c);
}

void object_contradict_release(struct object_contradict *c)
{
	if (!c->memory)
		return;
	object_widening_release(&c->widening);
	object_drop(c->memory, c->first, c->parts + (size_t)3, sizeof(*c->first));
	object_drop(c->memory, c->by_part, c->count, sizeof(*c->by_part));
	object_drop(c->memory, c->candidates, c->candidates_room, sizeof(*c->candidates));
	object_drop(c->memory, c->fixed, c->fixed_room, sizeof(*c->fixed));
	object_drop(c->memory, c->in, c->count / 64 + 1, sizeof(*c->in));
	object_drop(c->memory, c->member, c->count / 64 + 1, sizeof(*c->member));
	object_drop(c->memory, c->probed, c->probed_room, sizeof(*c->probed));
	object_drop(c->memory, c->set, c->count, sizeof(*c->set));
	*c = (struct object_contradict){ 0 };
}

/* --- What is probed --- */

static void look_at_part(struct object_contradict *c, uint32_t part)
{
	for (uint32_t i = c->first[part]; i < c->first[part + 1]; i++)
		object_bit_add(c->in, c->by_part[i]);
}

static bool put(struct object_contradict *c, uint32_t op)
{
	struct object_op o = c->ops[op];
	bool lost = c->level == OBJECT_MEMBERS && !object_bit(c->member, op);

	if (lost) {
		o.what = o.lost;
		o.sees = false;
	}
	/* What ended later may have needed what is not looked at. */
	if (lost || o.inferred || o.returned > c->ops[c->culprit].returned) {
		o.maybe = true;
		o.returned = OBJECT_NEVER;
	}
	if (!OBJECT_ROOM(c->memory, c->probed, c->probed_count, c->probed_room))
		return false;
	c->probed[c->probed_count++] = o;
	return true;
}

static bool gather(struct object_contradict *c)
{
	c->probed_count = 0;
	for (uint32_t w = 0; w <= c->count / 64; w++)
		for (uint64_t in = c->in[w]; in; in &= in - 1) {
			uint32_t op = w * 64 + (uint32_t)__builtin_ctzll(in);

			if (op < c->count && !put(c, op))
				return false;
		}
	return true;
}

/* The fixed items and the first candidates; of pairs, the first and another. */
static bool choose(struct object_contradict *c)
{
	uint32_t fixed = c->fixed_count;
	uint64_t *bits = c->level == OBJECT_MEMBERS ? c->member : c->in;

	memset(bits, 0, (c->count / 64 + 1) * sizeof(*bits));
	for (uint32_t i = 0; i < c->probe; i++) {
		if (!OBJECT_ROOM(c->memory, c->fixed, c->fixed_count, c->fixed_room))
			return false;
		c->fixed[c->fixed_count++] = c->candidates[c->level == OBJECT_PAIRS && i ? c->low : i];
	}
	for (uint32_t i = 0; i < c->fixed_count; i++) {
		if (c->level == OBJECT_MEMBERS)
			object_bit_add(c->member, c->fixed[i]);
		else
			look_at_part(c, c->fixed[i]);
	}
	if (c->level != OBJECT_MEMBERS) {
		look_at_part(c, c->parts);
		if (!c->model->focus(c->model->self, c->fixed, c->fixed_count))
			return false;
	}
	c->fixed_count = fixed;
	return gather(c);
}

static bool begin(struct object_contradict *c)
{
	static const struct object_options any = { 0 };

	if (!choose(c) ||
	    !object_widening_init(&c->widening, c->probed, c->probed_count, c->model, c->memory, &any))
		return false;
	c->probing = true;
	if (c->level != OBJECT_PAIRS)
		c->patience = PROBE_STEPS;
	return true;
}

/* --- What comes of it --- */

/* Those that `bits` has, of those that had been called. */
static void keep(struct object_contradict *c, const uint64_t *bits)
{
	c->set_count = 0;
	for (uint32_t i = 0; i < c->count; i++)
		if (object_bit(bits, i))
			c->set[c->set_count++] = i;
}

static enum object_verdict end_members(struct object_contradict *c)
{
	memset(c->member, 0, (c->count / 64 + 1) * sizeof(*c->member));
	for (uint32_t i = 0; i < c->fixed_count; i++)
		object_bit_add(c->member, c->fixed[i]);
	keep(c, c->member);
	return c->gave_up ? OBJECT_NO_MEMORY : OBJECT_NO;
}

static enum object_verdict end_parts(struct object_contradict *c)
{
	/* What was probed last need not be what was found. */
	c->probe = 0;
	return choose(c) && begin_members(c) ? OBJECT_AGAIN : OBJECT_NO_MEMORY;
}

/* The last that is needed is fixed. */
static enum object_verdict fix(struct object_contradict *c)
{
	if (c->high == 0)
		return c->level == OBJECT_MEMBERS ? end_members(c) : end_parts(c);
	if (!OBJECT_ROOM(c->memory, c->fixed, c->fixed_count, c->fixed_room))
		return OBJECT_NO_MEMORY;
	c->fixed[c->fixed_count++] = c->candidates[c->high - 1];
	c->high--;
	c->low = 0;
	c->stride = 1;
	return OBJECT_AGAIN;
}

/* `low` is the other of a pair; 0: the first is alone. */
static enum object_verdict next_pair(struct object_contradict *c, bool contradicts, bool late)
{
	if (contradicts) {
		c->candidates[1] = c->candidates[c->low];
		c->candidates_count = c->low ? 2 : 1;
		c->known = true;
		begin_level(c, OBJECT_PARTS);
		return OBJECT_AGAIN;
	}
	if (++c->low < c->candidates_count && !late)
		return OBJECT_AGAIN;
	if (!c->known)
		return OBJECT_YES;
	begin_level(c, OBJECT_PARTS);
	return OBJECT_AGAIN;
}

static enum object_verdict end(struct object_contradict *c, bool contradicts, bool late)
{
	object_widening_release(&c->widening);
	c->probing = false;
	if (c->level == OBJECT_PAIRS)
		return next_pair(c, contradicts, late);
	c->gave_up |= late;
	if (contradicts && c->level == OBJECT_MEMBERS)
		keep(c, c->member);
	if (contradicts) {
		c->high = c->probe;
		c->stride = 0;
	} else {
		c->low = c->probe + 1;
		c->stride *= 2;
	}
	return OBJECT_AGAIN;
}

static enum object_verdict next_probe(struct object_contradict *c)
{
	if (c->level == OBJECT_PAIRS) {
		c->probe = c->low ? 2 : 1;
	} else {
		if (c->low >= c->high)
			return fix(c);
		c->probe = c->low + (c->high - c->low) / 2;
		if (c->stride && c->probe > c->low + c->stride - 1)
			c->probe = c->low + c->stride - 1;
	}
	return begin(c) ? OBJECT_AGAIN : OBJECT_NO_MEMORY;
}

enum object_verdict object_contradict_run(struct object_contradict *c, uint64_t *steps)
{
	enum object_verdict verdict;
	uint64_t had = *steps, spent;

	if (!c->probing) {
		verdict = next_probe(c);
		object_spend(steps, 1 + c->probed_count / 4);
		return verdict;
	}
	verdict = object_widening_run(&c->widening, steps);
	spent = had - *steps;
	c->patience -= spent < c->patience ? spent : c->patience;
	if (verdict == OBJECT_NO_MEMORY || (verdict == OBJECT_AGAIN && c->patience))
		return verdict;
	return end(c, verdict == OBJECT_NO, verdict == OBJECT_AGAIN);
}
