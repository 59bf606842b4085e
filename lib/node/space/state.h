/* state: the private fields and functions of space.  See space.h. */
#ifndef NODE_SPACE_STATE_H
#define NODE_SPACE_STATE_H

#include "lib/node/space/growers.h"
#include "lib/node/space/space.h"

enum { NEW_SEGMENT_BYTES = 128 << 10 }; /* more than a new segment preallocates */
enum { RECORD_BYTES = 128 };            /* that the log adds to a command, at most */
enum { STATE_PER_USEFUL_GAIN = 16 };    /* a snapshot is worth its cost if it frees this part of its size */
#define MS UINT64_C(1000000)
#define FRESH_NS (10 * MS)              /* a measurement is good for this long */

/* The bytes that a node can still accept: for a larger state, and for the log alone. */
struct room { int64_t state, log; };
#define ROOM_UNLIMITED (INT64_MAX / 4)

/* The last measurement of the disk, and the quantities that follow from it. */
struct measurement {
	struct store_space disk;
	uint64_t at_ns;                 /* 0: it is out of date */
	int64_t margin;                 /* of the headroom; also the full size of the reserve */
	int64_t needed;                 /* for the next snapshot, or the rest of the current one */
	int64_t rewrite;                /* for moving the registers out of the oldest segment, and for one promise */
	int64_t largest_register;       /* a read of that register logs this twice */
	int64_t gain;                   /* what a snapshot would free */
	int64_t freeable;               /* the same after a pass has moved the registers */
	int64_t plenty;                 /* while less than this is in flight, every write fits */
	bool taking;                    /* a snapshot is being written to the disk */
	uint64_t applied_bytes;         /* the log up to this value of space_logged_bytes is applied */
	uint64_t mark_bytes, mark_index;        /* its next value, once that index is applied */
};

/* The last measurement of the memory. */
struct memory_measurement {
	uint64_t applied;               /* the index at that time */
	int64_t state;                  /* see budget.h */
	int64_t data;                   /* the state without the sessions */
	int64_t peak;                   /* the part of the state that is kept free for the copies of its largest value */
	int64_t session_peak;           /* the same for its largest session */
	uint64_t recent_largest;        /* the size of the largest value; if that is deleted, it counts until this time */
	uint64_t recent_until_ns;
	int64_t files;                  /* of --volatile */
	int64_t shortfall;              /* the part of the budget that the host's other processes have taken */
	int64_t held;                   /* the resident memory and the files; 0 unless the headroom is limited */
	uint64_t trim_ns;               /* the earliest time for the next trim of the heap */
	uint64_t stored_index;          /* the state is restored once this entry is applied */
	int64_t room;                   /* up to the state's limit; negative above it */
	int64_t margin;                 /* by how much a write may exceed the room */
	/* The memory per byte of a snapshot: of this state, and of the last one from a peer that was too large. */
	double per_snapshot_byte, per_offered_byte;
	bool is_low;
	int64_t low_data;               /* `data` when there last was no room */
	int64_t expected_peak;          /* the spare memory that long requests may need until this time */
	uint64_t expected_until_ns;
};

/* The memory of the stored replies and timers that entries in flight may add. */
struct claims {
	int64_t older, newer;           /* of the entries up to this index, and of the others */
	uint64_t older_index;
	int64_t wanted;                 /* by the write that waits */
};

/* See clients.c. */
struct client_room {
	bool is_near_limit;             /* the growth is being followed */
	struct growers growers;
	int64_t data_bytes;             /* kv_data_bytes after the last command; 0: not known yet */
	struct space_write refused;     /* the named client's write that needs the most room, unless its length is 0 */
	uint64_t refusing_ns;           /* when that write last did not fit */
	int64_t refused_data_bytes;     /* data_bytes when it was refused */
};

/* The current segment was ended early to free space. */
struct segment_end {
	bool pending;                   /* the next segment is not durable yet */
	uint64_t records;               /* the records of the log once the next one has begun; 0: not known yet */
	uint64_t log_bytes;             /* storage_total_bytes at that time */
};

/* The log before a snapshot is kept for followers, even if writes have to wait, until this time. */
struct old_log { uint64_t snapshot, until_ns; };

/* The last pass that has moved the records of the registers. */
struct register_pass {
	uint64_t log_bytes;             /* storage_total_bytes at its start */
	int64_t moved_bytes;
	bool awaits_move;               /* it has ended a segment for the oldest record */
};

/* After an abandoned snapshot, the next attempt waits for this time, and then up to `wait_ns` for this room. */
struct snapshot_retry {
	uint64_t earliest_ns, wait_ns;
	int64_t room;
};

