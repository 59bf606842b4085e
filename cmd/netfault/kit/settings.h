/* settings: the options of a run, as all modules read them.  They do not change once the run has started. */
#ifndef NETFAULT_KIT_SETTINGS_H
#define NETFAULT_KIT_SETTINGS_H

#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/core/fault/fault.h"
#include "cmd/netfault/rights/rules.h"
#include "cmd/netfault/rights/access.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
	NET_NODES_MAX = 1024,
	NET_PEERS_MAX = 1023,
	NET_PROCESSES_MAX = 256,        /* clients that are processes */
	NET_LISTENS_MAX = 64,
	NET_BACKGROUNDS_MAX = 16,
	NET_TCPS_MAX = 64,
	NET_CLIENTS_MAX = 4096,         /* connections of clients at once */
	NET_CONTROLS_MAX = 256,         /* of those that administer */
	NET_START_S = 1700000000,       /* 2023-11-14T22:13:20Z: a fixed date lets a seed repeat on any day */
};

/* In --relay and --background. */
#define NET_CLIENT_PLACEHOLDER "{client}"

#define NET_NEEDS_PROCESS "this fault needs the node's process, which a hub does not have: kill, stop or start it yourself, or use isolate"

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
	const char *relay;              /* the path of --relay, or NULL */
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

/* The ends of the network. */
struct net_topology {
	const struct net_node *node;    /* the nodes of groups come last, in the order of the groups */
	size_t nodes;
	const struct net_group *group;
	size_t groups;
	const struct net_peer *peer;
	size_t peers;
	const struct net_node *client;  /* client processes; they get no init, and the run ends when all have exited */
	size_t clients;
	const struct net_tcp *tcp;
	size_t tcps;
	bool proxies;                   /* --tcp or --proxies was given */
	bool is_hub;                    /* the options have no nodes, peers or proxies, and nodes connect to --listen */
	unsigned services;              /* bits, by service_name */
	const char *members;            /* the names that init lists, with commas; NULL: all.  If it names no node of a
					   group, all nodes of that group are members */
	char **argv;                    /* ends with NULL; {id} in a word becomes the node's name */
};

struct net_faults {
	struct fault_options model;     /* without the names of nodes, which the network adds */
	const struct net_place *place;  /* of each of model.orders */
	uint64_t chain;                 /* faults per chain of --fault-chain; 0: the nemesis strikes at random times */
	bool cut_at_send;
	const char *trace, *replay;     /* files, or NULL */
	struct trace_replay *replayed;  /* the contents of `replay`; model.seed is its seed */
	const char *const *given;       /* the options as given, for the trace; ends with NULL */
};

/* The treatment of nodes, with either clock. */
struct net_cluster {
	bool no_hints;                  /* nodes get no peer_down */
	bool restart;                   /* a node that exits by itself is restarted, with a backoff from 100 ms to 10 s */
	bool maelstrom;                 /* Maelstrom's conventions apply */
	struct maelstrom *workload;     /* sends the requests, and ends the run; or NULL */
	const char *history;            /* the file for the workload's history; or NULL */
};

enum net_tls_file { NET_TLS_CERTIFICATE, NET_TLS_KEY, NET_TLS_HOSTS, NET_TLS_CLIENTS, NET_TLS_FILES };

struct net_tls {
	const char *path[NET_TLS_FILES];        /* NULL: the default.  Without a certificate, the run has no TLS. */
	const char *name;                       /* that the certificate must have, or NULL */
};

struct net_real_time {
	const struct net_listen *listen;
	size_t listens;
	const char *rights;             /* the file with the `allow` lines, or NULL */
	struct rules rules;             /* as read at the start; the run takes ownership */
	const char *await_rights;       /* a file, or NULL */
	struct net_tls tls;
	const char *tunnels;            /* the directory of the sockets to-NAME, or NULL */
	const char *background[NET_BACKGROUNDS_MAX];
	size_t backgrounds;
	bool supervise;                 /* with `restart`: the run ends if a node cannot start */
	bool has_queue;                 /* --queue was given, so the limits do not follow from the memory */
	const char *directory;          /* where nodes run; NULL: here */
};

struct net_virtual_time {
	bool simtime;                   /* --virtual or --hosts: the programs run under simtime */
	bool hosts, lose_unsynced;
	bool ext4;                      /* the disk model of lose_unsynced; false: POSIX */
	bool scratch;                   /* nodes run in an empty directory, which is removed at the end */
	bool stop;                      /* the processes are left stopped at until_ns */
	uint64_t previous_until_ns;     /* until_ns before the last --until */
	uint64_t requests;              /* after so many, a client's input is closed; 0: no limit */
	uint64_t start_s;               /* the Unix time at which simtime's clocks start; 0: NET_START_S */
	uint64_t look_ns;               /* the cost of reading the clock under simtime */
	const char *ready;              /* the command of --ready, whose host is the last client; or NULL */
};

