/*
 * repeated_stack: the search rules for a stack with repeated values.
 *
 * Configurations share the lower parts of their stacks.  A node is a value pushed at one moment, with an edge to each
 * stack that could be below it.  Popping the node turns each edge into a configuration again.  So the unknown order of
 * concurrent pushes costs nothing until a pop reaches them.
 *
 * As in repeated_queue.c, operations are delayed until they return or another operation needs them:
 *
 * - A push is needed when another push lands on it, or when a pop takes its value immediately, which leaves no trace.
 * - A pop is needed when a push takes its value's place, or when another pop needs the value below.
 * - A pop of unknown outcome is needed to remove an obstacle, and such a push when a pop takes its value immediately.
 */
#include "cmd/lincheck/core/object/repeated_inside.h"

/* Words of the state. */
enum { TOP, PHASE, SPENT, USED };
/*
 * When a push returns, some pops happen and then some pushes.  DEEPER and above count consecutive pops of unknown
 * outcome that uncover a needed value.  More than two in a row are tried only in the last run.
 */
enum { POPS, PUSHES, DEEPER, DEEPEST = DEEPER + 1 };

static const union repeated_cell *top_of(const struct repeated *s, const struct repeated_config *c)
{
	return repeated_cell_at(s, (uint32_t)c->state[TOP]);
}

/* --- Nodes --- */

/* Returns the shared node for this push in such a configuration, or 0 if there is no room. */
static uint32_t node_of(struct repeated *s, const struct repeated_config *c, uint32_t put)
{
	struct repeated_config *key = repeated_draft(s, &s->pushed, c);

	key->pairs = 0;
	key->state[TOP] = put;
	key->state[SPENT] = c->spent;
	for (uint32_t i = 0; i < (s->perhapses + 63) / 64; i++)
		key->state[USED] = (key->state[USED] ^ key->state[USED] >> 31 ^ c->used[i]) * SPLITMIX_GAMMA;
	key = repeated_keep(s, &s->pushed);
	if (key && !key->pairs)
		key->pairs = repeated_cell(s, (union repeated_cell){ .node = { put, 0, UINT32_MAX } });
	s->cells_kept = s->cells_count;
	return key ? key->pairs : 0;
}

/* False: no room. */
static bool push(struct repeated *s, struct repeated_config *c, uint32_t put)
{
	uint32_t node = node_of(s, c, put), below = (uint32_t)c->state[TOP], height = 1, edge;
	union repeated_cell *n;

	if (!node)
		return false;
	n = repeated_cell_at(s, node);
	for (edge = n->node.edge; edge && repeated_cell_at(s, edge)->edge.node != below;)
		edge = repeated_cell_at(s, edge)->edge.next;
	if (!edge) {
		edge = repeated_cell(s, (union repeated_cell){ .edge = { n->node.edge, below, c->pairs } });
		if (!edge)
			return false;
		n->node.edge = edge;
		s->cells_kept = s->cells_count;
	}
	height += below ? repeated_cell_at(s, below)->node.height : 0;
	n->node.height = n->node.height < height ? n->node.height : height;
	c->state[TOP] = node;
	c->pairs = 0;
	return true;
}

/* Pops the top node along this edge.  False: no room. */
static bool pop(struct repeated *s, struct repeated_config *c, uint32_t edge)
{
	const union repeated_cell *e = repeated_cell_at(s, edge);

	c->state[TOP] = e->edge.node;
	if (!e->edge.pairs || !c->pairs) {
		c->pairs += e->edge.pairs;
		return true;
	}
	c->pairs = repeated_cell(s, (union repeated_cell){ .pair = { e->edge.pairs, c->pairs, DISTINCT_NONE, 0 } });
	return c->pairs;
}

/* True if a pending pop returns the node's value. */
static bool is_wanted(const struct repeated *s, const struct repeated_config *c, uint32_t node)
{
	uint32_t value = s->ops[repeated_cell_at(s, node)->node.put].value;

	return repeated_pending(s, c, DISTINCT_TAKE, value, DISTINCT_NONE) != DISTINCT_NONE;
}

/* Adds the configurations in which another pop has removed the top.  greedy: that pop is optional here. */
static void clear_top(struct repeated *s, const struct repeated_config *c, uint32_t but, bool greedy)
{
	bool blind = greedy && !s->last && !is_wanted(s, c, (uint32_t)c->state[TOP]);
	const union repeated_cell *top = top_of(s, c);
	uint64_t deeper = c->state[PHASE] < DEEPER ? DEEPER : c->state[PHASE] + 1;

	for (uint32_t edge = top->node.edge; edge; edge = repeated_cell_at(s, edge)->edge.next) {
		uint32_t below = repeated_cell_at(s, edge)->edge.node;
		struct repeated_config *next;

		if (c->spent == s->unsures && blind)
			return;
		if (blind && below && !is_wanted(s, c, below)) {
			s->cut = true;
			continue;
		}
		next = repeated_draft(s, &s->more, c);
		if (!pop(s, next, edge) || !repeated_clear_away(s, next, top->node.put, but))
			return;
		next->state[PHASE] = next->state[TOP] && next->spent > c->spent ? deeper : POPS;
		if (next->state[PHASE] > DEEPEST && !s->last) {
			s->cut = true;
			return;
		}
		next->done |= next->state[TOP] ? 0 : s->empties;
		repeated_keep(s, &s->more);
	}
}

/* --- Pops --- */

