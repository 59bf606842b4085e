/* snapshot: taking, receiving and sending snapshots. */
#ifndef NODE_SNAPSHOT_H
#define NODE_SNAPSHOT_H

#include "lib/node/protocol.h"

enum { SNAPSHOT_CHECKSUM_BYTES = 9 };   /* of a record, with the space after it */

struct snapshot_hold {
	uint64_t since_ns, until_ns;
	uint64_t log_bytes;             /* when the hold started */
	uint64_t index, offset;         /* of the last chunk sent */
};

/* A snapshot in memory, from which a backup is made when the disk has no room for one. */
struct snapshot_copy {
	bool wanted;
	uint64_t index;                 /* 0: none is complete */
	int fd;
};

/* --- snapshot.c --- */
void node_snapshot_turn(struct node *);
/* True while another thread works on a snapshot. */
bool node_snapshot_working(const struct node *);
void node_snapshot_want(struct node *);
bool node_snapshot_due(const struct node *);
/* Resets the state machine to the newest snapshot, or to empty without one, and replays the log from there. */
void node_snapshot_again(struct node *);
/* Call after the state machine has loaded a snapshot that is newer than all of the node's data. */
void node_snapshot_adopt(struct node *, uint64_t index, uint64_t bytes);
/* The estimated and the written bytes of the snapshot that is being written to the disk.  False and 0: none is. */
bool node_snapshot_progress(const struct node *, uint64_t *estimate, uint64_t *written);
/*
 * Returns the descriptor of a snapshot in memory that includes *index, and sets *index to that snapshot's.  The caller
 * closes it.  -1: it is being taken, so call again in each turn.
 */
int node_snapshot_copy(struct node *, uint64_t *index);
/* Call before the state machine is reset. */
void node_snapshot_abandon(struct node *);
void snapshot_warn_no_room(const struct node *, uint64_t index);
void node_snapshot_release(struct node *);

/* Appends the JSON as a line of a snapshot, with its checksum. */
void snapshot_put_line(struct buf *, const char *json, size_t len);
/* The same for each line of the text. Returns their number. */
uint64_t snapshot_put_lines(struct buf *, const struct buf *text);
/* Returns NULL, or the reason why this line cannot belong to the snapshot of that index. */
const char *snapshot_misnamed(struct wire_text line, uint64_t index);
/*
 * Ends a message with at most `most` of these bytes, in whole characters: `,"data":"..","done":true`.
 * Returns how many it took, or -1 without any output if they are not UTF-8.
 */
ssize_t node_put_chunk(struct buf *, const char *bytes, size_t len, size_t most);

/* --- snapshot_compact.c --- */
void snapshot_replace_newest(struct node *, uint64_t index, uint64_t bytes);
void snapshot_compact(struct node *);
/* Drops all that precedes the newest snapshot, unless that is small. */
void snapshot_compact_if_large(struct node *);
/* Drops the log before the newest snapshot.  True: a follower still needs a part of it, so call again soon. */
bool node_snapshot_trim(struct node *);
/* Requests a snapshot in order to free space.  False: none can be taken now. */
bool node_snapshot_hurry(struct node *);

/* --- snapshot_receive.c --- */
void snapshot_receive_turn(struct node *);
/* True while another thread works on a received snapshot. */
bool snapshot_installing(const struct node *);

/* --- snapshot_send.c --- */
void snapshot_chunk_sent(struct node *, uint64_t index, uint64_t offset);
/* True while a follower needs the current snapshot and log, which must then be kept. */
bool snapshot_held(const struct node *);
/* Starts to verify the snapshot file.  Stop the check before loading another snapshot. */
void snapshot_check(struct node *, uint64_t index);
void snapshot_check_turn(struct node *);
void snapshot_check_stop(struct node *);
/* Poll after node_snapshot_want: true once the newest snapshot includes the index and is intact. */
bool node_snapshot_ready(const struct node *, uint64_t index);

#endif
