/* convert: see convert.h */
#include "cmd/kv-redis/commands/script/convert.h"
#include "cmd/kv-redis/commands/script/sandbox.h"
#include "cmd/kv-redis/protocol/allowance.h"

#include <assert.h>
#include <stdlib.h>

enum { SLOTS_PER_LEVEL = 4 };

void convert_check_length(struct call *c)
{
	if (allowance_is_exceeded())
		sandbox_stop_for_memory();
	if (call_reply_is_too_long(c))
		sandbox_stop(SANDBOX_ERROR "a reply would be longer than 64 MiB");
}

/* --- From Redis to Lua.  Each function returns the end of the reply. --- */

static const char *push_reply(lua_State *lua, const char *reply);

void convert_wrap(lua_State *lua, const char *field)
{
	lua_createtable(lua, 0, 1);
	lua_insert(lua, -2);
	lua_setfield(lua, -2, field);
}

static const char *push_bulk(lua_State *lua, const char *bytes, long long len)
{
	lua_pushlstring(lua, bytes, (size_t)len);
	return bytes + len + strlen("\r\n");
}

static const char *push_verbatim(lua_State *lua, const char *bytes, long long len)
{
	enum { FORMAT_BYTES = 3 };

	lua_pushlstring(lua, bytes, FORMAT_BYTES);
	convert_wrap(lua, "format");
	bytes = push_bulk(lua, bytes + FORMAT_BYTES + 1, len - FORMAT_BYTES - 1);
	lua_setfield(lua, -2, "string");
	convert_wrap(lua, "verbatim_string");
	return bytes;
}

static const char *push_array(lua_State *lua, const char *elements, long long count)
{
	lua_createtable(lua, (int)count, 0);
	for (int i = 1; i <= count; i++) {
		elements = push_reply(lua, elements);
		lua_rawseti(lua, -2, i);
	}
	return elements;
}

static const char *push_map_or_set(lua_State *lua, const char *elements, long long count, bool is_map)
{
	lua_createtable(lua, 0, (int)count);
	while (count--) {
		elements = push_reply(lua, elements);
		if (is_map)
			elements = push_reply(lua, elements);
		else
			lua_pushboolean(lua, true);
		lua_rawset(lua, -3);
	}
	convert_wrap(lua, is_map ? "map" : "set");
	return elements;
}

/* The text of an error can contain NUL. */
static const char *find_line_end(const char *line)
{
	while (*line != '\r')
		line++;
	return line;
}

static const char *push_reply(lua_State *lua, const char *reply)
{
	const char *line = reply + 1, *line_end = find_line_end(line), *rest = line_end + strlen("\r\n");
	long long number = strtoll(line, nullptr, 10);

	luaL_checkstack(lua, SLOTS_PER_LEVEL, "reply");
	if (number < 0 && (*reply == '$' || *reply == '*')) {
		lua_pushboolean(lua, false);
		return rest;
	}
	switch (*reply) {
	case '+':
	case '-':
		lua_pushlstring(lua, line, (size_t)(line_end - line));
		convert_wrap(lua, *reply == '+' ? "ok" : "err");
		return rest;
	case ':':
		lua_pushnumber(lua, (lua_Number)number);
		return rest;
	case '$':
		return push_bulk(lua, rest, number);
	case '=':
		return push_verbatim(lua, rest, number);
	case '*':
		return push_array(lua, rest, number);
	case '%':
	case '~':
		return push_map_or_set(lua, rest, number, *reply == '%');
	default:
		assert(*reply == '_');
		lua_pushnil(lua);
		return rest;
	}
}

void convert_to_lua(lua_State *lua, const char *reply)
{
	push_reply(lua, reply);
}

/* --- From Lua to Redis.  Each function converts the value on top of the stack. --- */

/* A table whose elements are being converted. */
struct level {
	enum level_kind { LEVEL_ARRAY, LEVEL_MAP, LEVEL_SET } kind;
	int position;                   /* on Lua's stack */
	int count, converted;           /* of an array's elements */
	bool has_value;                 /* a map's key is converted, and its value is on top of the stack */
};

struct conversion {
	lua_State *lua;
	struct call *call;
	struct buf *out;
	int protocol, script_protocol;
	size_t depth;
};

/* Each level occupies at least one slot of Lua's stack. */
static struct level levels[LUAI_MAXCSTACK];

bool convert_get_field(lua_State *lua, const char *field, int type)
{
	lua_pushstring(lua, field);
	lua_rawget(lua, -2);
	if (lua_type(lua, -1) == type)
		return true;
	lua_pop(lua, 1);
	return false;
}

static struct wire_text top_string(lua_State *lua)
{
	struct wire_text text;

	text.p = lua_tolstring(lua, -1, &text.len);
	if (!allowance_take(text.len))
		sandbox_stop_for_memory();
	return text;
}

/* For a number beyond 64 bits, Redis returns what the processor does.  This is the result of x86. */
static int64_t truncated(lua_Number number)
{
	return number >= -0x1p63 && number < 0x1p63 ? (int64_t)number : INT64_MIN;
}

static void put_boolean(struct conversion *c, bool value)
{
	if (c->script_protocol == 3)
		resp_put_boolean(c->out, c->protocol, value);
	else if (value)
		resp_put_integer(c->out, 1);
	else
		resp_put_null(c->out, c->protocol);
}

static void open_level(struct conversion *c, struct level level)
{
	assert(c->depth < LUAI_MAXCSTACK);
	levels[c->depth++] = level;
}

