/*
 * contradict: finds a minimal set of operations that contradict each other.
 *
 * The method is bisection (kit/search/bisect.h).  Candidates near the culprit come first, so the probes are short even
 * if the history is long.
 *
 * If the object has parts, they are minimized first, by omitting all operations on other parts.  The remaining
 * operations are minimized next: those outside a probe lose their results.
 *
 * Most contradictions involve one or two parts.  So the culprit's part is tried alone, and then with each other part.
 * This can also find a contradiction before a search has proved that one exists.
 */
#include "cmd/lincheck/core/object/inside.h"

enum {
	PROBE_STEPS = 1 << 20,          /* a longer probe counts as linearizable */
	PAIRS_STEPS = 64,               /* per operation, for all pairs together */
};

/* --- Setup --- */

static uint32_t part_of(const struct object_contradict *c, uint32_t op)
{
	return c->ops[op].part == OBJECT_WHOLE ? c->parts : c->ops[op].part;
}

static bool sort_by_part(struct object_contradict *c)
{
	for (uint32_t i = 0; i < c->all && c->model->focus; i++)
		if (c->ops[i].part != OBJECT_WHOLE && c->ops[i].part >= c->parts)
			c->parts = c->ops[i].part + 1;
	if (!MEMORY_NEW(&c->memory, c->first, c->parts + (size_t)3) || !MEMORY_NEW(&c->memory, c->by_part, c->count))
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
	if (!MEMORY_RESERVE(&c->memory, c->candidates, c->candidates_room, c->candidates_count + 1))
		return false;
	c->candidates[c->candidates_count++] = item;
	return true;
}

/* Lists the parts from the culprit backwards, then those that occur only later and may have been seen too early. */
static bool find_parts(struct object_contradict *c)
{
	uint64_t *seen = memory_array(&c->memory, c->parts / 64 + 1, sizeof(*seen));
	bool added = seen;

	for (uint32_t n = 0; n <= c->all && added; n++) {
		uint32_t part = part_of(c, !n ? c->culprit : n <= c->count ? c->count - n : n - 1);

		if (part == c->parts || bits_has(seen, part))
			continue;
		bits_add(seen, part);
		added = add_candidate(c, part);
	}
	memory_free(&c->memory, seen);
	return added;
}

static void begin_level(struct object_contradict *c, enum object_level level)
{
	c->level = level;
	search_bisect_start(&c->bisect, 0, c->candidates_count);
}

/* Makes the selected operations the candidates, from the culprit backwards. */
static bool begin_members(struct object_contradict *c)
{
	c->candidates_count = 0;
	for (uint32_t n = 0; n <= c->count; n++) {
		uint32_t op = n ? c->count - n : c->culprit;

		if (bits_has(c->in, op) && !c->ops[op].inferred && (!n || op != c->culprit) && !add_candidate(c, op))
			return false;
	}
	begin_level(c, OBJECT_MEMBERS);
	return true;
}

bool object_contradict_init(struct object_contradict *c, const struct object_op *ops, uint32_t count, uint32_t culprit,
			    const struct object_model *model, struct object_budget *budget, bool known)
{
	*c = (struct object_contradict){ .ops = ops, .culprit = culprit, .model = model, .budget = budget,
					 .memory.parent = &budget->memory, .known = known, .all = count };
	while (c->count < count && ops[c->count].called < ops[culprit].returned)
		c->count++;
	if (!MEMORY_NEW(&c->memory, c->in, c->count / 64 + 1) ||
	    !MEMORY_NEW(&c->memory, c->member, c->count / 64 + 1) || !MEMORY_NEW(&c->memory, c->set, c->count) ||
	    !sort_by_part(c))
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
	memory_release(&c->widening.search.frame.memory);
	memory_release(&c->memory);
	*c = (struct object_contradict){};
}

/* --- Probes --- */

static void look_at_part(struct object_contradict *c, uint32_t part)
{
	for (uint32_t i = c->first[part]; i < c->first[part + 1]; i++)
		bits_add(c->in, c->by_part[i]);
}

static bool put(struct object_contradict *c, uint32_t op)
{
	struct object_op o = c->ops[op];
	bool lost = c->level == OBJECT_MEMBERS && !bits_has(c->member, op);

	if (lost) {
		o.what = o.lost;
		o.sees = false;
	}
	/* An operation that returned after the culprit may depend on operations outside the probe. */
	if (lost || o.inferred || o.returned > c->ops[c->culprit].returned) {
		o.maybe = true;
		o.returned = OBJECT_NEVER;
	}
	if (!MEMORY_RESERVE(&c->memory, c->probed, c->probed_room, c->probed_count + 1))
		return false;
	c->probed[c->probed_count++] = o;
	return true;
}

