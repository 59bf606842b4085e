/*
 * calls: what netfault remembers of one host's file calls: each process's last call, the files with unflushed writes, and
 * the flushes in progress.
 */
#ifndef POINTS_CALLS_H
#define POINTS_CALLS_H

#include "lib/format/call_report.h"

enum {
	CALLS_PROCESSES_MAX = 32,       /* further processes take the places of earlier ones */
	CALLS_UNFLUSHED_MAX = 1024,     /* the files that were written last */
	CALL_TEXT_BYTES = 300,
};

/* A call as it starts.  A path is relative if it is in the run's directory. */
struct file_call {
	uint64_t id, at_ns;             /* at_ns: on the clock of plans */
	enum fault_call type;
	size_t node;
	int process;
	const char *path;               /* empty for sync; of a send: the unflushed file that was written last */
	const char *new_path;           /* of a rename; otherwise empty */
	bool spans_pages;
	bool flushes_writes;            /* it is a flush of a file that has unflushed writes */
	struct point_kind *kind;        /* or nullptr */
	const struct call_caller *caller;       /* of a call that can stall; otherwise nullptr */
};

/* sync has no way to report an error. */
static inline bool call_can_fail(const struct file_call *c)
{
	return c->type != FAULT_CALL_SEND && *c->path;
}

struct past_call {
	uint64_t id;                    /* 0: there is none */
	int process;
	const struct point_kind *kind;  /* or nullptr */
	char text[CALL_TEXT_BYTES];     /* such as "rename new to snapshot" */
};

/* A write or a flush. */
struct file_use { char *path; uint64_t id, at_ns; };
struct file_uses { struct file_use *use; size_t count, room; };

/* All zero: the host has made no call. */
struct host_calls {
	struct past_call last[CALLS_PROCESSES_MAX];
	size_t latest;                  /* in `last` */
	uint64_t last_ns[FAULT_CALLS];  /* of each type */
	bool has_sent;                  /* since its last file call */
	struct file_uses unflushed;     /* the last write to each file, the oldest first */
	struct file_uses flushing;
};

struct point_text { char s[3 * CALL_TEXT_BYTES]; };

/* Returns the process's last file call, or the host's if the process has made none. */
const struct past_call *calls_previous(const struct host_calls *, const struct file_call *);
/*
 * Returns a text such as "after unlink snapshot, before rename new to snapshot", or with "instead of" if the call `fails`.
 * The call must not have been added yet.
 */
struct point_text calls_describe(const struct host_calls *, const struct file_call *, enum fault_moment, bool fails);
/* Returns a text such as "before pwrite64 log, in thread 4194306 (writer) of process 4194305". */
struct point_text calls_describe_stall(const struct file_call *, enum fault_moment);
void calls_add(struct host_calls *, const struct file_call *);

bool calls_is_unflushed(const struct host_calls *, const char *path);
/* Returns the flush in progress with this id, or nullptr. */
const struct file_use *calls_find_flush(const struct host_calls *, uint64_t id);
void calls_end_flush(struct host_calls *, const struct file_use *, bool has_succeeded);

/* Call when the host's processes have ended, and so have their flushes.  The unflushed writes remain. */
void calls_forget_processes(struct host_calls *);
/* Forgets everything, as a power failure does. */
void calls_release(struct host_calls *);

#endif
