/*
 * program_talk: a program that is asked questions, a line each, and answers each with a line, in their order.
 *
 * Each thread has one, which stays for the thread's next key; it ends with the thread.
 */
#ifndef MODEL_PROGRAM_TALK_H
#define MODEL_PROGRAM_TALK_H

#include "lib/base/buf.h"

#include <stdbool.h>
#include <stdint.h>

enum { TALK_LINE_BYTES_MAX = 16 << 20, TALK_PROBLEM_BYTES = 128 };

struct talk;

/* The thread's program, started if there is none yet; NULL: `problem` says why.  All commands are the same. */
struct talk *talk_begin(const char *command, char problem[TALK_PROBLEM_BYTES]);

/* Append whole lines, each followed by talk_asked.  They are sent once an answer is waited for. */
struct buf *talk_out(struct talk *);
void talk_asked(struct talk *);

enum talk_said { TALK_ANSWER, TALK_WRONG, TALK_LATE };

/* The next answer, valid until the next call; or WRONG, and a problem; or LATE: deadline_ns (monotonic; 0: none) is over. */
enum talk_said talk_answer(struct talk *, uint64_t deadline_ns, char **line, size_t *len, char problem[TALK_PROBLEM_BYTES]);

/* Nobody waits for the answers that are still to come. */
void talk_end(struct talk *);

#endif