/* Matches the pop with a push immediately before it. */
static void take_at_once(struct repeated *s, const struct repeated_config *c, uint32_t op, uint32_t value)
{
	struct repeated_config *next = repeated_draft(s, &s->next, c);
	uint32_t slot = repeated_pending(s, c, DISTINCT_PUT, value, DISTINCT_NONE), perhaps;

	if (slot != DISTINCT_NONE) {
		next->done |= UINT64_C(1) << slot;
		if (repeated_pair(s, next, op, s->under_way[slot]))
			repeated_keep(s, &s->next);
		return;
	}
	perhaps = repeated_perhaps(s, c, value);
	if (perhaps == DISTINCT_NONE)
		return;
	repeated_use(next, perhaps);
	if (repeated_pair(s, next, op, s->perhaps[perhaps]))
		repeated_keep(s, &s->next);
}

static bool is_on_top(const struct repeated *s, const struct repeated_config *c, uint32_t value)
{
	return c->state[TOP] && s->ops[top_of(s, c)->node.put].value == value;
}

static void take(struct repeated *s, uint32_t op, uint64_t bit, uint32_t value)
{
	search_set_clear(&s->more);
	for (uint32_t i = 0; i < s->now.count; i++) {
		const struct repeated_config *c = repeated_at(&s->now, i);

		if (c->done & bit)
			continue;
		if (!is_on_top(s, c, value))
			take_at_once(s, c, op, value);
		repeated_draft(s, &s->more, c);
		repeated_keep(s, &s->more);
	}
	for (uint32_t i = 0; i < s->more.count; i++) {
		const struct repeated_config *c = repeated_at(&s->more, i);

		if (!is_on_top(s, c, value)) {
			if (c->state[TOP])
				clear_top(s, c, op, false);
			continue;
		}
		for (uint32_t edge = top_of(s, c)->node.edge; edge; edge = repeated_cell_at(s, edge)->edge.next) {
			struct repeated_config *next = repeated_draft(s, &s->next, c);

			next->state[PHASE] = POPS;
			if (pop(s, next, edge) && repeated_pair(s, next, op, top_of(s, c)->node.put))
				repeated_keep(s, &s->next);
		}
	}
}

/* --- Pushes --- */

/* True if enough pops may be available to empty the stack. */
static bool can_be_empty(const struct repeated *s, const struct repeated_config *c)
{
	return top_of(s, c)->node.height <= s->unsures - c->spent + REPEATED_SLOTS;
}

/* Pushes the returning operation, or first pushes another pending one below it. */
static void push_on(struct repeated *s, const struct repeated_config *c, uint32_t op, uint64_t bit)
{
	struct repeated_config *next;

	if (c->state[PHASE] != PUSHES || !is_on_top(s, c, s->ops[op].value)) {
		next = repeated_draft(s, &s->next, c);
		next->done |= bit;
		next->state[PHASE] = 0;
		if (push(s, next, op))
			repeated_keep(s, &s->next);
	}
	for (uint32_t i = 0; i < s->slots; i++) {
		uint32_t other = s->under_way[i];

		if (other == DISTINCT_NONE || other == op || s->ops[other].kind != DISTINCT_PUT || c->done >> i & 1 ||
		    repeated_pending(s, c, DISTINCT_PUT, s->ops[other].value, DISTINCT_NONE) != i)
			continue;
		next = repeated_draft(s, &s->more, c);
		next->done |= UINT64_C(1) << i;
		next->state[PHASE] = PUSHES;
		if (push(s, next, other))
			repeated_keep(s, &s->more);
	}
}

static void put(struct repeated *s, uint32_t op, uint64_t bit)
{
	search_set_clear(&s->more);
	search_set_clear(&s->pushed);
	for (uint32_t i = 0; i < s->now.count; i++) {
		const struct repeated_config *c = repeated_at(&s->now, i);
		struct search_set *to = c->done & bit ? &s->next : &s->more;
		struct repeated_config *next = repeated_draft(s, to, c);

		if (!c->state[TOP])
			next->done |= s->empties;
		repeated_keep(s, to);
	}
	for (uint32_t i = 0; i < s->more.count; i++) {
		const struct repeated_config *c = repeated_at(&s->more, i);

		if (c->state[PHASE] < DEEPER)
			push_on(s, c, op, bit);
		if (c->state[PHASE] != PUSHES && c->state[TOP])
			clear_top(s, c, DISTINCT_NONE, true);
	}
}

static void empty(struct repeated *s, uint64_t bit)
{
	search_set_clear(&s->more);
	for (uint32_t i = 0; i < s->now.count; i++) {
		const struct repeated_config *c = repeated_at(&s->now, i);

		if (!(c->done & bit) && c->state[TOP] && !can_be_empty(s, c))
			continue;
		repeated_draft(s, &s->more, c);
		repeated_keep(s, &s->more);
	}
	for (uint32_t i = 0; i < s->more.count; i++) {
		const struct repeated_config *c = repeated_at(&s->more, i);
		struct repeated_config *next;

		if (!(c->done & bit) && c->state[TOP]) {
			clear_top(s, c, DISTINCT_NONE, false);
			continue;
		}
		next = repeated_draft(s, &s->next, c);
		next->done |= c->state[TOP] ? 0 : s->empties;
		next->state[PHASE] = POPS;
		repeated_keep(s, &s->next);
	}
}

/* --- The verdict --- */

static bool begin(struct repeated *s)
{
	return repeated_set_init(s, &s->more) && repeated_set_init(s, &s->pushed);
}

static bool finish(struct repeated *s, struct repeated_config *c)
{
	while (c->state[TOP])
		if (!pop(s, c, top_of(s, c)->node.edge))
			return false;
	return true;
}

enum distinct_verdict repeated_stack(const struct distinct_op *ops, uint32_t count, const struct distinct_options *o,
				     struct distinct_result *r)
{
	static const struct repeated_kind stack = { .puts_wait = true, .begin = begin, .put = put, .take = take, .empty = empty, .finish = finish,
						    .confirm = distinct_stack };

	return repeated_decide(&stack, ops, count, o, r);
}
