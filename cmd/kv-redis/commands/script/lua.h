/* lua: the headers of Lua 5.1, which distributions install in different directories. */
#ifndef KV_REDIS_SCRIPT_LUA_H
#define KV_REDIS_SCRIPT_LUA_H

#if __has_include(<lua5.1/lua.h>)
#include <lua5.1/lauxlib.h>
#include <lua5.1/lualib.h>
#elif __has_include(<lua-5.1/lua.h>)
#include <lua-5.1/lauxlib.h>
#include <lua-5.1/lualib.h>
#else
#include <lauxlib.h>
#include <lualib.h>
#endif

static_assert(LUA_VERSION_NUM == 501, "Redis scripts are written for Lua 5.1");

#endif
