/* snapshot_text: the lines of a snapshot or backup file, and the chunks in which messages carry them. */
#ifndef NODE_KIT_SNAPSHOT_TEXT_H
#define NODE_KIT_SNAPSHOT_TEXT_H

#include "lib/base/buf.h"
#include "lib/base/json/wire.h"

#include <sys/types.h>

enum { SNAPSHOT_CHECKSUM_BYTES = 9 };   /* of a record, with the space after it */

/* Appends the JSON as a line of a snapshot, with its checksum. */
void snapshot_put_line(struct buf *, const char *json, size_t len);
/* Does the same for each line of the text.  Returns their number. */
uint64_t snapshot_put_lines(struct buf *, const struct buf *text);

struct longest_lines { uint64_t of_session, of_other; };

struct line_meter {
	struct longest_lines longest;   /* the unfinished line counts too */
	uint64_t unfinished;
	bool is_session;
};

/* Measures the lines of a snapshot that arrives in pieces. */
void snapshot_measure_lines(struct line_meter *, const struct buf *piece);

/*
 * Ends a message with at most `most` of these bytes, in whole characters: `,"data":"..","done":true`.
 * Returns how many it has added, or -1 without any output if they are not UTF-8.
 */
ssize_t snapshot_put_chunk(struct buf *, const char *bytes, size_t len, size_t most);

#endif
