/*
 * missing: the globals and functions that only Redis has.  For use within sandbox_run.
 *
 * Reading such a global is a refusal (refusal.h).  Such a function is nil, so that a script can test for it, and the
 * refusal is its call.  All nils are equal, so this module watches the failed lookups in `redis` and `string`.  Once a
 * script has looked up a missing function, nil gets the metamethod __call.  That raises the error that Lua would raise,
 * and decides by the name in the call whether the error is a refusal.
 */
#ifndef KV_REDIS_SCRIPT_MISSING_H
#define KV_REDIS_SCRIPT_MISSING_H

#include "cmd/kv-redis/commands/script/lua.h"

/* Watches the lookups in the table on top of the stack. */
void missing_watch(lua_State *);
/* True if the value at this index has a metatable of this module, which scripts must not see. */
bool missing_is_watched(lua_State *, int index);

/* The metamethod __index of the globals.  It always raises an error. */
int missing_global(lua_State *);

#endif
