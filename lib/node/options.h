/*
 * options: the command line that every node has, whichever protocol it runs.
 */
#ifndef NODE_OPTIONS_H
#define NODE_OPTIONS_H

#include "lib/base/cli/opt.h"
#include "lib/base/cli/start.h"
#include "lib/node/node.h"

enum node_option {
	NODE_OPT_ID = 256, NODE_OPT_NODES, NODE_OPT_JOIN, NODE_OPT_DATA, NODE_OPT_VOLATILE, NODE_OPT_SEGMENT,
	NODE_OPT_SNAPSHOT, NODE_OPT_ELECTION, NODE_OPT_HEARTBEAT, NODE_OPT_REQUEST, NODE_OPT_LEASE, NODE_OPT_LOCKSTEP,
	NODE_OPT_SEED, NODE_OPT_MACHINE, NODE_OPT_MACHINE_TIMEOUT, NODE_OPT_METRICS, NODE_OPT_METRICS_EVERY,
	NODE_OPT_NOTIFY, NODE_OPT_LINE, NODE_OPT_RESTORE, NODE_OPT_ANEW, NODE_OPT_WAIT, NODE_OPT_QUIET, NODE_OPT_NO_BATCH,
	NODE_OPT_SALVAGE, NODE_OPT_SALVAGE_LOSS, NODE_OPT_MEMORY, NODE_OPT_PRIORITY, NODE_OPT_CANONICAL, NODE_OPT_MAJORITY,
	NODE_OPT_OWN,                   /* a protocol's own options have numbers from here on */
};

/* For the tool's option table, first of all. */
#define NODE_OPTIONS(suffix) \
	{ NODE_OPT_ID, "id", "NAME", "set this node's name (default: from init)", OPT_TEXT, NULL, "Cluster" }, \
	{ NODE_OPT_NODES, "nodes", "LIST", \
	  "set the initial members, as n1,n2,n3 (default: from the directory or init)", OPT_LIST, NULL, NULL }, \
	{ NODE_OPT_JOIN, "join", NULL, "start outside the cluster, and wait for 'kv join'", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_WAIT, "wait-for-all", NULL, \
	  "start a new cluster only with all initial members (the default)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_MAJORITY, "start-with-majority", NULL, \
	  "start a new Raft cluster without absent members, even if they may hold data", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_PRIORITY, "priority", "N", \
	  "make the healthy voter with the highest N the leader (default 0)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_ELECTION, "election-timeout", "MIN-MAX", \
	  "start an election after this long without a leader (default 150ms-300ms)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_HEARTBEAT, "heartbeat", "T", "send heartbeats at this interval (default MIN/3)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_REQUEST, "request-timeout", "T", \
	  "fail a request that has waited for T (default 4s, plus the timeout of a --machine)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_LEASE, "lease-reads", NULL, \
	  "serve reads under a leader lease, which relies on the clocks", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_DATA, "data", "DIR", \
	  "store the log and snapshots in DIR (default ID." suffix ")", OPT_DIRECTORY, NULL, "Storage" }, \
	{ NODE_OPT_RESTORE, "restore", "FILE", "create a new cluster from a backup file or pipe", OPT_FILE, NULL, NULL }, \
	{ NODE_OPT_ANEW, "new-cluster-may-lose-writes", NULL, \
	  "recover from a lost majority: make this node a cluster of one, and exit", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_SALVAGE, "salvage", NULL, \
	  "write a backup from the damaged directories of a stopped cluster to stdout", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_SALVAGE_LOSS, "salvage-may-lose-writes", NULL, \
	  "salvage even if acknowledged writes may be missing", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_VOLATILE, "volatile", NULL, "keep all state in memory, and lose it on exit", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_MEMORY, "memory", "SIZE", \
	  "refuse growth before the node uses SIZE (default: the limit of the process)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_SNAPSHOT, "snapshot-every", "N|SIZE", \
	  "take a snapshot every N commands, or every SIZE of log growth (default 16M)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_SEGMENT, "segment-size", "SIZE", "set the size of each log file (default 8M)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_NO_BATCH, "no-batch", NULL, \
	  "log one command per entry, for scripts that read the log; set it on every node", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_MACHINE, "machine", "COMMAND", \
	  "replicate this program instead of the key-value store", OPT_TEXT, NULL, "State machine" }, \
	{ NODE_OPT_MACHINE_TIMEOUT, "machine-timeout", "T", \
	  "wait up to T for each reply of the program (default 5s)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_METRICS, "metrics", "FILE", \
	  "write metrics to FILE in the Prometheus text format", OPT_FILE, NULL, "Operation" }, \
	{ NODE_OPT_METRICS_EVERY, "metrics-every", "T", \
	  "rewrite the metrics at this interval (default 1s)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_QUIET, "quiet", NULL, "do not log state changes, such as elections", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_NOTIFY, "notify-fd", "N", "write a newline to file descriptor N when ready", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_LOCKSTEP, "lockstep", NULL, "use virtual time supplied by netfault", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_SEED, "seed", "N", \
	  "seed all random choices (default: a random seed, logged with --lockstep)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_LINE, "line-max", "SIZE", "accept client lines of up to SIZE (default 12M)", OPT_TEXT, NULL, NULL }, \
	{ NODE_OPT_CANONICAL, "canonical-options", NULL, \
	  "print the options with their full names, one per line, and exit", OPT_TEXT, NULL, NULL }

/* For the tool's -h. */
#define NODE_BRIEF(tool, protocol) { \
	.summary = "Run one node of a key-value store that is replicated with " protocol ".\n" \
		   "To crash a node, see 'kv help net'.  To add nodes, see 'kv help join'.", \
	.examples = START_NODES("3", tool) "\n" \
		    START_EXPORT "; kv put greeting hello; kv get greeting\n" \
		    "echo '{\"src\":\"c1\",\"dest\":\"n1\",\"body\":{\"type\":\"status\",\"msg_id\":1}}' | \\\n" \
		    tool " --id n1 --nodes n1 --volatile  # one node, without netfault", \
	.options = "id nodes join data volatile machine metrics", \
}

extern const struct opt_guess node_guesses[];

/* Takes the directories of --salvage.  Any other operand is a usage error. */
void node_options_take_operands(struct node_options *, char **operands, int count);

/* The defaults, and what FAULTLINE_LOCKSTEP and FAULTLINE_SEED ask for. */
void node_options_init(struct node_options *, const struct protocol *);

/* Takes the option; false: it is none of these.  What is wrong in itself ends the process with status 2. */
bool node_options_take(struct node_options *, int id, const struct opt_state *);

/* Checks them together, and draws a seed where none was given.  With --canonical-options, it prints them and exits instead. */
void node_options_end(struct node_options *);

#endif