static void open_array(struct conversion *c)
{
	int count = 0;

	for (lua_rawgeti(c->lua, -1, 1); !lua_isnil(c->lua, -1); lua_rawgeti(c->lua, -1, ++count + 1))
		lua_pop(c->lua, 1);
	lua_pop(c->lua, 1);
	resp_put_array(c->out, (size_t)count);
	open_level(c, (struct level){ .kind = LEVEL_ARRAY, .position = lua_gettop(c->lua), .count = count });
}

/* The table of the elements is above the table that wraps it.  The key for lua_next goes above both. */
static void open_map_or_set(struct conversion *c, enum level_kind kind)
{
	size_t count = 0;

	for (lua_pushnil(c->lua); lua_next(c->lua, -2); count++)
		lua_pop(c->lua, 1);
	if (kind == LEVEL_MAP)
		resp_put_map(c->out, c->protocol, count);
	else
		resp_put_set(c->out, c->protocol, count);
	open_level(c, (struct level){ .kind = kind, .position = lua_gettop(c->lua) - 1 });
	lua_pushnil(c->lua);
}

/* Leaves the level's next element on top of the stack.  Returns false after the last one. */
static bool next_element(lua_State *lua, struct level *level)
{
	if (level->kind == LEVEL_ARRAY) {
		if (level->converted == level->count)
			return false;
		lua_rawgeti(lua, level->position, ++level->converted);
		return true;
	}
	if (level->has_value) {
		level->has_value = false;
		return true;
	}
	if (!lua_next(lua, -2))
		return false;
	if (level->kind == LEVEL_SET)
		lua_pop(lua, 1);
	level->has_value = level->kind == LEVEL_MAP;
	lua_pushvalue(lua, level->position + 2);
	return true;
}

/* Returns false unless the table is {verbatim_string={format=..., string=...}}. */
static bool put_verbatim(struct conversion *c)
{
	int table = lua_gettop(c->lua);
	bool is_verbatim = convert_get_field(c->lua, "verbatim_string", LUA_TTABLE) &&
			   convert_get_field(c->lua, "format", LUA_TSTRING);

	if (is_verbatim) {
		lua_insert(c->lua, -2);
		is_verbatim = convert_get_field(c->lua, "string", LUA_TSTRING);
	}
	if (is_verbatim)
		resp_put_verbatim(c->out, c->protocol, lua_tostring(c->lua, -3), top_string(c->lua));
	lua_settop(c->lua, table);
	return is_verbatim;
}

static void put_error(struct conversion *c, const char *text)
{
	struct wire_text trimmed = wire_text_of(text);

	while (trimmed.len && strchr("\r\n", text[trimmed.len - 1]))
		trimmed.len--;
	resp_put_line(c->out, '-', trimmed);
}

static void put_table(struct conversion *c)
{
	if (convert_get_field(c->lua, "err", LUA_TSTRING))
		put_error(c, lua_tostring(c->lua, -1));
	else if (convert_get_field(c->lua, "ok", LUA_TSTRING))
		resp_put_line(c->out, '+', wire_text_of(lua_tostring(c->lua, -1)));
	else if (convert_get_field(c->lua, "double", LUA_TNUMBER))
		resp_put_double(c->out, c->protocol, lua_tonumber(c->lua, -1));
	else if (convert_get_field(c->lua, "big_number", LUA_TSTRING))
		resp_put_big_number(c->out, c->protocol, top_string(c->lua));
	else if (put_verbatim(c))
		return;
	else if (convert_get_field(c->lua, "map", LUA_TTABLE))
		open_map_or_set(c, LEVEL_MAP);
	else if (convert_get_field(c->lua, "set", LUA_TTABLE))
		open_map_or_set(c, LEVEL_SET);
	else
		open_array(c);
}

/* Pops the value, unless it opens a level. */
static void put_value(struct conversion *c)
{
	int position = lua_gettop(c->lua), type = lua_type(c->lua, position);
	size_t depth = c->depth, reply_bytes = c->out->len;

	/* A table may contain itself.  As in Redis, the 8,000 slots of Lua's stack limit the depth. */
	if (!lua_checkstack(c->lua, SLOTS_PER_LEVEL))
		resp_put_error(c->out, "ERR reached lua stack limit");
	else if (type == LUA_TSTRING)
		resp_put_bulk(c->out, top_string(c->lua));
	else if (type == LUA_TNUMBER)
		resp_put_integer(c->out, truncated(lua_tonumber(c->lua, position)));
	else if (type == LUA_TBOOLEAN)
		put_boolean(c, lua_toboolean(c->lua, position));
	else if (type == LUA_TTABLE)
		put_table(c);
	else
		resp_put_null(c->out, c->protocol);
	if (c->depth == depth)
		lua_settop(c->lua, position - 1);
	if (type != LUA_TSTRING)
		allowance_take(c->out->len - reply_bytes);
	/* Tables that share their elements can make a small result arbitrarily long. */
	convert_check_length(c->call);
	sandbox_check_time();
}

static void put_result(struct conversion *c)
{
	put_value(c);
	while (c->depth) {
		struct level *level = &levels[c->depth - 1];

		if (next_element(c->lua, level)) {
			put_value(c);
		} else {
			lua_settop(c->lua, level->position - 1);
			c->depth--;
		}
	}
}

void convert_to_reply(lua_State *lua, struct call *call, int script_protocol)
{
	/* The collector could empty a weak table after its elements have been counted. */
	lua_gc(lua, LUA_GCSTOP, 0);
	/* The result needs the whole stack to be as deep as in Redis. */
	lua_insert(lua, 1);
	lua_settop(lua, 1);
	sandbox_defer();
	put_result(&(struct conversion){
		.lua = lua, .call = call, .out = call->out, .protocol = call->state->protocol,
		.script_protocol = script_protocol,
	});
	sandbox_resume();
}
