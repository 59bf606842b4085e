/* twice: the same run two times: is it one?  Their traces, line by line, say. */
#include "cmd/netfault/trial/twice.h"
#include "lib/base/err.h"
#include "lib/base/os/difference.h"
#include "lib/format/trace/trace.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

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

bool twice_same(const char *first, const char *second)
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
		failure_warn(FAILURE_TWICE, "", "the two runs differ from line %ju of their traces on; it is %s",
			     (uintmax_t)d.line, whose(first, d.line));
		difference_show(&d);
	}
	return !differs;
}
