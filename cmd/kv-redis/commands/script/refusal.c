/* refusal: see refusal.h */
#include "cmd/kv-redis/commands/script/refusal.h"
#include "cmd/kv-redis/commands/script/convert.h"
#include "cmd/kv-redis/commands/script/sandbox.h"

#include <stdio.h>
#include <string.h>

/* A table in Lua's registry, with the reason for each text. */
#define REFUSALS "refusals"

static struct {
	const struct call *call;
	size_t earlier_writes;          /* of the round's other commands */
	bool has_refusals;
} script;

void refusal_begin(const struct call *c)
{
	script.call = c;
	script.earlier_writes = c->view->writes;
	script.has_refusals = false;
}

static bool has_written(void)
{
	return script.call->view->writes != script.earlier_writes;
}

[[noreturn]]
static void stop(const char *reason)
{
	static char error[sizeof(SANDBOX_ERROR) + CALL_ERROR_BYTES];

	sandbox_defer();
	snprintf(error, sizeof(error), SANDBOX_ERROR "%s", reason);
	sandbox_stop(error);
}

void refusal_suspect(lua_State *lua, const char *text, const char *reason)
{
	luaL_findtable(lua, LUA_REGISTRYINDEX, REFUSALS, 1);
	lua_pushstring(lua, reason);
	lua_setfield(lua, -2, text);
	lua_pop(lua, 1);
	script.has_refusals = true;
}

void refusal_admit(lua_State *lua, const char *text, const char *reason)
{
	if (has_written())
		stop(reason);
	refusal_suspect(lua, text, reason);
}

int refusal_raise(lua_State *lua, const char *text, const char *reason)
{
	refusal_admit(lua, text, reason);
	return luaL_error(lua, "%s", text);
}

void refusal_check_result(lua_State *lua, bool is_raised)
{
	const char *error;

	if (!script.has_refusals || !lua_istable(lua, -1))
		return;
	/* With nothing to discard, a script keeps the error that it has chosen to return. */
	if (!is_raised && !has_written() && script.call->context != CALL_IN_EXEC)
		return;
	if (!convert_get_field(lua, "err", LUA_TSTRING))
		return;
	error = lua_tostring(lua, -1);
	lua_getfield(lua, LUA_REGISTRYINDEX, REFUSALS);
	for (lua_pushnil(lua); lua_next(lua, -2); lua_pop(lua, 1))
		if (strstr(error, lua_tostring(lua, -2)))
			stop(lua_tostring(lua, -1));
	lua_pop(lua, 2);
}
