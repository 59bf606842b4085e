/* snapshot_text: see snapshot_text.h. */
#include "lib/node/kit/snapshot_text.h"
#include "lib/base/json/text.h"
#include "lib/format/log/store.h"

void snapshot_put_line(struct buf *to, const char *json, size_t len)
{
	char *line = buf_room(to, SNAPSHOT_CHECKSUM_BYTES + len + 1);

	to->len += (size_t)(store_snapshot_line(line, json, len) - line);
}

uint64_t snapshot_put_lines(struct buf *to, const struct buf *text)
{
	uint64_t count = 0;

	for (char *p = text->at, *end = p + text->len, *newline; p < end; p = newline + 1, count++) {
		newline = memchr(p, '\n', (size_t)(end - p));
		snapshot_put_line(to, p, (size_t)(newline - p));
	}
	return count;
}

/* Of the long lines of the store, only that of a session starts with {"s. */
static void measure_part(struct line_meter *meter, const char *part, size_t len)
{
	constexpr size_t INITIAL = SNAPSHOT_CHECKSUM_BYTES + 2;
	uint64_t *longest;

	if (meter->unfinished <= INITIAL && INITIAL < meter->unfinished + len)
		meter->is_session = part[INITIAL - meter->unfinished] == 's';
	meter->unfinished += len;
	longest = meter->is_session ? &meter->longest.of_session : &meter->longest.of_other;
	if (meter->unfinished > *longest)
		*longest = meter->unfinished;
}

void snapshot_measure_lines(struct line_meter *meter, const struct buf *piece)
{
	for (size_t at = 0; at < piece->len;) {
		const char *newline = memchr(piece->at + at, '\n', piece->len - at);
		size_t end = newline ? (size_t)(newline + 1 - piece->at) : piece->len;

		measure_part(meter, piece->at + at, end - at);
		if (newline)
			meter->unfinished = 0;
		at = end;
	}
}

ssize_t snapshot_put_chunk(struct buf *b, const char *bytes, size_t len, size_t most)
{
	size_t whole = len > most ? most : len;

	/* A chunk ends where a character does. */
	while (whole && whole < len && ((unsigned char)bytes[whole] & 0xc0) == 0x80)
		whole--;
	if ((len && !whole) || !json_utf8(bytes, whole))
		return -1;
	buf_puts(b, ",\"data\":");
	b->len += json_escape(bytes, whole, buf_room(b, 6 * whole + 2));
	buf_puts(b, len > most ? ",\"done\":false" : ",\"done\":true");
	return (ssize_t)whole;
}
