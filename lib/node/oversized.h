/*
 * oversized: handles a line that is within the limits, but too long for this node's memory.  The node has only a part of it.
 *
 * That part shows who waits for the line.  A request is refused, a reply becomes an error, and entries stall the follower.
 */
#ifndef NODE_OVERSIZED_H
#define NODE_OVERSIZED_H

#include "lib/node/runtime.h"

/* Finds `src`, `dest` and `msg_id` in a text of the status LINE_SHORTENED.  They may point into `scratch`, which the caller releases. */
void oversized_parse_line(struct wire_text shortened, struct wire_line *, struct buf *scratch);
/* Handles a peer's message of this length.  `start` is its first bytes, and `fragment` the line that has delivered them. */
void oversized_receive_message(struct node *, const struct wire_line *fragment, const char *start, size_t len);

#endif
