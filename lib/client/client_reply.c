/* client_reply: the functions of client.h that inspect one reply, and need no client. */
#include "lib/client/client.h"

#include <stdio.h>

bool client_is(const struct wire_line *line, const char *type)
{
	return wire_text_is(line->type, type);
}

bool client_is_ok(const struct wire_line *line, const char *type)
{
	char ok[WIRE_NAME_BYTES_MAX + 1];

	snprintf(ok, sizeof(ok), "%s_ok", type);
	return client_is(line, ok);
}

struct wire_value client_field(const struct wire_line *line, const char *name)
{
	struct wire_value value;

	wire_fields((const char *const[]){ name, nullptr }, line->body, &value);
	return value;
}

bool client_number(const struct wire_line *line, const char *name, uint64_t *number)
{
	struct wire_value value = client_field(line, name);

	return wire_u64(&value, number);
}

bool client_error(const struct wire_line *line, uint64_t *code, char text[CLIENT_TEXT_BYTES])
{
	struct wire_value field;

	if (!client_is(line, "error") || !client_number(line, "code", code))
		return false;
	field = client_field(line, "text");
	if (text && !wire_string(&field, text, CLIENT_TEXT_BYTES - 1))
		snprintf(text, CLIENT_TEXT_BYTES, "%s", wire_code_text((enum wire_code)*code));
	return true;
}

bool client_is_error(const struct wire_line *line, enum wire_code code)
{
	uint64_t found;

	return client_error(line, &found, nullptr) && found == code;
}

bool client_is_forgotten(const struct wire_line *line)
{
	return client_is_error(line, WIRE_CRASH) && client_field(line, "stamp").kind;
}

bool client_is_reply(const struct wire_line *message, uint64_t msg_id)
{
	uint64_t id;

	return wire_u64(&message->in_reply_to, &id) && id == msg_id;
}
