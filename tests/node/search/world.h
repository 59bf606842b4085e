/*
 * One run: the nodes, the network between them, and the operator who looks after them.
 *
 * Each run has a process of its own, so its state is global and its memory is never freed.
 */
#ifndef SEARCH_WORLD_H
#define SEARCH_WORLD_H

#include "tests/node/search/plan.h"

#include <glob.h>
#include <sys/types.h>

enum { NODES = 7, SMALL_LINE_BYTES = 12 << 10 };

/* Bit i stands for world.node[i]. */
typedef unsigned nodeset;

#define EACH_NODE(n, among) \
	for (struct node *(n) = world.node; (n) < world.node + NODES; (n)++) \
		if ((among) & (n)->bit)

struct quorums { uint64_t one, two; };      /* as the options give them */

struct node {
	char name[4];
	nodeset bit;

	/* The process. */
	pid_t pid;                      /* 0: it does not run */
	int orders, reports;
	unsigned life;                  /* how often it was started */
	struct order order;
	struct report report;
	struct buf input;
	uint64_t input_ns;              /* when it reads that */
	uint64_t start_ns;              /* when it starts again, or NEVER */
	uint64_t paused_ns, clogged_ns; /* until when */
	uint64_t stalled_ns;            /* no pause or stall of any kind lasts beyond this time */
	uint64_t deaf_ns, deaf_dice;    /* until then it gets no lines of the types that these dice choose */
	uint64_t off_ns;                /* how long it stays down if it ends by itself */
	size_t errors_shown;
	bool trip_cuts_power, may_fail, may_end;
	uint64_t applied, loaded;       /* the last entry, and the last snapshot */
	uint64_t marked, marked_ns;     /* an earlier value of `applied`, which becomes `settled` */
	unsigned reign;                 /* a number of its own for each time that it leads; else 0 */
	uint64_t led_ns;                /* when it was last the leader */
	uint64_t heard[NODES];          /* the last step of each node that can have influenced this one */

	/* The directory. */
	struct history *history;        /* of the cluster that it belongs to */
	uint64_t directories;           /* how many the node has lost */
	struct journal *journal;
	int journal_fd;
	uint64_t flushed;               /* the last committed entry that it is known to have */
	uint64_t settled;               /* applied long enough ago that stale reads include it after a restart */
	uint64_t incarnation;
	uint64_t announced;             /* the incarnation in its lines, also if it is not lost */
	uint64_t admitted;              /* the entry that made it a voter, or 0 */
	nodeset met;                    /* the nodes whose hello it has answered */
	bool joins, restores;           /* options */
	struct quorums quorums;
	bool owed;                      /* it was a voter when it was lost, and has to become one again */
	bool lost;                      /* it was empty, and has not flushed that entry yet */
	bool retiring;                  /* it is no voter any more, but the others may still need it */
	const struct call *leave;       /* that is to confirm this */
	bool interrupted;               /* it crashed before it had flushed an entry */
	bool damaged;
	bool must_refuse;               /* if `damaged`: the manual promises that the next start detects it */
	bool has_older_files;           /* if `damaged`: further damage could turn that into a rollback of its log */
	uint64_t damaged_ns;            /* the process can detect all damage from then on */
	uint64_t scrubs_to_repair;      /* if `damaged`: the process has found all damage after this many passes */
	bool rejoins;                   /* it has the marker of a rejoining node */
	struct { uint32_t calls; uint64_t off_ns; bool cuts_power; } repair_trip;       /* a crash in its next repair */
	const char *deleted;            /* the path that was deleted or replaced under the process, or nullptr */
	uint64_t deleted_ns;
	bool deleted_no_records;        /* that path is a segment that the log had not reached */
	uint64_t budget_kb;             /* if not 0: its memory, whatever the plan sets */
	uint64_t full_ns, full_bytes;   /* until then another program leaves the node's files only this much */
	uint64_t filled_ns;             /* when that began */
	uint64_t safe_bytes;            /* the reserve was then large enough for this value of report.log_bytes */
	bool starts_full;               /* the process has started without room, even with its reserve */
	bool gone;                      /* the node never runs again, or its disk hangs for good */
};

