/* check: see check.h.  Each put_ function checks one field, and appends it.  It returns false after a refusal. */
#include "lib/netfault/rights/check.h"
#include "lib/base/clock.h"
#include "lib/base/json/canon.h"
#include "lib/base/json/plain_write.h"

struct check {
	struct rights_holder *holder;
	const struct wire_line *line;
	enum right right;               /* that the request's key needs */
	struct buf *out, *why;
	enum check_verdict verdict;
};

typedef bool put_function(struct check *, const struct wire_value *);

#define TEXT(literal) { literal, sizeof(literal) - 1 }

static const struct wire_text ALL_KEYS = TEXT("");

/* --- Refusals --- */

static bool forbid(struct check *c, const char *action, const char *object)
{
	buf_printf(c->why, "client '%s' may not %s %s", c->holder->name, action, object);
	c->verdict = CHECK_FORBIDDEN;
	return false;
}

static bool forbid_json(struct check *c, const char *action, struct wire_text json)
{
	return forbid(c, action, json_excerpt(json.p, json.len, JSON_EXCERPT_BYTES_MAX).s);
}

static bool malformed(struct check *c, const char *why)
{
	buf_puts(c->why, why);
	c->verdict = CHECK_MALFORMED;
	return false;
}

/* --- Values and names --- */

static bool put_as_is(struct check *c, const struct wire_value *value)
{
	buf_add(c->out, value->json.p, value->json.len);
	return true;
}

/* Stores at most `most` elements.  Returns how many the array has, or 0 for any other value. */
static size_t split_array(struct wire_text json, struct wire_value *elements, size_t most)
{
	size_t count = 0;
	struct wire_value element;
	struct wire_walk walk;

	for (bool more = wire_walk_init(&walk, json); more && wire_walk_next(&walk, &element); count++)
		if (count < most)
			elements[count] = element;
	return count;
}

static bool put_array(struct check *c, const struct wire_value *array, put_function *put_element)
{
	struct wire_value element;
	struct wire_walk walk;

	if (!wire_walk_init(&walk, array->json))
		return malformed(c, "'txn', 'keys', 'needs' and 'leases' must be arrays");
	buf_putc(c->out, '[');
	while (wire_walk_next(&walk, &element)) {
		if (!put_element(c, &element))
			return false;
		if (!wire_walk_ended(&walk))
			buf_putc(c->out, ',');
	}
	buf_putc(c->out, ']');
	return true;
}

static bool put_private(struct check *c, const struct wire_value *value, enum scope_use use)
{
	char name[WIRE_NAME_BYTES_MAX + 1];

	/* These name nothing.  The node ignores or refuses them. */
	if (value->kind != WIRE_STRING || value->json.len == 2)
		return put_as_is(c, value);
	if (!wire_string(value, name, WIRE_NAME_BYTES_MAX))
		return malformed(c, "the name of a session or a lease must be a string of 1 to 64 bytes");
	scope_put(&c->holder->scope, c->out, wire_text_of(name), use);
	return true;
}

/* The nodes refuse the stamps below that of a forgotten session, so a future stamp would stop other clients. */
static bool is_stamp_safe(const struct rights_holder *holder, struct wire_text stamp)
{
	static const uint64_t HOUR_US = UINT64_C(3600000000);
	uint64_t number;

	return !wire_take_u64(&(struct wire_walk){ stamp.p, stamp.p + stamp.len }, &number) ||
	       number <= realtime_us() + later(HOUR_US, holder->stamps_ahead_us);
}

static bool put_stamp(struct check *c, const struct wire_value *stamp)
{
	if (is_stamp_safe(c->holder, stamp->json))
		return put_as_is(c, stamp);
	return forbid_json(c, "use a stamp more than an hour ahead, so check its clock:", stamp->json);
}

static bool put_session(struct check *c, const struct wire_value *name)
{
	return put_private(c, name, SCOPE_SESSION);
}

/* A client may pass on the value of a lock that it holds, which is private already. */
static bool put_lease(struct check *c, const struct wire_value *name)
{
	if (name->kind == WIRE_STRING && scope_owns(&c->holder->scope, (struct wire_text){ name->json.p + 1, name->json.len - 2 }))
		return put_as_is(c, name);
	return put_private(c, name, SCOPE_LEASE);
}

static bool put_leases(struct check *c, const struct wire_value *names)
{
	return put_array(c, names, put_lease);
}