/* The checks that follow a run. */
struct net_trial {
	const char *judge;              /* for sh -c in the run's directory, if the run has passed; or NULL */
	const char *keep;               /* the destination for a copy of that directory; or NULL */
	bool twice;
	bool strict;                    /* a gap in the coverage fails the run */
	struct account *account;        /* NULL: the coverage is not measured */
	struct maelstrom *again;        /* the workload of the second run */
	struct net_over over;           /* its `judge` may be NULL */
};

struct net_options {
	bool lockstep;                  /* the clock is virtual */
	uint64_t until_ns;              /* the end of the run, or FAULT_NEVER */
	uint64_t drain_ms;              /* the wait for replies after a client's input has ended */
	size_t queue_bytes_max;
	struct net_topology topology;
	struct net_faults faults;
	struct net_cluster cluster;
	struct net_real_time real_time;
	struct net_virtual_time virtual_time;
	struct net_trial trial;
};

/* Is it a filter for one direction of a wire, from stdin to stdout? */
static inline bool net_is_wire(const struct net_options *o)
{
	return !o->topology.nodes && !o->topology.peers && !o->topology.proxies && !o->topology.is_hub;
}

/* True if proxies are its only job.  Only then can clients add and remove them. */
static inline bool net_is_for_proxies(const struct net_options *o)
{
	return o->topology.proxies && !o->topology.nodes && !o->topology.peers && !o->topology.services;
}

/* True if a client can start further nodes.  They follow the others, so nothing local may come after those. */
static inline bool net_can_grow(const struct net_options *o)
{
	return o->topology.argv && !o->lockstep && !o->topology.groups && !o->topology.proxies;
}

static inline size_t net_nodes_max(const struct net_options *o)
{
	return net_can_grow(o) ? NET_NODES_MAX : o->topology.nodes;
}

/* Returns a node or a client process.  The nodes come first. */
static inline const struct net_node *net_process(const struct net_options *o, size_t i)
{
	return i < o->topology.nodes ? &o->topology.node[i] : &o->topology.client[i - o->topology.nodes];
}

/* Returns the end for which faults are planned.  `--stop --until T` after a command must not change its run. */
static inline uint64_t net_planned_end(const struct net_options *o)
{
	const uint64_t previous_ns = o->virtual_time.previous_until_ns;

	return o->virtual_time.stop && previous_ns != FAULT_NEVER ? previous_ns : o->until_ns;
}

/* Returns the faults of the plans and of --link, or those of the replayed trace. */
const struct fault_order *net_orders(const struct net_options *, size_t *count);
/* True if threads can stall in this run.  simtime then traps more calls, even if none stalls. */
bool net_has_stalls(const struct net_options *);

enum { NET_START_SPREAD_NS = 200000 };  /* between the starts of the first host and the last */
/* True if a packet between hosts can take less than that at the start of the run. */
bool net_has_short_delay(const struct net_options *);

/* Under simtime, CLOCK_MONOTONIC shows this at the start of a run. */
#define NET_SIMTIME_START_NS UINT64_C(1000000000000)

/* Returns what the clock of the history shows at the start of a run in virtual time. */
static inline uint64_t net_history_start_ns(const struct net_options *o, bool has_workload)
{
	return o->virtual_time.simtime && !has_workload ? NET_SIMTIME_START_NS : 0;
}

static inline uint64_t least(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

/* Returns why the name cannot replace {id} in the common command, or NULL. */
const char *net_id_wrong(const char *name);
/* Does init name this node (--members)? */
bool net_is_member(const struct net_options *, const char *name);
/* True if the nodes and peers are all that a partition can separate.  A filter and a proxy have other ends. */
bool net_cuts_only_nodes(const struct net_options *);
/* Exits with a usage error for the order that was given at this place. */
__attribute__((noreturn))
void net_wrong_order(const struct net_place *, const char *why);

/* Returns a copy of the word, with the name in place of each placeholder.  The caller frees it. */
char *net_fill_in(const char *word, const char *placeholder, const char *name);
/* Returns the argv of a node or a client, with {id} replaced. */
char **net_argv(const struct net_options *, const struct net_node *);
void net_argv_free(char **);
/* Raises the limit on open descriptors as far as possible.  Returns the new limit. */
size_t net_raise_descriptor_limit(void);

#endif
