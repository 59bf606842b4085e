/*
 * inside: the runtime's one structure, and what its files offer each other.
 *
 * A turn: lines are taken (input), what clients asked for is proposed, confirmed or forwarded (request, read,
 * forward), the protocol's effects happen as it gives them (effects, apply), then a flush begins if none is under way and
 * there is something to flush (disk), and what may leave leaves (output).
 *
 * Invariants: at most one flush is under way.  A line in `held` was made after the flush under way began, one in
 * `holding` before, and neither leaves before the flush that covers it ended well.
 */
#ifndef NODE_INSIDE_H
#define NODE_INSIDE_H

#include "lib/base/buf.h"
#include "lib/base/line.h"
#include "lib/node/requests/backup.h"
#include "lib/node/apply/checksum.h"
#include "lib/node/consensus/identity.h"
#include "lib/node/requests/lease.h"
#include "lib/node/storage/log.h"
#include "lib/node/machine.h"
#include "lib/node/monitor.h"
#include "lib/node/node.h"
#include "lib/node/protocol.h"
#include "lib/node/kit/queue.h"
#include "lib/node/consensus/timers.h"
#include "lib/node/apply/snapshot.h"
#include "lib/node/space/space.h"
#include "lib/node/consensus/upgrade.h"

#include <uv.h>

enum { WRITERS = 256 };         /* slots of last_write; clients that share one wait for each other's writes */

/* A batch of reads: waits for its confirmation, then for its index to be applied. */
struct read_batch {
	enum { READ_ASK, READ_ASKED, READ_FORWARDED, READ_CONFIRMED } state;
	uint64_t token;                 /* the protocol's batch, or the number of a forwarded read_index */
	uint64_t index;                 /* CONFIRMED: to be applied first */
	uint64_t after;                 /* so are the writes that its clients sent before */
	uint64_t senders[WRITERS / 64]; /* a bit a slot of `last_write` */
	uint64_t first;                 /* the number of its first forwarded read_index, or 0 */
	uint64_t asked_ns;
	size_t count;                   /* requests in `reads` that are of it */
};

/* The requests or the answers that a turn collects for one process of another node. */
struct forward_line {
	struct buf items;
	char to[WIRE_NAME_BYTES_MAX + 1];
	uint64_t process;               /* the one that asks, or 0 */
};

struct counters {
	uint64_t lines, bad_lines, not_mine, requests, errors, forwarded, entries_applied, reads, stale_reads;
	uint64_t flushes, flushed_bytes, dropped_lines, dropped_bytes, snapshots, snapshots_installed, leader_changes;
	uint64_t bytes_in, bytes_out, flush_ns, flush_max_ns;
};

/* While much is read; upto: the last entry of what was there at the start, once that is known. */
struct heap { unsigned turns, steps; char *end; uint64_t upto; };

struct node {
	const struct node_options *options;
	const struct protocol *protocol;
	void *p;                        /* the protocol's driver */
	const struct machine *machine;
	void *m;
	struct store *store;
	struct counters count;
	struct monitor monitor;
	char id[WIRE_NAME_BYTES_MAX + 1];
	size_t id_len;
	bool open;                      /* knows who it is */
	bool changed;                   /* the committed configuration, the leader or a transfer: admin_turn looks at it */
	uint64_t now_ns;                /* of this turn */
	uint64_t started_ns;

	/* driver.c: what is so since the last event */
	struct outcome outcome;
	const char *leader;             /* "" while unknown */
	uint64_t epoch;                 /* grows with every leader */
	uint64_t deadline_ns;           /* of the next tick */
	bool leads, transferring;
	bool input_first;               /* before a tick: see loop.c */
	uint64_t patient_until_ns;      /* a peer writes a long line (output.c) or flushes a vote */
	uint64_t led_after;             /* the last entry when it began to lead: what was committed before is up to there */

	/* input.c */
	struct line_reader in;

	/* output.c */
	struct buf out, held, holding;
	size_t line_start;              /* of the line being written, in its buffer */
	const char *line_dest;          /* of that line, if it is for a node */