/* A client waits for a lock by watching for the name of its lease. */
static bool put_watched_value(struct check *c, const struct wire_value *value)
{
	char name[WIRE_NAME_BYTES_MAX + 1];

	put_as_is(c, value);
	if (!wire_string(value, name, WIRE_NAME_BYTES_MAX))
		return true;
	buf_puts(c->out, ",\"holder\":");
	return put_lease(c, value);
}

/* --- Keys --- */

/* Returns the key whose rights apply: K for ["hold",K], and otherwise the key itself. */
static struct wire_text governing_key(struct wire_text key)
{
	struct wire_value part[2];

	if (*key.p == '[' && split_array(key, part, 2) == 2 && wire_is(&part[0], "hold"))
		return part[1].json;
	return key;
}

bool check_key(const struct rights_holder *holder, enum right right, struct wire_text key)
{
	struct buf scratch = { 0 };
	bool is_allowed = grants_cover(&holder->grants, right, canon(governing_key(key), &scratch));

	if (scratch.at)
		buf_release(&scratch);
	return is_allowed;
}

static bool has_flag(const struct check *c, const struct wire_names *name)
{
	struct wire_value flag;

	wire_line_body(name, c->line, &flag);
	return wire_true(&flag);
}

static bool is_bookkeeping(const struct check *c, struct wire_text key)
{
	return *key.p == '[' && wire_text_starts(c->line->src, wire_text_of(WIRE_REDIS_SENDER)) &&
	       (wire_text_starts(key, wire_text_of("[\"redis\",")) || wire_text_is(key, WIRE_EXPIRY_PAUSE_KEY));
}

/* Every client with a rule has keys of its own, for kv-redis and for probes. */
static bool put_own_key(struct check *c, enum right right, struct wire_text key)
{
	if (right == RIGHT_WRITE && !c->holder->grants.count[RIGHT_READ])
		return forbid(c, "read or write", "any key");
	buf_printf(c->out, "[\"client\",\"%s\",%.*s]", c->holder->name, (int)key.len, key.p);
	return true;
}

static bool put_key_for(struct check *c, enum right right, const struct wire_value *key)
{
	if (is_bookkeeping(c, key->json))
		return put_own_key(c, right, key->json);
	if (check_key(c->holder, right, key->json))
		return put_as_is(c, key);
	return forbid_json(c, right == RIGHT_WRITE ? "write the key" : "read the key", governing_key(key->json));
}

static bool put_key(struct check *c, const struct wire_value *key)
{
	return put_key_for(c, c->right, key);
}

static bool put_key_or_probe(struct check *c, const struct wire_value *key)
{
	if (has_flag(c, WIRE_NAMES("probe")) && !check_key(c->holder, c->right, key->json))
		return put_own_key(c, c->right, wire_text_of("\"probe\""));
	return put_key(c, key);
}

static bool put_read_key(struct check *c, const struct wire_value *key)
{
	return put_key_for(c, RIGHT_READ, key);
}

static bool put_keys(struct check *c, const struct wire_value *keys)
{
	return put_array(c, keys, put_key);
}

static bool put_read_keys(struct check *c, const struct wire_value *keys)
{
	return put_array(c, keys, put_read_key);
}

/* --- Messages.  All clients share their key, so each may only overwrite or watch it. --- */

bool check_is_messages(struct wire_text sender, struct wire_text key)
{
	return wire_text_is(key, WIRE_MESSAGES_KEY) && wire_text_starts(sender, wire_text_of(WIRE_REDIS_SENDER));
}

bool check_message(const struct rights_holder *holder, enum right right, struct wire_text message, struct wire_text *channel)
{
	struct wire_value part[2];

	*channel = message;
	if (split_array(message, part, 2) != 2)
		return false;
	*channel = part[0].json;
	/* kv-redis would decode an array as its text, which may be a channel of another client. */
	return *channel->p != '[' && check_key(holder, right, *channel);
}

static bool put_message(struct check *c, const struct wire_value *message)
{
	struct wire_text channel;

	if (check_message(c->holder, RIGHT_WRITE, message->json, &channel))
		return put_as_is(c, message);
	return forbid_json(c, "write to the channel", channel);
}

static bool put_publication(struct check *c, const struct wire_value *messages)
{
	if (!split_array(messages->json, NULL, 0))
		return malformed(c, "there is no message to publish");
	buf_puts(c->out, "[\"w\"," WIRE_MESSAGES_KEY ",");
	if (!put_array(c, messages, put_message))
		return false;
	buf_putc(c->out, ']');
	return true;
}

