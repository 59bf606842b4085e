/* call: see call.h */
#include "cmd/kv-redis/commands/call.h"
#include "cmd/kv-redis/data/encoding.h"
#include "cmd/kv-redis/commands/script/scripts.h"
#include "cmd/kv-redis/protocol/unsupported.h"
#include "cmd/kv-redis/protocol/allowance.h"

#include <stdarg.h>
#include <stdio.h>

enum {
	READ = CALL_READS,
	STORE = CALL_WRITES | CALL_GROWS,
	UPDATE = CALL_READS | CALL_WRITES | CALL_GROWS,
	DELETE = CALL_READS | CALL_WRITES,
	TIMER = CALL_READS | CALL_WRITES,
	LIST = CALL_READS | CALL_STEPPED,
	UNSUBSCRIBE = CALL_SUBSCRIPTION | CALL_STEPPED | CALL_NOT_IN_SCRIPT,
	SUBSCRIBE = UNSUBSCRIBE | CALL_READS,
	EVAL_READ_ONLY = CALL_READS | CALL_SCRIPTING | CALL_SCRIPT_KEYS,
	EVAL = EVAL_READ_ONLY | CALL_WRITES,
};

#define NO_KEYS 0, 0, 0
#define ONE_KEY 1, 1, 1
#define TWO_KEYS 1, 2, 1
#define ALL_KEYS 1, -1, 1
#define KEY_VALUE_PAIRS 1, -1, 2

static const struct redis_command client_subcommands[] = {
	{ "id", redis_client_id, 2, CALL_NOT_IN_SCRIPT, NO_KEYS, nullptr },
	{ "getname", redis_client_getname, 2, CALL_NOT_IN_SCRIPT, NO_KEYS, nullptr },
	{ "setname", redis_client_setname, 3, CALL_NOT_IN_SCRIPT, NO_KEYS, nullptr },
	{ "setinfo", redis_client_setinfo, 4, CALL_NOT_IN_SCRIPT, NO_KEYS, nullptr },
	{ "info", redis_client_info, 2, CALL_NOT_IN_SCRIPT, NO_KEYS, nullptr },
	{},
};

static const struct redis_command command_subcommands[] = {
	{ "count", redis_command_count, 2, 0, NO_KEYS, nullptr },
	{ "list", redis_command_list, -2, 0, NO_KEYS, nullptr },
	{ "info", redis_command_info, -2, 0, NO_KEYS, nullptr },
	{ "docs", redis_command_docs, -2, 0, NO_KEYS, nullptr },
	{ "getkeys", redis_command_getkeys, -3, 0, NO_KEYS, nullptr },
	{},
};

static const struct redis_command config_subcommands[] = {
	{ "get", redis_config_get, -3, CALL_NOT_IN_SCRIPT, NO_KEYS, nullptr },
	{},
};

static const struct redis_command script_subcommands[] = {
	{ "load", redis_script_load, 3, UPDATE | CALL_SCRIPTING, NO_KEYS, nullptr },
	{ "exists", redis_script_exists, -3, READ | CALL_SCRIPTING, NO_KEYS, nullptr },
	{ "flush", redis_script_flush, -2, UPDATE | CALL_SCRIPTING, NO_KEYS, nullptr },
	{},
};

