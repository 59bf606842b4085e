/*
 * words: what a process says on stderr, passed on to ours line by line, with its name in front.
 */
#ifndef NETFAULT_WORDS_H
#define NETFAULT_WORDS_H

#include "lib/base/buf.h"

#include <sys/types.h>

enum { WORDS_LAST_BYTES = 1500 };       /* enough for what a language says of an error */

struct words {
	const char *name;               /* kept; NULL: nothing is passed on */
	struct buf partial;             /* of a line whose end has not come */
	char last[WORDS_LAST_BYTES];    /* the end of what went into a file */
	size_t last_len;
};

/* One read, which does not block where fd does not: its bytes, 0 at the end, -1 where there is nothing now. */
ssize_t words_read(struct words *, int fd);
/* Reads what is there, but stops after `most` bytes: a descendant of the process may keep writing. */
void words_drain(struct words *, int fd, size_t most);
/* All of them go into that file from now on, and not to stderr. */
void words_into(int fd);
/* No more will come: what is left is told. */
void words_end(struct words *);
/* It ended badly: where its words went into a file, the last of them are told on stderr; of one process, as others may die of the same. */
void words_last(struct words *);

#endif
