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
