/* version: holds back commands that older nodes do not understand. version.c has the rules. */
#ifndef NODE_VERSION_H
#define NODE_VERSION_H

#include "lib/node/kit/queue.h"

enum { NODE_VERSION = 3 };      /* the newest commands that this node understands */

/* The state of an upgrade to newer commands. */
struct newer {
	struct queue waiting;           /* commands that wait for all members to be upgraded; key: arrival time */
	struct peer *peer;              /* the known versions of other nodes */
	size_t peers;
	uint64_t epoch;                 /* the epoch in which this node proposed the version mark */
	bool recorded;                  /* the log has the version record */
	uint64_t poll_due_ns;           /* when the members' versions are checked next */
	bool heard;                     /* a version has arrived since the last check */
};

/* True if the state machine has reached version 2, or has no versions. */
bool version_is_there(const struct node *);
/* Queues a command at the leader until all members understand it, or until it is refused. */
void version_hold(struct node *, const struct origin *, struct wire_text body);
/* Examines the reply to a forwarded request.  True: an older leader rejected it, and the client has been told so. */
bool version_refused(struct node *, const struct origin *, struct wire_text request, struct wire_text answer);
void version_turn(struct node *);
uint64_t version_deadline(const struct node *);
/* Sends `status` to another node. */
void version_ask(struct node *, const char *name);
/* Polls the members from time to time.  Returns true if all of them understand NODE_VERSION. */
bool version_all_upgraded(struct node *);
/* The version that the sender understands, or 0. */
uint64_t version_says(const struct wire_line *);
/* Repeats the version record in a new segment. */
void version_record(struct node *);
bool version_is_record(struct wire_text json);
void version_release(struct node *);

#endif
