/*
 * What the files of cmd/kvload share that make a run: the clients and what they wait for.
 *
 * All requests have the same time to live, and all that wait to be asked again wait as long: so lists in order of time
 * are the clocks of these.  Those that think have a heap.
 */
#ifndef KVLOAD_INSIDE_H
#define KVLOAD_INSIDE_H

#include "lib/base/buf.h"
#include "lib/base/line.h"
#include "lib/base/os/spawn.h"
#include "lib/base/json/wire.h"
#include "lib/core/kit/linked.h"
#include "cmd/kvload/answer.h"
#include "lib/base/os/arrival.h"
#include "cmd/kvload/cursors.h"
#include "cmd/kvload/finder.h"
#include "cmd/kvload/leftovers.h"
#include "cmd/kvload/load.h"
#include "cmd/kvload/transcript.h"

#include <signal.h>

#define LOAD_MS UINT64_C(1000000)
#define LOAD_NEVER UINT64_MAX

enum client_state { CLIENT_IDLE, CLIENT_ASKING, CLIENT_RETRYING, CLIENT_THINKING, CLIENT_STATES };

/* The fields that every operation uses come first, up to and including op.to. */
struct client {
	uint8_t state;                  /* enum client_state */
	bool measured;                  /* the operation began after the warm-up */
	bool open;                      /* an earlier request of the operation may have happened, or may yet */
	bool failing;                   /* its last operation on a key ended without a result */
	uint32_t again;                 /* requests of the operation but for the first; they have the last msg_ids */
	struct linked_node link;        /* in the list of its state */
	uint64_t began_ns;              /* the operation; in an open loop, when it should have */
	uint64_t asked_ns;              /* the request, or when the answer came that has it wait; THINKING: until then */
	uint64_t msg_id;                /* of the last request */
	struct op op;
	uint64_t until_ns;              /* it is asked for no longer; set once it is not answered, or is to be asked again */
	uint64_t seq;                   /* in its session: of this operation, or of the last that had one */
	uint64_t process;               /* in the transcript */
	uint32_t session;               /* how many it had before this one */
	/* locks.c */
	uint32_t lease;                 /* how many it has had */
	uint32_t dest;                  /* which of l->dest was asked last */
	uint64_t witness;               /* the process in the transcript that tells whether its lease ended */
	uint64_t held_ns;               /* since when it has the lock */
	bool fenced;                    /* the lock has a fencing token, so its lease may expire */
	struct spawned adapter;         /* with --exec; pid 0: none runs */
	bool exiting;                   /* the adapter's stdout has ended, and adapter.out is a pidfd */
	bool occupied;                  /* the last dequeue found an element, or the last lock found another owner */
	struct buf reply;
	char node[WIRE_NAME_BYTES_MAX + 1];     /* see op.node */
};

struct dest {
	struct buf text;                /* `","dest":"n1","body":{` */
	char node[WIRE_NAME_BYTES_MAX + 1];
};

