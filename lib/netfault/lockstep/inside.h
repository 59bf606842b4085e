/*
 * What the files of lib/netfault/lockstep share: the run, its parties, and who calls whom.
 *
 * A party is who messages come from and go to: a node or a client, each a process, or our own stdin and stdout.  One
 * process acts at a time; all others are blocked, waiting for a line.
 *
 * Invariant: at any moment the future is in five places, each ordered: `ready` (lines that are there now), the traffic
 * (messages under way, faults), `input` (lines of stdin that have a time), the heap (what parties do next), and the end.
 */
#ifndef LOCKSTEP_INSIDE_H
#define LOCKSTEP_INSIDE_H

#include "lib/base/buf.h"
#include "lib/format/inodes.h"
#include "lib/format/virtual.h"
#include "lib/netfault/lockstep/observers/census.h"
#include "lib/netfault/lockstep/observers/crash_points.h"
#include "lib/netfault/lockstep/lockstep.h"
#include "lib/netfault/lockstep/readiness.h"
#include "lib/netfault/cluster/cluster.h"
#include "lib/netfault/cluster/exits.h"
#include "lib/netfault/evidence/words.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

enum {
	LOCKSTEP_TICK_MS = 100,                 /* of real time: how often a wait is looked at */
	LOCKSTEP_SILENT_MS = 30000,             /* of real time, for a turn that uses no CPU time */
	LOCKSTEP_GRACE_MS = 2000,               /* of real time: between SIGTERM and SIGKILL */
	LOCKSTEP_TURN_BYTES_MAX = 1 << 28,      /* that a process prints before it says idle */
	LOCKSTEP_INPUT_BYTES_MAX = 1 << 30,     /* of stdin */
	LOCKSTEP_STILL_MAX = 1 << 22,           /* events in a row at one time */
	LOCKSTEP_SLICE_NS = 1000000,            /* a program under `virtual` that never waits runs so long at once */
};

/* A clock that is not right: it shows from + offset + drift * (t - from) at time t. */
struct clock { uint64_t from_ns; int64_t offset_ns; double drift; };

/* What a process has done since it last waited. */
struct spin {
	bool busy, asked;               /* it has had a turn; it has input, and has printed nothing since */
	uint64_t from_ns, excused_ns, used_ms;  /* CPU time: at the first sample; justified by progress; the rest */
	uint64_t polled_ns;             /* virtual time since its last long wait */
};

struct party {
	struct router_end end;          /* first: the router knows a party by it; up: there is a process */
	struct lockstep *l;
	struct member *member;

	/* The process. */
	pid_t pid;                      /* 0: there is none */
	int in, out, err;               /* -1: closed */
	bool blocks;                    /* a read of `out` */
	int talk;                       /* under `virtual`: the socket; else -1 */
	uint64_t starts;                /* processes so far */
	uint64_t crashes;
	bool crashed_at_call;           /* its last crash had a trigger */
	bool unconfirmed;               /* its simtime has not sent NOTICE_STARTED yet */
	struct buf input;               /* handed over, and not in its pipe yet */
	struct buf output;              /* printed, and not routed yet */
	size_t line, seen;              /* of the output: where its last line begins; no newline in what is before */
	size_t turn_end, turn_next;     /* of the output: lines of this turn, idle left out; what is behind idle */
	struct words words;             /* its stderr */
	uint64_t requests;              /* of a client, so far */
	bool cut_short;                 /* it had as many as it may: its input has ended */
	bool told_late;                 /* that it prints when it is not its turn */
	bool exchanged_data;            /* with another node, if the run has a census */
	const char *journal;            /* for --lose-unsynced or disk faults: a directory */
	struct virtual_disk disk;       /* its fault, which outlasts a restart */
	bool had_disk_fault;            /* from then on, it can get an error or lose data at any turn */
	bool had_flush_fault;
	bool saw_flush_error;           /* it has got a disk error since its flushes were first made to fail */
	uint64_t excused_until_ns;      /* this process may exit before that time, because of a disk error */

