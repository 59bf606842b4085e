/* inline: splits an inline command into words, with the quoting rules of redis-cli, and recognizes HTTP. */
#ifndef KV_REDIS_INLINE_H
#define KV_REDIS_INLINE_H

#include "lib/base/buf.h"
#include "lib/base/json/value.h"

/* Removes leading white space from the line.  Returns false if nothing is left. */
bool inline_has_word(struct wire_text *line);

/* Moves the first word of the line to `out`, without its quotes.  Returns false if the quotes are unbalanced. */
[[nodiscard]]
bool inline_read_word(struct wire_text *line, struct buf *out);

/*
 * A web page can make a browser send a request to any port, and each line of its body would be an inline command.
 * Returns true for a line that starts with POST or Host:, and for a request line as a connection's first command.
 */
bool inline_is_http(struct wire_text line, bool is_first);

#endif
