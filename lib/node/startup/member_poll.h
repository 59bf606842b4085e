/*
 * member_poll: asks the listed nodes whether a list that contradicts this node's directory names the current members.
 *
 * A node that was down during membership changes cannot distinguish the current list from a wrong one.  So it requests the
 * status of each listed node.  It starts once a node with the same cluster id, and with a log that is not older, reports
 * members that include this node and fit the list.  Otherwise it exits with the error of member_list.h.
 *
 * An init that omits this node lists the members at netfault's start, which may all have changed before `kv net start`.  This
 * node may also have left, and be about to join again.  So it also asks its stored members, and the same cluster id suffices.
 *
 * Invariant: during the poll the node neither votes nor serves, and it reports its data to the empty nodes (announce.h).
 */
#ifndef NODE_STARTUP_MEMBER_POLL_H
#define NODE_STARTUP_MEMBER_POLL_H

#include "lib/node/runtime.h"

/* Call it if member_list_check has failed.  Sets node->member_poll, or exits if no other node can confirm the list. */
void member_poll_begin(struct node *);
/* Handles a line for this node, other than an init. */
void member_poll_receive(struct node *, const struct wire_line *);
/* Returns true, and clears node->member_poll, once the list is confirmed. */
bool member_poll_turn(struct node *);
uint64_t member_poll_deadline(const struct node *);
/* Exits, also at the end of the input. */
[[noreturn]]
void member_poll_give_up(struct node *);
void member_poll_release(struct node *);

#endif
