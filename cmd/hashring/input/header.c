/* header: see header.h */
#include "cmd/hashring/input/header.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/mark.h"
#include "cmd/hashring/input/csv.h"
#include "cmd/hashring/input/delimiter.h"
#include "cmd/hashring/input/flow_io.h"

enum { LISTED_COLUMNS_MAX = 20, LISTED_BYTES_MAX = 40 };

/* Returns the header without a byte order mark and the carriage return of a line end. */
static struct ring_key without_marks(const struct buf *header)
{
	const size_t mark = mark_utf8(header->at, header->len);
	struct ring_key text = { (const uint8_t *)header->at + mark, header->len - mark };

	while (text.len && text.p[text.len - 1] == '\r')
		text.len--;
	return text;
}

/* A header that swallowed the records would be copied to every file, and nothing would be routed. */
static void check_header(const struct buf *header, const struct flow_input *input)
{
	const struct ring_key text = without_marks(header);
	const char *error;
	struct ring_key key;
	uint64_t bad;

	if (mark_utf16(text.p, text.len))
		die(EXIT_DATA, "%s:1: the input is UTF-16; convert it to UTF-8", input->name);
	if (!input->csv && input->delimiter == '\n' && memchr(text.p, '\r', text.len))
		die(EXIT_DATA, "%s:1: the header has a carriage return; " FLOW_CR_ADVICE, input->name);
	if (header->len > input->line_bytes_max)
		die(EXIT_DATA, "%s:1: the header is longer than %zu bytes (see --line-max)%s", input->name, input->line_bytes_max,
		    input->csv ? ", or a quote is not closed" : "");
	if (input->csv && (error = csv_field(text, input->csv, 0, nullptr, &key, &bad)))
		die(EXIT_DATA, "%s:1: field %llu %s", input->name, (unsigned long long)bad, error);
}

uint64_t header_read(struct buf *header, const struct flow_input *input)
{
	struct csv_scan scan = { .separator = input->csv, .terminator = input->delimiter };
	uint64_t lines = 1;
	uint8_t byte;
	ssize_t n;

	buf_room(header, 1);
	while ((n = flow_read(input->fd, &byte, 1)) > 0) {
		if (input->csv ? csv_record_end(&scan, &byte, &byte + 1) != nullptr : byte == (uint8_t)input->delimiter)
			break;
		lines += byte == (uint8_t)input->delimiter;
		buf_putc(header, (char)byte);
		if (header->len > input->line_bytes_max)
			break;
	}
	if (n < 0)
		die(EXIT_SYSTEM, "cannot read '%s': %s", input->name, strerror(errno));
	check_header(header, input);
	return n || header->len ? lines : 0;
}

/* Parses the field at *offset and advances past it, or returns false.  `room` is for a decoded field. */
static bool next_column(const struct keys_conf *conf, struct ring_key text, size_t *offset, uint8_t *room, struct ring_key *column)
{
	struct csv_scan scan = { .separator = conf->separator, .terminator = conf->separator };
	struct ring_key rest;
	const uint8_t *stop;
	uint64_t bad;

	if (*offset > text.len)
		return false;
	rest = (struct ring_key){ text.p + *offset, text.len - *offset };
	if (conf->csv) {
		stop = csv_record_end(&scan, rest.p, rest.p + rest.len);
		rest.len = stop ? (size_t)(stop - rest.p) : rest.len;
		csv_field(rest, conf->separator, 1, room, column, &bad);
		*offset += rest.len + 1;
		return true;
	}
	if (!keys_field(conf, &rest, 1, column))
		return false;
	*offset = (size_t)(column->p - text.p) + column->len + 1;
	return true;
}

static void list_column(struct buf *list, uint64_t number, struct ring_key column)
{
	if (number == LISTED_COLUMNS_MAX + 1)
		buf_puts(list, ", ...");
	if (number > LISTED_COLUMNS_MAX)
		return;
	buf_puts(list, number == 1 ? ", only '" : ", '");
	buf_excerpt(list, (const char *)column.p, column.len, LISTED_BYTES_MAX);
	buf_putc(list, '\'');
}

static const char *splitting_advice(const struct keys_conf *conf, struct ring_key text)
{
	const char *advice = delimiter_warning(conf, &text, 1);

	return advice || conf->csv || !memchr(text.p, '"', text.len) ? advice : "use --csv to parse quoted fields";
}

void header_select(const struct buf *header, struct keys_conf *conf, const char *name)
{
	const struct ring_key text = without_marks(header);
	uint8_t *room = must_malloc(text.len + 1);
	struct ring_key column;
	struct buf list = {};
	uint64_t found = 0, columns = 0;
	size_t offset = 0;

	for (uint64_t number = 1; next_column(conf, text, &offset, room, &column); number++) {
		columns = number;
		list_column(&list, number, column);
		if (column.len != strlen(name) || memcmp(column.p, name, column.len) != 0)
			continue;
		if (found)
			die(EXIT_USAGE, "--field '%s': columns %llu and %llu of the header have that name; use the number", name,
			    (unsigned long long)found, (unsigned long long)number);
		found = number;
	}
	if (!found) {
		const char *advice = splitting_advice(conf, text);

		buf_putc(&list, '\0');
		die(EXIT_USAGE, "--field '%s': the header, which is the first line, has no such column%s%s%s", name, list.at,
		    advice ? "; " : "", advice ? advice : "");
	}
	conf->field = found;
	/* Only spaces and unparsed quotes can split a name, and no name precedes the first. */
	if (found > 1 && !conf->csv && (conf->separator == ' ' || memchr(text.p, '"', text.len)))
		conf->columns = columns;
	buf_release(&list);
	free(room);
}