struct load {
	const struct load_options *options;
	struct load_result *result;
	struct workload *workload;
	struct cursors *cursors;        /* NULL unless the keys are streams */
	struct client *client;
	struct client *finder;          /* after the last client: asks for the leader; else THINKING, not in the heap */
	struct finder probes;           /* they have the name of `finder` */
	struct leftovers leftovers;
	struct linked_queue list[CLIENT_STATES];       /* each by asked_ns */
	struct client **thinking;       /* a heap */
	uint32_t thinkers;
	struct micro *micros;           /* of all clients */
	struct line_reader in;
	struct buf out;
	enum sharing out_sharing;
	struct dest *dest;
	size_t dests;                   /* 0: the leader is not known yet */
	char name[LOAD_NAME_BYTES_MAX + 1];     /* of ourselves, in lockstep */
	char prefix[LOAD_NAME_BYTES_MAX + 8];   /* of the clients' names */
	size_t prefix_len;
	char id_suffix[20];             /* of sessions and leases: a dot and the nonce, or empty */
	uint64_t now;
	bool began;                     /* a leader is known, if one is asked for: what follows is set */
	uint64_t measure_ns, end_ns;    /* measure: the warm-up is over; end: no operation begins */
	uint64_t find_ns;               /* a leader has to be known by then */
	struct arrival arrival;
	uint64_t draws;                 /* what is drawn besides operations */
	uint64_t begun;                 /* measured operations */
	uint32_t holders;               /* clients that have a lock and think: a run does not end before they give it back */
	uint64_t processes;
	uint64_t last_answer_ns;
	const char *trouble;
	struct buf value;               /* the result of an adapter's read, as JSON */
	struct buf list_read;           /* one list of a transaction's result */
	uint64_t writes;                /* the adapters' operations that stored a value or acquired a lock */
	uint64_t failed_writes;         /* of registers, in a row, in the load */
	uint32_t failed_key;            /* of the last of them */
	uint64_t other_results;         /* their other successes, and the mismatches of locks */
	bool has_events;                /* a poll has returned an event */
	uint64_t enqueues;              /* that were started */
	const char *failure;            /* how an adapter last failed, as in "timed out" */
	bool over;                      /* the load starts no more operations, whatever the options say */
	bool input_ended;               /* in lockstep */
	/* ending.c */
	enum phase phase;
	struct members *members;        /* while the nodes are being listed */
	uint8_t *used_keys;             /* a bit per key, if there are too many to read them all; or NULL */
	uint32_t lanes;                 /* the clients of each node, after load_assign_clients; or 0 */
	struct load_options assigned;   /* replaces the options then */
};

/* Returns FAULTLINE_CLIENT, which is unique among the loads that share a history. */
static inline uint32_t client_number(const struct load *l, const struct client *c)
{
	return l->options->place * l->options->clients + (uint32_t)(c - l->client);
}

static inline bool has_session(const struct load *l, const struct client *c)
{
	return l->options->sessions && c->op.kind != WORKLOAD_READ && (c->op.kind != WORKLOAD_LOCK || c->op.stage == LOCK_HELD);
}

static inline bool client_is_busy(const struct client *c)
{
	return c->state == CLIENT_ASKING || c->state == CLIENT_RETRYING;
}

