/*
 * exits: reports why a process is down, in the log and in the reply to `exits`.  Each status is that of waitpid.
 *
 * A start script usually sends netfault's standard error to a file, so a client is the first to notice a failed start.
 */
#ifndef NETFAULT_CLUSTER_EXITS_H
#define NETFAULT_CLUSTER_EXITS_H

#include "cmd/netfault/cluster/member.h"

/* True for a normal reaction to SIGTERM or SIGKILL. */
bool exit_is_expected(int status);
/* Logs an exit.  `fails`: the run fails.  `restarts`: also sets and logs the member's next restart_ms. */
void exit_report(struct member *, int status, bool fails, bool restarts);
/* Logs the errno of a process that did not start.  Returns EXIT_SYSTEM if a retry may help, else EXIT_USAGE. */
enum exit_status exit_report_start_error(const struct member *, int why);
/* Keeps the last message of a node that has exited.  `lines` is the end of its standard error. */
void exit_keep_message(struct member *, const char *lines);
/* Appends the fields of exits_ok.  The details are those messages, and the path of the log. */
void exits_put(struct buf *line, const struct members *, bool with_details);

#endif
