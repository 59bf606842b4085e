/* lost: see report.h.  Writes the rows that name the files which have lost data, from the trace's `lost` events. */
#include "cmd/netfault/report/report.h"
#include "lib/base/path.h"
#include "lib/format/trace/trace.h"

#include <stdlib.h>
#include <string.h>

enum { ROWS_MAX = 20, FILE_BYTES_MAX = 200 };
enum { EVENT, NODE, NAME, CHANGE, FROM, TO, WRITTEN, WHY, FIELDS };

static double seconds(uint64_t ns)
{
	const uint64_t ms = ns / 1000000;

	return (double)ms / 1000;
}

static uint64_t number(const struct wire_value *value)
{
	uint64_t x;

	return wire_u64(value, &x) ? x : 0;
}

/* A string keeps its JSON escapes, so that it stays in one line.  A name that is not UTF-8 is only in the trace. */
static void put_string(struct buf *b, const struct wire_value *value)
{
	if (value->kind == WIRE_STRING)
		buf_excerpt(b, value->json.p + 1, value->json.len - 2, FILE_BYTES_MAX);
	else
		buf_putc(b, '?');
}

static void put_change(struct buf *b, const struct wire_value *field)
{
	const uintmax_t from = number(&field[FROM]), to = number(&field[TO]);

	if (wire_is(&field[CHANGE], "write"))
		buf_printf(b, "bytes %ju-%ju, written from", from, to - 1);
	else if (wire_is(&field[CHANGE], "create") && to)
		buf_printf(b, "the whole file, bytes 0-%ju, created at", to - 1);
	else if (wire_is(&field[CHANGE], "create"))
		buf_puts(b, "its creation at");
	else if (wire_is(&field[CHANGE], "truncate"))
		buf_printf(b, "its truncation to %ju bytes at", from);
	else if (wire_is(&field[CHANGE], "rename"))
		buf_puts(b, "the rename to this name at");
	else if (wire_is(&field[CHANGE], "mode"))
		buf_puts(b, "its change of mode at");
	else
		buf_puts(b, "its removal at");
	buf_printf(b, " %.3f s", seconds(number(&field[WRITTEN])));
}

static void put_row(struct buf *b, const struct wire_value *field, uint64_t at_ns)
{
	put_string(b, &field[NODE]);
	buf_puts(b, " '");
	put_string(b, &field[NAME]);
	buf_puts(b, "': ");
	put_change(b, field);
	buf_printf(b, "; %s %.3f s\n", wire_is(&field[WHY], "flush") ? "a failed flush left them only in the cache, until" : "power failure at",
		   seconds(at_ns));
}

/* Appends one line per loss, and returns their number. */
static size_t list_losses(const struct report *r, uint64_t until_ns, struct buf *list)
{
	char *path = path_of(r->directory, "trace");
	struct trace_reader *reader = trace_reader_open(path);
	struct wire_value field[FIELDS];
	struct trace_event e;
	size_t count = 0;

	while (reader && trace_next(reader, &e) > 0 && e.at <= until_ns) {
		if (e.kind != TRACE_OTHER)
			continue;
		wire_body(WIRE_NAMES("event", "node", "file", "change", "from", "to", "written", "why"), e.json, field);
		if (!wire_is(&field[EVENT], "lost"))
			continue;
		put_row(list, field, e.at);
		count++;
	}
	trace_reader_free(reader);
	free(path);
	return count;
}

void report_lost_files(struct report *r, uint64_t until_ns)
{
	struct buf list = {};
	const size_t count = list_losses(r, until_ns, &list), first = count > ROWS_MAX ? count - ROWS_MAX : 0;
	const char *line = list.at;

	if (first)
		buf_printf(&r->rows, FAILURE_ROW "%zu earlier loss%s: see \"Earlier losses of data\" in index.html\n",
			   "lost data", first, first > 1 ? "es" : "");
	for (size_t i = 0; i < count; i++) {
		const size_t len = (size_t)((const char *)memchr(line, '\n', (size_t)(list.at + list.len - line)) + 1 - line);

		if (i < first)
			buf_add(&r->earlier_losses, line, len);
		else
			buf_printf(&r->rows, FAILURE_ROW "%.*s", i ? "" : "lost data", (int)len, line);
		line += len;
	}
	buf_release(&list);
}
