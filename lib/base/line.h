/*
 * line: lines out of a descriptor, in bounded memory.
 *
 * A line longer than the limit is skipped to its end and reported once.  What follows the
 * last newline when the input ends is a line too.
 *
 * A caller that is short of memory can set a lower limit, `hold_max`.  Of a line between the two
 * limits, the reader keeps only the start and the end.
 */
#ifndef BASE_LINE_H
#define BASE_LINE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "lib/base/sharing.h"
#include "lib/base/text.h"

struct line_reader {
	char *memory;
	size_t start, end, seen;        /* unread bytes are start .. end; no newline in start .. seen */
	size_t room, line_max;
	size_t hold_max;                /* set by the caller at any time: 0, or at least 2 * LINE_READ_BYTES */
	size_t omitted;                 /* bytes that were removed from the unfinished line */
	size_t full_len;                /* of the last shortened line */
	bool skipping;                  /* inside a line that is too long */
	bool ended;                     /* the descriptor gave its end */
	bool edited;                    /* set by the caller: a file that people edit, decoded as text.h says */
	enum sharing sharing;           /* set by the caller, for an inherited descriptor that must not block */
	struct text_decoder text;
};

enum { LINE_READ_BYTES = 1 << 15 };     /* asked of a read at once: in a burst, what came first goes on while the rest is read */
enum { LINE_END_BYTES = 512 };

/* Every value above LINE_NONE comes with a line. */
enum line_status {
	LINE_NONE,                      /* read more, or nothing is left */
	LINE_WHOLE,
	LINE_TOO_LONG,                  /* line points to its first bytes, no more than LINE_READ_BYTES */
	LINE_SHORTENED,                 /* line has the first LINE_READ_BYTES, and then at least the last LINE_END_BYTES */
};

/* line_max: bytes of a line, its newline not counted. */
void line_init(struct line_reader *, size_t line_max);
void line_release(struct line_reader *);
/* Frees a large buffer that has no unread bytes.  As a read does, this invalidates the last line. */
void line_trim(struct line_reader *);

/* One read: the bytes it gave, 0 at the end, or -1 and errno.  On standard input, it blocks even with O_NONBLOCK. */
ssize_t line_read(struct line_reader *, int fd);
/* One read of another size than LINE_READ_BYTES, unless the file is `edited`.  It can fail with EAGAIN on any descriptor. */
ssize_t line_read_up_to(struct line_reader *, int fd, size_t bytes);

/* As if these bytes had been read. */
void line_feed(struct line_reader *, const char *, size_t);

/* The next line, without its newline; it is valid until the next read.  Its bytes may be changed. */
enum line_status line_next(struct line_reader *, char **line, size_t *len);

#endif
