/* modes: which of netfault's options work in which kind of run, and which options exclude each other. */
#ifndef NETFAULT_MODES_H
#define NETFAULT_MODES_H

#include "cmd/netfault/options.h"

/* Exits with status 2 if the options cannot work together.  Warns about an option that has no effect in the run. */
void modes_check(const struct net_setup *);
/* True if the list, of names separated by spaces, has the NAME of a word NAME or NAME=ARGUMENT. */
bool modes_lists(const char *list, const char *word);

#endif
