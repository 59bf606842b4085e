/*
 * memory: measures the state against the node's budget, which lib/node/kit/budget.h divides.  As the state grows, the node
 *
 *  1. shortens its history and its queues, which have borrowed the spare memory;
 *  2. becomes low at the state's limit;
 *  3. as a follower that the quorum does not need, stalls at the ceiling.  Nodes with equal budgets never get there, because
 *     their leader is low first.
 *
 * With --volatile, the log and the snapshots are in memory too.  The room beside the state is then the node's disk.
 *
 * Invariants: without a budget, the room is unlimited.  A node that is low on memory has no room.
 */
#ifndef NODE_SPACE_MEMORY_H
#define NODE_SPACE_MEMORY_H

#include "lib/node/space/host_memory.h"

#define MEMORY_REMEDY "delete keys or raise the limit"

/* A peak of this size always fits, so that the batches of kv and kv-redis delete at any budget. */
enum { SMALL_PEAK_BYTES = 8 << 20 };
enum {
	COPIES_OF_A_REQUEST = 6,        /* in the input, a queue, the log and the lanes */
	COPIES_OF_A_REGISTER = 10,      /* at an acceptor: also in the promises to the proposers that read it */
};

/* The last measurement. */
struct memory_account {
	struct space_context ctx;
	struct host_memory host;
	uint64_t applied;               /* the index at that time */
	int64_t state;                  /* see budget.h */
	int64_t data;                   /* the state without the sessions */
	int64_t value_copies;           /* the part of the state that is kept free for the copies of its largest value */
	int64_t register_copies;        /* what that part would be without the keys */
	int64_t session_copies;         /* the same for its largest session */
	uint64_t recent_largest;        /* the size of the largest value; if that is deleted, it counts until this time */
	uint64_t recent_until_ns;
	int64_t files;                  /* of --volatile */
	int64_t below_limit;            /* the bytes up to the state's limit; negative above it */
	int64_t limit, reserve;         /* the two parts of the budget */
	int64_t above_limit;            /* from the state's limit to the ceiling */
	int64_t margin;
	int64_t slack;                  /* the memory that the system grants beyond the budget, up to a limit */
	int64_t write_copies;           /* the number of copies that one write makes */
	bool is_limited;                /* some request within the documented limits would not fit */
	int64_t longest_write;          /* that fits and grows the state; at most the longest line of a client */
	struct write_basis { int64_t room, value_copies, write_copies; uint64_t recent_largest; } basis;       /* of that length */
	/* The memory per byte of a snapshot: of this state, and of the last one from a peer that was too large. */
	double per_snapshot_byte, per_offered_byte;
	bool is_low;
	int64_t low_data;               /* `data` when there last was no room */
	int64_t expected_peak;          /* the spare memory that long requests may need until this time */
	uint64_t expected_until_ns;
};

struct memory_account memory_account_of(struct space_context);
/* Call it when the directory is loaded. */
void memory_start(struct memory_account *);
/* Also sets the limits that follow from the spare memory.  Only the second function changes `is_low`. */
void memory_measure(struct memory_account *);
void memory_update_low(struct memory_account *);
/* True with --volatile, unless the limit ignores files in memory.  The second function then stands in for the disk. */
bool memory_holds_files(const struct memory_account *);
void memory_measure_as_disk(const struct memory_account *, struct store_space *);

/* The room for the state, and how much of it a growing write needs. */
int64_t memory_room(const struct memory_account *);
int64_t memory_needed(const struct memory_account *, struct space_write);
/* For a write that grows the state. */
enum space_verdict memory_verdict(const struct memory_account *, int64_t in_flight, struct space_write);
/* While less than this is in flight, every write fits, and leaves this much room. */
int64_t memory_plenty(const struct memory_account *, int64_t leaves);
/* The advice for a refusal or a warning.  It ends with MEMORY_REMEDY. */
const char *memory_remedy(const struct memory_account *);

/* The room for the peak of one request, for claims, and for all open backups. */
int64_t memory_for_peak(const struct memory_account *);
int64_t memory_for_claims(const struct memory_account *);
uint64_t memory_for_backups(const struct memory_account *);
/* The room for the copies of a line that this node has not judged itself.  Without a budget, it is unlimited. */
int64_t memory_for_transit(const struct memory_account *);
/* The longest message about registers for which this node has the memory. */
int64_t memory_longest_register(const struct memory_account *);
/* False if this node would refuse the write for its peak, or for the growth of the state. */
bool memory_fits_write(const struct memory_account *, struct space_write);
/* Takes back the spare memory that such a peak needs. */
void memory_expect_peak(struct memory_account *, int64_t bytes);

int64_t memory_below_ceiling(const struct memory_account *);
bool memory_fits_backlog(const struct memory_account *, uint64_t bytes);
/* True if a peer's snapshot with this many bytes and records can be loaded.  If not, its density counts until it is forgotten. */
bool memory_fits_snapshot(struct memory_account *, uint64_t bytes, uint64_t lines);

/* The room for a state together with the copies of its longest line in a snapshot.  A session's line may have more. */
struct load_room { int64_t any, session; };

struct load_room memory_for_loading(const struct memory_account *);
/* False if a state that takes this much memory has a long line whose copies exceed the room. */
bool memory_lines_fit(const struct memory_account *, uint64_t state_bytes, struct longest_lines, struct load_room);
/* False if the system would not grant the copies for a read of this node's largest value. */
bool memory_can_read_values(const struct memory_account *);
/* False if this node has a value with which a follower with that room would be above its ceiling. */
bool memory_values_fit(const struct memory_account *, struct load_room);
void memory_forget_offered_snapshot(struct memory_account *);
int64_t memory_largest_snapshot(const struct memory_account *);

#endif