/* guard.c filters the events of this watch.  A filter by value would confirm a guess of foreign messages. */
static bool put_watched_key(struct check *c, const struct wire_value *key)
{
	struct wire_value value;

	wire_line_body(WIRE_NAMES("value"), c->line, &value);
	if (check_is_messages(c->line->src, key->json) && value.kind == WIRE_ABSENT)
		return put_as_is(c, key);
	return put_key(c, key);
}

/* --- Transactions --- */

/* `session` is missing on purpose: it imports the replies of any session. */
static const struct operation {
	const char *name;
	enum right right;
	put_function *put_argument;
} operations[] = {
	{ "w", RIGHT_WRITE, put_as_is },
	{ "get", RIGHT_READ, put_as_is },
	{ "unchanged", RIGHT_READ, put_as_is },
	{ "missing", RIGHT_READ, put_as_is },
	{ "ttl", RIGHT_WRITE, put_as_is },
	{ "d", RIGHT_WRITE, put_as_is },
	{ "r", RIGHT_READ, put_as_is },
	{ "is", RIGHT_READ, put_as_is },
	{ "absent", RIGHT_READ, put_as_is },
	{ "append", RIGHT_WRITE, put_as_is },
	{ "add", RIGHT_WRITE, put_as_is },
	{ "bind", RIGHT_WRITE, put_lease },
	{ 0 },
};

static bool put_operation(struct check *c, const struct wire_value *json)
{
	enum { NAME, KEY, ARGUMENT, ELEMENTS };
	struct wire_value element[ELEMENTS];
	size_t count = split_array(json->json, element, ELEMENTS);
	const struct operation *operation = operations;

	while (count && operation->name && !wire_is(&element[NAME], operation->name))
		operation++;
	if (count && !operation->name)
		return forbid_json(c, "use the operation", element[NAME].json);
	if (count <= KEY || count > ELEMENTS)
		return malformed(c, "'txn' has an operation with the wrong number of elements");
	if (count == ELEMENTS && check_is_messages(c->line->src, element[KEY].json) && wire_is(&element[NAME], "w"))
		return put_publication(c, &element[ARGUMENT]);
	buf_putc(c->out, '[');
	put_as_is(c, &element[NAME]);
	buf_putc(c->out, ',');
	if (!put_key_for(c, operation->right, &element[KEY]))
		return false;
	if (count > ARGUMENT) {
		buf_putc(c->out, ',');
		if (!operation->put_argument(c, &element[ARGUMENT]))
			return false;
	}
	buf_putc(c->out, ']');
	return true;
}

static bool put_operations(struct check *c, const struct wire_value *txn)
{
	return put_array(c, txn, put_operation);
}

/* --- Prefixes, and conditions on a whole request --- */

static bool require_stem(struct check *c, enum right right, const struct wire_value *prefix, const char *action)
{
	struct buf scratch = { 0 };
	struct wire_text stem;

	if (!canon_stem(prefix, &stem, &scratch)) {
		malformed(c, "'prefix' must be a string");
	} else if (!grants_cover(&c->holder->grants, right, stem)) {
		forbid(c, action, "");
		rules_describe_stem(c->why, stem);
		buf_puts(c->why, right == RIGHT_WRITE ? ": it may write " : ": it may read ");
		grants_describe(&c->holder->grants, right, c->why);
	}
	buf_release(&scratch);
	return c->verdict == CHECK_ALLOWED;
}

static bool put_prefix(struct check *c, const struct wire_value *prefix)
{
	return require_stem(c, RIGHT_READ, prefix, "subscribe to") && put_as_is(c, prefix);
}

static bool put_prefixes(struct check *c, const struct wire_value *prefixes)
{
	return put_array(c, prefixes, put_prefix);
}

static bool require_prefix(struct check *c, const char *action)
{
	struct wire_value prefix;

	wire_line_body(WIRE_NAMES("prefix"), c->line, &prefix);
	return require_stem(c, c->right, &prefix, action);
}

/* A client that lists in order to delete says so.  It could otherwise be refused after some pages. */
static bool require_listable(struct check *c)
{
	if (has_flag(c, WIRE_NAMES("deletes")))
		c->right = RIGHT_WRITE;
	if (require_prefix(c, c->right == RIGHT_WRITE ? "delete" : "list"))
		return true;
	if (c->verdict == CHECK_FORBIDDEN && has_flag(c, WIRE_NAMES("if_allowed")))
		c->verdict = CHECK_EMPTY_LIST;
	return false;
}