struct world {
	const char *bin;                /* the directory with the virtual nodes */
	bool tells;                     /* a transcript goes to standard output */
	uint64_t now_ns;
	uint64_t quiet_ns;              /* no faults happen before this time */
	uint64_t apart_ns;              /* the faults do not end before this time */
	uint64_t calm_ns;               /* when they ended */
	uint64_t large_entry_ns;        /* when the last entry that needs fragments in any case was committed */
	uint64_t fragment_ns;           /* when a node last sent a fragment that was not a retransmission */
	uint64_t dice;
	uint64_t steps;
	uint64_t joined;                /* messages that have arrived in fragments */
	uint64_t expiries;              /* keys that ticks have deleted */
	uint64_t flood_bytes;           /* of all floods; a slow link may still have to carry them in the end */
	uint64_t register_bytes;        /* of the large register of load.c */
	uint64_t epoch;                 /* the highest that a node has reported */
	nodeset all, first;
	bool began_anew;                /* by --new-cluster-may-lose-writes */
	bool disturbed_start;           /* a fault came before a cluster had its id */
	bool greeted_late;              /* a hello or hello_ok of a former cluster has reached a cluster at its start */
	bool has_rival;                 /* see rival.c */
	bool rolled_back;               /* the model has stopped: see rollback.c */
	bool lacked_space;              /* some disk was full */
	bool lacked_memory;
	bool ending;                    /* the faults are over */
	bool has_counts;                /* some node had --quorum1 or --quorum2 */
	bool program_faults;            /* some --machine program was stalled or killed */
	struct node node[NODES];
};

extern struct world world;

static inline unsigned count_of(nodeset nodes)
{
	return (unsigned)__builtin_popcount(nodes);
}

/* --- run.c --- */
enum { FINDINGS_MAX = 8, KIND_BYTES = 120, PLAN_BYTES_MAX = 64 << 20 };

/* It is shared with the process that started the run. */
struct outcome {
	unsigned findings;
	struct { char kind[KIND_BYTES], detail[1000]; } finding[FINDINGS_MAX];
	bool live;                      /* the manual promised progress in the end, and it was checked */
	uint64_t entries, steps, joined, expiries;
	size_t plan_bytes;
	char plan[PLAN_BYTES_MAX];
};

/* Runs the plan, or draws one from the seed if `plan` is nullptr, in the current directory. Ends the process. */
[[noreturn]] void run(const char *plan, uint64_t seed, struct outcome *);
/* Notes a broken promise. Findings of one kind have the same text `kind`. */
[[gnu::format(printf, 2, 3)]] void found(const char *kind, const char *detail, ...);
/* Ends a run that cannot go on after a finding. */
[[noreturn]] void run_end(void);
[[gnu::format(printf, 1, 2)]] void tell(const char *format, ...);
/* Returns a text that stays valid. */
[[gnu::format(printf, 1, 2)]] char *text_of(const char *format, ...);
/* A line of this type between these nodes may draw a fault, and so may an event at a node. */
void run_aim(nodeset nodes, uint64_t type, bool rare);
void run_event(const struct node *, const char *name);

/* --- network.c --- */
typedef void timer_fn(void *);

void after(uint64_t delay_ns, timer_fn *, void *arg);
/* Runs all that is due up to this time, or up to an earlier time that run_aim puts there meanwhile. */
void run_until(const uint64_t *end_ns);
void run_for(uint64_t ns);
/* Where the type begins in a line between nodes. */
const char *type_in(const char *line);
/* Gives a line without its newline to a node, if that runs. */
void deliver(struct node *, const char *line, size_t len);
void network_send(struct node *from, struct node *to, const char *line, size_t len);
/* A message that is sent in fragments may draw a fault, as it would as a whole line. */
void network_aim(const struct node *from, const struct node *to, const char *head);
/* With set.echoes, a node that has just started gets some of the lines that were ever sent to its name. */
void network_greet(struct node *);
/* Lines are lost, or with `holds` kept back, for this time. */
void network_cut(nodeset from, nodeset to, uint64_t ns, bool holds);
/* True if the link has had no fault and no limit since this time. */
bool network_is_healthy(const struct node *from, const struct node *to, uint64_t since_ns);
/* Ends all faults, and allows no new ones for this time. */
void quiet_for(uint64_t ns);

