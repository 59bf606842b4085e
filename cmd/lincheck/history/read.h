/* read: reads a history from a file or a pipe until it ends or time is up.  Errors are reported on standard error. */
#ifndef LINCHECK_READ_H
#define LINCHECK_READ_H

#include "cmd/lincheck/history/history.h"

enum reading { READ_WELL, READ_BAD, READ_LATE, READ_NO_MEMORY };

struct read_options {
	uint64_t deadline_ns;           /* of the monotonic clock; 0: none */
	size_t line_max;                /* the longest line that fits in memory, in bytes */
	void (*progress)(uint64_t lines);       /* called periodically; may be nullptr */
};

/* `name` is the file's name, for messages. */
enum reading read_history(struct history *, const char *name, int fd, const struct read_options *);

#endif
