/*
 * names: see names.h
 *
 * Invariant: at most three quarters of the entries are used, so every probe ends. A name without an owner keeps its
 * entry until the table is rebuilt, and survives that if it is one of the last NAMES_LEFT_MAX.
 */
#include "cmd/netfault/kit/names.h"
#include "lib/base/err.h"
#include "lib/base/json/wire.h"
#include "lib/core/kit/splitmix.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

enum { FIRST_ENTRIES = 64, AGE_BITS = 15, IDLE_AGES = 3, LOOKS_MAX = 1 << 12, OWED_SLOTS = 1 << 16 };

struct names_entry {
	union {
		uint64_t asked;         /* with an owner: the age at the last lookup */
		uint64_t left;          /* without: names.left when it lost its owner; 0: dropped */
	};
	uint32_t len;
	uint32_t previous, next;        /* with an owner: in its chain, as indexes plus 1; 0: none */
	char name[WIRE_NAME_BYTES_MAX];
};

/*
 * A load generator numbers its clients after one stem, as in c51d2f55a-17.  Thousands of such names would each miss the processor's
 * cache in the table.  So one bit per number remembers the lookups for the last stem, until any name changes its owner.
 */
enum { STEM_BYTES_MIN = 4, STEM_DIGITS_MAX = 4, STEM_NUMBERS = 10000 };

struct names_stem {
	void *owner;                    /* nullptr: nothing is remembered */
	size_t len;
	char text[WIRE_NAME_BYTES_MAX];
	uint64_t is_owned[STEM_NUMBERS / 64 + 1];
};

static void open_table(struct names *b, size_t entries)
{
	b->mask = entries - 1;
	b->hash = must_calloc(entries, sizeof(*b->hash));
	b->owner = must_calloc(entries, sizeof(void *));
	b->entry = must_calloc(entries, sizeof(*b->entry));
	b->chain = must_calloc(entries, sizeof(*b->chain));
}

static void free_table(struct names *b)
{
	free(b->hash);
	free(b->owner);
	free(b->entry);
	free(b->chain);
}

static uint32_t *chain_of(const struct names *b, const void *owner)
{
	return &b->chain[splitmix_mix((uintptr_t)owner) & b->mask];
}

static void set_owner(struct names *b, size_t i, void *owner)
{
	uint32_t *first = chain_of(b, owner);

	b->owner[i] = owner;
	b->entry[i].previous = 0;
	b->entry[i].next = *first;
	if (*first)
		b->entry[*first - 1].previous = (uint32_t)i + 1;
	*first = (uint32_t)i + 1;
}

static void clear_owner(struct names *b, size_t i)
{
	const struct names_entry *e = &b->entry[i];

	if (!b->owner[i])
		return;
	if (e->next)
		b->entry[e->next - 1].previous = e->previous;
	if (e->previous)
		b->entry[e->previous - 1].next = e->next;
	else
		*chain_of(b, b->owner[i]) = e->next;
	b->owner[i] = nullptr;
}

void names_init(struct names *b, uint64_t seed)
{
	*b = (struct names){ .seed = seed, .owed = must_calloc(OWED_SLOTS, sizeof(*b->owed)) };
	b->stem = must_calloc(1, sizeof(*b->stem));
	open_table(b, FIRST_ENTRIES);
}

void names_release(struct names *b)
{
	free_table(b);
	free(b->owed);
	free(b->stem);
	*b = (struct names){ .entry = nullptr };
}

uint64_t names_hash(uint64_t h, const char *name, size_t len)
{
	const uint64_t odd = UINT64_C(0x9e3779b97f4a7c15);
	uint64_t piece;

	h ^= len * odd;
	for (; len >= sizeof(piece); name += sizeof(piece), len -= sizeof(piece)) {
		memcpy(&piece, name, sizeof(piece));
		h = (h ^ piece) * odd;
		h ^= h >> 29;
	}
	piece = 0;
	for (size_t i = 0; i < len; i++)
		piece = piece << 8 | (unsigned char)name[i];
	h = (h ^ piece) * odd;
	return h ^ h >> 32;
}

/* Never returns 0, which marks an unused entry. */
static uint32_t hash(const struct names *n, const char *name, size_t len)
{
	return (uint32_t)names_hash(n->seed, name, len) | UINT32_C(1) << 31;
}

/* Returns the index of the name's entry, or of the free entry where it belongs. */
static size_t place(const struct names *b, const char *name, size_t len, uint32_t h)
{
	size_t i = h & b->mask;

	while (b->hash[i] && (b->hash[i] != h || b->entry[i].len != len || memcmp(b->entry[i].name, name, len) != 0))
		i = (i + 1) & b->mask;
	return i;
}

/* Age is measured in new names, because nothing needs to expire while none are added. */
static uint64_t age(const struct names *b)
{
	return b->assigned >> AGE_BITS;
}

static void *find_in_table(const struct names *b, const char *name, size_t len)
{
	size_t i = place(b, name, len, hash(b, name, len));

	if (b->owner[i])
		b->entry[i].asked = age(b);
	return b->owner[i];
}

/* Returns the length of the stem, with its dash, or 0 if the name does not end in a short number without leading zeros. */
static size_t split_number(const char *name, size_t len, unsigned *number)
{
	size_t at = len;

	*number = 0;
	for (unsigned scale = 1; at > STEM_BYTES_MIN && len - at < STEM_DIGITS_MAX && name[at - 1] >= '0' && name[at - 1] <= '9'; scale *= 10)
		*number += scale * (unsigned)(name[--at] - '0');
	if (at == len || name[at - 1] != '-' || (name[at] == '0' && at + 1 < len))
		return 0;
	return at;
}

