/* collection: see collection.h */
#include "cmd/kv-redis/commands/collection.h"
#include "cmd/kv-redis/data/encoding.h"
#include "cmd/kv-redis/commands/listing.h"
#include "cmd/kv-redis/protocol/pattern.h"

/* --- Reading --- */

struct view_entry *collection_read(struct call *c, enum redis_type type)
{
	struct view_entry *e = call_key(c, 1);

	if (call_value(c, e).p && e->type != type) {
		resp_put_error(c->out, RESP_WRONG_TYPE);
		return nullptr;
	}
	return e;
}

void collection_put(struct call *c, const struct fields *fields, unsigned parts)
{
	struct wire_text name, value;

	for (size_t cursor = 0; fields_next(fields, &cursor, &name, &value); ) {
		if (parts & COLLECTION_NAMES)
			call_put_value(c, name);
		if (parts & COLLECTION_VALUES)
			call_put_value(c, value);
	}
}

void collection_contains(struct call *c, enum redis_type type)
{
	struct view_entry *e = collection_read(c, type);

	if (e)
		resp_put_integer(c->out, fields_get(view_fields(e), c->argv[2]).p != nullptr);
}

void collection_count(struct call *c, enum redis_type type)
{
	struct view_entry *e = collection_read(c, type);

	if (e)
		resp_put_integer(c->out, (int64_t)view_fields(e)->count);
}

static void put_matches(struct call *c, const struct fields *fields, struct wire_text pattern, bool has_values)
{
	int64_t steps_left = REDIS_KEY_MATCH_STEPS_MAX;
	struct fields matches = {};
	struct wire_text name, value;

	for (size_t cursor = 0; steps_left >= 0 && fields_next(fields, &cursor, &name, &value); )
		if (wire_text_is(pattern, "*") || pattern_match(pattern, name, &steps_left) == PATTERN_MATCHES)
			fields_set(&matches, name, value);
	if (steps_left < 0) {
		call_refuse(c, PATTERN_TOO_COSTLY_TEXT);
	} else {
		resp_put_array(c->out, 2);
		resp_put_decimal(c->out, 0);
		resp_put_array(c->out, has_values ? 2 * matches.count : matches.count);
		collection_put(c, &matches, has_values ? COLLECTION_NAMES | COLLECTION_VALUES : COLLECTION_NAMES);
	}
	fields_release(&matches);
}

/* As Redis does for a small collection, this returns all matches for any cursor.  It ignores options for a missing key. */
void collection_scan(struct call *c, enum redis_type type)
{
	struct scan_options options;
	struct view_entry *e;
	const char *error;
	uint64_t cursor;

	if (!listing_parse_cursor(c->argv[2], &cursor)) {
		resp_put_error(c->out, LISTING_INVALID_CURSOR);
		return;
	}
	e = collection_read(c, type);
	if (!e)
		return;
	error = listing_parse_options(c, 3, &options);
	if (options.type.p)
		error = RESP_SYNTAX_ERROR;
	if (error && e->value.p)
		resp_put_error(c->out, "%s", error);
	else
		put_matches(c, view_fields(e), options.pattern, type == REDIS_HASH);
}

/* --- Writing --- */

static int64_t growth_of(const struct fields *fields, struct wire_text name, struct wire_text value)
{
	struct wire_text old = fields_get(fields, name);

	if (old.p)
		return (int64_t)value.len - (int64_t)old.len;
	return (int64_t)(name.len + value.len + FIELDS_OVERHEAD_BYTES);
}

static bool require_room(struct call *c, enum redis_type type, const struct fields *fields, int64_t growth)
{
	if (growth <= 0 || fields->size + (size_t)growth <= REDIS_VALUE_BYTES_MAX)
		return true;
	call_refuse(c, "%s exceeds maximum allowed size (%d MiB)", encoding_type_name(type), REDIS_VALUE_BYTES_MAX >> 20);
	return false;
}

bool collection_set(struct call *c, struct view_entry *e, struct wire_text name, struct wire_text value)
{
	if (!require_room(c, REDIS_HASH, view_fields(e), growth_of(view_fields(e), name, value)))
		return false;
	fields_set(view_fields(e), name, value);
	view_update_fields(c->view, e, REDIS_HASH);
	return true;
}

/* Returns the number of new fields. */
static int64_t add_arguments(const struct call *c, enum redis_type type, struct fields *fields)
{
	int64_t added = 0;

	for (size_t i = 2; i < c->argc; ) {
		struct wire_text name = c->argv[i++];

		added += fields_set(fields, name, type == REDIS_HASH ? c->argv[i++] : wire_text_of(""));
	}
	return added;
}

/* A name that repeats counts with its last value only. */
static int64_t growth_of_arguments(const struct call *c, enum redis_type type, const struct fields *fields)
{
	struct fields arguments = {};
	struct wire_text name, value;
	int64_t growth = 0;

	if (type == REDIS_HASH && c->argc == 4)
		return growth_of(fields, c->argv[2], c->argv[3]);
	add_arguments(c, type, &arguments);
	for (size_t cursor = 0; fields_next(&arguments, &cursor, &name, &value); )
		growth += growth_of(fields, name, value);
	fields_release(&arguments);
	return growth;
}

int64_t collection_add(struct call *c, enum redis_type type)
{
	struct view_entry *e = collection_read(c, type);
	int64_t added;

	if (!e || !require_room(c, type, view_fields(e), growth_of_arguments(c, type, view_fields(e))))
		return -1;
	added = add_arguments(c, type, view_fields(e));
	if (added || type == REDIS_HASH)
		view_update_fields(c->view, e, type);
	return added;
}

void collection_remove(struct call *c, enum redis_type type)
{
	struct view_entry *e = collection_read(c, type);
	int64_t removed = 0;

	if (!e)
		return;
	for (size_t i = 2; i < c->argc; i++)
		removed += fields_delete(view_fields(e), c->argv[i]);
	if (removed)
		view_update_fields(c->view, e, type);
	resp_put_integer(c->out, removed);
}
