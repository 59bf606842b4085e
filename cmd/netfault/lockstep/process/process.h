/*
 * process: starts and ends the processes of nodes and clients.  A struct process outlasts its incarnations.
 *
 * The nodes come first, then the clients.  The modules above keep their own state in arrays with the same index.
 *
 * Invariant: the end is up exactly while `pid` is not 0.
 */
#ifndef NETFAULT_LOCKSTEP_PROCESS_PROCESS_H
#define NETFAULT_LOCKSTEP_PROCESS_PROCESS_H

#include "lib/format/inodes.h"
#include "cmd/netfault/cluster/cluster.h"
#include "cmd/netfault/lockstep/process/clock.h"
#include "cmd/netfault/lockstep/process/pipe.h"
#include "cmd/netfault/sandbox/isolation.h"

enum { PROCESS_SLICE_NS = 1000000 };    /* the longest turn of a program under simtime that never waits */

struct process {
	struct processes *all;
	struct run *run;
	struct router_end *end;
	struct member *member;
	size_t index;
	const char *journal;            /* the directory that records its changes to files; or nullptr */
	pid_t pid;
	uint64_t starts;
	bool unconfirmed;               /* its simtime has not sent NOTICE_STARTED yet */
	bool paused;                    /* a host still gets turns, for its network */
	bool killed;                    /* down with the power on; after a kill, a host's simtime stays alive */
	struct pipes pipes;
	struct process_time time;
};

struct processes {
	struct run *run;
	struct cluster *cluster;
	const char *directory;          /* where they run; nullptr: here */
	const char *root;               /* with --hosts: the scratch directory as they see it; else nullptr */
	struct inodes *inodes;          /* under simtime; else nullptr */
	struct process *process;
	size_t count, nodes;
};

/* Call before cluster_open, because the trace may be in the directory that this creates. */
void processes_open(struct processes *, struct run *, struct cluster *);
void processes_close(struct processes *);
/* Registers the next node or client of the options.  Its end needs only `ops`. */
struct process *processes_register(struct processes *, struct router_end *, bool nodes_need_journal);
/* Returns the pipe on which all simtimes send their notices, or -1 before the first one has started. */
int processes_notice_fd(void);

/* Returns 0 or an errno value.  The process then waits for its first turn. */
[[nodiscard]]
int process_launch(struct process *);
bool process_has_exited(const struct process *);
/* The same, but waits a moment, for a process that has closed its stdout. */
bool process_await_exit(const struct process *);
/* Kills the process and its descendants, and reads the rest of its stderr.  Returns the status of waitpid. */
int process_reap(struct process *);
/* Call after process_reap. */
void process_close(struct process *);
/* Warns if a node's unrouted output lacks its last newline. */
void process_check_last_line(const struct process *);
struct isolation_host process_host(const struct process *);

#endif
