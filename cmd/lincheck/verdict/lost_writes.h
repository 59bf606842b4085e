/*
 * lost_writes: counts the acknowledged adds and appends that a history has lost.
 *
 * A write is lost if it completed before the last read of its key started, no read that completed after that start has
 * its element, and no operation can have removed the element.  The count explains a verdict, and never changes it.
 */
#ifndef LINCHECK_LOST_WRITES_H
#define LINCHECK_LOST_WRITES_H

#include "lib/base/buf.h"
#include "cmd/lincheck/history/history.h"

enum { LOST_WRITES_NAMED = 8 };

struct lost_writes {
	uint64_t count, acknowledged;
	uint32_t value[LOST_WRITES_NAMED];      /* the elements of the first lost writes */
};

/* Adds the writes to one set or log. */
void lost_writes_of_key(struct lost_writes *, const struct history *, uint32_t key);
/* Adds the writes that one read of a set or log lacks, whatever the later reads have. */
void lost_writes_of_read(struct lost_writes *, const struct history *, uint32_t key, const struct history_call *read);
/* Adds the appends of all transactions. */
void lost_writes_of_transactions(struct lost_writes *, const struct history *);

/* Appends "4 of 21 acknowledged writes are lost". */
void lost_writes_put_count(struct buf *, const struct lost_writes *);
/* Appends "11, 12 and 13", or ends in "and 90 more" once the elements take `bytes`. */
void lost_writes_put_elements(struct buf *, const struct history *, const struct lost_writes *, size_t bytes);

#endif
