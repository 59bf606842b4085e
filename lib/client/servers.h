/* servers: the addresses that --server and FAULTLINE_SERVER give to kv and kv-redis. */
#ifndef KV_SERVERS_H
#define KV_SERVERS_H

#include "lib/base/os/address.h"
#include "lib/base/buf.h"

enum { SERVERS_MAX = 64 };

/* Appends the argument of one --server to the list. */
void servers_add(struct buf *list, const char *argument);

/*
 * Parses the list, or FAULTLINE_SERVER if the list is empty, and leaves the text in `list` with a NUL.  Returns the
 * number of addresses, which is 0 for "-".  A missing or invalid address is a usage error.
 */
size_t servers_parse(struct buf *list, struct address address[static SERVERS_MAX]);

#endif
