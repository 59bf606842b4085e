/* cause: see cause.h. Reads backwards over stack frames, to a line that has the form of a language's error. */
#include "lib/netfault/evidence/cause.h"
#include "lib/base/pattern.h"
#include "lib/base/utf8.h"

#include <stdio.h>

/* An error that more ordinary lines follow was probably handled. */
enum { ORDINARY_MAX = 8, QUOTED_BYTES = 250 };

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

void cause_find(struct buf *printed, char *error, size_t room)
{
	const char *last = "", *next = "";      /* the last line outside a stack trace, and the line after this one */

	*error = '\0';
	buf_putc(printed, '\n');
	for (int ordinary = 0; printed->len && ordinary <= ORDINARY_MAX;) {
		const char *line = pop_line(printed);

		/* Python prints the error after the trace. */
		if (!strncmp(line, "Traceback (", strlen("Traceback ("))) {
			*error = '\0';
			break;
		}
		/* The message can be in the next line. A later line can have the cause. */
		if (pattern_any_matches(errors, line)) {
			bool continues = line[strlen(line) - 1] == ':';

			snprintf(error, room, "%s%s%s", line + strspn(line, " |"),
				 continues ? " " : *last ? " ... " : "", continues ? next + strspn(next, " ") : last);
			if (!pattern_any_matches(sequels, error))
				return;
			last = "";
			ordinary = 0;
		} else if (!pattern_any_matches(frames, line) && !ordinary++) {
			last = line;
		}
		next = *line ? line : next;
	}
	if (!*error)
		snprintf(error, room, "%s", last);
}
