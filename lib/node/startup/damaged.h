/*
 * damaged: a node that has found damage at its start waits for a cluster that can re-admit it.
 *
 * It holds the directory's lock, changes no file, and takes no part in the protocol.  It replies to `status`, refuses other
 * requests, and polls its peers.  Once a leader of its cluster has kept a quorum without it, the node moves its files aside
 * (lib/format/log/aside.h) and starts again with an empty log (rejoin.h).  Without such a leader it exits with status 3.
 *
 * The node never keeps a part of its log, because it would then vote without entries that it has acknowledged.  The re-admission
 * makes it safe to forget its votes.  It gives up its data only for a leader that has all that the intact records prove
 * committed, and that is known to be of the same cluster (consensus/evidence.c).
 */
#ifndef NODE_STARTUP_DAMAGED_H
#define NODE_STARTUP_DAMAGED_H

#include "lib/node/runtime.h"

/*
 * Handles an error of opening or loading the directory.  For damage, it discards what was loaded and sets node->damaged.
 * Any other error is fatal.
 */
void damaged_begin(struct node *, int error, const struct store_report *);
/* Handles a line other than init. */
void damaged_receive(struct node *, const struct wire_line *);
/* Returns the body of `status_ok`, which the caller releases. */
json_t *damaged_status(const struct node *);
/* Returns no valid id if the damage has hit that record. */
uint64_t damaged_cluster_id(const struct node *);
/* Returns true once the files are moved aside.  It then sets *initial to the stored members or nullptr, which the caller frees. */
bool damaged_turn(struct node *, char **initial);
uint64_t damaged_deadline(const struct node *);
[[noreturn]]
void damaged_give_up(const struct node *);
void damaged_release(struct node *);

#endif
