/*
 * files: descriptors, pipes, the kernel's sockets, files and /proc.
 *
 * The kernel runs nearly all of these calls.  This module makes sure that they do not block, hides what would differ
 * from run to run, and records the changes that a crash can undo.
 *
 * Invariants:
 * - The kernel gets a call only if it will not block, or if it blocks on something outside the run.
 * - With --lose-unsynced, a change is in the journal before the kernel makes it.  A flush is there once it has completed.
 */
#ifndef SIMTIME_FILES_H
#define SIMTIME_FILES_H

#include "lib/format/virtual.h"
#include "cmd/simtime/scheduler/scheduler.h"

#include <limits.h>

/* --- descriptors.c --- */

void descriptors_after_call(const struct thread *);     /* at the next stop after its call */

/* --- message.c: the buffers and the address of a call that reads or writes, in one form for all such calls --- */

/* All pointers are the program's. */
struct message {
	struct msghdr header;           /* for other calls than sendmsg and recvmsg: only the name and msg_iovlen */
	uint64_t header_at;             /* 0: the call has no header */
	uint64_t name_len_at;           /* where a receiving call wants the length of the name */
	int flags;                      /* MSG_... */
	size_t bytes;                   /* of all pieces */
	struct iovec piece[IOV_MAX];
};

/* Reads the arguments of the thread's call.  `index` counts the messages of sendmmsg and recvmmsg.  0 or -errno. */
int message_read(struct message *, const struct thread *, unsigned index);
/* Checks the address and the control messages of a message to send.  0 or -errno. */
int message_check(const struct message *, const struct thread *);
/* Copies n bytes from or to the pieces, starting `skip` bytes into them.  False: bad address. */
bool message_get(const struct message *, const struct thread *, size_t skip, void *to, size_t n);
bool message_put(const struct message *, const struct thread *, const void *from, size_t n);

/* --- transfers.c --- */

/* Emulates a read.  `from` writes the data to the thread's memory. */
void transfer_read(struct thread *, long (*from)(struct thread *, uint64_t at, size_t n));
/* Continues a blocking write until all is written, however slow the reader is. */
void transfer_write(struct thread *, enum fd_kind);

/* --- polls.c --- */

/* Returns the ready descriptors to the thread, or a timeout.  False: the thread keeps waiting. */
bool poll_finish(struct thread *, bool timed_out);
/* Lists the descriptors that the thread waits for, at most POLLED_MAX. */
size_t polls_of(const struct thread *, struct pollfd *);

/* --- aio.c and aio_context.c: Linux AIO --- */

bool aio_is_getevents(const struct thread *);           /* is its call io_getevents or io_pgetevents? */
/* Returns events to such a call, or a timeout, or EINTR.  False: the thread keeps waiting. */
bool aio_finish_getevents(struct thread *, bool timed_out);
uint64_t aio_due(void);                                 /* the time of the next completion, or NEVER */
void aio_complete_due(void);
/* Frees the contexts of a process after its exec or exit.  Its requests still complete, but without events. */
void aio_release(const struct process *);

/* --- disk.c and disk_fault.c --- */

void disk_fault_set(const struct virtual_disk *);
/* After WAIT_DISK: makes the thread's call fail if its flush does. */
void disk_finish_flush(struct thread *);

/* --- overlap.c: see overlap.h --- */

/* Call before the handlers of each call in a crash test.  It may begin a WAIT_DISK without a result, after which they must run. */
void overlap_begin_call(struct thread *, bool has_point);
void overlap_skip_idle_time(void);      /* when no thread is runnable */
void overlap_note_interrupt(void);      /* when the tracer had to interrupt a thread */

/* --- points.c: see points.h --- */

void points_watch(uint32_t calls);
/* Call after the thread has sent data to another host. */
void points_sent(const struct thread *);
/* Call when the time of a flush has passed, before it takes effect or fails. */
void points_complete_flush(struct point *);
/* Call when a call or flush has its result.  Returns the result that the program gets. */
long points_end(struct point *, long result);

/* --- metadata.c --- */

void metadata_open(void);               /* at the start of the run */
uint64_t file_number(const char *path); /* a new file's virtual inode number; 0: the kernel's applies */

/* --- journal.c and closes.c --- */

/* Opens the journal if netfault has requested one, and then sets sim.journal and sim.realtime. */
void journal_begin(void);
/* Records the thread's `change` after its call has run. */
void journal_end(struct thread *, long result);
/* Records the closes of files that were truncated to length 0.  Call it before virtual time passes. */
void closes_check(void);

/* --- proc.c --- */

void proc_begin(struct thread *);       /* after exec, before the first call */

#endif
