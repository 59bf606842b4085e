/* api: the table `redis`, through which a script runs commands.  For use within sandbox_run. */
#ifndef KV_REDIS_SCRIPT_API_H
#define KV_REDIS_SCRIPT_API_H

#include "cmd/kv-redis/commands/call.h"
#include "cmd/kv-redis/commands/script/lua.h"

/* Pushes the table. */
void api_open(lua_State *);

/* Makes redis.call use this call's view and database, and RESP2. */
void api_begin(const struct call *, bool is_read_only);
/* Frees a long reply.  Call it after sandbox_run. */
void api_end(void);
/* The protocol that the script has selected with redis.setresp. */
int api_protocol(void);

#endif
