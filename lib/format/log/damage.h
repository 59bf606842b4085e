/*
 * damage: what there is in a segment where no record is, and whether a crash explains it.
 *
 * A crash can only have hit the last flush, which was not acknowledged. That flush overwrote flushed newlines, so each
 * sector (512 bytes) holds either its new text or those newlines. The place is therefore torn only if:
 *
 * - it holds the start of a record up to a sector boundary, or nothing, and then newlines to the end of the sector; and
 * - no later record begins a flush. Other records may follow, as the disk writes sectors in any order.
 *
 * A few stray bytes in the padding are neither: no record is that short.
 *
 * Zeros and the end of the file are never part of a torn record. A crash leaves them only while filling a file.
 * All return -1 and errno where the file cannot be read.
 */
#ifndef LOG_DAMAGE_H
#define LOG_DAMAGE_H

#include "lib/base/line.h"

#include <stdbool.h>
#include <stdint.h>

/* The offset of the first byte in from .. to that is not a newline (or, with zeros_too, a zero). `to` if none is. */
int64_t damage_find(int fd, uint64_t from, uint64_t to, bool zeros_too);

/* True if a record can start with this text, and is longer. */
bool damage_starts_record(const char *text, size_t len);

/* A crash explains those up to DAMAGE_TORN_FLUSH. */
enum damage {
	DAMAGE_NONE, DAMAGE_TORN_RECORD, DAMAGE_TORN_FLUSH,
	DAMAGE_MISSING, DAMAGE_WRONG, DAMAGE_ZEROED, DAMAGE_TRUNCATED,
};

/*
 * Of the place `at` in a file of `size` bytes.  The reader is used for what follows.
 * may_end_bare: the filled part of the file may have ended exactly at that place.
 */
int damage_judge(int fd, uint64_t at, uint64_t size, bool may_end_bare, struct line_reader *);

#endif
