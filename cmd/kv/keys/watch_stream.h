/*
 * watch_stream: delivers the changes of keys exactly once and in log order, from whichever nodes are available.
 *
 * A watch exists in one process of one node, and must be renewed continually.  The node replies to a renewal once a
 * majority has confirmed that the node missed nothing.  If the reply is missing or wrong, a new watch resumes after the
 * last event, at any node.  Events are numbered, so that a lost line is noticed.  The numbers count from the index at
 * which the watch started.  Each renewal names that same index, so a node that has forgotten the watch gives the same
 * events the same numbers.
 */
#ifndef KV_WATCH_STREAM_H
#define KV_WATCH_STREAM_H

#include "cmd/kv/command/command.h"

enum { WATCH_EARLY_MAX = 1024 };        /* events that wait for an earlier one */

struct watch_event {
	uint64_t index;
	struct wire_value key;
	struct wire_value value;        /* absent: the key was deleted */
	struct wire_value before;       /* absent: a new key */
};

struct watch_stream {
	struct command *command;
	struct request filter;          /* the caller adds the fields that select the changes */
	int reader;                     /* exit when this descriptor loses its reader; or -1 */
	uint64_t index, delivered;      /* resume at this index (0: now), after `delivered` of its events */
	uint64_t stop;                  /* watch_stream_next returns false once `index` has reached this; 0: never */
	uint64_t since_ns;              /* when the nodes fell silent; 0: not silent, or not started */
	uint64_t forgotten;             /* the oldest index that the nodes keep; 0: unknown */
	uint64_t cluster_id;            /* of the cluster that `index` belongs to; 0: not known */
	unsigned repeats;               /* of the request for a new watch, at a node that is silent */

	/* The watch; id 0: none */
	uint64_t id;                    /* the msg_id of its request */
	uint64_t start;                 /* the index at which it started */
	char node[WIRE_NAME_BYTES_MAX + 1];
	uint64_t events;                /* the number of the last event that was delivered */
	struct retry retry;             /* of its renewals */
	unsigned refusals;              /* of its last renewals, by a busy node */
	size_t bytes;                   /* of events since the last renewal */

	/* Lines can be reordered.  An early event waits here, indexed by its number. */
	struct buf early[WATCH_EARLY_MAX], current;
};

/* from: the index to start at, or 0 for the present. */
void watch_stream_init(struct watch_stream *, struct command *, uint64_t from);
void watch_stream_release(struct watch_stream *);

/* Starts the watch, after which no change is missed.  Returns false if the deadline passes first. */
[[nodiscard]]
bool watch_stream_start(struct watch_stream *, uint64_t deadline_ns);

/* The next event, valid until the next call; false after the deadline, or at `stop`. */
[[nodiscard]]
bool watch_stream_next(struct watch_stream *, struct watch_event *, uint64_t deadline_ns);

/* Sets `stop` to the cluster's next index.  Returns false if the nodes do not report that index within the timeout. */
[[nodiscard]]
bool watch_stream_stop_at_present(struct watch_stream *);

/* Ends the watch, so that the client can send other requests.  The next watch_stream_next resumes without a gap. */
void watch_stream_suspend(struct watch_stream *);

#endif
