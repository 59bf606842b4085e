/* api: see api.h */
#include "cmd/kv-redis/commands/script/api.h"
#include "lib/base/err.h"
#include "cmd/kv-redis/commands/script/convert.h"
#include "cmd/kv-redis/commands/script/digest.h"
#include "cmd/kv-redis/commands/script/missing.h"
#include "cmd/kv-redis/commands/script/refusal.h"
#include "cmd/kv-redis/commands/script/sandbox.h"
#include "cmd/kv-redis/commands/script/scripts.h"
#include "cmd/kv-redis/protocol/unsupported.h"

#include <stdio.h>

#define UNKNOWN_COMMAND "Unknown Redis command called from script: kv-redis does not support '%.*s'"
#define NOT_ALLOWED "This Redis command is not allowed from script"

/* Scripts use the numbers of these two enums, which are those of Redis. */
enum log_level { LEVEL_DEBUG, LEVEL_VERBOSE, LEVEL_NOTICE, LEVEL_WARNING };
enum replication_mode { REPL_NONE, REPL_AOF, REPL_REPLICA, REPL_ALL };

enum { KEPT_BYTES = 64 << 10 };

/* The running script.  The buffers are here because a script can be stopped at any point. */
static struct {
	struct call call;               /* of its current command */
	struct call_state state;        /* SELECT and redis.setresp do not affect the connection */
	bool is_read_only;
	struct resp_arguments arguments;
	struct buf reply;
} script;

/* After a miss, a script runs only to find further keys. */
static void shorten_after_miss(void)
{
	if (script.call.view->misses)
		sandbox_shorten(PROGRESS_TENTATIVE_TICKS);
}

void api_end(void)
{
	buf_clear(&script.reply, KEPT_BYTES);
}

void api_begin(const struct call *c, bool is_read_only)
{
	script.state = (struct call_state){ .database = c->state->database, .protocol = 2 };
	script.call = *c;
	script.call.state = &script.state;
	script.call.out = &script.reply;
	script.call.reply_start = 0;
	script.call.context = CALL_IN_SCRIPT;
	script.is_read_only = is_read_only;
	shorten_after_miss();
}

int api_protocol(void)
{
	return script.state.protocol;
}

static int push_error(lua_State *lua, const char *text)
{
	lua_pushstring(lua, text);
	convert_wrap(lua, "err");
	return 1;
}

static int raise_error(lua_State *lua, const char *text)
{
	push_error(lua, text);
	return lua_error(lua);
}

/* --- Commands --- */

/* Lua itself would format a number with only 14 digits. */
static void format_number(lua_State *lua, int position)
{
	char digits[LUAI_MAXNUMBER2STR];

	snprintf(digits, sizeof(digits), "%.17g", lua_tonumber(lua, position));
	lua_pushstring(lua, digits);
	lua_replace(lua, position);
}

/* Returns nullptr, or the error. */
static const char *collect_arguments(lua_State *lua)
{
	struct resp_arguments *arguments = &script.arguments;
	int count = lua_gettop(lua);

	if (!count)
		return "ERR Please specify at least one argument for this redis lib call";
	sandbox_defer();
	MUST_RESERVE(arguments->at, arguments->room, (size_t)count);
	sandbox_resume();
	for (int i = 0; i < count; i++) {
		if (lua_type(lua, i + 1) == LUA_TNUMBER)
			format_number(lua, i + 1);
		arguments->at[i].p = lua_tolstring(lua, i + 1, &arguments->at[i].len);
		if (!arguments->at[i].p)
			return "ERR Lua redis lib command arguments must be strings or integers";
	}
	script.call.argv = arguments->at;
	script.call.argc = (size_t)count;
	return nullptr;
}

