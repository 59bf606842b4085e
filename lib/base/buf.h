/*
 * buf: bytes that grow at the end and go at the front: a line being written, output that waits.
 *
 * Memory that runs out ends the process (must_realloc): bounds are the caller's to keep.
 */
#ifndef BASE_BUF_H
#define BASE_BUF_H

#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

struct buf {
	char *at;               /* the bytes: at .. at + len; NULL while nothing was ever added */
	size_t len;
	size_t start;           /* bytes given up before `at`, room that buf_room takes back */
	size_t room;            /* of the memory, from at - start on */
};

/* All zero is an empty one. */
static inline void buf_release(struct buf *b)
{
	if (b->at)
		free(b->at - b->start);
	*b = (struct buf){ 0 };
}

/* Room for n more bytes, at the end of those there; the caller adds to len what it wrote. */
char *buf_grow(struct buf *, size_t n);

/* Sets the capacity, which must hold the bytes, and moves them to the front. */
void buf_resize(struct buf *, size_t room);

static inline char *buf_room(struct buf *b, size_t n)
{
	return b->room - b->start - b->len >= n && b->at ? b->at + b->len : buf_grow(b, n);
}

static inline void buf_add(struct buf *b, const void *p, size_t n)
{
	if (n)          /* p may be NULL where there is nothing */
		memcpy(buf_room(b, n), p, n);
	b->len += n;
}

static inline void buf_puts(struct buf *b, const char *s)
{
	buf_add(b, s, strlen(s));
}

/* The text, or `most` bytes of it at most, cut between two characters, and "...". */
void buf_excerpt(struct buf *, const char *text, size_t len, size_t most);

static inline void buf_putc(struct buf *b, char c)
{
	*buf_room(b, 1) = c;
	b->len++;
}

/* A space, then the word for a POSIX shell: quoted if necessary, on one line, and without control characters. */
void buf_put_shell_word(struct buf *, const char *word);
/* The same for a command's operands.  `--` precedes them if one could be taken for an option. */
void buf_put_shell_operands(struct buf *, const char *const *words, size_t count);

/* For a buffer of strings that each end in NUL: returns the one after `string`, or NULL at the end. The first follows NULL. */
char *buf_next_string(const struct buf *, const char *string);

/* In decimal. */
void buf_u64(struct buf *, uint64_t);
/* The number of digits that buf_u64 writes. */
size_t buf_u64_len(uint64_t);
/* In the largest of K, M, G and T that leaves a whole number: 65536 is 64K. */
void buf_size(struct buf *, uint64_t bytes);

__attribute__((format(printf, 2, 3)))
void buf_printf(struct buf *, const char *fmt, ...);

/* Takes n bytes from the front. */
void buf_drop(struct buf *, size_t n);

/* Empties it; memory beyond `keep` bytes goes back. */
void buf_clear(struct buf *, size_t keep);

#endif