	/* request.c: taken in this turn, slices of the input */
	struct wire_text *batch;
	size_t batch_count, batch_room, batch_bytes;
	size_t batch_start;             /* where `pending` has the first of them, its key not known yet */
	struct queue pending;           /* key: index in the log; in place of a body what the machine found in it */
	uint64_t placed;                /* bytes of `pending`, ever, up to where request_places has looked */
	struct queue unrouted;          /* no leader is known, or it sent them back */
	uint64_t last_write[WRITERS];   /* index of the last write from the clients of a slot */
	uint64_t held_write[WRITERS];   /* deadline of their last write that was not proposed at once */
	struct queue retried;           /* unrouted ones taken again in this turn: their texts live here */
	uint64_t unrouted_until_ns;     /* not taken again before */

	/* own_requests.c */
	struct queue own_requests;      /* those that the protocol answers itself; key: its place and 1 more */

	/* forward.c */
	struct queue forwarded;         /* key: the number of the forward */
	uint64_t forward_next;
	struct forward_line requests_out, answers_out;
	uint64_t process;               /* who we are to those that we forward to */
	uint64_t led_epoch;             /* the last in which this process led */
	struct seen *seen;              /* of each process that forwards */
	size_t seen_count, seen_room;

	/* read.c */
	struct queue reads;
	struct read_batch *read_batch;
	size_t read_batches, read_room;
	size_t reads_new;               /* at the end of `reads`, of no batch yet */
	uint64_t reads_new_senders[WRITERS / 64];
	uint64_t read_confirmed, read_confirmed_index, read_lost;       /* the protocol's words, by its batch numbers */

	struct lease_time lease;        /* lease.c */
	struct newer newer;             /* version.c */

	/* watch.c: the oldest first */
	struct watch *watch;
	size_t watches, watch_room;

	/* apply.c */
	struct log log;
	uint64_t expected;              /* by the machine, up to here */
	uint64_t commit, given, applied;        /* given: to the machine; applied: answered by it */
	bool machine_ready;             /* node_machine_ready was called */
	struct buf answer, cold;        /* cold: texts read back, one window */
	struct wire_text *cold_text;
	uint64_t cold_first;
	size_t cold_count;

	struct checksum checksum;       /* checksum.c */

	/* passed.c: with --machine */
	uint64_t looked;                /* committed entries up to here were looked at */
	uint64_t last_command;          /* of these */
	uint64_t answered;              /* what they say: commands up to here stay */
	uint64_t *passed;               /* commands after the newest snapshot that are passed over */
	size_t passed_count, passed_room;
	uint64_t undecided;             /* the last command before all that was ever decided */
	uint64_t decided;               /* the last entry that decided something, or 0 */
	uint64_t stuck;                 /* a command that the program does not answer, or 0 */
	uint64_t hangs;                 /* how often that was waited for in vain, where it has more time than others */
	struct queue untold;            /* answers of commands after `answered`; key: index */
	uint64_t reign;                 /* the epoch in which this node decides */
	uint64_t decides_after;         /* once it has looked at this entry */
	uint64_t said;                  /* proposed in this epoch as answered */
	struct machine_failure failure;

	/* cluster.c */
	uint64_t cluster;               /* the number of one that did not begin with nothing, or 0 */
	uint64_t strangers;             /* messages from nodes of another */
	uint64_t refusal_due_ns;        /* when such a message is reported again */
	struct identity identity;       /* identity.c */

	/* disk.c */
	uint64_t appended;              /* the highest index appended */
	uint64_t flushing_index;        /* the same when the flush under way began */
	uint64_t persisted;             /* the same of the last one that ended */
	uint64_t records, records_flushing, records_durable;    /* the same, of records */
	bool flushing, preparing;
	bool prepare_next;              /* the flush before was not followed by a step of preparation */
	bool rotated;                   /* a new segment began: it needs the protocol's state */
	struct store_report disk_report;
	int disk_rc;
	uint64_t verify_due_ns;         /* when the directory is checked next */
	struct slow_disk slow;          /* slow_disk.c */
	struct space space;             /* space.c */
	struct state_log *state_log;    /* state_log.c; NULL with --quiet */
	uint64_t log_due_ns;            /* when it looks at its held lines again */

	/* load.c */
	struct loading *loading;        /* NULL: all is read */
	struct queue inits;             /* to be answered then */
	struct heap heap;

