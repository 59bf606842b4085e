/* context: the constants and types that all modules of space share.  Sizes are in bytes, and signed ones may be negative. */
#ifndef NODE_SPACE_CONTEXT_H
#define NODE_SPACE_CONTEXT_H

#include "lib/node/apply/apply.h"
#include "lib/node/space/types.h"

enum { NEW_SEGMENT_BYTES = 128 << 10 }; /* more than a new segment preallocates */
enum { RECORD_BYTES = 128 };            /* that the log adds to a command, at most */
enum { LONG_MESSAGE_BYTES = 320 << 10 };        /* a longer message of a leader has a single entry */
enum { STATE_PER_USEFUL_GAIN = 16 };    /* a snapshot is worth its cost if it frees this part of its size */
#define MS UINT64_C(1000000)

/* The parts of the node below space.  A module that uses them keeps a copy, which never changes. */
struct space_context {
	const struct node_env *env;
	struct storage *storage;
	const struct outbox *outbox;
	struct consensus *consensus;
	struct apply *apply;
};

/* A node's room for a larger state, and for the log alone. */
struct room { int64_t state, log; };
#define ROOM_UNLIMITED (INT64_MAX / 4)

/* A write that grows the state needs its length twice: in the log and in the next snapshot. */
static inline int64_t write_cost(size_t len, bool grows)
{
	return (int64_t)(len + RECORD_BYTES) * (grows ? 2 : 1);
}

static inline int64_t batch_cost(struct space_batch batch)
{
	return (int64_t)(batch.bytes + batch.count * RECORD_BYTES);
}

static inline uint64_t whole_mib(uint64_t bytes)
{
	return (bytes + (1 << 19)) >> 20;
}

#endif
