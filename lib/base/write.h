/*
 * write: write(2) with the loop that short writes and signals require.
 */
#ifndef BASE_WRITE_H
#define BASE_WRITE_H

#include "lib/base/buf.h"
#include "lib/base/sharing.h"

/* Writes until done or until a write fails.  Returns the bytes written; if fewer than `len`, errno is set. */
size_t write_shared(int fd, enum sharing, const void *bytes, size_t len);

static inline size_t write_some(int fd, const void *bytes, size_t len)
{
	return write_shared(fd, SHARING_NONE, bytes, len);
}

/* Blocks even if the descriptor has O_NONBLOCK.  Returns false, with errno set, unless all bytes were written. */
[[nodiscard]]
bool write_all(int fd, const void *bytes, size_t len);

/* Writes the buffer and drops what was written.  Returns false, with errno set (perhaps to EAGAIN), if bytes remain. */
static inline bool write_buf_shared(int fd, enum sharing sharing, struct buf *b)
{
	if (b->len)
		buf_drop(b, write_shared(fd, sharing, b->at, b->len));
	return !b->len;
}

static inline bool write_buf(int fd, struct buf *b)
{
	return write_buf_shared(fd, SHARING_NONE, b);
}

/* Copies the rest of `from`.  Returns false, with errno set, if a read or a write fails. */
bool write_from(int fd, int from);

#endif
