/*
 * net: a network of processes that speak JSON lines.
 *
 * Each node is a process; a line that it prints goes to whom its dest names, byte for byte as it was printed:
 * another node, or the client that last used that name.  Clients are netfault's own stdin and stdout and the
 * connections to its listening addresses.
 *
 * Losses are those of a network: a line to nobody, to a node that is down, or to one that does not read
 * while `queue_bytes_max` wait for it is dropped and counted.  A client that sends faster than a node
 * reads is held back before that; a node never is, as nodes that wait for each other would stand still.
 */
#ifndef NETFAULT_NET_H
#define NETFAULT_NET_H

#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/core/fault/fault.h"
#include "lib/netfault/rights/rules.h"
#include "lib/netfault/rights/access.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
	NET_NODES_MAX = 1024,
	NET_PEERS_MAX = 1023,
	NET_PROCESSES_MAX = 256,        /* clients that are processes */
	NET_LISTENS_MAX = 64,
	NET_TCPS_MAX = 64,
	NET_CLIENTS_MAX = 4096,         /* connections of clients at once */
	NET_CONTROLS_MAX = 256,         /* of those that administer */
	NET_START_S = 1700000000,       /* 2023-11-14T22:13:20Z: a fixed date lets a seed repeat on any day */
};

struct net_node {
	char *name;
	const char *command;            /* for sh -c; NULL: net_options.argv */
};

/* A node elsewhere, at an address (address.h), with a netfault of its own or without. */
struct net_peer {
	char *name;
	const char *address;            /* of a group: or several, with commas */
	bool group;                     /* the name is that of all nodes there: any of them gets its lines */
};

/* Nodes that have one name together, here; an address of others is a net_peer. */
struct net_group {
	char *name;
	size_t count;
};

/* Connections to a server that pass through here (tcp.h). */
struct net_tcp {
	char *name;
	char *listen;                   /* as address.h has them, or a port on loopback */
	const char *server;
};

/* An address that connections are taken at, and whose. */
struct net_listen {
	const char *address;            /* as address.h has them */
	enum access access;
};

/*
 * Who judges a run once all of its nodes have ended, and before a signal that came ends us: gets the run's exit status, and says which
 * it is.  In virtual time `directory` is where they ran, else it is NULL.
 */
struct net_over {
	enum exit_status (*judge)(void *what, const char *directory, enum exit_status);
	void (*show)(void *what, uint64_t now_ns);      /* while it goes on, now and then; or NULL */
	void *what;
};

/* Where a fault was given, for what is wrong with it. */
struct net_place {
	const char *file;               /* a plan; NULL: --link */
	const char *text;               /* of --link */
	size_t line;                    /* of the plan */
};

struct net_options {
	const struct net_node *node;    /* those of groups last, in the order of these */
	size_t nodes;
	const struct net_group *group;
	size_t groups;
	const struct net_peer *peer;
	size_t peers;
	const char *members;            /* names parted by commas, each a node's or a peer's: what init lists; NULL: all.  A
					   group of which it names none has all, too */
	bool no_hints;                  /* nodes are not told when another one is down */
	bool restart;                   /* a node that ends of itself is started again, each time later, 100 ms to 10 s */
	bool supervise;                 /* with `restart`: the run ends if a node cannot start */
	char **argv;                    /* NULL at the end; {id} in a word becomes the node's name */
	const char *rights;             /* the file with the `allow` lines, or NULL */
	struct rules rules;             /* as read at the start; the network takes them over */
	const struct net_listen *listen;
	size_t listens;
	const struct net_tcp *tcp;
	size_t tcps;
	bool proxies;                   /* --tcp or --proxies was given */
	uint64_t drain_ms;              /* how long answers are waited for once a client's input has ended */
	size_t queue_bytes_max;
	bool has_queue;                 /* --queue was given, so the limits do not follow from the memory */

	/* What is Maelstrom's (router/maelstrom.c). */
	bool maelstrom;                 /* nodes are treated as it does */
	unsigned services;              /* bits, by service_name */
	struct maelstrom *workload;     /* asks the nodes, and the run ends when it is over; NULL: none */
	struct maelstrom *again;        /* with `twice`: for the second run */
	const char *history;            /* the file of what it was answered; or NULL */

	struct net_over over;           /* judge NULL: nobody */

	/* Faults.  fault.nodes are filled in by net_run: the nodes, then the peers. */
	struct fault_options fault;
	const struct net_place *place;          /* of each of fault.orders */
	uint64_t chain;                 /* faults per chain of --fault-chain; 0: the nemesis strikes at random times */
	bool cut_at_send;
	uint64_t until_ns;              /* the run ends then; FAULT_NEVER */
	bool stop;                      /* its processes are left standing then; with lockstep */
	const char *trace, *replay;     /* files, or NULL */
	struct trace_replay *replayed;  /* the contents of `replay`; fault.seed is its seed */
	const char *const *given;       /* the options as given, for the trace; NULL at the end */

	/* Virtual time. */
	bool lockstep, twice, virtual_time, hosts, lose_unsynced;
	bool ext4;                      /* the disk model of lose_unsynced; false: POSIX */
	const char *directory;          /* in real time: where nodes run; NULL: here */
	bool scratch;                   /* nodes run in an empty directory of the run's own, removed at the end */
	uint64_t requests;              /* that each client process may make; then its input ends; 0: any number */
	const char *judge;              /* for sh -c, in that directory, once the run has ended well; or NULL */
	const char *keep;               /* where that directory is copied to; or NULL */
	uint64_t start_s;               /* the Unix time at which the clocks start under virtual_time; 0: NET_START_S */
	uint64_t look_ns;               /* what a look at the clock costs under virtual_time */
	const struct net_node *client;  /* processes that are clients: no init, and the run ends when all of them have */
	size_t clients;
	const char *ready;              /* the command of --ready, whose host is the last client; or NULL */
};

/* Is it a filter for one direction of a wire, from stdin to stdout? */
static inline bool net_is_wire(const struct net_options *o)
{
	return !o->nodes && !o->peers && !o->proxies;
}

/* True if proxies are its only job.  Only then can clients add and remove them. */
static inline bool net_is_for_proxies(const struct net_options *o)
{
	return o->proxies && !o->nodes && !o->peers && !o->services;
}

static inline uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* Does init name this node (--members)? */
bool net_is_member(const struct net_options *, const char *name);

/*
 * Runs until stdin has ended and nothing listens, or a signal asks to end; then the nodes are ended.
 * Nothing of `options` is changed or kept.  Returns the exit status, or dies of the signal.
 */
enum exit_status net_run(const struct net_options *options);

#endif
