/*
 * background: the commands of --background.  Unlike a shell's loop, this module survives a fork that fails.
 *
 * A command with {client} runs once per client of a relay, and starts when that client needs it.  Any other always runs.
 *
 * Invariant: each process leads a group, which is killed when the process exits.  Its starts are at least 1 s apart.
 */
#ifndef NETFAULT_REALTIME_ENDS_BACKGROUND_H
#define NETFAULT_REALTIME_ENDS_BACKGROUND_H

#include "lib/core/kit/linked.h"
#include "cmd/netfault/kit/run.h"
#include "cmd/netfault/realtime/port/watch.h"
#include "cmd/netfault/realtime/tls/revocations.h"

struct background {
	const struct run *run;
	uv_loop_t *loop;
	int output;                     /* the commands' stdout and stderr */
	struct linked_list jobs;
};

void background_open(struct background *, const struct run *, uv_loop_t *, int output);
/* Starts the commands for this client, unless they run or have just failed.  Returns false if the host lacks the memory. */
bool background_demand(struct background *, const char *client);
/* Records that the holder of a certificate has used the client's processes, and may have taken them over. */
void background_note_user(struct background *, const char *client, const struct tls_identity *);
/* Kills the processes that a revoked certificate has used. */
void background_kill_revoked(struct background *, const struct revocations *);
/* Call after SIGCHLD. */
void background_reap(struct background *);
void background_close(struct background *);

#endif
