/*
 * readmission: a server with an empty directory finds out whether it may vote.
 *
 * It may be new, or it may have lost its disk and so its votes ("Paxos Made Live", section 5.1).  It sends `hello` to the other
 * voters of the initial configuration.  Each reply reports whether its sender has recorded another incarnation of that name
 * (state/identity.h).  A sender that has not proved to be an original itself also reports its own progress:
 *
 *     unsure    not all voters have replied to it
 *     forgot    one of them knows an earlier incarnation of it
 *
 * The server is the original of its name, for good, when all other voters have replied, none knows an earlier incarnation, and
 * none is unsure.  If some have forgotten, the voters other than those and itself must also be too few for any quorum.  Suppose
 * that an earlier incarnation had voted nevertheless:
 *
 * - The proposer that counted the vote had recorded it, so that proposer has lost its disk too.
 * - The other acceptors of that ballot had recorded the proposer.  If one of them has its disk, the proposer reports `forgot`,
 *   and more disks are lost than the cluster can survive.  If none has, no disk has what the ballot chose.
 *
 * A quorum of replies would not be enough.  Of five servers, suppose that a voter and its proposer lose their disks, and two have
 * never run.  They would form a quorum while the fifth, which has the chosen value, is away.
 *
 * If a peer knows an earlier incarnation, or the voters have changed, the server requests readmission.  The leader makes it a
 * learner, and later a voter with its incarnation named (membership.h).  No slot counts the votes of both incarnations, so in
 * effect one acceptor has failed and another has joined.  This needs a quorum of the others: one of two voters cannot do it.
 *
 * Two servers need no replies.  With options.founding, the operator states that no server of this name has ever run.  The only
 * member of an initial configuration has no peer.  If it loses its disk after others have joined, it must return as a joiner.
 */
#ifndef PAXOS_EXTENSIONS_READMISSION_H
#define PAXOS_EXTENSIONS_READMISSION_H

#include "lib/core/paxos/extensions/fencing.h"

struct paxos_readmission {
	struct paxos_server *server;
	struct paxos_fencing *fencing;
	uint64_t hello_ns;              /* when the hellos are repeated; 0: they need no timer */
	uint64_t hellos_with_leader;    /* repetitions while a leader was known */
};

/* Call it in the first step. */
void paxos_readmission_start(struct paxos_readmission *);
void paxos_readmission_members_changed(struct paxos_readmission *);
void paxos_readmission_tick(struct paxos_readmission *);
uint64_t paxos_readmission_deadline(const struct paxos_readmission *);

/* Returns true if this server leads, and the sender requests readmission. */
bool paxos_readmission_receive_hello(struct paxos_readmission *, const struct paxos_message *);
/* Returns true if this reply proves that this server is an original. */
bool paxos_readmission_receive_hello_reply(struct paxos_readmission *, struct paxos_peer *, const struct paxos_message *);

/* The voters whose replies are missing, by number from 0.  nullptr: there are no more. */
const char *paxos_readmission_awaited_voter(const struct paxos_readmission *, size_t number);
/* A peer whose reply does not count because it has other quorums, or nullptr. */
const struct paxos_peer *paxos_readmission_conflicting_peer(const struct paxos_readmission *);

#endif
