/* words: passes the stderr of a process on line by line, after its name, and keeps a log for each process. */
#ifndef NETFAULT_WORDS_H
#define NETFAULT_WORDS_H

#include "lib/base/buf.h"
#include "cmd/netfault/kit/settings.h"

#include <sys/types.h>

enum { WORDS_LAST_BYTES = 1500 };

struct words {
	const char *name;               /* not copied; NULL: nothing is passed on */
	struct buf partial;             /* an incomplete line */
	struct buf tail;                /* the last lines */
	char last[WORDS_LAST_BYTES];    /* after words_end: the end of `tail` */
};

/* Reads once. Returns the number of bytes, 0 at the end, or -1 if nothing can be read yet. */
ssize_t words_read(struct words *, int fd);
/* Reads what is there, but stops after `most` bytes: a descendant of the process may keep writing. */
void words_drain(struct words *, int fd, size_t most);
/* Sends the lines of all processes to this file instead of stderr. */
void words_into(int fd);
/* Also writes each line, after the run's time, to DIRECTORY/NAME.log. Each node's log starts empty. */
void words_keep(const char *directory, const struct net_options *);
/* Call at the end of the process's stderr. */
void words_end(struct words *);
/* The process has died. If the lines go to a file, prints the last ones; only once, as others may die alike. */
void words_last(struct words *);

#endif
