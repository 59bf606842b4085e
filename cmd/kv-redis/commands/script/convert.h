/* convert: converts between Redis replies and Lua values, by the rules of Redis 7.0.  For use within sandbox_run. */
#ifndef KV_REDIS_SCRIPT_CONVERT_H
#define KV_REDIS_SCRIPT_CONVERT_H

#include "cmd/kv-redis/commands/call.h"
#include "cmd/kv-redis/commands/script/lua.h"

/* Pushes the value of a complete reply that kv-redis has written. */
void convert_to_lua(lua_State *, const char *reply);
/* Replaces the value on top of the stack with a table that has it in this field, such as {err=VALUE}. */
void convert_wrap(lua_State *, const char *field);

/* Empties the stack, and appends its top value to the call's reply.  `script_protocol` is the one that redis.setresp has selected. */
void convert_to_reply(lua_State *, struct call *, int script_protocol);
/* Pushes a field of the table on top of the stack, if the field has this type.  It ignores metatables. */
bool convert_get_field(lua_State *, const char *field, int type);

/* Stops the script if the call's reply has exceeded its limit. */
void convert_check_length(struct call *);

#endif
