/* trie: see trie.h */
#include "lib/node/kit/trie.h"
#include "lib/base/err.h"

#include <assert.h>
#include <stdlib.h>

enum { CHILD_BYTES = sizeof(struct trie_node *) + 1 };

/* --- Nodes --- */

static size_t node_size(const struct trie_memory *memory, size_t len)
{
	return memory->node_offset + sizeof(struct trie_node) + len;
}

static size_t children_bytes(size_t children)
{
	return children ? trie_block_bytes(children * CHILD_BYTES) : 0;
}

static struct trie_node *new_node(struct trie_memory *memory, const char *text, size_t len)
{
	char *item = must_calloc(1, node_size(memory, len));
	struct trie_node *node = (struct trie_node *)(void *)(item + memory->node_offset);

	memory->bytes += trie_block_bytes(node_size(memory, len));
	node->len = (uint16_t)len;
	if (len)
		memcpy(node + 1, text, len);
	return node;
}

static void free_node(struct trie_memory *memory, struct trie_node *node)
{
	memory->bytes -= trie_block_bytes(node_size(memory, node->len)) + children_bytes(node->children);
	free(node->child);
	free((char *)node - memory->node_offset);
}

static char *child_bytes(const struct trie_node *node)
{
	return (char *)(node->child + node->children);
}

/* Returns the pointer to the child on the way to `text`, or nullptr. */
static struct trie_node **child_toward(const struct trie_node *node, struct wire_text text)
{
	const char *byte;

	if (!node->children || text.len <= node->len)
		return nullptr;
	byte = memchr(child_bytes(node), text.p[node->len], node->children);
	return byte ? &node->child[byte - child_bytes(node)] : nullptr;
}

static void add_child(struct trie_memory *memory, struct trie_node *node, struct trie_node *child)
{
	size_t count = node->children++;

	memory->bytes += children_bytes(count + 1) - children_bytes(count);
	node->child = must_realloc(node->child, (count + 1) * CHILD_BYTES);
	memmove(child_bytes(node), node->child + count, count);
	node->child[count] = child;
	child_bytes(node)[count] = trie_text(child).p[node->len];
}

/* The last child takes the place of the removed one. */
static void remove_child(struct trie_memory *memory, struct trie_node *node, struct trie_node **child)
{
	char *bytes = child_bytes(node);
	size_t count = --node->children;

	memory->bytes -= children_bytes(count + 1) - children_bytes(count);
	*child = node->child[count];
	bytes[child - node->child] = bytes[count];
	memmove(child_bytes(node), bytes, count);
	if (count) {
		node->child = must_realloc(node->child, count * CHILD_BYTES);
	} else {
		free(node->child);
		node->child = nullptr;
	}
}

/* The length of the start that the node's string shares with `text`.  The first `known` bytes are equal. */
static size_t shared_len(const struct trie_node *node, struct wire_text text, size_t known)
{
	const char *own = trie_text(node).p;
	size_t most = text.len < node->len ? text.len : node->len;

	while (known < most && own[known] == text.p[known])
		known++;
	return known;
}

/* --- Changes --- */

struct trie_node *trie_hold(struct trie *trie, struct trie_memory *memory, struct wire_text text)
{
	struct trie_node **place = &trie->root, *node;
	size_t shared = 0;

	assert(text.len <= TRIE_TEXT_BYTES_MAX);
	if (!trie->root)
		trie->root = new_node(memory, text.p, text.len);
	do {
		node = *place;
		shared = shared_len(node, text, shared);
		if (shared < node->len) {
			*place = new_node(memory, text.p, shared);
			add_child(memory, *place, node);
			node = *place;
		}
		place = child_toward(node, text);
	} while (place);
	if (node->len < text.len) {
		struct trie_node *leaf = new_node(memory, text.p, text.len);

		add_child(memory, node, leaf);
		node = leaf;
	}
	node->references++;
	return node;
}

/* Replaces a node that neither holds a string nor branches with its only child. */
static void bypass_if_unused(struct trie_memory *memory, struct trie_node **place)
{
	struct trie_node *node = *place;

	if (node->references || node->children != 1)
		return;
	*place = node->child[0];
	free_node(memory, node);
}

void trie_drop(struct trie *trie, struct trie_memory *memory, struct trie_node *node)
{
	struct trie_node **place = &trie->root, **parent = nullptr;

	assert(node->references);
	if (--node->references)
		return;
	while (*place != node) {
		parent = place;
		place = child_toward(*place, trie_text(node));
		assert(place);
	}
	if (node->children) {
		bypass_if_unused(memory, place);
		return;
	}
	free_node(memory, node);
	*place = nullptr;
	if (parent) {
		remove_child(memory, *parent, place);
		bypass_if_unused(memory, parent);
	}
}

/* --- Searches --- */

static struct trie_node *next_toward(const struct trie_node *node, struct wire_text text)
{
	struct trie_node **child = child_toward(node, text);

	return child ? *child : nullptr;
}

/* The highest node whose string starts with the prefix, or nullptr. */
static struct trie_node *find_subtree(const struct trie *trie, struct wire_text prefix)
{
	struct trie_node *node = trie->root;
	size_t shared = 0;

	for (; node; node = next_toward(node, prefix)) {
		shared = shared_len(node, prefix, shared);
		if (shared == prefix.len)
			return node;
		if (shared < node->len)
			break;
	}
	return nullptr;
}

struct trie_node *trie_find(const struct trie *trie, struct wire_text text)
{
	struct trie_node *node = find_subtree(trie, text);

	return node && node->len == text.len && node->references ? node : nullptr;
}

struct trie_node *trie_find_any(const struct trie *trie, struct wire_text prefix)
{
	struct trie_node *node = find_subtree(trie, prefix);

	while (node && !node->references)
		node = node->child[0];
	return node;
}

struct trie_node *trie_next_prefix(const struct trie *trie, const struct trie_node *previous, struct wire_text text)
{
	struct trie_node *node = previous ? next_toward(previous, text) : trie->root;
	size_t shared = previous ? previous->len : 0;

	for (; node; node = next_toward(node, text)) {
		shared = shared_len(node, text, shared);
		if (shared < node->len)
			break;
		if (node->references)
			return node;
	}
	return nullptr;
}
