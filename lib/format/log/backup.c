/* backup: see backup.h. A backup has the line format of a snapshot, and uses the same reader. */
#include "lib/format/log/backup.h"
#include "lib/base/err.h"
#include "lib/format/log/inside.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct backup_reader {
	struct snapshot_lines lines;
	struct backup_head head;
	bool begun;                     /* the header was read */
	char wrong[256];
};

struct backup_reader *backup_new(void)
{
	struct backup_reader *b = must_calloc(1, sizeof(*b));

	line_init(&b->lines.reader, STORE_LINE_BYTES_MAX);
	return b;
}

void backup_free(struct backup_reader *b)
{
	line_release(&b->lines.reader);
	free(b);
}

void backup_feed(struct backup_reader *b, const char *bytes, size_t len)
{
	line_feed(&b->lines.reader, bytes, len);
}

/* Returns nullptr, or why the record is not a valid header. */
static const char *read_head(struct backup_head *head, struct wire_text json)
{
	struct wire_value field[5];

	wire_body(WIRE_NAMES("backup", "protocol", "state", "number", "index"), json, field);
	if (!wire_u64(&field[0], &head->version))
		return "the file is not a backup";
	if (head->version != BACKUP_VERSION)
		return "the backup was written by a newer release";
	head->program = wire_is(&field[2], "program");
	if (!wire_string(&field[1], head->protocol, sizeof(head->protocol) - 1) || (!head->program && !wire_is(&field[2], "keys")) ||
	    !wire_u64(&field[3], &head->number) || !head->number || !wire_u64(&field[4], &head->index) || !head->index)
		return "the backup header is invalid";
	return nullptr;
}

bool backup_next(struct backup_reader *b, struct wire_text *json)
{
	struct json_scan scan;

	while ((json->p = snapshot_lines_next(&b->lines, &json->len))) {
		if (json_scan(&scan, json->p, json->len, nullptr, 0, nullptr)) {
			b->lines.why = scan.error;
			return false;
		}
		if (b->begun)
			return true;
		b->lines.why = read_head(&b->head, *json);
		b->begun = !b->lines.why;
		if (!b->begun)
			return false;
	}
	return false;
}

void backup_reject(struct backup_reader *b, const char *why)
{
	b->lines.why = why;
}

const struct backup_head *backup_head(const struct backup_reader *b)
{
	return b->begun ? &b->head : nullptr;
}

const char *backup_wrong(struct backup_reader *b, bool ended)
{
	const struct snapshot_lines *l = &b->lines;
	const char *why = l->why;

	/* Almost any error in the first line means that the file is not a backup. */
	if (!b->head.version && (why || ended) && why != snapshot_crlf)
		why = "the file is not a backup, is compressed, or is truncated in its header";
	else if (!why && ended && !l->ended)
		why = "the file is truncated here: its last record is missing";
	if (!why)
		return nullptr;
	snprintf(b->wrong, sizeof(b->wrong), "line %" PRIu64 ", byte %" PRIu64 ": %s", l->lines + 1 + l->ended, l->byte, why);
	return b->wrong;
}

const char *backup_check(struct backup_reader *b, const char *bytes, size_t len, bool ended)
{
	struct wire_text json;

	backup_feed(b, bytes, len);
	while (backup_next(b, &json))
		;
	line_trim(&b->lines.reader);
	return backup_wrong(b, ended);
}
