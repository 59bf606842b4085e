/* request_table: see request_table.h */
#include "lib/format/request_table.h"

#define TEXT(literal) { literal, sizeof(literal) - 1 }

#define PLAIN(name) { TEXT(name), ROLE_PLAIN }
#define KEY(name) { TEXT(name), ROLE_KEY }
#define KEYS(name) { TEXT(name), ROLE_KEYS }
#define PREFIX(name) { TEXT(name), ROLE_PREFIX }
#define LEASE(name) { TEXT(name), ROLE_LEASE }
#define LEASES(name) { TEXT(name), ROLE_LEASES }
#define OPERATIONS(name) { TEXT(name), ROLE_OPERATIONS }
#define READ_KEYS(name) { TEXT(name), ROLE_READ_KEYS }
#define PROBED_KEY(name) { TEXT(name), ROLE_PROBED_KEY }
#define WATCHED_KEY(name) { TEXT(name), ROLE_WATCHED_KEY }
#define WATCHED_VALUE(name) { TEXT(name), ROLE_WATCHED_VALUE }
#define CHANNEL_PREFIXES(name) { TEXT(name), ROLE_CHANNEL_PREFIXES }
#define NO_FIELDS PLAIN("")

#define ROW(is_of_store, type, version, effect, sender, reply, ...) \
	[REQUEST_##type] = { TEXT(#type), is_of_store, version, EFFECT_##effect, SENDER_##sender, REPLY_##reply, \
			     (const struct request_field[]){ __VA_ARGS__, NO_FIELDS } },
#define STORE_ROW(...) ROW(true, __VA_ARGS__)
#define OTHER_ROW(...) ROW(false, __VA_ARGS__)

const struct request_row request_rows[] = {
	REQUEST_TABLE(STORE_ROW, OTHER_ROW)
	OTHER_ROW(UNKNOWN, 0, NOTHING, UNRESTRICTED, LONG, NO_FIELDS)
};

#define CHECK_VERSION(type, version, ...) \
	static_assert((version) >= 1 && (version) <= KV_VERSION, "the version of '" #type "' must be from 1 to KV_VERSION");
REQUEST_TABLE(CHECK_VERSION, REQUEST_IGNORE)

enum request_id request_id_of(struct wire_text type)
{
	enum request_id id = 0;

	while (id != REQUEST_UNKNOWN && !wire_text_equal(type, request_rows[id].type))
		id++;
	return id;
}

enum request_id request_id_of_value(const struct wire_value *type)
{
	char name[WIRE_NAME_BYTES_MAX + 1];

	if (type->kind != WIRE_STRING)
		return REQUEST_UNKNOWN;
	if (!type->escaped)
		return request_id_of((struct wire_text){ type->json.p + 1, type->json.len - 2 });
	return wire_string(type, name, WIRE_NAME_BYTES_MAX) ? request_id_of(wire_text_of(name)) : REQUEST_UNKNOWN;
}

const struct request_field *request_row_field(const struct request_row *row, enum field_role role)
{
	for (const struct request_field *field = row->fields; field->name.len; field++)
		if (field->role == role)
			return field;
	return nullptr;
}

bool request_row_has_single_key(const struct request_row *row)
{
	bool has_key = false;

	for (const struct request_field *field = row->fields; field->name.len; field++) {
		if ((field->role == ROLE_KEY || field->role == ROLE_PROBED_KEY) && wire_text_is(field->name, "key"))
			has_key = true;
		else if (field->role != ROLE_PLAIN)
			return false;
	}
	return has_key && row->is_of_store;
}
