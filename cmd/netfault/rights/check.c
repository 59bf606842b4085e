/* check: see check.h.  The tables of requests and operations in lib/format list all that a client may send. */
#include "cmd/netfault/rights/check.h"
#include "lib/base/json/plain_write.h"
#include "lib/format/operation_table.h"
#include "cmd/netfault/rights/pass.h"

#define TEXT(literal) { literal, sizeof(literal) - 1 }

static const struct wire_text ALL_KEYS = TEXT("");

/* --- Transactions --- */

static bool pass_operation(struct check *c, const struct wire_value *json)
{
	enum { NAME, KEY, ARGUMENT, ELEMENTS };
	struct wire_value element[ELEMENTS];
	size_t count = check_split_array(json->json, element, ELEMENTS);
	enum op_kind kind;

	if (count && (!op_kind_of(&element[NAME], &kind) || op_rows[kind].operands == OPERANDS_SESSION))
		return check_forbid_json(c, "use the operation", element[NAME].json);
	if (count <= KEY || count > ELEMENTS)
		return check_malformed(c, "'txn' has an operation with the wrong number of elements");
	if (count == ELEMENTS && check_is_messages(c->line->src, element[KEY].json) && kind == OP_WRITE)
		return pass_publication(c, &element[ARGUMENT]);
	buf_putc(c->out, '[');
	pass_as_is(c, &element[NAME]);
	buf_putc(c->out, ',');
	if (!pass_key_for(c, op_rows[kind].effect == EFFECT_READS ? RIGHT_READ : RIGHT_WRITE, &element[KEY]))
		return false;
	if (count > ARGUMENT) {
		pass_function *pass = op_rows[kind].operands == OPERANDS_KEY_LEASE ? pass_lease : pass_as_is;

		buf_putc(c->out, ',');
		if (!pass(c, &element[ARGUMENT]))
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

static bool require_prefix(struct check *c, const struct request_row *row, const char *action)
{
	const struct request_field *field = request_row_field(row, ROLE_PREFIX);
	struct wire_value prefix;

	if (!field)
		return true;
	wire_fields((const char *const[]){ field->name.p, nullptr }, c->line->body, &prefix);
	return check_stem(c, c->right, &prefix, action);
}

/* A client that lists in order to delete says so.  It could otherwise be refused after some pages. */
static bool require_listable(struct check *c)
{
	if (check_has_flag(c, WIRE_NAMES("deletes")))
		c->right = RIGHT_WRITE;
	if (require_prefix(c, &request_rows[REQUEST_list], c->right == RIGHT_WRITE ? "delete" : "list"))
		return true;
	if (c->verdict == CHECK_FORBIDDEN && check_has_flag(c, WIRE_NAMES("if_allowed")))
		c->verdict = CHECK_EMPTY_LIST;
	return false;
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

static bool has_field(const struct check *c, const struct wire_names *name)
{
	struct wire_value field;

	wire_line_body(name, c->line, &field);
	return field.kind != WIRE_ABSENT;
}

/* Checks what the row demands besides the rights to the keys in its fields. */
static bool require_row(struct check *c, const struct request_row *row)
{
	if (row->sender == SENDER_WRITER && !require_writer(c))
		return false;
	if (row->sender == SENDER_ALL_KEYS && !require_all_keys(c))
		return false;
	return require_prefix(c, row, row->is_of_store ? "list" : row->type.p);
}

/* Sets the right that the request's keys need.  For four requests, the demands also depend on their fields. */
static bool require_request(struct check *c, enum request_id id)
{
	c->right = request_row_writes(&request_rows[id]) ? RIGHT_WRITE : RIGHT_READ;
	if (id == REQUEST_list)
		return require_listable(c);
	/* The check of that key suffices, and its refusal names the key. */
	if ((id == REQUEST_watch && has_field(c, WIRE_NAMES("key"))) || (id == REQUEST_lease && has_field(c, WIRE_NAMES("lock"))))
		return true;
	/* Without these fields, a change only reads its register. */
	if (id == REQUEST_change && !has_field(c, WIRE_NAMES("from")) && !has_field(c, WIRE_NAMES("to")))
		c->right = RIGHT_READ;
	return require_row(c, &request_rows[id]);
}

/* --- Requests --- */

static pass_function *const pass_of_role[FIELD_ROLES] = {
	[ROLE_PLAIN] = pass_as_is, [ROLE_KEY] = pass_key, [ROLE_KEYS] = pass_keys,
	[ROLE_PREFIX] = pass_as_is,     /* require_prefix has checked it */
	[ROLE_LEASE] = pass_lease, [ROLE_LEASES] = pass_leases, [ROLE_OPERATIONS] = pass_operations,
	[ROLE_READ_KEYS] = pass_read_keys, [ROLE_PROBED_KEY] = pass_key_or_probe, [ROLE_WATCHED_KEY] = pass_watched_key,
	[ROLE_WATCHED_VALUE] = pass_watched_value, [ROLE_CHANNEL_PREFIXES] = pass_prefixes,
};

static const struct {
	struct wire_text name;
	pass_function *pass;
} common_fields[] = {
	{ TEXT("type"), pass_as_is }, { TEXT("msg_id"), pass_as_is }, { TEXT("session"), pass_session }, { TEXT("seq"), pass_as_is },
	{ TEXT("stamp"), pass_stamp }, { TEXT("stale"), pass_as_is }, { TEXT("needs"), pass_read_keys }, { TEXT("unprobed"), pass_as_is },
};

/* Returns nullptr for a field that is dropped. */
static pass_function *find_pass(const struct request_row *row, struct wire_text name)
{
	for (const struct request_field *field = row->fields; field->name.len; field++)
		if (wire_text_equal(field->name, name))
			return pass_of_role[field->role];
	for (size_t i = 0; i < sizeof(common_fields) / sizeof(*common_fields); i++)
		if (wire_text_equal(common_fields[i].name, name))
			return common_fields[i].pass;
	return nullptr;
}

static bool is_allowed_under_rights(enum request_sender sender)
{
	return sender == SENDER_ANYONE || sender == SENDER_CLIENT || sender == SENDER_WRITER || sender == SENDER_ALL_KEYS;
}

/* Appends the field and a comma, or drops it.  Its name is still escaped. */
static bool pass_field(struct check *c, const struct request_row *row, struct wire_text name, const struct wire_value *value)
{
	struct wire_value quoted = { WIRE_STRING, { name.p - 1, name.len + 2 }, memchr(name.p, '\\', name.len) };
	char decoded[WIRE_NAME_BYTES_MAX + 1];
	pass_function *pass;

	if (quoted.escaped && wire_string(&quoted, decoded, WIRE_NAME_BYTES_MAX))
		name = wire_text_of(decoded);
	pass = find_pass(row, name);
	if (!pass)
		return true;
	buf_putc(c->out, '"');
	buf_add(c->out, name.p, name.len);
	buf_puts(c->out, "\":");
	if (!pass(c, value))
		return false;
	buf_putc(c->out, ',');
	return true;
}

static void pass_fields(struct check *c, const struct request_row *row)
{
	struct wire_value value;
	struct wire_text name;
	struct wire_walk walk;

	buf_putc(c->out, '{');
	for (bool more = wire_walk_object(&walk, c->line->body); more && wire_walk_member(&walk, &name, &value); )
		more = pass_field(c, row, name, &value);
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
	enum request_id id = request_id_of(line->type);

	if (!is_allowed_under_rights(request_rows[id].sender)) {
		check_forbid(&c, "send the request", "");
		wire_put_string(why, line->type.p, line->type.len);
		return c.verdict;
	}
	if (require_request(&c, id))
		pass_fields(&c, &request_rows[id]);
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
