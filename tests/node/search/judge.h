/*
 * The checks. Nodes tell what they apply (virtual/witness.c), so the log gives the order of the history. A model that
 * follows faultline-protocol(7) runs each entry, and every reply is compared with the model.
 */
#ifndef SEARCH_JUDGE_H
#define SEARCH_JUDGE_H

#include "tests/node/search/world.h"

#include <jansson.h>

enum { KEYS_MAX = 64, LEASES_MAX = 16, NO_KEY = -1 };
enum { TIMEOUT = 0, UNSUPPORTED = 10, UNAVAILABLE = 11, MALFORMED = 12, FORGOTTEN = 13, ABORT = 14, MISSING = 20,
       UNEQUAL = 22, NO_ERROR = -1 };
enum { REGISTER_VALUES_MAX = 1 << 14 };
enum { GET_REMAINING = 4 };             /* the position of MS in ["get",KEY,INDEX,VALUE,MS] */
enum { SHORT_TTL_MS_MAX = 5000 };       /* the end of a run waits for timers up to this length */

struct key_timer {
	uint64_t ttl_ms;                /* 0: the key has no timer */
	uint64_t index, entry;          /* where it was set: as clients see it, and in the log */
	uint64_t deadline_us;           /* 0: no tick has started it */
};

/* In a state, indexes are those that clients see: the number of the entry plus `offset`. */
struct cell {
	json_t *value;                  /* nullptr: the key does not exist */
	uint64_t index;
	const char *lease;              /* to which it is bound */
	bool lock;
	struct key_timer timer;
};

struct lease {
	const char *name;
	uint64_t ttl_ms, id;
	uint64_t began;                 /* in the log */
	int lock;                       /* a key, or NO_KEY */
};

struct state {
	struct cell cell[KEYS_MAX];
	struct lease lease[LEASES_MAX]; /* the oldest first */
	unsigned leases, version;
	uint64_t offset, jumped;
	uint64_t clock_us, last_tick;
	uint64_t deleted[KEYS_MAX];     /* the index of each key's last deletion */
	uint64_t deletions_floor;       /* any key may have been deleted up to this index */
	uint64_t changed;               /* a bit for each key that the last entry has changed */
};

/* One command. Each command of a batch is an entry here, so only `log_index` compares with the indexes in reports and files. */
struct entry {
	uint64_t log_index;
	json_t *command, *answer;
	uint64_t command_hash, answer_hash, state_hash;         /* as the first node told them */
	uint64_t meaning;               /* a hash of the command that ignores its spelling */
	bool ran;                       /* its session, if it has one, let it run */
	bool passed;                    /* the --machine program skips it */
	bool claimed;                   /* a client got its answer */
	struct state *state;            /* after it */
	nodeset voters, learners;       /* after it */
	uint64_t quorum2;               /* of Paxos after it; 0: a majority */
	uint64_t sum;                   /* of the --machine program after it */
	uint64_t promised_ns, expired_ns;       /* of the lease that it began */
};

/* The log of one cluster. A restore and --new-cluster-may-lose-writes begin another. */
struct history {
	struct history *former;
	struct entry *entry;
	size_t room;
	uint64_t top;                   /* the last entry that any node has applied */
	uint64_t commit;                /* the last log index that any node knows to be committed */
	uint64_t base;                  /* up to here the entries are copied from an earlier cluster */
	uint64_t inherited;             /* up to here they were proposed in an earlier cluster */
	uint64_t inherited_index;       /* the same as a log index */
	uint64_t floor;                 /* the highest index that a client of an earlier cluster can know */
	uint64_t answered;              /* the fate of --machine commands is decided up to here */
	uint64_t config_version;        /* of Paxos */
	uint64_t id, began_ns;
	unsigned fewest_voters;
	bool has_grid;
	struct sessions *sessions;
	uint64_t persisted[NODES];      /* the highest index that each node has had on its disk */
	uint64_t learned[NODES];        /* the highest that it has known to be committed */
	nodeset *holders;               /* of each entry, when it was first known to be committed */
	size_t holders_room;
};

