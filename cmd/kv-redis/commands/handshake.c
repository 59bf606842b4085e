/* handshake: the commands that set up and test a connection.  There are no passwords, as in Redis by default. */
#include "cmd/kv-redis/commands/call.h"

static void ping_as_subscriber(struct call *c)
{
	resp_put_array(c->out, 2);
	resp_put_string(c->out, "pong");
	resp_put_bulk(c->out, c->argc == 2 ? c->argv[1] : wire_text_of(""));
}

void redis_ping(struct call *c)
{
	if (c->argc > 2)
		resp_put_error(c->out, "ERR wrong number of arguments for 'ping' command");
	else if (call_is_resp2_subscriber(c))
		ping_as_subscriber(c);
	else if (c->argc == 2)
		resp_put_bulk(c->out, c->argv[1]);
	else
		resp_put_status(c->out, "PONG");
}

void redis_echo(struct call *c)
{
	resp_put_bulk(c->out, c->argv[1]);
}

void redis_quit(struct call *c)
{
	c->state->quit = true;
	resp_put_status(c->out, "OK");
}

/* For a subscriber, pubsub_step first ends the subscriptions. */
void redis_reset(struct call *c)
{
	redis_multi_end(c->state);
	c->state->database = 0;
	c->state->protocol = 2;
	c->state->is_subscribed = false;
	*c->state->name = '\0';
	resp_put_status(c->out, "RESET");
}

void redis_select(struct call *c)
{
	int64_t database;

	if (!resp_parse_integer(c->argv[1], &database)) {
		resp_put_error(c->out, RESP_NOT_INTEGER);
	} else if (database < INT32_MIN || database > INT32_MAX) {
		resp_put_error(c->out, "ERR value is out of range, value must between %d and %d", INT32_MIN, INT32_MAX);
	} else if (database < 0 || database >= REDIS_DATABASES) {
		resp_put_error(c->out, "ERR DB index is out of range");
	} else {
		c->state->database = (unsigned)database;
		resp_put_status(c->out, "OK");
	}
}

/* --- AUTH --- */

/* The default user accepts any password.  Replies with an error for any other user. */
static bool authenticate(struct call *c, struct wire_text user)
{
	if (wire_text_is(user, "default"))
		return true;
	resp_put_error(c->out, "WRONGPASS invalid username-password pair or user is disabled.");
	return false;
}

void redis_auth(struct call *c)
{
	if (c->argc > 3)
		resp_put_error(c->out, RESP_SYNTAX_ERROR);
	else if (c->argc == 2)
		resp_put_error(c->out, "ERR AUTH <password> called without any password configured for the default user. "
			       "Are you sure your configuration is correct?");
	else if (authenticate(c, c->argv[1]))
		resp_put_status(c->out, "OK");
}

/* --- CLIENT --- */

/* Replies with an error if the name is invalid. */
static bool check_name(struct call *c, struct wire_text name)
{
	if (name.len > REDIS_NAME_BYTES_MAX) {
		call_refuse(c, "Client names cannot be longer than %d bytes.", REDIS_NAME_BYTES_MAX);
		return false;
	}
	for (size_t i = 0; i < name.len; i++) {
		if (name.p[i] < '!' || name.p[i] > '~') {
			resp_put_error(c->out, "ERR Client names cannot contain spaces, newlines or special characters.");
			return false;
		}
	}
	return true;
}

static void set_name(struct call *c, struct wire_text name)
{
	memcpy(c->state->name, name.p, name.len);
	c->state->name[name.len] = '\0';
}

void redis_client_setname(struct call *c)
{
	if (!check_name(c, c->argv[2]))
		return;
	set_name(c, c->argv[2]);
	resp_put_status(c->out, "OK");
}

void redis_client_getname(struct call *c)
{
	if (*c->state->name)
		resp_put_string(c->out, c->state->name);
	else
		resp_put_null(c->out, c->state->protocol);
}

void redis_client_id(struct call *c)
{
	resp_put_integer(c->out, (int64_t)c->client_id);
}

/* Client libraries send their name and version, which nothing here needs. */
void redis_client_setinfo(struct call *c)
{
	if (resp_is_word(c->argv[2], "lib-name") || resp_is_word(c->argv[2], "lib-ver"))
		resp_put_status(c->out, "OK");
	else
		resp_put_error(c->out, "ERR Unrecognized option '%.*s'", resp_excerpt(c->argv[2]), c->argv[2].p);
}

/* Client libraries parse this line, and some require each of Redis' numeric fields. */
void redis_client_info(struct call *c)
{
	struct buf line = {};

	buf_printf(&line, "id=%ju addr= laddr= fd=0 name=%s age=0 idle=0 flags=N db=%u sub=0 psub=0 ssub=0 multi=-1 qbuf=0 "
		   "qbuf-free=0 argv-mem=0 multi-mem=0 obl=0 oll=0 omem=0 tot-mem=0 events=r cmd=client|info user=default "
		   "redir=-1 resp=%d\n", (uintmax_t)c->client_id, c->state->name, c->state->database, c->state->protocol);
	resp_put_verbatim(c->out, c->state->protocol, "txt", (struct wire_text){ line.at, line.len });
	buf_release(&line);
}

/* --- HELLO --- */

/* Replies with an error, and changes nothing, if an option is invalid. */
static bool apply_hello_options(struct call *c)
{
	struct wire_text user = wire_text_of("default"), name = {};

	for (size_t i = 2; i < c->argc; ) {
		if (resp_is_word(c->argv[i], "auth") && i + 2 < c->argc) {
			user = c->argv[i + 1];
			i += 3;
		} else if (resp_is_word(c->argv[i], "setname") && i + 1 < c->argc) {
			name = c->argv[i + 1];
			i += 2;
		} else {
			resp_put_error(c->out, "ERR Syntax error in HELLO option '%.*s'", resp_excerpt(c->argv[i]),
				       c->argv[i].p);
			return false;
		}
	}
	if (!authenticate(c, user) || !check_name(c, name))
		return false;
	if (name.p)
		set_name(c, name);
	return true;
}

static void put_greeting(struct call *c)
{
	struct buf *out = c->out;

	resp_put_map(out, c->state->protocol, 7);
	resp_put_string(out, "server");
	resp_put_string(out, "redis");
	resp_put_string(out, "version");
	resp_put_string(out, REDIS_VERSION);
	resp_put_string(out, "proto");
	resp_put_integer(out, c->state->protocol);
	resp_put_string(out, "id");
	resp_put_integer(out, (int64_t)c->client_id);
	resp_put_string(out, "mode");
	resp_put_string(out, "standalone");
	resp_put_string(out, "role");
	resp_put_string(out, "master");
	resp_put_string(out, "modules");
	resp_put_array(out, 0);
}

void redis_hello(struct call *c)
{
	int64_t protocol = c->state->protocol;

	if (c->argc > 1 && !resp_parse_integer(c->argv[1], &protocol)) {
		resp_put_error(c->out, "ERR Protocol version is not an integer or out of range");
	} else if (protocol != 2 && protocol != 3) {
		resp_put_error(c->out, "NOPROTO unsupported protocol version");
	} else if (apply_hello_options(c)) {
		c->state->protocol = (int)protocol;
		put_greeting(c);
	}
}
