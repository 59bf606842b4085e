/* judge: checks and keeps the directory of a run in virtual time. */
#ifndef NETFAULT_TRIAL_JUDGE_H
#define NETFAULT_TRIAL_JUDGE_H

#include "cmd/netfault/lockstep/turn/input.h"

/* Sends stdout to a file.  Returns a descriptor of the former stdout. */
int judge_capture(void);
/* Restores stdout, prints the file, and moves it into the run's directory. */
void judge_end_capture(int own);
/* Applies the options' judges and --keep to a run that has ended with this status.  Returns the final status. */
enum exit_status judge_all(const struct net_options *, const struct input *, enum exit_status);

/* Returns the judge's command for the run's directory, with the caller's programs at paths that work from there. */
const char *judge_paths(const char *command, const char *directory);
/* Settles the account of a run without a workload, if that run has otherwise passed.  Returns its status. */
enum exit_status judge_coverage(const struct net_options *, enum exit_status);

#endif
