/* pass: see pass.h */
#include "cmd/netfault/rights/pass.h"
#include "lib/base/clock.h"
#include "lib/base/json/canon.h"

/* --- Refusals --- */

bool check_forbid(struct check *c, const char *action, const char *object)
{
	buf_printf(c->why, "client '%s' may not %s %s", c->holder->name, action, object);
	c->verdict = CHECK_FORBIDDEN;
	return false;
}

bool check_forbid_json(struct check *c, const char *action, struct wire_text json)
{
	return check_forbid(c, action, json_excerpt(json.p, json.len, JSON_EXCERPT_BYTES_MAX).s);
}

bool check_malformed(struct check *c, const char *why)
{
	buf_puts(c->why, why);
	c->verdict = CHECK_MALFORMED;
	return false;
}

/* --- Values and names --- */

bool pass_as_is(struct check *c, const struct wire_value *value)
{
	buf_add(c->out, value->json.p, value->json.len);
	return true;
}

size_t check_split_array(struct wire_text json, struct wire_value *elements, size_t most)
{
	size_t count = 0;
	struct wire_value element;
	struct wire_walk walk;

	for (bool more = wire_walk_init(&walk, json); more && wire_walk_next(&walk, &element); count++)
		if (count < most)
			elements[count] = element;
	return count;
}

bool pass_array(struct check *c, const struct wire_value *array, pass_function *pass_element)
{
	struct wire_value element;
	struct wire_walk walk;

	if (!wire_walk_init(&walk, array->json))
		return check_malformed(c, "'txn', 'keys', 'needs' and 'leases' must be arrays");
	buf_putc(c->out, '[');
	while (wire_walk_next(&walk, &element)) {
		if (!pass_element(c, &element))
			return false;
		if (!wire_walk_ended(&walk))
			buf_putc(c->out, ',');
	}
	buf_putc(c->out, ']');
	return true;
}

static bool pass_private(struct check *c, const struct wire_value *value, enum scope_use use)
{
	char name[WIRE_NAME_BYTES_MAX + 1];

	/* These name nothing.  The node ignores or refuses them. */
	if (value->kind != WIRE_STRING || value->json.len == 2)
		return pass_as_is(c, value);
	if (!wire_string(value, name, WIRE_NAME_BYTES_MAX))
		return check_malformed(c, "the name of a session or a lease must be a string of 1 to 64 bytes");
	scope_put(&c->holder->scope, c->out, wire_text_of(name), use);
	return true;
}

/* The nodes refuse the stamps below that of a forgotten session, so a future stamp would stop other clients. */
bool check_is_stamp_safe(const struct rights_holder *holder, struct wire_text stamp)
{
	static const uint64_t HOUR_US = UINT64_C(3600000000);
	uint64_t number;

	return !wire_take_u64(&(struct wire_walk){ stamp.p, stamp.p + stamp.len }, &number) ||
	       number <= realtime_us() + later(HOUR_US, holder->stamps_ahead_us);
}

bool pass_stamp(struct check *c, const struct wire_value *stamp)
{
	if (check_is_stamp_safe(c->holder, stamp->json))
		return pass_as_is(c, stamp);
	return check_forbid_json(c, "use a stamp more than an hour ahead, so check its clock:", stamp->json);
}

bool pass_session(struct check *c, const struct wire_value *name)
{
	return pass_private(c, name, SCOPE_SESSION);
}

/* A client may pass on the value of a lock that it holds, which is private already. */
bool pass_lease(struct check *c, const struct wire_value *name)
{
	if (name->kind == WIRE_STRING && scope_owns(&c->holder->scope, (struct wire_text){ name->json.p + 1, name->json.len - 2 }))
		return pass_as_is(c, name);
	return pass_private(c, name, SCOPE_LEASE);
}

bool pass_leases(struct check *c, const struct wire_value *names)
{
	return pass_array(c, names, pass_lease);
}

/* A client waits for a lock by watching for the name of its lease. */
bool pass_watched_value(struct check *c, const struct wire_value *value)
{
	char name[WIRE_NAME_BYTES_MAX + 1];

	pass_as_is(c, value);
	if (!wire_string(value, name, WIRE_NAME_BYTES_MAX))
		return true;
	buf_puts(c->out, ",\"holder\":");
	return pass_lease(c, value);
}

/* --- Keys --- */

/* Returns the key whose rights apply: K for ["hold",K], and otherwise the key itself. */
static struct wire_text governing_key(struct wire_text key)
{
	struct wire_value part[2];

