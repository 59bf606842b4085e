/*
 * tree: inside the kv module, the records in the order of their keys (canon_order).
 *
 * A B-tree (Bayer and McCreight 1972) whose items are pointers, each once, at 16 to 32 bytes of node a
 * record: beside each stand eight bytes of its key, those behind what all keys of the node begin with, so that a search
 * touches a record or two and not six in every node.  It is touched when a key comes, goes or moves, and by what reads in
 * order: lists and snapshots.
 */
#ifndef KEYS_TREE_H
#define KEYS_TREE_H

#include "lib/node/keys/pool.h"
#include "lib/node/keys/record.h"

#include <stdbool.h>

enum {
	TREE_ITEMS_MAX = 63,            /* of a node, and odd */
	TREE_ITEMS_MIN = TREE_ITEMS_MAX / 2,    /* of any but the root */
	TREE_HEIGHT_MAX = 13,           /* 32^13 is beyond all memory */
	TREE_BEGIN_BYTES = 24,
};

struct tree_node {
	uint16_t count;
	bool leaf;
	uint32_t skip;                  /* so many bytes all keys begin with; they may share more */
	char begin[TREE_BEGIN_BYTES];   /* these, or the first of them */
	uint64_t mark[TREE_ITEMS_MAX];
	struct record *item[TREE_ITEMS_MAX];
	struct tree_node *child[];      /* count + 1, if it is no leaf: those before each item and after the last */
};

struct tree {
	struct tree_node *root;
	struct pool *pool;              /* of the nodes */
};

void tree_init(struct tree *, struct pool *);
void tree_release(struct tree *);       /* not the records */

void tree_add(struct tree *, struct record *);          /* its key is not there */
/* Behind all others, as the records of a snapshot come; false: it does not belong there. */
bool tree_add_last(struct tree *, struct record *);
void tree_remove(struct tree *, struct wire_text key);  /* it is */
/* The record of the key is now this one. */
void tree_replace(struct tree *, struct wire_text key, struct record *by);

/* Passes the root to pool_move. */
void tree_move_root(struct tree *);
/* The same for each node down to the key, which must exist.  Returns where the tree points to the key's record. */
struct record **tree_move_path(struct tree *, struct wire_text key);

/* A place in the tree; any change of the tree ends it. */
struct tree_walk {
	const struct tree_node *node[TREE_HEIGHT_MAX];
	uint16_t at[TREE_HEIGHT_MAX];
	uint32_t depth;                 /* the item is at[depth - 1] of node[depth - 1]; 0: at the end */
};

/* To the first record whose key is not before `key`, or that is `after` it. */
void tree_seek(struct tree_walk *, const struct tree *, struct wire_text key, bool after);
/* The record there, and goes to the next; NULL at the end. */
struct record *tree_next(struct tree_walk *);

#endif