/* The search is linear, so the most frequent commands come first. */
const struct redis_command redis_commands[] = {
	{ "get", redis_get, 2, READ, ONE_KEY, nullptr },
	{ "set", redis_set, -3, UPDATE, ONE_KEY, nullptr },
	{ "evalsha", redis_evalsha, -3, EVAL, NO_KEYS, nullptr },
	{ "eval", redis_eval, -3, EVAL, NO_KEYS, nullptr },
	{ "incr", redis_incr, 2, UPDATE, ONE_KEY, nullptr },
	{ "incrby", redis_incr, 3, UPDATE, ONE_KEY, nullptr },
	{ "del", redis_del, -2, DELETE, ALL_KEYS, nullptr },
	{ "mget", redis_mget, -2, READ, ALL_KEYS, nullptr },
	{ "mset", redis_mset, -3, STORE, KEY_VALUE_PAIRS, nullptr },
	{ "exists", redis_exists, -2, READ, ALL_KEYS, nullptr },
	{ "publish", redis_publish, 3, STORE, NO_KEYS, nullptr },
	{ "setnx", redis_setnx, 3, UPDATE, ONE_KEY, nullptr },
	{ "getset", redis_getset, 3, UPDATE, ONE_KEY, nullptr },
	{ "getdel", redis_getdel, 2, DELETE, ONE_KEY, nullptr },
	{ "msetnx", redis_msetnx, -3, UPDATE, KEY_VALUE_PAIRS, nullptr },
	{ "unlink", redis_del, -2, DELETE, ALL_KEYS, nullptr },
	{ "delifeq", redis_delifeq, 3, DELETE, ONE_KEY, nullptr },
	{ "decr", redis_decr, 2, UPDATE, ONE_KEY, nullptr },
	{ "decrby", redis_decr, 3, UPDATE, ONE_KEY, nullptr },
	{ "incrbyfloat", redis_incrbyfloat, 3, UPDATE, ONE_KEY, nullptr },
	{ "append", redis_append, 3, UPDATE, ONE_KEY, nullptr },
	{ "strlen", redis_strlen, 2, READ, ONE_KEY, nullptr },
	{ "getrange", redis_getrange, 4, READ, ONE_KEY, nullptr },
	{ "type", redis_type, 2, READ, ONE_KEY, nullptr },
	{ "rename", redis_rename, 3, UPDATE, TWO_KEYS, nullptr },
	{ "renamenx", redis_renamenx, 3, UPDATE, TWO_KEYS, nullptr },

	{ "setex", redis_setex, 4, STORE, ONE_KEY, nullptr },
	{ "psetex", redis_psetex, 4, STORE, ONE_KEY, nullptr },
	{ "getex", redis_getex, -2, TIMER, ONE_KEY, nullptr },
	{ "expire", redis_expire, -3, TIMER, ONE_KEY, nullptr },
	{ "pexpire", redis_pexpire, -3, TIMER, ONE_KEY, nullptr },
	{ "expireat", redis_expireat, -3, TIMER, ONE_KEY, nullptr },
	{ "pexpireat", redis_pexpireat, -3, TIMER, ONE_KEY, nullptr },
	{ "persist", redis_persist, 2, TIMER, ONE_KEY, nullptr },
	{ "ttl", redis_ttl, 2, READ, ONE_KEY, nullptr },
	{ "pttl", redis_pttl, 2, READ, ONE_KEY, nullptr },
	{ "expiretime", redis_expiretime, 2, READ, ONE_KEY, nullptr },
	{ "pexpiretime", redis_pexpiretime, 2, READ, ONE_KEY, nullptr },

	{ "hget", redis_hget, 3, READ, ONE_KEY, nullptr },
	{ "hset", redis_hset, -4, UPDATE, ONE_KEY, nullptr },
	{ "hmget", redis_hmget, -3, READ, ONE_KEY, nullptr },
	{ "hmset", redis_hmset, -4, UPDATE, ONE_KEY, nullptr },
	{ "hgetall", redis_hgetall, 2, READ, ONE_KEY, nullptr },
	{ "hincrby", redis_hincrby, 4, UPDATE, ONE_KEY, nullptr },
	{ "hdel", redis_hdel, -3, DELETE, ONE_KEY, nullptr },
	{ "hexists", redis_hexists, 3, READ, ONE_KEY, nullptr },
	{ "hlen", redis_hlen, 2, READ, ONE_KEY, nullptr },
	{ "hsetnx", redis_hsetnx, 4, UPDATE, ONE_KEY, nullptr },
	{ "hkeys", redis_hkeys, 2, READ, ONE_KEY, nullptr },
	{ "hvals", redis_hvals, 2, READ, ONE_KEY, nullptr },
	{ "hstrlen", redis_hstrlen, 3, READ, ONE_KEY, nullptr },
	{ "hscan", redis_hscan, -3, READ, ONE_KEY, nullptr },
	{ "hincrbyfloat", redis_hincrbyfloat, 4, UPDATE, ONE_KEY, nullptr },

	{ "evalsha_ro", redis_evalsha, -3, EVAL_READ_ONLY, NO_KEYS, nullptr },
	{ "eval_ro", redis_eval, -3, EVAL_READ_ONLY, NO_KEYS, nullptr },
	{ "script", nullptr, -2, CALL_NOT_IN_SCRIPT, NO_KEYS, script_subcommands },
	{ "time", redis_time, 1, 0, NO_KEYS, nullptr },

	{ "multi", redis_multi, 1, CALL_UNQUEUED, NO_KEYS, nullptr },
	{ "exec", redis_exec, 1, CALL_UNQUEUED, NO_KEYS, nullptr },
	{ "discard", redis_discard, 1, CALL_UNQUEUED, NO_KEYS, nullptr },
	{ "watch", redis_watch_in_multi, -2, LIST | CALL_UNQUEUED, ALL_KEYS, nullptr },
	{ "unwatch", redis_unwatch, 1, CALL_NOT_IN_SCRIPT, NO_KEYS, nullptr },

	{ "keys", nullptr, 2, LIST, NO_KEYS, nullptr },
	{ "scan", nullptr, -2, LIST, NO_KEYS, nullptr },
	{ "dbsize", nullptr, 1, LIST, NO_KEYS, nullptr },
	{ "flushdb", nullptr, -1, LIST | CALL_WRITES, NO_KEYS, nullptr },
	{ "flushall", nullptr, -1, LIST | CALL_WRITES, NO_KEYS, nullptr },

	{ "sadd", redis_sadd, -3, UPDATE, ONE_KEY, nullptr },
	{ "srem", redis_srem, -3, DELETE, ONE_KEY, nullptr },
	{ "sismember", redis_sismember, 3, READ, ONE_KEY, nullptr },
	{ "smembers", redis_smembers, 2, READ, ONE_KEY, nullptr },
	{ "scard", redis_scard, 2, READ, ONE_KEY, nullptr },
	{ "sscan", redis_sscan, -3, READ, ONE_KEY, nullptr },

	{ "subscribe", nullptr, -2, SUBSCRIBE, NO_KEYS, nullptr },
	{ "unsubscribe", nullptr, -1, UNSUBSCRIBE, NO_KEYS, nullptr },
	{ "psubscribe", nullptr, -2, SUBSCRIBE, NO_KEYS, nullptr },
	{ "punsubscribe", nullptr, -1, UNSUBSCRIBE, NO_KEYS, nullptr },

	{ "ping", redis_ping, -1, 0, NO_KEYS, nullptr },
	{ "echo", redis_echo, 2, 0, NO_KEYS, nullptr },
	{ "hello", redis_hello, -1, CALL_NOT_IN_SCRIPT, NO_KEYS, nullptr },
	{ "auth", redis_auth, -2, CALL_NOT_IN_SCRIPT, NO_KEYS, nullptr },
	{ "select", redis_select, 2, 0, NO_KEYS, nullptr },
	{ "quit", redis_quit, -1, CALL_UNQUEUED, NO_KEYS, nullptr },
	{ "reset", redis_reset, 1, CALL_UNQUEUED | CALL_SUBSCRIPTION, NO_KEYS, nullptr },
	{ "client", nullptr, -2, CALL_NOT_IN_SCRIPT, NO_KEYS, client_subcommands },
	{ "info", redis_info, -1, 0, NO_KEYS, nullptr },
	{ "command", redis_command_all, -1, 0, NO_KEYS, command_subcommands },
	{ "config", nullptr, -2, CALL_NOT_IN_SCRIPT, NO_KEYS, config_subcommands },
	{},
};