/* --- bandwidth.c --- */
/* How long a link of this rate takes to send the bytes. A rate of 0 is unlimited. */
uint64_t bandwidth_time_ns(uint64_t bytes, uint64_t kbit);
bool bandwidth_is_limited(const struct node *from, const struct node *to);
/* True if any link has had a limit so far. */
bool bandwidth_has_been_limited(void);
/* True if the link has had no limit and no queue since this time. */
bool bandwidth_is_free(const struct node *from, const struct node *to, uint64_t since_ns);
/* The time that the queued lines still need. */
uint64_t bandwidth_delay_ns(const struct node *from, const struct node *to);
/* Returns when a line that is ready at `ready_ns` has left its sender, or NEVER if the queue is full. */
uint64_t bandwidth_enqueue(const struct node *from, const struct node *to, uint64_t bytes, uint64_t ready_ns);
/* The links have another rate for this time. */
void bandwidth_throttle(nodeset from, nodeset to, uint64_t ns, uint64_t kbit);
/* From now on, all links from each of these nodes have one queue and one rate. */
void bandwidth_share_uplinks(nodeset);
/* Ends all throttling. The lines that are queued arrive as planned, but no longer delay others. */
void bandwidth_reset(void);

/* --- fragments.c --- */
bool is_fragment(const char *line);
/* Takes each fragment that a node sends. Returns the start of its message once that is known, and otherwise nullptr. */
const char *fragments_head(const struct node *from, const struct node *to, const char *line);
void fragments_note_queued(const char *hash);
void fragments_judge_joined(const struct node *, const char *hash);

/* --- process.c --- */
void process_start(struct node *, const char *const *argv);
/* Sends the node's order and takes its output. */
void process_step(struct node *);
void process_kill(struct node *);
/* What the latest process wrote to standard error. */
const char *process_errors(struct node *);
/* The last message, without the names and numbers in which two cases of one fault differ. */
const char *process_gist(const char *errors);

/* --- operator.c --- */
void operator_begin(void);
void operator_start(struct node *);
/* The node goes down, and starts again after this time if the manual allows it. */
void operator_crash(struct node *, uint64_t off_ns, bool power);
/* The arguments are the members before the latest entry. */
void operator_members_changed(nodeset voters, nodeset learners);
void operator_wipe(struct node *, uint64_t off_ns);
/* The same, if the caller creates the marker of a rejoining node. */
void operator_wipe_marked(struct node *, uint64_t off_ns);
/* The node has lost all that it had stored. */
void operator_forget_directory(struct node *);
/* True once all initial members have met. */
bool operator_is_founded(void);
bool operator_may_lose(const struct node *);
/* Can the nodes `good` elect a leader and commit, if these are the voters? */
bool is_quorum(nodeset voters, nodeset good);
/* The node has these options from its next start on. */
void operator_set_quorums(struct node *, struct quorums);
nodeset whole_nodes(void);
nodeset running_nodes(void);
/* The names with commas between them, each enclosed in `quote`. */
const char *names_of(nodeset, const char *quote);
uint64_t request_timeout_ns(void);
uint64_t priority_of(const struct node *);
/* TO_PAXOS: the new cluster uses Paxos. SAME_BACKUP: that of the last restore, not the newest one. */
enum restore { AS_BEFORE, TO_PAXOS, SAME_BACKUP };

void operator_restore(enum restore);
void operator_begin_anew(struct node *);
/* The node comes back with the directory that it had in the cluster before this one. */
void operator_bring_back(struct node *);

/* --- directory.c --- */
enum damage { DAMAGE_FLIP, DAMAGE_ZERO, DAMAGE_TRUNCATE, DAMAGE_REMOVE, DAMAGE_REPLACE, DAMAGE_MISDIRECT, DAMAGE_UNOPENABLE };
enum { SNAPSHOTS_ONLY = 100 };          /* added to `file`: it counts from the newest snapshot */
enum { OLDEST_SEGMENT = 200 };          /* a `file` */
enum { ALL_FILES = 300 };               /* a `file` of directory_restore_older */
enum { LAST_RECORD = 1000 };            /* a `place` */