static inline uint64_t latest(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* Returns true if the run can neither send nor receive any more. */
static inline bool load_is_broken_off(const struct load *l)
{
	return load_stopped || l->trouble || l->input_ended;
}

/* To the end of that list; asked_ns is now. */
static inline void client_move(struct load *l, struct client *c, enum client_state state)
{
	linked_queue_remove(&l->list[c->state], &c->link);
	linked_queue_append(&l->list[state], &c->link);
	c->state = (uint8_t)state;
	c->asked_ns = l->now;
}

/* --- operation.c --- */

/* From its list to those that think, for a random pause. */
void client_think(struct load *, struct client *, uint64_t mean_ns);
/* Is nothing more to begin? */
bool operation_over(const struct load *);
/* All that is due now begins, and what takes too long ends. */
void operation_turn(struct load *);
void operation_answer(struct load *, const char *line, size_t len);
/* The run is over: what is under way is unknown. */
void operation_abandon(struct load *);
/* When operation_turn is to be called next, at the latest. */
uint64_t operation_due(const struct load *);

void operation_start(struct load *, struct client *);
/* Starts the client's operation after the load, without measuring it. */
void operation_start_unmeasured(struct load *, struct client *);
/* Ends the client's operation, if it has one in flight, as if it had timed out. */
void operation_give_up(struct load *, struct client *);
void operation_take_code(struct load *, struct client *, const struct answer *);
/* Adds a line to the transcript, if there is one. */
void operation_tell(struct load *, const struct op *, uint64_t process, enum history_line_type, const struct answer *);

/* --- request.c --- */

/* `{"src":"...`, without the closing quote. */
void operation_put_src(struct load *, const struct client *);
/* `{"src":"...","dest":"...","body":{` to the node that the client asked last. */
void operation_address(struct load *, const struct client *);
/* Sets one of l->dest. */
void operation_set_dest(struct dest *, const char *node, size_t len);
/* Writes the name of the client's session or lease with this number, as a JSON string. */
void operation_put_id(struct load *, const struct client *, uint32_t number);
/* The request of the client's operation, and one more than before. */
void operation_ask(struct load *, struct client *);
/* Sets the node that the history names for the client's operation.  "*" is not a node. */
void operation_note_node(struct client *, const char node[static WIRE_NAME_BYTES_MAX + 1]);

/* --- locks.c --- */

/* What stands in the body of the next request for a lock. */
void lock_put(struct load *, const struct client *);
/* False: it is for operation.c to go on, with the code as it is now. */
bool lock_answer(struct load *, struct client *, struct answer *);
/* Records that the client has acquired its lock, and starts to hold it.  `token` is NULL if the lock has none. */
void lock_take(struct load *, struct client *, const uint64_t *token);
/* A client that has a lock has thought: it gives it back. */
void lock_release(struct load *, struct client *);
/* Ends an operation on a lock: records whether the lease expired, and decides whether an unlock must follow. */
void lock_end(struct load *, struct client *, enum history_line_type);

/* --- adapter.c, which exits with a message if an adapter cannot run or prints garbage --- */

void adapter_ask(struct load *, struct client *);
void adapter_await(struct load *, uint64_t due_ns, const sigset_t *signals);
/* Kills the process group, unless the adapter has `exited`.  Returns the status of waitpid. */
int adapter_stop(struct client *, bool exited);

/* --- final.c --- */

enum {
	FINAL_MS = 15000,               /* for which a read is retried */
	FINAL_RETRY_MS = 200,
	FINAL_KEYS_MAX = 10000,         /* without --exec */
};

/* Waits for a reply, at most until `until_ns`, and ends the operations that have timed out. */
void final_await(struct load *, uint64_t until_ns, const sigset_t *signals);
/* Reads every key at every client, and sets their `failing` if they have not finished.  False: nobody has read some key. */
bool final_reads(struct load *, const sigset_t *signals);

/* --- ending.c --- */

/* Runs all that follows the load.  Returns NULL, or why the run fails. */
const char *ending_run(struct load *, const sigset_t *signals);

/* --- members.c --- */

/* Lists the store's nodes, and assigns `lanes` new clients to each. */
void members_assign(struct load *, uint32_t lanes, const sigset_t *signals);
/* Takes a reply to l->finder while l->members is set. */
void members_take(struct load *, const struct answer *, const char *line, size_t len);

/* --- load.c --- */

/* Opens what a run needs; l->name is set in lockstep. */
void load_open(struct load *);
/* Replaces the clients by `lanes` new ones for each node.  A new client sends only to its node, and never pauses. */
void load_assign_clients(struct load *, char (*node)[WIRE_NAME_BYTES_MAX + 1], size_t nodes, uint32_t lanes);
/* Sends the pending requests, and takes the replies that arrive first, at most until `due_ns`. */
void load_await(struct load *, uint64_t due_ns, const sigset_t *signals);
/* Writes as much of l->out as the descriptor takes.  An error sets l->trouble. */
void load_write(struct load *);
/* What follows from the time and the answers that have come. */
void load_step(struct load *);
/* All was begun that should be, and is over. */
bool load_done(const struct load *);
/* When load_step is to be called next, at the latest. */
uint64_t load_due(const struct load *);

/* --- lockstep.c --- */

void load_in_lockstep(struct load *, const sigset_t *signals);
/* Reports that the load is idle until `due_ns`, and takes the next line. */
void lockstep_await(struct load *, uint64_t due_ns, const sigset_t *signals);

#endif
