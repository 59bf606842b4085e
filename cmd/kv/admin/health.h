/* health: the check of one cluster.  health_groups.c has the command, which runs it for each group behind a router. */
#ifndef KV_HEALTH_H
#define KV_HEALTH_H

#include "cmd/kv/command/command.h"

#include <jansson.h>

/* Returns the object for --json, and appends the text after the verdict.  Returns nullptr and the error if a router has replied. */
json_t *health_check(struct command *, struct buf *text);

#endif
