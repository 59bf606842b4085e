/* check: see check.h.  The tables list all that a client may send. */
#include "cmd/netfault/rights/check.h"
#include "lib/base/json/plain_write.h"
#include "cmd/netfault/rights/pass.h"

#define TEXT(literal) { literal, sizeof(literal) - 1 }

static const struct wire_text ALL_KEYS = TEXT("");

/* --- Transactions --- */

/* `session` is missing on purpose: it imports the replies of any session. */
static const struct operation {
	const char *name;
	enum right right;
	pass_function *pass_argument;
} operations[] = {
	{ "w", RIGHT_WRITE, pass_as_is },
	{ "get", RIGHT_READ, pass_as_is },
	{ "unchanged", RIGHT_READ, pass_as_is },
	{ "missing", RIGHT_READ, pass_as_is },
	{ "ttl", RIGHT_WRITE, pass_as_is },
	{ "d", RIGHT_WRITE, pass_as_is },
	{ "r", RIGHT_READ, pass_as_is },
	{ "is", RIGHT_READ, pass_as_is },
	{ "absent", RIGHT_READ, pass_as_is },
	{ "append", RIGHT_WRITE, pass_as_is },
	{ "add", RIGHT_WRITE, pass_as_is },
	{ "bind", RIGHT_WRITE, pass_lease },
	{ 0 },
};

static bool pass_operation(struct check *c, const struct wire_value *json)
{
	enum { NAME, KEY, ARGUMENT, ELEMENTS };
	struct wire_value element[ELEMENTS];
	size_t count = check_split_array(json->json, element, ELEMENTS);
	const struct operation *operation = operations;

	while (count && operation->name && !wire_is(&element[NAME], operation->name))
		operation++;
	if (count && !operation->name)
		return check_forbid_json(c, "use the operation", element[NAME].json);
	if (count <= KEY || count > ELEMENTS)
		return check_malformed(c, "'txn' has an operation with the wrong number of elements");
	if (count == ELEMENTS && check_is_messages(c->line->src, element[KEY].json) && wire_is(&element[NAME], "w"))
		return pass_publication(c, &element[ARGUMENT]);
	buf_putc(c->out, '[');
	pass_as_is(c, &element[NAME]);
	buf_putc(c->out, ',');
	if (!pass_key_for(c, operation->right, &element[KEY]))
		return false;
	if (count > ARGUMENT) {
		buf_putc(c->out, ',');
		if (!operation->pass_argument(c, &element[ARGUMENT]))
			return false;
	}
	buf_putc(c->out, ']');
	return true;
}

static bool pass_operations(struct check *c, const struct wire_value *txn)
{
	return pass_array(c, txn, pass_operation);
}

/* --- Conditions on a whole request --- */

static bool require_prefix(struct check *c, const char *action)
{
	struct wire_value prefix;

	wire_line_body(WIRE_NAMES("prefix"), c->line, &prefix);
	return check_stem(c, c->right, &prefix, action);
}

/* A client that lists in order to delete says so.  It could otherwise be refused after some pages. */
static bool require_listable(struct check *c)
{
	if (check_has_flag(c, WIRE_NAMES("deletes")))
		c->right = RIGHT_WRITE;
	if (require_prefix(c, c->right == RIGHT_WRITE ? "delete" : "list"))
		return true;
	if (c->verdict == CHECK_FORBIDDEN && check_has_flag(c, WIRE_NAMES("if_allowed")))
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
	return c->holder->grants.count[RIGHT_WRITE] || check_forbid(c, "write", "any key, so it cannot use leases");
}

static bool require_all_keys(struct check *c)
{
	return grants_cover(&c->holder->grants, RIGHT_WRITE, ALL_KEYS) ||
	       check_forbid(c, "write", "all keys, which a command for a state machine needs");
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
	pass_function *pass;
};

#define FIELD(name, pass) { TEXT(name), pass }
#define PLAIN(name) { TEXT(name), pass_as_is }
#define FIELDS(...) (const struct field[]){ __VA_ARGS__, { { 0 }, NULL } }

static const struct field *const common_fields = FIELDS(
	PLAIN("type"), PLAIN("msg_id"), FIELD("session", pass_session), PLAIN("seq"), FIELD("stamp", pass_stamp),
	PLAIN("stale"), FIELD("needs", pass_read_keys), PLAIN("unprobed"));

