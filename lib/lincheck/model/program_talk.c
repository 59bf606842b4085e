/* program_talk: see program_talk.h */
#include "lib/lincheck/model/program_talk.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/line.h"
#include "lib/base/shell.h"
#include "lib/base/write.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { OUT_KEEP_BYTES = 1 << 16, NS_PER_MS = 1000000, SHOWN_BYTES = 60 };
#define FIRST_ANSWER_NS UINT64_C(30000000000)   /* who says nothing for so long keeps it back */

struct talk {
	struct shell shell;
	struct buf out;
	struct line_reader in;
	uint64_t began_ns;
	uint64_t asked, answered;
	uint64_t idle;                  /* so many answers are nobody's any more */
	bool stray;                     /* it said something when nothing was asked */
};

/* --- One a thread --- */

static pthread_once_t once = PTHREAD_ONCE_INIT;
static pthread_key_t mine;

static void stop(void *talk)
{
	struct talk *t = talk;

	shell_stop(&t->shell);
	line_release(&t->in);
	buf_release(&t->out);
	free(t);
}

static void make_key(void)
{
	int rc = pthread_key_create(&mine, stop);

	if (rc)
		die(EXIT_SYSTEM, "cannot start a program: %s", strerror(rc));
}

struct talk *talk_begin(const char *command, char problem[TALK_PROBLEM_BYTES])
{
	struct talk *t;
	int why;

	pthread_once(&once, make_key);
	t = pthread_getspecific(mine);
	if (t)
		return t;
	t = must_calloc(1, sizeof(*t));
	t->began_ns = monotonic_ns();
	line_init(&t->in, TALK_LINE_BYTES_MAX);
	why = shell_start(&t->shell, command);
	if (why) {
		snprintf(problem, TALK_PROBLEM_BYTES, "cannot be started: %s", strerror(why));
		free(t);
		return NULL;
	}
	pthread_setspecific(mine, t);
	return t;
}

void talk_end(struct talk *t)
{
	t->idle = t->asked;
}

/* --- Questions --- */

struct buf *talk_out(struct talk *t)
{
	return &t->out;
}

void talk_asked(struct talk *t)
{
	if (t->answered == t->asked) {
		line_read(&t->in, t->shell.from);
		t->stray |= t->in.start != t->in.end;
	}
	t->asked++;
}

/* --- Answers --- */

/* Until it reads or writes or has ended; false: time is up. */
static bool wait_some(const struct talk *t, uint64_t deadline_ns)
{
	uint64_t now = deadline_ns ? monotonic_ns() : 0, left_ms = deadline_ns > now ? (deadline_ns - now) / NS_PER_MS + 1 : 0;
	struct pollfd fds[] = {
		{ .fd = t->shell.from, .events = POLLIN },
		{ .fd = t->out.len ? t->shell.to : -1, .events = POLLOUT },
	};

	if (deadline_ns && !left_ms)
		return false;
	poll(fds, 2, !deadline_ns ? -1 : left_ms > INT_MAX ? INT_MAX : (int)left_ms);
	return true;
}

static enum talk_said wrong(char problem[TALK_PROBLEM_BYTES], const char *what, const char *line, size_t len)
{
	snprintf(problem, TALK_PROBLEM_BYTES, "%s: %.*s%s", what, len < SHOWN_BYTES ? (int)len : SHOWN_BYTES, line,
		 len < SHOWN_BYTES ? "" : "...");
	return TALK_WRONG;
}

/* A whole line; LATE: there is none yet. */
static enum talk_said take_line(struct talk *t, char **line, size_t *len, char problem[TALK_PROBLEM_BYTES])
{
	enum line_status status = line_next(&t->in, line, len);

	if (status == LINE_NONE)
		return TALK_LATE;
	if (t->stray || (t->answered + 1 == t->asked && t->in.start != t->in.end))
		return wrong(problem, "wrote more than it was asked for", *line, *len);
	if (status == LINE_TOO_LONG) {
		snprintf(problem, TALK_PROBLEM_BYTES, "wrote a line of more than %d MiB", TALK_LINE_BYTES_MAX >> 20);
		return TALK_WRONG;
	}
	t->answered++;
	return TALK_ANSWER;
}

static uint64_t first_by(const struct talk *t, uint64_t deadline_ns)
{
	uint64_t by = t->began_ns + FIRST_ANSWER_NS;

	return deadline_ns && deadline_ns < by ? deadline_ns : by;
}

enum talk_said talk_answer(struct talk *t, uint64_t deadline_ns, char **line, size_t *len, char problem[TALK_PROBLEM_BYTES])
{
	enum talk_said said;

	for (;;) {
		while ((said = take_line(t, line, len, problem)) == TALK_ANSWER && t->answered <= t->idle)
			;
		if (said != TALK_LATE)
			return said;
		if (write_buf(t->shell.to, &t->out))
			buf_clear(&t->out, OUT_KEEP_BYTES);
		if (t->in.ended) {
			shell_say_end(&t->shell, problem, TALK_PROBLEM_BYTES);
			return TALK_WRONG;
		}
		if (line_read(&t->in, t->shell.from) >= 0 || wait_some(t, t->answered ? deadline_ns : first_by(t, deadline_ns)))
			continue;
		if (t->answered)
			return TALK_LATE;
		snprintf(problem, TALK_PROBLEM_BYTES, "no answer to the first question: does it flush its output after each line?");
		return TALK_WRONG;
	}
}
