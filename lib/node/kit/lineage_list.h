/* lineage_list: the facts about a log's newest terms, and their comparison.  consensus/lineage.c has the format and the rules. */
#ifndef NODE_KIT_LINEAGE_LIST_H
#define NODE_KIT_LINEAGE_LIST_H

#include "lib/base/json/wire.h"
#include "lib/format/log/remains.h"

#define LINEAGE_RECORD_BEGIN "{\"lineage\":"
#define LINEAGE_NO_FORK UINT64_MAX

enum { LINEAGE_TERMS_MAX = 32 };

/* The election and the commit index of one Raft term or Paxos ballot. */
struct lineage_term {
	uint64_t term;
	char proposer[WIRE_NAME_BYTES_MAX + 1];
	uint64_t nonce;                 /* chosen by the leader at its election; 0: the election is not known */
	uint64_t start;                 /* with a nonce: the last entry that the leader inherited */
	uint64_t commit;                /* the entries up to here were committed in this term or before */
};

/* The newest terms, in ascending order. */
struct lineage_list {
	struct lineage_term at[LINEAGE_TERMS_MAX];
	size_t count;
};

int lineage_compare(const struct lineage_term *, const struct lineage_term *);
/* Adds the facts of one term.  A full list loses its oldest term.  Returns true if more than COMMIT has changed. */
bool lineage_add(struct lineage_list *, const struct lineage_term *);
/* The entries up to this index were inherited by the newest leader, or committed. */
uint64_t lineage_reach(const struct lineage_list *);
/* Writes at most the given number of terms. */
void lineage_write(struct buf *, const struct lineage_list *, size_t newest);
/* Returns false for a record of another kind. */
bool lineage_parse_record(struct wire_text json, struct lineage_list *, uint64_t *cluster_id);
/* Returns false if the header of this snapshot has no lineage. */
bool lineage_parse_header(struct wire_text json, struct lineage_list *, uint64_t *cluster_id);
/* Returns false if the message has no lineage. */
bool lineage_parse_message(const struct wire_line *, struct lineage_list *);

/* The last indexes that two logs can have in common, by rules 1 and 2, or LINEAGE_NO_FORK. */
struct lineage_fork { uint64_t lost, reused; };

struct lineage_fork lineage_find_fork(const struct lineage_list *, const struct lineage_list *);

/* True if a log with this commit index and last index has entries beyond the fork. */
static inline bool lineage_fork_divides(struct lineage_fork fork, uint64_t commit, uint64_t last)
{
	return fork.lost < commit || fork.reused < last;
}

/* The last intact lineage of a damaged log.  A commit record counts for its newest term only if no hole can hide a later term. */
struct lineage_remains {
	struct lineage_list list;
	uint64_t cluster_id;
	bool is_in_newest_term;
};

/* Call these in the order of the log. */
void lineage_remains_record(struct lineage_remains *, struct wire_text json);
void lineage_remains_hole(struct lineage_remains *, const struct remains_hole *);
/* Call after the log.  The lineage in a snapshot's header replaces one that reaches less far. */
void lineage_remains_snapshots(struct lineage_remains *, struct remains *);

#endif
