/* remains_inside: what remains.c and remains_survey.c share. */
#ifndef LOG_REMAINS_INSIDE_H
#define LOG_REMAINS_INSIDE_H

#include "lib/base/json/wire.h"
#include "lib/format/log/inside.h"
#include "lib/format/log/remains.h"

/* Contiguous intact records in one segment.  The last byte is a newline, unless damage has changed it. */
struct span {
	uint64_t segment;
	uint32_t from, to;
	struct remains_hole before;     /* 0 bytes: there is none */
};

/* A part of one segment in memory.  A zero byte follows it. */
struct window {
	int fd;                         /* -1: no segment is open */
	uint32_t segment;
	uint64_t size, offset;          /* offset: of the first byte in `bytes` */
	struct buf bytes;
};

struct remains {
	struct folder folder;
	struct remains_facts facts;
	uint64_t first, last;           /* the manifest's segments, or 0 */
	struct store_pos needed;        /* from the manifest: a start reads nothing before it */
	struct snapshot_sum sum;        /* from the manifest: see sum.c */
	uint64_t cluster_id;
	uint64_t *segment;              /* the numbers of the files, ascending */
	size_t segment_room, snapshot_room;
	struct span *span;
	size_t spans, span_room;
	struct remains_hole tail;       /* after the last span */
	struct window window;
	size_t next_span;               /* the position of remains_next */
	uint32_t next_offset;
};

static inline void remains_advance(const struct remains_visitor *visitor, uint64_t bytes)
{
	if (visitor->advanced)
		visitor->advanced(visitor->ctx, bytes);
}

[[nodiscard]]
int remains_open_segment(struct remains *, uint32_t segment, struct store_report *);
/* The text from this offset to the next newline or zero, or to the end of the file.  It is valid until the next call. */
struct wire_text remains_text_at(struct window *, uint64_t offset);
/* The bytes that are in memory from this offset on.  There is at least one, except at the end of the file. */
struct wire_text remains_bytes_at(struct window *, uint64_t offset);

#endif
