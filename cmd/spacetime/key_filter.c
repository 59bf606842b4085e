/* key_filter: see key_filter.h.  spacetime(1) lists the places where a message can name a key. */
#include "cmd/spacetime/key_filter.h"

#include "lib/base/err.h"

enum { DEPTH_MAX = WIRE_DEPTH_MAX, SESSION_WRITE_KEY = 3 };

/* The meaning of a JSON value, which follows from its position. */
enum role {
	ROLE_ANY,
	ROLE_STORED,                    /* a stored value, which names no key */
	ROLE_KEY,
	ROLE_KEYS,
	ROLE_TUPLES,                    /* a list whose elements may be tuples */
	ROLE_TUPLE,                     /* [KEY, VALUE, ...] or [OPERATION, KEY, ...] */
	ROLE_BATCH,                     /* see lib/node/keys/batch.h */
	ROLE_SESSION_WRITE,
};

struct container {
	struct wire_walk walk;
	enum role role;
	bool is_object;
	bool is_message;                /* has the field "type" */
	bool is_record;                 /* is about one key, so its values are stored values */
	size_t position, key_position;  /* in an array; in a batch, key_position is that of the next command */
};

static bool is_one_of(struct wire_text text, const char *const *words)
{
	for (; *words; words++)
		if (wire_text_is(text, *words))
			return true;
	return false;
}

#define IS_ONE_OF(text, ...) is_one_of(text, (const char *const[]){ __VA_ARGS__, nullptr })

static bool is_selected(const struct key_filter *f, const struct wire_value *value)
{
	for (size_t i = 0; i < f->keys; i++)
		if (value->kind == WIRE_STRING ? wire_is(value, f->key[i]) : wire_text_is(value->json, f->key[i]))
			return true;
	return false;
}

static bool is_selected_field(const struct key_filter *f, const struct container *object, struct wire_text name)
{
	struct wire_value quoted = { WIRE_STRING, { name.p - 1, name.len + 2 }, memchr(name.p, '\\', name.len) != nullptr };

	if ((object->is_message || object->is_record) &&
	    IS_ONE_OF(name, "type", "msg_id", "in_reply_to", "key", "value", "from", "to"))
		return false;
	return is_selected(f, &quoted);
}

static bool open_container(struct container *c, struct wire_text json, enum role role)
{
	enum { TYPE, KEY, FIELDS };
	struct wire_value field[FIELDS];

	*c = (struct container){ .role = role, .key_position = role == ROLE_SESSION_WRITE ? SESSION_WRITE_KEY : 0 };
	if (!wire_walk_object(&c->walk, json))
		return wire_walk_init(&c->walk, json);
	wire_body(WIRE_NAMES("type", "key"), json, field);
	c->is_object = true;
	c->is_message = field[TYPE].kind == WIRE_STRING;
	c->is_record = field[KEY].kind != WIRE_ABSENT || wire_is(&field[TYPE], "read_ok");
	if (wire_is(&field[TYPE], "batch"))
		c->role = ROLE_BATCH;
	return true;
}

static enum role role_of_field(const struct container *object, struct wire_text name)
{
	if (IS_ONE_OF(name, "key", "k"))
		return ROLE_KEY;
	if (wire_text_is(name, "keys"))
		return ROLE_KEYS;
	if (object->is_record && IS_ONE_OF(name, "value", "from", "to"))
		return ROLE_STORED;
	if (object->role == ROLE_BATCH && wire_text_is(name, "of"))
		return ROLE_BATCH;
	if (wire_text_is(name, "txn") || (object->is_message && !IS_ONE_OF(name, "value", "values")))
		return ROLE_TUPLES;
	return ROLE_ANY;
}

static enum role role_in_batch(struct container *batch, size_t position, const struct wire_value *element)
{
	if (position < batch->key_position)
		return ROLE_STORED;
	if (element->kind != WIRE_STRING)
		return ROLE_SESSION_WRITE;
	batch->key_position = position + 2;
	return ROLE_KEY;
}

static enum role role_in_tuple(struct container *tuple, size_t position, const struct wire_value *element)
{
	if (position == 0 && IS_ONE_OF(element->json, "\"r\"", "\"w\"", "\"append\"", "\"get\"", "\"add\"", "\"d\"", "\"ttl\"",
				       "\"bind\"", "\"is\"", "\"missing\"", "\"unchanged\"", "\"absent\""))
		tuple->key_position = 1;
	if (position == tuple->key_position)
		return ROLE_KEY;
	return tuple->key_position ? ROLE_STORED : ROLE_ANY;
}