	/* snapshot.c */
	struct taking *taking;
	uint64_t snapshot_index, snapshot_previous, snapshot_bytes;
	uint64_t snapshot_appended;     /* store_appended when the newest snapshot began */
	uint64_t snapshot_overlap;      /* bytes that were appended while it was written */
	uint64_t snapshot_wanted;       /* by `snapshot`: one of this index or a later one */
	uint64_t snapshot_dropped;      /* the snapshots before this index are deleted */
	uint64_t hurried_index, hurried_ns;     /* of node_snapshot_hurry, until that snapshot begins; else 0 */
	bool no_snapshots;              /* the machine gives none */
	struct snapshot_copy copy;
	struct receiving *receiving;
	struct buf chunk, received;     /* one that is sent, as it is on the disk; one that came */
	bool uncompacted;               /* the protocol has not got the newest snapshot yet */

	/* snapshot_send.c */
	struct snapshot_hold hold;
	uint64_t checking, damaged;     /* indexes of snapshots, or 0 */
	uint64_t unsent;                /* a new file.  An earlier one of its index may have had another order of lines */

	/* backup.c */
	struct queue backups_wanted;    /* key: the index that the state has to include */
	struct backup backup[BACKUPS_MAX];
	size_t backups;

	/* admin.c */
	struct queue changes;           /* join, leave, transfer, snapshot that wait; key: their kind */
	uint64_t changes_due_ns;

	/* joiner.c */
	struct joiner *joiner;
	size_t joiners;

	/* node.c */
	char *named;                    /* by an init that came while the log was read: a list, to be judged then */
	bool restarted;                 /* the list was taken by a process before this one, and may be old */
	char known_leader[WIRE_NAME_BYTES_MAX + 1];     /* as of the last turn */
	bool again;                     /* another turn is due at once */

	/* loop.c */
	bool sigpipe_ignored;           /* as the parent wanted it */
	bool ended;                     /* stdin gave its end */
	int signal;                     /* that asks us to go */
	uint64_t stop_by_ns;            /* UINT64_MAX: not asked */
	struct loop *loop;              /* NULL in lockstep */
};

/* --- driver.c --- */
/* What the protocol says to it, until the next event. */
const struct outcome *driver_event(struct node *, const struct event *);
/* The index of the first command, or 0 if the protocol refuses them. */
uint64_t driver_propose(struct node *, const struct wire_text *command, size_t count);
/* The protocol's standing without its status fields. */
void driver_standing(struct node *, struct standing *);
/* Of the committed configuration: 0 is no member, 1 a learner, 2 a voter. */
int driver_member(struct node *, const char *name);

/* A new cluster takes no request until it has an id. */
static inline bool driver_founding(const struct node *n)
{
	return n->identity.id == IDENTITY_FOUNDING;
}

/* Takes proposals. */
static inline bool driver_leads(const struct node *n)
{
	return n->leads && !driver_founding(n) && !n->transferring;
}

/* Another node is known to lead. */
static inline bool driver_follows(const struct node *n)
{
	return *n->leader && !driver_founding(n) && strcmp(n->leader, n->id);
}

/* Ends the process if a call to the store has failed. */
static inline void node_check(int rc, const struct store_report *report)
{
	if (rc)
		node_die(rc, "%s", report->text);
}

/* --- input.c --- */
void input_open(struct node *);
void input_close(struct node *);
/* Takes the next line of those that were read; false: there is none. */
bool input_next(struct node *);

/* --- output.c --- */
/* Where a line has to be written that leaves now, or after persist; output_end takes it back where too much waits. */
struct buf *output_begin(struct node *, bool after_persist);
void output_end(struct node *, struct buf *);
/* The flush began, or ended: what waited for it moves on. */
void output_flush_began(struct node *);
void output_flush_ended(struct node *);
/* Writes what it can; true: all went. */
bool output_write(struct node *);

/* --- request.c --- */
/* A request of a client (or one that a node forwarded): answered, or put where it waits. */
void request_take(struct node *, const struct origin *, struct wire_text type, struct wire_text body,
		  const struct wire_line *);    /* that it came in; or NULL */
