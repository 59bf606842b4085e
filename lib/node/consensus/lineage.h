/* lineage: detects that the logs of two nodes of one cluster have diverged.  lineage.c has the rules. */
#ifndef NODE_CONSENSUS_LINEAGE_H
#define NODE_CONSENSUS_LINEAGE_H

#include "lib/node/consensus/consensus.h"
#include "lib/node/kit/lineage_list.h"

struct lineage {
	struct lineage_list list;
	struct lineage_term own;        /* the last election that this process won */
	uint64_t cluster_id;            /* of the list */
	uint64_t commit;                /* the commit index that the list accounts for */
	struct { struct lineage_list list; uint64_t cluster_id; } snapshot;     /* from the header of the one loaded at the start */
	bool is_unrecorded;             /* the list has gained terms from that header */
	struct store_pos single_copy;   /* the end of the list's last record, until that is repeated; segment 0: nothing is due */
	/* A leader whose message was dropped.  Its later messages may not show the contradiction again. */
	struct { char name[WIRE_NAME_BYTES_MAX + 1]; uint64_t term, index; } rival;
	uint64_t warn_ns;               /* when a dropped message is reported again */
	uint64_t stop_records;          /* with `finding`: the node exits once so many records are durable */
	char finding[512];              /* why the node stops, or "" */
};

/* Loads a record of the log.  Returns false for a record of another kind. */
bool lineage_load(struct consensus *, struct wire_text json);
/* Call after a commit record is loaded. */
void lineage_load_commit(struct consensus *);
/* Call the first with the header of the snapshot that a start loads, and the second after the whole log. */
void lineage_load_snapshot(struct consensus *, struct wire_text header);
void lineage_load_finished(struct consensus *);
/* Appends the list to the log, unless it is empty. */
void lineage_record(struct consensus *);
/* Call after each step of the core. */
void lineage_step(struct consensus *, const struct progress *);
/* True if the node is about to exit, and must handle no event.  Exits once the log is flushed. */
bool lineage_stopping(struct consensus *);
/* Appends the field "lineage" with at most the given number of terms. */
void lineage_put_field(struct consensus *, struct buf *, size_t newest);

#endif