static enum role role_of_element(struct container *array, const struct wire_value *element)
{
	size_t position = array->position++;

	switch (array->role) {
	case ROLE_KEYS:
		return ROLE_KEY;
	case ROLE_TUPLES:
		return ROLE_TUPLE;
	case ROLE_BATCH:
		return role_in_batch(array, position, element);
	case ROLE_TUPLE:
	case ROLE_SESSION_WRITE:
		return role_in_tuple(array, position, element);
	default:
		return ROLE_ANY;
	}
}

static bool names_key(const struct key_filter *f, struct wire_text body)
{
	struct container stack[DEPTH_MAX];
	size_t depth = open_container(stack, body, ROLE_ANY);

	while (depth) {
		struct container *c = &stack[depth - 1];
		struct wire_value value;
		struct wire_text name = { "", 0 };
		enum role role;

		if (!(c->is_object ? wire_walk_member(&c->walk, &name, &value) : wire_walk_next(&c->walk, &value))) {
			depth--;
			continue;
		}
		if (c->is_object && is_selected_field(f, c, name))
			return true;
		role = c->is_object ? role_of_field(c, name) : role_of_element(c, &value);
		if (role == ROLE_KEY && is_selected(f, &value))
			return true;
		if (role != ROLE_STORED && value.kind == WIRE_OTHER && depth < DEPTH_MAX)
			depth += open_container(&stack[depth], value.json, role);
	}
	return false;
}

/* --- Requests and replies --- */

static uint64_t request_hash(struct wire_text sender, struct wire_text receiver, struct wire_text id)
{
	return splitmix_mix(trace_link_hash((struct trace_link){ sender, receiver })) ^
	       trace_link_hash((struct trace_link){ .src = id });
}

/* Another node than the receiver may reply, so a request is also stored without its receiver. */
static void store_request(struct key_filter *f, const struct trace_event *e, struct wire_text id, bool is_about_key)
{
	const uint64_t hashes[] = { request_hash(e->src, wire_text_of(""), id), request_hash(e->src, e->dest, id) };

	if (!is_about_key && numbering_find(&f->requests, hashes[0]) == INDEX_NONE)
		return;
	for (size_t i = 0; i < 2; i++) {
		uint32_t number = numbering_add(&f->requests, &f->memory, hashes[i]);

		if (number == INDEX_NONE || !MEMORY_RESERVE(&f->memory, f->is_about_key, f->room, number + 1))
			die_of_memory(f->room);
		f->is_about_key[number] = is_about_key;
	}
}

static bool replies_about_key(const struct key_filter *f, const struct trace_event *e, struct wire_text id)
{
	uint32_t number = numbering_find(&f->requests, request_hash(e->dest, e->src, id));

	if (number == INDEX_NONE)
		number = numbering_find(&f->requests, request_hash(e->dest, wire_text_of(""), id));
	return number != INDEX_NONE && f->is_about_key[number];
}

/* The messages "forward" and "forward_ok" carry lists of requests and replies, each with an id. */
static bool follow_forwarded(struct key_filter *f, const struct trace_event *e, const struct wire_line *line)
{
	enum { ID, BODY, FIELDS };
	bool is_request = wire_text_is(line->type, "forward"), passes = false;
	struct wire_value list, field[FIELDS];
	struct wire_walk walk;

	wire_body(is_request ? WIRE_NAMES("requests") : WIRE_NAMES("answers"), line->body, &list);
	if (!list.kind || !wire_walk_init(&walk, list.json))
		return false;
	while (wire_walk_body(&walk, WIRE_NAMES("id", "body"), field) && field[ID].kind && field[BODY].kind)
		if (is_request)
			store_request(f, e, field[ID].json, names_key(f, field[BODY].json));
		else
			passes |= replies_about_key(f, e, field[ID].json);
	return passes;
}

bool key_filter_passes(struct key_filter *f, const struct trace_event *e)
{
	struct wire_line line;
	bool passes;

	if (!f->keys)
		return true;
	/* wire_parse refuses "msg_id":null, but finds the body. */
	if (!e->message.len || (wire_parse(&line, e->message.p, e->message.len) && !line.type.len) || !line.body.len)
		return false;
	passes = names_key(f, line.body);
	if (line.in_reply_to.kind == WIRE_NUMBER)
		passes |= replies_about_key(f, e, line.in_reply_to.json);
	if (line.msg_id.kind == WIRE_NUMBER)
		store_request(f, e, line.msg_id.json, passes);
	if (IS_ONE_OF(line.type, "forward", "forward_ok"))
		passes |= follow_forwarded(f, e, &line);
	f->has_matched |= passes;
	return passes;
}
