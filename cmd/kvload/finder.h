/*
 * finder: detects a broadcast network, on which every node runs a request for "*", and then chooses one node.
 *
 * Behind a router the requests keep the dest "*", so that the router spreads them, fails over and places keys.
 * A round of probes has three steps:
 *
 * 1. A read for "*".  Any store can reply to it.  A reply without a stamp is a foreign server's, and ends the search.
 * 2. A status for "*".  The reply names the members.  An error is a ring's, and ends the search.
 * 3. A status for each other member, by name.  On a broadcast network a member replies to steps 1 and 2 first.
 *    So a reply to step 3 ends the search: the network broadcasts if two nodes have replied to one probe for "*".
 *
 * Operations wait for the first search, at most for half of the timeout.  A late second reply starts another search.
 * So does a reply to an operation after a search has timed out, because the probes may have been lost.
 */
#ifndef KVLOAD_FINDER_H
#define KVLOAD_FINDER_H

#include "cmd/kvload/answer.h"

enum finder_step { FINDER_READ, FINDER_STATUS, FINDER_NAMED, FINDER_STEPS };

struct finder {
	bool enabled;                   /* requests are for "*", in real time */
	bool searching, holding;        /* holding: no operation starts until the search ends */
	bool broadcast;
	bool undecided;                 /* the last search timed out, and no node is chosen */
	unsigned timeouts;              /* of searches without proof of a broadcast network */
	uint64_t round;                 /* from 1; msg_id = FINDER_STEPS * (round - 1) + step */
	uint64_t named_round;           /* the last round that reached step 3 */
	uint64_t first_round;           /* of this search */
	uint64_t again_ns, until_ns;    /* the next round, and the end of the search */
	uint64_t chosen_ns;             /* when `node` was chosen */
	char node[WIRE_NAME_BYTES_MAX + 1];     /* that gets the requests; empty: "*" */
	struct finder_reply {
		uint64_t round;
		char src[WIRE_NAME_BYTES_MAX + 1];
	} first[FINDER_NAMED];          /* the first reply to the last answered probe of each step for "*" */
};

struct load;
struct client;

/* Sends a request that is not an operation.  A read is stale, and asks for a stamp. */
void finder_send(struct load *, const char *dest, const char *type, uint64_t msg_id);
/* Starts the first search, if the load needs one. */
void finder_init(struct load *);
/* Repeats the probes, or ends the search, when that is due. */
void finder_turn(struct load *);
/* Takes a reply to a probe. */
void finder_take(struct load *, const struct answer *, const char *line, size_t len);
/* An operation got a reply, so the nodes are up.  Repeats a search that has timed out. */
void finder_resume(struct load *, const struct answer *);
/* The client's request got an error or, if `silent`, no reply.  On a broadcast network, looks for another node. */
void finder_doubt(struct load *, const struct client *, bool silent);

#endif
