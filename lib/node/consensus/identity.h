/* identity: the random id that keeps the nodes of different clusters apart.  identity.c has the rules. */
#ifndef NODE_IDENTITY_H
#define NODE_IDENTITY_H

#include "lib/base/buf.h"
#include "lib/base/json/wire.h"

struct node;

/* These values take the place of an id. */
enum {
	IDENTITY_LEGACY,                /* its cluster was started by a release without ids, or includes such a node */
	IDENTITY_FOUNDING,              /* its cluster is new and has not agreed on an id */
};

struct identity {
	uint64_t id;                    /* the cluster's id, or one of the two values above */
	uint64_t after;                 /* entries up to this index come from a former cluster */
	uint64_t epoch;                 /* the last epoch in which this node proposed an id */
	uint64_t doubt_ends_ns;         /* see DOUBT_NS */
	uint64_t nonce, live;           /* a number that this node has sent, and the id in its last echo */
	bool recorded;                  /* the log has a record of `id` and `after` */
	struct { uint64_t id, index, target; } jump;    /* the loaded entry that makes the indexes jump, or zeros */
};

static inline bool identity_is_id(uint64_t id)
{
	return id > IDENTITY_FOUNDING;
}

/* Makes the directory that of a new cluster, which inherits the entries up to `after`. */
void identity_found(struct node *, uint64_t after);
/* Loads a record of the log.  Returns false for a record of another kind. */
bool identity_load(struct identity *, struct wire_text json);
/* Call with each entry that is loaded at the start. */
void identity_loaded(struct identity *, uint64_t index, struct wire_text entry);
/* Repeats the record in a new segment. */
void identity_record(struct node *);

/* True if the message may be handled; this node may adopt its id.  The arguments are those of node_knows. */
bool identity_admits(struct node *, const struct wire_line *, bool blank, bool from_leader);
/* Handles a message of the type `identity`. */
void identity_message(struct node *, const struct wire_line *);

/* A leader without an id proposes one. */
void identity_turn(struct node *);
/* Call with each committed entry, in order, while the node has no id. */
void identity_apply(struct node *, uint64_t index);
/* Clients see the indexes of the log shifted by the jump of a restore. */
uint64_t node_visible(const struct node *, uint64_t index);

#endif
