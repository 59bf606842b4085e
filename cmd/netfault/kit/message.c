/* message: see message.h */
#include "cmd/netfault/kit/message.h"

int message_parse(struct wire_line *line, const char *text, size_t len)
{
	int wrong = wire_parse(line, text, len);
	struct wire_value msg_id;

	if (wire_text_is(line->in_reply_to.json, "null"))
		line->in_reply_to = (struct wire_value){ .kind = WIRE_ABSENT };
	if (!wrong || !line->src.p || !line->dest.p || !line->body.p || !line->type.p)
		return wrong;
	wire_line_body(WIRE_NAMES("msg_id"), line, &msg_id);
	return wire_text_is(msg_id.json, "null") ? 0 : wrong;
}

void message_compose(struct buf *b, struct wire_text src, struct wire_text dest, struct wire_text body)
{
	wire_begin(message_blank(b), src.p, src.len, dest.p, dest.len);
	buf_add(b, body.p + 1, body.len - 2);
	wire_end(b);
}

void message_put_string(struct buf *line, const char *before, const char *text)
{
	buf_puts(line, before);
	wire_put_string(line, text, strlen(text));
}

void message_put_name(struct buf *array, const char *name)
{
	message_put_string(array, array->at[array->len - 1] == '[' ? "" : ",", name);
}
