/*
 * lz: LZ77 compression (Ziv and Lempel 1977) of data that never leaves the process's memory.
 *
 * The output is a series of sequences.  Each has literal bytes, and then a match: a copy of earlier bytes.
 *
 *     COUNT  LITERAL...  2 * LENGTH + HAS_DISTANCE  [DISTANCE]
 *
 * The numbers are LEB128.  A match without a distance has that of the previous match, which is common in a series of
 * records of one size.  The outputs of several calls can be concatenated, and expanded as one.
 */
#ifndef KEYS_LZ_H
#define KEYS_LZ_H

#include "lib/base/buf.h"

/* Appends the compressed bytes to `out`.  `len` is less than 4 GiB. */
void lz_compress(const char *plain, size_t len, struct buf *out);
/* `len` is the length of the original bytes.  Invalid input is a bug, and fails an assertion. */
void lz_expand(const char *packed, size_t packed_len, char *plain, size_t len);

#endif
