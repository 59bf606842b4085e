/*
 * batch: the format of a log entry that holds several commands.  It needs version 5 of the store.
 *
 *     {"type":"batch","of":["k",VALUE,["SESSION",SEQ,STAMP,"k",VALUE],{"type":"cas",...}],"count":3}
 *
 * A string and the element after it are a write.  An array is a write in a session, where the stamp 0 means none.  An object is
 * any command.  The protocol, the log and the network then work once per batch.
 *
 * A batch has the same effect as its commands in consecutive entries, so it uses `count` of the indexes that clients see.  That
 * field decides, so that those indexes are known without reading the commands.
 */
#ifndef NODE_KEYS_BATCH_H
#define NODE_KEYS_BATCH_H

#include "lib/base/json/wire.h"
#include "lib/base/json/plain_write.h"

enum { BATCH_VERSION = 5, BATCH_COMMANDS_MAX = 1024 };

struct batch_command {
	struct wire_text body;          /* may be absent if `write` has a key */
	struct plain_write write;       /* a key of length 0: only the body counts */
};

/* Appends the entry.  It is shorter than the bodies, plus one byte for each, plus BATCH_OVERHEAD_BYTES. */
void batch_put(struct buf *, const struct batch_command *, size_t count);
enum { BATCH_OVERHEAD_BYTES = 40 };

struct batch {
	uint32_t count;
	struct wire_walk rest;          /* of the array */
	const char *start;
};

/* Returns false for any other entry.  A relay may have changed the order of the fields, white space and escapes. */
bool batch_parse(struct wire_text entry, struct batch *);
/* The number of commands in any entry. */
uint32_t batch_count(struct wire_text entry);
/*
 * Reads the next command.  A write that is not in its plain form becomes a body in `scratch`.  A missing or malformed command
 * becomes a body that the store refuses.
 */
void batch_next(struct batch *, struct batch_command *, struct buf *scratch);
/* Appends the request that a write stands for. */
void batch_put_request(struct buf *, const struct plain_write *);

#endif
