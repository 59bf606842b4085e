/*
 * directory: finds and opens the node's data directory.
 *
 * A directory stores the cluster's initial members as a sorted JSON list of names, or as "join" for a node that joined.
 */
#ifndef NODE_STARTUP_DIRECTORY_H
#define NODE_STARTUP_DIRECTORY_H

#include "lib/node/runtime.h"

#define DIRECTORY_JOINER "\"join\""

/* Sets the node's name, which also names its default directory. */
void directory_set_node_id(struct node *, const char *id);
/* True if a log was ever started in the node's directory, even if it was moved aside.  The node must have its name. */
bool directory_has_log(const struct node *);
/* The path that the options or the node's name give.  It is valid until the next call. */
const char *directory_path(const struct node *);
/* Opens or creates the directory.  `members` is the text to store or to expect; nullptr accepts any.  The second form exits on failure. */
[[nodiscard]]
int directory_try_open(struct node *, const char *members, struct store_report *);
void directory_open(struct node *, const char *members);
/* The initial members of the open directory; none for a joiner, and while the node rejoins.  Exits if the list lacks this node. */
void directory_initial_members(const struct node *, struct members *);

/* Converts names to the stored text, which the caller frees, and back.  The first exits if a name is repeated. */
char *directory_format_members(const char *const *names, size_t count);
void directory_parse_members(const char *text, struct members *);

#endif
