/*
 * coprocess: a child process that reads one question per line and writes one reply per line, in order.
 *
 * Each thread has one coprocess, which it reuses for the next key and which exits with the thread.
 */
#ifndef MODEL_COPROCESS_H
#define MODEL_COPROCESS_H

#include "lib/base/buf.h"

#include <stdint.h>

enum { COPROCESS_LINE_BYTES_MAX = 16 << 20, COPROCESS_PROBLEM_BYTES = 448 };

struct coprocess;

/*
 * Returns the thread's coprocess, and starts it if necessary.  On failure returns nullptr and fills `problem`.  All calls
 * must pass the same command.
 */
struct coprocess *coprocess_begin(const char *command, char problem[COPROCESS_PROBLEM_BYTES]);

/* Append whole lines, and call coprocess_asked after each.  They are sent when a reply is awaited. */
struct buf *coprocess_out(struct coprocess *);
void coprocess_asked(struct coprocess *);

enum coprocess_result { COPROCESS_ANSWER, COPROCESS_WRONG, COPROCESS_LATE };

/*
 * Waits for the next reply, which is valid until the next call.  WRONG fills `problem`.  LATE means that `deadline_ns`
 * (monotonic; 0: none) has passed.
 */
enum coprocess_result coprocess_answer(struct coprocess *, uint64_t deadline_ns, char **line, size_t *len,
				       char problem[COPROCESS_PROBLEM_BYTES]);

/* Discards the replies that are still outstanding. */
void coprocess_end(struct coprocess *);

#endif
