/*
 * lockstep: a network of processes in virtual time: one event at a time, in the order of (time, number).
 *
 * An event is a line that arrives or a wake-up.  Its process is handed it, with the time, and everybody waits until
 * it says that it is done and when to be woken; its lines are sent then.  So the whole run, the clients' processes
 * included, is one function of the seed and of the programs; no clock of the machine is looked at but to tell a
 * process that hangs.
 *
 * A process takes part in one of two ways:
 *   - it speaks lockstep itself (FAULTLINE_LOCKSTEP=1 and FAULTLINE_SEED in its environment; faultline-protocol(7)),
 *   - or with `virtual`, behind simtime, by the protocol of lib/format/virtual.h.
 */
#ifndef LOCKSTEP_LOCKSTEP_H
#define LOCKSTEP_LOCKSTEP_H

#include "lib/netfault/kit/settings.h"

#include <stdio.h>

/*
 * Runs to its end, as net_run does; options.lockstep is set.  options.twice repeats the run and compares the traces.
 * options.judge checks the run's directory, and options.keep copies it.  A difference or a failed check is status 1.
 */
enum exit_status lockstep_run(const struct net_options *);

/* "1" if the system allows namespaces, and "0" if not.  isolation_check sets it, and child netfaults inherit it. */
#define ISOLATION_ENV "NETFAULT_ISOLATION"
/* Prints what hosts share if the system forbids namespaces, and which programs of the caller's PATH they do not get. */
void isolation_check(const struct net_options *);

/* spin_open returns the file whose path a parent gives its runs in SPIN_ENV.  spin_print prints their hint, once. */
#define SPIN_ENV "NETFAULT_SPIN"
int spin_open(void);
void spin_print(void);

/* Enters new namespaces of these kinds, which include CLONE_NEWNS.  Returns false if the system forbids that. */
bool isolation_unshare(int kinds);
/* True if the system allows namespaces.  Sets ISOLATION_ENV, so that the scratch directory can hold programs. */
bool isolation_probe(void);

char *process_simtime(void);            /* the path of simtime */
void process_require_simtime(enum exit_status);         /* exits with this status if simtime is missing */

/*
 * Returns the path of a name in the run's directory, which the first call creates.  The path is valid until
 * scratch_remove, which runs when the process exits, after the nodes were killed.
 */
const char *scratch_path(const char *name);
const char *scratch_root(void);         /* the directory itself */
/* As scratch_path, and creates an empty directory there. */
const char *scratch_fresh(const char *name);
__attribute__((format(printf, 1, 2)))
char *scratch_text(const char *fmt, ...);       /* formats a text that is valid until scratch_remove */
void scratch_remove(void);
/* Copies a file to a stream.  The caller checks the stream for errors. */
void scratch_copy(const char *from, FILE *to);
/* For processes that run elsewhere than here: they know where that was, and programs in PATH are found from there too. */
void scratch_home(void);
/* Words that name files of ours are made absolute. */
void scratch_words(char **argv);
/* A directory of ours and all that is in it. */
void scratch_remove_tree(const char *name);

#endif
