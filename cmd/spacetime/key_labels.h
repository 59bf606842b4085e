/*
 * key_labels: shortens long keys to the parts in which they differ from the other keys of the trace.
 *
 * A trie holds the keys that have been added.  A label keeps a few bytes around each branch on its key's path, so any two
 * keys get different labels at the same moment.  A label can therefore grow when further keys are added.
 */
#ifndef SPACETIME_KEY_LABELS_H
#define SPACETIME_KEY_LABELS_H

#include "lib/base/json/value.h"
#include "lib/core/kit/memory.h"

enum { KEY_LABEL_BYTES = 64 };

/* All zero is an empty set. */
struct key_labels {
	struct memory memory;
	struct key_node *node;          /* the first is the root */
	uint32_t nodes, room;
};

/* The position of a key in a text such as "write x 1".  All zero: the text has no key. */
struct key_place {
	struct wire_text key;           /* the whole key; absent if the trie is full */
	size_t from, to;
};

/* Returns a copy that lives as long as `memory`, or an absent text if the trie is full. */
struct wire_text key_labels_add(struct key_labels *, struct wire_text key);
/* Writes the label, which is the key itself if that has at most `whole_bytes_max` bytes. */
void key_labels_write(const struct key_labels *, char out[static KEY_LABEL_BYTES], struct wire_text key, size_t whole_bytes_max);

#endif
