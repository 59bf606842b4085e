/* snapshot: the private state and functions for taking, loading, sending and receiving snapshots. */
#ifndef NODE_APPLY_SNAPSHOT_H
#define NODE_APPLY_SNAPSHOT_H

#include "lib/node/apply/apply.h"

/* A follower is receiving a snapshot, so that snapshot and the log after it are kept. */
struct snapshot_hold {
	uint64_t since_ns, until_ns;
	uint64_t log_bytes;             /* when the hold started */
	uint64_t index, offset, chunk_ns;       /* of the last chunk sent */
};

/* A snapshot in memory, from which a backup is made when the disk has no room for one. */
struct snapshot_copy {
	bool wanted;
	uint64_t index;                 /* 0: none is complete */
	int fd;
};

/* A snapshot that is being read into the state machine. */
struct snapshot_load {
	uint64_t index, bytes;
	struct buf header;              /* its first record */
};

struct snapshots {
	uint64_t index, bytes;          /* of the newest snapshot */
	struct longest_lines longest;   /* see struct snapshot_status */
	bool unsupported;               /* the machine gives none */
	struct snapshot_load startup;   /* index 0: the snapshot that the node starts from is loaded */

	/* snapshot_take.c */
	struct taking *taking;
	uint64_t log_bytes;             /* storage_total_bytes when the newest snapshot began */
	uint64_t overlap_bytes;         /* bytes that were appended to the log while it was written */
	bool left_long_log;             /* it began with many unapplied entries, which the log's growth since then omits */
	uint64_t loaded_index;          /* of the log's last entry at the node's start */
	uint64_t requested;             /* a request waits for a snapshot that includes this index */
	uint64_t hurried_index;         /* of apply_hurry_snapshot, until that snapshot begins; else 0 */
	uint64_t hurried_ns;
	struct snapshot_copy copy;

	/* snapshot_compact.c */
	uint64_t previous;              /* the log up to this index, and the snapshots before it, may be dropped */
	uint64_t dropped;               /* the snapshots before this index are deleted */
	bool compaction_due;            /* the protocol has not been told of the newest snapshot yet */

	/* snapshot_receive.c */
	struct receiving *receiving;
	struct buf chunk_in;            /* the chunk that was decoded last */
	uint64_t offered_index;         /* of the snapshot to which the last stored chunk belongs */
	struct line_meter offered_lines;

	/* snapshot_send.c */
	struct buf chunk_out;
	struct snapshot_hold hold;
	uint64_t checking, damaged;     /* indexes of snapshots, or 0 */
	bool delays_transfer;           /* no transfer of that snapshot may end before the running check does */
	uint64_t checked_for_peer, checked_for_peer_ns;         /* the last check that a transfer has started */
	uint64_t refused;               /* the last snapshot of another cluster that a peer has offered */
	uint64_t unsent;                /* a new file.  An earlier one of its index may have had another order of lines */
};

/* --- snapshot_send.c --- */
/* True while a follower needs the current snapshot and log, which must then be kept. */
bool snapshot_is_held(const struct apply *);
/* Starts to verify the snapshot file.  Stop the check before loading another snapshot. */
void snapshot_check(struct apply *, uint64_t index);
void snapshot_check_turn(struct apply *);
void snapshot_check_stop(struct apply *);
/* Verifies a snapshot file in one go, while no other check runs.  Returns false if it is damaged, and starts the repair. */
bool snapshot_check_whole(struct apply *, uint64_t index);

/* --- snapshot_compact.c --- */
void snapshot_replace_newest(struct apply *, uint64_t index, uint64_t bytes);
/* The oldest record that the entries after this index or the protocol need, apart from the state that is repeated. */
struct store_pos snapshot_oldest_needed(const struct apply *, uint64_t index);
/* Lets a start from this future snapshot skip the records that it covers.  Appends records, which must be durable first. */
void snapshot_mark_needed(struct apply *, uint64_t index);
/* Compacts the log if that is due and no follower needs it. */
void snapshot_compact_turn(struct apply *);
void snapshot_compact(struct apply *);
/* Drops all that precedes the newest snapshot, unless that is small. */
void snapshot_compact_if_large(struct apply *);

/* --- snapshot_take.c --- */
bool snapshot_is_due(const struct apply *);
/* A new snapshot starts only if the machine's state is final: see poison_command.c. */
void snapshot_take_turn(struct apply *, bool state_is_final);
/* Call before the state machine is reset. */
void snapshot_take_abandon(struct apply *);
void snapshot_take_status(const struct apply *, struct snapshot_status *);
void snapshot_take_release(struct apply *);
void snapshot_warn_no_room(const struct apply *, uint64_t index);

/* --- snapshot_load.c --- */
void snapshot_find_newest(struct apply *);
/* Continues to read a snapshot into the machine, as apply_load_snapshot does. */
int snapshot_load_some(struct apply *, struct snapshot_load *, uint64_t *budget, struct store_report *);
/* Replaces the machine's state with a whole snapshot.  Exits if the snapshot is damaged. */
void snapshot_load_whole(struct apply *, struct snapshot_load *);
/* Resets the machine to the newest snapshot, or to empty without one.  The log is then applied again from there. */
void snapshot_roll_back(struct apply *);

/* --- snapshot_receive.c --- */
void snapshot_receive_turn(struct apply *);
/* True while another thread works on a received snapshot. */
bool snapshot_is_installing(const struct apply *);

#endif
