/* member_list: compares the members that an init or --nodes names with those of the node's cluster. */
#ifndef NODE_STARTUP_MEMBER_LIST_H
#define NODE_STARTUP_MEMBER_LIST_H

#include "lib/node/runtime.h"

/* Call these once the directory is loaded. */

/* True if the lists of the last init and of --nodes suit a cluster that has these members. */
bool member_list_fits(const struct node *, const struct members *current);
/* Compares the lists with the stored members.  Returns nullptr, or the mismatch and its remedy, which is in node->init.error. */
const char *member_list_check(struct node *);
/* Exits with that mismatch, followed by the hint. */
[[noreturn]]
void member_list_refuse(struct node *, const char *hint);

#endif
