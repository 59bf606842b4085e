/* stamp: see stamp.h */
#include "cmd/netfault/cluster/stamp.h"
#include "cmd/netfault/kit/message.h"

const char *stamp_lines(void *stamp, const char *lines, size_t *len)
{
	struct stamp *s = stamp;
	struct buf *b = message_blank(&s->lines);
	const char *end = lines + *len;

	while (lines < end) {
		const char *next = (const char *)memchr(lines, '\n', (size_t)(end - lines)) + 1;
		struct wire_text line = { lines, (size_t)(next - lines) - 1 };
		struct wire_value own = { .kind = WIRE_ABSENT };
		struct wire_line parsed;

		if (memmem(line.p, line.len, "\"id\"", 4) && *lines == '{' && !message_parse(&parsed, line.p, line.len))
			wire_body(WIRE_NAMES("id"), line, &own);
		/* The sender's own id is replaced. A line whose start was corrupted in flight gets no id. */
		if (own.kind) {
			buf_printf(b, "%.*s%ju", (int)(own.json.p - lines), lines, (uintmax_t)s->next_id++);
			lines = own.json.p + own.json.len;
		} else if (line.len > 2 && *lines == '{' && lines[1] == '"') {
			buf_printf(b, "{\"id\":%ju,", (uintmax_t)s->next_id++);
			lines++;
		}
		buf_add(b, lines, (size_t)(next - lines));
		lines = next;
	}
	*len = b->len;
	return b->at;
}
