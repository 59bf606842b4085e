/*
 * nodes: the list of nodes as a user writes it, `-n a,b=2` or a file.
 *
 * A file has a node a line: `name [weight [zone]]`, or a JSON object
 * {"name":..,"weight":..,"zone":..}; `#` starts a comment.  hashring-nodes(5).
 */
#ifndef HASHRING_NODES_H
#define HASHRING_NODES_H

#include "lib/base/json/value.h"
#include "lib/core/kit/index.h"
#include "lib/core/ring/ring.h"

enum { NODES_SLACK = 16 };

struct nodes {
	const struct ring_algo *algo;   /* set by the caller: whose servers these are; NULL: not known yet */
	bool like;                      /* so too: as that program reads them, HOST:PORT:WEIGHT and weight 0 */
	bool weighed;                   /* somebody has a weight, be it 1 */
	uint32_t live_max;              /* set by the caller: the algorithm's limit on nodes with weight; 0: none */
	const char *limit_of;           /* set by the caller: whose limit live_max is; NULL: the algorithm's */
	uint32_t capacity;              /* set by the caller: the --capacity of a new numbering; 0: none */
	uint32_t live;                  /* nodes with weight */
	struct ring_node *at;
	uint32_t n, cap;
	struct ring_node *zone; /* names of zones 1 .. zones; a node of zone 0 gave none */
	uint32_t zones, zones_cap;
	struct memory memory;   /* owns the indexes, and the texts that the names point into */
	struct index index, zone_index; /* positions by name, while nodes are added */
	size_t doubts;                  /* names that look like mistakes (mistake.h) */
	size_t doubt_line;              /* of the first one; 0 in a list */
	char doubt[400];                /* the warning about it */
};

struct nodes_fault {
	size_t line;            /* from 1; 0: no line's fault */
	char why[400];
	bool configuration;     /* the line is from another program's configuration */
	bool too_many;          /* the nodes are valid, but exceed live_max */
};

/*
 * Adds to a zeroed or earlier list.  The text is copied.  0, or -1 with `fault`
 * set; then the list is fit for nodes_release alone.
 */
__attribute__((warn_unused_result))
int nodes_parse_list(struct nodes *, const char *text, struct nodes_fault *);
__attribute__((warn_unused_result))
int nodes_parse_file(struct nodes *, const char *text, size_t len, struct nodes_fault *);

/* One node, of a name not yet in the list.  The name outlives the list, NODES_SLACK bytes after it too; zone (NULL: none) is copied. */
__attribute__((warn_unused_result))
int nodes_add(struct nodes *, const char *name, size_t name_len, uint64_t weight, const char *zone,
	      size_t zone_len, struct nodes_fault *);

/* A copy that lives as long as the list, NODES_SLACK bytes behind it. */
char *nodes_keep(struct nodes *, const char *text, size_t len);
/* The same, zeroed, for the caller to fill. */
char *nodes_room(struct nodes *, size_t len);

/* `fault` says so; -1. */
__attribute__((format(printf, 2, 3)))
int nodes_fail(struct nodes_fault *, const char *fmt, ...);

/* Sets the fault for more than live_max nodes, and returns -1. */
int nodes_fail_live(const struct nodes *, struct nodes_fault *);

/* After the last was added: refuses a list of none, and lets go of what adding needed, but for the room of nodes_other. */
__attribute__((warn_unused_result))
int nodes_end(struct nodes *, struct nodes_fault *);

/*
 * Once the list has ended: the node of that name, or else one of no weight that comes to the end of the list, as whose keys
 * no ring places may be called.  The list stays where it is, so a ring over it stays good.  Once a list, or for the same name.
 * RING_NONE, with the fault set, where it is no name.
 */
uint32_t nodes_other(struct nodes *, const char *name, struct nodes_fault *);

/* Into the order of ring_node_cmp, for the name-based algorithms. */
void nodes_sort(struct nodes *);

/* The node of that name, or RING_NONE.  Linear once the list has ended: for an option's argument. */
uint32_t nodes_find(const struct nodes *, const char *name, size_t len);

/* kept[i]: where node i of `was` stands in `is`, or RING_NONE.  The caller frees it. */
uint32_t *nodes_kept(const struct nodes *was, const struct nodes *is);

/* Returns the first node of `a` that `b` lacks or has with another weight or zone, or RING_NONE. */
uint32_t nodes_differing(const struct nodes *a, const struct nodes *b);

uint64_t nodes_weight(const struct nodes *);
/* Returns the length of the longest name, or `least` if that is greater. */
int nodes_name_width(const struct nodes *, int least);

/* "" for zone 0 */
const char *nodes_zone(const struct nodes *, uint32_t node);
void nodes_release(struct nodes *);

#define STATE_MAGIC "hashring-state "
/* Does the text begin as a state file does? */
bool state_is(const char *text, size_t len);

#endif
