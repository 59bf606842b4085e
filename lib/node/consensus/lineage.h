/* lineage: detects that the logs of two nodes of one cluster have diverged.  lineage.c has the rules. */
#ifndef NODE_LINEAGE_H
#define NODE_LINEAGE_H

#include "lib/node/protocol.h"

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

struct lineage {
	struct lineage_list list;
	struct lineage_term own;        /* the last election that this process won */
	uint64_t cluster_id;            /* of the list */
	uint64_t commit;                /* the commit index that the list accounts for */
	/* A leader whose message was dropped.  Its later messages may not show the contradiction again. */
	struct { char name[WIRE_NAME_BYTES_MAX + 1]; uint64_t term, index; } rival;
	uint64_t warn_ns;               /* when a dropped message is reported again */
	uint64_t stop_records;          /* with `finding`: the node exits once so many records are durable */
	char finding[512];              /* why the node stops, or "" */
};

/* Loads a record of the log.  Returns false for a record of another kind. */
bool lineage_load(struct node *, struct wire_text json);
/* Call after a commit record is loaded. */
void lineage_load_commit(struct node *);
/* Appends the list to the log, unless it is empty. */
void lineage_record(struct node *);
/* Call after each step of the core. */
void lineage_step(struct node *, const struct progress *);

/* True if a follower that last replied at this time may have followed another leader since. */
bool lineage_is_due(const struct node *, uint64_t heard_ns);
/* Appends the field `lineage` to a message, unless the list is empty. */
void lineage_put(const struct node *, struct buf *);

/* How the receiver treats a message. */
struct lineage_sender {
	const char *name;
	uint64_t term;                  /* of the message */
	bool leads;                     /* only a leader sends this type of message */
	bool followed;                  /* the receiver adopts the message's term, and takes entries from it */
	uint64_t commit;                /* of a Paxos promise, else 0: values after this index are mere proposals */
};

/* Checks the field `lineage` of a message, if it has one.  False: drop the message. */
bool lineage_agrees(struct node *, const struct wire_line *, const struct lineage_sender *);
/* True unless the committed entry at the index, which must be in the log, has another command. */
bool lineage_has_command(struct node *, uint64_t index, struct wire_text command);
/* Reports that the sender's log contradicts this node's entry at the index.  The caller drops the message. */
void lineage_diverged(struct node *, const struct lineage_sender *, uint64_t index);
/* True if the node is about to exit, and must handle no event.  Exits once the log is flushed. */
bool lineage_stopping(struct node *);

#endif
