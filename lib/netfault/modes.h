/* modes: which of netfault's options work in which kind of run, and which options exclude each other. */
#ifndef NETFAULT_MODES_H
#define NETFAULT_MODES_H

#include "lib/netfault/net.h"

/*
 * Exits with status 2 if an option cannot work, or would have no effect, in the run that the options describe.  `given`
 * has the long names of the options and ends with NULL.
 */
void modes_check(const char *const *given, const struct net_options *);

#endif
