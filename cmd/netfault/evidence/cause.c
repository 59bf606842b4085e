/* cause: see cause.h. Reads backwards over stack frames, to a line that has the form of a language's or a logger's error. */
#include "cmd/netfault/evidence/cause.h"
#include "lib/base/pattern.h"
#include "lib/base/utf8.h"

#include <stdio.h>
#include <sys/param.h>

/* An error that more ordinary lines follow was probably handled. */
enum { ORDINARY_MAX = 8, ROUTINE_MAX = 60, FRAME_DISTANCE = 1000 };
/* Patterns see only the head of a line, because they can take quadratic time. */
enum { HEAD_BYTES = 250, LINE_BYTES = 2000, QUOTED_END_BYTES = 150 };

static const char *const errors[] = {
	"^panic: ", "^fatal error: ",                                                   /* Go */
	"^thread '.*panicked at ", "^fatal runtime error: ",                            /* Rust */
	"^Exception in thread \"", "^Fatal Python error: ", "^FATAL ERROR: ",           /* Java, Python, V8 */
	"^[A-Za-z0-9_.]*(Error|Exception)( \\[.*])?: ", "^ *[|] [A-Za-z0-9_.]*Error: ", /* Node.js, Python */
	":[0-9]+:in .* [(].*[)]$", ": .* [(][A-Z].*Error[)]$", ":[0-9]+: syntax error", /* Ruby */
	": Assertion `.*' failed[.]$", "^Assertion failed: ", "^  what[(][)]:  ",       /* C, C++ */
	"^SUMMARY: [^U].*Sanitizer: ", ":[0-9]+: runtime error: ", nullptr,
};

static const char *const frames[] = {
	"^$", "^[ \t]", "^[]}^]", "^=($|[^=]|=$|=[^>])", "^[0-9]+: 0x", "^----- ",
	"^[*]{3} (Check failure stack trace|Aborted at |SIGABRT )", "^PC: @ ",          /* glog */
	"^goroutine ", "^created by ", "^[a-z][^ ]*[.][^ ]*[(].*[)]$", "^panic[(].*[)]$",       /* Go */
	"^\\[signal ", "^runtime stack:$", "^[.]{3}.*elided[.]{3}$", "^exit status [0-9]+$",
	"^note: ", "^stack backtrace:$",                                                /* Rust */
	"^Node[.]js v", "^[(]Use `node ", "^Shadow byte", "Sanitizer: reported ", "^SUMMARY: Undefined",
	"^Caused by:$", "^(Current )?[Tt]hread 0x", "^Python runtime state: ", "^Extension modules: ", nullptr,
};

/* These errors result from an earlier one: in Python's daemon threads, and in Rust's join or lock. */
static const char *const sequels[] = { ": _enter_buffered_busy: ", "`Err` value: (Any [{]|PoisonError)", nullptr };

/* A frame of Go, Java or Node.js, and one that belongs to the language's runtime. */
static const char source_frame[] = "^[ \t].*[.](go|java|kt|scala|m?js|ts):[0-9]";
static const char runtime_frame[] = "[/\t]runtime/|at (java|jdk|sun)[.]";

/* --- Loggers --- */

/* A level stands in brackets, in a field, between tabs, or in capitals before any other word than the logger's name. */
#define LEVEL(capitals, others) \
	"\\[(" capitals "|" others ") *]", "(level|lvl|severity)\"?[=:] ?\"?(" capitals "|" others ")", \
	"^([^a-z]|\\[[^]]*]|[A-Z][a-z][a-z] )*[^A-Za-z_](" capitals ")[^A-Za-z_]", "^(" capitals ")[^A-Za-z_]", \
	"^[^\t]*\t(" others ")\t", "^[^A-Za-z]*[0-9][ -]+[A-Za-z0-9_.]+[ -]+(" capitals ")[ :]"

static const char *const severe_levels[] = {
	LEVEL("ERROR|ERRO?|FATAL?|FTL|PANIC|CRITICAL|CRIT|SEVERE|EMERG", "[Ee]rror|[Ff]atal|panic|crit|critical|emerg|alert"),
	"^[EF][0-9]{4,8} [0-9]", "^[-0-9:. ]* [EC] [|] ", "\"s\":\"[EF]\"",             /* glog, capnslog, MongoDB */
	"^[{]\"level\":[56]0[,}]",                                                      /* pino */
	"^[ \t]*([^ ]+: |==> )?([Ee]rror|[Ff]atal)[: ]", "^([ \t]+|==> )([Cc]annot|[Cc]ould not|[Ff]ailed to|[Uu]nable to) ", nullptr,
};

static const char *const routine_levels[] = {
	LEVEL("TRACE|DEBUG?|DBG|INFO?|NOTICE|LOG|HINT|DETAIL|WARNING|WARN|WRN", "trace|debug|[Ii]nfo|notice|Note|System|warn|[Ww]arning"),
	"^[IW][0-9]{4,8} [0-9]", "^[-0-9:. ]* [DINW] [|] ", "\"s\":\"[IW]\"", "^[{]\"level\":[1-4]0[,}]",
	/* PostgreSQL adds context to an error, and rejects its clients before it exits. */
	" (CONTEXT|STATEMENT):  ", " FATAL:  (the database system is |terminating connection )", nullptr,
};

