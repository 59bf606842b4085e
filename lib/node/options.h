/*
 * options: the command line that every node has, whichever protocol it runs.
 */
#ifndef NODE_OPTIONS_H
#define NODE_OPTIONS_H

#include "lib/base/opt.h"
#include "lib/node/node.h"

enum node_option {
	NODE_OPT_ID = 256, NODE_OPT_NODES, NODE_OPT_JOIN, NODE_OPT_DATA, NODE_OPT_VOLATILE, NODE_OPT_SEGMENT,
	NODE_OPT_SNAPSHOT, NODE_OPT_ELECTION, NODE_OPT_HEARTBEAT, NODE_OPT_REQUEST, NODE_OPT_LEASE, NODE_OPT_LOCKSTEP,
	NODE_OPT_SEED, NODE_OPT_MACHINE, NODE_OPT_MACHINE_TIMEOUT, NODE_OPT_METRICS, NODE_OPT_METRICS_EVERY,
	NODE_OPT_NOTIFY, NODE_OPT_LINE, NODE_OPT_RESTORE, NODE_OPT_ANEW, NODE_OPT_WAIT, NODE_OPT_QUIET,
	NODE_OPT_OWN,                   /* a protocol's own options have numbers from here on */
};

/* For the tool's option table, first of all. */
#define NODE_OPTIONS(suffix) \
	{ NODE_OPT_ID, "id", "NAME", "this node's name; without it, init says it", OPT_TEXT, NULL, "Cluster" }, \
	{ NODE_OPT_NODES, "nodes", "LIST", "the first members, as n1,n2,n3; without it, init says them", OPT_LIST, NULL, NULL }, \
	{ NODE_OPT_JOIN, "join", NULL, "not a first member: wait to be taken in", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_WAIT, "wait-for-all", NULL, "never start a new cluster without all initial members", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_ELECTION, "election-timeout", "MIN-MAX", "how long a leader may be silent (150ms-300ms)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_HEARTBEAT, "heartbeat", "T", "how often the leader says that it is there (a third of MIN)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_REQUEST, "request-timeout", "T", "how long a request waits before the client gets an error (4s)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_LEASE, "lease-reads", NULL, "let reads rely on the clocks instead of a round of heartbeats", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_DATA, "data", "DIR", "where the log is (ID." suffix ")", OPT_DIRECTORY, NULL, "Disk" }, \
	{ NODE_OPT_RESTORE, "restore", "FILE", "create the cluster from this backup (a file or a pipe)", OPT_FILE, NULL, NULL }, \
	{ NODE_OPT_ANEW, "new-cluster-may-lose-writes", NULL, "after a lost majority: make a cluster of this node alone, and end", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_VOLATILE, "volatile", NULL, "keep everything in memory", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_SNAPSHOT, "snapshot-every", "N|SIZE", "entries, or bytes of the log as 16M, from one snapshot to the next (16M)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_SEGMENT, "segment-size", "SIZE", "size of a file of the log (8M)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_MACHINE, "machine", "COMMAND", "replicate a program, in place of keys and values", OPT_TEXT, NULL, "Machine" }, \
	{ NODE_OPT_MACHINE_TIMEOUT, "machine-timeout", "T", "how long the program may take for an answer (5s)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_METRICS, "metrics", "FILE", "write metrics to FILE in the Prometheus text format", OPT_FILE, NULL, "Running" }, \
	{ NODE_OPT_METRICS_EVERY, "metrics-every", "T", "rewrite the metrics at this interval (1s)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_QUIET, "quiet", NULL, "do not log state changes, such as elections", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_NOTIFY, "notify-fd", "N", "write a newline to descriptor N once the node serves", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_LOCKSTEP, "lockstep", NULL, "take the time from the lines, and say when idle", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_SEED, "seed", "N", "seed of everything random (chosen; printed with --lockstep)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_LINE, "line-max", "SIZE", "the longest line that is accepted from a client (12M)", OPT_TEXT, NULL, NULL }

extern const struct opt_guess node_guesses[];

/* The defaults, and what FAULTLINE_LOCKSTEP and FAULTLINE_SEED ask for. */
void node_options_init(struct node_options *, const struct protocol *);

/* Takes the option; false: it is none of these.  What is wrong in itself ends the process with status 2. */
bool node_options_take(struct node_options *, int id, const struct opt_state *);

/* Checks them together, and draws a seed where none was given. */
void node_options_end(struct node_options *);

#endif
