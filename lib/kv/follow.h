/*
 * follow: the changes of keys, each once and in the order of the log, whichever nodes are there to tell them.
 *
 * A watch lives in one process of one node.  It has to be asked for again all the while, which the node answers once a majority has
 * confirmed that it missed nothing.  Where no answer comes, or one is not what it should be, another watch goes on from the last event,
 * at any node.  Events have numbers, so that a line which was lost on the way is noticed.  The numbers count from the
 * index at which the watch started.  Each renewal names that same index, so a node that has forgotten the watch gives
 * the same events the same numbers.
 *
 * Nodes of release 0.1.0 cannot go on from anywhere: there the process ends when events may be missing, and says so.
 */
#ifndef KV_FOLLOW_H
#define KV_FOLLOW_H

#include "lib/kv/command.h"

enum { FOLLOW_EARLY_MAX = 1024 };       /* events that wait for an earlier one */

struct follow_event {
	uint64_t index;
	struct wire_value key;
	struct wire_value value;        /* absent: the key was deleted */
	struct wire_value before;       /* absent: it was not there, or the node is of release 0.1.0 */
};

struct follow {
	struct command *command;
	struct request filter;          /* the caller adds the fields that select the changes */
	int reader;                     /* a descriptor: the process ends when nobody reads it any more; or -1 */
	uint64_t index, told;           /* all before this index was told, and so many events of it; 0: from now on */
	uint64_t since_ns;              /* nobody answers; 0: there is a watch, or never was one */
	uint64_t forgotten;             /* the nodes go back to this index only; 0: none has said so */
	uint64_t cluster_id;            /* of the cluster that `index` belongs to; 0: not known */
	unsigned repeats;               /* of the request for a new watch, at a node that is silent */

	/* The watch; id 0: none */
	uint64_t id;                    /* the msg_id of its request */
	uint64_t start;                 /* the index at which it started */
	char node[WIRE_NAME_BYTES_MAX + 1];
	uint64_t events;                /* the number of the last event that was delivered */
	struct retry retry;             /* of its renewals */
	size_t bytes;                   /* of events since the last renewal */
	bool old;                       /* its node is of release 0.1.0 */
	uint64_t lines;                 /* which had taken so many */

	/* Lines can be reordered.  An event that is ahead of its turn waits here, at its number. */
	struct buf early[FOLLOW_EARLY_MAX], taken;
};

/* from: an index, or 0. */
void follow_init(struct follow *, struct command *, uint64_t from);
void follow_release(struct follow *);

/* False after the deadline.  It has begun then: no later change is missed. */
__attribute__((warn_unused_result))
bool follow_begin(struct follow *, uint64_t deadline_ns);

/* The next event, valid until the next call; false after the deadline. */
__attribute__((warn_unused_result))
bool follow_next(struct follow *, struct follow_event *, uint64_t deadline_ns);

/* The client is used for something else: what is heard meanwhile is told by the next follow_next. */
void follow_leave(struct follow *);

#endif
