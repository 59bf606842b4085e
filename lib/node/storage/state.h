/* state: the private fields of storage.  See storage.h. */
#ifndef NODE_STORAGE_STATE_H
#define NODE_STORAGE_STATE_H

#include "lib/node/storage/command_counts.h"
#include "lib/node/storage/log.h"
#include "lib/node/storage/storage.h"

/* The commands of consecutive entries that were read back from the disk. */
struct window {
	uint64_t first;
	size_t count;
	struct wire_text *command;      /* a ring, by index; the texts point into `bytes` */
	struct buf bytes;
};

/* How far the log reaches, in entries and in records. */
struct extent {
	uint64_t index;
	uint64_t records;
	uint32_t state_segment;         /* in which the last repetition of the node's state begins, or 0 */
};

enum job { JOB_NONE, JOB_FLUSH, JOB_PREPARE };

struct scrubber {
	bool is_running;                /* a pass has started */
	bool is_reading;                /* the worker reads a slice */
	bool restarts, hurries;         /* after a request */
	uint64_t started_ns, due_ns;
};

struct storage {
	const struct node_env *env;
	const struct storage_hooks *hooks;
	struct store *store;            /* nullptr while the directory is closed */
	struct log log;                 /* the cached commands, and the positions of the others */
	struct window window;
	struct command_counts commands;
	uint64_t saved_records;

	struct extent appended;
	struct extent flushing;         /* `appended` when the running flush started */
	struct extent durable;          /* `flushing` when the last flush finished */
	bool segment_started;           /* the hook of that name is due */

	enum job job;                   /* of the worker thread */
	enum job last_job;
	uint64_t job_started_ns;
	int job_result;                 /* the worker writes these two */
	struct store_report job_report;
	uint64_t last_flush_ns;         /* how long the last flush took */
	uint64_t verify_due_ns;         /* when the directory is checked next */
	bool deleting;                  /* another worker thread frees the blocks of a deleted file */
	uint64_t deletion_started_ns;   /* of its running step */
	struct scrubber scrubber;
	uint64_t unreadable;            /* of storage_unreadable_index */
};

/* Calls the hook segment_started, and returns the position of its records.  They may start another segment. */
struct store_pos storage_append_state(struct storage *);
void scrubber_turn(struct storage *);
/* Calls the hook damage_found, unless the segment is being replaced already. */
void storage_report_damage(struct storage *, const struct store_damage *);

static inline uint64_t storage_backlog_limit(const struct storage *s)
{
	return env_budget_share(s->env, BUDGET_BACKLOG, NODE_BACKLOG_BYTES);
}

#endif
