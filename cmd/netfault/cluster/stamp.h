/* stamp: gives each line for a node the "id" field that Maelstrom's messages have. */
#ifndef NETFAULT_CLUSTER_STAMP_H
#define NETFAULT_CLUSTER_STAMP_H

#include "lib/base/buf.h"

#include <stdint.h>

struct stamp {
	uint64_t next_id;
	struct buf lines;
};

/* The router's hook; `stamp` is a struct stamp.  The result is valid until the next call. */
const char *stamp_lines(void *stamp, const char *lines, size_t *len);

#endif