static bool require_watchable(struct check *c)
{
	struct wire_value key;

	wire_line_body(WIRE_NAMES("key"), c->line, &key);
	return key.kind != WIRE_ABSENT || require_prefix(c, "watch");
}

static bool require_writer(struct check *c)
{
	return c->holder->grants.count[RIGHT_WRITE] || forbid(c, "write", "any key, so it cannot use leases");
}

static bool require_all_keys(struct check *c)
{
	return grants_cover(&c->holder->grants, RIGHT_WRITE, ALL_KEYS) ||
	       forbid(c, "write", "all keys, which a command for a state machine needs");
}

/* Without `from` and `to`, a change only reads its register. */
static bool choose_change_right(struct check *c)
{
	struct wire_value field[2];

	wire_line_body(WIRE_NAMES("from", "to"), c->line, field);
	if (field[0].kind == WIRE_ABSENT && field[1].kind == WIRE_ABSENT)
		c->right = RIGHT_READ;
	return true;
}

/* A lock's refusal names its key. */
static bool require_lock_or_writer(struct check *c)
{
	struct wire_value lock;

	wire_line_body(WIRE_NAMES("lock"), c->line, &lock);
	return lock.kind != WIRE_ABSENT || require_writer(c);
}

/* --- Requests --- */

struct field {
	struct wire_text name;
	put_function *put;
};

#define FIELD(name, put) { TEXT(name), put }
#define PLAIN(name) { TEXT(name), put_as_is }
#define FIELDS(...) (const struct field[]){ __VA_ARGS__, { { 0 }, NULL } }

static const struct field *const common_fields = FIELDS(
	PLAIN("type"), PLAIN("msg_id"), FIELD("session", put_session), PLAIN("seq"), FIELD("stamp", put_stamp),
	PLAIN("stale"), FIELD("needs", put_read_keys), PLAIN("unprobed"));

/* `sessions` is missing on purpose: it exports the replies of all sessions. */
static const struct type {
	struct wire_text name;
	enum right right;
	bool (*require)(struct check *);
	const struct field *fields;
} types[] = {
	{ TEXT("write"), RIGHT_WRITE, NULL, FIELDS(FIELD("key", put_key), PLAIN("value"), PLAIN("ttl")) },
	{ TEXT("read"), RIGHT_READ, NULL, FIELDS(FIELD("key", put_key_or_probe), PLAIN("index")) },
	{ TEXT("txn"), RIGHT_WRITE, NULL,
	  FIELDS(FIELD("txn", put_operations), PLAIN("brief"), FIELD("writes", put_keys), FIELD("lease", put_lease),
		 PLAIN("lease_id"), PLAIN("outline"), FIELD("reads", put_read_keys), FIELD("prefixes", put_prefixes)) },
	{ TEXT("mget"), RIGHT_READ, NULL, FIELDS(FIELD("keys", put_keys)) },
	{ TEXT("cas"), RIGHT_WRITE, NULL,
	  FIELDS(FIELD("key", put_key_or_probe), PLAIN("from"), PLAIN("to"), PLAIN("create_if_not_exists"), PLAIN("ttl")) },
	{ TEXT("delete"), RIGHT_WRITE, NULL, FIELDS(FIELD("key", put_key)) },
	{ TEXT("list"), RIGHT_READ, require_listable, FIELDS(PLAIN("prefix"), PLAIN("after"), PLAIN("limit"), PLAIN("outline")) },
	{ TEXT("watch"), RIGHT_READ, require_watchable,
	  FIELDS(PLAIN("prefix"), FIELD("key", put_watched_key), FIELD("value", put_watched_value), PLAIN("from"), PLAIN("for")) },
	{ TEXT("unwatch"), RIGHT_READ, NULL, FIELDS(PLAIN("watch")) },
	{ TEXT("lease"), RIGHT_WRITE, require_lock_or_writer,
	  FIELDS(FIELD("lease", put_lease), FIELD("lock", put_key), PLAIN("ttl"), PLAIN("new"), PLAIN("lease_id")) },
	{ TEXT("keep"), RIGHT_WRITE, require_writer,
	  FIELDS(FIELD("lease", put_lease), FIELD("leases", put_leases), PLAIN("lease_id"), PLAIN("lease_ids")) },
	{ TEXT("release"), RIGHT_WRITE, require_writer, FIELDS(FIELD("lease", put_lease), PLAIN("lease_id")) },
	{ TEXT("propose"), RIGHT_WRITE, NULL, FIELDS(FIELD("instance", put_key), PLAIN("value")) },
	{ TEXT("change"), RIGHT_WRITE, choose_change_right, FIELDS(FIELD("instance", put_key), PLAIN("from"), PLAIN("to")) },
	{ TEXT("apply"), RIGHT_WRITE, require_all_keys, FIELDS(PLAIN("command")) },
	{ TEXT("status"), RIGHT_READ, NULL, FIELDS(PLAIN("pending")) },
};

