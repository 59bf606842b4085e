/* cause: see cause.h. Reads backwards over stack frames, to a line that has the form of a language's or a logger's error. */
#include "lib/netfault/evidence/cause.h"
#include "lib/base/pattern.h"
#include "lib/base/utf8.h"

#include <stdio.h>
#include <sys/param.h>

/* An error that more ordinary lines follow was probably handled. */
enum { ORDINARY_MAX = 8, ROUTINE_MAX = 60, QUOTED_BYTES = 250, FRAME_DISTANCE = 1000 };

static const char *const errors[] = {
	"^panic: ", "^fatal error: ",                                                   /* Go */
	"^thread '.*panicked at ", "^fatal runtime error: ",                            /* Rust */
	"^Exception in thread \"", "^Fatal Python error: ", "^FATAL ERROR: ",           /* Java, Python, V8 */
	"^[A-Za-z0-9_.]*(Error|Exception)( \\[.*])?: ", "^ *[|] [A-Za-z0-9_.]*Error: ", /* Node.js, Python */
	":[0-9]+:in .* [(].*[)]$", ": .* [(][A-Z].*Error[)]$", ":[0-9]+: syntax error", /* Ruby */
	": Assertion `.*' failed[.]$", "^Assertion failed: ", "^  what[(][)]:  ",       /* C, C++ */
	"^SUMMARY: [^U].*Sanitizer: ", ":[0-9]+: runtime error: ", NULL,
};

static const char *const frames[] = {
	"^$", "^[ \t]", "^[]}^=]", "^[0-9]+: 0x", "^----- ",
	"^goroutine ", "^created by ", "^[a-z][^ ]*[.][^ ]*[(].*[)]$", "^panic[(].*[)]$",       /* Go */
	"^\\[signal ", "^runtime stack:$", "^[.]{3}.*elided[.]{3}$", "^exit status [0-9]+$",
	"^note: ", "^stack backtrace:$",                                                /* Rust */
	"^Node[.]js v", "^[(]Use `node ", "^Shadow byte", "Sanitizer: reported ", "^SUMMARY: Undefined",
	"^Caused by:$", "^(Current )?[Tt]hread 0x", "^Python runtime state: ", "^Extension modules: ", NULL,
};

/* These errors result from an earlier one: in Python's daemon threads, and in Rust's join or lock. */
static const char *const sequels[] = { ": _enter_buffered_busy: ", "`Err` value: (Any [{]|PoisonError)", NULL };

/* --- Loggers --- */

/* A level stands in brackets, in a field, or in capitals before any other word. */
#define LEVEL(capitals, others) \
	"\\[(" capitals "|" others ") *]", "(level|lvl|severity)\"?[=:] ?\"?(" capitals "|" others ")", \
	"^([^a-z]|\\[[^]]*]|[A-Z][a-z][a-z] )*[^A-Za-z_](" capitals ")[^A-Za-z_]", "^(" capitals ")[^A-Za-z_]"

static const char *const severe_levels[] = {
	LEVEL("ERROR|ERRO?|FATAL?|FTL|PANIC|CRITICAL|CRIT|SEVERE|EMERG", "[Ee]rror|[Ff]atal|panic|crit|critical|emerg|alert"),
	"^[EF][0-9]{4,8} [0-9]", "^[-0-9:. ]* [EC] [|] ", "\"s\":\"[EF]\"",             /* glog, capnslog, MongoDB */
	"^[ \t]*([^ ]+: |==> )?([Ee]rror|[Ff]atal)[: ]", "^[ \t]+([Cc]annot|[Cc]ould not|[Ff]ailed to|[Uu]nable to) ", NULL,
};

static const char *const routine_levels[] = {
	LEVEL("TRACE|DEBUG?|DBG|INFO?|NOTICE|LOG|HINT|DETAIL|WARNING|WARN|WRN", "trace|debug|[Ii]nfo|notice|Note|System|warn|[Ww]arning"),
	"^[IW][0-9]{4,8} [0-9]", "^[-0-9:. ]* [DINW] [|] ", "\"s\":\"[IW]\"", NULL,
};

/* Such a line may be indented, but is not part of a stack trace. */
static const char timestamp[] = "^[^A-Za-z]*([0-9]T)?[0-9]{2}:[0-9]{2}:[0-9]{2}";

/* These lines only announce the exit. */
static const char farewell[] = "(^|[]:] +)([Aa]borting|[Ee]xiting|[Ss]hutting down)[.!]*$";

static const char complaint[] = "[Ee]rror|[Ff]ail|[Cc]an'?(no)?t |[Cc]ould not|[Uu]nable|[Ii]nvalid|[Cc]orrupt|"
				"mismatch|missing|not found|denied|[Uu]nexpected|[Bb]ad ";

enum line_kind { LINE_FRAME, LINE_ORDINARY, LINE_ROUTINE, LINE_SEVERE };

static enum line_kind kind_of(const char *line)
{
	if (pattern_matches(farewell, line) || pattern_any_matches(routine_levels, line))
		return LINE_ROUTINE;
	if (pattern_any_matches(severe_levels, line))
		return LINE_SEVERE;
	return pattern_any_matches(frames, line) && !pattern_matches(timestamp, line) ? LINE_FRAME : LINE_ORDINARY;
}

