/*
 * Adding and removing go down once (Cormen et al., "B-trees"): a full node is split before it is
 * entered to add, one with the fewest items gets one more before it is entered to remove.
 *
 * Invariants: any node but the root has TREE_ITEMS_MIN .. TREE_ITEMS_MAX items; all leaves are equally deep; the
 * items of child i are before item i, those of child i + 1 after it.
 */
#include "lib/node/keys/tree.h"
#include "lib/base/json/canon.h"

#include <assert.h>
#include <endian.h>
#include <string.h>

enum { NODE_BYTES = sizeof(struct tree_node) + (TREE_ITEMS_MAX + 1) * sizeof(struct tree_node *) };
enum { AHEAD_ITEMS = 4 };       /* that a walk prefetches */

static size_t node_bytes(bool leaf)
{
	return leaf ? sizeof(struct tree_node) : NODE_BYTES;
}

static void node_free(struct tree *tree, struct tree_node *node)
{
	pool_free(tree->pool, node, node_bytes(node->leaf));
}

static struct tree_node *node_new(struct tree *tree, bool leaf)
{
	struct tree_node *node = pool_alloc(tree->pool, node_bytes(leaf));

	node->count = 0;
	node->leaf = leaf;
	node->skip = 0;
	return node;
}

/* --- Marks --- */

/* Of a key, what canon_order looks at. */
static size_t order_len(struct wire_text key)
{
	return key.len - (*key.p == '"');
}

/* They are in the order of the keys, or equal.  No key has a byte 0. */
static uint64_t mark_of(struct wire_text key, size_t skip)
{
	size_t len = order_len(key);
	uint64_t mark = 0;

	if (len > skip)
		memcpy(&mark, key.p + skip, len - skip < sizeof(mark) ? len - skip : sizeof(mark));
	return be64toh(mark);
}

/* Where the key stands to what all items begin with: 0 if it begins so, too; else as memcmp. */
static int beside(const struct tree_node *node, struct wire_text key)
{
	size_t len = order_len(key), shared = len < node->skip ? len : node->skip;
	int c = shared ? memcmp(key.p, shared <= sizeof(node->begin) ? node->begin : node->item[0]->text, shared) : 0;

	return c ? c : -(len < node->skip);
}

static void mark_all(struct tree_node *node)
{
	struct wire_text first = record_key(node->item[0]), last = record_key(node->item[node->count - 1]);
	size_t most = order_len(first) < order_len(last) ? order_len(first) : order_len(last);

	for (node->skip = 0; node->skip < most && first.p[node->skip] == last.p[node->skip]; node->skip++)
		;
	memcpy(node->begin, first.p, node->skip < sizeof(node->begin) ? node->skip : sizeof(node->begin));
	for (unsigned i = 0; i < node->count; i++)
		node->mark[i] = mark_of(record_key(node->item[i]), node->skip);
}

/* Half of a node: where the marks say next to nothing any more they begin further on. */
static void mark_half(struct tree_node *node)
{
	if ((node->mark[0] ^ node->mark[node->count - 1]) <= UINT16_MAX)
		mark_all(node);
}

