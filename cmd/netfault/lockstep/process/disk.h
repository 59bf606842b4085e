/*
 * disk: the faults of a node's disk, its power failures, and the trace's record of the data that it has lost.
 *
 * Invariant: a disk's fault outlasts a restart, but the excuse for an exit does not.  Power fails only while there is no process.
 */
#ifndef NETFAULT_LOCKSTEP_PROCESS_DISK_H
#define NETFAULT_LOCKSTEP_PROCESS_DISK_H

#include "lib/format/virtual.h"
#include "cmd/netfault/lockstep/process/process.h"

struct disk {
	struct disks *disks;
	struct process *process;
	struct virtual_disk fault;      /* it outlasts a restart */
	bool had_fault;                 /* from then on, the node can get an error or lose data in any turn */
	bool had_flush_fault;
	bool saw_flush_error;           /* it has got a disk error since its flushes were first made to fail */
	uint64_t excused_until_ns;      /* this incarnation may exit before that time, because of a disk error */
	bool is_damaged;                /* an order has damaged one of its files */
	bool refuses;                   /* it has exited after that, and was not started again */
	uint64_t crashes;
	bool crashed_at_call;           /* its last crash had a trigger */
};

struct disks {
	const struct processes *all;
	struct disk *disk;              /* by process */
	const char *real_directory;     /* the canonical path of the working directory, once that is needed */
	unsigned reported_gaps;         /* see unsynced_gaps */
	bool has_lost_data;             /* a failed flush or damage has cost a node data */
	bool crash_after_flush_error;   /* a node with saw_flush_error has lost power */
	uint64_t excused_exits;
};

void disks_open(struct disks *, const struct processes *);
void disks_close(struct disks *);

/* True if the nodes need a journal of their changes to files. */
bool disk_needs_journal(const struct net_options *);
void disk_apply_fault(struct disk *, const struct fault_order *);
/* Prepares for the error of a single call.  Returns the `evicts` of its verdict. */
bool disk_expect_error(struct disk *, bool of_flush);
/* Returns a host's path as the trace has it, which must not depend on where netfault runs. */
const char *disk_relative_path(struct disks *, const char *path);
/* The node's process has got a disk error at this time of its clock. */
void disk_note_error(struct disk *, uint64_t shown_ns);
/* Call after each order for the node.  Updates the time in which the node may exit because of a disk error. */
void disk_update_excuse(struct disk *);
/* Returns true if the node's exit is a correct reaction to a disk error, and then limits the delay of its restart. */
bool disk_excuse_exit(struct disk *, int status);
/* Adds the losses that the node's journal lists to the trace. */
void disk_trace_losses(struct disk *);
/* Loses the unflushed changes of a node that has no process.  Ends the run if that fails. */
void disk_cut_power(struct disk *, bool at_call);

#endif
