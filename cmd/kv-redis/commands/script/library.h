/*
 * library: the part of Lua's standard library that scripts may use.
 *
 * Redis patches its own copy of Lua, and the system's copy lacks those patches.  Each is made unnecessary here:
 *
 *     Redis' change                                        kv-redis
 *     refuses bytecode                                     has no function that loads code, and refuses it in a script
 *     read-only tables (CVE-2022-24735, CVE-2025-46818)    starts each script from a new state
 *     finalizers (CVE-2024-46981)                          has no newproxy, and so no userdata
 *     collection in the parser (CVE-2025-49844)            compiles with the collector stopped
 *     overflow in the lexer (CVE-2025-46819)               limits a script to 4 MiB
 *     overflow in unpack (CVE-2025-46817)                  checks the range first
 *     hashes all bytes of a string                         limits the CPU time
 *     fixes in cjson, cmsgpack, struct and bit             has none of these libraries
 *
 * Debian's Lua has the fix for CVE-2014-5461.  In both copies a pattern can overflow the C stack, so that is checked too.
 */
#ifndef KV_REDIS_SCRIPT_LIBRARY_H
#define KV_REDIS_SCRIPT_LIBRARY_H

#include "cmd/kv-redis/commands/script/lua.h"

#include <stdint.h>

void library_open(lua_State *);
/* Sets the state of math.random, which is outside the Lua state. */
void library_seed(uint64_t);

#endif
