/* shebang: the optional first line of a script, such as `#!lua flags=no-writes,allow-oom`. */
#ifndef KV_REDIS_SCRIPT_SHEBANG_H
#define KV_REDIS_SCRIPT_SHEBANG_H

#include "cmd/kv-redis/commands/script/program.h"

/* Removes the line from the source, apart from its newline.  If the line is invalid, it replies and returns false. */
bool shebang_parse(struct wire_text *source, enum program_access *, struct buf *out);

#endif
