/* version: inside the runtime, commands that older nodes do not understand: see version.c. */
#ifndef NODE_VERSION_H
#define NODE_VERSION_H

#include "lib/node/queue.h"

enum { NODE_VERSION = 3 };      /* the newest commands that this node understands */

/* Commands that older nodes do not understand. */
struct newer {
	struct queue waiting;           /* for all members to be upgraded; key: since when */
	struct peer *peer;              /* what is known of them */
	size_t peers;
	uint64_t epoch;                 /* in which the log was given its mark */
	bool recorded;                  /* the mark, in this segment */
	uint64_t poll_due_ns;           /* when the members' versions are checked next */
	bool heard;                     /* a version has arrived since the last check */
};

/* Has the log one of these commands, or its mark? */
bool version_is_there(const struct node *);
/* One waits at the leader until all understand it, or is refused. */
void version_hold(struct node *, const struct origin *, struct wire_text body);
/* A forwarded request came back with this answer.  True: an older leader did not understand it, and who asked was told so. */
bool version_refused(struct node *, const struct origin *, struct wire_text request, struct wire_text answer);
void version_turn(struct node *);
uint64_t version_deadline(const struct node *);
/* Sends `status` to another node. */
void version_ask(struct node *, const char *name);
/* Polls the members from time to time.  Returns true if all of them understand NODE_VERSION. */
bool version_all_upgraded(struct node *);
/* The version that the sender understands, or 0. */
uint64_t version_says(const struct wire_line *);
/* Again, in a new segment. */
void version_record(struct node *);
bool version_is_record(struct wire_text json);
void version_release(struct node *);

#endif
