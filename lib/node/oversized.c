/* oversized: see oversized.h. */
#include "lib/node/oversized.h"
#include "lib/base/json/answer.h"

#include <string.h>

/* --- Lines of clients --- */

/* The text from this field on is the end of the body exactly if it completes a line with the same envelope. */
static bool parse_end(struct wire_text end, struct wire_line *line, struct buf *scratch)
{
	struct wire_line whole;

	scratch->len = 0;
	wire_begin(scratch, line->src.p, line->src.len, line->dest.p, line->dest.len);
	buf_puts(scratch, "\"type\":\"oversized\",");
	buf_add(scratch, end.p, end.len);
	if (wire_parse(&whole, scratch->at, scratch->len))
		return false;
	line->msg_id = whole.msg_id;
	return true;
}

void oversized_parse_line(struct wire_text shortened, struct wire_line *line, struct buf *scratch)
{
	const struct wire_text name = TEXT("\"msg_id\"");
	const char *end = shortened.p + shortened.len, *field = end - LINE_END_BYTES;

	if (!wire_parse(line, shortened.p, LINE_READ_BYTES) || !line->src.p || !line->dest.p || line->msg_id.kind != WIRE_ABSENT)
		return;
	while ((field = memmem(field, (size_t)(end - field), name.p, name.len)) &&
	       !parse_end((struct wire_text){ field, (size_t)(end - field) }, line, scratch))
		field++;
}

/* --- Messages of peers --- */

/* Returns the text after the first occurrence of the field's name, or nullptr. */
static const char *after(const char *text, const char *name)
{
	const char *found = text ? strstr(text, name) : nullptr;

	return found ? found + strlen(name) : nullptr;
}

/* Only the reply to a read shows that the request had no effect. */
static void put_error_for_reply(const struct node *node, struct wire_text reply, struct buf *message)
{
	bool is_read = wire_text_starts(reply, TEXT("{\"type\":\"read_ok\"")) || wire_text_starts(reply, TEXT("{\"type\":\"mget_ok\"")) ||
		       wire_text_starts(reply, TEXT("{\"type\":\"list_ok\""));
	struct buf text = {};

	buf_printf(&text, WIRE_MEMORY_FULL "no room for a reply of this size on '%s'; use another node, or raise the limit%c",
		   node->env.id, '\0');
	buf_putc(message, '{');
	answer_failure(message, (struct wire_failure){ is_read ? WIRE_UNAVAILABLE : WIRE_TIMEOUT, REASON_MEMORY_FULL, text.at });
	buf_putc(message, '}');
	buf_release(&text);
}

/* Replaces the body of the first item, which starts at `body`, so that the rules for duplicates and epochs apply as usual. */
static void receive_forward(struct node *node, struct wire_text sender, const char *start, const char *body, size_t len, bool is_reply)
{
	struct buf message = {};
	struct wire_line line;

	buf_add(&message, start, (size_t)(body - start));
	if (is_reply)
		put_error_for_reply(node, wire_text_of(body), &message);
	else
		buf_puts(&message, "{}");
	buf_puts(&message, "}]");
	consensus_put_cluster(node->consensus, &message);
	buf_puts(&message, "}}");
	if (!wire_parse(&line, message.at, message.len) && wire_text_equal(line.src, sender))
		requests_receive_oversized_forward(node->requests, &line, len);
	buf_release(&message);
}

/* The list of entries follows a few short fields.  Any other long message has the value of a register. */
void oversized_receive_message(struct node *node, const struct wire_line *fragment, const char *start, size_t len)
{
	const char *type = after(start, "\"type\":"), *item_body = after(type, "\"body\":");
	struct wire_text rest = wire_text_of(type ? type : "");
	bool is_reply = wire_text_starts(rest, TEXT("\"forward_ok\"")), has_entries;

	if (!type || !consensus_is_same_cluster(node->consensus, fragment))
		return;
	if (is_reply || wire_text_starts(rest, TEXT("\"forward\""))) {
		if (item_body)
			receive_forward(node, fragment->src, start, item_body, len, is_reply);
		return;
	}
	has_entries = after(type, ",\"entries\":[") || after(type, ",\"values\":[") || after(type, ",\"accepted\":[");
	space_note_oversized(node->space, fragment->src, len, has_entries);
}