/* A request that a node got. */
struct call {
	char client[16];
	json_t *request, *reply;        /* reply: nullptr until it comes */
	uint64_t meaning, packed_meaning;       /* the second is that of a write without its msg_id */
	struct node *node;
	unsigned life;
	struct history *history;
	uint64_t sent_ns, sent_step, replied_ns;
	uint64_t low;                   /* history->top when it was sent */
	uint64_t high;                  /* history->commit when the reply came */
	uint64_t entry;                 /* that gave the reply, or 0 */
	uint64_t applied;               /* by its node when it was sent */
	uint64_t settled;               /* of its node at that time */
	uint64_t read_at;               /* the entry after which it has read the state, or 0 */
	unsigned reign;                 /* of its node, if that was the leader all the time */
	nodeset heard;                  /* the nodes that have had a say in the reply */
	bool writes, too_long;
	bool measures_progress;         /* see progress.c */
	bool transferred;               /* a leader has started the transfer that it requests */
	struct call *first;             /* of the requests for one backup */
	struct buf backup;
};

/* --- Reading JSON --- */
static inline json_t *field(const json_t *object, const char *name)
{
	return json_object_get(object, name);
}

static inline uint64_t number_in(const json_t *object, const char *name)
{
	return (uint64_t)json_integer_value(field(object, name));
}

/* "" if the value is no string. */
static inline const char *string_of(const json_t *value)
{
	const char *text = json_string_value(value);

	return text ? text : "";
}

static inline bool has_type(const json_t *body, const char *type)
{
	return !strcmp(string_of(field(body, "type")), type);
}

static inline int code_of(const json_t *reply)
{
	return has_type(reply, "error") ? (int)number_in(reply, "code") : NO_ERROR;
}

static inline bool status_differs(const json_t *reply)
{
	return field(reply, "differs");
}

/* --- model.c, model_txn.c --- */
/* The canonical text of a value. It stays valid. */
const char *json_text(const json_t *);
/* The same, cut short for a finding. */
const char *shown(const json_t *);
int key_number(const json_t *key);
const char *key_text(int key);
/* Compares two key numbers, for qsort. */
int key_order(const void *, const void *);
bool key_has_prefix(int key, const json_t *prefix);
/* Compares two answers, but for their texts for people and in_reply_to. */
bool same_answer(const json_t *, const json_t *);
bool has_reason(const json_t *reply, const char *reason);
json_t *model_error(int code);
json_t *model_missing_needs(void);
const struct lease *model_lease(const struct state *, const char *name);
/* True if both names of sessions or leases start with the same @CLIENT/, or neither has a client. */
bool model_same_client(const char *, const char *);
/* The token of the lease, JSON's null while it waits, or nullptr if it wants no lock. */
json_t *model_token(const struct state *, const struct lease *);
bool model_lacks(const struct state *, const json_t *request);
bool model_only_reads(const json_t *request);
/*
 * Runs the request as the entry `at`, or as a read after it, and returns the answer. `said` is the node's answer, which
 * decides what the manual leaves open, such as where a page ends.
 */
json_t *model_run(struct state *, const json_t *request, uint64_t at, bool logged, json_t *said);
json_t *model_txn(struct state *, const json_t *request, uint64_t index, bool logged, const json_t *said);
/* A cell without a value deletes the key at the cell's index. */
void model_put(struct state *, int key, struct cell);

/* --- model_expiry.c --- */
/* The lowest index with which `absent` holds for a missing key. */
uint64_t model_last_deletion(const struct state *, int key);
/* True if `absent` with this index may fail because another key was deleted. */
bool model_may_collide(const struct state *, uint64_t index);
/* Returns no timer unless `ttl` is a number. */
struct key_timer model_new_timer(const struct state *, const json_t *ttl, uint64_t index);
/* As of the last tick; 0 without a timer. */
uint64_t model_remaining_ms(const struct state *, const struct key_timer *);
/* A read without an entry deducts the node's time since the last tick, which judge_remaining_times checks. */
uint64_t model_unlogged_remaining_ms(const struct state *, const struct key_timer *, const json_t *reported);
/* Applies the tick as the entry `at`, and checks the node's reply. */
void model_tick(struct state *, const json_t *tick, uint64_t at, const json_t *reply);

