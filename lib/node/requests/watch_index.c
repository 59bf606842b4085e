/* watch_index: see watch_index.h */
#include "lib/node/requests/watch_index.h"
#include "lib/base/err.h"
#include "lib/base/json/canon.h"

#include <assert.h>
#include <stdlib.h>

struct watch_slot {
	struct linked_list list[WATCH_LISTS];
	union {
		struct trie values;             /* of a key or a prefix */
		struct watch_slot *parent;      /* of a value: the key or the prefix */
		uint64_t found_by;              /* of a channel: the number of the last search that has found it */
	};
	struct trie_node node;
};

/* The keys and values that a term matches.  `value` is empty for any value. */
struct pattern {
	enum watch_subject subject;
	struct wire_text text, value;
};

static struct watch_slot *slot_of(struct trie_node *node)
{
	return TRIE_ITEM(node, struct watch_slot);
}

static struct wire_text text_of(const struct buf *b)
{
	return (struct wire_text){ b->len ? b->at : "", b->len };
}

void watch_index_init(struct watch_index *x)
{
	*x = (struct watch_index){ .memory.node_offset = offsetof(struct watch_slot, node) };
}

void watch_index_release(struct watch_index *x)
{
	assert(!x->memory.bytes);
	free(x->found);
}

size_t watch_index_bytes(const struct watch_index *x)
{
	return x->memory.bytes;
}

/* --- Terms --- */

size_t watch_index_count_terms(const struct kv_filter *f)
{
	if (f->key.len && !wire_text_starts(text_of(&f->key), text_of(&f->prefix)))
		return 0;
	if (f->channels)
		return f->channels;
	return f->value.len && f->holder.len ? 2 : 1;
}

static struct pattern pattern_of_filter(const struct kv_filter *f, size_t number)
{
	struct wire_text value = text_of(number ? &f->holder : &f->value);

	if (f->channels)
		return (struct pattern){ WATCH_CHANNEL, text_of(&f->channel[number]), wire_text_of("") };
	if (f->key.len)
		return (struct pattern){ WATCH_KEY, text_of(&f->key), value };
	return (struct pattern){ WATCH_PREFIX, text_of(&f->prefix), value };
}

static struct pattern pattern_of_term(const struct watch_term *term)
{
	const struct watch_slot *slot = term->slot;

	if (term->has_value)
		return (struct pattern){ term->subject, trie_text(&slot->parent->node), trie_text(&slot->node) };
	return (struct pattern){ term->subject, trie_text(&slot->node), wire_text_of("") };
}

size_t watch_index_add(struct watch_index *x, const struct kv_filter *f, struct watch_term *terms)
{
	size_t count = watch_index_count_terms(f), bytes = 0;

	assert(count <= UINT16_MAX);
	for (size_t i = 0; i < count; i++) {
		struct pattern p = pattern_of_filter(f, i);
		struct watch_slot *slot = slot_of(trie_hold(&x->slots[p.subject], &x->memory, p.text));

		terms[i] = (struct watch_term){ .slot = slot, .number = (uint16_t)i, .subject = p.subject, .has_value = p.value.len };
		bytes += trie_block_bytes(sizeof(*slot) + p.text.len);
		if (!p.value.len)
			continue;
		terms[i].slot = slot_of(trie_hold(&slot->values, &x->memory, p.value));
		terms[i].slot->parent = slot;
		bytes += trie_block_bytes(sizeof(*slot) + p.value.len);
	}
	return bytes;
}

static void drop_slot(struct watch_index *x, struct trie *trie, struct watch_slot *slot)
{
	if (slot->node.references == 1)
		slot->found_by = 0;     /* and so the whole union */
	trie_drop(trie, &x->memory, &slot->node);
}

void watch_index_remove(struct watch_index *x, struct watch_term *terms, size_t count)
{
	for (struct watch_term *term = terms; term < terms + count; term++) {
		struct watch_slot *slot = term->has_value ? term->slot->parent : term->slot;

		if (term->has_value)
			drop_slot(x, &slot->values, term->slot);
		drop_slot(x, &x->slots[term->subject], slot);
	}
}

