/*
 * source: reads a file of nodes, a state file or a configuration into memory, if the file passes the census (census.h).
 *
 * Until the census ends, at most 32 MiB are held in memory.  A longer regular file is then read again, and a longer stream
 * is copied to a temporary file first.
 */
#ifndef HASHRING_SOURCE_H
#define HASHRING_SOURCE_H

#include "lib/base/buf.h"
#include "cmd/hashring/nodes/nodes.h"

enum source_result {
	SOURCE_OK,
	SOURCE_REFUSED,                 /* the fault has the reason */
	SOURCE_UNREADABLE,              /* errno has the reason */
	SOURCE_NOT_COPIED,              /* the temporary file could not be written; errno has the reason */
};

/* `empty` is the list that the file is for.  The caller zeroes `text`, and releases it after any result. */
enum source_result source_read_nodes(int fd, const struct nodes *empty, struct buf *text, struct nodes_fault *);

#endif
