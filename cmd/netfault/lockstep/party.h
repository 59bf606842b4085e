/*
 * party: a node or a client process as an end of the network.  It decides when the process gets a turn, and routes its output.
 *
 * Invariant: a line for a party is in the agenda, or in `held` while the party cannot act.  A turn's output is routed when
 * the run reaches the time at which the turn ended.  party_schedule follows each change that affects the next action.
 */
#ifndef NETFAULT_LOCKSTEP_PARTY_H
#define NETFAULT_LOCKSTEP_PARTY_H

#include "cmd/netfault/lockstep/loops.h"
#include "cmd/netfault/lockstep/turn/turn.h"

/* Replaces the usual treatment of a client. */
struct party_supervisor {
	void (*started)(void *owner);
	void (*exited)(void *owner, int status);        /* by itself, with this status of waitpid */
	void *owner;
};

struct party {
	struct router_end end;
	struct parties *all;
	struct process *process;
	struct turn turn;
	struct buf held;                /* for each line: a struct held_line, its bytes and its newline */
	uint32_t hops;                  /* of the line that it is handling; see loops.h */
	bool has_output;                /* that waits for the end of its turn */
	uint64_t restart_ns;            /* without a process: its next start, or FAULT_NEVER */
	uint64_t requests;              /* of a client, under --requests */
	bool cut_short;                 /* that limit has closed its stdin */
	struct party_supervisor supervisor;     /* or zeroed */
};

struct parties {
	struct run *run;
	struct cluster *cluster;
	struct observers *observers;
	struct agenda *agenda;
	struct party *party;            /* by process */
	size_t count, nodes;
	size_t clients_left;            /* that have not exited */
	struct loops loops;
	struct buf line;                /* the input of the current turn */
};

/* Creates a party and registers a process for each node and client.  The first four fields must be set. */
void parties_open(struct parties *, struct processes *, struct turns *, const struct end_ops *);
void parties_close(struct parties *);
/* Gives the agenda's first line to its party, or holds it. */
void parties_deliver(struct parties *);

/* The `put` of every party.  It takes one line. */
enum router_loss party_put(struct router_end *to, struct router_end *from, const char *line, size_t len);
/* The end must be that of a party. */
struct party *party_of(struct router_end *);

/* Returns false if the process cannot start, which ends the run. */
bool party_start(struct party *);
/* Kills the process, if it still runs, and returns the status of waitpid.  It notifies only the observers. */
int party_reap(struct party *);
/* Enters its next action in the timetable. */
void party_schedule(struct party *);
/* Performs the action that is due. */
void party_due(struct party *);
/* Runs a turn, and handles its output and an exit.  A null line is a wake-up. */
void party_act(struct party *, const char *line, size_t len);
/* Routes lines that it has printed. */
void party_route(struct party *, const char *lines, size_t len);

#endif
