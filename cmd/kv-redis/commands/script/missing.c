/* missing: see missing.h */
#include "cmd/kv-redis/commands/script/missing.h"
#include "cmd/kv-redis/commands/script/refusal.h"

#include <string.h>

/* Fields of Lua's registry. */
#define LAST_FUNCTION "last function"   /* the missing function that the script has looked up last */
#define LAST_LOOKUP "last lookup"       /* the last name that a watched table has lacked, whether or not Redis has it */

static const char *const globals[] = {
	"bit", "cjson", "cmsgpack", "coroutine", "getfenv", "load", "loadstring", "newproxy", "setfenv", "struct", nullptr,
};

static const char *const functions[] = { "acl_check_cmd", "breakpoint", "debug", "dump", "gfind", nullptr };

static bool is_among(const char *const *names, const char *name)
{
	for (; *names; names++)
		if (!strcmp(*names, name))
			return true;
	return false;
}

static const char *push_reason(lua_State *lua, const char *name)
{
	return lua_pushfstring(lua, "it uses '%s', which kv-redis lacks", name);
}

int missing_global(lua_State *lua)
{
	const char *name = luaL_checkstring(lua, 2);
	const char *text = lua_pushfstring(lua, "Script attempted to access nonexistent global variable '%s'", name);

	if (is_among(globals, name))
		return refusal_raise(lua, text, push_reason(lua, name));
	return luaL_error(lua, "%s", text);
}

/* --- Calls of nil --- */

static const char *push_registered(lua_State *lua, const char *field)
{
	lua_getfield(lua, LUA_REGISTRYINDEX, field);
	return lua_tostring(lua, -1);
}

/* Returns the name by which the script calls nil, or nullptr.  Lua's errors omit the hidden variable of a for loop. */
static const char *find_callee(lua_State *lua, lua_Debug *callee)
{
	if (!lua_getstack(lua, 0, callee) || !lua_getinfo(lua, "n", callee) || !callee->name)
		return nullptr;
	return strcmp(callee->name, "(for generator)") ? callee->name : nullptr;
}

/* Without an argument, the other functions fail in Redis too. */
static bool may_be_refusal(const char *function, bool has_arguments)
{
	if (has_arguments)
		return is_among(functions, function);
	return !strcmp(function, "breakpoint") || !strcmp(function, "debug");
}

static int call_nil(lua_State *lua)
{
	bool has_arguments = lua_gettop(lua) > 1;
	lua_Debug callee;
	const char *name = find_callee(lua, &callee), *text = "attempt to call a nil value";
	const char *origin = push_registered(lua, LAST_LOOKUP);

	if (name)
		text = lua_pushfstring(lua, "attempt to call %s '%s' (a nil value)", callee.namewhat, name);
	/* A field names its function.  A variable or an argument of pcall has probably come from the last lookup. */
	if (name && (is_among(functions, name) || !strcmp(callee.namewhat, "field") || !strcmp(callee.namewhat, "method")))
		origin = name;
	if (may_be_refusal(origin, has_arguments))
		return refusal_raise(lua, text, push_reason(lua, origin));
	refusal_suspect(lua, text, push_reason(lua, push_registered(lua, LAST_FUNCTION)));
	return luaL_error(lua, "%s", text);
}

/* --- Lookups --- */

static void set_metamethod(lua_State *lua, const char *event, lua_CFunction function)
{
	lua_newtable(lua);
	lua_pushcfunction(lua, function);
	lua_setfield(lua, -2, event);
	lua_setmetatable(lua, -2);
}

static int look_up(lua_State *lua)
{
	const char *name = lua_type(lua, 2) == LUA_TSTRING ? lua_tostring(lua, 2) : nullptr;

	if (!name)
		return 0;
	lua_pushvalue(lua, 2);
	lua_setfield(lua, LUA_REGISTRYINDEX, LAST_LOOKUP);
	if (!is_among(functions, name))
		return 0;
	lua_pushvalue(lua, 2);
	lua_setfield(lua, LUA_REGISTRYINDEX, LAST_FUNCTION);
	lua_pushnil(lua);
	set_metamethod(lua, "__call", call_nil);
	return 0;
}

void missing_watch(lua_State *lua)
{
	set_metamethod(lua, "__index", look_up);
}

bool missing_is_watched(lua_State *lua, int index)
{
	bool is_watched;

	if (!luaL_getmetafield(lua, index, "__index"))
		return lua_isnil(lua, index);
	is_watched = lua_tocfunction(lua, -1) == look_up;
	lua_pop(lua, 1);
	return is_watched;
}