/* Such a line may be indented, but is not part of a stack trace. */
static const char timestamp[] = "^[^A-Za-z]*([0-9]T)?[0-9]{2}:[0-9]{2}:[0-9]{2}";

/* These lines only announce the exit. */
static const char farewell[] = "(^|[]:] +)([Aa]borting|[Ee]xiting|[Ss]hutting down)[.!]*$| Exiting JVM with code ";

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

/* zap ends a line with this field, which is longer than all others. */
static void drop_stack_trace(char *line)
{
	char *message = *line == '{' ? strstr(line, "\"msg\":") : nullptr;
	char *field = message ? strstr(message, ",\"stacktrace\":") : nullptr;

	if (field)
		memcpy(field, "}", sizeof("}"));
}

/* Returns the last line, cut to LINE_BYTES, and removes it from the buffer. */
static char *pop_line(struct buf *b)
{
	char *end = b->at + b->len - 1, *newline = memrchr(b->at, '\n', b->len - 1);
	char *line = newline ? newline + 1 : b->at;

	b->len = (size_t)(line - b->at);
	end -= end > line && end[-1] == '\r';
	line[utf8_prefix(line, (size_t)(end - line), LINE_BYTES)] = '\0';
	drop_stack_trace(line);
	return line;
}

/* The result is valid until the next call. */
static const char *head_of(const char *line)
{
	static char head[HEAD_BYTES + 1];

	snprintf(head, sizeof(head), "%.*s", (int)utf8_prefix(line, strlen(line), HEAD_BYTES), line);
	return head;
}

/* The lines after the current one.  Each text is the last line of its kind, or empty. */
struct later_lines {
	const char *ordinary, *routine, *severe;
	const char *frame;              /* the first one with a source line of the program */
	int ordinary_count, routine_count;
	bool follows_trace;             /* `ordinary` comes after a traceback, and so is not a banner */
};

static void pass_line(struct later_lines *later, const char *line)
{
	const char *head = head_of(line);
	const enum line_kind kind = kind_of(head);

	if (kind == LINE_FRAME && pattern_matches(source_frame, head) && !pattern_matches(runtime_frame, head))
		later->frame = line;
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
		snprintf(q->whole, sizeof(q->whole), "%s ... %s", later->severe, later->ordinary);
	} else if (*later->severe || !*later->routine || later->follows_trace || pattern_matches(complaint, later->ordinary)) {
		snprintf(q->whole, sizeof(q->whole), "%s", later->ordinary);
	} else {
		snprintf(q->whole, sizeof(q->whole), "%s", later->routine);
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
			snprintf(q->whole, sizeof(q->whole), "%.*s", (int)utf8_prefix(line, len, HEAD_BYTES), line);
			if (pattern_matches(reports[i].reason, q->whole))
				return true;
		}
	}
	*q->whole = '\0';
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

/* Keeps the file's name and line, as in `log.go:12`.  The rest of a frame can have addresses. */
static void set_place(struct quote *q, const char *frame)
{
	const char *file = strrchr(frame, '/') ? strrchr(frame, '/') + 1 : frame + strspn(frame, " \t");
	const char *offset = strstr(file, " +0x");

	if (*file)
		snprintf(q->place, sizeof(q->place), "%.*s", offset ? (int)(offset - file) : (int)strlen(file), file);
}

static void quote_last_error(struct buf *printed, struct quote *q)
{
	static const struct later_lines none = { .ordinary = "", .routine = "", .severe = "", .frame = "" };
	struct later_lines later = none;
	const char *next = "";          /* the line after this one */

	while (printed->len && later.ordinary_count <= ORDINARY_MAX && later.routine_count <= ROUTINE_MAX) {
		const char *line = pop_line(printed);

		/* Python prints the error after the trace. */
		if (!strncmp(line, "Traceback (", strlen("Traceback ("))) {
			*q->whole = '\0';
			later.follows_trace = *later.ordinary;
			break;
		}
		/* The message can be in the next line. A later line can have the cause. */
		if (pattern_any_matches(errors, head_of(line))) {
			bool continues = line[strlen(line) - 1] == ':';

			snprintf(q->whole, sizeof(q->whole), "%s%s%s", line + strspn(line, " |"),
				 continues ? " " : *later.ordinary ? " ... " : "",
				 continues ? next + strspn(next, " ") : later.ordinary);
			set_place(q, later.frame);
			if (!pattern_any_matches(sequels, q->whole))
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
	if (!*q->whole)
		quote_logged(&later, q);
}

/* A long error keeps its end, because wrapped errors and structured logs have the reason there. */
static void abridge(struct quote *q)
{
	static const char gap[] = " ... ";
	const size_t len = strlen(q->whole);
	const char *end;

	if (len < sizeof(q->text)) {
		memcpy(q->text, q->whole, len + 1);
		return;
	}
	end = q->whole + utf8_prefix(q->whole, len, len - QUOTED_END_BYTES);
	snprintf(q->text, sizeof(q->text), "%s%s%s", head_of(q->whole), gap, end);
}

void cause_find(struct buf *printed, struct quote *q)
{
	*q = (struct quote){ .kind = QUOTE_FATAL };
	buf_putc(printed, '\n');
	find_python_frame(printed, q);
	if (!quote_report(printed, q))
		quote_last_error(printed, q);
	abridge(q);
}
