/* points: see report.h.  Writes the rows that name the calls at which faults have started. */
#include "lib/netfault/report/report.h"
#include "lib/base/path.h"
#include "lib/format/trace/trace.h"

#include <stdlib.h>

enum { ROWS_MAX = 12 };

static void put_row(struct buf *b, const struct trace_event *e)
{
	trace_describe_trigger(b, e);
	buf_printf(b, ", at %.3f s", report_seconds((double)e->at / 1e9));
}

void report_points(struct report *r, uint64_t until_ns)
{
	char *path = path_of(r->directory, "trace");
	struct trace_reader *reader = r->hosts ? trace_reader_open(path) : NULL;
	struct buf last[ROWS_MAX] = { 0 };
	size_t count = 0, first;
	struct trace_event e;

	while (reader && trace_next(reader, &e) > 0 && e.at <= until_ns) {
		if (e.kind != TRACE_TRIGGER)
			continue;
		last[count % ROWS_MAX].len = 0;
		put_row(&last[count++ % ROWS_MAX], &e);
	}
	first = count > ROWS_MAX ? count - ROWS_MAX : 0;
	if (first)
		buf_printf(&r->rows, FAILURE_ROW "%zu earlier: see the trigger events in the trace\n", "crash point", first);
	for (size_t i = first; i < count; i++) {
		struct buf *row = &last[i % ROWS_MAX];

		buf_printf(&r->rows, FAILURE_ROW "%.*s\n", i ? "" : "crash point", (int)row->len, row->at);
		buf_release(row);
	}
	trace_reader_free(reader);
	free(path);
}
