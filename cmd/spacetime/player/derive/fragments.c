/* fragments: see fragments.h. */
#include "cmd/spacetime/player/derive/fragments.h"

static char restore_character(char c)
{
	switch (c) {
	case '"': return '\'';
	case '\'': return '"';
	case '\\': return '`';
	case '`': return '\\';
	default: return c;
	}
}

static void append_data(struct buf *line, const struct wire_value *data)
{
	char *text = buf_room(line, data->json.len);
	size_t len = wire_decode(data, text);

	for (size_t i = 0; i < len; i++)
		text[i] = restore_character(text[i]);
	line->len += len;
}

bool fragments_add(struct fragments *f, const struct fieldset *fragment, struct fieldset *body)
{
	uint64_t stream = fieldset_number(fragment, "stream"), seq = fieldset_number(fragment, "seq");
	uint64_t lane = fieldset_number(fragment, "lane"), offset = fieldset_number(fragment, "offset");
	struct wire_value data = fieldset_get(fragment, "data");
	struct wire_line message;
	struct buf *line;

	if (data.kind != WIRE_STRING || lane >= FRAGMENT_LANES || (stream == f->stream && seq < f->next_seq))
		return false;
	f->stream = stream;
	f->next_seq = seq + 1;
	line = &f->line[lane];
	if (offset == 0)
		line->len = 0;
	if (offset != line->len)
		return false;
	append_data(line, &data);
	if (line->len != fieldset_number(fragment, "bytes") || wire_parse(&message, line->at, line->len))
		return false;
	fieldset_parse(body, message.body);
	return true;
}

void fragments_release(struct fragments *f)
{
	for (size_t i = 0; i < FRAGMENT_LANES; i++)
		buf_release(&f->line[i]);
}
