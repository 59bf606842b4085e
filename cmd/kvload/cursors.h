/*
 * cursors: the position from which each client polls each stream.
 *
 * A poll continues after the client's last event.  Clients with even numbers sometimes jump to a recent position, which
 * tests new subscriptions.  The others test subscriptions that last.  In the final reads, a client first follows its
 * subscription to the end, and then reads the whole stream again.  It continues beyond the known end until a poll
 * returns no event, because a duplicate or a publish without an acknowledgment may follow.
 */
#ifndef KVLOAD_CURSORS_H
#define KVLOAD_CURSORS_H

#include "cmd/kvload/workload.h"

enum cursors_progress { CURSORS_WAITING, CURSORS_MOVED, CURSORS_DONE };

struct cursors;

struct cursors *cursors_new(uint64_t keys, uint32_t clients, uint64_t seed);
void cursors_free(struct cursors *);

/* Set the position of a poll, during the load and in the final reads. */
void cursors_aim(struct cursors *, struct op *);
void cursors_aim_final(struct cursors *, struct op *, uint64_t now_ns);

/* Records that the stream has an event at this position. */
void cursors_record_known(struct cursors *, uint64_t key, uint64_t position);
/* Records a position that a publish or a poll has returned. */
void cursors_record_position(struct cursors *, const struct op *, uint64_t position);
/* Records that a poll's position was compacted.  `first` is the oldest available position, or 0 if it is unknown. */
void cursors_record_compacted(struct cursors *, const struct op *, uint64_t first);

/* Ends a poll of the final reads.  If the reader starts to wait for the end now, the end is due at `due_ns`. */
enum cursors_progress cursors_end_final(struct cursors *, const struct op *, bool succeeded, uint64_t due_ns);
/* Returns whether a client that was done must poll again, because another client has found a later event. */
bool cursors_resume(struct cursors *, uint64_t key, uint32_t client);

/* Returns whether the client has passed the end of a stream only because a poll reported a compaction. */
bool cursors_skipped_end(const struct cursors *, uint32_t client);

#endif
