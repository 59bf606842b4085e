/* positions: see positions.h */
#include "cmd/kvload/positions.h"
#include "lib/core/kit/digits.h"
#include "lib/core/stream/stream.h"

#include <string.h>

static const char compacted[] = "compacted";

static const char *skip_separators(const char *text)
{
	return text + strspn(text, " \t\r\n,[]");
}

/* Reads one number and the separators around it. */
static bool parse_number(const char **text, uint64_t *number)
{
	const char *end = digits_read(skip_separators(*text), nullptr, number);

	if (!end || *number > STREAM_POSITION_MAX)
		return false;
	*text = skip_separators(end);
	return true;
}

bool positions_is_compacted(const char *text)
{
	return !strncmp(text, compacted, strlen(compacted));
}

static const char *parse_published(struct cursors *cursors, const struct op *op, const char *text, struct buf *json)
{
	uint64_t position;

	if (!parse_number(&text, &position) || *text)
		return "expected the position, one whole number up to 2^63 - 2";
	cursors_record_position(cursors, op, position);
	buf_u64(json, position);
	return nullptr;
}

static const char *parse_compacted(struct cursors *cursors, const struct op *op, const char *text, struct buf *json, uint64_t *oldest)
{
	if (*text && (!parse_number(&text, oldest) || *text))
		return "expected nothing after compacted, or the oldest available position";
	cursors_record_compacted(cursors, op, *oldest);
	buf_printf(json, "\"%s\"", compacted);
	return nullptr;
}

/* A bracket inside a pair shows that the events have a third field, which would shift all later pairs. */
static bool parse_pair(const char **text, uint64_t *position, uint64_t *value)
{
	const char *start = *text;

	if (!parse_number(text, position) || memchr(start, ']', (size_t)(*text - start)))
		return false;
	return parse_number(text, value);
}

static const char *parse_events(struct cursors *cursors, const struct op *op, const char *text, struct buf *json)
{
	uint64_t position, value;

	buf_putc(json, '[');
	for (const char *comma = ""; *text; comma = ",") {
		if (!parse_pair(&text, &position, &value))
			return "expected compacted, or pairs of whole numbers: POSITION VALUE POSITION VALUE ...";
		cursors_record_position(cursors, op, position);
		buf_printf(json, "%s[%ju,%ju]", comma, (uintmax_t)position, (uintmax_t)value);
	}
	buf_putc(json, ']');
	return nullptr;
}

const char *positions_parse(struct cursors *cursors, const struct op *op, const char *text, struct buf *json, uint64_t *oldest)
{
	text = skip_separators(text);
	if (op->kind == WORKLOAD_PUBLISH)
		return parse_published(cursors, op, text, json);
	if (positions_is_compacted(text))
		return parse_compacted(cursors, op, text + strlen(compacted), json, oldest);
	return parse_events(cursors, op, text, json);
}
