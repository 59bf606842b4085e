/* top: see top.h */
#include "cmd/hashring/report/top.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"
#include "cmd/hashring/input/flow.h"
#include "lib/core/ring/hash.h"

enum { ROOM_FIRST = 1 << 10, TEXT_FIRST = 1 << 14 };

/* Rebuilds the hash table for `room` keys. */
static void place_keys(struct top *t)
{
	uint32_t mask = 2 * t->room - 1;

	free(t->slot);
	t->slot = must_calloc(2 * (size_t)t->room, sizeof *t->slot);
	for (uint32_t i = 0; i < t->keys; i++) {
		uint32_t s = (uint32_t)t->key[i].hash & mask;

		while (t->slot[s])
			s = (s + 1) & mask;
		t->slot[s] = i + 1;
	}
}

void top_init(struct top *t, const uint8_t secret[TOP_SECRET_BYTES], unsigned cpu)
{
	*t = (struct top){ .room = ROOM_FIRST, .text_room = TEXT_FIRST, .cpu = cpu };
	memcpy(t->secret, secret, sizeof t->secret);
	t->key = must_calloc(t->room, sizeof *t->key);
	t->text = must_malloc(t->text_room + FLOW_SLACK);
	place_keys(t);
}

void top_release(struct top *t)
{
	free(t->key);
	free(t->slot);
	free(t->text);
}

/* Returns the median of n > 0 values by Hoare's selection, which reorders them. */
static uint64_t median(uint64_t *value, size_t n)
{
	size_t first = 0, last = n - 1, middle = n / 2;

	while (first < last) {
		uint64_t pivot = value[first + (last - first) / 2];
		size_t i = first, j = last;

		for (;;) {
			while (value[i] < pivot)
				i++;
			while (value[j] > pivot)
				j--;
			if (i >= j)
				break;
			uint64_t swapped = value[i];

			value[i++] = value[j];
			value[j--] = swapped;
		}
		if (middle <= j)
			last = j;
		else
			first = j + 1;
	}
	return value[middle];
}

/* Drops at least half of the keys.  The others keep their order, so their text can be compacted in place. */
static void make_room(struct top *t)
{
	uint64_t *count = must_calloc(t->keys, sizeof *count), less;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < t->keys; i++)
		count[i] = t->key[i].count;
	less = median(count, t->keys);
	free(count);
	t->missed += less;
	t->text_len = 0;
	for (uint32_t i = 0; i < t->keys; i++) {
		struct top_key k = t->key[i];

		if (k.count <= less)
			continue;
		memmove(t->text + t->text_len, t->text + k.at, k.len);
		t->key[kept++] = (struct top_key){ k.hash, k.count - less, t->text_len, k.len };
		t->text_len += k.len;
	}
	t->keys = kept;
	place_keys(t);
}

static void grow(struct top *t)
{
	t->room *= 2;
	t->key = must_realloc(t->key, t->room * sizeof *t->key);
	place_keys(t);
}

static void add_new(struct top *t, const struct ring_key *key, uint64_t hash, uint64_t count)
{
	uint32_t mask, s;

	if (t->keys == TOP_KEYS_MAX || t->text_len > TOP_TEXT_BYTES_MAX)
		make_room(t);
	if (t->keys == t->room)
		grow(t);
	mask = 2 * t->room - 1;
	s = (uint32_t)hash & mask;
	while (t->slot[s])
		s = (s + 1) & mask;
	if (t->text_len + key->len > t->text_room) {
		t->text_room = 2 * (t->text_len + key->len);
		t->text = must_realloc(t->text, t->text_room + FLOW_SLACK);
	}
	if (key->len)
		memcpy(t->text + t->text_len, key->p, key->len);
	t->key[t->keys++] = (struct top_key){ hash, count, t->text_len, key->len };
	t->text_len += key->len;
	t->slot[s] = t->keys;
}

static void add(struct top *t, const struct ring_key *key, uint64_t hash, uint64_t count)
{
	uint32_t mask = 2 * t->room - 1;

	for (uint32_t s = (uint32_t)hash & mask; t->slot[s]; s = (s + 1) & mask) {
		struct top_key *k = &t->key[t->slot[s] - 1];

		if (k->hash == hash && k->len == key->len && (!k->len || !memcmp(t->text + k->at, key->p, k->len))) {
			k->count += count;
			return;
		}
	}
	add_new(t, key, hash, count);
}

void top_add(struct top *t, const struct ring_key *key, size_t n)
{
	uint64_t hash[TOP_BATCH];

	siphash_batch(t->secret, key, n, hash, t->cpu);
	for (size_t i = 0; i < n; i++)
		__builtin_prefetch(&t->slot[(uint32_t)hash[i] & (2 * t->room - 1)]);
	for (size_t i = 0; i < n; i++)
		add(t, &key[i], hash[i], 1);
}

void top_merge(struct top *t, const struct top *from)
{
	for (uint32_t i = 0; i < from->keys; i++) {
		const struct top_key *k = &from->key[i];

		add(t, &(struct ring_key){ from->text + k->at, k->len }, k->hash, k->count);
	}
	t->missed += from->missed;
}

static int compare(const void *a, const void *b, void *text)
{
	const struct top_key *x = a, *y = b;
	size_t len = x->len < y->len ? x->len : y->len;
	int by_text;

	if (x->count != y->count)
		return x->count < y->count ? 1 : -1;
	by_text = memcmp((uint8_t *)text + x->at, (uint8_t *)text + y->at, len);
	return by_text ? by_text : (x->len > y->len) - (x->len < y->len);
}

void top_sort(struct top *t)
{
	qsort_r(t->key, t->keys, sizeof *t->key, compare, t->text);
}
