/*
 * memory_limit: how much memory this process may use.
 *
 * A process shares the limit of its cgroup, and the machine's memory, with other processes.  MEMORY_SHARE_VARIABLE gives
 * its percentage of those two.  The resource limits apply to each process alone.
 *
 * netfault gives each node a part of its own limit in MEMORY_PART_VARIABLE.  That is a number of bytes, because a percentage
 * would also apply to a cgroup that the node enters alone.
 */
#ifndef BASE_OS_MEMORY_LIMIT_H
#define BASE_OS_MEMORY_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

#define MEMORY_SHARE_VARIABLE "FAULTLINE_MEMORY_SHARE"
#define MEMORY_PART_VARIABLE "FAULTLINE_MEMORY_PART"

struct memory_limit {
	uint64_t bytes;                 /* UINT64_MAX: no limit is known */
	const char *source;             /* for messages, such as "the cgroup" or "ulimit -d" */
	bool counts_mappings;           /* it counts mapped pages even if they are unused, and counts no file in memory */
};

/* The lowest of all limits.  Call it early: the address space that the process has mapped by then is subtracted. */
struct memory_limit memory_limit(void);
/* The same without the resource limits: what the process shares with its children.  An invalid variable is a usage error. */
struct memory_limit memory_limit_with_children(void);

/*
 * The lowest limit of this process' cgroup and of its visible ancestors, in version 1 or 2; UINT64_MAX if there is none.
 * `root` precedes each absolute path, and is "" except in tests.
 */
uint64_t memory_limit_of_cgroup(const char *root);

#endif
