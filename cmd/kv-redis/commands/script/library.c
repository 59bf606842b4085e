/* library: see library.h */
#include "cmd/kv-redis/commands/script/library.h"
#include "lib/core/kit/splitmix.h"
#include "cmd/kv-redis/commands/script/missing.h"
#include "cmd/kv-redis/commands/script/refusal.h"

#include <math.h>
#include <string.h>

#define NAMES(...) (const char *const[]){ __VA_ARGS__, nullptr }
#define FUNCTIONS(...) (const luaL_Reg[]){ __VA_ARGS__, {} }

/* The matcher recurses once for each quantifier and parenthesis. */
enum { PATTERN_DEPTH_MAX = 1000 };
static const char TOO_COMPLEX[] = "pattern too complex";

static uint64_t random_state;

/* --- Guards.  Each has the original function as its upvalue. --- */

/* A direct call keeps the function's name in its errors. */
static int call_original(lua_State *lua)
{
	return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

static int guard_unpack(lua_State *lua)
{
	int64_t first, last;

	luaL_checktype(lua, 1, LUA_TTABLE);
	first = luaL_optint(lua, 2, 1);
	last = luaL_optint(lua, 3, (int)lua_objlen(lua, 1));
	if (last - first >= LUAI_MAXCSTACK)
		return luaL_error(lua, "too many results to unpack");
	return call_original(lua);
}

static int guard_pattern(lua_State *lua)
{
	size_t depth = 0;

	/* In Lua 5.1, a pattern ends at its first NUL. */
	for (const char *p = luaL_checkstring(lua, 2); (p = strpbrk(p, "?*+-()")); p++)
		if (++depth > PATTERN_DEPTH_MAX)
			return refusal_raise(lua, TOO_COMPLEX, TOO_COMPLEX);
	return call_original(lua);
}

static int guard_find(lua_State *lua)
{
	bool is_plain = lua_toboolean(lua, 4);

	return is_plain ? call_original(lua) : guard_pattern(lua);
}

static int guard_getmetatable(lua_State *lua)
{
	if (!missing_is_watched(lua, 1))
		return call_original(lua);
	lua_pushnil(lua);
	return 1;
}

/* --- Replacements --- */

/* As in Redis, pcall returns the text of a failed command, not its table. */
static int protected_call(lua_State *lua)
{
	bool has_failed;

	luaL_checkany(lua, 1);
	lua_pushboolean(lua, true);
	lua_insert(lua, 1);
	has_failed = lua_pcall(lua, lua_gettop(lua) - 2, LUA_MULTRET, 0);
	if (!has_failed)
		return lua_gettop(lua);
	lua_pushboolean(lua, false);
	lua_replace(lua, 1);
	if (lua_istable(lua, 2)) {
		lua_getfield(lua, 2, "err");
		if (lua_isstring(lua, -1))
			lua_replace(lua, 2);
	}
	lua_settop(lua, 2);
	return 2;
}

void library_seed(uint64_t seed)
{
	random_state = seed;
}

/* Lua's own generator is rand(3), whose state would pass from one script to the next. */
static int math_random(lua_State *lua)
{
	lua_Number fraction = (lua_Number)(splitmix_next(&random_state) >> 11) * 0x1p-53, low = 1, high;
	int count = lua_gettop(lua);

	if (count > 2)
		return luaL_error(lua, "wrong number of arguments");
	if (!count) {
		lua_pushnumber(lua, fraction);
		return 1;
	}
	if (count == 2)
		low = trunc(luaL_checknumber(lua, 1));
	high = trunc(luaL_checknumber(lua, count));
	luaL_argcheck(lua, low <= high, count, "interval is empty");
	lua_pushnumber(lua, low + floor(fraction * (high - low + 1)));
	return 1;
}

static int math_randomseed(lua_State *lua)
{
	library_seed((uint64_t)luaL_checkinteger(lua, 1));
	return 0;
}

/* --- Globals --- */

/* The state is discarded, so a new global would do no harm.  But a script that needs one would not run on Redis. */
static int refuse_new_global(lua_State *lua)
{
	return luaL_error(lua, "Attempt to modify a readonly table");
}

static bool is_listed(const char *const *names, const char *name)
{
	while (*names && strcmp(*names, name))
		names++;
	return *names;
}

/* Removes all other fields from the table on top of the stack. */
static void keep_only(lua_State *lua, const char *const *names)
{
	for (lua_pushnil(lua); lua_next(lua, -2); ) {
		lua_pop(lua, 1);
		if (is_listed(names, lua_tostring(lua, -1)))
			continue;
		lua_pushvalue(lua, -1);
		lua_pushnil(lua);
		lua_rawset(lua, -4);
	}
}

/* Leaves the library's table on the stack. */
static void open_library(lua_State *lua, lua_CFunction open, const char *const *names, const luaL_Reg *replacements)
{
	lua_pushcfunction(lua, open);
	lua_call(lua, 0, 1);
	keep_only(lua, names);
	for (const luaL_Reg *r = replacements; r->name; r++) {
		lua_getfield(lua, -1, r->name);
		lua_pushcclosure(lua, r->func, 1);
		lua_setfield(lua, -2, r->name);
	}
}

void library_open(lua_State *lua)
{
	open_library(lua, luaopen_base,
		     NAMES("_G", "_VERSION", "assert", "collectgarbage", "error", "gcinfo", "getmetatable", "ipairs", "next",
			   "pairs", "pcall", "rawequal", "rawget", "rawset", "select", "setmetatable", "tonumber", "tostring",
			   "type", "unpack", "xpcall"),
		     FUNCTIONS({ "getmetatable", guard_getmetatable }, { "pcall", protected_call }, { "unpack", guard_unpack }));
	open_library(lua, luaopen_string,
		     NAMES("byte", "char", "find", "format", "gmatch", "gsub", "len", "lower", "match", "rep", "reverse", "sub",
			   "upper"),
		     FUNCTIONS({ "find", guard_find }, { "gmatch", guard_pattern }, { "gsub", guard_pattern },
			       { "match", guard_pattern }));
	missing_watch(lua);
	open_library(lua, luaopen_table,
		     NAMES("concat", "foreach", "foreachi", "getn", "insert", "maxn", "remove", "sort"), FUNCTIONS({}));
	open_library(lua, luaopen_math,
		     NAMES("abs", "acos", "asin", "atan", "atan2", "ceil", "cos", "cosh", "deg", "exp", "floor", "fmod", "frexp",
			   "huge", "ldexp", "log", "log10", "max", "min", "mod", "modf", "pi", "pow", "rad", "random",
			   "randomseed", "sin", "sinh", "sqrt", "tan", "tanh"),
		     FUNCTIONS({ "random", math_random }, { "randomseed", math_randomseed }));
	lua_pop(lua, 4);

	lua_newtable(lua);
	luaL_register(lua, nullptr, FUNCTIONS({ "__index", missing_global }, { "__newindex", refuse_new_global }));
	lua_setmetatable(lua, LUA_GLOBALSINDEX);
}