/* Replies with an error, and returns false, unless a script may run the command. */
static bool resolve(struct call *c)
{
	char why[CALL_ERROR_BYTES];
	bool is_valid = call_resolve(c, why);
	bool is_help = !is_valid && unsupported_is_help(c->argv, c->argc);

	if (!c->command && (is_help || unsupported_reason(c->argv[0])))
		call_refuse(c, UNKNOWN_COMMAND, resp_excerpt(c->argv[0]), c->argv[0].p);
	else if (!c->command)
		resp_put_error(c->out, "ERR " UNKNOWN_COMMAND, resp_excerpt(c->argv[0]), c->argv[0].p);
	else if (!call_has_arity(c->command, c->argc))
		resp_put_error(c->out, "ERR Wrong number of args calling Redis command from script");
	else if (!is_help && c->command->flags & (CALL_UNQUEUED | CALL_NOT_IN_SCRIPT | CALL_SCRIPTING))
		resp_put_error(c->out, "ERR " NOT_ALLOWED);
	else if (!is_help && c->command->flags & CALL_WRITES && script.is_read_only)
		resp_put_error(c->out, "ERR Write commands are not allowed from read-only scripts.");
	else if (!is_valid)
		call_refuse(c, "%s", why);
	else if (c->command->flags & CALL_STEPPED)
		call_refuse(c, NOT_ALLOWED ": '%s' is not atomic", c->command->name);
	else
		return true;
	return false;
}

/* Scripts compare the text of an error, so it stays short and fixed.  The reason for a stop can explain more. */
static const char *push_reason(lua_State *lua, const struct call *c, const char *text)
{
	const char *name = c->argv[0].p;

	if (unsupported_reason(c->argv[0]))
		return lua_pushfstring(lua, "it called '%s': %s", name, unsupported_reason(c->argv[0]));
	if (unsupported_is_help(c->argv, c->argc))
		return lua_pushfstring(lua, "it called the subcommand HELP, which kv-redis does not support");
	if (c->command->flags & CALL_STEPPED)
		return lua_pushfstring(lua, "it called '%s', which is not atomic", c->command->name);
	return text;
}

/* The command's arguments must still be on the stack. */
static void admit_refusal(lua_State *lua, const struct call *c)
{
	const char *text;

	lua_pushlstring(lua, c->out->at + strlen("-ERR "), c->out->len - strlen("-ERR \r\n"));
	text = lua_tostring(lua, -1);
	refusal_admit(lua, text, push_reason(lua, c, text));
}

/* This limit also holds in a run with misses, because their fetch would be slow or fail. */
static void check_keys(struct call *c)
{
	const struct view *v = c->view;

	if (!v->too_many_keys && v->wanted <= REDIS_OPERATIONS_MAX && v->keys.len <= REDIS_SCRIPT_KEY_BYTES_MAX)
		return;
	c->scripts->progress.abort = SANDBOX_ERROR "it uses too many keys, or their names are too long";
	sandbox_stop(c->scripts->progress.abort);
}

static void execute(struct call *c)
{
	const char *growth_error = c->scripts->progress.run.growth_error;

	if (c->command->flags & CALL_GROWS && growth_error)
		sandbox_stop(growth_error);
	c->command->run(c);
	check_keys(c);
	convert_check_length(c);
	if (c->view->storage_bytes > REDIS_SCRIPT_MEMORY_BYTES_MAX)
		sandbox_stop_for_memory();
	shorten_after_miss();
}

/* Pushes the command's reply.  Returns false if that is an error. */
static bool run_command(lua_State *lua)
{
	const char *error = collect_arguments(lua);

	if (error) {
		push_error(lua, error);
		return false;
	}
	sandbox_defer();
	buf_clear(&script.reply, KEPT_BYTES);
	script.call.is_refused = false;
	if (resolve(&script.call))
		execute(&script.call);
	sandbox_resume();
	if (script.call.is_refused)
		admit_refusal(lua, &script.call);
	lua_settop(lua, 0);
	convert_to_lua(lua, script.reply.at);
	return *script.reply.at != '-';
}

static int api_call(lua_State *lua)
{
	return run_command(lua) ? 1 : lua_error(lua);
}

static int api_pcall(lua_State *lua)
{
	run_command(lua);
	return 1;
}

static int api_setresp(lua_State *lua)
{
	lua_Number protocol = lua_tonumber(lua, 1);

	if (lua_gettop(lua) != 1)
		return raise_error(lua, "ERR redis.setresp() requires one argument.");
	if (protocol != 2 && protocol != 3)
		return raise_error(lua, "ERR RESP version must be 2 or 3.");
	script.state.protocol = (int)protocol;
	return 0;
}

/* --- Other functions --- */

static int api_status_reply(lua_State *lua)
{
	if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING)
		return push_error(lua, "ERR wrong number or type of arguments");
	convert_wrap(lua, "ok");
	return 1;
}

