/* lookup: see lookup.h. */
#include "lib/core/fault/inside.h"

#include <string.h>

enum { BUCKETS_MIN = 1024, SETTING_BITS = 16 };
static_assert(FAULT_SET_SHARE_ONLY == 1 << (SETTING_BITS - 1), "the last setting");

struct link_end {
	const char *name;
	size_t len;
	bool is_node;
};

bool fault_lookup_init(struct fault_lookup *l, struct memory *m, size_t planned)
{
	for (l->buckets = BUCKETS_MIN; l->buckets < planned;)
		l->buckets *= 2;
	return MEMORY_NEW(m, l->by_id, l->buckets) && MEMORY_NEW(m, l->by_link, l->buckets);
}

/* Returns the pointer to the force with this id, or the nullptr at the end of its bucket. */
static struct fault_force **place_by_id(const struct fault_lookup *l, uint64_t id)
{
	struct fault_force **place = &l->by_id[splitmix_mix(id) & (l->buckets - 1)];

	while (*place && (*place)->order.id != id)
		place = &(*place)->lookup.next_by_id;
	return place;
}

struct fault_force *fault_lookup_id(const struct fault_lookup *l, uint64_t id)
{
	return *place_by_id(l, id);
}

static uint64_t side_hash(const struct fault_side *s)
{
	return s->kind == FAULT_SIDE_NAME ? fault_absorb(0, s->at, s->len) : 0;
}

/* The sum is the same for both directions, as "A<>B" requires. */
static struct fault_force **link_bucket(const struct fault_lookup *l, uint64_t from_hash, uint64_t to_hash)
{
	return &l->by_link[splitmix_mix(from_hash + to_hash) & (l->buckets - 1)];
}

static bool is_same_stack(const struct fault_force *a, const struct fault_force *b)
{
	size_t len = strlen(a->order.nodes);

	return a->order.settings.set == b->order.settings.set && a->pattern.open == b->pattern.open &&
	       len == strlen(b->order.nodes) && !memcmp(a->order.nodes, b->order.nodes, len);
}

/* Returns the pointer to the top of the force's stack, or the nullptr at the end of its bucket. */
static struct fault_force **place_by_link(const struct fault_lookup *l, const struct fault_force *f)
{
	struct fault_force **place = link_bucket(l, side_hash(&f->pattern.from), side_hash(&f->pattern.to));

	while (*place && !is_same_stack(*place, f))
		place = &(*place)->lookup.next_by_link;
	return place;
}

void fault_lookup_add(struct fault_lookup *l, struct fault_force *f)
{
	struct fault_force **top;

	f->lookup = (struct fault_lookup_entry){ .age = ++l->added };
	*place_by_id(l, f->order.id) = f;
	if (f->order.kind != FAULT_ORDER_LINK)
		return;
	top = place_by_link(l, f);
	if (*top) {
		(*top)->lookup.newer = f;
		f->lookup.older = *top;
		f->lookup.next_by_link = (*top)->lookup.next_by_link;
	}
	*top = f;
}

void fault_lookup_remove(struct fault_lookup *l, struct fault_force *f)
{
	struct fault_force *older = f->lookup.older, *newer = f->lookup.newer;

	*place_by_id(l, f->order.id) = f->lookup.next_by_id;
	if (f->order.kind != FAULT_ORDER_LINK)
		return;
	if (older) {
		older->lookup.newer = newer;
		older->lookup.next_by_link = f->lookup.next_by_link;
	}
	if (newer)
		newer->lookup.older = older;
	else
		*place_by_link(l, f) = older ? older : f->lookup.next_by_link;
}

/* Enters the force for each of its settings that no newer force has. */
static void note_settings(const struct fault_force *newest[static SETTING_BITS], const struct fault_force *f)
{
	unsigned set = f->order.settings.set & ((1U << SETTING_BITS) - 1);

	if (set & FAULT_SET_SHARE_ONLY)
		set &= ~(unsigned)(FAULT_SET_SHARE | FAULT_SET_SHARE_ONLY);
	for (; set; set &= set - 1) {
		const int bit = __builtin_ctz(set);

		if (!newest[bit] || newest[bit]->lookup.age < f->lookup.age)
			newest[bit] = f;
	}
}

/* Returns the oldest of the forces that are newer than `age`, or nullptr. */
static const struct fault_force *next_by_age(const struct fault_force *const forces[static SETTING_BITS], uint64_t age)
{
	const struct fault_force *next = nullptr;

	for (int bit = 0; bit < SETTING_BITS; bit++)
		if (forces[bit] && forces[bit]->lookup.age > age && (!next || forces[bit]->lookup.age < next->lookup.age))
			next = forces[bit];
	return next;
}

/* Finds the newest force for each setting of a link.  Returns false if a force of the link has a share of its own. */
static bool find_newest(const struct fault_lookup *l, struct link_end from, struct link_end to,
			const struct fault_force *newest[static SETTING_BITS])
{
	const uint64_t from_hashes[] = { fault_absorb(0, from.name, from.len), 0 };
	const uint64_t to_hashes[] = { fault_absorb(0, to.name, to.len), 0 };
	unsigned set = 0;

	for (size_t i = 0; i < 4; i++)
		for (const struct fault_force *f = *link_bucket(l, from_hashes[i / 2], to_hashes[i % 2]); f; f = f->lookup.next_by_link)
			if (fault_pattern_matches(&f->pattern, from.name, from.len, from.is_node, to.name, to.len, to.is_node)) {
				note_settings(newest, f);
				set |= f->order.settings.set;
			}
	return !(set & FAULT_SET_SHARE_ONLY);
}

void fault_net_settings(const struct fault_net *net, const char *from, size_t from_len, int from_index,
			const char *to, size_t to_len, int to_index, struct fault_settings *s)
{
	const struct fault_force *newest[SETTING_BITS] = { nullptr };

	find_newest(&net->lookup, (struct link_end){ from, from_len, from_index >= 0 }, (struct link_end){ to, to_len, to_index >= 0 },
		    newest);
	*s = (struct fault_settings){};
	for (const struct fault_force *f = next_by_age(newest, 0); f; f = next_by_age(newest, f->lookup.age))
		fault_settings_add(s, &f->order.settings);
}

void fault_net_list_effective(const struct fault_net *net, const char *from, const char *to, struct fault_out *out)
{
	const struct fault_force *newest[SETTING_BITS] = { nullptr };

	if (!find_newest(&net->lookup, (struct link_end){ from, strlen(from), true }, (struct link_end){ to, strlen(to), true }, newest)) {
		fault_net_list(net, 0, from, to, out);
		return;
	}
	*out = (struct fault_out){ net->listed, 0 };
	for (const struct fault_force *f = next_by_age(newest, 0); f; f = next_by_age(newest, f->lookup.age))
		net->listed[out->count++] = f->order;
}