/* --- model_sessions.c --- */
/* Checks what the session of the entry made of it. `before` is the state before it. */
void sessions_judge(struct history *, uint64_t at, const struct state *before);
void sessions_merge(struct history *, uint64_t at);
void sessions_judge_page(const struct history *, uint64_t at, const json_t *request, const json_t *reply);
bool sessions_may_forget(void);
/* A `drop_replies` entry may have evicted any session whose requests all had stamps. */
void sessions_evict(struct history *);
/* How many there are after this entry if none is forgotten. */
uint64_t sessions_count(const struct history *, uint64_t at);

/* --- history.c --- */
extern struct history *history;         /* of the current cluster */

/* Begins a cluster with the log of another one up to the index `base`, or with nothing. */
void history_begin(const struct history *from, uint64_t base, uint64_t inherited, nodeset voters);
/* Takes a line of the node's witness. */
void history_witness(struct node *, char *line);
/* The last entry of this log index. It is beyond `top` if no node has applied that index. */
uint64_t entry_of(const struct history *, uint64_t log_index);
/* A hash of a command that ignores its spelling. */
uint64_t meaning_of(const json_t *);

static inline bool has_command_of(const struct entry *e, const struct call *c)
{
	return e->meaning == c->meaning || e->meaning == c->packed_meaning;
}

nodeset nodes_in(const json_t *names);

static inline const struct entry *latest(void)
{
	return &history->entry[history->top];
}

static inline nodeset members(void)
{
	return latest()->voters | latest()->learners;
}

/* The index that clients see for an entry that has been applied. */
static inline uint64_t visible(uint64_t at)
{
	return at + history->entry[at].state->offset;
}

/* --- calls.c --- */
extern struct call **calls;
extern size_t call_count;

/* Returns nullptr if the node does not run or belongs to another cluster. */
struct call *call(const char *client, struct node *, const char *body);
/* A request of the conductor itself, with a msg_id that no plan uses. Each of the fields follows a comma. */
struct call *call_own(struct node *, const char *type, const char *fields);
void call_answered(struct node *, const char *line, size_t len);
/* No reply has come, and one still can. */
bool call_is_open(const struct call *);
/* True if a call is overdue, but a transfer on a slow link may have restarted its timeout. */
bool calls_wait_for_transfer(void);
/* The checks that need the whole history of the current cluster. */
void calls_settle(void);

/* --- progress.c, space.c, rollback.c --- */
void progress_note_reply(const struct call *);
bool space_is_refusal(const json_t *reply);
void space_judge_refusal(const struct call *);
bool memory_is_refusal(const json_t *reply);
void memory_judge_refusal(const struct call *);
void rollback_answered(struct node *, const json_t *reply, const char *client);

/* --- judge_*.c --- */
void lease_promise(uint64_t began, uint64_t sent_ns, uint64_t ttl_ms);
void lease_expired(uint64_t began);
void judge_keep(const struct call *);

/* The first node has just applied the tick of this entry. */
void judge_expired_keys(uint64_t at);
/* The call has read this state without an entry. */
void judge_remaining_times(const struct call *, const struct state *);

void quorums_note(struct node *, const struct report *);
void quorums_note_reply(struct call *);
void quorums_settle(void);

void judge_transfer(const struct call *);
/* A leader has started a transfer to this node. */
void members_hand_over(const struct node *leader, const char *to);
/* The same, because the leader has found its links too slow. */
void members_judge_yielding(const struct node *leader, const char *to);
void members_settle(void);

void judge_watch(struct node *, const char *client, json_t *body);
void judge_unwatch(const struct call *);
void watches_settle(void);

void register_sent(const struct call *);
void judge_register(const struct call *);
/* The last value that `change` was seen to give the register, or JSON's null. */
json_t *register_value(const char *name);
/* `records` maps names to the records of a backup. Checks that they are no older than this time. */
void registers_judge_backup(const json_t *records, uint64_t sent_ns);
/* A new cluster has these registers; nullptr: they are unknown. */
void registers_begin(const json_t *records);

struct backup {
	const struct history *history;  /* nullptr: there is none yet */
	uint64_t index;
	struct buf text;
	json_t *registers;
};
extern struct backup last_backup;

void judge_backup(struct call *);

void machine_decide(struct history *, const json_t *command);
void machine_restored(uint64_t at, uint64_t sum);
/* Computes the sums, and checks the replies and snapshots against them. */
void machine_settle(void);

#endif
