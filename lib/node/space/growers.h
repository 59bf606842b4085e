/*
 * growers: how much each client has recently added to the state.
 *
 * Keys have no owner, so this is an estimate.  It follows only the clients that have added the most.
 *
 * - Old growth fades: all amounts are halved whenever their sum exceeds twice the window.
 * - A client's deletes reduce its own amount first.  Any other shrinkage, such as an expiry, is credited to the smallest
 *   amounts first.  So a client whose keys come and go never relieves the client that has filled the store.
 */
#ifndef NODE_SPACE_GROWERS_H
#define NODE_SPACE_GROWERS_H

#include <stdint.h>

enum { GROWERS_MAX = 16 };

/* All zeros is an empty table.  An entry with 0 bytes is unused. */
struct growers {
	struct grower { uint64_t client; int64_t bytes; } at[GROWERS_MAX];
};

/* Records that the state has changed by this many bytes.  A client's id comes from client_id_of. */
void growers_add(struct growers *, uint64_t client, int64_t bytes, int64_t window);
int64_t growers_bytes(const struct growers *, uint64_t client);

#endif
