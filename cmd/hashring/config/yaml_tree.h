/*
 * yaml_tree: parses YAML or JSON with libyaml into a tree, in bounded time and memory.
 *
 * The values are stored in document order: a collection is followed by its contents, and each key of a mapping by its
 * value.  An alias is replaced by a copy of its anchor's value, and the copy counts against the limits.
 */
#ifndef HASHRING_YAML_TREE_H
#define HASHRING_YAML_TREE_H

#include "cmd/hashring/nodes/nodes.h"

enum {
	YAML_TREE_BYTES_MAX = 32 << 20, /* of the text, and of all scalars */
	YAML_TREE_VALUES_MAX = 1500000, /* keys, scalars and collections */
	YAML_TREE_DEPTH_MAX = 64,       /* libyaml's time per token grows with the depth */
};

enum yaml_kind { YAML_SCALAR, YAML_SEQUENCE, YAML_MAPPING };

struct yaml_value {
	const char *text;               /* of a scalar, NUL-terminated; "" for a collection */
	uint32_t len;                   /* a scalar's bytes, or the number of values inside a collection at any depth */
	unsigned line : 27;
	unsigned kind : 2;              /* enum yaml_kind */
	bool plain : 1;                 /* a scalar without quotes, which may denote a number, a boolean or null */
	bool ignored : 1;               /* a scalar with the tag !ignore */
};

struct yaml_tree {
	struct yaml_value *root;        /* a sequence of the documents */
	struct memory memory;
	bool invalid;                   /* the fault is a syntax error, and not a limit */
};

/* Returns 0, or -1 with the fault set.  The tree does not refer to the text.  Release the tree in either case. */
[[nodiscard]]
int yaml_tree_parse(struct yaml_tree *, const char *text, size_t len, struct nodes_fault *);
void yaml_tree_release(struct yaml_tree *);

/* Returns the position after a value and its contents: the next item, the value of a key, or the next key. */
static inline const struct yaml_value *yaml_after(const struct yaml_value *v)
{
	return v + 1 + (v->kind == YAML_SCALAR ? 0 : v->len);
}

static inline bool yaml_is(const struct yaml_value *v, enum yaml_kind kind)
{
	return v && v->kind == kind;
}

/* Returns the text of a scalar, or an empty text for a collection or nullptr. */
static inline struct wire_text yaml_text(const struct yaml_value *v)
{
	return yaml_is(v, YAML_SCALAR) ? (struct wire_text){ v->text, v->len } : (struct wire_text){ "", 0 };
}

#define YAML_EACH_ITEM(item, sequence) \
	for (const struct yaml_value *(item) = (sequence) + 1; (item) < yaml_after(sequence); (item) = yaml_after(item))
#define YAML_EACH_KEY(key, mapping) \
	for (const struct yaml_value *(key) = (mapping) + 1; (key) < yaml_after(mapping); (key) = yaml_after(yaml_after(key)))

/*
 * Returns the value of the last key that matches, or else the value that a merge key (<<) provides.  Returns nullptr if
 * there is none, if it is null, or if `mapping` is nullptr or not a mapping.
 */
typedef bool yaml_match(const struct yaml_value *key, const char *name);
const struct yaml_value *yaml_find(const struct yaml_value *mapping, const char *name, yaml_match *);
yaml_match yaml_equals;

/* A line of a text, for readers that accept both YAML and lists of nodes. */
struct yaml_line {
	struct wire_text text;          /* without the comment and the surrounding white space */
	size_t number;
	const char *next, *end;         /* the rest of the text */
};

/* Advances to the next line that has more than white space and a comment.  Returns false at the end. */
bool yaml_next_line(struct yaml_line *);

/* Tests whether a line starts a block mapping (KEY: VALUE), or is a directive. */
bool yaml_starts_mapping(struct wire_text line);

#endif
