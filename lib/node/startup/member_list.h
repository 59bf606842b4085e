/* member_list: compares the members that an init names with those of the node's cluster. */
#ifndef NODE_STARTUP_MEMBER_LIST_H
#define NODE_STARTUP_MEMBER_LIST_H

#include "lib/node/runtime.h"

/* Call it once the directory is loaded.  Returns NULL, or the mismatch and its remedy, which is in node->init.error. */
const char *member_list_check(struct node *, const char *named);

#endif
