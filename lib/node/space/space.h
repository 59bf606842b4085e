/*
 * space: keeps a node alive on a disk that fills up.
 *
 * The directory holds a snapshot and the log after it.  Only the next snapshot frees that log, so the node keeps room
 * for one.  The free space beyond that room is the headroom.  As it shrinks, the node
 *
 *  1. drops the log before its snapshot, and takes the next snapshot early.  Writes wait if they would use up the room;
 *  2. becomes low if neither helps.  A low leader refuses writes that can grow the state;
 *  3. refuses all writes, or as a follower drops entries, once the log has used up the store's reserve too.
 *
 * Invariant: the log grows only into space that was free at the last measurement, and a floor remains for elections.
 * The nodes report their room to each other (space_peers.c), so a leader applies these rules to its best quorum.
 */
#ifndef NODE_SPACE_H
#define NODE_SPACE_H

#include "lib/node/protocol.h"

/* The bytes that a node can still accept: for a larger state, and for the log alone. */
struct room { int64_t state, log; };
#define ROOM_UNLIMITED (INT64_MAX / 4)

struct space_peer {
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct room room;
	uint64_t heard_ns;
	uint64_t probe_ns;              /* when a stalled peer is next sent entries */
};

struct space {
	struct store_space disk;
	uint64_t measured_ns;
	int64_t margin;                 /* of the headroom; also the full size of the reserve */
	int64_t needed;                 /* for the next snapshot, or the rest of the current one */
	int64_t gain;                   /* what a snapshot would free */
	int64_t plenty;                 /* while less than this is in flight, every write fits */
	int64_t excess;                 /* by how much the last snapshot was larger than estimated */
	uint64_t applied_bytes;         /* the log up to this value of store_appended is applied */
	uint64_t mark_bytes, mark_index;        /* its next value, once that index is applied */
	size_t wanted;                  /* the length of a write that waits for room, or 0 */
	bool wanted_grows;
	bool taking;                    /* a snapshot is being written to the disk */
	bool ending;                    /* the current segment was ended early, and the next one is not durable yet */
	uint64_t ending_records;        /* the records of the log once the next one has begun; 0: not known yet */
	uint64_t moved_bytes;           /* store_appended at that time */
	bool exhausted;                 /* the node has no way to free more space */
	bool low, dropping;             /* dropping: it has dropped entries, and has not accepted any since */
	bool lacks_snapshot;            /* it has abandoned a snapshot that a peer was sending */
	uint64_t lacks_since;           /* the applied index at that time */
	size_t refused_bytes;           /* of the last write that this node's own disk had no room for */
	uint64_t refused_ns;
	size_t dropped_bytes;           /* the room that the last dropped message needed */
	uint64_t refill_ns;             /* the earliest time for the next attempt to enlarge the reserve */
	uint64_t retry_ns, retry_free;  /* after an abandoned snapshot: see may_retry */
	struct space_peer peer[MEMBERS_MAX];    /* those with little room */
	size_t peers;
	struct room quorum;             /* of the best quorum without regard to this node's disk */
	uint64_t hand_over_ns;          /* the earliest time for the next transfer */
};

enum space_verdict { SPACE_ACCEPT, SPACE_WAIT, SPACE_REFUSE };

/* --- space.c --- */
/* Call when the directory is loaded. */
void space_open(struct node *);
void space_turn(struct node *);
/* May a write of this length be proposed?  After SPACE_WAIT, space_waits is true until it is worth asking again. */
enum space_verdict space_admit(struct node *, size_t len, bool grows);
bool space_waits(const struct node *);
/* False if every write of this length is accepted, whether it grows the state or not. */
bool space_is_scarce(struct node *, size_t len);
/* May the node append this much for its own purposes? */
bool space_log_fits(const struct node *, size_t bytes);
/* True if a message of the protocol has to be dropped, because its content cannot be stored. */
bool space_drops(struct node *, const struct wire_line *);
/* Has the node stopped following the log for lack of space? */
bool space_stalled(const struct node *);
struct room space_room(const struct node *);
void space_status(struct node *, json_t *status);

/* The estimated size of a snapshot of the applied state. */
uint64_t space_state_bytes(const struct node *);
/* Is there room for a whole snapshot, and is no retry pending? */
bool space_snapshot_fits(const struct node *);
/* True if no snapshot is in progress, and none can start before space is added. */
bool space_snapshot_blocked(const struct node *);
/* Call before each write to a snapshot file.  False: the snapshot has to be abandoned. */
bool space_snapshot_may_write(struct node *, size_t bytes);
/* A snapshot was completed or abandoned with this many bytes.  `estimate` is 0 for a received one. */
void space_snapshot_ended(struct node *, uint64_t estimate, uint64_t bytes, bool complete);

/* --- space_peers.c --- */
/* Adds this node's room to a message, unless it has plenty. */
void space_put_room(const struct node *, struct buf *);
/* Reads the fields state_room and log_room of a peer's message. */
void space_read_room(struct node *, const struct wire_line *, const struct wire_value field[2]);
bool space_peer_is_stalled(struct node *, const char *name);
/* Updates `quorum`.  A leader without the room that it needs transfers its leadership if others have that room. */
void space_peers_turn(struct node *, struct room needed);
/* Replies with the error that names the nodes without room. */
struct origin;
void space_refuse(struct node *, const struct origin *, size_t len);

#endif