	/* Time. */
	struct clock clock;             /* under `virtual`: the monotonic clock */
	struct buf past_clocks;         /* a struct clock for each earlier setting, if the node has a journal */
	int64_t step_ns;                /* under `virtual`: how far the wall clock is ahead of `clock` */
	uint64_t shown_ns;              /* by its clock, when it acted last: it never goes back */
	uint64_t wake_shown_ns;         /* when it wants to be woken, by its clock */
	bool has_postponed;             /* its last `idle` has reported output that waits for the wake-up */
	uint64_t busy_ns;               /* it has got as far as that; its output is sent then */
	bool speaks;                    /* its output waits for that time */
	bool at_point;                  /* and so does a fault, for which it has stopped at a call */
	bool paused;                    /* a host still gets turns, for its network */
	bool killed;                    /* down with the power on; after a kill, a host's simtime stays alive */
	bool kill_due;                  /* the next turn is VIRTUAL_KILL */
	bool polls;                     /* simtime has stretched its wait */
	size_t unannounced;             /* bytes in its stdin that the next `go` announces */
	bool fills;                     /* it has printed enough in one turn to fill its pipe */
	struct spin spin;
	struct buf held;                /* records of lines that came while it was paused or busy */
	uint64_t due_ns, number;        /* in the heap */
	size_t place;                   /* in the heap */
	uint64_t restart_ns;            /* --restart: it is started then; FAULT_NEVER */
};

/* A line of stdin. */
struct input_line { uint64_t at_ns; size_t number, start, len; };

/* stdin, read once for all runs. */
struct input {
	struct buf text;
	struct input_line *line;        /* in the order they are sent in */
	size_t count;
};

struct lockstep {
	struct run run;
	struct cluster cluster;
	const struct net_options *options;
	const struct input *input;
	size_t input_next;
	const char *directory;          /* where processes run; NULL: here */
	const char *real_directory;     /* its canonical path, once that is needed */
	struct inodes *inodes;          /* under `virtual`; else NULL */

	uint64_t still;                 /* events at this very time so far */
	uint64_t longest_ms;            /* the CPU time of the longest computation that ended */
	bool hinted;
	bool damaged;                   /* a failed flush has cost a node data */
	unsigned reported_gaps;         /* see unsynced_gaps */
	struct party *party;            /* the nodes, then the clients */
	size_t parties, nodes, clients_left;
	struct party own;
	struct party **heap;            /* all parties; the first acts next */
	uint64_t numbers;
	struct buf ready;               /* records of lines that have arrived now */

	struct census census;
	struct crash_points points;
	struct readiness readiness;
	uint64_t until_ns;              /* --until on the run's clock, or see readiness.h; FAULT_NEVER: none */
	uint64_t drain_ns;              /* when answers are waited for no longer; FAULT_NEVER: not yet */
	struct buf print;               /* for stdout */
	int broken;                     /* errno of a write of it that failed */
	uint64_t *asked_at;             /* of a replay: when faults were asked for by messages */
	size_t asked_count, asked_next, ordered;
	struct buf line;                /* being made, for a process */
	struct buf taken;               /* a line that its party holds no longer */
	struct buf without;             /* a line without the time that it came with */
};

/* --- run.c --- */

/* Does the periodic work, if a tick of real time has passed. */
void run_tick(struct lockstep *);

/* --- twice.c --- */

/* Compares the traces of two runs, and prints the first difference. */
bool twice_same(const char *first, const char *second);

/* --- judge.c --- */

/* Sends stdout to a file.  Returns a descriptor of the former stdout. */
int judge_capture(void);
/* Restores stdout, prints the file, and moves it into the run's directory. */
void judge_end_capture(int own);
/* What ran in the scratch directory is judged, and kept, by whom the options name; the exit status. */
enum exit_status judge_all(const struct net_options *, const struct input *, enum exit_status);

