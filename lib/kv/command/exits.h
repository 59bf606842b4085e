/* exits: asks netfault which of its nodes have exited, so that a command that gets no result can name the cause. */
#ifndef KV_COMMAND_EXITS_H
#define KV_COMMAND_EXITS_H

#include "lib/kv/command/command.h"

#include <jansson.h>

/*
 * Returns an array with an object per node, as in `exits_ok`, plus the field `log` of its netfault.  The caller releases it.
 * `all` includes the mute nodes, those that a fault has stopped, and the unreachable peers.  Other servers than netfault add
 * nothing, and delay the result by at most a quarter of the command's timeout, or 300 ms.
 */
json_t *exits_query(const struct command *, bool all);
/* Appends clauses such as "; n1, n2 exited with status 2", the first node's last message, and the place of the log. */
void exits_describe(struct buf *, const json_t *exits);

#endif
