/*
 * refusal: the errors of a script that Redis would not raise.  For use within sandbox_run.
 *
 * Before the script's first write, a refusal is an ordinary error.  The script may catch it, and continue with a
 * fallback.  After a write, a refusal stops the script, because Redis would have done the rest of its work too.
 *
 * Invariant: if a script fails with a refusal, neither it nor its EXEC has any effect.  That includes a refusal that
 * the script has caught, and then raises or returns as part of its own error.
 */
#ifndef KV_REDIS_SCRIPT_REFUSAL_H
#define KV_REDIS_SCRIPT_REFUSAL_H

#include "cmd/kv-redis/commands/call.h"
#include "cmd/kv-redis/commands/script/lua.h"

/* The call is the script's EVAL, and must outlast the run. */
void refusal_begin(const struct call *);

/*
 * Stops the script if it has written.  Otherwise the caller must give the script an error that contains `text`.
 * `reason` completes SANDBOX_ERROR.
 */
void refusal_admit(lua_State *, const char *text, const char *reason);
/* For an error that may or may not be a refusal.  It stops the script only if the script fails with it. */
void refusal_suspect(lua_State *, const char *text, const char *reason);
/* Calls refusal_admit, and raises the text as luaL_error does. */
int refusal_raise(lua_State *, const char *text, const char *reason);

/* Stops the script if its result, on top of the stack, is a refusal.  `is_raised` is false if the script has returned it. */
void refusal_check_result(lua_State *, bool is_raised);

#endif
