/* read: see read.h */
#include "cmd/lincheck/history/read.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/line.h"
#include "cmd/lincheck/history/foreign.h"

#define MS_NS UINT64_C(1000000)

struct reader {
	struct history *history;
	struct line_reader lines;
	struct foreign foreign;
	size_t want;                    /* bytes to buffer before an incomplete operation is parsed again */
	uint64_t line;                  /* of the problem; 0: it concerns the whole history */
	char problem[HISTORY_PROBLEM_BYTES];
};

/* Returns false if the deadline passed without input. */
static bool wait_for_input(const struct read_options *o, int fd)
{
	struct pollfd in = { .fd = fd, .events = POLLIN };

	for (;;) {
		uint64_t now = monotonic_ns();

		if (o->deadline_ns && now >= o->deadline_ns)
			return false;
		if (poll(&in, 1, o->deadline_ns ? (int)earlier((o->deadline_ns - now) / MS_NS + 1, 1000000) : -1) != 0)
			return true;
	}
}

/* Translates a result of the history module, which has written any problem. */
static enum reading reading_of(struct reader *r, int rc, uint64_t line)
{
	r->line = line;
	return rc == -1 ? READ_BAD : rc ? READ_NO_MEMORY : READ_WELL;
}

static enum reading refuse(struct reader *r, uint64_t line, const char *problem)
{
	snprintf(r->problem, sizeof(r->problem), "%s", problem);
	return reading_of(r, -1, line);
}

static enum reading feed(struct reader *r, const char *line, size_t len)
{
	int rc = history_feed(r->history, line, len, r->problem);

	return reading_of(r, rc, history_counts(r->history).lines);
}

static enum reading too_long(struct reader *r, uint64_t line)
{
	snprintf(r->problem, sizeof(r->problem), "longer than %d bytes", HISTORY_LINE_BYTES_MAX);
	return reading_of(r, r->lines.line_max < HISTORY_LINE_BYTES_MAX ? -2 : -1, line);
}

static enum reading take_lines(struct reader *r)
{
	enum reading reading = READ_WELL;
	enum line_status status;
	char *line;
	size_t len;

	while (reading == READ_WELL && (status = line_next(&r->lines, &line, &len)))
		reading = status == LINE_TOO_LONG ? too_long(r, history_counts(r->history).lines + 1) : feed(r, line, len);
	return reading;
}

/* --- Histories of other programs --- */

static enum reading take_operations(struct reader *r)
{
	struct line_reader *l = &r->lines;
	struct foreign *f = &r->foreign;
	enum reading reading = READ_WELL;
	enum foreign_found found = FOREIGN_OPERATION;

	if (l->end - l->start < r->want && !l->ended)
		return READ_WELL;
	while (reading == READ_WELL && found == FOREIGN_OPERATION) {
		size_t used;

		found = foreign_next(f, l->memory + l->start, l->end - l->start, l->ended, &used);
		if (found == FOREIGN_WRONG)
			return f->error ? refuse(r, f->line + 1, f->error) : READ_NO_MEMORY;
		if (used > l->line_max)
			return too_long(r, f->place);
		if (found == FOREIGN_OPERATION) {
			history_place(r->history, f->place);
			reading = feed(r, f->json.p, f->json.len);
		}
		l->start += used;
	}
	l->seen = l->start;
	/* Doubling keeps a long operation from being parsed too often. */
	r->want = 2 * (l->end - l->start) < l->line_max ? 2 * (l->end - l->start) : l->line_max + 1;
	return l->end - l->start > l->line_max ? too_long(r, f->line + 1) : reading;
}

static enum reading take(struct reader *r)
{
	struct foreign *f = &r->foreign;

	if (f->format == FOREIGN_UNKNOWN) {
		f->format = foreign_format(r->lines.memory + r->lines.start, r->lines.end - r->lines.start, r->lines.ended);
		if (f->format != FOREIGN_UNKNOWN && f->format != FOREIGN_OURS)
			history_is_foreign(r->history);
	}
	if (f->format == FOREIGN_UNKNOWN)
		return READ_WELL;
	return f->format == FOREIGN_OURS ? take_lines(r) : take_operations(r);
}

/* Reports in one line the format that was detected and the assumptions that were made. */
static void tell_assumed(const struct reader *r, const char *name)
{
	static const char *const format[] = { [FOREIGN_OURS] = "Jepsen's JSON", [FOREIGN_JSON] = "a JSON document",
					      [FOREIGN_EDN] = "Jepsen's EDN", [FOREIGN_LOG] = "a Jepsen log" };
	struct history_assumed a = history_assumed(r->history);

	if (a.foreign || a.keys)
		warn("'%s' is read as %s%s%s%s%s", name, a.foreign ? format[r->foreign.format] : "a multi-key history",
		     r->foreign.crowded ? "; operations that share a line get the next line numbers" : "",
		     a.keys ? "; [a,b] is a key and its value (--pairs)" : "",
		     a.failed_cas ? "; a cas that failed without a reason is ignored (--failed-cas)" : "",
		     a.nil_reads ? "; reads of nil are ignored (--initial)" : "");
}

static void warn_of_doubts(const struct history *h, const char *name)
{
	struct history_doubts d = history_doubts(h);

	if (d.skipped.lines)
		warn("'%s', line %ju: f is not read, write, cas, delete or txn, so the line is not checked "
		     "(client lines skipped: %ju): rename f, or use --model",
		     name, (uintmax_t)d.skipped.first, (uintmax_t)d.skipped.lines);
	if (d.misplaced.lines)
		warn("'%s', line %ju: its time is before that of line %ju, but the check uses the order of the lines "
		     "(lines out of order: %ju): if all times are from one clock, sort the lines by time",
		     name, (uintmax_t)d.misplaced.first, (uintmax_t)d.contradicted, (uintmax_t)d.misplaced.lines);
}

/* --- */

static enum reading read_all(struct reader *r, const char *name, int fd, const struct read_options *o)
{
	enum reading reading = READ_WELL;
	ssize_t n = 1;

	while (reading == READ_WELL && n) {
		if (!wait_for_input(o, fd))
			return READ_LATE;
		n = line_read(&r->lines, fd);
		if (n < 0 && errno != EAGAIN && errno != EINTR)
			die(EXIT_SYSTEM, "cannot read '%s': %s", name, strerror(errno));
		reading = take(r);
		if (o->progress)
			o->progress(history_counts(r->history).lines);
	}
	return reading != READ_WELL ? reading : reading_of(r, history_end(r->history, r->problem), 0);
}

enum reading read_history(struct history *h, const char *name, int fd, const struct read_options *o)
{
	struct reader r = { .history = h, .foreign.edn.memory.parent = history_memory(h) };
	enum reading reading;

	line_init(&r.lines, o->line_max < HISTORY_LINE_BYTES_MAX ? o->line_max : HISTORY_LINE_BYTES_MAX);
	r.lines.edited = true;
	/* Models and --initial describe values in plain JSON. */
	r.foreign.edn.plain = history_has_calls(h) || strcmp(history_value(h, LIN_MISSING), "null") != 0;
	r.foreign.edn.arrays = history_needs_arrays(h);
	reading = read_all(&r, name, fd, o);
	tell_assumed(&r, name);
	warn_of_doubts(h, name);
	if (reading == READ_BAD && r.line)
		warn("'%s', line %ju: %s", name, (uintmax_t)r.line, r.problem);
	else if (reading == READ_BAD)
		warn("'%s': %s", name, r.problem);
	line_release(&r.lines);
	foreign_release(&r.foreign);
	return reading;
}