bool watch_index_is_same(const struct kv_filter *f, const struct watch_term *terms, size_t count)
{
	if (watch_index_count_terms(f) != count)
		return false;
	for (size_t i = 0; i < count; i++) {
		struct pattern a = pattern_of_filter(f, i), b = pattern_of_term(&terms[i]);

		if (a.subject != b.subject || !wire_text_equal(a.text, b.text) || !wire_text_equal(a.value, b.value))
			return false;
	}
	return true;
}

void watch_index_link(struct watch_term *terms, size_t count, enum watch_list list)
{
	for (size_t i = 0; i < count; i++)
		linked_list_prepend(&terms[i].slot->list[list], &terms[i].link);
}

void watch_index_unlink(struct watch_term *terms, size_t count)
{
	for (size_t i = 0; i < count; i++)
		linked_list_remove(&terms[i].link);
}

/* --- Searching --- */

struct search {
	struct watch_index *index;
	enum watch_list list;
	const struct kv_change *change;
	struct wire_text value;         /* in canonical form; .p is nullptr until a slot needs it */
	struct buf joined, scratch;
};

static void collect(struct search *s, struct watch_slot *slot)
{
	struct watch_index *x = s->index;
	struct watch_term *term;

	LINKED_EACH(term, &slot->list[s->list], link) {
		MUST_RESERVE(x->found, x->found_room, x->found_count + 1);
		x->found[x->found_count++] = term;
	}
}

static struct wire_text whole_value(struct search *s)
{
	const struct wire_text *piece = s->change->value;

	if (!piece[1].len)
		return piece[0];
	buf_add(&s->joined, piece[0].p, piece[0].len);
	buf_add(&s->joined, piece[1].p, piece[1].len);
	return text_of(&s->joined);
}

/* The canonical form of a long array or object is costly.  It starts with the same bracket, which often decides. */
static bool may_have_value(const struct trie *values, const char *json)
{
	return values->root && json && ((*json != '[' && *json != '{') || trie_find_any(values, (struct wire_text){ json, 1 }));
}

/* Collects the terms of a key or a prefix that the change has. */
static void collect_with_values(struct search *s, struct watch_slot *slot)
{
	struct trie_node *node;

	collect(s, slot);
	if (!may_have_value(&slot->values, s->change->value[0].p))
		return;
	if (!s->value.p)
		s->value = canon(whole_value(s), &s->scratch);
	node = trie_find(&slot->values, s->value);
	if (node)
		collect(s, slot_of(node));
}

/* A message is [CHANNEL, TEXT].  Many messages can match one slot, which is collected once. */
static void collect_channels(struct search *s)
{
	struct watch_index *x = s->index;
	struct wire_value message, channel;
	struct wire_walk messages, parts;

	x->searches++;
	for (bool more = wire_walk_init(&messages, whole_value(s)); more && wire_walk_next(&messages, &message); ) {
		struct trie_node *node = nullptr;
		struct wire_text text;

		if (!wire_walk_init(&parts, message.json) || !wire_walk_next(&parts, &channel))
			continue;
		text = canon(channel.json, &s->scratch);
		while ((node = trie_next_prefix(&x->slots[WATCH_CHANNEL], node, text))) {
			if (slot_of(node)->found_by != x->searches)
				collect(s, slot_of(node));
			slot_of(node)->found_by = x->searches;
		}
		s->scratch.len = 0;
	}
	s->joined.len = 0;
}

void watch_index_search(struct watch_index *x, enum watch_list list, const struct kv_change *change)
{
	struct search s = { .index = x, .list = list, .change = change };
	struct trie_node *node = nullptr;

	x->found_count = 0;
	if (x->slots[WATCH_CHANNEL].root && change->value[0].p && wire_text_is(change->key, WIRE_MESSAGES_KEY))
		collect_channels(&s);
	while (x->slots[WATCH_PREFIX].root && (node = trie_next_prefix(&x->slots[WATCH_PREFIX], node, change->key)))
		collect_with_values(&s, slot_of(node));
	if (x->slots[WATCH_KEY].root && (node = trie_find(&x->slots[WATCH_KEY], change->key)))
		collect_with_values(&s, slot_of(node));
	if (s.joined.at || s.scratch.at) {
		buf_release(&s.joined);
		buf_release(&s.scratch);
	}
}
