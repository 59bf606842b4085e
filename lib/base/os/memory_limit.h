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

#include <stdint.h>
#include <stdio.h>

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
 * The lowest limit of this process' cgroup and of its ancestors; UINT64_MAX if there is none.  Version 2 hides the
 * ancestors above a cgroup namespace.
 * `root` precedes each absolute path, and is "" except in tests.
 */
uint64_t memory_limit_of_cgroup(const char *root);

/* The open files of the cgroup that has this limit. */
struct memory_gauge {
	uint64_t limit;
	FILE *usage, *stat;
	FILE *kernel, *sockets;         /* only in version 1 */
	const char *const *cache_fields;
};

/* Returns false if there is no limit, or if the usage is not readable. */
bool memory_gauge_open(struct memory_gauge *, const char *root);
void memory_gauge_close(struct memory_gauge *);

/*
 * The bytes in use, including the kernel's, without the caches that the kernel can reclaim.  Version 1 does not tell a cache of
 * directory entries from the buffers of sockets.  There, the kernel's memory counts only as far as small buffers explain it.
 */
struct memory_usage {
	uint64_t bytes;
	uint64_t unexplained_bytes;     /* the rest of the kernel's memory */
};

/* Its only system call is pread. */
struct memory_usage memory_gauge_read(const struct memory_gauge *);

#endif
