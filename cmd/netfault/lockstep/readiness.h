/*
 * readiness: --ready runs its command, the probe, on a client host until it succeeds.
 *
 * Until then only the nodes run, on a network without faults.  The other clients and the faults start at that moment,
 * and --until counts from it.  The trace, the logs and the histories keep counting from the start of the run.
 *
 * Invariant: while `waiting`, the agenda's until_ns is the deadline of the current attempt, or else the limit.
 */
#ifndef LOCKSTEP_READINESS_H
#define LOCKSTEP_READINESS_H

#include "cmd/netfault/lockstep/party.h"

struct readiness {
	struct parties *all;
	struct party *probe;            /* the last party; nullptr without --ready */
	bool waiting;                   /* the probe has not succeeded yet */
	uint64_t limit_ns;              /* the time at which the run gives up */
	uint64_t timeout_ns, pause_ns;  /* of the next attempt, and after it */
	uint64_t allowed_ns;            /* for the current attempt; limit_ns can shorten it */
	uint64_t longest_ns;            /* of the attempts that did not exit in time */
	int status;                     /* of the last attempt that exited, as from waitpid */
	bool hung;                      /* the last attempt did not exit in time */
	char log[WORDS_LAST_BYTES];     /* the last output of the probe */
};

/* Starts the nodes and the probe.  Without --ready, it starts the nodes and the clients. */
void readiness_start(struct readiness *, struct parties *);
/* Call when a waiting run has reached its until_ns.  Kills the attempt, or ends the run. */
void readiness_expire(struct readiness *);
/* Call after all hosts have ended.  Turns a run that was never ready into an error of the setup. */
void readiness_finish(struct readiness *);

#endif
