/* twice: the same run two times: is it one?  Their traces, line by line, say. */
#include "lib/netfault/lockstep/inside.h"
#include "lib/base/difference.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

/* --- Whose line it is --- */

/* Who did what the line tells of: the node of an event, else who sent the message. */
static const char *whose(const char *path, uint64_t number)
{
	struct trace_reader *r = trace_reader_open(path);
	const char *text = "netfault's own";

	for (struct trace_event e; r && trace_next(r, &e) > 0 && e.line <= number;) {
		struct wire_text who = e.node.len ? e.node : e.src;

		if (e.line == number && who.len)
			text = scratch_text("that of '%.*s'", (int)who.len, who.p);
	}
	trace_reader_free(r);
	return text;
}

/* --- Comparing --- */

static bool same(const char *first, const char *second)
{
	FILE *one = fopen(first, "re"), *two = fopen(second, "re");
	struct difference d;
	bool differs;

	if (!one || !two)
		die(EXIT_SYSTEM, "cannot open '%s': %s", one ? second : first, strerror(errno));
	differs = difference_find(&d, one, two);
	fclose(one);
	fclose(two);
	if (differs) {
		warn("the two runs differ from line %ju of their traces on; it is %s", (uintmax_t)d.line,
		     whose(first, d.line));
		difference_show(&d);
	}
	return !differs;
}

/* --- The trace that was asked for --- */

void twice_keep(const char *from, FILE *to, const char *name)
{
	if (!to)
		return;
	scratch_copy(from, to);
	if (ferror(to) | fclose(to))
		die(EXIT_SYSTEM, "cannot write '%s': %s", name, strerror(errno));
}

enum exit_status twice_run(struct net_options o, const struct input *input, FILE *traced)
{
	const char *first = scratch_path("first"), *second = scratch_path("second"), *name = o.trace;
	enum exit_status status, again;

	o.trace = first;
	status = run_once(&o, input, false);
	twice_keep(first, traced, name);
	o.trace = second;
	o.workload = o.again;
	if (status != EXIT_USAGE && status != EXIT_SYSTEM && !signals_came()) {
		again = run_once(&o, input, true);
		if (!signals_came() && !same(first, second))
			status = EXIT_NO;
		else if (status != again && !signals_came()) {
			warn("the first run ends with status %d, the second with %d", status, again);
			status = EXIT_NO;
		}
	}
	if (o.over.judge && !rename(first, scratch_path("run/trace")))
		status = judge_all(&o, status);
	return status;
}
