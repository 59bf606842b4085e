/*
 * trial: runs a Maelstrom workload (--workload) in real or virtual time. It prints a verdict and measurements, and
 * leaves a directory with the run's logs, trace, history, results.json, diagrams and index.html.
 */
#ifndef TRIAL_TRIAL_H
#define TRIAL_TRIAL_H

#include "cmd/netfault/maelstrom/maelstrom.h"
#include "cmd/netfault/kit/settings.h"

/* Uses the nodes of the options. Returns 0 on success, and 1 if the verdict is negative or a node failed. */
enum exit_status trial_run(const struct net_options *, const struct maelstrom_options *);

#endif
