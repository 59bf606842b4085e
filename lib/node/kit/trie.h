/*
 * trie: a set of byte strings with a reference count and an item each, as a radix tree (Morrison 1968).
 *
 * An operation takes at most one step per byte of its string, however many strings the trie has.  There is no hash, so a
 * client cannot choose strings that collide, and the shape and the size of a trie are the same in every run.
 *
 * A node is the last field of the caller's item, and its whole string follows it.  Nodes never move.
 *
 * Invariant: a node without references has at least two children, and an item that is all zero.
 */
#ifndef NODE_KIT_TRIE_H
#define NODE_KIT_TRIE_H

#include "lib/base/json/wire.h"

#include <stdint.h>

enum { TRIE_TEXT_BYTES_MAX = UINT16_MAX };

struct trie_node {
	struct trie_node **child;       /* `children` pointers, and then the byte that leads to each */
	uint32_t references;
	uint16_t len, children;
};

/* All zero is an empty trie. */
struct trie {
	struct trie_node *root;
};

/* Tries with the same type of item can share one of these. */
struct trie_memory {
	size_t node_offset;             /* within an item */
	size_t bytes;                   /* that the nodes take */
};

/* Returns the item of a node, which is the field `node` of `type`. */
#define TRIE_ITEM(pointer, type) ((type *)(void *)((char *)(pointer) - offsetof(type, node)))

/* Adds a reference to the string.  The item of a new string is all zero. */
struct trie_node *trie_hold(struct trie *, struct trie_memory *, struct wire_text);
/* Removes a reference.  Before the last one, the caller must make the item all zero again. */
void trie_drop(struct trie *, struct trie_memory *, struct trie_node *);

/* The node of the string, or nullptr. */
struct trie_node *trie_find(const struct trie *, struct wire_text);
/* The node of some string that starts with this prefix, or nullptr. */
struct trie_node *trie_find_any(const struct trie *, struct wire_text prefix);
/* Yields the strings with which `text` starts, the shortest first, and then nullptr.  Pass nullptr as the first `previous`. */
struct trie_node *trie_next_prefix(const struct trie *, const struct trie_node *previous, struct wire_text text);

static inline struct wire_text trie_text(const struct trie_node *node)
{
	return (struct wire_text){ (const char *)(node + 1), node->len };
}

/* The bytes that malloc uses for a block of this size: a header of 8 bytes, in steps of 16, and at least 32. */
static inline size_t trie_block_bytes(size_t size)
{
	return size < 24 ? 32 : (size + 8 + 15) / 16 * 16;
}

#endif
