/* mistake: recognizes words that are valid node names but were probably meant as something else. */
#ifndef HASHRING_MISTAKE_H
#define HASHRING_MISTAKE_H

#include "cmd/hashring/nodes/nodes.h"

/*
 * Each function returns nullptr, or what the name looks like and the remedy.  `first`: no node precedes the name.  The text
 * follows "'NAME' is used as a node's name, but ".
 */
const char *mistake_in_file(struct wire_text name, bool first);
const char *mistake_in_list(struct wire_text name);

/* Warns if a list of one node looks like a count or a range.  `option` is --nodes, or OLD or NEW of --diff. */
void mistake_single_node(const char *option, const char *list);

/* Warns if the argument of --nodes looks like a file name. */
void mistake_file_as_list(const char *list);

/* Warns if OLD or NEW of --diff is not a file, but was probably meant as one. */
void mistake_missing_file(const char *which, const char *list, bool other_is_file);

/* Warns if the only key operand is the name of a file. */
void mistake_file_as_key(const char *key);

/* Warns if the first key looks like a second node, as after `-n node1 node2`. */
void mistake_spaced_list(const char *list, const char *key);

/* Adds the advice to use --like to the error about a file of nodes, if the file may be a configuration.  `algo` may be nullptr. */
void mistake_suggest_like(const struct ring_algo *algo, const char *path, struct nodes_fault *);

/* Replaces the error about a file of nodes, if the text is a configuration for which hashring has no reader. */
void mistake_unread_configuration(struct nodes *, struct wire_text, struct nodes_fault *);

/* Returns the advice for a name that is not an algorithm here but is a known term, or nullptr. */
const char *mistake_in_algorithm(const char *name);

#endif
