/*
 * diagnosis: names a failed start early, for the commands whose default timeout is long.
 *
 * After the usual 5 s it looks once, on a connection of its own, whether a leader is known.  If none is, and nodes have exited or
 * no server listens, it prints that cause.  The command then gives up only if the cluster cannot start without its operator.
 */
#ifndef KV_COMMAND_DIAGNOSIS_H
#define KV_COMMAND_DIAGNOSIS_H

#include "cmd/kv/command/command.h"

/* Sets the hook of the command's link.  A command whose job is to wait never gives up early. */
void diagnosis_schedule(struct command *, bool may_give_up);

#endif