/* The first item whose key is not before `key`; *exact: it is this key. */
static unsigned place(const struct tree_node *node, struct wire_text key, bool *exact)
{
	unsigned low = 0, high = node->count;
	int c = node->skip ? beside(node, key) : 0;
	uint64_t mark;

	*exact = false;
	if (c)
		return c < 0 ? 0 : node->count;
	mark = mark_of(key, node->skip);
	while (low < high) {
		unsigned middle = (low + high) / 2;

		if (node->mark[middle] == mark)
			c = canon_order(record_key(node->item[middle]), key);
		else
			c = node->mark[middle] < mark ? -1 : 1;
		if (!c) {
			*exact = true;
			return middle;
		}
		if (c < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

void tree_init(struct tree *tree, struct pool *pool)
{
	tree->pool = pool;
	tree->root = node_new(tree, true);
}

void tree_release(struct tree *tree)
{
	struct tree_node *path[TREE_HEIGHT_MAX];
	unsigned at[TREE_HEIGHT_MAX] = { 0 }, depth = 0;

	path[0] = tree->root;
	for (;;) {
		struct tree_node *node = path[depth];

		if (!node->leaf && at[depth] <= node->count) {
			path[depth + 1] = node->child[at[depth]++];
			at[++depth] = 0;
			continue;
		}
		node_free(tree, node);
		if (!depth--)
			break;
	}
}

/* --- Moving items within and between nodes --- */

static void item_insert(struct tree_node *node, unsigned at, struct record *item)
{
	bool alike = !node->skip || !beside(node, record_key(item));

	memmove(&node->item[at + 1], &node->item[at], (node->count - at) * sizeof(node->item[0]));
	memmove(&node->mark[at + 1], &node->mark[at], (node->count - at) * sizeof(node->mark[0]));
	node->item[at] = item;
	node->mark[at] = mark_of(record_key(item), node->skip);
	node->count++;
	if (!alike)
		mark_all(node);
}

/* In the place of another that stood there. */
static void item_set(struct tree_node *node, unsigned at, struct record *item)
{
	node->item[at] = item;
	mark_all(node);
}

static void item_take(struct tree_node *node, unsigned at)
{
	node->count--;
	if (!node->count)
		node->skip = 0;
	memmove(&node->item[at], &node->item[at + 1], (node->count - at) * sizeof(node->item[0]));
	memmove(&node->mark[at], &node->mark[at + 1], (node->count - at) * sizeof(node->mark[0]));
}

/* Before the node's count takes account of it. */
static void child_insert(struct tree_node *node, unsigned at, struct tree_node *child)
{
	memmove(&node->child[at + 1], &node->child[at], (node->count + 1u - at) * sizeof(node->child[0]));
	node->child[at] = child;
}

static void child_take(struct tree_node *node, unsigned at)
{
	memmove(&node->child[at], &node->child[at + 1], (node->count - at) * sizeof(node->child[0]));
}

/* The full child i becomes two, with its middle item between them. */
static void split_child(struct tree *tree, struct tree_node *node, unsigned i)
{
	struct tree_node *left = node->child[i], *right = node_new(tree, left->leaf);
	unsigned middle = TREE_ITEMS_MIN;

	assert(left->count == TREE_ITEMS_MAX && node->count < TREE_ITEMS_MAX);
	right->count = (uint16_t)(TREE_ITEMS_MAX - middle - 1);
	memcpy(right->item, &left->item[middle + 1], right->count * sizeof(right->item[0]));
	memcpy(right->mark, &left->mark[middle + 1], right->count * sizeof(right->mark[0]));
	right->skip = left->skip;
	memcpy(right->begin, left->begin, sizeof(right->begin));
	if (!left->leaf)
		memcpy(right->child, &left->child[middle + 1], (right->count + 1u) * sizeof(right->child[0]));
	left->count = (uint16_t)middle;
	mark_half(left);
	mark_half(right);
	child_insert(node, i + 1, right);
	item_insert(node, i, left->item[middle]);
}

/* Child i, item i and child i + 1 become one, which is returned. */
static struct tree_node *merge_children(struct tree *tree, struct tree_node *node, unsigned i)
{
	struct tree_node *left = node->child[i], *right = node->child[i + 1];

	assert(left->count + right->count < TREE_ITEMS_MAX);
	left->item[left->count] = node->item[i];
	memcpy(&left->item[left->count + 1], right->item, right->count * sizeof(right->item[0]));
	if (!left->leaf)
		memcpy(&left->child[left->count + 1], right->child, (right->count + 1u) * sizeof(right->child[0]));
	left->count = (uint16_t)(left->count + 1 + right->count);
	mark_all(left);
	node_free(tree, right);
	child_take(node, i + 1);
	item_take(node, i);
	return left;
}

/* Child i, with an item from a neighbour or merged with one if it has the fewest. */
static struct tree_node *enter_child(struct tree *tree, struct tree_node *node, unsigned i)
{
	struct tree_node *child = node->child[i];
	struct tree_node *left = i > 0 ? node->child[i - 1] : NULL;
	struct tree_node *right = i < node->count ? node->child[i + 1] : NULL;

	if (child->count > TREE_ITEMS_MIN)
		return child;
	if (left && left->count > TREE_ITEMS_MIN) {
		if (!child->leaf)
			child_insert(child, 0, left->child[left->count]);
		item_insert(child, 0, node->item[i - 1]);
		item_set(node, i - 1, left->item[--left->count]);
		return child;
	}
	if (right && right->count > TREE_ITEMS_MIN) {
		item_insert(child, child->count, node->item[i]);
		if (!child->leaf)
			child->child[child->count] = right->child[0];
		item_set(node, i, right->item[0]);
		if (!right->leaf)
			child_take(right, 0);
		item_take(right, 0);
		return child;
	}
	return merge_children(tree, node, left ? i - 1 : i);
}

/* --- Changes --- */

void tree_add(struct tree *tree, struct record *r)
{
	struct tree_node *node = tree->root;
	bool exact;
	unsigned i;

	if (node->count == TREE_ITEMS_MAX) {
		tree->root = node_new(tree, false);
		tree->root->child[0] = node;
		split_child(tree, tree->root, 0);
		node = tree->root;
	}
	for (;;) {
		i = place(node, record_key(r), &exact);
		assert(!exact);
		if (node->leaf)
			break;
		/* All of it is on its way at once, and not one part after the other. */
		for (size_t at = 0; at < NODE_BYTES; at += 64)
			__builtin_prefetch((const char *)node->child[i] + at);
		if (node->child[i]->count == TREE_ITEMS_MAX) {
			split_child(tree, node, i);
			i += canon_order(record_key(node->item[i]), record_key(r)) < 0;
		}
		node = node->child[i];
	}
	item_insert(node, i, r);
}

bool tree_add_last(struct tree *tree, struct record *r)
{
	struct tree_node *node = tree->root;

	while (!node->leaf)
		node = node->child[node->count];
	if (node->count && canon_order(record_key(node->item[node->count - 1]), record_key(r)) >= 0)
		return false;
	if (node->count == TREE_ITEMS_MAX)
		tree_add(tree, r);
	else
		item_insert(node, node->count, r);
	return true;
}

/*
 * Item i of an inner node gives way to its neighbour in order, taken from a leaf: NULL.  Or, where neither
 * child could spare one, it has moved into the node that is returned.
 */
static struct tree_node *remove_inner(struct tree *tree, struct tree_node *node, unsigned i)
{
	struct tree_node *gap = node;
	bool before = node->child[i]->count > TREE_ITEMS_MIN;

	if (!before && node->child[i + 1]->count == TREE_ITEMS_MIN)
		return merge_children(tree, node, i);
	node = node->child[before ? i : i + 1];
	while (!node->leaf)
		node = enter_child(tree, node, before ? node->count : 0);
	item_set(gap, i, node->item[before ? node->count - 1 : 0]);
	item_take(node, before ? node->count - 1u : 0);
	return NULL;
}

void tree_remove(struct tree *tree, struct wire_text key)
{
	struct tree_node *node = tree->root, *root = node;
	bool exact;
	unsigned i;

	while (node) {
		i = place(node, key, &exact);
		if (node->leaf) {
			assert(exact);
			item_take(node, i);
			break;
		}
		node = exact ? remove_inner(tree, node, i) : enter_child(tree, node, i);
	}
	if (!root->count && !root->leaf) {
		tree->root = root->child[0];
		node_free(tree, root);
	}
}

void tree_replace(struct tree *tree, struct wire_text key, struct record *by)
{
	struct tree_node *node = tree->root;
	bool exact;
	unsigned i = place(node, key, &exact);

	while (!exact) {
		assert(!node->leaf);
		node = node->child[i];
		i = place(node, key, &exact);
	}
	node->item[i] = by;
}

/* --- Evacuation --- */

static struct tree_node *node_move(struct tree *tree, struct tree_node *node)
{
	return pool_move(tree->pool, node, node_bytes(node->leaf));
}

void tree_move_root(struct tree *tree)
{
	tree->root = node_move(tree, tree->root);
}

struct record **tree_move_path(struct tree *tree, struct wire_text key)
{
	struct tree_node **link = &tree->root;

	for (;;) {
		struct tree_node *node = node_move(tree, *link);
		bool exact;
		unsigned i = place(node, key, &exact);

		*link = node;
		if (exact)
			return &node->item[i];
		assert(!node->leaf);
		link = &node->child[i];
	}
}

/* --- In order --- */

static void walk_enter(struct tree_walk *walk, const struct tree_node *node, unsigned at)
{
	assert(walk->depth < TREE_HEIGHT_MAX);
	walk->node[walk->depth] = node;
	walk->at[walk->depth++] = (uint16_t)at;
}

static void walk_leave_ended(struct tree_walk *walk)
{
	while (walk->depth && walk->at[walk->depth - 1] == walk->node[walk->depth - 1]->count)
		walk->depth--;
}

void tree_seek(struct tree_walk *walk, const struct tree *tree, struct wire_text key, bool after)
{
	const struct tree_node *node = tree->root;
	bool exact = false;

	walk->depth = 0;
	for (;;) {
		unsigned i = key.len ? place(node, key, &exact) : 0;

		walk_enter(walk, node, i);
		if (exact || node->leaf)
			break;
		node = node->child[i];
	}
	walk_leave_ended(walk);
	if (exact && after)
		tree_next(walk);
}

struct record *tree_next(struct tree_walk *walk)
{
	const struct tree_node *node;
	struct record *r;
	unsigned i;

	if (!walk->depth)
		return NULL;
	node = walk->node[walk->depth - 1];
	i = walk->at[walk->depth - 1]++;
	r = node->item[i];
	if (node->leaf && i + AHEAD_ITEMS < node->count) {
		/* Records lie in the order of their creation, so nearly each one would be a cache miss for the caller. */
		__builtin_prefetch(node->item[i + AHEAD_ITEMS]);
		__builtin_prefetch((const char *)node->item[i + AHEAD_ITEMS] + 64);
	}
	if (!node->leaf) {
		for (node = node->child[i + 1]; !node->leaf; node = node->child[0])
			walk_enter(walk, node, 0);
		walk_enter(walk, node, 0);
	}
	walk_leave_ended(walk);
	return r;
}