/* `sessions` is missing on purpose: it exports the replies of all sessions. */
static const struct type {
	struct wire_text name;
	enum right right;
	bool (*require)(struct check *);
	const struct field *fields;
} types[] = {
	{ TEXT("write"), RIGHT_WRITE, NULL, FIELDS(FIELD("key", pass_key), PLAIN("value"), PLAIN("ttl")) },
	{ TEXT("read"), RIGHT_READ, NULL, FIELDS(FIELD("key", pass_key_or_probe), PLAIN("index")) },
	{ TEXT("txn"), RIGHT_WRITE, NULL,
	  FIELDS(FIELD("txn", pass_operations), PLAIN("brief"), FIELD("writes", pass_keys), FIELD("lease", pass_lease),
		 PLAIN("lease_id"), PLAIN("outline"), FIELD("reads", pass_read_keys), FIELD("prefixes", pass_prefixes)) },
	{ TEXT("mget"), RIGHT_READ, NULL, FIELDS(FIELD("keys", pass_keys)) },
	{ TEXT("cas"), RIGHT_WRITE, NULL,
	  FIELDS(FIELD("key", pass_key_or_probe), PLAIN("from"), PLAIN("to"), PLAIN("create_if_not_exists"), PLAIN("ttl")) },
	{ TEXT("delete"), RIGHT_WRITE, NULL, FIELDS(FIELD("key", pass_key)) },
	{ TEXT("list"), RIGHT_READ, require_listable, FIELDS(PLAIN("prefix"), PLAIN("after"), PLAIN("limit"), PLAIN("outline")) },
	{ TEXT("watch"), RIGHT_READ, require_watchable,
	  FIELDS(PLAIN("prefix"), FIELD("key", pass_watched_key), FIELD("value", pass_watched_value), PLAIN("from"), PLAIN("for")) },
	{ TEXT("unwatch"), RIGHT_READ, NULL, FIELDS(PLAIN("watch")) },
	{ TEXT("lease"), RIGHT_WRITE, require_lock_or_writer,
	  FIELDS(FIELD("lease", pass_lease), FIELD("lock", pass_key), PLAIN("ttl"), PLAIN("new"), PLAIN("lease_id")) },
	{ TEXT("keep"), RIGHT_WRITE, require_writer,
	  FIELDS(FIELD("lease", pass_lease), FIELD("leases", pass_leases), PLAIN("lease_id"), PLAIN("lease_ids")) },
	{ TEXT("release"), RIGHT_WRITE, require_writer, FIELDS(FIELD("lease", pass_lease), PLAIN("lease_id")) },
	{ TEXT("propose"), RIGHT_WRITE, NULL, FIELDS(FIELD("instance", pass_key), PLAIN("value")) },
	{ TEXT("change"), RIGHT_WRITE, choose_change_right, FIELDS(FIELD("instance", pass_key), PLAIN("from"), PLAIN("to")) },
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
	for (; fields->pass; fields++)
		if (wire_text_equal(fields->name, name))
			return fields;
	return NULL;
}

/* Appends the field and a comma, or drops it.  Its name is still escaped. */
static bool pass_field(struct check *c, const struct type *type, struct wire_text name, const struct wire_value *value)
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
	if (!field->pass(c, value))
		return false;
	buf_putc(c->out, ',');
	return true;
}

static void pass_fields(struct check *c, const struct type *type)
{
	struct wire_value value;
	struct wire_text name;
	struct wire_walk walk;

	buf_putc(c->out, '{');
	for (bool more = wire_walk_object(&walk, c->line->body); more && wire_walk_member(&walk, &name, &value); )
		more = pass_field(c, type, name, &value);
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
		check_forbid(&c, "send the request", "");
		wire_put_string(why, line->type.p, line->type.len);
		return c.verdict;
	}
	c.right = type->right;
	if (!type->require || type->require(&c))
		pass_fields(&c, type);
	if (c.verdict == CHECK_ALLOWED && !holder->grants.count[RIGHT_READ] && leaves_state(line))
		check_forbid(&c, "read or write", "any key");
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
	    (write->stamp.len && !check_is_stamp_safe(holder, write->stamp)))
		return false;
	rest = copy_through_name(&holder->scope, out, text.p, line.src, SCOPE_SENDER);
	if (write->session.len)
		rest = copy_through_name(&holder->scope, out, rest, (struct wire_text){ write->session.p + 1, write->session.len - 2 },
					 SCOPE_SESSION);
	buf_add(out, rest, (size_t)(text.p + text.len - rest));
	buf_putc(out, '\n');
	return true;
}
