/*
 * pipe: the descriptors of a process, and the bytes that wait on either side of them.
 *
 * A blocking read is fastest if the process replies soon.  All descriptors are polled only if it does not, or if its input
 * did not fit into the pipe.
 *
 * Invariant: a write never blocks, and new bytes never overtake those in `input`.
 */
#ifndef NETFAULT_LOCKSTEP_PROCESS_PIPE_H
#define NETFAULT_LOCKSTEP_PROCESS_PIPE_H

#include "lib/base/os/spawn.h"
#include "cmd/netfault/evidence/words.h"

enum { PIPE_OUTPUT_BYTES_MAX = 1 << 28 };       /* per turn */

struct pipes {
	int in, out, err;               /* its stdin, stdout and stderr; -1: closed */
	int talk;                       /* the socket to its simtime, or -1 */
	bool blocks;                    /* a read of `out` does */
	bool fills;                     /* it has printed enough in one turn to fill a pipe */
	struct buf input;               /* not yet written */
	struct buf output;              /* not yet routed */
	struct words words;
};

/* Takes ownership of the descriptors.  `name` precedes the lines of stderr; nullptr discards them. */
void pipes_open(struct pipes *, const struct spawned *, int talk, const char *name);
void pipes_close(struct pipes *);
/* Closes one descriptor, unless it is -1, and sets it to -1. */
void pipe_close(int *fd);

/* True if this errno of a read or write is temporary. */
bool pipe_may_retry(int why);
/* Writes the head, the line and its newline to stdin.  The part that does not fit waits in `input`. */
void pipe_put(struct pipes *, const char *head, size_t head_len, const char *line, size_t len);
/* Reads once from stdout into `output`, and returns the result of read. */
ssize_t pipe_read(struct pipes *);
void pipe_block(struct pipes *, bool);
/* Reads all that stdout has now.  Later reads do not block. */
void pipe_drain(struct pipes *);
void pipe_read_stderr(struct pipes *);
/* Waits up to one tick for any descriptor, or for `fd` unless it is -1.  Writes stdin, and reads stderr. */
void pipe_wait(struct pipes *, int fd);

#endif
