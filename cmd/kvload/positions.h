/* positions: parses an adapter's results for publish and poll. */
#ifndef KVLOAD_POSITIONS_H
#define KVLOAD_POSITIONS_H

#include "cmd/kvload/cursors.h"

bool positions_is_compacted(const char *text);

/*
 * Appends the result to `json`, and updates the cursors.  Returns nullptr, or the form that the text should have had.
 * Sets *oldest to the position that follows "compacted", if there is one.
 */
const char *positions_parse(struct cursors *, const struct op *, const char *text, struct buf *json, uint64_t *oldest);

#endif
