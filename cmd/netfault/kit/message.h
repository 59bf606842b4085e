/* message: additions to lib/base/json/wire.h for inspecting and building the lines that netfault routes. */
#ifndef NETFAULT_KIT_MESSAGE_H
#define NETFAULT_KIT_MESSAGE_H

#include "lib/base/buf.h"
#include "lib/base/json/wire.h"

/* As wire_parse, but reads a null msg_id or in_reply_to as absent, as Maelstrom does. */
int message_parse(struct wire_line *, const char *text, size_t len);

/*
 * Returns the value of "type" if that field directly follows dest, as it usually does, else nullptr. dest_end is the end
 * of dest, or nullptr if dest is not a slice of the line.
 */
static inline const char *message_type_at(const char *line, size_t len, const char *dest_end)
{
	static const char before[] = "\",\"body\":{\"type\":\"";

	if (!dest_end || (size_t)(line + len - dest_end) <= strlen(before) || memcmp(dest_end, before, strlen(before)) != 0)
		return nullptr;
	return dest_end + strlen(before);
}

/* Empties a buffer for its next lines, and returns it. */
static inline struct buf *message_blank(struct buf *b)
{
	buf_clear(b, 1 << 16);
	return b;
}

/* Replaces the buffer's contents with a whole line.  `body` includes its braces. */
void message_compose(struct buf *, struct wire_text src, struct wire_text dest, struct wire_text body);
/* Appends `before` as it is, and then the text as a JSON string. */
void message_put_string(struct buf *, const char *before, const char *text);
/* Appends a name to an open JSON array. */
void message_put_name(struct buf *array, const char *name);

#endif