struct space_peer {
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct room room;
	uint64_t memory_budget;         /* if memory, and not the disk, limits that room; else 0 */
	int64_t snapshot_room;          /* the largest snapshot that a stalled peer can receive and keep; else 0 */
	bool dispensable;               /* this node leads a quorum that has room without the peer */
	uint64_t backlog;               /* otherwise: the bytes that the peer has to log in order to catch up */
	uint64_t reported_ns;
	uint64_t probe_ns;              /* when a stalled peer is next sent entries */
};

struct space {
	const struct node_env *env;
	struct storage *storage;
	const struct outbox *outbox;
	struct consensus *consensus;
	struct apply *apply;
	struct measurement measured;
	struct memory_measurement memory;

	/* admit.c */
	struct space_write wanted;      /* waits for room, unless its length is 0 */
	bool wants_no_disk;             /* it waits only for the entries in flight, and this disk has room */
	struct space_write refused;     /* the last write that this node itself had no room for */
	uint64_t refused_ns;
	bool dropping;                  /* the node has dropped entries, and has not accepted any since */
	size_t dropped_bytes;           /* the room that the largest message has needed since the log reached this index */
	int64_t dropped_peak;           /* the same for its memory: see demand.c */
	uint64_t dropped_index;

	/* clients.c */
	struct client_room clients;

	/* demand.c */
	struct claims claims;

	/* snapshot.c */
	int64_t excess;                 /* by how much the last snapshot was larger than estimated */
	struct snapshot_retry take, receive;
	bool lacks_snapshot;            /* the node has abandoned a snapshot that a peer was sending */
	uint64_t too_large_index;       /* that snapshot would exceed the memory, so a retry is useless; else 0 */
	uint64_t lacks_since;           /* the applied index at that time */
	uint64_t offered_index, chunk_ns;       /* of the last chunk that was let through */

	/* space.c */
	bool low;                       /* on disk space, or stalled */
	bool is_short;                  /* space is short, so the node frees what it can */
	bool exhausted;                 /* the node has no way to free more space */
	struct segment_end segment_end;
	uint64_t separated_index;       /* the last index of the log when separate_old_log ended a segment */
	uint64_t refill_ns;             /* the earliest time for the next attempt to enlarge the reserve */

	/* refusal.c */
	struct { bool of_disk, of_memory; } warned;

	/* followers.c */
	struct old_log old_log;
	uint64_t snapshot_for_peer_ns;  /* the earliest time for the next snapshot on behalf of a stalled follower */

	/* registers.c */
	struct register_pass register_pass;

	/* peers.c */
	struct space_peer peer[MEMBERS_MAX];    /* those with little room */
	size_t peers;
	struct room quorum;             /* of the best quorum without regard to this node's disk */
	uint64_t transfer_ns;           /* the earliest time for the next transfer of the leadership */
	uint64_t led_epoch, led_since_ns;       /* of this node's last leadership */
	unsigned transfers;             /* attempts in that leadership, without a long pause between them */
	uint64_t commit, commit_ns;     /* when the commit index last advanced, or had reached the end of the log */
	uint64_t dispensable_epoch;     /* the leader of this epoch has no use for this node; 0: none has stated that */
	bool is_needed;                 /* the leader needs this node, which has had room for its backlog */
};

/* --- measure.c: all quantities are bytes, and may be negative --- */
void space_measure(struct space *);
void space_measure_if_older(struct space *, uint64_t ns);
/* The log so far, as if it had no batches.  A packed write can be much shorter than its line in a snapshot. */
uint64_t space_logged_bytes(const struct space *);
int64_t space_free_bytes(const struct space *);
/* The blocks that the log's files have beyond their records. */
int64_t space_preallocated(const struct space *);
int64_t space_headroom(const struct space *);
/* The space that only elections and restarts may use. */
int64_t space_floor(const struct space *);
/* The log can grow by this much before it reaches the floor. */
int64_t space_above_floor(const struct space *);
int64_t space_snapshot_room(const struct space *);
/* The space that would be free without the log and the newest snapshot. */
int64_t space_volume(const struct space *);
/* The room that this node reports. */
struct room space_own_room(const struct space *);
/* The largest snapshot that this node could receive now, and then replace by one of its own. */
int64_t space_largest_snapshot(const struct space *);

/* True if memory, and not the disk, limits the room of this node. */
bool space_memory_is_scarcer(const struct space *);

