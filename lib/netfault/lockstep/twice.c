/* twice: the same run two times: is it one?  Their traces, line by line, say. */
#include "lib/netfault/lockstep/inside.h"
#include "lib/base/difference.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

enum { WHOSE_BYTES = 160 };

/* --- Whose line it is --- */

/* Who did what the line tells of: the node of an event, else who sent the message. */
static void whose(const char *path, uint64_t number, char *out, size_t room)
{
	struct trace_reader *r = trace_reader_open(path);
	struct trace_event e;
	struct wire_text who = { NULL, 0 };

	snprintf(out, room, "netfault's own");
	while (r && trace_next(r, &e) > 0)
		if (e.line == number) {
			who = e.node.len ? e.node : e.src;
			break;
		}
	if (who.len)
		snprintf(out, room, "that of '%.*s'", (int)who.len, who.p);
	trace_reader_free(r);
}

/* --- Comparing --- */

static bool same(const char *first, const char *second)
{
	FILE *one = fopen(first, "re"), *two = fopen(second, "re");
	char who[WHOSE_BYTES];
	struct difference d;
	bool differs;

	if (!one || !two)
		die(EXIT_SYSTEM, "cannot open '%s': %s", one ? second : first, strerror(errno));
	differs = difference_find(&d, one, two);
	fclose(one);
	fclose(two);
	if (differs) {
		whose(first, d.line, who, sizeof(who));
		warn("the two runs differ from line %ju of their traces on; it is %s", (uintmax_t)d.line, who);
		difference_show(&d);
	}
	return !differs;
}

/* --- The trace that was asked for --- */

void twice_keep(const char *from, FILE *to, const char *name)
{
	scratch_copy(from, to);
	if (ferror(to) | fclose(to))
		die(EXIT_SYSTEM, "cannot write '%s': %s", name, strerror(errno));
}

enum exit_status lockstep_twice(const struct net_options *options)
{
	struct net_options o = *options;
	FILE *kept = options->trace ? fopen(options->trace, "we") : NULL;
	const char *first, *second;
	struct input input;
	enum exit_status status, again;

	if (options->trace && !kept)
		die(EXIT_SYSTEM, "cannot open '%s': %s", options->trace, strerror(errno));
	input_read(&input, options);
	first = scratch_path("first");
	second = scratch_path("second");
	o.history = o.workload ? scratch_path("run/history") : NULL;
	o.twice = true;
	o.trace = first;
	status = run_once(&o, &input, false);
	if (kept)
		twice_keep(first, kept, options->trace);
	o.trace = second;
	o.workload = o.again;
	if (status != EXIT_USAGE && status != EXIT_SYSTEM && !signals_came()) {
		again = run_once(&o, &input, true);
		if (!signals_came() && !same(first, second))
			status = EXIT_NO;
		else if (status != again && !signals_came()) {
			warn("the first run ends with status %d, the second with %d", status, again);
			status = EXIT_NO;
		}
	}
	if (o.over.judge && !rename(first, scratch_path("run/trace")))
		status = judge_all(&o, status);
	input_release(&input);
	run_end();
	return status;
}
