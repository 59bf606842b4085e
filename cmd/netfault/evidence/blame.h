/*
 * blame: decides whether a test has failed because of the machine: a full disk, or a limit that netfault inherited.
 *
 * A program's error message is not enough, because the program may be wrong.  The machine must confirm it: the disk is
 * small, or the limit is set.  Weaker evidence, such as a certificate's date or a system call that simtime
 * has refused, only adds a hint to the failure.
 */
#ifndef NETFAULT_BLAME_H
#define NETFAULT_BLAME_H

#include "cmd/netfault/kit/settings.h"

/* A disk with less free space is too small for a typical cluster. */
#define BLAME_ROOMY_BYTES (UINT64_C(1) << 30)

/* Starts to collect evidence.  From then on, `ulimit -f` fails netfault's writes instead of killing it. */
void blame_open(const struct net_options *);

/* Returns the bytes that can be written to the directory's disk: 0 without free inodes, UINT64_MAX if unknown. */
uint64_t blame_free_bytes(const char *directory);
/* Names the directory in which the run writes, and what the user can do if it is full.  The texts are copied. */
void blame_watch(const char *directory, const char *remedy);

void blame_sample(void);                                /* measures the disk */
void blame_output(const char *text, size_t len);        /* of a node, a client or a judge */
/* Takes the status of such a process, as waitpid returns it, and its last error message, which may be empty. */
void blame_exit(int status, const char *error, bool at_start);
/* Records the text of a NOTICE_REFUSED, and the name of the node or client that it is about. */
void blame_refusal(const char *name, const char *text);
/* A checker has found a wrong result, which no refused call explains. */
void blame_forget_refusals(void);

/*
 * Returns the status of a run.  If the run has failed and the machine is to blame, prints and records the cause, and
 * returns EXIT_SYSTEM.  Otherwise it may record a hint.
 */
enum exit_status blame_settle(enum exit_status);

/* Records a hint for a run that a signal has ended, because a program may have hung. */
void blame_interrupted(void);

/* Returns the inherited limits that can make any program fail, as "ulimit -v 1000, ulimit -f 8", or "". */
const char *blame_limits(void);

#endif
