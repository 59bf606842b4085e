/*
 * watch_feed: sends the events of the watches.  watch_feed.c has the rules.
 */
#ifndef NODE_REQUESTS_WATCH_FEED_H
#define NODE_REQUESTS_WATCH_FEED_H

#include "lib/node/requests/wait_class.h"
#include "lib/node/requests/watch_table.h"

struct watches {
	struct watch_table table;
	uint64_t position;              /* of the next change for the current watches, if there are any */
	uint64_t jumped;                /* kv_jumped, as last seen */
	bool has_caught_up;             /* requests_catch_up_watches has run since the last turn */
	struct watch **swept;           /* the members of a sweep */
	size_t swept_room;
	char last_canceled[WIRE_NAME_BYTES_MAX + 1];    /* the sender whose watch last ended at a limit */
};

/* Lets a new or renewed watch continue at its position, with its whole credit. */
void watch_feed_resume(struct requests *, struct watch *);
/* The position of the watch's next change. */
uint64_t watch_feed_position(const struct requests *, const struct watch *);

/* Sends error 14 with an index in its text, and in the given field. */
void watch_refuse_at(struct requests *, const struct origin *, enum wire_reason, const char *text, const char *field, uint64_t index);
/* Sends the error of a node that distrusts its state: see handover.h. */
void watch_refuse_outvoted(struct requests *, const struct origin *);
/* Sends the error for changes that the history has dropped. */
void watch_refuse_compacted(struct requests *, const struct origin *);
/* Sends whichever of these two errors applies, and removes the watch. */
void watch_abort(struct requests *, struct watch *);

#endif