/* --- judge_paths.c --- */

/* Returns the judge's command for the run's directory, with the caller's programs at paths that work from there. */
const char *judge_paths(const char *command, const char *directory);

/* --- replay.c --- */

/* Once the names of nodes are known. */
void replay_open(struct lockstep *);
/* Do faults of that time wait for a message that asks for them? */
bool replay_waits(struct lockstep *, uint64_t at_ns);
/* The id of the fault of this time and kind that the trace has; false: it has none, or no further one.  The router's call. */
bool replay_order(void *owner, enum fault_kind, uint64_t *id);

/* --- signals.c --- */

/* A tick of real time, and signals that ask to end, interrupt what blocks. */
void signals_begin(void);
void signals_end(void);                 /* stops the ticks, and dies of a signal that came */
/* The first that came; 0. */
int signals_came(void);
/* Another one, half a second after the first or later: what is left is not to be waited for. */
bool signals_again(void);
/* As if it had come. */
void signals_take(int sig);
/* Ticks so far. */
unsigned signals_ticks(void);

/* --- input.c --- */

/* Hosts have no input, so stdin is not read for them. */
void input_read(struct input *, const struct net_options *);
void input_release(struct input *);

/* --- isolation.c --- */

#define ISOLATION_RUN "/run/netfault/run"       /* the working directory, as hosts in namespaces see it */

/* Call this before each start of a host.  Returns the path of the scratch directory as hosts see it. */
const char *isolation_open(struct party *);
const char *isolation_path(const char *scratch);        /* a host's PATH, for that path of the directory */
void isolation_enter(void *party);      /* in the host's new process, which exits on failure */
/* Calls party_lose_unsynced with the party's mounts, and returns its result.  Empties a host's /run and /dev/shm. */
int isolation_power_cut(struct party *);

/* --- disk.c --- */

/* True if the nodes need a journal of their changes to files. */
bool disk_needs_journal(const struct net_options *);
void disk_apply_fault(struct party *, const struct fault_order *);
/* Prepares for the error of a single call.  Returns the `evicts` of its verdict. */
bool disk_expect_error(struct party *, bool of_flush);
/* Returns a host's path as the trace has it, which must not depend on where netfault runs. */
const char *disk_relative_path(struct lockstep *, const char *path);
/* The node's process has got a disk error at this time of its clock. */
void disk_note_error(struct party *, uint64_t shown_ns);
/* Call after each order for the node.  Updates the time in which the node may exit because of a disk error. */
void disk_update_excuse(struct party *);
/* Returns true if the node's exit is a correct reaction to a disk error, and then limits the delay of its restart. */
bool disk_excuse_exit(struct party *, int status);
/* Adds the losses that the node's journal lists to the trace. */
void disk_trace_losses(struct party *);
/* Call before a power failure. */
void disk_warn_of_gaps(struct party *);

/* --- process.c --- */

/* Returns the program's file in this PATH, valid until scratch_remove, or NULL with errno set as by execvp. */
const char *process_find(const char *program, const char *path);
/* 0, or errno.  The process waits for its first line. */
__attribute__((warn_unused_result))
int process_start(struct party *);
/* Has it ended?  Waits a moment where it is about to. */
bool process_gone(const struct party *, bool about_to);
/* Ended by SIGKILL, or by itself before: how, as waitpid has it.  Its pipes are closed, its last words told. */
int process_bury(struct party *);
/* A node whose last line lacks the newline is told. */
void process_look_at_last(struct lockstep *);
/* The end of the run: SIGTERM, then SIGKILL. */
void process_end_all(struct lockstep *);
/* Kills those of a run at once, whatever state it is in: for the end of our own process. */
void process_kill_all(struct lockstep *);
/* What its stderr has now. */
void process_words(struct party *);

/* --- notices.c --- */