static bool gather(struct object_contradict *c)
{
	c->probed_count = 0;
	for (uint32_t w = 0; w <= c->count / 64; w++)
		for (uint64_t in = c->in[w]; in; in &= in - 1) {
			uint32_t op = bits_first(w, in);

			if (op < c->count && !put(c, op))
				return false;
		}
	return true;
}

/* Lists the candidates of the probe, and marks their operations in `member` or their parts' operations in `in`. */
static bool choose(struct object_contradict *c)
{
	bool pairs = c->level == OBJECT_PAIRS, members = c->level == OBJECT_MEMBERS;

	c->chosen_count = pairs ? 1u + (c->partner > 0) : c->bisect.fixed_count + c->bisect.probe;
	if (!MEMORY_RESERVE(&c->memory, c->chosen, c->chosen_room, c->chosen_count))
		return false;
	memset(members ? c->member : c->in, 0, (c->count / 64 + 1) * sizeof(*c->in));
	for (uint32_t i = 0; i < c->chosen_count; i++) {
		c->chosen[i] = c->candidates[pairs ? i * c->partner : search_bisect_member(&c->bisect, i)];
		if (members)
			bits_add(c->member, c->chosen[i]);
		else
			look_at_part(c, c->chosen[i]);
	}
	if (members)
		return true;
	look_at_part(c, c->parts);
	return c->model->focus(c->model->self, c->chosen, c->chosen_count);
}

static bool begin(struct object_contradict *c)
{
	static const struct object_options any = {};

	if (!choose(c) || !gather(c) ||
	    !object_widening_init(&c->widening, c->probed, c->probed_count, c->model, c->budget, &any))
		return false;
	c->probing = true;
	if (c->level != OBJECT_PAIRS)
		c->patience = PROBE_STEPS;
	return true;
}

/* --- Results of probes --- */

/* Records the members as the contradiction. */
static void keep(struct object_contradict *c)
{
	c->set_count = 0;
	for (uint32_t i = 0; i < c->count; i++)
		if (bits_has(c->member, i))
			c->set[c->set_count++] = i;
}

/* The last probe need not have been the result, so the fixed candidates are chosen once more. */
static enum object_verdict end_level(struct object_contradict *c)
{
	if (!choose(c))
		return OBJECT_NO_MEMORY;
	if (c->level == OBJECT_PARTS)
		return gather(c) && begin_members(c) ? OBJECT_AGAIN : OBJECT_NO_MEMORY;
	keep(c);
	return c->gave_up ? OBJECT_NO_MEMORY : OBJECT_NO;
}

static enum object_verdict next_pair(struct object_contradict *c, bool contradicts, bool late)
{
	if (contradicts) {
		c->candidates[1] = c->candidates[c->partner];
		c->candidates_count = c->partner ? 2 : 1;
		c->known = true;
		begin_level(c, OBJECT_PARTS);
		return OBJECT_AGAIN;
	}
	if (++c->partner < c->candidates_count && !late)
		return OBJECT_AGAIN;
	if (!c->known)
		return OBJECT_YES;
	begin_level(c, OBJECT_PARTS);
	return OBJECT_AGAIN;
}

static enum object_verdict end(struct object_contradict *c, bool contradicts, bool late)
{
	memory_release(&c->widening.search.frame.memory);
	c->probing = false;
	if (c->level == OBJECT_PAIRS)
		return next_pair(c, contradicts, late);
	c->gave_up |= late;
	if (contradicts && c->level == OBJECT_MEMBERS)
		keep(c);
	search_bisect_report(&c->bisect, contradicts);
	return OBJECT_AGAIN;
}

static enum object_verdict next_probe(struct object_contradict *c)
{
	enum search_move move = c->level == OBJECT_PAIRS ? SEARCH_PROBE : search_bisect_next(&c->bisect, &c->memory);

	if (move == SEARCH_MINIMAL)
		return end_level(c);
	return move == SEARCH_FIXED || (move == SEARCH_PROBE && begin(c)) ? OBJECT_AGAIN : OBJECT_NO_MEMORY;
}

enum object_verdict object_contradict_run(struct object_contradict *c, uint64_t *steps)
{
	enum object_verdict verdict;
	uint64_t had = *steps;

	if (!c->probing) {
		verdict = next_probe(c);
		search_spend(steps, 1 + c->probed_count / 4);
		return verdict;
	}
	verdict = object_widening_run(&c->widening, steps);
	search_spend(&c->patience, had - *steps);
	if (verdict == OBJECT_NO_MEMORY || (verdict == OBJECT_AGAIN && c->patience))
		return verdict;
	return end(c, verdict == OBJECT_NO, verdict == OBJECT_AGAIN);
}
