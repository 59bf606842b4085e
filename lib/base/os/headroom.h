/*
 * headroom: keeps all processes of a host within the memory limit of their cgroup.
 *
 * The *headroom* is the limit, less the memory that the kernel cannot reclaim, less the node's *claim*.  The claim is the
 * memory that the node may need at any time, but does not hold now.  Each process refuses to grow for a client unless a
 * margin of the headroom remains.  Peers and operators are never refused, and use that margin.  Memory is *exhausted* when clients
 * that were admitted earlier have grown into most of the claim too.
 *
 * The kernel counts the memory, so the processes keep no common accounts.  They share only the claim, in a file in memory.
 * faultline-host sets HEADROOM_VARIABLE to request that file.  netfault creates it, and sets the variable to its path.  Without
 * the variable, the headroom is unlimited, because another node would not maintain its claim.  netfault also sets
 * FAULTLINE_CGROUP_MIB to the limit, for the host's scripts.
 */
#ifndef BASE_OS_HEADROOM_H
#define BASE_OS_HEADROOM_H

#include "lib/base/sharing.h"

#include <stddef.h>
#include <stdint.h>

#define HEADROOM_VARIABLE "FAULTLINE_MEMORY_CLAIM"
#define HEADROOM_UNLIMITED (INT64_MAX / 4)
/* The reason and the remedy, for a refusal. */
#define HEADROOM_TEXT "the host is near its memory limit; close idle connections, delete keys or raise the limit"

/* Each use leaves a larger margin than the one before it.  So connections are refused first, and writes last. */
enum headroom_use { HEADROOM_DATA, HEADROOM_COMMAND, HEADROOM_CONNECTION };

/* Creates the file with this claim, and opens it for this process and its children.  It needs the variable and a cgroup's limit. */
void headroom_create(uint64_t claim_bytes);
/* Opens the file that the variable names, if any.  Only the node may change the claim. */
void headroom_open(bool is_node);
bool headroom_is_limited(void);

/* Measures the bytes that this use may still take.  The result is negative within its margin. */
int64_t headroom_measure(enum headroom_use);
/* The same, before growing by these bytes.  It measures only after some growth or time, so it may be called often. */
int64_t headroom_estimate(enum headroom_use, size_t bytes);

static inline bool headroom_admits(enum headroom_use use, size_t bytes)
{
	return headroom_estimate(use, bytes) >= (int64_t)bytes;
}

/* Scales an amount that clients get even without headroom, so that it fits a small limit's margins once memory is exhausted. */
size_t headroom_assured(size_t usual);

/* Call after freeing small blocks.  The kernel counts them until malloc returns them, which this eventually causes. */
void headroom_note_freed(size_t bytes);

/*
 * Call before reading from a client.  True if its connection must be closed instead, because memory is exhausted.  Thousands
 * of idle connections can together exceed any margin, and the cgroup counts their unread output even after they are closed.
 */
bool headroom_sheds(int fd);
/*
 * Call before a write to a client's socket, or to a socket that relays a client.  The cgroup counts unread bytes, so a socket
 * buffers only a few KiB while memory is short, or may be.  Afterwards it buffers `usual_bytes` again.  The write fails
 * if the connection is shed.
 */
void headroom_fit_socket(int fd, size_t write_bytes, int usual_bytes, bool *is_narrowed);
/* Like write_shared, after headroom_fit_socket.  When little headroom is left, it leaves at most about 2 KiB in the kernel. */
size_t headroom_write_some(int fd, enum sharing, const char *bytes, size_t len);

/* The claim is the difference of these two. */
struct headroom_claim { uint64_t needed_bytes, held_bytes; };

/* These need a limited headroom. */
struct headroom_claim headroom_get_claim(void);
void headroom_set_claim(struct headroom_claim);
/* The anonymous memory of this process, which must be the node. */
uint64_t headroom_resident_bytes(void);

#endif
