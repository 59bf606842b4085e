/* unsupported: the commands of Redis 7.0 that kv-redis lacks.  An error for one of them is not an error that Redis would raise. */
#ifndef KV_REDIS_UNSUPPORTED_H
#define KV_REDIS_UNSUPPORTED_H

#include "lib/base/json/value.h"

/* Returns why the command is missing.  Returns nullptr if Redis lacks it too, or does not allow it in scripts. */
const char *unsupported_reason(struct wire_text name);

/* True for the HELP of a command whose other subcommands Redis does not allow in scripts. */
bool unsupported_is_help(const struct wire_text *argv, size_t argc);

/* True if Redis' COMMAND GETKEYS may succeed for this missing command. */
bool unsupported_may_have_keys(struct wire_text name);

#endif
