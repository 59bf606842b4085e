/* coprocess: see coprocess.h */
#include "cmd/lincheck/model/coprocess.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/line.h"
#include "lib/base/os/shell.h"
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
#define FIRST_ANSWER_NS UINT64_C(30000000000)   /* a program that is silent for so long does not flush */

struct coprocess {
	struct shell shell;
	struct buf out;
	struct line_reader in;
	uint64_t began_ns;
	uint64_t asked, answered;
	uint64_t idle;                  /* the replies up to this count are discarded */
	bool stray;                     /* it wrote output while no question was outstanding */
};

/* --- One per thread --- */

static pthread_once_t once = PTHREAD_ONCE_INIT;
static pthread_key_t mine;

static void stop(void *coprocess)
{
	struct coprocess *t = coprocess;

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

struct coprocess *coprocess_begin(const char *command, char problem[COPROCESS_PROBLEM_BYTES])
{
	struct coprocess *t;
	int why;

	pthread_once(&once, make_key);
	t = pthread_getspecific(mine);
	if (t)
		return t;
	t = must_calloc(1, sizeof(*t));
	t->began_ns = monotonic_ns();
	line_init(&t->in, COPROCESS_LINE_BYTES_MAX);
	why = shell_start(&t->shell, command);
	if (why) {
		snprintf(problem, COPROCESS_PROBLEM_BYTES, "cannot be started: %s", strerror(why));
		free(t);
		return nullptr;
	}
	pthread_setspecific(mine, t);
	return t;
}

void coprocess_end(struct coprocess *t)
{
	t->idle = t->asked;
}

/* --- Questions --- */

struct buf *coprocess_out(struct coprocess *t)
{
	return &t->out;
}

void coprocess_asked(struct coprocess *t)
{
	if (t->answered == t->asked) {
		line_read(&t->in, t->shell.from);
		t->stray |= t->in.start != t->in.end;
	}
	t->asked++;
}

/* --- Answers --- */

/* Waits until the coprocess reads, writes or exits.  Returns false if the deadline has passed. */
static bool wait_some(const struct coprocess *t, uint64_t deadline_ns)
{
	uint64_t now = deadline_ns ? monotonic_ns() : 0;
	uint64_t left_ms = deadline_ns > now ? (deadline_ns - now) / NS_PER_MS + 1 : 0;
	struct pollfd fds[] = {
		{ .fd = t->shell.from, .events = POLLIN },
		{ .fd = t->out.len ? t->shell.to : -1, .events = POLLOUT },
	};

	if (deadline_ns && !left_ms)
		return false;
	poll(fds, 2, !deadline_ns ? -1 : left_ms > INT_MAX ? INT_MAX : (int)left_ms);
	return true;
}

static enum coprocess_result wrong(char problem[COPROCESS_PROBLEM_BYTES], const char *what, const char *line,
				   size_t len)
{
	snprintf(problem, COPROCESS_PROBLEM_BYTES, "%s: %.*s%s", what, len < SHOWN_BYTES ? (int)len : SHOWN_BYTES, line,
		 len < SHOWN_BYTES ? "" : "...");
	return COPROCESS_WRONG;
}

/* Takes one complete line.  Returns LATE if there is none yet. */
static enum coprocess_result take_line(struct coprocess *t, char **line, size_t *len,
				       char problem[COPROCESS_PROBLEM_BYTES])
{
	enum line_status status = line_next(&t->in, line, len);

	if (status == LINE_NONE)
		return COPROCESS_LATE;
	if (t->stray || (t->answered + 1 == t->asked && t->in.start != t->in.end))
		return wrong(problem, "wrote a line that is not a reply to a query", *line, *len);
	if (status == LINE_TOO_LONG) {
		snprintf(problem, COPROCESS_PROBLEM_BYTES, "wrote a line of more than %d MiB",
			 COPROCESS_LINE_BYTES_MAX >> 20);
		return COPROCESS_WRONG;
	}
	t->answered++;
	return COPROCESS_ANSWER;
}

static uint64_t first_by(const struct coprocess *t, uint64_t deadline_ns)
{
	uint64_t by = t->began_ns + FIRST_ANSWER_NS;

	return deadline_ns && deadline_ns < by ? deadline_ns : by;
}

enum coprocess_result coprocess_answer(struct coprocess *t, uint64_t deadline_ns, char **line, size_t *len,
				       char problem[COPROCESS_PROBLEM_BYTES])
{
	enum coprocess_result result;

	for (;;) {
		while ((result = take_line(t, line, len, problem)) == COPROCESS_ANSWER && t->answered <= t->idle)
			;
		if (result != COPROCESS_LATE)
			return result;
		if (write_buf(t->shell.to, &t->out))
			buf_clear(&t->out, OUT_KEEP_BYTES);
		if (t->in.ended) {
			shell_say_end(&t->shell, problem, COPROCESS_PROBLEM_BYTES);
			return COPROCESS_WRONG;
		}
		if (line_read(&t->in, t->shell.from) >= 0 ||
		    wait_some(t, t->answered ? deadline_ns : first_by(t, deadline_ns)))
			continue;
		if (t->answered)
			return COPROCESS_LATE;
		snprintf(problem, COPROCESS_PROBLEM_BYTES,
			 "no reply to the first query: flush standard output after each reply");
		return COPROCESS_WRONG;
	}
}
