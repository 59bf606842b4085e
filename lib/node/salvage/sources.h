/*
 * sources: the directories of a salvage, with the node and the cluster that each belongs to.
 *
 * A node that rejoins keeps its former files in a subdirectory such as `damaged`, which is a source of its own.
 *
 * Invariant: after sources_open, every source has data, and no two are known to belong to different clusters.
 */
#ifndef NODE_SALVAGE_SOURCES_H
#define NODE_SALVAGE_SOURCES_H

#include "lib/node/kit/lineage_list.h"
#include "lib/node/node.h"

enum { SOURCES_MAX = 2 * MEMBERS_MAX };

enum source_vote { VOTE_UNRECORDED, VOTE_YES, VOTE_NO };

struct source {
	size_t number;                  /* its position in struct sources */
	size_t origin;                  /* equal for the two parts of a directory whose move was interrupted */
	char *path;
	struct remains *files;
	const struct remains_facts *facts;
	bool is_former;                 /* it is such a subdirectory */
	bool is_rejoining;              /* it has the marker of a rejoin */
	bool is_uncertain;              /* the node's newest files may be in another subdirectory, so it is not a witness */
	bool has_data;                  /* it has an entry, a register or a snapshot */
	bool is_doubtful;               /* it has lost its cluster's id, and nothing else shows yet that it belongs to this cluster */
	char name[WIRE_NAME_BYTES_MAX + 1];     /* of the node, or "" if that is lost */

	/* From the last intact record of each kind; 0 if there is none. */
	uint64_t incarnation, restore_id, cluster_id;
	uint64_t inherited;             /* the last index of a former cluster */
	uint64_t snapshot_id;           /* the cluster id in a snapshot's header, which may be that of a former cluster */
	uint64_t proposed_id;           /* the cluster id in an entry, which may not be committed */
	enum source_vote vote;
	uint64_t highest;               /* the highest index of an entry or a snapshot */
	uint64_t committed;             /* the highest index that it shows as committed */
	struct lineage_remains lineage; /* complete once the logs are indexed */

	/* The position of source_entry. */
	struct store_pos run;
	uint64_t next_index;
};

struct sources {
	struct source source[SOURCES_MAX];
	size_t count;
	const struct node_options *options;
	struct members met;             /* the incarnations whose votes the nodes have counted */
	struct members initial;         /* the configuration before the first entry; none if it is lost */
	uint64_t committed;             /* the highest of all sources */
};

/* Opens and surveys the directories in the options.  Exits unless they belong to one stopped cluster of this protocol. */
void sources_open(struct sources *, const struct node_options *);
void sources_close(struct sources *);
/* Exits unless the result of a call of remains.h is 0. */
void sources_check(int rc, const struct store_report *);
void sources_warn_foreign(const struct source *, uint64_t snapshot);

/* Notes that this source belongs to the cluster. */
void sources_confirm(struct sources *, const struct source *);

bool source_has_name(const struct sources *, const struct source *, const char *name);

/* Reads an entry of the consecutive entry records at `run`.  The text is valid until the next read from this source. */
struct wire_text source_entry(const struct sources *, struct source *, struct store_pos run, uint64_t index);

/* --- voters.c --- */

/* Returns the directory with which this member votes, or nullptr. */
const struct source *sources_find_voter(const struct sources *, const struct member *);
bool sources_lack_voter(const struct sources *, const struct members *);
/* True if the source lacks committed entries, and another voter's directory is missing.  The two could have committed more. */
bool source_may_be_old_copy(const struct sources *, const struct source *, const struct members *);
/* The voters, one bit per position, whose source is not such a copy and has its element of `passes` set. */
uint64_t sources_voters(const struct sources *, const struct members *, const bool *passes);
/* The same for the sources that lack committed entries. */
uint64_t sources_lagging_voters(const struct sources *, const struct members *);

#endif
