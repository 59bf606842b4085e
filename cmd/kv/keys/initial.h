/*
 * initial: the keys of a prefix as they were at one index of the log, for watch --initial.
 *
 * Each page of a listing shows another moment.  So the listing lies between two indexes, and the changes between those
 * indexes are applied to it.  A key that changed has the value of its last change.  Any other key was listed correctly.
 */
#ifndef KV_INITIAL_H
#define KV_INITIAL_H

#include "cmd/kv/keys/watch_stream.h"

typedef void initial_report(const struct command *, const struct watch_event *);

/*
 * Reports each key as an event, in key order.  The watch must have just begun, with the same prefix.  Afterwards
 * watch_stream_next returns the first change that the reported keys do not include.  Exits after an error.
 */
void initial_keys(struct watch_stream *, const char *prefix, initial_report *);

#endif
