/*
 * proposal: the writes of one turn, and the log entries that they become.
 *
 * In a busy turn, each run of small commands becomes a batch (keys/batch.h).  Any other command is an entry of its own.
 *
 * Invariant: the entries have the commands in their order of arrival.
 */
#ifndef NODE_REQUESTS_PROPOSAL_H
#define NODE_REQUESTS_PROPOSAL_H

#include "lib/node/keys/batch.h"

/* All zeros is an empty one. */
struct proposal {
	struct batch_command *command;  /* they point into the input */
	bool *is_packable;
	size_t count, command_room, packable_room;
	size_t bytes, packable_count;

	/* Set by proposal_build */
	struct wire_text *entry;
	size_t entry_count, entry_room;
	struct buf batches;             /* the text of those entries that are batches */
};

/* `write` is the parsed body, or nullptr.  The body must stay valid until proposal_clear. */
void proposal_add(struct proposal *, struct wire_text type, struct wire_text body, const struct plain_write *write);
/* True if there are enough small commands to make batches worthwhile. */
bool proposal_is_busy(const struct proposal *);
/* Makes the entries.  No batch exceeds this size, so 0 prevents batches. */
void proposal_build(struct proposal *, size_t batch_bytes_max);
void proposal_clear(struct proposal *);
void proposal_release(struct proposal *);

#endif