/* The sorted paths that match the pattern, which may have braces. */
glob_t directory_files(const char *path, const char *pattern);
void directory_remove(const char *path);
/* Removes the files, but not the directory. */
void directory_clear(const char *path);
/* Replaces the directory `to`. */
void directory_copy(const char *from, const char *to);
void directory_copy_file(const char *from, const char *to);
void directory_open_journal(struct node *);
void directory_forget_journal(struct node *);
/* Undoes some of what the stopped node had not flushed. */
void directory_cut_power(struct node *);
/* `file` counts from the newest segment, and `place` is in thousandths of the records. False: nothing happened. */
bool directory_damage(struct node *, enum damage, uint64_t file, uint64_t place);
/* Copies one or all of the files in `older` over the node's, unless that would roll back its log.  False: nothing happened. */
bool directory_restore_older(struct node *, const char *older, uint64_t file);
/* The caller releases the text, which is empty if the file cannot be read. A NUL follows it. */
struct buf directory_read_file(const char *path);
/* Are these whole records with the right checksums, and is the last one the end of a snapshot? */
bool is_whole_snapshot(const char *text, size_t len);
bool directory_snapshot_is_whole(const struct node *);
bool directory_file_has(const char *path, const char *words);
/* Does a segment contain this text? */
bool directory_has(const struct node *, const char *words);
/* The index of its newest snapshot, or 0. */
uint64_t directory_snapshot(const struct node *);
const char *directory_snapshot_path(const struct node *, uint64_t index);
/* The path of a segment, counted from the newest one, or nullptr. */
const char *directory_segment(const struct node *, uint64_t file);
bool directory_has_dropped(const struct node *, const char *segment);

/* --- space.c --- */
/* For this time, another program takes all the free space of the node's volume but `left_bytes`. */
void space_fill(struct node *, uint64_t ns, uint64_t left_bytes);
/* From now on, the node has only the free space that the sizing rule requires for the state so far. */
void space_limit_to_state(struct node *);
/* For the node's order. */
uint64_t space_usable_bytes(const struct node *);
void space_note_start(struct node *);
/* False if every node has had plenty of disk space and memory so far. */
bool space_may_lack(void);
/* True if the volume has met the sizing rule since this time. */
bool space_has_room(const struct node *, uint64_t since_ns);
bool space_excuses_exit(const struct node *, const char *errors);

/* --- memory.c --- */
bool memory_is_tight(const struct node *);
uint64_t memory_budget_kb(const struct node *);
/* Restarts the nodes whose tiny budgets end with the faults. */
void memory_lift_budgets(void);
/* Restarts the node with a budget that holds little more than its present state. */
void memory_limit_to_state(struct node *);
/* False if every node has had plenty of memory so far. */
bool memory_may_lack(void);
void memory_judge_use(const struct node *);

/* --- deletion.c --- */
enum deletion {
	DELETE_DIRECTORY, DELETE_CONTENTS, MOVE_DIRECTORY, REPLACE_DIRECTORY, DELETE_SEGMENT, REPLACE_SEGMENT,
	DELETE_SNAPSHOT,
};

/* `file` counts from the newest segment. */
void deletion_strike(struct node *, enum deletion, uint64_t file);
/* True if the directory still lacks what was deleted. */
bool deletion_is_pending(const struct node *);
void deletion_judge(const struct node *, const struct report *);

/* --- repair.c --- */
/* True if the other nodes can make up for damage to this one. */
bool repair_may_damage(struct node *);
void repair_note_damage(struct node *);
/* Copies the node's files. After `age_ns`, the node goes down for `off_ns`, and gets that file back. */
void repair_restore_older(struct node *, uint64_t off_ns, uint64_t age_ns, uint64_t file);
/* Looks whether a damaged node has moved its files aside. */
void repair_note_marker(struct node *);
void repair_note_report(struct node *, const struct report *);
/*
 * For this time, the leader's next entry reaches only this follower, which does not learn that it is committed.  Its record is
 * then damaged, so the next election depends on an entry that the follower may be unable to read.
 */
