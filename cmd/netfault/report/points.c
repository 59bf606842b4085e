/* points: see report.h.  Writes the rows that name the calls at which faults have started, and the damaged files. */
#include "cmd/netfault/report/report.h"
#include "lib/base/path.h"
#include "lib/format/trace/trace.h"

#include <stdlib.h>

enum { ROWS_MAX = 12 };

struct listed_event {
	enum trace_event_kind kind;
	bool is_stall;
	const char *name, *label;
	void (*describe)(struct buf *, const struct trace_event *);
};

static void put_row(struct buf *b, const struct listed_event *listed, const struct trace_event *e)
{
	listed->describe(b, e);
	buf_printf(b, ", at %.3f s", report_seconds((double)e->at / 1e9));
}

static void list_last(struct report *r, const struct listed_event *listed, uint64_t until_ns)
{
	char *path = path_of(r->directory, "trace");
	struct trace_reader *reader = r->virtual_time ? trace_reader_open(path) : nullptr;
	struct buf last[ROWS_MAX] = {};
	size_t count = 0, first;
	struct trace_event e;

	while (reader && trace_next(reader, &e) > 0 && e.at <= until_ns) {
		if (e.kind != listed->kind || trace_is_stall(&e) != listed->is_stall)
			continue;
		last[count % ROWS_MAX].len = 0;
		put_row(&last[count++ % ROWS_MAX], listed, &e);
	}
	first = count > ROWS_MAX ? count - ROWS_MAX : 0;
	if (first)
		buf_printf(&r->rows, FAILURE_ROW "%zu earlier: see the %s events in the trace\n", listed->label, first, listed->name);
	for (size_t i = first; i < count; i++) {
		struct buf *row = &last[i % ROWS_MAX];

		buf_printf(&r->rows, FAILURE_ROW "%.*s\n", i ? "" : listed->label, (int)row->len, row->at);
		buf_release(row);
	}
	trace_reader_free(reader);
	free(path);
}

void report_points(struct report *r, uint64_t until_ns)
{
	list_last(r, &(struct listed_event){ TRACE_TRIGGER, false, "trigger", "crash point", trace_describe_trigger }, until_ns);
	list_last(r, &(struct listed_event){ TRACE_TRIGGER, true, "trigger", "stalls", trace_describe_trigger }, until_ns);
	list_last(r, &(struct listed_event){ TRACE_DAMAGE, false, "damage", "damage", trace_describe_damage }, until_ns);
}