/* --- The error --- */

/* Returns the last line, cut to QUOTED_BYTES, and removes it from the buffer. */
static char *pop_line(struct buf *b)
{
	char *end = b->at + b->len - 1, *newline = memrchr(b->at, '\n', b->len - 1);
	char *line = newline ? newline + 1 : b->at;

	b->len = (size_t)(line - b->at);
	end -= end > line && end[-1] == '\r';
	line[utf8_prefix(line, (size_t)(end - line), QUOTED_BYTES)] = '\0';
	return line;
}

/* The lines after the current one.  Each text is the last line of its kind, or empty. */
struct later_lines { const char *ordinary, *routine, *severe; int ordinary_count, routine_count; };

static void pass_line(struct later_lines *later, const char *line)
{
	const enum line_kind kind = kind_of(line);

	line += strspn(line, " \t");
	if (kind == LINE_ROUTINE && !later->routine_count++ && !later->ordinary_count)
		later->routine = line;
	if (kind == LINE_SEVERE && !*later->severe && !pattern_matches(complaint, later->ordinary))
		later->severe = line;
	if ((kind == LINE_ORDINARY || kind == LINE_SEVERE) && !later->ordinary_count++)
		later->ordinary = line;
}

/* An ordinary line before routine ones may be a banner.  One after a severe line may be the real error. */
static void quote_logged(const struct later_lines *later, struct quote *q)
{
	q->kind = *later->routine ? QUOTE_EARLIER : QUOTE_LAST;
	if (*later->severe && later->severe != later->ordinary) {
		snprintf(q->text, sizeof(q->text), "%s ... %s", later->severe, later->ordinary);
	} else if (*later->severe || !*later->routine || pattern_matches(complaint, later->ordinary)) {
		snprintf(q->text, sizeof(q->text), "%s", later->ordinary);
	} else {
		snprintf(q->text, sizeof(q->text), "%s", later->routine);
		q->kind = QUOTE_ROUTINE;
	}
}

/* Some servers print a long report whose reason is near its start.  Returns false if there is no such report. */
static bool quote_report(const struct buf *printed, struct quote *q)
{
	static const struct { const char *start, *reason; } reports[] = {
		{ " BUG REPORT START", "==> .* is not true|Guru Meditation|crashed by signal" },        /* Redis */
		{ "--- RDB ERROR DETECTED ---", "^\\[offset " },
	};
	const char *end = printed->at + printed->len;

	for (size_t i = 0; i < sizeof(reports) / sizeof(*reports); i++) {
		const char *line = memmem(printed->at, printed->len, reports[i].start, strlen(reports[i].start));

		for (size_t len; line && line < end; line += len + 1) {
			len = (size_t)((const char *)memchr(line, '\n', (size_t)(end - line)) - line);
			snprintf(q->text, sizeof(q->text), "%.*s", (int)utf8_prefix(line, len, QUOTED_BYTES), line);
			if (pattern_matches(reports[i].reason, q->text))
				return true;
		}
	}
	*q->text = '\0';
	return false;
}

/* Python's errors do not name their place.  This finds it in the last frame, as in `File "a.py", line 7, in load`. */
static void find_python_frame(const struct buf *printed, struct quote *q)
{
	static const char mark[] = "\", line ";
	const char *end = printed->at + printed->len;

	for (const char *at = end - MIN(printed->len, FRAME_DISTANCE); (at = memmem(at, (size_t)(end - at), mark, strlen(mark)));) {
		at += strlen(mark);
		snprintf(q->place, sizeof(q->place), "line %.*s", (int)((const char *)memchr(at, '\n', (size_t)(end - at)) - at), at);
	}
}

static void quote_last_error(struct buf *printed, struct quote *q)
{
	static const struct later_lines none = { .ordinary = "", .routine = "", .severe = "" };
	struct later_lines later = none;
	const char *next = "";          /* the line after this one */

	while (printed->len && later.ordinary_count <= ORDINARY_MAX && later.routine_count <= ROUTINE_MAX) {
		const char *line = pop_line(printed);

		/* Python prints the error after the trace. */
		if (!strncmp(line, "Traceback (", strlen("Traceback ("))) {
			*q->text = '\0';
			break;
		}
		/* The message can be in the next line. A later line can have the cause. */
		if (pattern_any_matches(errors, line)) {
			bool continues = line[strlen(line) - 1] == ':';

			snprintf(q->text, sizeof(q->text), "%s%s%s", line + strspn(line, " |"),
				 continues ? " " : *later.ordinary ? " ... " : "",
				 continues ? next + strspn(next, " ") : later.ordinary);
			if (!pattern_any_matches(sequels, q->text))
				return;
			later = none;
		} else {
			pass_line(&later, line);
		}
		/* The earlier errors are those of its adapter. */
		if (!strncmp(later.ordinary, "kvload: ", strlen("kvload: ")))
			break;
		next = *line ? line : next;
	}
	if (!*q->text)
		quote_logged(&later, q);
}

void cause_find(struct buf *printed, struct quote *q)
{
	*q = (struct quote){ .kind = QUOTE_FATAL };
	buf_putc(printed, '\n');
	find_python_frame(printed, q);
	if (!quote_report(printed, q))
		quote_last_error(printed, q);
}
