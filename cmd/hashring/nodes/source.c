/* source: see source.h */
#include "cmd/hashring/nodes/source.h"

#include <errno.h>
#include <unistd.h>
#include <sys/stat.h>

#include "lib/base/write.h"
#include "cmd/hashring/input/flow_io.h"
#include "cmd/hashring/nodes/census.h"

enum { PIECE_BYTES = 1 << 16, HELD_BYTES_MAX = 32 << 20 };

struct source {
	int fd;
	off_t start;                    /* of the text in a regular file; -1: fd is a stream */
	int copy;                       /* the temporary file, or -1 */
	uint64_t evicted;               /* bytes before those in `text` */
	struct buf *text;
	struct census census;
};

/* Empties the buffer.  Without a temporary file, a stream has to stay in memory.  Returns false on a write error. */
static bool evict(struct source *s)
{
	if (s->start < 0 && !census_failed(&s->census)) {
		if (s->copy < 0)
			s->copy = flow_temporary_file();
		if (s->copy < 0)
			return true;
		if (!write_all(s->copy, s->text->at, s->text->len))
			return false;
	}
	s->evicted += s->text->len;
	s->text->len = 0;
	return true;
}

static enum source_result read_and_count(struct source *s, struct nodes_fault *f)
{
	for (;;) {
		char *piece = buf_room(s->text, PIECE_BYTES);
		ssize_t n = flow_read(s->fd, piece, PIECE_BYTES);

		if (n < 0)
			return SOURCE_UNREADABLE;
		if (census_add(&s->census, piece, (size_t)n, f))
			return SOURCE_REFUSED;
		if (!n)
			return SOURCE_OK;
		s->text->len += (size_t)n;
		if ((s->evicted || s->text->len + PIECE_BYTES > HELD_BYTES_MAX) && !evict(s))
			return SOURCE_NOT_COPIED;
	}
}

/* Reads at most the evicted bytes, which are those that the census has seen. */
static enum source_result read_again(struct source *s)
{
	int fd = s->copy < 0 ? s->fd : s->copy;
	ssize_t n = 1;

	if (lseek(fd, s->copy < 0 ? s->start : 0, SEEK_SET) < 0)
		return SOURCE_UNREADABLE;
	buf_room(s->text, s->evicted);
	while (n > 0 && s->text->len < s->evicted) {
		n = flow_read(fd, s->text->at + s->text->len, s->evicted - s->text->len);
		s->text->len += n > 0 ? (size_t)n : 0;
	}
	return n < 0 ? SOURCE_UNREADABLE : SOURCE_OK;
}

enum source_result source_read_nodes(int fd, const struct nodes *empty, struct buf *text, struct nodes_fault *f)
{
	struct source s = { .fd = fd, .start = -1, .copy = -1, .text = text, .census.empty = empty };
	enum source_result result;
	struct stat st;
	int reason;

	if (!fstat(fd, &st) && S_ISREG(st.st_mode))
		s.start = lseek(fd, 0, SEEK_CUR);
	result = read_and_count(&s, f);
	if (result == SOURCE_OK && s.evicted)
		result = read_again(&s);
	reason = errno;
	census_discard(&s.census);
	if (s.copy >= 0)
		close(s.copy);
	errno = reason;
	return result;
}