void request_turn(struct node *);
void request_applied(struct node *, uint64_t index, struct wire_text answer);
/* A snapshot took the place of entries up to here: whether theirs is in it cannot be told. */
void request_skipped(struct node *, uint64_t upto);
void request_truncated(struct node *, uint64_t from);
/* What the machine found in the request that waits for the entry; all 0: there is none. */
void request_places(struct node *, uint64_t index, struct kv_places *);
/* Does a request of this process wait for the entry? */
bool request_waits(struct node *, uint64_t index);
/* The command at this index did not happen. */
void request_passed_over(struct node *, uint64_t index);
/* Requests whose deadline is not after this time fail.  UINT64_MAX, at the end: all that still wait. */
void request_expire(struct node *, uint64_t now_ns);
uint64_t request_deadline(struct node *);
size_t request_count(const struct node *);
/* No more requests may wait, by their number or their bytes. */
bool request_full(const struct node *);
/* Refuses it where nothing will come to answer it: this node has left, or has not joined yet, and hears no leader. */
bool request_is_lost_here(struct node *, const struct origin *);
/* Of last_write. */
unsigned request_slot(struct wire_text src);

/* Empties the queue.  Its requests are taken again: proposed here, or sent to the leader. */
void request_take_again(struct node *, struct queue *);
/* They are not sent to the leader again just now: it does not take them. */
void request_pause(struct node *);

void answer(struct node *, const struct origin *, struct wire_text inside);
void answer_error(struct node *, const struct origin *, enum wire_code, const char *text);

/* --- own_requests.c --- */
/* False: the protocol has no such request. */
bool own_request_take(struct node *, const struct origin *, struct wire_text type, struct wire_text body);

/* --- forward.c --- */
void forward_open(struct node *);
void forward_request(struct node *, const struct origin *, struct wire_text body);
uint64_t forward_read_index(struct node *);
void forward_answer(struct node *, const struct origin *, struct wire_text inside);
bool forward_message(struct node *, const struct wire_line *);
void forward_turn(struct node *);
void forward_leader_changed(struct node *);

/* --- read.c --- */
void read_take(struct node *, const struct origin *, struct wire_text body);
/* "stale":true is answered at once from what is applied here. */
bool read_stale(struct node *, const struct origin *, struct wire_text body);
void read_turn(struct node *);
/* The reply to a forwarded read_index, with the index plus 1. */
void read_answered(struct node *, uint64_t number, uint64_t index);
/* Any other reply to that number: the index has to be requested again.  False: it is not a pending read_index. */
bool read_refused(struct node *, uint64_t number);
void read_applied(struct node *);
void read_expire(struct node *);

/* --- watch.c --- */
void watch_take(struct node *, const struct origin *, struct wire_text body);
/* All that was committed before it is applied. */
void watch_begin(struct node *, const struct origin *, struct wire_text body);
/* An unwatch waits behind the reads of its client, because the watch may be one of them. */
void watch_take_end(struct node *, const struct origin *, struct wire_text body);
void watch_end(struct node *, const struct origin *, struct wire_text body);
/* A snapshot was installed: what changed in between nobody was told. */
void watch_gap(struct node *);
/* A command was applied: those who wait for what it changed hear. */
void watch_applied(struct node *);
/* Once all output has left: watches that are behind go on.  True: another turn would bring them further. */
bool watch_turn(struct node *);
void watch_release(struct node *);

/* --- apply.c --- */
void apply_turn(struct node *);
bool apply_behind(const struct node *);

/* --- passed.c: for lib/node/keys, which always answers, all of it says that there is nothing to decide --- */
/* What the committed entries say that were not looked at yet. */
void passed_look(struct node *);
/* The machine is given entries up to here. */
uint64_t passed_limit(const struct node *);
/* Gives it the entry, as one to be left out where that was decided.  True: the answer is in n->answer. */
bool passed_apply(struct node *, uint64_t index);
/* Its answer, which who asked hears when it is certain that it stays. */
void passed_applied(struct node *, uint64_t index, struct wire_text inside);
/* A leader decides. */
void passed_turn(struct node *);
/* Can nothing of the state be taken back? */
bool passed_settled(const struct node *);
/* The state is a snapshot's of another life, or another node. */
void passed_loaded(struct node *, uint64_t index);
void passed_release(struct node *);

/* --- cluster.c --- */
/* A number that no other has. */
uint64_t cluster_draw(const struct node *);
/* It has this number from now on. */
void cluster_set(struct node *, uint64_t number);
/* Again, in a new segment. */
void cluster_record(struct node *);
/* Reads the number from its record.  Returns false for a record of another kind. */
bool cluster_load(uint64_t *number, struct wire_text json);
/* Reports that the sender has another cluster id. */
void cluster_refuse(struct node *, const struct wire_line *);