void *names_find(const struct names *b, const char *name, size_t len)
{
	struct names_stem *stem = b->stem;
	unsigned number;
	size_t stem_len = split_number(name, len, &number);
	bool has_stem = stem->owner && stem_len == stem->len && !memcmp(name, stem->text, stem_len);
	uint64_t bit = UINT64_C(1) << number % 64;
	void *owner;

	if (has_stem && (stem->is_owned[number / 64] & bit))
		return stem->owner;
	owner = find_in_table(b, name, len);
	if (!owner || !stem_len)
		return owner;
	/* Only the client with the number 0 replaces the stem, so that several programs do not do so with every line. */
	if (!has_stem && number == 0) {
		*stem = (struct names_stem){ .owner = owner, .len = stem_len };
		memcpy(stem->text, name, stem_len);
	} else if (has_stem && owner == stem->owner) {
		stem->is_owned[number / 64] |= bit;
	}
	return owner;
}

bool names_has_left(const struct names *b, const char *name, size_t len)
{
	size_t i = place(b, name, len, hash(b, name, len));

	return b->hash[i] && !b->owner[i] && b->entry[i].left;
}

static bool stays(const struct names *b, size_t i)
{
	return b->owner[i] || (b->hash[i] && b->left - b->entry[i].left < NAMES_LEFT_MAX);
}

/* Rebuilds the table at most half full, and drops most names that have no owner. */
static void make_room(struct names *b)
{
	struct names old = *b;
	size_t room = FIRST_ENTRIES;

	b->used = 0;
	for (size_t i = 0; i <= old.mask; i++)
		b->used += stays(&old, i);
	while (room < 2 * b->used + FIRST_ENTRIES)
		room *= 2;
	open_table(b, room);
	for (size_t i = 0; i <= old.mask; i++) {
		size_t to;

		if (!stays(&old, i))
			continue;
		to = place(b, old.entry[i].name, old.entry[i].len, old.hash[i]);
		b->hash[to] = old.hash[i];
		b->entry[to] = old.entry[i];
		if (old.owner[i])
			set_owner(b, to, old.owner[i]);
	}
	free_table(&old);
}

bool names_put(struct names *b, const char *name, size_t len, void *owner)
{
	uint32_t h = hash(b, name, len);
	size_t i = place(b, name, len, h);

	assert(owner);
	if (!len || len > WIRE_NAME_BYTES_MAX || (!b->owner[i] && b->owned >= NAMES_MAX))
		return false;
	if (!b->hash[i] && b->used >= (b->mask + 1) / 4 * 3) {
		make_room(b);
		i = place(b, name, len, h);
	}
	b->used += !b->hash[i];
	b->owned += !b->owner[i];
	b->assigned += !b->owner[i];
	b->stem->owner = nullptr;
	b->hash[i] = h;
	clear_owner(b, i);
	set_owner(b, i, owner);
	b->entry[i].asked = age(b);
	b->entry[i].len = (uint32_t)len;
	memcpy(b->entry[i].name, name, len);
	return true;
}

static void lose(struct names *b, size_t i)
{
	b->stem->owner = nullptr;
	clear_owner(b, i);
	b->entry[i].left = ++b->left;
	b->owned--;
}

static bool is_hex(const char *p, size_t len)
{
	while (len && p[len - 1] && strchr("0123456789abcdef", p[len - 1]))
		len--;
	return !len;
}

bool names_is_unique(const char *name, size_t len)
{
	const char *scope_end = len && *name == '@' ? memchr(name, '/', len) : nullptr;

	if (scope_end) {
		len -= (size_t)(scope_end + 1 - name);
		name = scope_end + 1;
	}
	return (len > 16 && (name[len - 17] == '-' || name[len - 17] == '~') && is_hex(name + len - 16, 16)) ||
	       (len > 10 && name[0] == 'c' && name[9] == '-' && is_hex(name + 1, 8));
}

void names_forget(struct names *b, const void *owner, uint64_t reach)
{
	assert(owner);
	for (uint32_t next = *chain_of(b, owner); next; ) {
		size_t i = next - 1;

		next = b->entry[i].next;
		if (b->owner[i] != owner)
			continue;
		lose(b, i);
		if (reach > b->owed[b->hash[i] % OWED_SLOTS] && !names_is_unique(b->entry[i].name, b->entry[i].len))
			b->owed[b->hash[i] % OWED_SLOTS] = reach;
	}
}

uint64_t names_owed(const struct names *b, const char *name, size_t len)
{
	return b->owed[hash(b, name, len) % OWED_SLOTS];
}

bool names_drop_idle(struct names *b, const void *owner)
{
	for (size_t looks = 0; looks < LOOKS_MAX; looks++) {
		size_t i = b->hand++ & b->mask;

		if (b->owner[i] != owner || age(b) - b->entry[i].asked < IDLE_AGES)
			continue;
		lose(b, i);
		return true;
	}
	return false;
}

void names_drop(struct names *b, const char *name, size_t len)
{
	size_t i = place(b, name, len, hash(b, name, len));

	if (!b->hash[i])
		return;
	b->stem->owner = nullptr;
	b->owned -= b->owner[i] != nullptr;
	clear_owner(b, i);
	b->entry[i].left = 0;
}
