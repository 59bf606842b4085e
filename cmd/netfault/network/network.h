/*
 * network: the faulty network as the options describe it, with its record, in real and in virtual time.
 *
 * What is not right with it ends the process before anything has been started.
 *
 * Invariant: the traffic refers to the names and the trace in this struct, which must not move while it is open.
 */
#ifndef NETWORK_NETWORK_H
#define NETWORK_NETWORK_H

#include "lib/format/names.h"
#include "cmd/netfault/kit/settings.h"
#include "cmd/netfault/network/traffic.h"

struct network {
	const struct net_options *options;
	const char *names[FAULT_NODES_MAX];     /* nodes, servers, peers; of a wire or a hub: those that its faults name */
	size_t awaited;                 /* of a hub: how many of them */
	size_t group[NET_NODES_MAX + NET_TCPS_MAX];     /* of each local one: which group it is in, 0 for none */
	const char *clients[NET_PROCESSES_MAX + SERVICES];      /* those that are processes, and services */
	char *wire_names;               /* the names of a wire or a hub have their memory here */
	uint64_t seed;                  /* of the options, or of the replayed trace */
	struct trace *trace;            /* NULL: none */
	const struct trace_replay *replay;      /* NULL: none */
	struct traffic *traffic;
	struct chain *chain;            /* NULL: none */
	bool failed;                    /* a write of the trace has, and that was told */
};

/* `bytes_max` as in traffic_options. */
void network_open(struct network *, const struct net_options *, size_t bytes_max);
/* Returns the trace for one new event, or NULL if the run has none. */
struct trace *network_trace(struct network *);
/* Writes what the trace has so far; a failure is told once. */
void network_flush(struct network *);
/* Told in the trace, that is closed.  `status`, or EXIT_SYSTEM where it could not be written. */
enum exit_status network_close(struct network *, uint64_t now_ns, enum exit_status status);

#endif
