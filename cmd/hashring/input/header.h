/* header: the first record of the input, which names the columns and has no key. */
#ifndef HASHRING_HEADER_H
#define HASHRING_HEADER_H

#include "cmd/hashring/input/keys.h"

/*
 * Reads the header and no byte after it, so the descriptor can go to flow_run or be copied.  Appends it without its terminator.
 * Returns its number of lines, or 0 if the input is empty.  Exits with a message if the header is invalid.
 */
uint64_t header_read(struct buf *header, const struct flow_input *);

/* Sets `field` to the column of this name, and `columns`.  Exits with a message unless exactly one column has the name. */
void header_select(const struct buf *header, struct keys_conf *, const char *name);

#endif