/* --- disk.c --- */
void disk_turn(struct node *);
/* Flushes in this thread, before the node takes part. */
void disk_flush_now(struct node *);
void disk_close(struct node *);

/* --- heap.c --- */
/* Before a turn in which much is read. */
void heap_grow(struct heap *);
void heap_settle(struct heap *);

/* --- load.c --- */
/* Opens the protocol.  The store and the machine are open. */
void load_begin(struct node *);
/* True: all is read.  first: as much as may be read before anything else happens. */
bool load_some(struct node *, bool first);
void load_release(struct node *);
enum { LOAD_TEXT_BYTES = 64 };
/* How far it is. */
void load_text(const struct node *, char text[LOAD_TEXT_BYTES]);
/* A received snapshot, whole. */
int load_snapshot(struct node *, uint64_t index, struct buf *header, struct store_report *);

/* --- admin.c --- */
enum admin_kind { ADMIN_NONE, ADMIN_STATUS, ADMIN_JOIN, ADMIN_LEAVE, ADMIN_TRANSFER, ADMIN_SNAPSHOT };
enum admin_kind admin_kind(struct wire_text type);
void admin_take(struct node *, enum admin_kind, const struct origin *, struct wire_text body);
/* The configuration or the leader changed, a snapshot is done: who waited for it hears. */
void admin_turn(struct node *);
void admin_expire(struct node *);
/* This leader has committed a configuration; it has stopped leading in its epoch. */
void admin_committed(struct node *);
void admin_deposed(struct node *, bool by_next_election);
/* The read that confirms a transfer has passed. */
void admin_transferred(struct node *, const struct origin *, struct wire_text body);
/* These entries were truncated or replaced, or a snapshot took their place. */
void admin_lost(struct node *, uint64_t from, uint64_t upto);
/* Does a join of that node wait here? */
bool admin_joins(struct node *, const char *name);
json_t *admin_status(struct node *);

/* --- joiner.c --- */
/*
 * Of one that a join waits for, until deadline_ns: may it be taken in?  False: it is asked, or given up; then *why says it, valid
 * until the next line.
 */
bool joiner_is_there(struct node *, const char *name, uint64_t deadline_ns, const char **why);
/* False: the line is no answer. */
bool joiner_heard(struct node *, const struct wire_line *);
/* Those that no join waits for any more. */
void joiner_forget(struct node *);
void joiner_release(struct node *);

/* --- notify.c --- */
void notify_loading(const struct node *, const char *how_far);
void notify_ready(const struct node *);

/* --- restore.c --- */
/* The directory begins with the backup of --restore, or did so before.  `cluster`: as for node_open_store. */
void node_restore(struct node *, const char *cluster);

/* --- anew.c --- */
/* The directory, which no node uses, becomes a cluster of this node alone. */
void node_begin_anew(struct node *);

/* --- node.c --- */
/* cluster: the first members as the store keeps them, NULL: whatever it has. */
void node_open_store(struct node *, const char *cluster);
/* Those that the log began with, which flags and init need not say again; none: a joiner. */
void node_first_members(struct node *, struct members *);
/* Was a log ever begun in the directory of the node of that name? */
bool node_has_log(const struct node *, const char *id);
/*
 * The first configuration by flags or by init: opens the store and the protocol, or checks that it says the same.  NULL, or a
 * clause on what is so instead, valid until something is applied.
 */
const char *node_init(struct node *, const char *id, const char *const *members, size_t count);
/* By flags, or from what the directory says; else init has to come. */
void node_begin(struct node *);
void node_turn(struct node *);
/* When a turn is due at the latest, by the clock of now_ns. */
uint64_t node_deadline(struct node *);
/* Nothing more will happen without a line, a signal or time. */
bool node_at_rest(const struct node *);

/* Nanoseconds of a clock that goes on while the machine sleeps: a lease must not outlive that. */
uint64_t node_clock(void);

/* --- loop.c, lockstep.c --- */
int loop_run(struct node *);
int node_lockstep(struct node *);
/* A turn at once, for who found something outside of one. */
void loop_again(struct node *);
/* `work` in another thread, then `done` in ours, and a turn; in lockstep one after the other, at once. */
void loop_work(struct node *, void (*work)(void *), void (*done)(void *), void *);

#define TEXT(s) ((struct wire_text){ (s), sizeof(s) - 1 })

#endif
