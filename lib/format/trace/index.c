/* index: see index.h */
#include "lib/format/trace/index.h"
#include "lib/base/err.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

void trace_index_release(struct trace_index *x)
{
	for (size_t i = 0; i < x->links; i++)
		free(x->link[i].message);
	for (size_t i = 0; i < x->extras; i++)
		for (size_t j = 0; j < FAULT_COPIES_MAX; j++)
			free(x->extra[i].text[j]);
	free(x->link);
	free(x->extra);
	memory_release(&x->memory);
}

/* --- Links --- */

static uint64_t hash_bytes(uint64_t hash, struct wire_text text)
{
	for (size_t i = 0; i < text.len; i++)
		hash = (hash ^ (unsigned char)text.p[i]) * UINT64_C(0x100000001b3);
	return (hash ^ text.len) * SPLITMIX_GAMMA;
}

uint64_t trace_link_hash(struct trace_link names)
{
	uint64_t hash = hash_bytes(hash_bytes(UINT64_C(0xcbf29ce484222325), names.src), names.dest);

	return hash ^ hash >> 29;
}

static struct index_link *find_link(const struct trace_index *x, struct trace_link names)
{
	uint32_t i;

	for (struct index_probe p = index_probe(&x->by_names, trace_link_hash(names)); index_next(&p, &i);)
		if (wire_text_equal(x->link[i].names.src, names.src) &&
		    wire_text_equal(x->link[i].names.dest, names.dest))
			return &x->link[i];
	return NULL;
}

static struct index_link *add_link(struct trace_index *x, struct trace_link names)
{
	char *copy = memory_array(&x->memory, names.src.len + names.dest.len, 1);

	assert(x->links < INDEX_NONE);
	if (!copy || !index_add(&x->by_names, &x->memory, trace_link_hash(names), (uint32_t)x->links))
		die(EXIT_SYSTEM, "no memory");
	names.src.p = memcpy(copy, names.src.p, names.src.len);
	names.dest.p = memcpy(copy + names.src.len, names.dest.p, names.dest.len);
	MUST_RESERVE(x->link, x->link_room, x->links + 1);
	x->link[x->links] = (struct index_link){ .names = names };
	return &x->link[x->links++];
}

/* --- Messages --- */

/* Where message seq is, or would be. */
static size_t find_place(const struct index_link *l, uint64_t seq)
{
	size_t low = 0, high = l->count;

	if (seq - 1 < l->count && l->message[seq - 1].seq == seq)
		return seq - 1;
	if (!l->count || l->message[l->count - 1].seq < seq)
		return l->count;
	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (l->message[middle].seq < seq)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static bool has(const struct index_link *l, size_t at, uint64_t seq)
{
	return at < l->count && l->message[at].seq == seq;
}

struct message *trace_index_find(const struct trace_index *x, struct trace_link names, uint64_t seq)
{
	struct index_link *l = find_link(x, names);
	size_t at = l ? find_place(l, seq) : 0;

	return l && has(l, at, seq) ? &l->message[at] : NULL;
}

struct message *trace_index_add(struct trace_index *x, struct trace_link names, uint64_t seq)
{
	struct index_link *l = find_link(x, names);
	size_t at;

	assert(seq);
	if (!l)
		l = add_link(x, names);
	at = find_place(l, seq);
	if (has(l, at, seq))
		return NULL;
	MUST_RESERVE(l->message, l->room, l->count + 1);
	memmove(&l->message[at + 1], &l->message[at], (l->count - at) * sizeof(*l->message));
	l->message[at] = (struct message){ .seq = seq };
	l->count++;
	return &l->message[at];
}

struct extra *index_extra(const struct trace_index *x, const struct message *m)
{
	return m->first.extra ? &x->extra[m->first.extra - 1] : NULL;
}

struct extra *index_add_extra(struct trace_index *x, struct message *m)
{
	if (!m->first.extra) {
		assert(x->extras < UINT32_MAX);
		MUST_RESERVE(x->extra, x->extra_room, x->extras + 1);
		x->extra[x->extras] = (struct extra){ .duplicated = false };
		m->first.extra = (uint32_t)++x->extras;
	}
	return index_extra(x, m);
}