	if (*key.p == '[' && check_split_array(key, part, 2) == 2 && wire_is(&part[0], "hold"))
		return part[1].json;
	return key;
}

bool check_key(const struct rights_holder *holder, enum right right, struct wire_text key)
{
	struct buf scratch = {};
	bool is_allowed = grants_cover(&holder->grants, right, canon(governing_key(key), &scratch));

	if (scratch.at)
		buf_release(&scratch);
	return is_allowed;
}

bool check_has_flag(const struct check *c, const struct wire_names *name)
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
static bool pass_own_key(struct check *c, enum right right, struct wire_text key)
{
	if (right == RIGHT_WRITE && !c->holder->grants.count[RIGHT_READ])
		return check_forbid(c, "read or write", "any key");
	buf_printf(c->out, "[\"client\",\"%s\",%.*s]", c->holder->name, (int)key.len, key.p);
	return true;
}

bool pass_key_for(struct check *c, enum right right, const struct wire_value *key)
{
	if (is_bookkeeping(c, key->json))
		return pass_own_key(c, right, key->json);
	if (check_key(c->holder, right, key->json))
		return pass_as_is(c, key);
	return check_forbid_json(c, right == RIGHT_WRITE ? "write the key" : "read the key", governing_key(key->json));
}

bool pass_key(struct check *c, const struct wire_value *key)
{
	return pass_key_for(c, c->right, key);
}

bool pass_key_or_probe(struct check *c, const struct wire_value *key)
{
	if (check_has_flag(c, WIRE_NAMES("probe")) && !check_key(c->holder, c->right, key->json))
		return pass_own_key(c, c->right, wire_text_of("\"probe\""));
	return pass_key(c, key);
}

static bool pass_read_key(struct check *c, const struct wire_value *key)
{
	return pass_key_for(c, RIGHT_READ, key);
}

bool pass_keys(struct check *c, const struct wire_value *keys)
{
	return pass_array(c, keys, pass_key);
}

bool pass_read_keys(struct check *c, const struct wire_value *keys)
{
	return pass_array(c, keys, pass_read_key);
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
	if (check_split_array(message, part, 2) != 2)
		return false;
	*channel = part[0].json;
	/* kv-redis would decode an array as its text, which may be a channel of another client. */
	return *channel->p != '[' && check_key(holder, right, *channel);
}

static bool pass_message(struct check *c, const struct wire_value *message)
{
	struct wire_text channel;

	if (check_message(c->holder, RIGHT_WRITE, message->json, &channel))
		return pass_as_is(c, message);
	return check_forbid_json(c, "write to the channel", channel);
}

bool pass_publication(struct check *c, const struct wire_value *messages)
{
	if (!check_split_array(messages->json, nullptr, 0))
		return check_malformed(c, "there is no message to publish");
	buf_puts(c->out, "[\"w\"," WIRE_MESSAGES_KEY ",");
	if (!pass_array(c, messages, pass_message))
		return false;
	buf_putc(c->out, ']');
	return true;
}

/* guard.c filters the events of this watch.  A filter by value would confirm a guess of foreign messages. */
bool pass_watched_key(struct check *c, const struct wire_value *key)
{
	struct wire_value value;

	wire_line_body(WIRE_NAMES("value"), c->line, &value);
	if (check_is_messages(c->line->src, key->json) && value.kind == WIRE_ABSENT)
		return pass_as_is(c, key);
	return pass_key(c, key);
}

/* --- Prefixes --- */

bool check_stem(struct check *c, enum right right, const struct wire_value *prefix, const char *action)
{
	struct buf scratch = {};
	struct wire_text stem;

	if (!canon_stem(prefix, &stem, &scratch)) {
		check_malformed(c, "'prefix' must be a string");
	} else if (!grants_cover(&c->holder->grants, right, stem)) {
		check_forbid(c, action, "");
		rules_describe_stem(c->why, stem);
		buf_puts(c->why, right == RIGHT_WRITE ? ": it may write " : ": it may read ");
		grants_describe(&c->holder->grants, right, c->why);
	}
	buf_release(&scratch);
	return c->verdict == CHECK_ALLOWED;
}

static bool pass_prefix(struct check *c, const struct wire_value *prefix)
{
	return check_stem(c, RIGHT_READ, prefix, "subscribe to") && pass_as_is(c, prefix);
}

bool pass_prefixes(struct check *c, const struct wire_value *prefixes)
{
	return pass_array(c, prefixes, pass_prefix);
}