/* --- memory.c: without a budget, the room is unlimited --- */
/* True with --volatile, unless the limit ignores files in memory. */
bool space_files_use_memory(const struct space *);
void space_measure_memory_as_disk(const struct space *, struct store_space *);
void space_update_memory_low(struct space *);
/* By how much the state may still grow, and how much of that a growing write needs. */
int64_t space_memory_room(const struct space *);
int64_t space_memory_needed(const struct space *, struct space_write);
/* For a write that grows the state. */
enum space_verdict space_memory_verdict(const struct space *, int64_t in_flight, struct space_write);
/* While less than this is in flight, every write fits. */
int64_t space_memory_plenty(const struct space *);
/* The room for the peak of one request, and for claims: see demand.c. */
int64_t space_memory_for_peak(const struct space *);
int64_t space_memory_for_claims(const struct space *);
/* Takes back the spare memory that such a peak needs. */
void space_memory_expect_peak(struct space *, int64_t bytes);
/* The bytes that a follower or an acceptor may still add to its state. */
int64_t space_memory_below_ceiling(const struct space *);
bool space_memory_fits_backlog(const struct space *, uint64_t bytes);
/* True if a peer's snapshot with this many bytes and records can be loaded. */
bool space_memory_fits_snapshot(struct space *, uint64_t bytes, uint64_t lines);
int64_t space_memory_largest_snapshot(const struct space *);
void space_put_memory_status(const struct space *, json_t *status, bool is_low);

/* --- clients.c --- */
/* The most room that one client has to leave for the others.  0 unless the rights name several writers. */
int64_t space_shared_room(const struct space *);
void space_update_clients(struct space *);
/* False if dropping replies is not worth it for a client that has to leave room. */
bool space_drop_helps_client(const struct space *, struct space_write, int64_t droppable);
void space_note_verdict(struct space *, struct space_write, enum space_verdict);
/* True while this leader refuses the usual writes of some named client. */
bool space_refuses_clients(const struct space *);

/* --- demand.c --- */
/* 0 for a message of the usual size. */
int64_t space_peak_of_message(const struct space *, struct wire_text body);
/* True if this follower has to drop a message with that peak. */
bool space_follower_avoids_peak(const struct space *, int64_t peak);
bool space_claim_must_wait(const struct space *, int64_t bytes);
/* Releases the claims of applied entries.  Call it after the turn's writes were proposed. */
void space_release_claims(struct space *);

/* --- snapshot.c --- */
/* False if a chunk of the snapshot with this index has to be dropped. */
bool space_may_receive(struct space *, uint64_t index);

/* --- followers.c --- */
/* Drops the log before the newest snapshot.  `urgent`: its space is needed.  True: part of it stays for a follower. */
bool space_trim_log(struct space *, bool urgent);
void space_help_stalled_followers(struct space *);

/* --- registers.c --- */
/* The bytes of other records that the records of the registers keep in the log. */
int64_t space_kept_by_registers(const struct space *, const struct registers_extent *);
/* True if ending the segment helps to free at least this many bytes. */
bool space_must_move_registers(struct space *, int64_t least);
/* True while the old records of moved registers are kept, because the new ones are not durable yet. */
bool space_is_moving_registers(const struct space *);

/* --- peers.c --- */
bool space_peer_is_stalled(struct space *, const char *name);
int64_t space_peer_snapshot_room(struct space *, const char *name);
/* True if the leader has room without this node, or if this node has no room to catch up with it. */
bool space_is_dispensable(const struct space *);
/* True if the leader has reported little room in a budget that is not larger than this node's. */
bool space_leader_lacks_memory(const struct space *);
void space_note_commit(struct space *);
/* Updates `quorum`.  A leader without the room that it needs transfers its leadership if others have that room. */
void space_update_quorum(struct space *, struct room needed);

/* --- refusal.c --- */
/* Logs when this node becomes low, and when it has room again. */
void space_log_shortage(struct space *);

/* --- admit.c --- */
/* Bytes that are proposed, or about to be, and that may yet grow the state. */
int64_t space_in_flight(const struct space *, struct space_batch);
/* The bytes that a write of this length uses, and the room that a node must report in order to accept it. */
int64_t space_cost(size_t len, bool grows);
struct room space_needed_room(const struct space *, struct space_write);
/* For a write that grows the state. */
int64_t space_needed_headroom(const struct space *, struct space_write);
enum space_verdict space_verdict(const struct space *, struct space_batch, struct space_write);
/* The write waits for room on the disk. */
void space_want(struct space *, struct space_write);
/* True if this follower may store that many bytes of entries. */
bool space_entries_fit(const struct space *, size_t bytes);

#endif
