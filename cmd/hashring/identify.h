/*
 * identify: finds the layouts that agree with observations, which are lines `KEY<TAB>OWNER` from a real fleet.
 *
 * Every layout that accepts the nodes gets a ring, a trial (identify_trial.h), and the observations stream through all
 * trials.  Only a bounded sample of them is stored (identify_sample.h).  The sample measures the strength of the
 * evidence, and is tried with changed nodes or keys if no layout fits (identify_hint.h).
 */
#ifndef HASHRING_IDENTIFY_H
#define HASHRING_IDENTIFY_H

#include "cmd/hashring/job.h"

/* Exits with a usage error if the job needs stdin for something else, or has operands. */
void identify_check(const struct job *);

/* Reads observations from stdin and prints the report.  Returns EXIT_NO if no layout explains all.  Exits on bad input. */
enum exit_status identify_run(const struct job *);

#endif
