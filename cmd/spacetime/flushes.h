/*
 * flushes: the flushes of hosts, which the diagram shows as bars beside their lines.
 *
 * Flushes give way to messages.  They do not count as events, and their labels take only the room that is left.
 */
#ifndef SPACETIME_FLUSHES_H
#define SPACETIME_FLUSHES_H

#include "lib/format/trace/trace.h"

struct moments;
struct page;
struct spacetime;

/* All zero is an empty list. */
struct flushes {
	struct flush *flush;
	size_t count, room;
	uint64_t left_out;
};

/* Returns "flush", "failed flush" or "interrupted flush". */
const char *flush_name(enum trace_flush_result);
/* Returns the path of a flush event, or "all files" for a sync. */
struct wire_text flush_file(const struct trace_event *);

/* A flush is traced at its end, so call this for events after the selected time too. */
void flushes_add(struct spacetime *, const struct trace_event *);
/* Returns the earliest start of the last `count` flushes, or UINT64_MAX if there are none. */
uint64_t flushes_recent_start(const struct flushes *, size_t count);
void flushes_release(struct flushes *);

/* Removes the flushes that the page does not show.  Call it before the functions below. */
void flushes_select(struct page *);
void flushes_find_moments(const struct page *, struct moments *);
void flushes_find_signs(struct page *);
void flushes_draw(struct page *);
/* Call it after all other labels are placed. */
void flushes_label(struct page *);

#endif