static const struct type *find_type(struct wire_text name)
{
	for (size_t i = 0; i < sizeof(types) / sizeof(*types); i++)
		if (wire_text_equal(types[i].name, name))
			return &types[i];
	return NULL;
}

static const struct field *find_field(const struct field *fields, struct wire_text name)
{
	for (; fields->put; fields++)
		if (wire_text_equal(fields->name, name))
			return fields;
	return NULL;
}

/* Appends the field and a comma, or drops it.  Its name is still escaped. */
static bool put_field(struct check *c, const struct type *type, struct wire_text name, const struct wire_value *value)
{
	struct wire_value quoted = { WIRE_STRING, { name.p - 1, name.len + 2 }, memchr(name.p, '\\', name.len) };
	char decoded[WIRE_NAME_BYTES_MAX + 1];
	const struct field *field;

	if (quoted.escaped && wire_string(&quoted, decoded, WIRE_NAME_BYTES_MAX))
		name = wire_text_of(decoded);
	field = find_field(type->fields, name);
	if (!field)
		field = find_field(common_fields, name);
	if (!field)
		return true;
	buf_putc(c->out, '"');
	buf_add(c->out, name.p, name.len);
	buf_puts(c->out, "\":");
	if (!field->put(c, value))
		return false;
	buf_putc(c->out, ',');
	return true;
}

static void put_fields(struct check *c, const struct type *type)
{
	struct wire_value value;
	struct wire_text name;
	struct wire_walk walk;

	buf_putc(c->out, '{');
	for (bool more = wire_walk_object(&walk, c->line->body); more && wire_walk_member(&walk, &name, &value); )
		more = put_field(c, type, name, &value);
	c->out->at[c->out->len - 1] = '}';      /* in place of the last comma */
}

/* A client without a rule may probe the cluster, but must not take the place of another's session or watch. */
static bool leaves_state(const struct wire_line *line)
{
	struct wire_value session;

	wire_line_body(WIRE_NAMES("session"), line, &session);
	return session.kind != WIRE_ABSENT || wire_text_is(line->type, "watch");
}

enum check_verdict check_request(struct rights_holder *holder, const struct wire_line *line, struct buf *out, struct buf *why)
{
	struct check c = { .holder = holder, .line = line, .out = out, .why = why, .verdict = CHECK_ALLOWED };
	const struct type *type = find_type(line->type);

	if (!type) {
		forbid(&c, "send the request", "");
		wire_put_string(why, line->type.p, line->type.len);
		return c.verdict;
	}
	c.right = type->right;
	if (!type->require || type->require(&c))
		put_fields(&c, type);
	if (c.verdict == CHECK_ALLOWED && !holder->grants.count[RIGHT_READ] && leaves_state(line))
		forbid(&c, "read or write", "any key");
	return c.verdict;
}

/* --- The fast path --- */

/* Copies the text up to a name's opening quote, and the private name.  Returns the position after the name. */
static const char *copy_through_name(struct scope *scope, struct buf *out, const char *from, struct wire_text name, enum scope_use use)
{
	buf_add(out, from, (size_t)(name.p - 1 - from));
	scope_put(scope, out, name, use);
	return name.p + name.len + 1;
}

bool check_plain_write(struct rights_holder *holder, struct wire_text text, struct buf *out)
{
	struct plain_write_line line;
	const struct plain_write *write = &line.write;
	const char *rest;

	if (!plain_write_parse_line(text, &line) || !grants_cover(&holder->grants, RIGHT_WRITE, write->key) ||
	    (write->stamp.len && !is_stamp_safe(holder, write->stamp)))
		return false;
	rest = copy_through_name(&holder->scope, out, text.p, line.src, SCOPE_SENDER);
	if (write->session.len)
		rest = copy_through_name(&holder->scope, out, rest, (struct wire_text){ write->session.p + 1, write->session.len - 2 },
					 SCOPE_SESSION);
	buf_add(out, rest, (size_t)(text.p + text.len - rest));
	buf_putc(out, '\n');
	return true;
}