const struct redis_command *call_find(const struct redis_command *table, struct wire_text name)
{
	for (; table->name; table++)
		if (resp_is_word(name, table->name))
			return table;
	return nullptr;
}

bool call_has_arity(const struct redis_command *command, size_t argc)
{
	return command->arity < 0 ? argc >= (size_t)-command->arity : argc == (size_t)command->arity;
}

size_t call_keys_end(const struct redis_command *command, size_t argc)
{
	if (!command->first_key)
		return 0;
	return command->last_key < 0 ? argc : (size_t)command->last_key + 1;
}

size_t call_script_keys(const struct wire_text *argv, size_t argc)
{
	int64_t count;

	if (!resp_parse_integer(argv[CALL_SCRIPT_FIRST_KEY - 1], &count) || (uint64_t)count > argc - CALL_SCRIPT_FIRST_KEY)
		return 0;
	return (size_t)count;
}

bool call_is_watch(const struct call *c)
{
	return c->command && c->command->run == redis_watch_in_multi;
}

/* --- Resolving --- */

static void describe_unknown(const struct call *c, char error[static CALL_ERROR_BYTES])
{
	enum { ARGUMENTS_BYTES = 128 };
	int start = snprintf(error, CALL_ERROR_BYTES, "unknown command '%.*s', with args beginning with: ",
			     resp_excerpt(c->argv[0]), c->argv[0].p);
	const char *reason = unsupported_reason(c->argv[0]);
	int len = 0;

	for (size_t i = 1; i < c->argc && len < ARGUMENTS_BYTES; i++) {
		int shown = resp_excerpt(c->argv[i]);

		if (shown > ARGUMENTS_BYTES - len)
			shown = ARGUMENTS_BYTES - len;
		len += snprintf(error + start + len, (size_t)(CALL_ERROR_BYTES - start - len), "'%.*s' ", shown,
				c->argv[i].p);
	}
	if (reason)
		snprintf(error + start + len, (size_t)(CALL_ERROR_BYTES - start - len), "(%s)", reason);
}

