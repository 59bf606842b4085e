/* split: a file a node in a directory, each with the node's records in input order. */
#ifndef HASHRING_SPLIT_H
#define HASHRING_SPLIT_H

#include "cmd/hashring/route/route.h"

struct split {
	const struct route *route;
	const char *directory;
	char end;                       /* of a record */
	const struct buf *header;       /* begins every file; may be empty */
	int input;                      /* when it would block, what is held is written; -1: none */
	struct split_file *file;        /* split.c's, one a node */
	size_t buffer_bytes;
};

/* Makes the directory and the files, the descriptor limit allowing, or ends the process. */
void split_init(struct split *);
struct flow_sink split_sink(struct split *);

/* What the sink is made of: a record goes to a node's file when the thread's turn to commit comes. */
void split_put(const struct split *, struct flow_work *, const struct ring_key *record, uint32_t node);
void split_commit(struct split *, struct flow_work *);

/* Writes what is held and closes; ends the process with status 4 where anything was lost. */
void split_end(struct split *);

#endif