/* Returns NOTICE_ENV for the party's next simtime.  The new process calls notices_inherit before its exec. */
char *notices_variable(struct party *);
void notices_inherit(void);
/* Call this after the party's process has ended.  Ends the run if a simtime has failed. */
void notices_collect(struct party *, int status);
/* Handles the notices that have arrived from all parties. */
void notices_read(struct lockstep *);

/* --- spin.c --- */

/* After a turn that began at `from_ns` on the party's clock. */
void spin_idle(struct party *, uint64_t from_ns, bool got_line);
void spin_sample(struct lockstep *);    /* at each tick; may end the run */
void spin_probe(struct lockstep *);     /* between turns: does a process of a slow run still use CPU time? */
void spin_fail(struct party *);         /* ends the run with a verdict */

/* --- freeze.c --- */

/* At --until, all processes stand still, for debuggers, until they have been ended or we are. */
void lockstep_freeze(struct lockstep *);
bool lockstep_was_frozen(void);

/* --- pipe.c --- */

/* True if this errno of a read or write is temporary. */
bool pipe_may_retry(int why);
/* A line, with a newline behind it, to its stdin as far as it goes; what does not, waits in p->input. */
void pipe_put(struct party *, const char *head, size_t head_len, const char *line, size_t len);
/* More of its stdout, into p->output: bytes, 0 at its end, -1 and errno. */
ssize_t pipe_read(struct party *);
void pipe_block(struct party *, bool);
/* All that is there of it now; it does not block any more. */
void pipe_drain(struct party *);
/* Waits for whatever comes first, writing its stdin and reading its stderr: `fd` is what else may be readable, or -1. */
void pipe_any(struct party *, int fd);

/* --- turn.c --- */

/*
 * A turn of a process: it is handed a line (NULL: a wake-up), and waited for until it is idle.  False: it has ended, or
 * is to be ended.  Its output is in p->output up to p->turn_end, its times are set.
 */
bool turn(struct party *, const char *line, size_t len);
/* Leaves a host's delayed acknowledgment for its next turn.  Returns false for any other line. */
bool turn_later(struct party *, const char *line, size_t len);
/* The lines of this turn have been routed. */
void turn_done(struct party *);
/* For a program under `virtual`: the time until which nothing can reach it, by the network's clock. */
uint64_t run_until(const struct lockstep *);

/* --- party.c --- */

/* It starts, with its init or its first wake-up.  False: it could not, and the run is over. */
bool party_start(struct party *);
int party_lose_unsynced(struct party *);        /* by its journal; returns 0 or an errno value */
/* A line is there for it: now, or as soon as it can take it. */
void party_take(struct party *, const char *line, size_t len);
/* What it has to do next is due. */
void party_due(struct party *);
/* What happens to it by faults, and why it cannot as a client asks: the router's calls. */
void party_apply_fault(struct router_end *, const struct fault_order *);
const char *party_refuse(struct router_end *, enum fault_kind);

/* --- clock.c --- */

uint64_t clock_shows(const struct clock *, uint64_t at_ns);
/* The first time at which it shows that. */
uint64_t clock_when(const struct clock *, uint64_t shown_ns);
/* Converts an earlier time of the node's clock, with the setting that the clock had then. */
uint64_t clock_past_time(const struct party *, uint64_t shown_ns);
/* Applies a skew to the party's clocks.  Returns true if that steps the wall clock of a program under simtime. */
bool clock_skew(struct party *, int64_t offset_ns, double drift);

/* --- heap.c --- */

void heap_set(struct lockstep *, struct party *, uint64_t due_ns);

/* --- post.c --- */

/* Whole lines that a party printed.  A client that asks for more than it may gets the end of its input. */
void post_lines(struct party *, const char *lines, size_t len);
/* A line for a party, which waits in l->ready, or is printed: the router's call. */
enum router_loss post_put(struct router_end *to, struct router_end *from, const char *line, size_t len);
/* The first of l->ready. */
void post_ready(struct lockstep *);
void post_flush(struct lockstep *);

#endif