static void describe_unknown_subcommand(const struct call *c, char error[static CALL_ERROR_BYTES])
{
	int len = snprintf(error, CALL_ERROR_BYTES, "unknown subcommand '%.*s'. kv-redis supports '%s' with:",
			   resp_excerpt(c->argv[1]), c->argv[1].p, c->command->name);

	for (const struct redis_command *sub = c->command->subcommands; sub->name; sub++)
		len += snprintf(error + len, (size_t)(CALL_ERROR_BYTES - len), " %s", sub->name);
}

/* These checks precede the command, so that a MULTI with a command that cannot work executes nothing. */
static bool is_supported(const struct call *c, char error[static CALL_ERROR_BYTES])
{
	const struct redis_command *command = c->command;

	if (command->flags & CALL_SCRIPTING && c->scripts->are_disabled) {
		snprintf(error, CALL_ERROR_BYTES, "scripts are disabled: kv-redis runs with --no-scripts");
		return false;
	}
	for (size_t i = (size_t)command->first_key; i < call_keys_end(command, c->argc); i += (size_t)command->key_step) {
		if (!encoding_key_fits(c->state->database, c->argv[i])) {
			snprintf(error, CALL_ERROR_BYTES, "key exceeds maximum allowed size (%d KiB as JSON)",
				 REDIS_KEY_BYTES_MAX >> 10);
			return false;
		}
	}
	for (size_t i = 1; command->flags & CALL_GROWS && i < c->argc; i++) {
		if (c->argv[i].len > REDIS_VALUE_BYTES_MAX) {
			snprintf(error, CALL_ERROR_BYTES, "string exceeds maximum allowed size (%d MiB)",
				 REDIS_VALUE_BYTES_MAX >> 20);
			return false;
		}
	}
	return true;
}

static bool is_for_subscribers(const struct redis_command *command)
{
	return command->flags & CALL_SUBSCRIPTION || command->run == redis_ping || command->run == redis_quit;
}

bool call_resolve(struct call *c, char error[static CALL_ERROR_BYTES])
{
	const struct redis_command *parent = nullptr;

	c->command = call_find(redis_commands, c->argv[0]);
	if (!c->command) {
		describe_unknown(c, error);
		return false;
	}
	if (c->command->subcommands && c->argc > 1) {
		const struct redis_command *sub = call_find(c->command->subcommands, c->argv[1]);

		if (!sub) {
			describe_unknown_subcommand(c, error);
			return false;
		}
		parent = c->command;
		c->command = sub;
	}
	if (!call_has_arity(c->command, c->argc)) {
		snprintf(error, CALL_ERROR_BYTES, "wrong number of arguments for '%s%s%s' command",
			 parent ? parent->name : "", parent ? "|" : "", c->command->name);
		return false;
	}
	if (call_is_resp2_subscriber(c) && !is_for_subscribers(c->command)) {
		snprintf(error, CALL_ERROR_BYTES, "Can't execute '%s%s%s': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / "
			 "RESET are allowed in this context", parent ? parent->name : "", parent ? "|" : "", c->command->name);
		return false;
	}
	return is_supported(c, error);
}

/* --- Replies --- */

void call_refuse(struct call *c, const char *format, ...)
{
	static char error[CALL_ERROR_BYTES + 64];
	char why[CALL_ERROR_BYTES];
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(why, sizeof(why), format, arguments);
	va_end(arguments);
	c->is_refused = true;
	resp_put_error(c->out, "ERR %s", why);
	/* A run with misses is discarded anyway, and may have seen false values. */
	if (c->context == CALL_IN_EXEC && !c->view->misses) {
		snprintf(error, sizeof(error), "EXECABORT Transaction discarded because of: %s", why);
		c->scripts->progress.abort = error;
	}
}

bool call_require_string(struct call *c, struct view_entry *e)
{
	call_value(c, e);
	if (e->type != REDIS_STRING)
		resp_put_error(c->out, RESP_WRONG_TYPE);
	return e->type == REDIS_STRING;
}

bool call_require_pairs(struct call *c, size_t first)
{
	bool has_pairs = (c->argc - first) % 2 == 0;

	if (!has_pairs)
		resp_put_error(c->out, "ERR wrong number of arguments for '%s' command", c->command->name);
	return has_pairs;
}

bool call_reply_is_too_long(struct call *c)
{
	c->view->reply_too_long |= c->out->len - c->reply_start > REDIS_REPLY_BYTES_MAX;
	return c->view->reply_too_long || allowance_is_exceeded();
}

void call_put_value(struct call *c, struct wire_text value)
{
	if (!value.p)
		resp_put_null(c->out, c->state->protocol);
	else if (!call_reply_is_too_long(c) && allowance_take(value.len))
		resp_put_bulk(c->out, value);
}
