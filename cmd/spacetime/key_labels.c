/* key_labels: see key_labels.h. */
#include "cmd/spacetime/key_labels.h"

#include <assert.h>
#include <stdio.h>
#include <sys/param.h>

#include "lib/base/err.h"
#include "lib/base/utf8.h"

enum { NODES_MAX = 1 << 20, BYTES_BEFORE = 3, BYTES_AFTER = 5, END_OF_KEY = 256 };

#define ELLIPSIS "…"

struct key_node {
	uint32_t child, sibling;        /* 0: none */
	unsigned symbol;                /* a byte or END_OF_KEY */
	const char *key;                /* at END_OF_KEY */
};

static unsigned symbol_at(struct wire_text key, size_t i)
{
	return i < key.len ? (unsigned char)key.p[i] : END_OF_KEY;
}

static uint32_t find_child(const struct key_labels *l, uint32_t parent, unsigned symbol)
{
	uint32_t child = l->node[parent].child;

	while (child && l->node[child].symbol != symbol)
		child = l->node[child].sibling;
	return child;
}

static uint32_t add_node(struct key_labels *l, struct key_node node)
{
	if (!MEMORY_RESERVE(&l->memory, l->node, l->room, l->nodes + 1))
		die_of_memory(l->nodes * sizeof node);
	l->node[l->nodes] = node;
	return l->nodes++;
}

struct wire_text key_labels_add(struct key_labels *l, struct wire_text key)
{
	uint32_t at = l->nodes ? 0 : add_node(l, (struct key_node){});
	char *copy;

	for (size_t i = 0; i <= key.len; i++) {
		uint32_t child = find_child(l, at, symbol_at(key, i));

		if (!child && l->nodes + key.len - i >= NODES_MAX)
			return (struct wire_text){};
		if (!child) {
			child = add_node(l, (struct key_node){ .sibling = l->node[at].child, .symbol = symbol_at(key, i) });
			l->node[at].child = child;
		}
		at = child;
	}
	if (!l->node[at].key) {
		if (!MEMORY_NEW(&l->memory, copy, key.len + 1))
			die_of_memory(key.len);
		l->node[at].key = memcpy(copy, key.p, key.len);
	}
	return (struct wire_text){ l->node[at].key, key.len };
}

/* Appends the bytes from `from` to `to`, or as many as fit.  `done` is the end of the previous part.  Returns the new end. */
static size_t append_part(char *out, struct wire_text key, size_t done, size_t from, size_t to)
{
	size_t len = strlen(out), reserved = 2 * sizeof ELLIPSIS;

	from = from > done + 1 ? utf8_prefix(key.p, key.len, from) : done;
	if (len + reserved >= KEY_LABEL_BYTES)
		return done;
	to = utf8_prefix(key.p, key.len, MIN(to, from + KEY_LABEL_BYTES - len - reserved));
	if (to <= from)
		return done;
	snprintf(out + len, KEY_LABEL_BYTES - len, "%s%.*s", from > done ? ELLIPSIS : "", (int)(to - from), key.p + from);
	return to;
}

void key_labels_write(const struct key_labels *l, char out[static KEY_LABEL_BYTES], struct wire_text key, size_t whole_bytes_max)
{
	size_t done = 0;
	uint32_t at = 0;

	assert(whole_bytes_max >= BYTES_BEFORE + BYTES_AFTER);
	*out = '\0';
	if (key.len <= whole_bytes_max)
		done = append_part(out, key, 0, 0, key.len);
	for (size_t i = 0; i <= key.len && done < key.len && l->nodes; i++) {
		uint32_t child = find_child(l, at, symbol_at(key, i));

		if (child != l->node[at].child || l->node[child].sibling)
			done = append_part(out, key, done, i - MIN(i, BYTES_BEFORE), i + BYTES_AFTER);
		if (!child)
			break;
		at = child;
	}
	/* The only key so far keeps both of its ends. */
	if (!done && key.len) {
		done = append_part(out, key, 0, 0, whole_bytes_max / 2);
		done = append_part(out, key, done, key.len - whole_bytes_max / 2 + 1, key.len);
	}
	if (done < key.len)
		memcpy(out + strlen(out), ELLIPSIS, sizeof ELLIPSIS);
}