void repair_strand_entry(struct node *follower, uint64_t ns);
/* The node gets a directory that has only the marker of a rejoining node. */
void repair_replace_directory(struct node *, uint64_t off_ns);
/* A node has exited because of damage, with these messages. */
void repair_follow_advice(struct node *, const char *errors);
/* Requests a scrub from each of these nodes that is damaged.  True if none is. */
bool repair_is_complete(nodeset);
void repair_damage_all(nodeset);

/* --- rollback.c --- */
void rollback_copy(struct node *);
/* The nodes whose directories have a copy, which lacks at least this many entries. */
nodeset rollback_copies(uint64_t entries);
/* The node goes down, and starts after this time with the copy of its directory. */
void rollback_strike(struct node *, uint64_t off_ns);
unsigned rollback_count(void);
void rollback_note_state(struct node *, uint64_t at, uint64_t state_hash);
bool rollback_excuses_exit(struct node *, const char *errors);
/* Takes the place of `ending`. */
[[noreturn]] void rollback_end(void);

/* --- last_copy.c: these do nothing without set.last_copies --- */
enum { ROLLBACK_PROBES_MAX = 1 << 16 };
#define PROBE_KEY_PREFIX "rollback/"

/* The write of the key with this number was acknowledged before the rollback. */
void last_copy_note_write(size_t number);
bool last_copy_may_damage(const struct node *);
/* Call the first before the conductor changes a directory, and in the end. Call the second after such a change. */
void last_copy_judge(void);
void last_copy_note_fault(void);

/* --- rival.c --- */
/* The other initial members found a second cluster. They reach the survivor only for moments of this length. */
void rival_begin(const struct node *survivor, uint64_t moment_ns);
/* A node with the id of the first cluster is judged as a node of that cluster. */
void rival_note(struct node *, const struct report *);

/* --- mistake.h defines the terms. These do nothing without set.mistakes --- */
/* Call it before any node starts. */
void other_cluster_run(void);
bool mistake_is_pending(const struct node *);
/* The node's wrong --nodes, or 0. */
nodeset mistake_listed(const struct node *);
void mistake_note_start(struct node *);
void mistake_forget_directory(struct node *);
/* True if the node has refused a mistake. The operator has then reacted. */
bool mistake_excuses_exit(struct node *, int status);
/* The same, if the node has replied to `init` with an error. */
bool mistake_excuses_init_error(struct node *);
/* Undoes all mistakes. */
void mistakes_end(void);
void stranger_note(struct node *, const struct report *);
/* Call it whenever a process has ended. */
void mistake_judge_files(struct node *);
void mistake_judge_line(const struct node *, const char *line);
/* True if history_witness gets this line of the witness later, or never. */
bool mistake_holds_witness(struct node *, const char *line);

/* --- actions.c --- */
void act(const char *action);

/* --- load.c: `count` requests reach the node, evenly spread over `ns` --- */
void load_flood(struct node *, uint64_t ns, uint64_t count);
void load_overwrite(struct node *, uint64_t ns, uint64_t count, uint64_t bytes);
void load_large_replies(struct node *, uint64_t ns, uint64_t count);
void load_store_register(struct node *, uint64_t bytes);
void load_read_register(struct node *, uint64_t ns, uint64_t count);

/* --- progress.c --- */
void progress_begin(void);
void progress_note_flushing(const struct node *);

/* --- bulk.c --- */
void bulk_stage(void);
void bulk_note_line(const struct node *to, size_t bytes);
/* The node has applied an entry of this size, or loaded a snapshot. */
void bulk_note_entry(const struct node *, size_t bytes);
void bulk_note_snapshot(const struct node *);

/* --- unequal.c --- */
/* False: the run cannot continue after a finding. */
bool unequal_stage(void);
/* True if the node has had a weakness of that stage at some time since this one. */
bool unequal_was_weak(const struct node *, uint64_t since_ns);

/* --- ending.c --- */
/* Returns false if too much is lost for the manual to promise progress. */
bool ending(void);

#endif
