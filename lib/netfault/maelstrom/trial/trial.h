/*
 * trial: a workload of Maelstrom as one command: its clients ask the nodes, in real or in virtual time; then there are a verdict, figures,
 * and a folder with all that there is of the run: log, trace, history, picture.svg and results.
 */
#ifndef TRIAL_TRIAL_H
#define TRIAL_TRIAL_H

#include "lib/netfault/maelstrom/maelstrom.h"
#include "lib/netfault/net.h"

/* The nodes are those of the options.  0; 1: the verdict is no, or a node ended badly. */
enum exit_status trial_run(const struct net_options *, const struct maelstrom_options *);

#endif