/* The first of several words is the error's code. */
static int api_error_reply(lua_State *lua)
{
	const char *text;

	if (lua_gettop(lua) != 1 || lua_type(lua, 1) != LUA_TSTRING)
		return push_error(lua, "ERR wrong number or type of arguments");
	text = lua_tostring(lua, 1);
	text += *text == '-';
	if (!strchr(text, ' '))
		text = lua_pushfstring(lua, "ERR %s", text);
	return push_error(lua, text);
}

static int api_sha1hex(lua_State *lua)
{
	struct wire_text text;
	struct digest digest;

	if (lua_gettop(lua) != 1)
		return raise_error(lua, "ERR wrong number of arguments");
	text.p = lua_tolstring(lua, 1, &text.len);
	digest = digest_of(text.p ? text : wire_text_of(""));
	lua_pushstring(lua, digest.hex);
	return 1;
}

static void push_joined(lua_State *lua, int first, int last)
{
	luaL_Buffer text;

	luaL_buffinit(lua, &text);
	for (int i = first; i <= last; i++) {
		if (!lua_isstring(lua, i))
			continue;
		if (i > first)
			luaL_addchar(&text, ' ');
		lua_pushvalue(lua, i);
		luaL_addvalue(&text);
	}
	luaL_pushresult(&text);
}

static int api_log(lua_State *lua)
{
	lua_Integer level = lua_tointeger(lua, 1);

	if (lua_gettop(lua) < 2)
		return raise_error(lua, "ERR redis.log() requires two arguments or more.");
	if (!lua_isnumber(lua, 1))
		return raise_error(lua, "ERR First argument must be a number (log level).");
	if (level < LEVEL_DEBUG || level > LEVEL_WARNING)
		return raise_error(lua, "ERR Invalid debug level.");
	if (level < LEVEL_NOTICE)
		return 0;
	push_joined(lua, 2, lua_gettop(lua));
	sandbox_defer();
	progress_log(&script.call.scripts->progress, lua_tostring(lua, -1));
	sandbox_resume();
	return 0;
}

/* Scripts for Redis before 5.0 request this before they call TIME.  Only effects are replicated anyway. */
static int api_replicate_commands(lua_State *lua)
{
	lua_pushboolean(lua, true);
	return 1;
}

/* The mode has no effect: a write that only some nodes had would break linearizability. */
static int api_set_repl(lua_State *lua)
{
	lua_Integer mode = lua_tointeger(lua, 1);

	if (lua_gettop(lua) != 1)
		return raise_error(lua, "ERR redis.set_repl() requires one argument.");
	if (mode < REPL_NONE || mode > REPL_ALL)
		return raise_error(lua, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.");
	return 0;
}

void api_open(lua_State *lua)
{
	static const luaL_Reg functions[] = {
		{ "call", api_call }, { "pcall", api_pcall }, { "setresp", api_setresp },
		{ "status_reply", api_status_reply }, { "error_reply", api_error_reply }, { "sha1hex", api_sha1hex },
		{ "log", api_log }, { "replicate_commands", api_replicate_commands }, { "set_repl", api_set_repl }, {},
	};
	static const struct { const char *name; int value; } numbers[] = {
		{ "LOG_DEBUG", LEVEL_DEBUG }, { "LOG_VERBOSE", LEVEL_VERBOSE }, { "LOG_NOTICE", LEVEL_NOTICE },
		{ "LOG_WARNING", LEVEL_WARNING }, { "REDIS_VERSION_NUM", REDIS_VERSION_NUMBER },
		{ "REPL_NONE", REPL_NONE }, { "REPL_AOF", REPL_AOF }, { "REPL_REPLICA", REPL_REPLICA },
		{ "REPL_SLAVE", REPL_REPLICA }, { "REPL_ALL", REPL_ALL },
	};

	lua_newtable(lua);
	luaL_register(lua, nullptr, functions);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++) {
		lua_pushinteger(lua, numbers[i].value);
		lua_setfield(lua, -2, numbers[i].name);
	}
	lua_pushliteral(lua, REDIS_VERSION);
	lua_setfield(lua, -2, "REDIS_VERSION");
	missing_watch(lua);
}
