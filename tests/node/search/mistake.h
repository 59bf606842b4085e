/*
 * An operator who makes mistakes, with `set mistakes 1`. The model keeps running, so every check of the search applies.
 *
 * - The *other cluster* is a real cluster with the same node names and keys (other_cluster.c). Its files are *foreign*.
 * - A *peer* is another node of the cluster under test.
 * - A mistake is *pending* until the operator undoes it or replaces the directory. The node does not count toward a quorum
 *   meanwhile, and it may *refuse*: it exits with a message, and a supervisor starts it again.
 * - A *stranger* is a node that cannot know of the mistake, and so belongs to another cluster. It has only foreign data, or it has
 *   founded a cluster with the nodes of its wrong list. The model ignores it, but it must not affect the other nodes.
 *
 * A node has at most one mistake in its directory, and one in its list of members.
 */
#ifndef SEARCH_MISTAKE_H
#define SEARCH_MISTAKE_H

#include "tests/node/search/judge.h"

/* Every value of the other cluster starts with this text. */
#define FOREIGN_VALUE "foreign-value"
/* The files that a copy can include. */
#define DATA_FILES "{*.log,*.snapshot,manifest}"

enum directory_mistake { DIRECTORY_IS_RIGHT, FILES_ARE_COPIED, DIRECTORY_IS_REPLACED, DIRECTORY_IS_UNMOUNTED };

/* The argument of the actions that copy files is a sum of these. */
enum file_choice {
	COPY_NEWEST_SNAPSHOT = 1,
	COPY_OLDER_SNAPSHOTS = 2,
	COPY_NEWEST_SEGMENT = 4,        /* the newest one with records */
	COPY_OLDEST_SEGMENT = 8,
	COPY_ALL_SEGMENTS = 16,
	COPY_MANIFEST = 32,
	COPY_EVERYTHING = 63,
};

struct copied_file {
	const char *name;
	uint64_t hash;
	bool must_remain;               /* it has foreign data, and the node did not have it open */
};

struct mistake {
	enum directory_mistake directory;
	bool is_foreign;                /* the files come from the other cluster, and not from a peer */
	bool has_overwritten;           /* a copy has replaced one of the node's own files */
	bool has_served;                /* the node has run as a member since the mistake */
	unsigned life;                  /* of the process that ran during the mistake, or 0 */
	struct copied_file *copy;
	size_t copies, copy_room;
	uint64_t manifest_hash;         /* after the copy */
	uint64_t entries;               /* history->top at the mistake */
	struct node before;             /* what the conductor knew of the node's own directory */

	nodeset listed;                 /* if not 0: the node starts with these --nodes, and without --join */
	nodeset stored_list;            /* if not 0: its directory was created with this wrong list */

	bool was_stranger;              /* in its present process */
	unsigned serving_life;          /* the last one in which it has loaded its directory and started to serve */
	struct buf held;                /* the witness's lines from before that moment */
};

/* --- mistake.c --- */
struct mistake *mistake_of(const struct node *);
/* Stops the node if it runs. It starts after this time. */
void mistake_stop(struct node *, uint64_t off_ns);
void mistake_undo(struct node *, uint64_t off_ns);
/* The node gets a directory with only the marker of a rejoining node, if the others can re-admit it. */
void mistake_start_afresh(struct node *, uint64_t off_ns);
/* The node gets an empty directory. */
void mistake_discard_directory(struct node *, uint64_t off_ns);

/* --- mistake_directory.c: with an `off_ns` of 0, the node keeps running --- */
void mistake_copy_files(struct node *, uint64_t off_ns, const struct node *source, bool is_foreign, unsigned choice);
void mistake_replace_directory(struct node *, uint64_t off_ns, const struct node *source, bool is_foreign);
void mistake_swap_directories(struct node *, uint64_t off_ns, struct node *other);
/* The node starts with an empty directory and no marker, as if its volume were not mounted. */
void mistake_unmount(struct node *, uint64_t off_ns);
/* The node must be down. */
void mistake_undo_directory(struct node *, uint64_t off_ns);
/* True if the directory has the file as it was copied. The node may have added .foreign to its name. */
bool mistake_copy_remains(const struct node *, const struct copied_file *);
/* True if an initial member other than this one has not lost its directory. */
bool mistake_leaves_survivor(const struct node *);

/* --- mistake_list.c --- */
void mistake_list_members(struct node *, uint64_t off_ns, nodeset list);
void mistake_note_list(struct node *);

/* --- stranger.c --- */
bool is_stranger(const struct node *);
/* `has_quorum`: the strangers can elect a leader without any node of the cluster under test. */
void stranger_begin(struct node *, bool has_quorum);
/* Makes the node a stranger if its directory has foreign data, and none of the cluster under test. */
void stranger_note_directory(struct node *);

/* --- other_cluster.c --- */
struct other_cluster {
	uint64_t id;
	uint64_t inherited_index;       /* of the backup from which it was restored, or 0 */
};

const char *other_cluster_directory(const struct node *);
/* The nodes that have a directory there. */
nodeset other_cluster_nodes(void);
struct other_cluster other_cluster(void);

#endif
