/*
 * env: the context that all modules of a node share: its options, name, clock, counters and event loop.
 *
 * node.c creates the struct and gives each module a const pointer to it.  A unit test fills in its own.
 */
#ifndef NODE_KIT_ENV_H
#define NODE_KIT_ENV_H

#include "lib/base/sharing.h"
#include "lib/node/kit/budget.h"
#include "lib/node/kit/metrics.h"
#include "lib/node/node.h"

#define TEXT(literal) ((struct wire_text){ (literal), sizeof(literal) - 1 })

/* Totals since the process started, for `status` and --metrics.  Any module may add to them. */
struct counters {
	uint64_t lines, bad_lines, not_mine, bytes_in;
	uint64_t requests, plain_writes, errors, forwarded, reads, stale_reads;
	uint64_t entries_applied, snapshots, snapshots_installed;
	uint64_t flushes, flushed_bytes, flush_ns, flush_max_ns;
	uint64_t dropped_lines, dropped_bytes, bytes_out;
	uint64_t leader_changes;
	uint64_t scrubs, damaged_files, repairs;
	uint64_t writes, ticks;         /* for lockstep: the dispatched writes, and the lines of the type `tick` */
	uint64_t rights_checksum, rights_refusals, rights_writers;      /* from the local netfault's last report */
	json_t *host_report;            /* that whole report, or nullptr */
	uint64_t strangers;             /* messages from the nodes of another cluster */
	uint64_t watches_canceled;      /* at the limit of their number or their bytes */
	struct metrics_latency latency;
	struct {
		uint64_t watch_bytes, replaced_snapshot_bytes;
		uint64_t spare_bytes;   /* see budget.h */
		uint64_t longest_line_bytes;    /* that the node can hold and pass on; 0: any */
		bool limits_replies;    /* the memory is too small for the replies to some entries */
		bool output_is_backed_up;       /* see outbox_is_backed_up */
		bool is_scarcer;        /* than disk space, so it explains any lack of room */
	} memory;                       /* present values, not totals */
};

struct node_env {
	const struct node_options *options;
	char id[WIRE_NAME_BYTES_MAX + 1];       /* the node's name; "" until --id or an init sets it */
	size_t id_len;
	uint64_t now_ns;                /* the time of the current turn, or of the input that precedes it */
	bool real_time;                 /* the event loop runs; false in lockstep (virtual time, --lockstep) */
	bool is_rejoining;              /* it has set its damaged files aside, and is not re-admitted yet */
	enum sharing output_sharing;    /* of stdout, while the event loop runs */
	struct counters *counters;

	/* The first argument of every hook and of the functions below.  Modules cannot look inside it. */
	struct node *node;
	/*
	 * Calls `work` in another thread, and then `done` in the loop's thread.  In lockstep and with --volatile, it calls
	 * both before it returns.
	 */
	void (*run_in_worker)(struct node *, void (*work)(void *), void (*done)(void *), void *arg);
	/* During a turn: requests another turn immediately after this one. */
	void (*repeat_turn)(struct node *);
	/* Outside a turn: makes the event loop start one.  Has no effect in lockstep. */
	void (*wake)(struct node *);
};

static inline void env_run_in_worker(const struct node_env *env, void (*work)(void *), void (*done)(void *), void *arg)
{
	env->run_in_worker(env->node, work, done, arg);
}

static inline void env_repeat_turn(const struct node_env *env)
{
	env->repeat_turn(env->node);
}

static inline void env_wake(const struct node_env *env)
{
	env->wake(env->node);
}

static inline bool env_is_self(const struct node_env *env, const char *name)
{
	return !strcmp(name, env->id);
}

static inline uint64_t env_budget_share(const struct node_env *env, enum budget_holder holder, uint64_t most)
{
	return budget_share(env->options, holder, env->counters->memory.spare_bytes, most);
}

/* The end of a log line about a lack of room. */
static inline const char *env_shortage(const struct node_env *env)
{
	return env->counters->memory.is_scarcer ? "its memory is full" : "its disk is full";
}

/* The longest line that the node reads.  A peer's message wraps a request, so it may be longer than a client's line. */
size_t env_line_limit(const struct node_env *);

/* A seed from --seed and the node's name, so that the nodes of a cluster choose different timeouts. */
uint64_t env_seed(const struct node_env *);
/* A seed that also depends on the current time, and so differs each time the node's directory is created. */
uint64_t env_seed_at_now(const struct node_env *);
/* A random number from 1 to WIRE_NUMBER_MAX.  In lockstep it is derived from env_seed_at_now. */
uint64_t env_random_id(const struct node_env *);

#endif
