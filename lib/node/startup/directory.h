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
/* True if a log was ever started in the node's directory.  The node must have its name. */
bool directory_has_log(const struct node *);
/* Opens or creates the directory, or exits.  `members` is the text to store or to expect; NULL accepts any. */
void directory_open(struct node *, const char *members);
/* The initial members of the open directory; none for a joiner.  Exits if the list lacks this node. */
void directory_initial_members(const struct node *, struct members *);

/* Converts names to the stored text, which the caller frees, and back.  The first exits if a name is repeated. */
char *directory_format_members(const char *const *names, size_t count);
void directory_parse_members(const char *text, struct members *);

#endif
