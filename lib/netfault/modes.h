/* modes: which of netfault's options work in which kind of run, and which options exclude each other. */
#ifndef NETFAULT_MODES_H
#define NETFAULT_MODES_H

#include "lib/netfault/options.h"

/* Exits with status 2 if an option cannot work, or would have no effect, in the run that the options describe. */
void modes_check(const struct net_setup *);
/* True if the list, of names separated by spaces, has the NAME of a word NAME or NAME=ARGUMENT. */
bool modes_lists(const char *list, const char *word);

#endif
